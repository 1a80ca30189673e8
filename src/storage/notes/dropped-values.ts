// The file with the values that an operator has dropped from a snapshot (node/replica/undecodable-values.ts). Nothing reads it.

import { basename, dirname } from "node:path";
import { bytesOf } from "../../base/byte-strings.ts";
import type { Disk } from "../disk/disk.ts";

export interface SavedValue {
  readonly dbIndex: number;
  readonly key: string;
  readonly form: number;
  /** Its numbers and texts, as the snapshot has them. */
  readonly items: readonly (number | string)[];
}

const bytesPerWrite = 1024 * 1024;

/** For the snapshot at `index`. */
export function droppedValuesName(index: number): string {
  return `dropped-values-${index}.jsonl`;
}

/** Whether `droppedValuesName` gives such a name. */
export function isDroppedValuesName(name: string): boolean {
  return /^dropped-values-\d+\.jsonl$/.test(name);
}

/** Writes or replaces the file, durably. Throws DiskError. */
export function writeDroppedValues(disk: Disk, path: string, values: readonly SavedValue[]): void {
  if (disk.list(dirname(path)).includes(basename(path))) disk.remove(path);
  const file = disk.create(path, 0);
  let offset = 0;
  for (const piece of piecesOf(values)) {
    file.write(bytesOf(piece), offset);
    offset += piece.length;
  }
  file.sync();
  file.close();
  disk.syncDirectory(dirname(path));
}

/** A line of JSON for each value. Names and texts are in base64. */
function* piecesOf(values: readonly SavedValue[]): Generator<string, void, void> {
  for (const { dbIndex, key, form, items } of values) {
    let piece = `{"db":${dbIndex},"key":${jsonOf(key)},"form":${form},"items":[`;
    for (const [at, item] of items.entries()) {
      piece += at === 0 ? jsonOf(item) : `,${jsonOf(item)}`;
      if (piece.length < bytesPerWrite) continue;
      yield piece;
      piece = "";
    }
    yield `${piece}]}\n`;
  }
}

function jsonOf(item: number | string): string {
  if (typeof item === "string") return `"${bytesOf(item).toString("base64")}"`;
  return Number.isFinite(item) ? String(item) : `${item < 0 ? "-" : ""}1e999`;
}
