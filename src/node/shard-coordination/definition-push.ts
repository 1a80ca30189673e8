// Sends a change of users to all other shards before the client that made it gets its reply, so that it counts on every node by then. The
// leader sends it as well until all shards have it (definition-gossip.ts); a change that arrives twice has no effect.

import { changesAfter, defineCommand } from "../../commands/shard-entries/definition-entries.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { callRemoteShard, type RemoteShardCallOptions } from "./remote-shard-calls.ts";

/**
 * Sends the last `count` changes that `keyspace` has applied. Calls `done` once all shards have committed them, or after half an election
 * timeout. False, without a call, if there is no other shard.
 */
export function pushDefinitions(
  options: RemoteShardCallOptions,
  keyspace: Keyspace,
  count: number,
  done: () => void,
): boolean {
  const { shard, editions } = keyspace;
  if (shard === null || editions === null || shard.remoteShards.size === 0) return false;
  const { words } = changesAfter(keyspace, editions.revision - count);
  if (words.length === 0) return false;
  let openCount = shard.remoteShards.size;
  const timer = options.clock.after(options.config.get("election-timeout") / 2, () => {
    openCount = Infinity;
    done();
  });
  for (const [id, { nodes }] of shard.remoteShards) {
    callRemoteShard(options, { shard: id, nodes, args: [defineCommand.name, "hear", ...words] }, () => {
      if (--openCount > 0) return;
      timer.cancel();
      done();
    });
  }
  return true;
}
