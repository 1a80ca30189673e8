// The keys that a backup or a restore leaves out, because their values are corrupt. A snapshot has their names, with lost values.

import { escapedBytes } from "../../base/byte-strings.ts";
import type { DatabaseKey, Keyspace } from "../../keyspace/keyspace.ts";

/** Writes one line for each key to standard error, in a form that scripts can rely on. */
export function reportLeftOut(keys: readonly DatabaseKey[]): void {
  for (const key of keys) console.error(leftOutLine(key));
}

/** The name is whole, with `\xNN` for quotes, backslashes and bytes that are not printable. */
export function leftOutLine({ dbIndex, key }: DatabaseKey): string {
  return `left out: database ${dbIndex}, key "${escapedBytes(key, key.length)}": its value is corrupt`;
}

/** Removes the keys with lost values from a state that a new cluster begins with, and reports them. */
export function leaveOutLostKeys(keyspace: Keyspace): void {
  const keys = keyspace.lostKeys;
  keyspace.changes.withOrigin("loss", () => {
    for (const { dbIndex, key } of keys) keyspace.db(dbIndex).remove(key);
  });
  reportLeftOut(keys);
}
