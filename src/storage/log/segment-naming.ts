// How the spare becomes a segment. It takes its header and records at once, and its name afterwards:
//
//   sync the full segment ──► sync the new one ──► rename ──► sync the directory
//
// So a segment with a name has its header on disk, and all before it. Until the last step is done no entry in it counts as durable, and a
// start that finds it without its name throws it away like any spare. The steps are done in the background, in the place of the next sync
// of the log: a busy disk takes up to 200 ms for each, and readers need not wait for that.

import { type Disk, failureOf, type SyncEnded } from "../disk/disk.ts";
import type { Segment } from "./segment.ts";
import type { SpareFile } from "./spare-segment.ts";

export interface SegmentNamingOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly full: Segment;
  /** Its file is the spare's, opened once more. */
  readonly next: Segment;
  /** Is closed at the end. Syncs use it, because it reports every write error since the file was created. */
  readonly spare: SpareFile;
}

export class SegmentNaming {
  /** The segment before the new one. */
  readonly full: Segment;
  readonly #options: SegmentNamingOptions;
  #isOver = false;

  constructor(options: SegmentNamingOptions) {
    this.full = options.full;
    this.#options = options;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Does all that is left on the loop, also while a step is under way: everything written so far is durable then. Throws DiskError. */
  finish(): void {
    const { directory, disk, full, spare } = this.#options;
    full.file.sync();
    spare.file.sync();
    this.#rename();
    disk.syncDirectory(directory);
    this.close();
  }

  /** The same without stopping the loop, for what is written now; to be called once. */
  finishInBackground(done: SyncEnded): void {
    const { directory, disk, full, spare } = this.#options;
    const after =
      (step: () => void): SyncEnded =>
      (error) => {
        if (error !== null || this.#isOver) done(error);
        else step();
      };
    const named = after(() => {
      this.close();
      done(null);
    });
    const name = after(() => disk.syncDirectoryInBackground(directory, named));
    const rename = after(() => name(failureOf(() => this.#rename())));
    full.file.syncInBackground(
      after(() => spare.syncInBackground(rename)),
      true,
    );
  }

  /** No further step is done. */
  close(): void {
    this.#isOver = true;
    this.#options.spare.close();
  }

  #rename(): void {
    const { file, path } = this.#options.next;
    if (file.path !== path) file.rename(path);
  }
}
