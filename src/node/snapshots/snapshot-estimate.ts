// How large the next snapshot or checkpoint will be. The size of the data in memory is an upper bound, but can be several times too high, as
// for JSON. So the estimate is also bounded by the size of the last snapshot, plus what may have been added since.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { StoredSnapshot } from "../../storage/snapshots/snapshot-store.ts";
import { needsCheckpoint } from "./state-file.ts";
import { filesOf } from "../tier/tiering.ts";

/** Of the 72 bytes that a key counts in memory, a snapshot does not need so many. */
const keyOverheadBytes = 60;
/** For each page in the tier: its number in the checkpoint, and its place in the manifest. */
const pageReferenceBytes = 32;

/** Of the pieces that incoming slot migrations have stored. */
const pieceBytes = new WeakMap<readonly string[], number>();

/** One for each member. Its figures are those of the last `update`. */
export class SnapshotEstimate {
  /** At least the size of the next file, unless a command has replaced values by others that a snapshot stores less compactly. */
  nextBytes: number;
  /** By how much the bound on the data differs from that of the file in force, in either direction. */
  changedBytes = 0;
  #file: StoredSnapshot | null = null;
  /** `boundOf` the state in that file, and in the one that is being written. */
  #fileBoundBytes = 0;
  #begunBoundBytes = 0;

  /** Until the file in force is loaded, the next is taken to be as large. */
  constructor(newest: StoredSnapshot | null) {
    this.nextBytes = newest?.sizeBytes ?? 0;
  }

  /** A file with this state is being written, or the state has been loaded from a file. */
  begun(keyspace: Keyspace): void {
    this.#begunBoundBytes = boundOf(keyspace);
  }

  /** That file is in force. */
  adopted(file: StoredSnapshot | null): void {
    this.#file = file;
    this.#fileBoundBytes = this.#begunBoundBytes;
  }

  /** `loggedBytes` have been applied since the file in force. O(databases). */
  update(keyspace: Keyspace, loggedBytes: number): void {
    const boundBytes = boundOf(keyspace);
    const grownBytes = boundBytes - this.#fileBoundBytes;
    this.changedBytes = Math.abs(grownBytes);
    this.nextBytes = boundBytes;
    const file = this.#file;
    if (file === null || file.kind === "checkpoint" || needsCheckpoint(keyspace)) return;
    // Such as blocked clients and prepared transactions.
    const uncountedBytes = Math.max(0, file.sizeBytes - this.#fileBoundBytes);
    this.nextBytes = Math.min(
      boundBytes + uncountedBytes,
      file.sizeBytes + Math.max(grownBytes, loggedBytes),
    );
  }
}

function boundOf(keyspace: Keyspace): number {
  const { databases, removedKeys, shard, stagings, tier, usedDatabaseCount } = keyspace;
  let bytes = keyspace.dataBytes + (removedKeys?.storedBytesMax ?? 0);
  for (let index = 0; index < usedDatabaseCount; index++) bytes -= databases[index]!.size * keyOverheadBytes;
  if (stagings.size > 0) for (const { store } of stagings.values()) bytes += store.dataBytes;
  if (shard !== null && shard.incomingMigrations.size > 0)
    for (const { pieces } of shard.incomingMigrations.values())
      for (const piece of pieces) bytes += pieceBytes.getOrInsertComputed(piece, bytesOfTexts);
  if (!needsCheckpoint(keyspace)) return bytes;
  // Reads alone can fill the budget.
  const coldBytes = tier!.cold.bytes - Math.max(0, tier!.budgetBytes - tier!.memoryBytes);
  return Math.max(0, bytes - Math.max(0, coldBytes)) + filesOf(tier!).count * pageReferenceBytes;
}

function bytesOfTexts(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + text.length + 1, 0);
}
