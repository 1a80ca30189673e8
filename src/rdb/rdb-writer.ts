// Writes a keyspace as an RDB file that Redis loads.

import { redisVersion, vlotVersion } from "../base/version.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { WrittenKey } from "../keyspace/key-entry.ts";
import type { KeysFork } from "../keyspace/snapshots/keys-fork.ts";
import { freeValue } from "../values/pages/forkable.ts";
import { dataBytesOf, forkOf } from "../values/value.ts";
import { opcode } from "../values/rdb/opcodes.ts";
import { type Chunks, noBytes, RdbOutput } from "../values/rdb/rdb-output.ts";
import { RdbReader } from "./rdb-reader.ts";
import { recordOf } from "../values/table.ts";

/** The highest double that is a 64-bit integer. An expiry time of 2^63 - 1 is kept as 2^63, which would be read as negative. */
export const int64DoubleMax = 2 ** 63 - 1024;

export interface RdbOrigin {
  /** When the file is written, milliseconds since 1970. */
  readonly nowMs: number;
  readonly usedMemoryBytes: number;
}

/** One database as it was when the file began. */
interface ForkedDatabase {
  readonly size: number;
  readonly volatileSize: number;
  /** The keys are read twice, because the version of the file depends on them. */
  readonly checked: KeysFork;
  readonly written: KeysFork;
  /** Of the stagings of slot migrations: these have a key for each that is not the shard's yet. */
  readonly staged: readonly KeysFork[];
  /** Keys whose expiry time is at or before this are left out. */
  readonly dueMs: number;
}

/** So many keys are passed between two chunks at most, and so many bytes of values. */
const keysPerPause = 1000;
const bytesPerPause = 256 * 1024;

/**
 * The RDB file of all live keys and functions as they are when the first chunk is requested, in chunks of up to 64 kB that are the
 * receiver's; some are empty. The keyspace may change between two chunks. The generator must be read to the end, or ended by `return`.
 */
export function* writeRdb(keyspace: Keyspace, origin: RdbOrigin): Chunks {
  const stream = keyspace.replicationStream;
  const aux: [string, string | number][] = [
    ["redis-ver", redisVersion],
    ["vlot-ver", vlotVersion],
    ["redis-bits", 64],
    ["ctime", Math.floor(origin.nowMs / 1000)],
    ["used-mem", origin.usedMemoryBytes],
  ];
  if (stream !== null)
    aux.push(
      ["repl-stream-db", Math.max(0, stream.dbIndex)],
      ["repl-id", stream.id],
      ["repl-offset", stream.offset],
    );
  aux.push(["aof-base", 0]);
  const libraries = Array.from(keyspace.definitions.entries("library"), ([, source]) => source);
  const databases = forkedDatabases(keyspace);
  try {
    const output = new RdbOutput();
    output.isFile = true;
    // Redis 5 and all later ones load version 9, and 7.0 brought functions.
    const version = Math.max(libraries.length > 0 ? 10 : 9, yield* versionFor(databases));
    yield* output.text(`REDIS${String(version).padStart(4, "0")}`);
    for (const [name, value] of aux) yield* writeAux(output, name, value);
    for (const source of libraries) {
      yield* output.byte(opcode.functions);
      yield* output.string(source);
    }
    for (const database of databases) yield* writeDatabase(output, database);
    yield* output.byte(opcode.end);
    yield* output.end();
  } finally {
    for (const { checked, staged, written } of databases)
      for (const fork of [checked, written, ...staged]) fork.release();
  }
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

function forkedDatabases({ databases, dueMs, replicationStream, stagings }: Keyspace): ForkedDatabase[] {
  return databases
    .filter(({ size }) => size > 0)
    .map((database) => ({
      size: database.size,
      volatileSize: database.volatileSize,
      checked: database.fork(),
      written: database.fork(),
      staged: Array.from(stagings.values(), ({ store }) => store.db(database.index).fork()),
      // A Redis replica needs the expired keys that are still stored: a cross-shard transaction may yet use one. Their DEL follows.
      dueMs: replicationStream === null ? dueMs : 0,
    }));
}

/** The oldest version that knows all the values. */
function* versionFor(databases: readonly ForkedDatabase[]): Generator<Buffer, number, void> {
  let version = 0;
  let work = 0;
  for (const database of databases) {
    const { checked } = database;
    for (let entry = checked.next(); entry !== undefined; entry = checked.next()) {
      const value = entry.isText || !isLive(entry, database) ? "" : entry.value;
      version = Math.max(version, recordOf(value).rdb.versionOf(value));
      work += 1 / keysPerPause + Math.min(dataBytesOf(value), bytesPerPause) / bytesPerPause;
      if (work < 1) continue;
      work = 0;
      yield noBytes;
    }
    checked.release();
  }
  return version;
}

function isLive(entry: WrittenKey, { dueMs, staged }: ForkedDatabase): boolean {
  if (entry.expireAtMs !== 0 && entry.expireAtMs <= dueMs) return false;
  return staged.every((fork) => fork.get(entry.key) === undefined);
}

function* writeAux(output: RdbOutput, name: string, value: string | number): Chunks {
  yield* output.byte(opcode.aux);
  yield* output.string(name);
  yield* output.string(value);
}

function* writeDatabase(output: RdbOutput, database: ForkedDatabase): Chunks {
  const { written } = database;
  yield* output.byte(opcode.selectDb);
  yield* output.length(written.index);
  yield* output.byte(opcode.resizeDb);
  yield* output.length(database.size);
  yield* output.length(database.volatileSize);
  for (let entry = written.next(), skipped = 0; entry !== undefined; entry = written.next())
    if (isLive(entry, database)) yield* writeKey(output, entry);
    else if (++skipped % keysPerPause === 0) yield noBytes;
}

function* writeKey(output: RdbOutput, entry: WrittenKey): Chunks {
  const { expireAtMs, key } = entry;
  const value = forkOf(entry.value);
  try {
    if (expireAtMs !== 0) {
      yield* output.byte(opcode.deadlineMs);
      yield* output.int64(Math.min(expireAtMs, int64DoubleMax));
    }
    yield* output.byte(recordOf(value).rdb.formatOf(value));
    yield* output.string(key);
    output.key = key;
    yield* recordOf(value).rdb.write(output, value);
  } finally {
    freeValue(value);
  }
}
