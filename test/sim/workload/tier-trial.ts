// Tiers in a part of the histories. Each machine has a budget of its own, most of them tiny and some none. Without shards the budgets change, and
// the tier's files get flipped bits and unreadable sectors. Slow reads and full disks come from the faults of the disk.

import { SeededRandom } from "../../../src/base/random.ts";
import type { Supervisor } from "../world/supervisor.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { dataPath, type Settings } from "../world/virtual-process.ts";

const tierEvery = 4;
const budgets = ["0", "1", "1", "1", "300", "2kb"];
const tierPath = `${dataPath}/node/tier`;
/** One call of `strike` in so many does something. */
const strikeEvery = 15;

export class TierTrial {
  readonly counts = { "tier-budget": 0, "tier-flip": 0, "tier-unreadable": 0, "tier-read": 0 };
  readonly #random: SeededRandom;

  /** Null for the seeds without tiers. */
  static of(seed: number): TierTrial | null {
    return seed % tierEvery === 1 ? new TierTrial(new SeededRandom(seed, tierEvery)) : null;
  }

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** For one more machine. */
  settings(): Settings {
    return { "tier-memory": this.#anyOf(budgets)! };
  }

  /** To be called every few milliseconds while faults strike. */
  strike(machines: readonly VirtualMachine[], supervisor: Supervisor): void {
    const machine = this.#random.below(strikeEvery) === 0 ? this.#anyOf(machines) : undefined;
    const process = machine?.process;
    if (machine === undefined || process == null) return;
    machine.disk.isCached = () => this.#random.below(3) === 0;
    const kind = this.#random.below(3);
    if (kind > 0) return this.#damage(machine, supervisor, kind === 1);
    const budget = this.#anyOf(budgets)!;
    process.run(() => void process.config.set(["tier-memory", budget]));
    this.counts["tier-budget"]++;
  }

  /** The faults are over: a process that has not found its damage must not do so later. */
  end(machines: readonly VirtualMachine[]): void {
    for (const machine of machines) {
      this.counts["tier-read"] += machine.process?.node.member?.tiering.status?.reads ?? 0;
      if (machine.process?.hasDamagedTier === true) machine.kill();
    }
  }

  #damage(machine: VirtualMachine, supervisor: Supervisor, isFlip: boolean): void {
    const { disk } = machine;
    const path = `${tierPath}/${this.#anyOf(disk.list(tierPath))}`;
    const sizeBytes = disk.sizeOf(path);
    if (sizeBytes === 0) return;
    machine.process!.hasDamagedTier = true;
    supervisor.excuse(machine, isFlip ? "EBADMSG" : "EIO");
    this.counts[isFlip ? "tier-flip" : "tier-unreadable"]++;
    if (!isFlip) return disk.makeUnreadable(path, this.#random.below(sizeBytes));
    // Most bytes of a file are dead.
    for (let left = 30; left > 0; left--) disk.damage(path, this.#random.below(sizeBytes), 1);
  }

  #anyOf<Item>(items: readonly Item[]): Item | undefined {
    return items.length === 0 ? undefined : items[this.#random.below(items.length)];
  }
}
