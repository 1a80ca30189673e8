// The members as they are shown to cluster clients.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { Raft } from "../../raft/raft.ts";
import type { Member, NodeId } from "../../raft/types.ts";
import { announcedIn } from "../../shard-state/client-address.ts";
import { announcedOf, tlsPortOf } from "../configured.ts";
import type { MemberWithLinks } from "./majority.ts";
import type { Advertised } from "./relocation.ts";
import type { ClusterNodeView } from "../../shard-state/views/node-view.ts";

/** The state of a member from which the view is made. */
export interface ViewedMember extends MemberWithLinks {
  readonly raft: Raft;
  /** The current leader, or the last known one. */
  readonly lastLeaderId: NodeId;
  /** As `ClusterMember` has it. */
  tlsPortOf(id: NodeId): number;
}

interface Surroundings {
  readonly clock: Clock;
  readonly config: Config;
  readonly advertised: Advertised;
  readonly clusterId: string;
  readonly settings: ReadonlyMap<string, string>;
}

/**
 * All members, the leader first. Without a known leader, the last leader comes first if it is connected, or else this node: a
 * cluster client gives up on an empty list, and waits for a first node that it cannot reach. Either node holds commands until
 * there is a leader. `advertised` gives this node's address before it is a member.
 */
export function clusterNodeViews(
  member: ViewedMember | null,
  { clock, config, advertised, clusterId, settings }: Surroundings,
): readonly ClusterNodeView[] {
  if (member === null || member.members.length === 0) {
    const alone = { leader: true, myself: true, connected: true, voting: true, staysLearner: false };
    const address = advertised(null);
    return [
      {
        id: member?.id ?? 0,
        ...address,
        peerPort: address.port,
        announced: announcedOf(config),
        tlsPort: tlsPortOf(config),
        ...alone,
        connectedForMs: 0,
        queuedBytes: 0,
        matchIndex: 0,
      },
    ];
  }
  const nowMs = clock.monotonicMs();
  const views = member.members.map(({ id, host, port, voting, staysLearner = false, isSpare, isWitness }) => {
    const myself = id === member.id;
    const link = member.transport.statistics(id);
    return {
      id,
      host,
      port,
      tlsPort: member.tlsPortOf(id),
      peerPort: port,
      announced: myself ? announcedOf(config) : announcedIn(settings, clusterId, id),
      leader: id === member.raft.leaderId && !isWitness,
      myself,
      connected: myself || link?.state === "connected",
      voting,
      staysLearner,
      ...(isSpare && { isSpare }),
      ...(isWitness && { isWitness }),
      connectedForMs: nowMs - (link?.lastConnectedMs ?? nowMs),
      queuedBytes: link?.queuedBytes ?? 0,
      matchIndex: myself ? member.raft.stableIndex : member.raft.matchIndexOf(id),
    };
  });
  const first =
    views.find(({ leader }) => leader) ??
    views.find(({ id, connected }) => id === member.lastLeaderId && connected) ??
    views.find(({ isWitness, myself }) => myself && !isWitness) ??
    views.find(({ connected, isWitness }) => connected && !isWitness) ??
    views.find(({ isWitness }) => !isWitness);
  return views.sort((a, b) => Number(b === first) - Number(a === first));
}

/** A member as log lines name it. */
export function describeMember(member: Member): string {
  const { id, isSpare, isWitness, staysLearner, voting } = member;
  const standing = isSpare ? "spare" : staysLearner ? "non-voting" : "learner";
  const words = [...(isWitness ? ["witness"] : []), ...(voting ? [] : [standing])];
  return `${id} at ${formatAddress(member)}${words.length === 0 ? "" : ` (${words.join(", ")})`}`;
}
