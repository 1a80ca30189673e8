// What a server holds, vlot or Redis, to be compared with what another one holds.

import { bytesOf } from "../../src/base/byte-strings.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { dumpOf, restoredValue } from "../../src/rdb/dump.ts";
import { sized } from "./long-tests.ts";
import { RespClient, type RespClientOptions } from "./resp-client.ts";
import { contentOf } from "./value-content.ts";

export const sampleKeyCount = sized({ quick: 400, long: 2000 });
/** Above the limits of all compact encodings. */
export const largeSampleSize = sized({ quick: 600, long: 2000 });

/** Every key with its database, value and deadline, one line each. Keys that expire meanwhile are left out. */
export async function contentsOf(port: number, options: RespClientOptions = {}): Promise<string[]> {
  const client = await RespClient.connect(port, options);
  const lines: string[] = [];
  for (let database = 0; database < databaseCount; database++) {
    // A Redis Cluster has only the first.
    if ((await client.ask("SELECT", String(database))) !== "OK" && database > 0) break;
    const keys = (await client.ask("KEYS", "*")) as string[];
    const answers = await client.askAll(
      keys.flatMap((key) => [
        ["DUMP", key],
        ["PEXPIRETIME", key],
      ]),
    );
    keys.forEach((key, at) => {
      const [payload, deadline] = answers.slice(2 * at, 2 * at + 2);
      const value = typeof payload === "string" ? restoredValue(bytesOf(payload)) : null;
      if (value !== null) lines.push(JSON.stringify([database, key, contentOf(value), deadline]));
    });
  }
  client.close();
  return lines.sort();
}

/**
 * Writes what a format could lose: bytes of all kinds, long and empty ones, integers, deadlines, other databases, and small and
 * large values of each type.
 */
export async function writeSamples(port: number, options: RespClientOptions = {}): Promise<void> {
  const client = await RespClient.connect(port, options);
  const bytes = Buffer.from(Uint8Array.from({ length: 256 }, (_, at) => at)).toString("latin1");
  const later = String(Date.now() + 3_600_000);
  await client.askAll([
    ["SET", bytes, bytes.repeat(5000)],
    ["SET", "", ""],
    ["SET", "integer", "-9007199254740993"],
    ["SET", "deadline", "v", "PXAT", later],
    ...Array.from({ length: sampleKeyCount }, (_, at) => ["SET", `key:${at}`, String(at * 7919)]),
    ["APPEND", "key:3", "0"],
    ...[3, largeSampleSize].flatMap((size) => collectionsOf(size)),
    ["SELECT", "15"],
    ["SET", "deadline", "other", "PXAT", later],
  ]);
  client.close();
}

/** A value of each type with `size` elements, the half of them integers. */
function collectionsOf(size: number): string[][] {
  const texts = Array.from({ length: size }, (_, at) => (at % 2 === 0 ? String(at) : `element\xff:${at}`));
  const stream = new StreamValue();
  for (const [at, text] of texts.entries()) stream.append({ ms: 1, seq: at }, ["field", text]);
  return [
    ["RPUSH", `list:${size}`, ...texts],
    ["SADD", `set:${size}`, ...texts],
    ["SADD", `integers:${size}`, ...texts.map((_, at) => String(at * at))],
    ["HSET", `hash:${size}`, ...texts.flatMap((text) => [text, text])],
    ["ZADD", `zset:${size}`, ...texts.flatMap((text, at) => [String(at / 3), text])],
    ["RESTORE", `stream:${size}`, "0", dumpOf(stream) ?? ""],
  ];
}
