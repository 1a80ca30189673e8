// Three virtual shards in `follower-mode standalone`, for cases that talk to them. The first has three nodes, and the others one each.

import { assert } from "../../../src/base/assert.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

/** The tags `{b}`, `{c}` and `{a}` hash to the first, second and third shard. */
const firstSlots = [0, keySlot("c"), keySlot("a"), 16_384];

export class ThreeShards {
  readonly world = new VirtualWorld({ seed: 1, machines: 0 });
  readonly shards: readonly VirtualWorld[];

  constructor(more = {}) {
    const settings = { "follower-mode": "standalone", ...more };
    this.shards = ["a", "b", "c"].map(
      (prefix, seed) =>
        new VirtualWorld({
          seed,
          machines: seed === 0 ? 3 : 1,
          settings,
          within: { world: this.world, prefix },
        }),
    );
    for (const shard of this.shards) shard.formCluster();
    new MoveMaker(this.shards, new SeededRandom(1), [0]).uniteWithFirst();
    for (const at of [1, 2]) this.migrate(firstSlots[at]!, firstSlots[at + 1]! - 1, 0, at);
  }

  /** A connection to the leader of shard `at`. */
  talk(at: number, ...first: readonly string[]): Talk {
    return new Talk(this.world, this.shards[at]!.leader!.name, ...first);
  }

  /** Returns when all nodes have heard of it. */
  migrate(first: number, last: number, from: number, to: number): void {
    const [id] = this.talk(to).ask("CLUSTER MYID");
    const source = this.talk(from);
    for (let attempt = 1; ; attempt++) {
      const [reply] = source.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE ${first} ${last} NODE ${id}`);
      if (reply === "OK") break;
      assert(attempt < 50, `a migration, not ${reply}`);
      this.world.run(20);
    }
    const owner = this.shards[to]!.leader!.process!.node.keyspace!.shard!.id;
    this.world.runUntil("all nodes know the new owner", () =>
      this.world.running.every(
        ({ process }) => process!.node.keyspace!.shard?.table.ownerOf(first) === owner,
      ),
    );
  }
}
