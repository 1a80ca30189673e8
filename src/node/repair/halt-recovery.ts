// How a node that has halted at a command (replica/apply-guard.ts) recovers.
//
//   a member has applied the command   a halted leader hands over to it; halted followers ask the leader for a snapshot that covers it
//   no member has                      an operator skips it: the leader asks all members for their applied index, then appends the skip
//
// A node whose snapshot has values that cannot be decoded recovers in the same ways: see replica/undecodable-values.ts.
//
// No acknowledged write is lost by the skip of a command. A write is acknowledged only by a node that has applied it, and the skip is refused if any
// member has applied the command or may have. The commands after it were committed and never answered: they are applied now.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { applyStateOf, skipArgs } from "../../commands/raft/halt.ts";
import type { Config } from "../../config/config.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { ApplyState, HaltPort, SkipRequest } from "../../engine/ports/halt-port.ts";
import type { Network } from "../../peer/connection.ts";
import { isAfter, type LogIndex, type Member, type NodeId } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import { haltErrors } from "../../resp/halt-errors.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { askLeader, callNode, replyOf } from "../../calls/node-call.ts";
import type { Done } from "../../engine/requests/request.ts";

export interface HaltRecoveryOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Network;
  readonly member: Pick<
    ClusterMember,
    | "administration"
    | "compactor"
    | "exchange"
    | "id"
    | "isReplaying"
    | "leader"
    | "level"
    | "rules"
    | "members"
    | "raft"
    | "replica"
    | "snapshots"
    | "tiering"
    | "transport"
    | "valueRepair"
  >;
}

/** A member and its answer; `state` is null if it has not answered. */
export interface MemberState {
  readonly member: Member;
  readonly state: ApplyState | null;
}

const askIntervalMs = 1000;
/** What a snapshot may hold beyond twice the data and still be sent. */
const snapshotSlackBytes = 64 * 1024 * 1024;

/** The recovery of one member; it also answers for the member when others have halted. */
export class HaltRecovery implements HaltPort {
  readonly #options: HaltRecoveryOptions;
  #nextAskMs = 0;

  constructor(options: HaltRecoveryOptions) {
    this.#options = options;
  }

  get state(): ApplyState {
    const { id, isReplaying, replica, tiering, valueRepair } = this.#options.member;
    const { halt, isWaiting, lastApplied } = replica.guard;
    // A node that has discarded its state has only what it can replay.
    const appliedIndex = Math.min(replica.stateMachine.appliedIndex, valueRepair.blockedIndex - 1);
    return {
      nodeId: id,
      appliedIndex,
      answeredIndex: lastApplied.index,
      answeredPosition: lastApplied.position,
      haltIndex: halt?.index ?? 0,
      haltPosition: halt?.position ?? 0,
      // The leader holds its snapshot back while this is -1. With 0, it sends a whole one.
      revision: isReplaying ? (isWaiting ? 0 : -1) : replica.stateMachine.keyspace.revision,
      corruptCount: tiering.corruption.keys.length,
    };
  }

