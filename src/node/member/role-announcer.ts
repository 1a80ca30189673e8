// Tells the heartbeat thread and the log when the role, the term or the leader has changed.

import { noStanding } from "../../peer/heartbeats/busy-messages.ts";
import { type NodeId, noNode, type Role, type Term } from "../../raft/types.ts";
import type { Logger } from "../../base/logger.ts";
import type { ClusterMember } from "./cluster-member.ts";

type AnnouncingMember = Pick<
  ClusterMember,
  "isLedByWitness" | "lastLeaderId" | "raft" | "replica" | "transport" | "wake"
>;

interface Announced {
  readonly role: Role | null;
  readonly leaderId: NodeId;
  readonly currentTerm: Term;
  readonly isFull: boolean;
  readonly isTermDurable: boolean;
}

/** One for each member. */
export class RoleAnnouncer {
  readonly #member: AnnouncingMember;
  readonly #logger: Logger;
  #announced: Announced = {
    role: null,
    leaderId: noNode,
    currentTerm: 0,
    isFull: false,
    isTermDurable: true,
  };

  constructor(member: AnnouncingMember, logger: Logger) {
    this.#member = member;
    this.#logger = logger;
  }

  /** Cheap when nothing has changed. */
  changed(): void {
    const member = this.#member;
    const { role, leaderId, currentTerm } = member.raft;
    const last = this.#announced;
    const isFull = member.replica.isDiskFull;
    const isSame = role === last.role && leaderId === last.leaderId && currentTerm === last.currentTerm;
    const isTermDurable = member.replica.hardStateWriter.durableTerm === currentTerm;
    if (isSame && isFull === last.isFull && isTermDurable === last.isTermDurable) return;
    this.#announced = { role, leaderId, currentTerm, isFull, isTermDurable };
    // The heartbeat thread must not send heartbeats in a term that a crash could undo.
    member.transport.setStanding(isTermDurable ? { term: currentTerm, leaderId, isFull } : noStanding);
    if (isSame) return;
    member.wake();
    if (leaderId !== noNode && !member.isLedByWitness) member.lastLeaderId = leaderId;
    const leader = leaderId === noNode ? "no leader" : `leader is node ${leaderId}`;
    this.#logger.notice(`Raft: ${role} in term ${currentTerm}, ${leader}`);
  }
}
