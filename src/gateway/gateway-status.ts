// What a gateway tells operators of itself.

import type { CommonClusterPort } from "../engine/ports/cluster-port.ts";
import { keyspaceStatusOf, raftStatusOf } from "../node/status/status-of.ts";
import type { AgreementStatus, StatusSource } from "../node/status/status.ts";
import type { Field } from "../server/metrics/info-section.ts";
import { memoryUsage } from "../server/metrics/memory-usage.ts";
import type { Gateway } from "./gateway.ts";

/** Whether clients may be sent here, and one line for people. */
export function readinessOf({ isReady, links, missingShard: missing }: Gateway): {
  readonly isWell: boolean;
  readonly text: string;
} {
  const leaders = Array.from(links.watches.values(), ({ leader }) => leader?.address ?? []).flat();
  if (isReady) return { isWell: true, text: `ready: it forwards commands to ${leaders.join(", ")}` };
  if (links.joinProblem !== "" && (!links.isAgreed || links.home?.isLinked !== true))
    return { isWell: false, text: `not ready: ${links.joinProblem}` };
  if (!links.isAgreed && links.home !== null)
    return {
      isWell: false,
      text: `not ready: not all addresses of join have accepted it${links.failure === "" ? "" : ` (${links.failure})`}`,
    };
  if (missing?.isLinked === true)
    return {
      isWell: false,
      text: `not ready: ${links.watches.size > 1 ? `shard ${missing.id}` : "the cluster"} has no leader`,
    };
  const failure = links.failure || (missing?.failure ?? "");
  const nodes =
    missing === undefined || missing === links.home ? "any node" : `a node of shard ${missing.id}`;
  return {
    isWell: false,
    text: `not ready: it has no link to ${nodes}${failure === "" ? "" : ` (${failure})`}`,
  };
}

/** The figures of a process without a log and without data. */
export function statusSourceOf(cluster: CommonClusterPort): StatusSource {
  const leaders = { changes: [], count: 0 };
  return {
    raftStatus: () =>
      raftStatusOf({ agreement, state: "up", clusterId: cluster.clusterId, leaders }, null, 0),
    keyspaceStatus: () => keyspaceStatusOf(null, 0),
    resetKeyspaceCounters: () => undefined,
    takeLongestSyncMs: () => 0,
  };
}

const agreement: AgreementStatus = {
  problems: [],
  stalledMs: 0,
  missingIndex: 0,
  clockSkewMs: 0,
  timeAheadMs: 0,
  takenAddress: null,
  vanishedAddress: null,
  awaitedVoterCount: 0,
  joinRefusal: null,
  unreachedAddress: null,
  lostWrites: null,
  foreignCall: null,
};

/** The fields of INFO gateway. */
export function gatewayFieldsOf({ isReady, links, proxy }: Gateway): readonly Field[] {
  const watches = [...links.watches.values()];
  return [
    ["gateway_ready", Number(isReady)],
    ["gateway_shards", watches.length],
    ["gateway_links", links.openLinks.length],
    ["gateway_relayed_leaders", watches.filter(({ leader }) => leader?.isRelayed === true).length],
    ["gateway_forwarded_commands", proxy.counts.requests],
    ["gateway_open_commands", proxy.counts.outstandingCount],
    ["gateway_unknown_outcomes", proxy.counts.failedResponses],
    ["gateway_memory_rss", memoryUsage(0).rss],
    ...watches.map(({ id, leader, openLinks }, at): Field => [
      `gateway_shard${at}`,
      `id=${id},leader=${leader?.address ?? ""},links=${openLinks.length},home=${Number(id === links.home?.id)}`,
    ]),
  ];
}
