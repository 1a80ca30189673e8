// The entry that evicts keys. The leader has chosen them (keyspace/eviction.ts) by access times that no other node has, so the
// entry names the keys, and all replicas remove the same ones.

import { sharedSettingsLevel } from "../../base/version.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import { isFenced } from "../../keyspace/fenced-keys.ts";

/** `RAFT.EVICT revision key …`: keys that have changed after that revision of the keyspace, at which they were chosen, are spared. */
export const evictCommand = dataCommand({
  name: "raft.evict",
  summary: "Internal: evicts keys to free memory.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(N) with N keys to evict",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  level: sharedSettingsLevel,
  keys: ["RM delete"],
  syntax: "revision:int key...",
  ignoresSlots: true,
  run({ db, keyspace, reply }, args) {
    const revision = Number(args[1]);
    let count = 0;
    const locks = keyspace.shard?.transactions.locks;
    const { feeds } = keyspace;
    for (const key of args.slice(2)) {
      // The feed may have been created after the leader chose the key.
      const entry = feeds.all.length > 0 ? db.peek(key) : undefined;
      if (entry !== undefined && feeds.isSpared(db.index, entry)) continue;
      if (locks?.has(key) !== true && !isFenced(keyspace, db.index, key) && db.evict(key, revision)) count++;
    }
    reply.integer(count);
  },
});

/** The write that evicts `keys`, chosen at `revision`. */
export function evictionOf(revision: number, keys: readonly string[]): readonly string[] {
  return [evictCommand.name, String(revision), ...keys];
}

export const evictionCommands: readonly Command[] = [evictCommand];
