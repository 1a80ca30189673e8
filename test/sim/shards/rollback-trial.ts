// Scripts that build key names from data and write before they read, in a part of the cross-shard histories. Each run takes a number and
// stores an item under it, on any shard. A round that lacks the second marker takes it for missing, and then writes, publishes and changes a
// witness. No run that commits does so, and none of that may ever be seen.

import { assert } from "../../../src/base/assert.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { randomStream } from "../random-stream.ts";
import { textOf } from "../world/virtual-client.ts";
import { CounterBook } from "./counter-book.ts";
import { TrialClients } from "./trial-clients.ts";

const rollbackEvery = 3;
const writesMax = 40;
/** In a slot that seldom migrates, which gives it another version. */
const witness = "{still}witness";
const counter = "{still}count";
const script = `
  local n = redis.call('incr', KEYS[1])
  redis.call('get', '{' .. ARGV[1] .. '}marker')
  if redis.call('exists', '{' .. ARGV[2] .. '}marker') == 0 then
    redis.call('incr', KEYS[2])
    redis.call('set', '{still}ghost', n)
    redis.call('publish', 'ghost', n)
  end
  if n % 8 == 0 and #redis.call('keys', '*}item:' .. n - 1) ~= 1 then return -1 end
  redis.call('incr', '{' .. ARGV[n % #ARGV + 1] .. '}item:' .. n)
  return n`;

export class RollbackTrial {
  #world;
  #random;
  #tags;
  #clients;
  #book = new CounterBook();
  #subscribers = [];
  #writeCount = 0;
  #commitCount = 0;
  #witnessVersion = 0;
  #firstEpoch = 0;

  /** Null for the seeds without such scripts. */
  static of(seed, world, tags) {
    return seed % rollbackEvery === 0
      ? new RollbackTrial(randomStream(seed, "rollback-trial"), world, tags)
      : null;
  }

  constructor(random, world, tags) {
    this.#world = world;
    this.#random = random;
    this.#tags = tags;
    this.#clients = new TrialClients(world, random);
  }

  get counts() {
    return { "script-with-rounds": this.#commitCount };
  }

  start() {
    const world = this.#world;
    for (const tag of this.#tags) this.#clients.callUntil(["SET", `{${tag}}marker`, "1"], /^OK$/);
    this.#clients.callUntil(["SETNX", witness, "0"], /^\d$/);
    world.runUntil("the witness is committed", () => this.#stored(witness).length > 0);
    this.#witnessVersion = this.#stored(witness)[0].version;
    this.#firstEpoch = this.#epoch;
    for (const { name } of world.running) {
      const client = world.connect(name);
      client.send(["CONFIG", "SET", "notify-keyspace-events", "K$"], () => undefined);
      client.send(["HELLO", "3"], () => undefined);
      client.send(["PSUBSCRIBE", "*ghost"], null);
      this.#subscribers.push(client);
    }
    for (let left = 3; left > 0; left--) this.#clients.add(() => this.#write());
  }

  stop() {
    this.#clients.stop();
    const heard = this.#subscribers
      .flatMap(({ pushes }) => pushes.map(textOf))
      .filter((text) => text.includes("pmessage"));
    assert(heard.length === 0, `no message of a round that was rolled back, not ${heard[0]}`);
    for (const client of this.#subscribers) client.close();
  }

  /** To be called at rest. */
  check() {
    const count = this.#book.check(this.#world).get(counter) ?? 0;
    const [{ value, version }] = this.#stored(witness);
    assert(
      String(value) === "0" && this.#stored("{still}ghost").length === 0,
      "no write of a round that was rolled back",
    );
    assert(
      version === this.#witnessVersion || this.#epoch !== this.#firstEpoch,
      "no version of a round that was rolled back",
    );
    for (let number = 1; number <= count + 1; number++) {
      const items = this.#tags.flatMap((tag) =>
        this.#stored(`{${tag}}item:${number}`).map((item) => item.value),
      );
      assert(
        items.join() === (number <= count ? "1" : ""),
        `item ${number} of ${count} to be stored once, not as [${items}]`,
      );
    }
    this.#commitCount = count;
  }

  /** It rises when the witness migrates. */
  get #epoch() {
    const states = [...this.#world.invariants.committedStates.values()];
    return Math.max(...states.map(({ keyspace }) => keyspace.shard?.table.epochOf(keySlot(witness)) ?? 0));
  }

  #stored(key) {
    return Array.from(this.#world.invariants.committedStates.values()).flatMap(
      ({ keyspace }) => keyspace.db(0).peekStored(key) ?? [],
    );
  }

  #write() {
    const tags = this.#tags;
    // They come in pairs, which a connection may pipeline.
    const isSecond = this.#writeCount % 2 === 1;
    if (this.#writeCount >= writesMax || (!isSecond && this.#random.below(5) > 0)) return { args: ["PING"] };
    this.#writeCount++;
    const first = this.#random.below(tags.length);
    const ended = this.#book.sent(counter);
    // A node pipelines a script until it has seen it lack a key, so there is a new one now and then.
    const text = `${script} -- ${this.#writeCount >> 2}`;
    return {
      args: ["EVAL", text, "2", counter, witness, ...tags.slice(first), ...tags.slice(0, first)],
      ended: ({ kind, reply }) => ended(kind, reply && Number(textOf(reply))),
    };
  }
}
