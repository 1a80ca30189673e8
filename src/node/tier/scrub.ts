// Reads the segments of the checkpoint slowly and again and again, because a start does not read them: a corrupt value is to be found while
// other nodes or a backup still have it. What is found goes the way of any corrupt page (tiering.ts).

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { TierFiles } from "../../storage/tier/tier-files.ts";

const bytesPerMsMin = 4 * 1024;
const blockBytes = 1024 * 1024;

/** One for each member. */
export class Scrub {
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  readonly #config: Config;
  /** The segments from this address on have yet to be read in this pass; null between two passes. */
  #nextAddress: number | null = null;
  #beganMs = -Infinity;
  #isReading = false;

  constructor(clock: Pick<Clock, "after" | "monotonicMs">, config: Config) {
    this.#clock = clock;
    this.#config = config;
  }

  /** There is reason to think that a page is corrupt: the next pass is due now. */
  hurry(): void {
    this.#beganMs = -Infinity;
  }

  /** To be called periodically, with the files of the keyspace in use. */
  tick(files: TierFiles): void {
    const intervalMs = 1000 * this.#config.get("tier-scrub-interval");
    if (this.#isReading || intervalMs === 0) return;
    const { all, sizeBytes } = files.segments;
    const nowMs = this.#clock.monotonicMs();
    if (
      this.#nextAddress === null &&
      (nowMs - this.#beganMs < intervalMs || !all.some(({ isDurable }) => isDurable))
    )
      return;
    if (this.#nextAddress === null) this.#beganMs = nowMs;
    const from = this.#nextAddress ?? 0;
    const segment = all.find(({ address, isDurable }) => isDurable && address >= from);
    this.#nextAddress = segment === undefined ? null : segment.address + segment.sizeBytes;
    if (segment === undefined) return;
    this.#isReading = true;
    const bytesPerMs = Math.max(bytesPerMsMin, sizeBytes / intervalMs);
    files.check(segment, blockBytes / bytesPerMs, () => {
      this.#isReading = false;
      files.directory.counters.scrubbedBytes += segment.sizeBytes;
      // An idle node polls rarely.
      if (segment.file !== null)
        this.#clock.after((segment.sizeBytes % blockBytes) / bytesPerMs, () => this.tick(files));
    });
  }
}
