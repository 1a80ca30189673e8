// During CLIENT PAUSE on any node, keys whose TTL has run out are gone for all commands but are not freed, as in Redis: there is no
// `expired` event, and DBSIZE still counts them. Each node keeps the end of its pause in the replicated settings.

import { rulesAt } from "../base/level-rules.ts";
import type { Database } from "./database.ts";
import type { Keyspace } from "./keyspace.ts";

const prefix = "paused-until ";

/** The name of the setting of node `nodeId`; its text is a time in milliseconds since 1970, or "". */
export function pauseSettingOf(nodeId: number): string {
  return prefix + nodeId;
}

/** The clock has been set back by `byMs`. */
export function shiftPauses(settings: Map<string, string>, byMs: number): void {
  for (const [name, text] of settings)
    if (name.startsWith(prefix) && text !== "") settings.set(name, String(Number(text) - byMs));
}

/** Whether expired keys stay stored at `atMs`. */
export function isExpiryPaused({ level, settings, shard }: Keyspace, atMs: number): boolean {
  // A slot migration waits until expired keys are freed.
  if (settings.size === 0 || !rulesAt(level).pausesExpiry || (shard?.outgoingMigrations.size ?? 0) > 0)
    return false;
  for (const [name, text] of settings) if (name.startsWith(prefix) && Number(text) > atMs) return true;
  return false;
}

/** Whether a cross-shard transaction has locked what `database.dropEarliest` would free. It runs as of a time when that may still exist. */
export function isEarliestLocked({ shard }: Keyspace, database: Database, sparesKeys = false): boolean {
  if (shard === null || shard.transactions.prepared.size === 0) return false;
  const key = database.earliestKey(sparesKeys);
  return key !== null && shard.transactions.locks.has(key);
}
