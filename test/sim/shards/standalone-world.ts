// Shards in `follower-mode standalone` in one virtual world, for cases. The machines of shard 0 are an1, an2, …, those of shard 1 bn1, ….
// Keys with the tag {a} are on shard 0, {b} on shard 1, and {c} on shard 2.

import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { levelOfShard } from "../../../src/shard-state/remote-levels.ts";
import { Talk } from "../cases/talk.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { MoveMaker } from "./move-maker.ts";

const tags = ["a", "b", "c"];

export class StandaloneWorld {
  /** Whether a machine is not expected to learn of migrations. */
  isCutOff = () => false;

  /** `sizes` has the number of nodes of each shard; `levels` the feature level of those that are to be older. `prepare` runs before they meet. */
  constructor(sizes, { settings = {}, levels = [], prepare, traceLinesMax = 0 } = {}) {
    const whole = new VirtualWorld({ seed: 1, machines: 0, traceLinesMax });
    this.whole = whole;
    this.shards = sizes.map(
      (machines, at) =>
        new VirtualWorld({
          seed: at,
          machines,
          within: { world: whole, prefix: tags[at] },
          settings: { "follower-mode": "standalone", ...settings },
        }),
    );
    for (const [at, shard] of this.shards.entries()) {
      for (const machine of shard.machines) machine.featureLevel = levels[at] ?? machine.featureLevel;
      shard.formCluster();
    }
    prepare?.(this);
    this.mover = new MoveMaker(this.shards, new SeededRandom(1), []);
    this.mover.uniteWithFirst();
    for (let at = 1; at < sizes.length; at++) this.migrate(tags[at], at);
  }

  /** A connection that has run `first`. */
  connect(machine, ...first) {
    return new Talk(this.whole, machine, ...first);
  }

  beginMigration(tag, to) {
    const slot = keySlot(tag);
    this.mover.move(this.mover.ownerOf(slot), this.shards[to], [slot]);
  }

  /** Waits until all running nodes know the new owner, and the levels of all shards. */
  migrate(tag, to) {
    this.beginMigration(tag, to);
    const { id } = this.keyspaceOf(this.shards[to].leader.name).shard;
    const knows = ({ name }) => {
      if (this.isCutOff(name)) return true;
      const keyspace = this.keyspaceOf(name);
      const hasLevels = [...keyspace.shard.remoteShards.keys()].every(
        (each) => levelOfShard(keyspace, each) > 0 || this.#isSilentOnLevel,
      );
      return keyspace.shard.table.ownerOf(keySlot(tag)) === id && hasLevels;
    };
    this.whole.runUntil("the slot has migrated", () => this.mover.isIdle && this.whole.running.every(knows));
  }

  /** Below level 14, a shard does not tell its level. */
  get #isSilentOnLevel() {
    return this.whole.machines.some(({ featureLevel }) => featureLevel < 14);
  }

  keyspaceOf(machine) {
    return this.whole.machine(machine).process.node.keyspace;
  }

  /** Two-phase commits that this node has coordinated. */
  commitsOf(machine) {
    return this.whole.machine(machine).process.node.crossShard.counts.commits;
  }
}
