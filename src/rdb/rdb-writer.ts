// Writes a keyspace as an RDB file that Redis loads.

import { redisVersion } from "../base/version.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { opcode } from "../values/rdb/opcodes.ts";
import { type Chunks, RdbOutput } from "../values/rdb/rdb-output.ts";
import { RdbReader } from "./rdb-reader.ts";
import { recordOf } from "../values/table.ts";

/** The highest double that is a 64-bit integer. An expiry time of 2^63 - 1 is kept as 2^63, which would be read as negative. */
export const int64DoubleMax = 2 ** 63 - 1024;

export interface RdbOrigin {
  /** When the file is written, milliseconds since 1970. */
  readonly nowMs: number;
  readonly usedMemoryBytes: number;
}

/**
 * The RDB file of all live keys and functions, in chunks of up to 64 kB that are the receiver's. The keyspace must not change until the
 * last one was taken. O(all bytes).
 */
export function* writeRdb(keyspace: Keyspace, origin: RdbOrigin): Chunks {
  const output = new RdbOutput();
  yield* output.text(`REDIS${String(versionFor(keyspace)).padStart(4, "0")}`);
  yield* writeAux(output, "redis-ver", redisVersion);
  yield* writeAux(output, "redis-bits", 64);
  yield* writeAux(output, "ctime", Math.floor(origin.nowMs / 1000));
  yield* writeAux(output, "used-mem", origin.usedMemoryBytes);
  const stream = keyspace.replicationStream;
  if (stream !== null) {
    yield* writeAux(output, "repl-stream-db", Math.max(0, stream.dbIndex));
    yield* writeAux(output, "repl-id", stream.id);
    yield* writeAux(output, "repl-offset", stream.offset);
  }
  yield* writeAux(output, "aof-base", 0);
  for (const [, source] of keyspace.definitions.entries("library")) {
    yield* output.byte(opcode.functions);
    yield* output.string(source);
  }
  for (const database of keyspace.databases) if (database.size > 0) yield* writeDatabase(output, database);
  yield* output.byte(opcode.end);
  yield* output.end();
}

/** Where the replication stream continues after the file of `writeRdb` that begins with `head`; null if there was no stream. */
export function streamPositionIn(head: Uint8Array): { readonly id: string; readonly offset: number } | null {
  const reader = new RdbReader();
  reader.push(head);
  let id = "";
  for (let record = reader.next(); record?.kind === "aux"; record = reader.next()) {
    if (record.name === "repl-id") id = record.text;
    else if (record.name === "repl-offset") return { id, offset: Number(record.text) };
  }
  return null;
}

/** The oldest version that knows all that is there: Redis 5 and all later ones load 9, 7.0 brought functions. */
function versionFor({ databases, definitions }: Keyspace): number {
  let version = definitions.count("library") > 0 ? 10 : 9;
  for (const database of databases)
    for (const { value } of database.listing.entries())
      version = Math.max(version, recordOf(value).rdb.versionOf(value));
  return version;
}

function* writeAux(output: RdbOutput, name: string, value: string | number): Chunks {
  yield* output.byte(opcode.aux);
  yield* output.string(name);
  yield* output.string(value);
}

function* writeDatabase(output: RdbOutput, database: Database): Chunks {
  yield* output.byte(opcode.selectDb);
  yield* output.length(database.index);
  yield* output.byte(opcode.resizeDb);
  yield* output.length(database.size);
  yield* output.length(database.volatileSize);
  for (const { key, value, expireAtMs } of database.listing.entries()) {
    if (expireAtMs !== 0) {
      yield* output.byte(opcode.deadlineMs);
      yield* output.int64(Math.min(expireAtMs, int64DoubleMax));
    }
    yield* output.byte(recordOf(value).rdb.formatOf(value));
    yield* output.string(key);
    yield* recordOf(value).rdb.write(output, value);
  }
}
