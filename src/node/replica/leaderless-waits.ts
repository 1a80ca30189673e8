// When blocked commands end while no leader is known.

import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import { noNode } from "../../raft/types.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { DeferredPops } from "./deferred-pops.ts";

/** Under `standalone yes` at their own timeouts, and otherwise after `leader-wait-timeout`. To be called at each tick. */
export function endLeaderlessWaits(
  { pops, raft }: { readonly pops: DeferredPops; readonly raft: Raft },
  blocked: BlockedRequests,
  config: Config,
  nowMs: number,
): void {
  const hasLeader = raft.leaderId !== noNode;
  if (!config.get("standalone")) return blocked.tick(nowMs, hasLeader, config.get("leader-wait-timeout"));
  if (hasLeader) return;
  blocked.timeOut(nowMs);
  pops.uncommitted.timeOut(nowMs);
}
