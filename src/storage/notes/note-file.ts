// A small file that people can read and nobody changes in place: one line of JSON with its format version, and a second
// line with the checksum of the first, in hexadecimal.
//
//   {"format":1,…}
//   crc32 1a2b3c4d
//
// A change replaces the file: written under another name, synced, renamed, directory synced.

import { orNull } from "../../base/or-null.ts";
import type { Disk } from "../disk/disk.ts";
import { newerFormat, type StorageError } from "../errors.ts";

const formatVersion = 1;

/** Writes or replaces the note `name` in `directory`, durably on return. */
export function writeNote(disk: Disk, directory: string, name: string, fields: object): void {
  const path = `${directory}/${name}`;
  const file = disk.create(`${path}.new`, 0);
  try {
    file.write(noteBytes(fields), 0);
    file.sync();
  } finally {
    file.close();
  }
  disk.rename(`${path}.new`, path);
  disk.syncDirectory(directory);
}

/** The contents of a note with these fields. */
export function noteBytes(fields: object): Uint8Array {
  const line = JSON.stringify({ format: formatVersion, ...fields });
  return new TextEncoder().encode(`${line}\n${checksumLine(line)}\n`);
}

/** What `decode` makes of the note at `path`; null when there is none. Throws `damaged` if `decode` gives null, or StorageError when it is newer. */
export function readNote<Note>(
  disk: Disk,
  path: string,
  damaged: StorageError,
  decode: (fields: Record<string, unknown>) => Note | null,
): Note | null {
  const bytes = disk.read(path);
  if (bytes === null) return null;
  const [line, checksum, ...rest] = new TextDecoder().decode(bytes).split("\n");
  if (line === undefined || checksum !== checksumLine(line) || rest.join("") !== "") throw damaged;
  const fields = fieldsOf(orNull(() => JSON.parse(line), SyntaxError));
  if (fields === null) throw damaged;
  const format = fields["format"];
  if (typeof format === "number" && format > formatVersion) throw newerFormat(path, 0, format);
  const note = decode(fields);
  if (note === null) throw damaged;
  return note;
}

/** The fields of `value` if it is an object and no array, else null. */
export function fieldsOf(value: unknown): Record<string, unknown> | null {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? { ...value } : null;
}

function checksumLine(line: string): string {
  return `crc32 ${Bun.hash.crc32(line).toString(16).padStart(8, "0")}`;
}
