// Gives a member's keyspaces their tiers by the option `tier-memory`, and does the tier's background work.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { Tier } from "../../keyspace/tier/tier.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { SnapshotHead } from "../../storage/snapshots/snapshot-file.ts";
import { TierCounters, TierDirectory, type TierDirectoryOptions } from "../../storage/tier/tier-directory.ts";
import { TierFiles } from "../../storage/tier/tier-files.ts";
import type { TierStatus } from "../status/status.ts";
import { checkSegmentFiles, readManifest } from "./checkpoint-files.ts";
import { Corruption, type CorruptionOptions } from "./corruption.ts";
import { checkResidentLimit, residentLimitOf, type ResidentLimitOptions } from "./resident-limit.ts";
import { Scrub } from "./scrub.ts";

export interface TieringOptions
  extends
    ResidentLimitOptions,
    CorruptionOptions,
    Pick<TierDirectoryOptions, "deadBytesMax" | "lacksSpace" | "reserve"> {
  readonly clock: Clock;
  /** As in `CorruptKeys`. */
  readonly isRepairExpected: () => boolean;
  readonly disk: Disk;
  readonly files: Pick<NodeFiles, "snapshots" | "tierPath">;
}

const sliceMs = 2;
const listingIntervalMs = 1000;
/** For simulations, whose clock stands still during a slice. */
const stepsPerSliceMax = 16;
/** A keyspace that is loaded beside the one in use gets at least this share of the budget. */
const secondShare = 1 / 8;

/** One for each member. */
export class Tiering {
  readonly directory: TierDirectory;
  readonly scrub: Scrub;
  readonly corruption: Corruption;
  readonly #options: TieringOptions;
  #timer: Timer | null = null;
  /** On the monotonic clock. */
  #listedMs = 0;
  #isFailing = false;
  #isStopped = false;

  constructor(options: TieringOptions) {
    const { config, files } = options;
    this.#options = options;
    this.directory = new TierDirectory({
      ...options,
      path: files.tierPath,
      manifest: files.snapshots.newest?.manifest,
      failed: (failure) => this.corruption.failed(failure),
    });
    this.corruption = new Corruption(options);
    this.scrub = new Scrub(options.clock, config);
    for (const name of ["tier-memory", "tier-max-resident"] as const)
      config.onChange(name, () => this.tick());
  }

  /** Null without a tier. */
  get status(): TierStatus | null {
    const { config, keyspace } = this.#options;
    const { counters, tier } = keyspace();
    if (tier === null) return null;
    const { failure, segments } = filesOf(tier);
    const { liveBytes, sizeBytes } = segments;
    const { bytes, count } = tier.cold;
    return {
      ...this.directory.counters,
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
      retainedBytes: this.directory.retainedBytes,
      corruptPageCount: filesOf(tier).pages.corrupt.size,
      corruptKeys: this.corruption.keys,
      lostKeys: keyspace().lostKeys,
      hits: Math.max(0, counters.accesses - counters.coldAccesses),
      misses: counters.coldAccesses,
      writeError: failure?.code ?? "",
    };
  }

  resetCounters(): void {
    this.directory.counters = new TierCounters();
  }

  /** As `PrepareTier`; without `head` for an empty state. Whoever does not put the keyspace in use closes its tier. */
  *prepare(keyspace: Keyspace, head: SnapshotHead | null): Sliced<Uint32Array[]> {
    const manifest = head?.manifest;
    const budgetBytes = this.#options.config.get("tier-memory") || Infinity;
    if (manifest === undefined && budgetBytes === Infinity) return [];
    const freeBytes = budgetBytes - (this.#options.keyspace().tier?.memoryBytes ?? 0);
    const files = filesOf(this.#addTier(keyspace, Math.max(freeBytes, budgetBytes * secondShare)));
    if (head === null || manifest === undefined) return [];
    const pages = yield* readManifest(files, manifest, head);
    checkSegmentFiles(files);
    const numbers = [manifest, ...files.segments.all.map(({ number }) => number)];
    if (this.directory.filesOf(manifest) !== null) this.directory.name(manifest, numbers);
    return pages;
  }

  /** To be called when a new snapshot or checkpoint is durable. Releases the files that only earlier checkpoints need. */
  snapshotReplaced(): void {
    this.directory.keepOnly(this.#options.files.snapshots.newest?.manifest);
  }

  /** To be called periodically, between commands. */
  tick(): void {
    const keyspace = this.#options.keyspace();
    const budgetBytes = this.#options.config.get("tier-memory") || Infinity;
    // INFO reports lost keys with the tier, also on a node that has none otherwise.
    if (this.#isStopped || (keyspace.tier === null && budgetBytes === Infinity && !keyspace.hasLostKeys))
      return;
    const tier = keyspace.tier ?? this.#addTier(keyspace, budgetBytes);
    tier.budgetBytes = budgetBytes;
    const files = filesOf(tier);
    this.#findMissing();
    files.poll();
    this.scrub.tick(files);
    this.corruption.tick(tier, files);
    this.#reportFailure(tier);
    checkResidentLimit(tier, this.#options);
    this.#timer ??= this.#options.clock.after(0, this.#work);
  }

  /** Starts to compact the tier if that is due. Returns whether it is being compacted. */
  compact(): boolean {
    const { tier } = this.#options.keyspace();
    if (tier === null || this.#isStopped) return false;
    const { compaction } = filesOf(tier);
    compaction.poll();
    return compaction.isWorking;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.corruption.stop();
    this.#options.keyspace().tier?.close();
    this.directory.close();
  }

  #findMissing(): void {
    const { clock, logger } = this.#options;
    if (clock.monotonicMs() < this.#listedMs + listingIntervalMs) return;
    this.#listedMs = clock.monotonicMs();
    for (const path of this.directory.findMissing())
      logger.warning(
        `${path} has been deleted. Its values are being written again; do not stop this node before its next checkpoint`,
      );
  }

  #addTier(keyspace: Keyspace, budgetBytes: number): Tier {
    const wallMs = (): number => this.#options.clock.wallMs();
    const tier = new Tier(keyspace, { store: new TierFiles(this.directory), budgetBytes, wallMs });
    tier.corruptKeys.isRepairExpected = this.#options.isRepairExpected;
    return (keyspace.tier = tier);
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
    const { failure } = filesOf(tier);
    if (this.#isFailing === (failure !== null)) return;
    this.#isFailing = failure !== null;
    if (failure === null) logger.notice("The tier takes values again");
    else logger.warning(`The tier takes no more values, so they stay in memory: ${failure.message}`);
  }
}

/** The files of a tier. On a node, a tier's store is always a TierFiles. */
export function filesOf({ store }: Tier): TierFiles {
  return store as TierFiles;
}
