// Gives a member's keyspaces their tiers by the option `tier-memory`, and does the tier's background work.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { Tier } from "../../keyspace/tier/tier.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { TierCounters, TierDirectory } from "../../storage/tier/tier-directory.ts";
import { TierFiles } from "../../storage/tier/tier-files.ts";
import type { TierStatus } from "../status.ts";
import { checkResidentLimit, residentLimitOf, type ResidentLimitOptions } from "./resident-limit.ts";

export interface TieringOptions extends ResidentLimitOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly files: Pick<NodeFiles, "tierPath">;
  /** The one in use. */
  readonly keyspace: () => Keyspace;
  /** A value cannot be read back. The process must end in this call. */
  readonly failed: (error: Error) => void;
}

const sliceMs = 2;
/** For simulations, whose clock stands still during a slice. */
const stepsPerSliceMax = 16;
/** A keyspace that is loaded beside the one in use gets at least this share of the budget. */
const secondShare = 1 / 8;

/** One for each member. */
export class Tiering {
  readonly #options: TieringOptions;
  readonly #directory: TierDirectory;
  #timer: Timer | null = null;
  #isFailing = false;
  #isStopped = false;

  constructor(options: TieringOptions) {
    const { config, files, logger } = options;
    this.#options = options;
    this.#directory = new TierDirectory({
      ...options,
      path: files.tierPath,
      failed(error) {
        logger.warning(
          "A value cannot be read from the tier. A restart rebuilds the tier from the snapshot and the log",
        );
        options.failed(error);
      },
    });
    for (const name of ["tier-memory", "tier-max-resident"] as const)
      config.onChange(name, () => this.poll());
  }

  /** Null without a tier. */
  get status(): TierStatus | null {
    const { config, keyspace } = this.#options;
    const { counters, tier } = keyspace();
    if (tier === null) return null;
    const { failure, liveBytes, sizeBytes } = filesOf(tier).segments;
    const { bytes, count } = tier.cold;
    return {
      ...this.#directory.counters,
      budgetBytes: config.get("tier-memory"),
      memoryBytes: tier.memoryBytes,
      coldCount: count,
      coldBytes: bytes,
      coldPageCount: tier.pages.coldCount,
      residentBytes: tier.residentBytes,
      residentLimitBytes: residentLimitOf(this.#options),
      largestStaying: tier.largestStaying,
      fileBytes: sizeBytes,
      deadBytes: Math.max(0, sizeBytes - liveBytes),
      hits: Math.max(0, counters.accesses - counters.coldAccesses),
      misses: counters.coldAccesses,
      writeError: failure?.code ?? "",
    };
  }

  resetCounters(): void {
    this.#directory.counters = new TierCounters();
  }

  /** For a keyspace that is about to be loaded. Whoever does not put it in use closes its tier. */
  prepare(keyspace: Keyspace): void {
    const budgetBytes = this.#options.config.get("tier-memory");
    const freeBytes = budgetBytes - (this.#options.keyspace().tier?.memoryBytes ?? 0);
    if (budgetBytes > 0) this.#addTier(keyspace, Math.max(freeBytes, budgetBytes * secondShare));
  }

  /** To be called periodically, between commands. */
  poll(): void {
    const keyspace = this.#options.keyspace();
    const budgetBytes = this.#options.config.get("tier-memory") || Infinity;
    if (this.#isStopped || (keyspace.tier === null && budgetBytes === Infinity)) return;
    const tier = keyspace.tier ?? this.#addTier(keyspace, budgetBytes);
    tier.budgetBytes = budgetBytes;
    filesOf(tier).poll();
    this.#reportFailure(tier);
    checkResidentLimit(tier, this.#options);
    this.#timer ??= this.#options.clock.after(0, this.#work);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#options.keyspace().tier?.close();
    this.#directory.close();
  }

  #addTier(keyspace: Keyspace, budgetBytes: number): Tier {
    const wallMs = (): number => this.#options.clock.wallMs();
    return (keyspace.tier = new Tier(keyspace, {
      store: new TierFiles(this.#directory),
      budgetBytes,
      wallMs,
    }));
  }

  readonly #work = (): void => {
    const { clock, keyspace } = this.#options;
    const untilMs = clock.monotonicMs() + sliceMs;
    let hasMore = true;
    for (let left = stepsPerSliceMax; hasMore && left > 0 && clock.monotonicMs() < untilMs; left--)
      hasMore = keyspace().tier?.step() === true;
    this.#timer = hasMore ? clock.after(1, this.#work) : null;
  };

  #reportFailure(tier: Tier): void {
    const { logger } = this.#options;
    const { failure } = filesOf(tier).segments;
    if (this.#isFailing === (failure !== null)) return;
    this.#isFailing = failure !== null;
    if (failure === null) logger.notice("The tier takes values again");
    else logger.warning(`The tier takes no more values, so they stay in memory: ${failure.message}`);
  }
}

function filesOf({ store }: Tier): TierFiles {
  return store as TierFiles;
}
