// Large values of every type in the histories with tiers, which run with tiny pages. The invariants compare the replicas and their
// snapshots. This client adds snapshots that overlap with changes, and checks that a copy does not change with its original.

import { assert } from "../../../src/base/assert.ts";
import { randomStream } from "../random-stream.ts";
import { largeValueCall } from "../../support/large-value-calls.ts";
import { strayPageCount } from "../../support/page-audit.ts";
import { textOf } from "../world/virtual-client.ts";

/** Those of every feature level. */
const types = ["list", "hash", "set", "zset", "stream", "string"];
const pauseMsMax = 60;

export class PageTrial {
  counts = { "page-copies": 0 };
  #world;
  #random;
  #types;
  #serial = 0;
  #isOver = false;
  #sentTo = null;
  #isWaiting = false;

  constructor(seed, world) {
    this.#world = world;
    this.#random = randomStream(seed, "page-trial");
    this.#types = [0, 1].map(() => types[this.#random.below(types.length)]);
  }

  start() {
    if (this.#isOver) return;
    const { leader, time } = this.#world;
    // One transaction at a time: some networks take seconds for it.
    if (leader !== undefined && (this.#sentTo !== leader.process || !this.#isWaiting)) this.#send(leader);
    time.after(1 + this.#random.below(pauseMsMax), () => this.start());
  }

  stop() {
    this.#isOver = true;
  }

  /** When the cluster is at rest. */
  check() {
    const world = this.#world;
    world.runUntil("no snapshot is being made", () =>
      world.running.every(({ process }) => !process.node.snapshots.isSaving),
    );
    for (const { name, process } of world.running) {
      const { keyspace } = process.node;
      if (keyspace?.tier != null && keyspace.keptBytes === 0)
        assert(strayPageCount(keyspace) === 0, `no page on ${name} that only a forgotten fork has`);
    }
  }

  #send({ name, process }) {
    const client = this.#world.connect(name);
    this.#sentTo = process;
    this.#isWaiting = true;
    const random = this.#random;
    const type = this.#types[random.below(2)];
    const key = `pages:${type}`;
    const copy = `pages:copy${this.#serial++ % 2}`;
    const calls = [1, 2, 3].map(() => largeValueCall(random, type, key));
    if (random.below(6) === 0) client.send(["BGSAVE"], () => undefined);
    for (const args of [["MULTI"], ["COPY", key, copy, "REPLACE"], ["DUMP", copy], ...calls, ["DUMP", copy]])
      client.send(args, () => undefined);
    client.send(["EXEC"], (reply) => {
      client.close();
      this.#isWaiting = false;
      if (reply?.kind !== "array") return;
      assert(textOf(reply.items[1]) === textOf(reply.items.at(-1)), `a copy of ${key} that stays as it was`);
      this.counts["page-copies"]++;
    });
  }
}
