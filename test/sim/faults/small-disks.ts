// Disks that fill with the nodes' own data, in a part of the histories. While the other faults strike, one disk, a majority or all get a
// capacity, and a client adds keys until it is refused. After those faults the capacities stay, and with no more space:
//
//   1. the client fills what is left
//   2. it deletes missing keys, for more bytes than the log has space for, and then its own keys: all of that must succeed
//   3. a write must succeed, and every node with a small disk must catch up and take data again
//
// A follower with a tier keeps no space for all of its data. If the leader's snapshot does not fit, it gets the space that it asks for.

import type { SeededRandom } from "../../../src/base/random.ts";
import { randomStream } from "../random-stream.ts";
import { type Procedure, runProcedure, type Wait } from "../procedure.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { FaultContext } from "./fault-context.ts";

const smallDisksEvery = 7;
/** One call of `strike` in so many gives the capacities. */
const strikeEvery = 20;
/** By how much the data may grow at first. The other clients add less in a history. */
const growthBytes = 48 * 1024;
/** Larger segments need a margin that a slow network takes too long to fill. */
const marginBytesMax = 128 * 1024;
const valueBytes = 2048;
/** Three times what fits. */
const keysMax = 72;
const uselessDeletions = 48;
const retryMs = 20;
/** Longer than a leader waits between two offers of its snapshot. */
const freeingMs = 25_000;
/** For one command to succeed, and for the nodes to catch up. */
const limitMs = 120_000;

export class SmallDisks {
  readonly counts = { "small-disk": 0, "growth-refused": 0, "space-freed": 0 };
  readonly #random: SeededRandom;
  /** With the id of its node. */
  readonly #small = new Map<VirtualMachine, number>();
  #keyCount = 0;
  #voterCount = 0;
  #isFilling = false;

