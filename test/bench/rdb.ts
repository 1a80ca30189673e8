// What RDB files cost: `bun test/bench/rdb.ts [keys]`. Processor time, which a busy machine changes less than the clock,
// to write a keyspace of 100-byte values, to sum up the file, to read it, and to import it.

import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { Crc64 } from "../../src/values/rdb/crc64.ts";
import { KeyspaceImport } from "../../src/rdb/keyspace-import.ts";
import { RdbReader } from "../../src/rdb/rdb-reader.ts";
import { writeRdb } from "../../src/rdb/rdb-writer.ts";

const count = Number(process.argv[2] ?? 1_000_000);
const valueBytes = 100;
const nowMs = 1_700_000_000_000;
let chunks: Buffer[] = [];

function measure(title: string, run: () => void): void {
  const before = process.cpuUsage();
  run();
  const { user, system } = process.cpuUsage(before);
  const seconds = (user + system) / 1e6;
  const megabytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0) / 1e6;
  console.log(
    `${title.padEnd(12)}${seconds.toFixed(2).padStart(6)} s ${(megabytes / seconds).toFixed(0).padStart(6)} MB/s`,
  );
}

function emptyKeyspace(): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  keyspace.beginEntry(nowMs);
  return keyspace;
}

const keyspace = emptyKeyspace();
for (let at = 0; at < count; at++) keyspace.db(0).set(`key:${at}`, String(at).padStart(valueBytes, "x"));

for (let round = 0; round < 3; round++) {
  measure("write", () => {
    chunks = [...writeRdb(keyspace, { nowMs, usedMemoryBytes: 0 })];
  });
  measure("checksum", () => {
    const checksum = new Crc64();
    for (const chunk of chunks) checksum.update(chunk);
  });
  measure("read", () => {
    const reader = new RdbReader();
    for (const chunk of chunks) {
      reader.push(chunk);
      while (reader.next() !== null);
    }
    reader.finish();
  });
  measure("import", () => {
    const running = new KeyspaceImport(emptyKeyspace());
    for (const chunk of chunks) running.push(chunk);
    running.finish();
  });
}
