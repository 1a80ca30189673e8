// A node that shuts down first lets a spare take its vote (node/membership/voter-count.ts). Otherwise two voters that stop together would
// leave the spares without the majority that could promote them. A spare tells the leader too, so that it is not chosen.

import { errors } from "../resp/errors.ts";
import type { LeavingOptions } from "./leave-on-shutdown.ts";

const retryMs = 100;
const timeoutMs = 10_000;
/** In election timeouts. Without a leader for so long, the whole cluster is probably stopping. */
const leaderlessTimeouts = 2;

/** Calls `done` once; at once in a cluster without spares. */
export function handOverVote({ clock, config, logger, node }: LeavingOptions, done: () => void): void {
  const hasSpares = node
    .slots()
    .some(({ isSpare, voting }) => isSpare || (!voting && config.get("voter-count") > 0));
  if (node.nodeId === 0 || !hasSpares) return done();
  const isVoter = node.slots().some(({ myself, voting }) => myself && voting);
  let isOver = false;
  let answeredMs = clock.monotonicMs();
  const end = (problem: string | null): void => {
    if (isOver) return;
    isOver = true;
    timer.cancel();
    if (problem !== null) logger.warning(`This node could not hand its vote over to a spare: ${problem}`);
    done();
  };
  const timer = clock.after(timeoutMs, () => end("that has taken too long"));
  const attempt = (): void => {
    if (isOver || node.nodeId === 0) return end(null);
    node.membership.handOverVote(node.nodeId, (error) => {
      if (error === null || !isVoter) return end(null);
      if (error === errors.handoverPending) answeredMs = clock.monotonicMs();
      const isLeaderless =
        clock.monotonicMs() - answeredMs >= leaderlessTimeouts * config.get("election-timeout");
      if (error === errors.nodeSupports) end("the leader is older than 0.18");
      else if (isLeaderless) end(error);
      else clock.after(retryMs, attempt);
    });
  };
  attempt();
}