  /** Null for the seeds without small disks. */
  static of(seed: number): SmallDisks | null {
    return seed % smallDisksEvery === 2 ? new SmallDisks(randomStream(seed, "small-disks")) : null;
  }

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** To be called every few milliseconds while faults strike. */
  strike(context: FaultContext): void {
    this.#spareReplaced(context);
    if (this.counts["small-disk"] > 0 || this.#random.below(strikeEvery) > 0) return;
    const { running, leader } = context.world;
    const member = leader?.process?.node.member;
    // Below that level, a leader with space fills its followers' disks.
    if (member?.rules.reportsDiskSpace !== true || member.space.marginBytes > marginBytesMax) return;
    const count = [1, (running.length >>> 1) + 1, running.length][this.#random.below(3)]!;
    const first = this.#random.below(running.length);
    for (let at = 0; at < count; at++) this.#limit(running[(first + at) % running.length]!, context);
    this.counts["small-disk"]++;
    this.#isFilling = true;
    runProcedure(
      context.world,
      this.#fill(context, () => context.isOver),
      () => (this.#isFilling = false),
    );
  }

  /** To be called when the other faults have ended; `stopClients` is called unless there is nothing to check. Throws if a check fails. */
  check(context: FaultContext, stopClients: () => void): void {
    if (this.counts["small-disk"] === 0) return;
    const { supervisor, world } = context;
    stopClients();
    supervisor.hurry();
    let isOver = false;
    runProcedure(world, this.#empty(context), () => (isOver = true));
    while (!isOver) {
      supervisor.look();
      this.#spareReplaced(context);
      world.run(5);
    }
    for (const { disk } of this.#small.keys()) disk.capacityBytes = Infinity;
  }

  #limit(machine: VirtualMachine, { budget, world }: FaultContext): void {
    if (!budget.allowsFilling(machine)) return;
    const { disk, process } = machine;
    const { member, nodeId, state } = process!.node;
    if (member === null || state !== "up" || process!.isStandingStill || disk.freeBytes < 2 ** 40) return;
    // The node's own figures tell how much of the free space is slack.
    disk.capacityBytes = 2 ** 30;
    process!.run(() => member.space.update());
    disk.capacityBytes = Math.max(
      disk.usedBytes,
      Math.ceil(2 ** 30 - member.space.slackBytes + 2 * growthBytes),
    );
    this.#small.set(machine, nodeId);
    world.trace.event(machine.name, `its disk has ${disk.capacityBytes} bytes`);
  }

  /**
   * The files of a node that is removed or replaced stay on the disk until an operator deletes them. And with fewer voters, or while one has
   * lost its data, a follower that the data have outgrown may be needed for a majority.
   */
  #spareReplaced({ budget, operator, supervisor, world }: FaultContext): void {
    const voters = world.leader?.process?.node.member?.members.filter(({ voting }) => voting);
    const hasFewerVoters = (voters?.length ?? Infinity) < this.#voterCount;
    this.#voterCount = voters?.length ?? this.#voterCount;
    const hasLostVoter = hasFewerVoters || world.machines.some((machine) => budget.isDamaged(machine));
    for (const [machine, nodeId] of this.#small) {
      const isSame = supervisor.nodeIdOf(machine) === nodeId && !machine.hasLeft;
      if (isSame && !hasLostVoter && !operator.isBusyWith(machine)) continue;
      machine.disk.capacityBytes = Infinity;
      this.#small.delete(machine);
    }
  }

  *#fill(context: FaultContext, isOver: (answer: string | null) => boolean): Procedure {
    for (let answer = null; this.#keyCount < keysMax && !isOver(answer);) {
      const key = `filler:${this.#keyCount}`;
      // SETRANGE adds more to the snapshot than to the log.
      const isShort = this.#random.below(3) === 0;
      const args = isShort
        ? ["SETRANGE", key, String(valueBytes), "x"]
        : ["SET", key, "x".repeat(valueBytes)];
      answer = yield* ask(context, args);
      if (isSuccess(answer)) this.#keyCount++;
      if (answer?.startsWith("-MISCONF The disk is nearly full") === true) this.counts["growth-refused"]++;
    }
  }

  *#empty(context: FaultContext): Procedure {
    const { world } = context;
    while (this.#isFilling) yield { kind: "pause", forMs: retryMs };
    const untilMs = world.time.nowMs + limitMs;
    yield* this.#fill(
      context,
      (answer) => answer?.startsWith("-MISCONF") === true || world.time.nowMs > untilMs,
    );
    for (let count = 0; count < uselessDeletions; count++)
      yield* insist(context, ["DEL", "x".repeat(valueBytes)]);
    // The last one may have been written without an answer.
    for (let from = 0; from <= this.#keyCount; from += 8)
      yield* insist(context, ["DEL", ...Array.from({ length: 8 }, (_, at) => `filler:${from + at}`)]);
    yield* insist(context, ["SET", "after-filling", "1"]);
    const index = Math.max(
      ...world.running.map(({ process }) => process!.node.member?.raft.commitIndex ?? 0),
    );
    const isWell = ({ process }: VirtualMachine): boolean => {
      const status = process?.node.raftStatus();
      return (
        status?.disk.isNearlyFull === false && !status.log.isFull && status.log.lastAppliedIndex >= index
      );
    };
    for (let waitedMs = retryMs; !this.#small.keys().every(isWell); waitedMs += retryMs) {
      if (waitedMs > limitMs) throw new Error(`small disks: a node does not recover; ${describe(context)}`);
      if (waitedMs % freeingMs === 0) this.#small.keys().forEach((machine) => this.#freeForTier(machine));
      yield { kind: "pause", forMs: retryMs };
    }
  }

  #freeForTier({ disk, process }: VirtualMachine): void {
    const member = process?.node.member;
    if (member?.snapshots.newest?.kind !== "checkpoint" || member.raft.role === "leader") return;
    if (member.space.missingBytes > 0) this.counts["space-freed"]++;
    disk.capacityBytes += member.space.missingBytes;
  }
}

/** Sends the command until it succeeds. */
function* insist(context: FaultContext, args: readonly string[]): Procedure {
  const { world } = context;
  for (const dueMs = world.time.nowMs + limitMs; ;) {
    const answer = yield* ask(context, args);
    if (isSuccess(answer)) return;
    if (world.time.nowMs > dueMs)
      throw new Error(`small disks: ${args[0]} still gets ${answer ?? "no answer"}; ${describe(context)}`);
  }
}

/** Asks the leader once, and pauses after a failure. */
function* ask(
  { world }: FaultContext,
  args: readonly string[],
): Generator<Wait, string | null, string | null> {
  const target = world.leader?.name;
  const answer = target === undefined ? null : yield { kind: "call", target, args, timeoutMs: 10_000 };
  if (!isSuccess(answer)) yield { kind: "pause", forMs: retryMs };
  return answer;
}

function isSuccess(answer: string | null): boolean {
  return answer !== null && !answer.startsWith("-");
}

function describe({ world }: FaultContext): string {
  const disks = world.running.map(({ disk, name, process }) => {
    const { space, replica } = process!.node.member ?? {};
    const figures = `slack ${space?.slackBytes}, headroom ${space?.headroomBytes}, data ${replica?.stateMachine.keyspace.dataBytes}`;
    return `${name} uses ${disk.usedBytes} of ${disk.capacityBytes} bytes, ${figures}${replica?.isDiskFull === true ? ", full" : ""}`;
  });
  return `${disks.join("; ")}; ${world.describe()}`;
}
