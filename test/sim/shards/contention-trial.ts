// A hot key in a part of the cross-shard histories. During the faults, scripts increment it together with a key of their own, and some
// leave their keys undeclared. Afterwards many clients at once do the same in transactions: each of them must get its turn.

import { assert } from "../../../src/base/assert.ts";
import { randomStream } from "../random-stream.ts";
import { textOf } from "../world/virtual-client.ts";
import { CounterBook } from "./counter-book.ts";
import { ContendingClients } from "./contending-clients.ts";
import { TrialClients } from "./trial-clients.ts";

const contentionEvery = 5;
const writesMax = 100;
const crowdSize = 10;
const livenessLimitMs = 10_000;
const declared = "redis.call('incr', KEYS[2]) return redis.call('incr', KEYS[1])";
/** Both keys are reached before the first write. */
const undeclared =
  "redis.call('get', ARGV[1]) redis.call('get', ARGV[2]) redis.call('incr', ARGV[2]) return redis.call('incr', ARGV[1])";

export class ContentionTrial {
  #world;
  #random;
  #tags;
  #clients;
  #hot;
  #book = new CounterBook();
  #writeCount = 0;
  #commitCount = 0;

  /** Null for the seeds without a hot key. */
  static of(seed, world, tags) {
    return seed % contentionEvery === 0
      ? new ContentionTrial(randomStream(seed, "contention-trial"), world, tags)
      : null;
  }

  constructor(random, world, tags) {
    this.#world = world;
    this.#random = random;
    this.#tags = tags;
    this.#clients = new TrialClients(world, random);
    this.#hot = this.#anyKey("hot");
  }

  get counts() {
    return { "hot-key-commit": this.#commitCount };
  }

  start() {
    for (let left = 4; left > 0; left--) this.#clients.add(() => this.#write());
  }

  stop() {
    this.#clients.stop();
  }

  /** To be called at rest. */
  check() {
    const world = this.#world;
    const values = this.#book.check(world);
    const hotCount = values.get(this.#hot) ?? 0;
    const sum = [...values.values()].reduce((total, value) => total + value, 0);
    assert(sum === 2 * hotCount, `as many increments of other keys as of the hot one: ${[...values]}`);
    const machines = world.running
      .filter(({ process }) => process.node.disposition !== "refuse")
      .map(({ name }) => name);
    const crowd = new ContendingClients(world, {
      hot: this.#hot,
      ownKeys: Array.from({ length: crowdSize }, (_, at) => this.#anyKey(`crowd:${at}`)),
      machineOf: (at) => machines[at % machines.length],
    });
    world.runUntil("a commit of each contending client", () => crowd.leastCommits > 0, livenessLimitMs);
    crowd.stop();
    this.#commitCount = hotCount + crowd.commitCount;
  }

  #anyKey(name) {
    return `{${this.#tags[this.#random.below(this.#tags.length)]}}${name}`;
  }

  #write() {
    if (this.#writeCount >= writesMax || this.#random.below(3) > 0) return { args: ["PING"] };
    this.#writeCount++;
    const keys = [this.#hot, this.#anyKey("own")];
    const ended = this.#book.sent(...keys);
    return {
      args:
        this.#random.below(2) === 0 ? ["EVAL", declared, "2", ...keys] : ["EVAL", undeclared, "0", ...keys],
      ended: ({ kind, reply }) => ended(kind, reply && Number(textOf(reply))),
    };
  }
}
