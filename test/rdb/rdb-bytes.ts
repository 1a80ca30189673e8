// RDB files made by hand, as byte strings: for what no Redis at hand writes, and for what none should.

import { bytesOf } from "../../src/base/byte-strings.ts";
import { Crc64 } from "../../src/values/rdb/crc64.ts";
import { RdbReader, type RdbRecord } from "../../src/rdb/rdb-reader.ts";

/** A file of format `version` with `records`, its end and the right checksum. */
export function rdbFile(records: string, version = 12): Buffer {
  const head = version < 80 ? `REDIS${String(version).padStart(4, "0")}` : `VALKEY0${version}`;
  const content = bytesOf(`${head}${records}\xff`);
  return version < 5 ? content : Buffer.concat([content, checksumOf(content)]);
}

/** A command as append-only files have it. */
export function logged(...args: readonly string[]): string {
  return `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join("")}`;
}

export function checksumOf(bytes: Buffer): Buffer {
  const checksum = new Crc64();
  checksum.update(bytes);
  const written = Buffer.alloc(8);
  written.writeInt32LE(checksum.low, 0);
  written.writeInt32LE(checksum.high, 4);
  return written;
}

/** A string of up to 63 bytes, or longer with its length in 5 bytes. */
export function string(text: string): string {
  if (text.length < 64) return String.fromCharCode(text.length) + text;
  const length = Buffer.alloc(4);
  length.writeUInt32BE(text.length);
  return `\x80${length.toString("latin1")}${text}`;
}

/** All records of a file that arrives in chunks of `chunkBytes`. Each chunk is overwritten once it has been read. */
export function recordsOf(file: Uint8Array, chunkBytes = file.length): RdbRecord[] {
  const reader = new RdbReader();
  const records: RdbRecord[] = [];
  for (let from = 0; from < file.length; from += chunkBytes) {
    const chunk = new Uint8Array(file.subarray(from, from + chunkBytes));
    reader.push(chunk);
    for (let record = reader.next(); record !== null; record = reader.next()) records.push(record);
    chunk.fill(0xee);
  }
  reader.finish();
  return records;
}
