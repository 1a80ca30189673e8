// WATCH without a session on the leader. The shard of a key describes its state in a token, the client's node keeps the token, and EXEC
// carries it in its log entry, where every replica comes to the same decision. A token is one of:
//
//   revision:exists:slot epoch:pin epoch   from feature level 15 on. The epochs tie it to the shard that has made it.
//   version                                below that level; 0 for a missing key, which says nothing about the time in between

import { markOf, mayHaveChangedForWatch } from "../../keyspace/key-marks.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { isPinned, slotOfKey } from "../../shard-state/pins.ts";
import type { NamedKey } from "../slots/text-lists.ts";

/** A key as it was when its client began to watch it. */
export interface WatchedKey extends NamedKey {
  readonly token: string;
}

/** No key ever has this version. */
const pinGuardToken = String(Number.MAX_SAFE_INTEGER);

/** Watched in the place of a key, it sends a transaction to the slot of a pinned database, and has it refused if that is not pinned there. */
export function pinGuard(dbIndex: number): WatchedKey {
  return { dbIndex, key: "", token: pinGuardToken };
}

/** Whether `pinGuard` has made it. */
export function isPinGuard({ token }: WatchedKey): boolean {
  return token === pinGuardToken;
}

const blockedGuardToken = "blocked";

/** Watched with one of its keys, it marks the transaction of a blocked client, which gives way to no reservation. From feature level 16 on. */
export function blockedGuard(named: NamedKey): WatchedKey {
  return { ...named, token: blockedGuardToken };
}

/** Whether `blockedGuard` has made it. */
export function isBlockedGuard({ token }: WatchedKey): boolean {
  return token === blockedGuardToken;
}

/** Whether a transaction that watches the key must fail. */
export function hasChanged(keyspace: Keyspace, { dbIndex, key, token }: WatchedKey): boolean {
  if (token === pinGuardToken) return !isPinned(keyspace.pins, dbIndex);
  if (token === blockedGuardToken) return false;
  const [, revision, exists, epochs] = /^(\d+):([01]):(.*)$/.exec(token) ?? [];
  if (epochs === undefined) return String(keyspace.db(dbIndex).peek(key)?.version ?? 0) !== token;
  if (!keyspace.rules.recordsRemovedKeys || epochs !== epochsOf(keyspace, { dbIndex, key })) return true;
  return mayHaveChangedForWatch(keyspace, dbIndex, key, {
    revision: Number(revision),
    exists: exists === "1",
  });
}

function epochsOf({ pins, shard }: Keyspace, { dbIndex, key }: NamedKey): string {
  return `${shard?.table.epochOf(slotOfKey(pins, dbIndex, key)) ?? 0}:${pins.epoch}`;
}

/** The token of a key as it is now, from feature level 15 on. */
export function tokenOf(keyspace: Keyspace, named: NamedKey): string {
  const { revision, exists } = markOf(keyspace, named.dbIndex, named.key);
  return `${revision}:${exists ? 1 : 0}:${epochsOf(keyspace, named)}`;
}
