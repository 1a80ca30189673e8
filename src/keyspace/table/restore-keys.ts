// Puts the keys of a database back as a fork has them.

import { forkOf } from "../../values/value.ts";
import { KeyEntry } from "../key-entry.ts";
import { withoutLeaving } from "../left-behind.ts";
import type { KeptKeys } from "../snapshots/kept-keys.ts";
import type { KeyStore } from "./key-store.ts";

/** Removes the keys with a sequence above `lastSequence`, and replaces others by those in `kept`. A key that is added gets `accessedMs`. */
export function restoreKeys(
  keys: KeyStore,
  lastSequence: number,
  kept: KeptKeys | null,
  accessedMs: number,
): void {
  for (const row of [...keys.order.ascendingAfter(lastSequence)]) remove(keys, row);
  for (const old of kept?.entries() ?? []) {
    const { key, sequence, version } = old;
    const changedRow = keys.table.rowOf(key);
    const usedMs = changedRow === 0 ? accessedMs : keys.rows.accessedMsOf(changedRow);
    if (changedRow !== 0) {
      const hasPages = (kept!.store.records.seenObjectOf(old.row)?.pagedBytes ?? 0) > 0;
      if (hasPages) withoutLeaving(() => remove(keys, changedRow));
      else remove(keys, changedRow);
    }
    const row = keys.rows.add(version, sequence, usedMs);
    const entry = new KeyEntry(keys, row, key);
    keys.records.create(row, key, old.isCold ? 0 : (old.longText ?? forkOf(old.value)), true);
    keys.table.add(key, row);
    keys.order.insert(row);
    if (old.isCold) entry.shareColdValue(old);
    entry.rawEncoded = old.rawEncoded;
    // As `KeptKeys.store` says.
    if (old.accessedMs !== 0) keys.deadlines.push(row, old.accessedMs);
    keys.hashExpiries.update(entry);
    keys.labels.add(row);
  }
}

function remove(keys: KeyStore, row: number): void {
  const entry = keys.entryOf(row);
  keys.hashExpiries.remove(entry);
  if (keys.hasExpiry(row)) keys.deadlines.delete(row);
  keys.delete(row, entry.key);
}
