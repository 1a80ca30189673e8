// Commands that change what all shards must agree on. In every follower-mode, they are transactions on all shards that own slots.

import { changesPins } from "../cluster/pinning.ts";
import type { DataCommand } from "../command.ts";
import { changesFeeds } from "../feeds/definition.ts";

/** Whether the command pins or unpins a database, or creates or drops a change feed. */
export function changesAllShards(command: DataCommand): boolean {
  return changesPins(command) || changesFeeds(command);
}
