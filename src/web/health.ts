// The health checks for load balancers and orchestrators: whether the process answers, the node is ready, and the node leads.

import type { ClusterPort } from "../engine/ports/cluster-port.ts";
import type { OptionValue } from "../config/options.ts";
import { problems } from "../base/problems.ts";

/** What it takes to judge a node. */
export type JudgedNode = Pick<
  ClusterPort,
  "hasCaughtUp" | "isWitness" | "leaderError" | "problems" | "stateError"
> & {
  /** As `RaftStatus.joinStatus`. */
  readonly joinStatus?: string;
};

export interface Verdict {
  readonly isWell: boolean;
  /** One line for people. */
  readonly text: string;
}

export const shuttingDown: Verdict = { isWell: false, text: "not ready: this node is shutting down" };

/**
 * Whether clients may be sent here. The leader serves all commands. A follower redirects or forwards them, as `followerMode` says,
 * so it needs a leader. It must have caught up with that leader, because it answers reads itself.
 */
export function readiness(node: JudgedNode, followerMode: OptionValue<"follower-mode">): Verdict {
  const error = node.stateError() ?? node.leaderError();
  const cause = node.joinStatus ? `; this node waits to join a cluster: ${node.joinStatus}` : "";
  if (error?.startsWith("MOVED ") === false) return { isWell: false, text: `not ready: ${error}${cause}` };
  const problem = node.problems.find((name) => !problems[name].isReady);
  if (problem !== undefined)
    return { isWell: false, text: `not ready: this node ${problems[problem].text}; run vlot doctor` };
  if (error === null) return { isWell: true, text: "ready: this node is the leader" };
  if (!node.hasCaughtUp)
    return { isWell: false, text: "not ready: this node is catching up with the leader" };
  const leader = error.slice(error.lastIndexOf(" ") + 1);
  if (node.isWitness)
    return { isWell: true, text: `ready: this node is a witness of ${leader}, and serves no clients` };
  const does = followerMode === "redirect" ? "redirects to" : "forwards commands to";
  return { isWell: true, text: `ready: this node is a follower and ${does} ${leader}` };
}

/** Whether this is the node that takes writes. */
export function leadership(node: JudgedNode): Verdict {
  const error = node.stateError() ?? node.leaderError();
  return error === null
    ? { isWell: true, text: "this node is the leader" }
    : { isWell: false, text: `this node is not the leader: ${error}` };
}
