// The first bytes of a file: whose RDB file it is, or that it holds commands, or what it is instead. People bring files that were
// packed, or that a program for text has had in its hands; they hear what to do about it.

import type { Writer } from "../values/rdb/opcodes.ts";
import { RdbError } from "../values/rdb/rdb-error.ts";
import type { RdbInput, Steps } from "../values/rdb/rdb-input.ts";

export interface FileHead {
  readonly writer: Writer;
  readonly version: number;
}

const headBytes = 9;
const cutHead = /^(?:R|RE|RED|REDI|REDIS\d*|V|VA|VAL|VALK|VALKE|VALKEY\d*)$/;
const rdbHead = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/;

/** What else a file may be by its first bytes, and what to do about it. */
const otherFiles: readonly (readonly [start: string, finding: string])[] = [
  ["\x1f\x8b", "this file is compressed with gzip: decompress it first (gunzip)"],
  ["\x28\xb5\x2f\xfd", "this file is compressed with zstd: decompress it first (unzstd)"],
  ["\xfd7zXZ", "this file is compressed with xz: decompress it first (unxz)"],
  ["BZh", "this file is compressed with bzip2: decompress it first (bunzip2)"],
  ["\x04\x22\x4d\x18", "this file is compressed with lz4: decompress it first (unlz4)"],
  ["PK\x03\x04", "this is a zip archive: unpack it first (unzip)"],
  ["vlotsnap", "this is a vlot backup: use vlot restore"],
  [
    "\xef\xbb\xbf",
    "the file starts with a byte order mark, so it was converted as text: copy the original again in binary mode",
  ],
  ["\xff\xfe", "the file is in UTF-16, so it was converted as text: copy the original again in binary mode"],
];

/** Reads the head of an RDB file. Throws RdbError for any other. */
export function* readHead(input: RdbInput): Steps<FileHead> {
  const first = yield* input.peek();
  if (first === null) throw new RdbError("NOT_RDB", 0, "the file is empty");
  let head = "";
  while (head.length < headBytes && (yield* input.peek()) !== null)
    head += String.fromCharCode(yield* input.byte());
  const [, redis, valkey] = rdbHead.exec(head) ?? [];
  if (redis !== undefined && Number(redis) > 0) return { writer: "redis", version: Number(redis) };
  if (valkey !== undefined) return { writer: "valkey", version: Number(valkey) };
  // A file that was cut: reading on says so.
  if (head.length < headBytes && cutHead.test(head)) yield* input.byte();
  const other = otherFiles.find(([start]) => head.startsWith(start));
  const finding = other?.[1] ?? "this is neither an RDB file nor an append-only file";
  throw new RdbError("NOT_RDB", 0, finding);
}
