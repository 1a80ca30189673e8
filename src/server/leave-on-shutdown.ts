// `leave-on-shutdown`: a node that is stopped first has itself removed from its cluster, so that the voters of a cluster that is scaled
// down do not count against its majority.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { ClusterPort } from "../engine/ports/cluster-port.ts";
import type { Config } from "../config/config.ts";

export interface LeavingOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly node: Pick<ClusterPort, "membership" | "nodeId" | "slots">;
}

/** Members change one at a time, and several nodes may be leaving. */
const retryMs = 200;
const timeoutMs = 20_000;

/** Calls `done` once: when the node has left, has to stay, or has tried for too long. */
export function leaveIfAsked({ clock, config, logger, node }: LeavingOptions, done: () => void): void {
  const { nodeId } = node;
  if (!config.get("leave-on-shutdown") || nodeId === 0) return done();
  let isOver = false;
  let problem = "the leader has not answered";
  const end = (hasLeft: boolean): void => {
    if (isOver) return;
    isOver = true;
    timer.cancel();
    if (!hasLeft)
      logger.warning(
        `This node could not leave the cluster: ${problem}. If you will not restart it, run RAFT.NODE REMOVE ${nodeId}.`,
      );
    done();
  };
  const timer = clock.after(timeoutMs, () => end(false));
  const attempt = (): void => {
    if (isOver) return;
    const votersMin = Math.max(1, config.get("bootstrap-expect"));
    const own = node.slots().find(({ myself }) => myself);
    const others = node.slots().filter(({ myself }) => !myself);
    // Only under a leader older than 0.18 is a spare still there to succeed this voter.
    const hasSuccessor = others.some(
      ({ connected, isSpare, isWitness }) => connected && isSpare && isWitness === own?.isWitness,
    );
    if (
      own?.voting !== false &&
      others.filter(({ voting }) => voting).length + Number(hasSuccessor) < votersMin
    ) {
      problem = `fewer than ${votersMin} voters would be left`;
      return end(false);
    }
    node.membership.leave((error) => {
      if (error === null) return end(true);
      problem = error;
      clock.after(retryMs, attempt);
    });
  };
  attempt();
}
