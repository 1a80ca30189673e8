// Copies a server that refuses both PSYNC and SYNC, as managed services do, key by key with SCAN and DUMP. Each key is read at another
// moment, so the copy is consistent only if nobody writes meanwhile.

import { fieldsOf, infoFields, itemsOf } from "../../health/reply-values.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { RdbRecord } from "../../rdb/rdb-reader.ts";
import { LeftOut } from "../../values/rdb/value-format.ts";
import type { Progress } from "../progress.ts";
import { counted } from "../terminal.ts";
import { dumpedKeys } from "./dumped-keys.ts";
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
  try {
    yield await libraries(client, warn);
    for (const database of source.database === null ? await databases(client, warn) : [source.database]) {
      await client.select(database);
      let cursor = "0";
      do {
        const step = await client.scan(cursor, keysPerStep);
        yield await keyRecords(client, database, step.keys);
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

/** Those that have keys; without INFO, all of vlot's that can be selected. */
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