  /** Looks for a member that has applied the command, while this node is halted. To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const { halt } = member.replica.guard;
    if (halt === null) return;
    // Membership changes are answered when they are applied, which may be never.
    member.administration.applied(member.raft.commitIndex);
    if (clock.monotonicMs() < this.#nextAskMs) return;
    this.#nextAskMs = clock.monotonicMs() + askIntervalMs;
    if (member.raft.role !== "leader")
      this.#askLeader(["SNAPSHOT", String(member.id), String(halt.index)], () => undefined);
    else
      for (const other of member.members)
        if (other.voting && !other.isWitness && other.id !== member.id) this.#handOverIfAhead(other);
    const { leader } = member;
    if (halt.corruptKey !== undefined && leader !== undefined && leader.id !== member.id)
      this.#campaignIfAhead(leader);
  }

  #handOverIfAhead(other: Member): void {
    const { logger, member } = this.#options;
    this.#stateOf(other, (state) => {
      const { halt } = member.replica.guard;
      if (halt === null || state === null) return;
      const index = Math.min(halt.index, member.valueRepair.blockedIndex);
      if (state.appliedIndex < index) return;
      if (member.raft.role !== "leader" || member.raft.isTransferring) return;
      logger.notice(
        `Node ${other.id} is beyond log index ${index}, at which this node has halted: handing leadership to it`,
      );
      member.administration.transferLeadership(other.id, () => undefined);
    });
  }

  /** A halted node refuses a transfer. But only as the leader can it declare the keys lost that its entry needs. */
  #campaignIfAhead(leader: Member): void {
    const { logger, member } = this.#options;
    this.#stateOf(leader, (state) => {
      const own = this.state;
      if (state === null || state.haltIndex === 0 || own.haltIndex === 0) return;
      if (state.appliedIndex >= own.appliedIndex || member.raft.leaderId !== leader.id) return;
      if (member.administration.timeoutNow() === null)
        logger.notice("The leader has halted at an earlier log index than this node: starting an election");
    });
  }

  sendSnapshot(nodeId: NodeId, index: LogIndex): string | null {
    const { compactor, exchange, members, raft, replica, snapshots } = this.#options.member;
    if (raft.role !== "leader") return errors.notLeader;
    if (!members.some(({ id }) => id === nodeId)) return errors.nodeIdUnknown;
    if (replica.stateMachine.appliedIndex < index) return haltErrors.notApplied;
    const coveredIndex = snapshots.newest?.point.index ?? 0;
    const { appliedIndex, keyspace } = replica.stateMachine;
    // The halted node may lack the memory for data that an operator has deleted since.
    const isTooLarge = (snapshots.newest?.sizeBytes ?? 0) > 2 * keyspace.dataBytes + snapshotSlackBytes;
    if (coveredIndex === appliedIndex || (coveredIndex >= index && !isTooLarge))
      exchange.deliver({ to: nodeId, term: raft.currentTerm });
    else if (compactor.making === null) compactor.request(() => undefined);
    return null;
  }

  skip(request: SkipRequest, mayForward: boolean, done: Done): void {
    if (this.#options.member.raft.role !== "leader")
      return mayForward ? this.#askLeader(["SKIP", ...skipArgs(request)], done) : done(errors.notLeader);
    this.askAll((states) =>
      states === null ? done(errors.votingChangeInProgress) : this.#appendSkip(request, states, done),
    );
  }

  /** The states of all members, this one included; null if the members have changed meanwhile, so that one may not have been asked. */
  askAll(done: (states: readonly MemberState[] | null) => void): void {
    const { members } = this.#options.member;
    const states: MemberState[] = [];
    if (members.length === 0) return done(null);
    for (const member of members) {
      this.#stateOf(member, (state) => {
        if (states.push({ member, state }) === members.length)
          done(this.#options.member.members === members ? states : null);
      });
    }
  }

  #appendSkip(request: SkipRequest, states: readonly MemberState[], done: Done): void {
    const { logger, member } = this.#options;
    const { index, position } = request;
    const { halt, skips } = member.replica.guard;
    if (skips.some((skip) => skip.index === index && skip.position === position && skip.loss === undefined))
      return done(haltErrors.alreadySkipped);
    const refusal = skipRefusal(request, states);
    if (refusal !== null) return done(refusal);
    if (halt === null) return done(haltErrors.notHalted);
    if (position === 0 && halt.corruptKey !== undefined) return done(haltErrors.noCommandToSkip);
    if (!member.rules.skipsCommands) return done(haltErrors.levelTooLow);
    member.administration.skipCommand({ index, position }, (error) => {
      if (error === null && position > 0)
        logger.warning(`Skipped the command at log index ${index}, position ${position}`);
      done(error);
    });
  }

  #stateOf(other: Member, done: (state: ApplyState | null) => void): void {
    if (other.id === this.#options.member.id) return done(this.state);
    const address = this.#options.member.transport.addressOf(other.id) ?? other;
    callNode(this.#options, { address, args: ["RAFT.HALT", "STATE"] }, (answer) => {
      const state = applyStateOf(replyOf(answer));
      // Another node may have its address now.
      done(state.nodeId === other.id ? state : null);
    });
  }

  #askLeader(args: readonly string[], done: Done): void {
    askLeader(this.#options, this.#options.member.leader, ["RAFT.HALT", ...args], done);
  }
}

/** The error reply to a skip, given the states of all members; null when it may be appended. */
export function skipRefusal(
  { index, position, isForced }: SkipRequest,
  all: readonly MemberState[],
): string | null {
  const states = all.filter(({ member }) => !member.isWitness);
  const nameWhere = (holds: (state: ApplyState | null) => boolean): string | null => {
    const member = states.find(({ state }) => holds(state))?.member;
    return member === undefined ? null : `node ${member.id} at ${formatAddress(member)}`;
  };
  if (nameWhere((state) => state?.haltIndex === index && state.haltPosition === position) === null)
    return haltErrors.nobodyHaltedThere(index, position);
  const ahead = nameWhere((state) => state !== null && state.appliedIndex >= index);
  if (ahead !== null) return haltErrors.appliedBy(ahead);
  const running = nameWhere((state) => state?.haltIndex === 0);
  if (running !== null) return haltErrors.notThereYet(running);
  if (isForced) return null;
  const earlier = nameWhere(
    (state) =>
      state !== null &&
      // Values are dropped although their writes were acknowledged.
      position > 0 &&
      !isAfter({ index, position }, { index: state.answeredIndex, position: state.answeredPosition }),
  );
  if (earlier !== null) return haltErrors.appliedEarlierBy(earlier);
  const silent = nameWhere((state) => state === null);
  return silent === null ? null : haltErrors.silent(silent);
}
