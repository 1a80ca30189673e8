// Notices files of a running node that somebody has deleted. The log checks the segment that it appends to with every sync; the others
// are listed once a second. A new snapshot makes older segments and the last snapshot unnecessary. Without any other file the node stops.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { type Disk, failureOf } from "../../storage/disk/disk.ts";
import { DeletedFileError, missingOf } from "../../storage/disk/deleted-file.ts";
import type { Compactor } from "../snapshots/compactor.ts";

export interface DeletedFilesOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly disk: Disk;
  readonly files: Pick<NodeFiles, "log" | "requiredPaths" | "snapshots">;
  readonly member: { readonly compactor: Pick<Compactor, "isReplacingFiles" | "replaceFiles"> };
  readonly failed: (error: Error) => void;
}

const intervalMs = 1000;

/** One for each member. */
export class DeletedFiles {
  readonly #options: DeletedFilesOptions;
  #dueMs = 0;

  constructor(options: DeletedFilesOptions) {
    this.#options = options;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, disk, failed, files, logger, member } = this.#options;
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = clock.monotonicMs() + intervalMs;
    const { segments } = files.log.row;
    const snapshotPath = files.snapshots.newest?.path;
    const required = [...files.requiredPaths, segments.at(-1)!.file.path];
    const replaceable = [...segments.map(({ file }) => file.path), ...(snapshotPath ? [snapshotPath] : [])];
    let missing: readonly string[] = [];
    // A directory that cannot be listed now is listed again later.
    failureOf(() => (missing = missingOf(disk, [...required, ...replaceable])));
    const [path] = missing;
    if (path === undefined) return;
    if (required.includes(path)) return failed(new DeletedFileError(path));
    if (member.compactor.isReplacingFiles) return;
    logger.warning(
      `${path} has been deleted, and a restart would fail without it. Writes wait for a new snapshot; do not stop this node before that`,
    );
    member.compactor.replaceFiles(
      segments.findLast(({ file }) => missing.includes(file.path))?.lastIndex ?? 0,
    );
  }
}
