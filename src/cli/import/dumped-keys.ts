// Keys of the source server as DUMP and its expiry commands show them.

import { bytesOf } from "../../base/byte-strings.ts";
import { textOf } from "../../health/reply-values.ts";
import type { Value } from "../../values/value.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { isIntact, restoredValue } from "../../rdb/dump.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { SourceClient } from "./source-client.ts";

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
