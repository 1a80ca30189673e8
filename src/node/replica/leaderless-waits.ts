// When blocked commands end while no leader is known.

import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import { noNode } from "../../raft/types.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { DeferredPops } from "./deferred-pops.ts";

/**
 * After `leader-wait-timeout`, and under `standalone yes` not before their own timeouts. A pop that ends here may have taken an element,
 * which other clients miss until it is requeued, so a failover must not end one. To be called at each tick.
 */
export function endLeaderlessWaits(
  { pops, raft }: { readonly pops: DeferredPops; readonly raft: Raft },
  blocked: BlockedRequests,
  config: Config,
  nowMs: number,
): void {
  if (blocked.leaderlessMs(nowMs, raft.leaderId !== noNode) < config.get("leader-wait-timeout")) return;
  if (!config.get("standalone")) return blocked.giveUp();
  blocked.timeOut(nowMs);
  pops.uncommitted.timeOut(nowMs);
}
