// Pinned databases in a part of the sharded histories. Database 3 stays pinned while its slot migrates, and a script that builds key names
// fills it. Database 4 is pinned and unpinned whenever it is empty, while a client writes and deletes keys there: none may get lost.

import { assert } from "../../../src/base/assert.ts";
import { formatPins, pinnedSlot } from "../../../src/shard-state/pins.ts";
import { randomStream } from "../random-stream.ts";
import { textOf } from "../world/virtual-client.ts";
import { TrialClients } from "./trial-clients.ts";

const pinsEvery = 5;
const jobsMax = 100;
const addJob =
  "local n = redis.call('incr', 'count') redis.call('set', 'job:' .. n, ARGV[1]) return {n, redis.call('dbsize')}";

export class PinTrial {
  /** Those that have to migrate. */
  slots = [pinnedSlot(3), pinnedSlot(4)];
  #world;
  #random;
  #tags;
  #clients;
  /** For each call of the script: how it has ended, and the job's number if it was answered. */
  #jobs = [];
  /** The key of database 4 that is written, or waits for its deletion; null if there is none. */
  #key = null;
  #keyCount = 0;

  /** Null for the seeds without pins. */
  static of(seed, world, tags) {
    return seed % pinsEvery === 4 ? new PinTrial(randomStream(seed, "pin-trial"), world, tags) : null;
  }

  constructor(random, world, tags) {
    this.#world = world;
    this.#random = random;
    this.#tags = tags;
    this.#clients = new TrialClients(world, random);
  }

  get counts() {
    const epochs = this.#keyspaces.map(({ pins }) => pins.epoch);
    return {
      "pinned-script": this.#jobs.filter(({ kind }) => kind === "answered").length,
      "pin-change": Math.max(0, ...epochs),
    };
  }

  start() {
    this.#clients.callUntil(["CLUSTER", "PINDB", "3"], /^OK$/);
    this.#clients.add(() => this.#addJob(), 3);
    this.#clients.add(() => this.#useKey(), 4);
    this.#clients.add(() => ({ args: ["CLUSTER", this.#random.below(2) === 0 ? "PINDB" : "UNPINDB", "4"] }));
  }

  stop() {
    this.#clients.stop();
  }

  /** To be called at rest. */
  check() {
    const owners = this.#keyspaces.filter(({ shard }) =>
      shard.table.runs().some(({ owner }) => owner === shard.id),
    );
    assert(
      new Set(owners.map(({ pins }) => formatPins(pins))).size === 1,
      "the same pins on all shards with slots",
    );
    const valueOf = (key) =>
      this.#keyspaces.flatMap((each) => each.db(3).peekStored(key)?.value ?? []).join();
    const tokens = Array.from({ length: Number(valueOf("count")) }, (_, at) => valueOf(`job:${at + 1}`));
    assert(new Set(tokens).size === tokens.length && !tokens.includes(""), `each job once: ${tokens}`);
    for (const [token, { kind, number }] of this.#jobs.entries()) {
      const stored = tokens.indexOf(String(token)) + 1;
      assert(
        kind === "answered" ? stored === number : kind !== "refused" || stored === 0,
        `job ${token} as ${kind}`,
      );
    }
  }

  get #keyspaces() {
    const states = Array.from(this.#world.invariants.committedStates.values(), ({ keyspace }) => keyspace);
    return states.filter(({ shard }) => shard !== null);
  }

  #addJob() {
    if (this.#jobs.length >= jobsMax || this.#random.below(2) === 0) return { args: ["PING"] };
    const job = { kind: "unknown", number: 0 };
    const ended = ({ kind, reply }) => {
      job.kind = kind;
      if (kind !== "answered") return;
      const [number, size] = reply.items?.map((item) => Number(textOf(item))) ?? [];
      assert(size === number + 1, `all keys of the pinned database in the script: ${textOf(reply)}`);
      job.number = number;
    };
    return { args: ["EVAL", addJob, "1", "count", String(this.#jobs.push(job) - 1)], ended };
  }

  #useKey() {
    const key = this.#key;
    if (key?.isBusy === true || this.#random.below(4) > 0) return { args: ["PING"] };
    if (key === null) {
      const name = `{${this.#tags[this.#random.below(this.#tags.length)]}}${this.#keyCount++}`;
      const written = (this.#key = { name, isBusy: true, exists: false });
      const ended = ({ kind }) => Object.assign(written, { isBusy: false, exists: kind === "answered" });
      return { args: ["SET", name, "v"], ended };
    }
    key.isBusy = true;
    const ended = ({ kind, reply }) => {
      key.isBusy = false;
      if (kind !== "answered") return void (key.exists &&= kind === "refused");
      assert(!key.exists || textOf(reply) === "1", `${key.name} in database 4, not ${textOf(reply)}`);
      this.#key = null;
    };
    return { args: ["DEL", key.name], ended };
  }
}
