// Has a server run a local command for a client of this gateway.

import type { LocalContext } from "../engine/context.ts";
import { noReply, unsent } from "../engine/slots/call-outcome.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { ClusterLinks } from "./cluster-links.ts";
import type { LeaderRequest } from "../forwarding/link-calls.ts";

/** A local command, and where and how it is to run. */
export interface ServerCall extends Pick<LeaderRequest, "args" | "isAtMostOnce"> {
  /** Default: the home. */
  readonly shardId?: ShardId;
  /** Default: the client's. */
  readonly protocol?: 2 | 3;
  /** How long to wait for the reply. Default: `leader-wait-timeout` for a leader, and any time for its reply. */
  readonly timeoutMs?: number;
}

/** `done` gets the encoded reply, which is an error if no leader has answered. */
export function callServer(
  links: ClusterLinks,
  { client, config }: Pick<LocalContext, "client" | "config">,
  { args, isAtMostOnce = false, protocol = client.protocol, shardId, timeoutMs }: ServerCall,
  done: (reply: string, isFromNode: boolean) => void,
): void {
  links.requests.askLeader(
    {
      link: shardId === undefined ? links.homeLink : () => links.linkTo(shardId),
      args: ["call", ...args],
      client: { dbIndex: client.dbIndex, protocol, user: client.userId },
      waitMs: timeoutMs ?? config.get("leader-wait-timeout"),
      limitsReply: timeoutMs !== undefined,
      isAtMostOnce,
    },
    (outcome) => done(outcome.reply, outcome !== unsent && outcome !== noReply),
  );
}
