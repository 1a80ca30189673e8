// Copies a server that refuses both PSYNC and SYNC, as managed services do, key by key with SCAN and DUMP. Each key is read at another
// moment, so the copy is consistent only if nobody writes meanwhile.

import { bytesOf } from "../../base/byte-strings.ts";
import { fieldsOf, infoFields, itemsOf, textOf } from "../../health/reply-values.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { isIntact, restoredValue } from "../../rdb/dump.ts";
import type { RdbRecord } from "../../rdb/rdb-reader.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { LeftOut } from "../../values/rdb/value-format.ts";
import { collectionTypes } from "../../values/table.ts";
import { isString, type Value } from "../../values/value.ts";
import type { Progress } from "../progress.ts";
import { counted } from "../terminal.ts";
import { type RedisAddress, shownAddress } from "./redis-address.ts";
import { keyCountsIn, SourceClient } from "./source-client.ts";

const keysPerStep = 200;

/** What the user has to know of such a copy. */
export function scanWarning(source: RedisAddress): string {
  return `WARNING: ${shownAddress(source)} refuses PSYNC and SYNC, so it is copied with SCAN and DUMP. This is not a point-in-time copy: writes during the copy may be missing.`;
}

/** The functions and keys of `source`, some at a time. A key may come twice. Throws RedisSourceError. */
export async function* scannedRecords(
  source: RedisAddress,
  progress: Progress,
  warn: (line: string) => void,
): AsyncGenerator<readonly RdbRecord[], void, void> {
  const client = new SourceClient(source);
  let count = 0;
  let hasWarnedOfLinks = false;
  try {
    yield await libraries(client, warn);
    for (const database of source.database === null ? await databases(client, warn) : [source.database]) {
      await client.select(database);
      let cursor = "0";
      do {
        const step = await client.scan(cursor, keysPerStep);
        const records = await keyRecords(client, database, step.keys);
        if (!hasWarnedOfLinks && records.some(mayHaveLinks)) {
          hasWarnedOfLinks = true;
          warn(
            "WARNING: DUMP leaves out the compaction rules of time series. Create them again with TS.CREATERULE.",
          );
        }
        yield records;
        cursor = step.cursor;
        count += step.keys.length;
        progress.showText(counted(count, "key", "keys"));
      } while (cursor !== "0");
    }
  } finally {
    client.close();
    progress.clear();
  }
}

async function libraries(client: SourceClient, warn: (line: string) => void): Promise<readonly RdbRecord[]> {
  const [reply] = await client.attempt([["FUNCTION", "LIST", "WITHCODE"]]);
  if (reply?.kind === "error" && !/^ERR unknown command/i.test(reply.text))
    warn(`WARNING: functions are not copied: ${client.refusal("FUNCTION LIST", reply.text).message}`);
  return itemsOf(reply).flatMap((library) => {
    const code = fieldsOf(library).get("library_code");
    return code?.kind === "bulk" ? [{ kind: "functions", source: code.text }] : [];
  });
}

/** The databases that have keys. If INFO is refused: all of vlot's databases that the source lets us select. */
async function databases(client: SourceClient, warn: (line: string) => void): Promise<readonly number[]> {
  const [info] = await client.attempt([["INFO", "keyspace"]]);
  if (info?.kind === "bulk") return [...keyCountsIn(infoFields(info)).keys()];
  const all = Array.from({ length: databaseCount }, (_, index) => index);
  const replies = await client.attempt(all.map((index) => ["SELECT", String(index)]));
  client.close();
  const selectable = all.filter((index) => index === 0 || replies[index]?.kind !== "error");
  warn(`WARNING: INFO is refused, so only these databases are copied: ${selectable.join(", ")}`);
  return selectable;
}

async function keyRecords(
  client: SourceClient,
  database: number,
  keys: readonly string[],
): Promise<readonly RdbRecord[]> {
  const records: RdbRecord[] = [];
  for (const { key, value, expireAtMs } of await dumpedKeys(client, keys)) {
    const [type] = value === null ? await client.attempt([["TYPE", key]]) : [];
    const known = value ?? new LeftOut(type?.kind === "simple" ? type.text : "unknown");
    records.push({ kind: "key", database, key, value: known, expireAtMs, idleSeconds: null });
  }
  return records;
}

function mayHaveLinks(record: RdbRecord): boolean {
  if (record.kind !== "key" || record.value instanceof LeftOut || isString(record.value)) return false;
  return collectionTypes[record.value.type].links !== undefined;
}

export interface DumpedKey {
  readonly key: string;
  /** Null for a type that vlot does not have. */
  readonly value: Value | null;
  /** Null without a TTL. */
  readonly expireAtMs: number | null;
  /** False when `expireAtMs` is PTTL plus this machine's time, as before Redis 7.0. */
  readonly isExact: boolean;
}

/** Those of `keys` that exist in the selected database. Throws RedisSourceError. */
export async function dumpedKeys(
  client: SourceClient,
  keys: readonly string[],
): Promise<readonly DumpedKey[]> {
  if (keys.length === 0) return [];
  const [probe] = await client.attempt([["PEXPIRETIME", keys[0]!]]);
  const isExact = probe?.kind === "integer";
  const baseMs = isExact ? 0 : Math.floor(systemClock.wallMs());
  const replies = await client.askAll(
    keys.flatMap((key) => [
      ["DUMP", key],
      [isExact ? "PEXPIRETIME" : "PTTL", key],
    ]),
  );
  return keys.flatMap((key, at) => {
    const [payload, expiry] = replies.slice(2 * at, 2 * at + 2);
    if (payload?.kind !== "bulk" || expiry?.kind !== "integer" || expiry.value === -2) return [];
    const expireAtMs = expiry.value === -1 ? null : baseMs + Number(expiry.value);
    return [{ key, value: valueIn(payload), expireAtMs, isExact }];
  });
}

/** The value in a reply to DUMP; null for none, and for one that vlot cannot read. */
export function valueIn(reply: ReplyValue | undefined): Value | null {
  const payload = bytesOf(textOf(reply));
  return isIntact(payload) ? restoredValue(payload) : null;
}
