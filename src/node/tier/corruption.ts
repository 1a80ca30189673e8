// Finds out which keys are corrupt, once any reader has found a page of the tier that cannot be read back. Its neighbours may be corrupt too, so the
// whole segment is checked at once. repair/value-repair.ts acts on the result.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Sliced } from "../../base/slices.ts";
import type { DatabaseKey, Keyspace } from "../../keyspace/keyspace.ts";
import type { Tier } from "../../keyspace/tier/tier.ts";
import type { DiskError } from "../../storage/disk/disk.ts";
import type { TierFailure } from "../../storage/tier/tier-directory.ts";
import type { TierFiles } from "../../storage/tier/tier-files.ts";
import { keysText } from "./checkpoint-files.ts";

export interface CorruptionOptions {
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  readonly logger: Logger;
  /** The one in use. */
  readonly keyspace: () => Keyspace;
  /** A page was found corrupt, or with `hasSearched` the keys of such pages were. May be called within a command. */
  readonly found: (hasSearched: boolean) => void;
  /** The process must end in this call. */
  readonly failed: (error: Error) => void;
}

/** What is known of one tier. */
interface Findings {
  readonly tier: Tier;
  /** `TierDirectory.suspects`, as they were after the last check of each segment; Infinity during one. */
  readonly checked: Map<number, number>;
  /** `StoredPages.foundCount` when the last search began. */
  searchedCount: number;
  search: Sliced | null;
  keys: readonly DatabaseKey[];
  /** The revision at which `keys` were listed, and the time before which they are not listed again. */
  listedRevision: number;
  nextListMs: number;
}

/** Listing many keys takes at most this share of the time. */
const listingShare = 1 / 20;
const freeListingMs = 5;

/** One for each member. */
export class Corruption {
  /** The newest finding; null before the first. */
  lastError: DiskError | null = null;
  readonly #options: CorruptionOptions;
  #findings: Findings | null = null;
  #timer: Timer | null = null;

  constructor(options: CorruptionOptions) {
    this.#options = options;
  }

  /** The keys that are known to be corrupt on this node. Lost keys are not among them. */
  get keys(): readonly DatabaseKey[] {
    const { clock, keyspace } = this.#options;
    const findings = this.#findings;
    const { revision, tier } = keyspace();
    if (findings === null || findings.tier !== tier || tier.store.corrupt.size === 0) return [];
    const startMs = clock.monotonicMs();
    if (findings.listedRevision === revision || startMs < findings.nextListMs) return findings.keys;
    findings.keys = tier.corruptKeys.list();
    findings.listedRevision = revision;
    const tookMs = clock.monotonicMs() - startMs;
    findings.nextListMs = tookMs < freeListingMs ? 0 : startMs + tookMs / listingShare;
    return findings.keys;
  }

  /** As `TierDirectoryOptions.failed`. */
  failed({ error, isFatal }: TierFailure): void {
    this.lastError = error;
    if (isFatal) this.exit();
    else this.#options.found(false);
  }

  /** Ends the process for the last finding, which is in no checkpoint. */
  exit(): void {
    this.#options.logger.warning(
      "The tier cannot be read or synced. A restart rebuilds it from the snapshot or checkpoint, and the log",
    );
    this.#options.failed(this.lastError!);
  }

  /** To be called periodically, between commands, with the tier in use. */
  tick(tier: Tier, files: TierFiles): void {
    if (files.directory.suspects.size === 0 && files.corrupt.size === 0) return void this.#forgetOther(tier);
    const findings = this.#forgetOther(tier) ?? this.#begin(tier);
    this.#checkSuspects(findings, files);
    if (findings.search !== null || findings.searchedCount === files.pages.foundCount) return;
    findings.searchedCount = files.pages.foundCount;
    findings.search = tier.corruptKeys.search();
    this.#search(findings);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #forgetOther(tier: Tier): Findings | null {
    if (this.#findings === null || this.#findings.tier === tier) return this.#findings;
    this.#timer?.cancel();
    return (this.#findings = null);
  }

  #begin(tier: Tier): Findings {
    const checked = new Map<number, number>();
    return (this.#findings = {
      tier,
      checked,
      searchedCount: 0,
      search: null,
      keys: [],
      listedRevision: -1,
      nextListMs: 0,
    });
  }

  #checkSuspects({ checked }: Findings, files: TierFiles): void {
    const { suspects } = files.directory;
    for (const segment of files.segments.all) {
      const { isDurable, number } = segment;
      if (!isDurable || (suspects.get(number) ?? 0) <= (checked.get(number) ?? 0)) continue;
      checked.set(number, Infinity);
      files.check(segment, 0, () => checked.set(number, suspects.get(number) ?? 0));
    }
  }

  #search(findings: Findings): void {
    const { clock, found, logger } = this.#options;
    if (findings.tier.isClosed) return;
    if (findings.search!.next().done !== true)
      return void (this.#timer = clock.after(1, () => this.#search(findings)));
    const countBefore = findings.keys.length;
    findings.search = null;
    findings.listedRevision = findings.nextListMs = -1;
    const { keys } = this;
    if (keys.length > countBefore)
      logger.warning(
        `Values in the tier are corrupt (${this.lastError?.message}). The keys are ${keysText(keys)}. Commands that need them get an error. ` +
          "Unless this node can repair them, delete or overwrite the keys, or restore them with vlot restore --keys --replace.",
      );
    found(true);
  }
}
