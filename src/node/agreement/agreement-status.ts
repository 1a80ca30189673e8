// A node's verdict on its own health, by outcomes: it applies what its cluster commits, shares its history and its address with no other
// cluster, and has a plausible time. INFO, the metrics, /readyz and `vlot status` show the verdict, and `vlot doctor` adds the causes.

import { clockSkewMsMax, type Problem, wrongTimeMs } from "../../base/problems.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { NodeLife } from "../life/node-life.ts";
import type { AgreementStatus } from "../status/status.ts";

import { setClockMsMin } from "./cluster-clock.ts";

/** O(members). A node that has no cluster yet has no problems. */
export function agreementOf(
  life: Pick<NodeLife, "clock" | "initGuard" | "lostWrites" | "state">,
  member: Pick<
    ClusterMember,
    | "awaitedVoterCount"
    | "joinCheck"
    | "members"
    | "progress"
    | "reachability"
    | "relocation"
    | "replica"
    | "reports"
    | "rules"
  > | null,
): AgreementStatus {
  const { clock, initGuard, lostWrites, state } = life;
  const clockSkewMs = clock.skewMs;
  const nowMs = clock.machine.wallMs() - clockSkewMs;
  const { log, stateMachine } = member?.replica ?? {};
  const logMs = Math.max(log?.lastStampMs ?? 0, stateMachine?.keyspace.clockMs ?? 0);
  const isClockSet = nowMs >= setClockMsMin;
  const timeAheadMs = isClockSet ? Math.max(0, Math.floor(logMs - nowMs)) : 0;
  const stalledMs = member?.progress.stalledMs ?? 0;
  const takenAddress = member?.relocation.takenAddress ?? null;
  const awaitedVoterCount = member?.awaitedVoterCount ?? 0;
  const holds: Readonly<Record<Problem, boolean>> = {
    diverged: state === "diverged",
    replacing: state === "replacing",
    "two-clusters": initGuard.isSecondCluster,
    "other-history": member?.members.some(({ id }) => member.reports.history.contradicts(id)) === true,
    "address-taken": takenAddress !== null,
    bootstrapping: awaitedVoterCount > 0,
    stalled: stalledMs > 0,
    // Below that level, nodes that are not ready would hold up the rolling upgrade that brings the remedy.
    "time-ahead": timeAheadMs > wrongTimeMs && member?.rules.resetsTime === true,
    "wrong-clock": member !== null && (!isClockSet || Math.abs(clockSkewMs) > clockSkewMsMax),
  };
  return {
    problems: (Object.keys(holds) as Problem[]).filter((problem) => holds[problem]),
    joinRefusal: member?.joinCheck.refusal ?? null,
    unreachedAddress: member?.members.length === 0 ? member.relocation.address : null,
    vanishedAddress: member?.reachability.vanishedAddress ?? null,
    missingIndex: member?.reports.history.missingIndex ?? 0,
    foreignCall: member === null ? null : initGuard.calls.recent,
    ...{ stalledMs, clockSkewMs, timeAheadMs, lostWrites, takenAddress, awaitedVoterCount },
  };
}
