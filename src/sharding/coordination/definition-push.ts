// Sends changed users to all other shards before the client that changed them gets its reply, so that the change is in effect on every node
// by then. The leader also sends them until all shards have them (definition-gossip.ts); a change that arrives twice has no effect.

import { defineCommand, definitionWords } from "../entries/definition-entries.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { ShardCalls } from "./shard-calls.ts";
import type { ShardEnvironment } from "./member.ts";

export interface DefinitionPushOptions extends Pick<ShardEnvironment, "clock" | "config"> {
  readonly calls: ShardCalls;
}

const retryMs = 250;

/**
 * Sends the users as `keyspace` has them. `done` is told whether all shards have committed them within `leader-wait-timeout`. False,
 * without a call, if there is nothing to send.
 */
export function pushUsers(
  { calls, clock, config }: DefinitionPushOptions,
  keyspace: Keyspace,
  names: readonly string[],
  done: (isEverywhere: boolean) => void,
): boolean {
  const { shard } = keyspace;
  const words = names.flatMap((name) => definitionWords(keyspace, "user", name));
  if (shard === null || shard.remoteShards.size === 0 || words.length === 0) return false;
  const args = [defineCommand.name, "hear", ...words];
  const open = new Set(shard.remoteShards.keys());
  const timer = clock.after(
    Math.max(config.get("leader-wait-timeout"), config.get("election-timeout")),
    () => {
      open.clear();
      done(false);
    },
  );
  // A node that hangs must not use up the time, so each round begins with another node and does not wait for the round before.
  const send = (round: number): void => {
    for (const id of open) {
      const nodes = shard.remoteShards.get(id)?.nodes ?? [];
      const first = round % Math.max(1, nodes.length);
      const call = { shardId: id, nodes: [...nodes.slice(first), ...nodes.slice(0, first)], args };
      calls.relay(call, (answer) => {
        if ((answer === null && shard.remoteShards.has(id)) || !open.delete(id) || open.size > 0) return;
        timer.cancel();
        done(true);
      });
    }
    if (open.size > 0) clock.after(retryMs, () => send(round + 1));
  };
  send(0);
  return true;
}
