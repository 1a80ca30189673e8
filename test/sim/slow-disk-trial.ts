// Liveness while disks are slow. The other faults have ended and the cluster is at rest; then some disks become slow and stay so:
//
//   1. Writes are acknowledged. Where the fast disks are a majority, the median write does not wait for a slow one.
//   2. Where they are no majority, no leader hands over: another one would be no better.
//   3. The leader is killed, and the others acknowledge a write again.

import type { FaultContext } from "./faults/fault-context.ts";
import { type SlowDisks, slowDown } from "./faults/slow-disks.ts";
import type { VirtualWorld } from "./world/virtual-world.ts";
import { WriteProbe } from "./write-probe.ts";

const writeCount = 5;
/** Enough for elections until the backoff exceeds the longest sync, and for a snapshot or a truncation on the loop. */
const limitSyncs = 24;
const limitTimeouts = 16;
const lookEveryMs = 2;
const drainLimitMs = 40_000;

export class SlowDiskTrial {
  readonly #context: FaultContext;
  readonly #slow: SlowDisks;
  readonly #voterCount: number;

  /** Makes disks slow, in a cluster that is at rest. */
  constructor(context: FaultContext) {
    drainLinks(context.world);
    const voters = context.world.running.filter(({ process }) => process?.node.raftStatus().voting === true);
    this.#context = context;
    this.#voterCount = voters.length;
    this.#slow = slowDown(context, voters);
  }

  /** Throws when the cluster does not keep working. On return the disks are fast again, and a machine may be off. */
  run(): void {
    const { supervisor, world } = this.#context;
    const { end, machines, syncMs } = this.#slow;
    const isMajorityFast = 2 * (this.#voterCount - machines.length) > this.#voterCount;
    const tookMs = Array.from({ length: writeCount }, () => this.#write("a write", isMajorityFast));
    const medianMs = tookMs.toSorted((a, b) => a - b)[Math.floor(writeCount / 2)] ?? 0;
    if (isMajorityFast && medianMs > 0.75 * syncMs)
      this.#fail(`a majority of the disks is fast, but writes take ${tookMs.map(Math.round).join(", ")} ms`);
    const { leader } = world;
    if (leader !== undefined && this.#voterCount >= 3) {
      supervisor.hold(leader);
      leader.kill();
      this.#write("a write after the leader was killed", true);
      supervisor.release(leader);
    }
    end();
  }

  /** Lets time pass until a write is acknowledged; returns how long that took. */
  #write(what: string, mayHandOver: boolean): number {
    const { swarm, world } = this.#context;
    const startMs = world.time.nowMs;
    const limitMs = limitSyncs * this.#slow.syncMs + limitTimeouts * swarm.electionTimeoutMs;
    const probe = new WriteProbe(world, limitMs, world.leader?.name);
    while (!probe.isAcknowledged) {
      if (world.time.nowMs - startMs > limitMs) this.#fail(`not within ${Math.round(limitMs)} ms: ${what}`);
      if (!mayHandOver && world.leader?.process?.node.member?.raft.isTransferring === true)
        this.#fail("the leader hands over, though no majority of the disks is fast");
      world.run(lookEveryMs);
    }
    return world.time.nowMs - startMs;
  }

  #fail(finding: string): never {
    const { machines, syncMs } = this.#slow;
    const names = machines.map(({ name }) => name).join(", ");
    throw new Error(
      `liveness with syncs of ${Math.round(syncMs)} ms on ${names}: ${finding}; ${this.#context.world.describe()}`,
    );
  }
}

/** A narrow link may still be busy with entries that were sent twice, and its follower would pass for slow. A new entry queues behind them. */
function drainLinks(world: VirtualWorld): void {
  const probe = new WriteProbe(world, drainLimitMs, world.leader?.name);
  world.runUntil("all nodes apply a write", () => probe.isAcknowledged && world.isAtRest, drainLimitMs);
}
