// Tiers in a part of the histories. Each machine has a budget of its own, most of them tiny and some none. Without shards the budgets change, followers fall behind, and
// the tier's files get flipped bits and unreadable sectors, or get lost. Slow reads and full disks come from the faults of the disk.

import type { SeededRandom } from "../../../src/base/random.ts";
import { filesOf } from "../../../src/node/tier/tiering.ts";
import { randomStream } from "../random-stream.ts";
import type { FaultContext } from "../faults/fault-context.ts";
import { leftBehind } from "../faults/left-behind.ts";
import { type Procedure, runProcedure } from "../procedure.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { Settings } from "../world/virtual-process.ts";

const tierEvery = 4;
const budgets = ["0", "1", "1", "1", "300", "2kb"];
/** One call of `strike` in so many does something. */
const strikeEvery = 15;
/** One damage in so many is to a file of a checkpoint. */
const checkpointEvery = 5;

export class TierTrial {
  readonly counts = {
    "tier-budget": 0,
    "tier-flip": 0,
    "tier-unreadable": 0,
    "tier-read": 0,
    "tier-checkpoint": 0,
    "tier-difference": 0,
    "tier-corrupt-checkpoint": 0,
    "tier-missing-file": 0,
  };
  readonly #random: SeededRandom;

  /** Null for the seeds without tiers. */
  static of(seed: number): TierTrial | null {
    return seed % tierEvery === 1 ? new TierTrial(randomStream(seed, "tier-trial")) : null;
  }

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** For one more machine. */
  settings(): Settings {
    return { "tier-memory": this.#anyOf(budgets)! };
  }

  /** To be called every few milliseconds while faults strike. */
  strike(context: FaultContext): void {
    const machine = this.#random.below(strikeEvery) === 0 ? this.#anyOf(context.world.machines) : undefined;
    const process = machine?.process;
    if (machine === undefined || process == null || machine.isWitness) return;
    machine.disk.isCached = () => this.#random.below(3) === 0;
    const kind = this.#random.below(4);
    if (kind === 3) return void runProcedure(context.world, catchUp(context), () => undefined);
    if (kind > 0 && this.#random.below(checkpointEvery) === 0)
      return this.#damageCheckpoint(machine, context);
    if (kind > 0) return this.#damageUnsynced(machine, context, kind === 1);
    const budget = this.#anyOf(budgets)!;
    process.run(() => void process.config.set(["tier-memory", budget]));
    this.counts["tier-budget"]++;
  }

  /** The faults are over: a process that has not found its damage must not do so later. */
  end(machines: readonly VirtualMachine[]): void {
    for (const machine of machines) {
      const member = machine.process?.node.member;
      this.counts["tier-read"] += member?.tiering.status?.reads ?? 0;
      this.counts["tier-checkpoint"] += Number(member?.snapshots.newest?.kind === "checkpoint");
      this.counts["tier-difference"] += member?.exchange.mergedCount ?? 0;
      if (machine.process?.hasDamagedTier === true) machine.kill();
    }
  }

  /** A restart repairs a segment that no checkpoint has verified yet. */
  #damageUnsynced(machine: VirtualMachine, context: FaultContext, isFlip: boolean): void {
    const tier = machine.process!.node.member?.replica.stateMachine.keyspace.tier;
    const segments = tier == null ? [] : filesOf(tier).segments.all;
    const segment = this.#anyOf(
      segments.filter(({ isSyncing, unsyncedBytes }) => unsyncedBytes > 0 && !isSyncing),
    );
    if (segment === undefined) return;
    this.counts[isFlip ? "tier-flip" : "tier-unreadable"]++;
    this.#damage(machine, context, segment.path, isFlip);
  }

  /** That costs the node its data. */
  #damageCheckpoint(machine: VirtualMachine, context: FaultContext): void {
    const { budget, operator } = context;
    const { member, nodeId, state } = machine.process!.node;
    const files = member?.tiering.directory.filesOf(member.snapshots.newest?.manifest ?? 0) ?? null;
    if (files === null || state !== "up") return;
    if (budget.isDamaged(machine) || operator.isBusyWith(machine) || !budget.allowsLoss(machine)) return;
    const path = member!.tiering.directory.pathOf(this.#anyOf([...files])!);
    const kind = this.#random.below(3);
    budget.lose(machine, nodeId);
    this.counts[kind === 0 ? "tier-missing-file" : "tier-corrupt-checkpoint"]++;
    machine.damage(() => this.#damage(machine, context, path, kind === 1));
    if (kind > 0) return;
    machine.kill();
    machine.disk.remove(path);
  }

  #damage(machine: VirtualMachine, { supervisor }: FaultContext, path: string, isFlip: boolean): void {
    const { disk } = machine;
    const sizeBytes = disk.sizeOf(path);
    if (sizeBytes === 0) return;
    machine.process!.hasDamagedTier = true;
    supervisor.excuse(machine, isFlip ? "EBADMSG" : "EIO");
    if (!isFlip) return disk.makeUnreadable(path, this.#random.below(sizeBytes));
    // Most bytes of a file are dead.
    for (let left = 30; left > 0; left--) disk.damage(path, this.#random.below(sizeBytes), 1);
  }

  #anyOf<Item>(items: readonly Item[]): Item | undefined {
    return items.length === 0 ? undefined : items[this.#random.below(items.length)];
  }
}

function* catchUp(context: FaultContext): Procedure {
  yield* leftBehind(context);
}
