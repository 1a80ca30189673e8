// WATCH without a session on the leader. The shard of a key describes its state in a token, the client's node keeps the token, and EXEC
// carries it in its log entry, where every replica comes to the same decision. A token is one of:
//
//   revision:exists:slot epoch:pin epoch   from feature level 15 on. The epochs tie it to the shard that has made it.
//   version                                below that level; 0 for a missing key, which says nothing about the time in between

import { rulesAt } from "../../base/level-rules.ts";
import { markOf, mayHaveChanged } from "../../keyspace/key-marks.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { isPinned, slotOfKey } from "../../shard-state/pins.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";
import type { DataCommand } from "../command.ts";
import { listingKeys } from "../cross-shard/splits.ts";
import type { NamedKey } from "../cross-shard/text-lists.ts";
import { keyRange } from "../key-specs.ts";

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

/** Whether a transaction that watches the key must fail. */
export function hasChanged(keyspace: Keyspace, { dbIndex, key, token }: WatchedKey): boolean {
  if (token === pinGuardToken) return !isPinned(keyspace.pins, dbIndex);
  const [, revision, exists, epochs] = /^(\d+):([01]):(.*)$/.exec(token) ?? [];
  if (epochs === undefined) return String(keyspace.db(dbIndex).peek(key)?.version ?? 0) !== token;
  if (!keyspace.rules.recordsRemovedKeys || epochs !== epochsOf(keyspace, { dbIndex, key })) return true;
  return mayHaveChanged(keyspace, dbIndex, key, { revision: Number(revision), exists: exists === "1" });
}

function epochsOf({ pins, shard }: Keyspace, { dbIndex, key }: NamedKey): string {
  return `${shard?.table.epochOf(slotOfKey(pins, dbIndex, key)) ?? 0}:${pins.epoch}`;
}

/** The read that answers with a token for each key, in the newest form that the keys' shards are known to have. */
export function tokenArgs(keyspace: Keyspace | null, dbIndex: number, keys: readonly string[]): string[] {
  const isOld = (key: string): boolean => {
    const owner = keyspace?.shard?.table.ownerOf(slotOfKey(keyspace.pins, dbIndex, key));
    return keyspace === null || !rulesAt(levelOfShard(keyspace, owner)).recordsRemovedKeys;
  };
  return [keys.some(isOld) ? versionsCommand.name : tokensCommand.name, ...keys];
}

/** The tokens in the encoded reply to `tokenArgs`; null for an error. */
export function tokensIn(reply: string): readonly string[] | null {
  if (!reply.startsWith("*")) return null;
  return reply
    .split("\r\n")
    .slice(1, -1)
    .map((line) => line.slice(1));
}

/** They are no `readonly` commands, as their answers have to be current also after READONLY. */
const facts = {
  scope: "data",
  group: "raft",
  complexity: "O(1) for every key.",
  arity: -2,
  flags: ["noscript", "no_multi"],
  internal: true,
  split: listingKeys,
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, multiple: true }],
} as const satisfies Partial<DataCommand>;

const versionsCommand: DataCommand = {
  ...facts,
  name: "raft.versions",
  since: "0.1.0",
  summary: "Returns for each key the number of its last change, 0 if there is none.",
  run({ db, reply }, args) {
    reply.array(args.length - 1);
    for (let at = 1; at < args.length; at++) reply.integer(db.peek(args[at]!)?.version ?? 0);
  },
};

const tokensCommand: DataCommand = {
  ...facts,
  name: "raft.tokens",
  since: "0.15.0",
  summary: "Internal: returns for each key a token by which a transaction notices any later change.",
  run({ dbIndex, keyspace, reply }, [, ...keys]) {
    reply.array(keys.length);
    for (const key of keys) {
      const { revision, exists } = markOf(keyspace, dbIndex, key);
      reply.simple(`${revision}:${exists ? 1 : 0}:${epochsOf(keyspace, { dbIndex, key })}`);
    }
  },
};

/** What WATCH asks of the leader. */
export const tokenCommands: readonly DataCommand[] = [versionsCommand, tokensCommand];
