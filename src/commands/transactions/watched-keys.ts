// The reads by which WATCH gets a token for each key (engine/transactions/watch-tokens.ts).

import { rulesAt } from "../../base/level-rules.ts";
import { tokenOf } from "../../engine/transactions/watch-tokens.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";
import { type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import { listingKeys } from "../../engine/slots/splits.ts";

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

/** They lack the flag `readonly`, because their replies must be current even after READONLY. */
const facts = {
  group: "raft",
  complexity: "O(N) with N keys to look up",
  flags: ["noscript", "no_multi"],
  internal: true,
  split: listingKeys,
  ignoresValues: true,
  keys: ["RO"],
  syntax: "key...",
  permitsGateway: (args, rights, dbIndex) => args.slice(1).every((key) => rights.mayName({ dbIndex, key })),
} as const satisfies Partial<Declaration<DataCommand>>;

const versionsCommand = dataCommand({
  ...facts,
  name: "raft.versions",
  since: "0.1.0",
  summary: "Returns for each key the number of its last change, 0 if there is none.",
  run({ db, reply }, args) {
    reply.array(args.length - 1);
    for (let at = 1; at < args.length; at++) reply.integer(db.peek(args[at]!)?.version ?? 0);
  },
});

const tokensCommand = dataCommand({
  ...facts,
  name: "raft.tokens",
  since: "0.15.0",
  summary: "Internal: returns for each key a token by which a transaction notices any later change.",
  run({ dbIndex, keyspace, reply }, [, ...keys]) {
    reply.array(keys.length);
    for (const key of keys) reply.simple(tokenOf(keyspace, { dbIndex, key }));
  },
});

/** What WATCH asks of the leader. */
export const tokenCommands: readonly DataCommand[] = [versionsCommand, tokensCommand];
