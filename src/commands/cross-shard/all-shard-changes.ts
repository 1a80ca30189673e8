// Commands that change what all shards must agree on. In every follower-mode, they are transactions on all shards that own slots.

import { changesPins } from "../cluster/pinning.ts";
import type { DataCommand } from "../command.ts";
import { changesFeeds } from "../feeds/definition.ts";
import { changesIndexes } from "../search/definition-changes.ts";

/** Whether the command pins or unpins a database, creates or drops a change feed, or changes an index. */
export function changesAllShards(command: DataCommand): boolean {
  return changesPins(command) || changesFeeds(command) || changesIndexes(command);
}

/** Whether the coordinator runs the command in every follower-mode: those above, and those that read an index. */
export function usesAllShards(command: DataCommand): boolean {
  return command.group === "search" || changesAllShards(command);
}
