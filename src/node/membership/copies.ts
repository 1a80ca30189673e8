// Which members have a current copy of the data, and which ones a cluster waits for when none of those that run has.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { MemberWithLinks } from "./majority.ts";
import type { PeerStatus } from "../../raft/peers.ts";
import type { Raft } from "../../raft/raft.ts";
import type { Member, NodeId } from "../../raft/types.ts";
import type { Log } from "../../storage/log/log.ts";

/** The member that judges the others. */
export interface Leader {
  readonly raft: Raft;
  readonly replica: { readonly log: Log; readonly time: { nowMs(): number } };
}

interface Environment {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
}

/** A follower keeps up while the first entry that it lacks is younger than so many election timeouts. */
const lagTimeoutsMax = 2;

/** Whether a follower answers this leader, and has all entries but the newest. */
export function isCurrent(peer: PeerStatus, { raft, replica }: Leader, environment: Environment): boolean {
  if (!isInTouch(peer, environment) || peer.matchIndex === 0) return false;
  if (peer.matchIndex >= raft.commitIndex) return true;
  if (peer.matchIndex + 1 < replica.log.firstIndex || peer.matchIndex >= replica.log.lastIndex) return false;
  const lagMs = replica.time.nowMs() - replica.log.row.pointAt(peer.matchIndex + 1).stampMs;
  return lagMs < lagTimeoutsMax * environment.config.get("election-timeout");
}

/** The number of data voters that are current, this one included. Null unless this node leads and has data. */
export function currentCopies(leader: Leader, environment: Environment): number | null {
  const { id, membership, role } = leader.raft;
  if (role !== "leader" || membership.members.some((member) => member.id === id && member.isWitness))
    return null;
  return (
    1 + leader.raft.peers().filter((peer) => isDataVoter(peer) && isCurrent(peer, leader, environment)).length
  );
}

/**
 * The data nodes of which one has to come back, because a witness leads and has dropped entries that the other data nodes lack. Empty in
 * any other state. The witness knows that at once. A data node concludes it when it is stalled.
 */
export function awaitedNodes(
  member: MemberWithLinks & {
    readonly raft: Raft;
    readonly isLedByWitness: boolean;
    readonly progress: { readonly stalledMs: number };
  },
  environment: Environment,
): readonly { readonly id: NodeId; readonly address: string }[] {
  if (!member.isLedByWitness) return [];
  const { raft, transport } = member;
  const others = member.members
    .filter((each) => isDataVoter(each) && each.id !== member.id)
    .map((each) => ({ id: each.id, address: formatAddress(each) }));
  if (raft.role !== "leader") {
    const isStuck = raft.lastIndex < raft.leaderCommit && member.progress.stalledMs > 0;
    return isStuck ? others.filter(({ id }) => transport.statistics(id)?.state !== "connected") : [];
  }
  const present = raft.peers().filter((peer) => isDataVoter(peer) && isInTouch(peer, environment));
  if (present.length === 0 || present.some(({ state }) => state !== "snapshot")) return [];
  return others.filter(({ id }) => !present.some((peer) => peer.id === id));
}

/** Whether a member or a peer votes and is no witness. */
export function isDataVoter({ isWitness, voting }: Member | PeerStatus): boolean {
  return voting && isWitness !== true;
}

/** Whether a follower has answered this leader within an election timeout. */
export function isInTouch({ heardMs }: PeerStatus, { clock, config }: Environment): boolean {
  return clock.monotonicMs() - heardMs < config.get("election-timeout");
}
