// Pinned prefixes in a part of the sharded histories. `job:` stays pinned while its slot migrates, and a script that builds key names fills
// it. `count:` is pinned and unpinned all the time, which moves its keys between shards while clients increment them.

import { assert } from "../../../src/base/assert.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { randomStream } from "../random-stream.ts";
import { textOf } from "../world/virtual-client.ts";
import { CounterBook } from "./counter-book.ts";
import { TrialClients } from "./trial-clients.ts";

export const changingPrefix = "count:";
const prefixesEvery = 7;
const writesMax = 150;
const addJob = "local n = redis.call('incr', KEYS[1]) redis.call('set', 'job:' .. n, n) return n";

export class PrefixTrial {
  /** Those that have to migrate. */
  slots = [keySlot("job:")];
  #world;
  #random;
  #tags;
  #clients;
  #book = new CounterBook();
  #writeCount = 0;
  #changeCount = 0;

  /** Null for the seeds without prefixes. */
  static of(seed, world, tags) {
    return seed % prefixesEvery === 1
      ? new PrefixTrial(randomStream(seed, "prefix-trial"), world, tags)
      : null;
  }

  constructor(random, world, tags) {
    this.#world = world;
    this.#random = random;
    this.#tags = tags;
    this.#clients = new TrialClients(world, random);
  }

  get counts() {
    return { "prefix-change": this.#changeCount };
  }

  start() {
    const random = this.#random;
    this.#clients.callUntil(["CLUSTER", "PINPREFIX", "job:"], /^OK$/);
    this.#clients.add(() => this.#increment("job:count", "EVAL", addJob, "1", "job:count"));
    this.#clients.add(() => {
      const key = `${changingPrefix}{${this.#tags[random.below(this.#tags.length)]}}`;
      return this.#increment(key, "INCR", key);
    });
    this.#clients.add(() => {
      if (random.below(4) > 0) return { args: ["PING"] };
      const ended = ({ kind }) => (this.#changeCount += Number(kind === "answered"));
      return {
        args: ["CLUSTER", random.below(2) === 0 ? "PINPREFIX" : "UNPINPREFIX", changingPrefix],
        ended,
      };
    });
  }

  stop() {
    this.#clients.stop();
  }

  /** To be called at rest. */
  check() {
    const jobCount = this.#book.check(this.#world).get("job:count") ?? 0;
    const keyspaces = Array.from(this.#world.invariants.committedStates.values(), ({ keyspace }) => keyspace);
    for (let number = 1; number <= jobCount; number++)
      assert(
        keyspaces.some((keyspace) => keyspace.db(0).peekStored(`job:${number}`) !== undefined),
        `job ${number} of ${jobCount}`,
      );
  }

  #increment(key, ...args) {
    if (this.#writeCount >= writesMax || this.#random.below(2) === 0) return { args: ["PING"] };
    this.#writeCount++;
    const ended = this.#book.sent(key);
    return { args, ended: ({ kind, reply }) => ended(kind, reply && Number(textOf(reply))) };
  }
}
