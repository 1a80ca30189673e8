// `voter-count` and `dead-member-timeout`: the leader keeps the number of voters, and replaces dead ones by spares. It makes one ordinary
// membership change at a time, which needs a majority like any other. So safety does not depend on whether a silent member is really dead.
//
//   a voter is dead, and a spare of its role is current    the voter is removed and the spare becomes a learner, which the core promotes
//   too few voters                                         a current spare becomes a learner
//   a voter shuts down, and a spare of its role is current the spare becomes a learner, so that there are too many voters next
//   a current spare is older than a voter of its role      the same; so a node that has restarted gets its vote back
//   too many voters                                        one becomes a spare
//   a learner is absent, and a spare can take its place    the learner becomes a spare
//   a spare or a learner is dead                           it is removed; it counts for no majority
//   a non-voting replica is dead                           it is removed once another has joined since its last answer, and is current
//
// The dead voter goes before its successor votes. In the other order, three voters would be four with a majority of three, and the
// failure of the successor would stop the cluster. No step may leave most votes with witnesses, so the order is the other one if half of the
// voters are witnesses and the dead one is not.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { type Administration } from "./administration.ts";
import { isCurrent, isDataVoter, isInTouch, type Leader } from "./copies.ts";
import { vacancyCount } from "./majority.ts";
import type { Transport } from "../../peer/transport.ts";
import { areMostWitnesses, type MembershipChange } from "../../raft/membership.ts";
import { hasFinalRole, type Member, type Membership, type NodeId, witnessCountOf } from "../../raft/types.ts";
import { describeMember } from "./cluster-view.ts";

export interface VoterCountOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly member: Leader & {
    readonly administration: Pick<Administration, "change">;
    readonly awaitsVoters: boolean;
    readonly disposition: string;
    readonly ticks: { readonly isCatchingUp: boolean };
    readonly transport: Pick<Transport, "statistics">;
    wake(): void;
  };
}

/** Another member, as the leader sees it. */
interface Follower extends Member {
  /** Since its last answer, or since this node has led. */
  readonly silentMs: number;
  readonly matchIndex: number;
  readonly isDead: boolean;
  readonly isLinked: boolean;
  /** It has answered this leader before, and is now disconnected or silent. */
  readonly isAbsent: boolean;
  /** It could vote without slowing the cluster down. */
  readonly isReady: boolean;
  /** It is connected and may be ready, but this node has led too briefly to know. */
  readonly isUnknown: boolean;
  /** It is shutting down. */
  readonly isLeaving: boolean;
}

interface Step {
  readonly change: MembershipChange & { readonly id: NodeId };
  /** For the log. */
  readonly text: string;
  /** The non-voting replica that takes the place of the removed one. */
  readonly successorId?: NodeId;
}

/** In election timeouts, whatever `dead-member-timeout` says: a member that misses a few heartbeats is not dead. */
const deadTimeoutsMin = 2;
/** For so long after its last request, a node counts as shutting down. */
const leavingMs = 10_000;
/** A spare has to be current for so long before it gets its vote back. */
const steadyMs = 3000;

/** One for each member. */
export class VoterCount {
  readonly #options: VoterCountOptions;
  /** When this node first saw each member; -Infinity for those that it found at its start, and once one has succeeded another. */
  readonly #joinedMs = new Map<NodeId, number>();
  /** Until when each node counts as shutting down. */
  readonly #leavingUntilMs = new Map<NodeId, number>();
  /** When each spare was last seen not to be ready. */
  readonly #unreadyMs = new Map<NodeId, number>();
  /** The last term in which this node has served as the leader, and since when. */
  #led = { term: 0, sinceMs: 0 };
  /** The voter that is to become a spare once an older member votes again; 0 for none. */
  #standInId: NodeId = 0;
  /** The commit index when this node first saw too many voters; 0 while there are not. */
  #surplusIndex = 0;
  #isChanging = false;
  #lastFailure = "";

  constructor(options: VoterCountOptions) {
    this.#options = options;
    for (const name of ["voter-count", "dead-member-timeout"] as const)
      options.config.onChange(name, () => options.member.wake());
  }

  /** To be called periodically. O(members²). */
  tick(): void {
    const { config, member } = this.#options;
    const { membership } = member.raft;
    this.#noticeMembers(membership);
    const vacancies = vacancyCount(membership, config);
    if (vacancies === Infinity || this.#isChanging) return;
    if (member.disposition !== "serve" && !member.awaitsVoters) return;
    // After a stall of this process, all others seem silent.
    if (member.ticks.isCatchingUp || member.raft.membershipIndex > member.raft.commitIndex) return;
    const followers = this.#followers();
    // An idle node would tick only every few seconds.
    const isDue = ({ isReady, isSpare }: Follower): boolean => isSpare === true && (isReady || vacancies > 0);
    if (followers.some(isDue) && (vacancies > 0 || followers.some(({ isReady }) => !isReady))) member.wake();
    const hasSurplus = voterCountOf(membership) > config.get("voter-count");
    this.#surplusIndex = hasSurplus ? this.#surplusIndex || member.raft.commitIndex : 0;
    const members = this.#withSelf(followers);
    if (isDemotionInDoubt(members, membership, this.#surplusIndex)) return member.wake();
    const step =
      (hasSurplus ? demotion(members, membership, this.#standInId) : null) ??
      replacement(followers, membership) ??
      this.#removal(followers) ??
      withdrawal(followers) ??
      promotion(followers, membership, vacancies) ??
      (vacancies === 0 ? (relief(members, membership) ?? this.#giveBack(followers)) : null);
    if (step !== null) this.#take(step);
  }

  /** Node `id` is shutting down. Returns whether it may exit: it has no vote, or there is no spare that could take it. */
  handOver(id: NodeId): boolean {
    const { clock, config, member } = this.#options;
    const { commitIndex, membership, membershipIndex } = member.raft;
    const vacancies = vacancyCount(membership, config);
    if (vacancies === Infinity) return true;
    this.#leavingUntilMs.set(id, clock.monotonicMs() + leavingMs);
    member.wake();
    this.tick();
    if (this.#isChanging || membershipIndex > commitIndex || member.disposition !== "serve") return false;
    const own = membership.members.find((each) => each.id === id);
    if (own?.voting !== true) return true;
    const followers = this.#followers();
    const maySucceed = (each: Follower): boolean =>
      !each.voting && !isReplica(each) && each.isWitness === own.isWitness;
    if (followers.some((each) => each.isUnknown && maySucceed(each))) return false;
    const awaitsLearner = followers.some(
      ({ isReady, staysLearner, voting }) => isReady && !voting && staysLearner !== true,
    );
    const hasSurplus = voterCountOf(membership) > config.get("voter-count");
    const awaitsSpare = vacancies >= 0 && reliefOf(own, followers, membership) !== undefined;
    return !awaitsLearner && !hasSurplus && !awaitsSpare;
  }

  #giveBack(followers: readonly Follower[]): Step | null {
    const { clock, member } = this.#options;
    const { membership } = member.raft;
    const { members } = membership;
    const nowMs = clock.monotonicMs();
    this.#standInId = 0;
    // A spare that is shutting down may have said so only to the former leader.
    if (this.#led.term !== member.raft.currentTerm)
      this.#led = { term: member.raft.currentTerm, sinceMs: nowMs };
    for (const spare of followers.filter((each) => each.isSpare && mayGainVote(each, membership))) {
      if (!spare.isReady) this.#unreadyMs.set(spare.id, nowMs);
      const newest = members.findLastIndex(
        ({ isWitness, voting }) => voting && isWitness === spare.isWitness,
      );
      if (!spare.isReady || newest < members.findIndex(({ id }) => id === spare.id)) continue;
      member.wake();
      if (nowMs - Math.max(this.#unreadyMs.get(spare.id) ?? 0, this.#led.sinceMs) < steadyMs) continue;
      this.#standInId = members[newest]!.id;
      const text = `Promoting node ${describeMember(spare)}, which has been a member for longer than node ${describeMember(members[newest]!)}`;
      return { change: { kind: "allow-promotion", id: spare.id }, text };
    }
    return null;
  }

  /** This node too, if it is to give up its vote. */
  #withSelf(followers: readonly Follower[]): readonly Follower[] {
    const { id, membership } = this.#options.member.raft;
    const own = membership.members.find((each) => each.id === id);
    const isLeaving = this.#isLeaving(id);
    if (own === undefined || (!isLeaving && id !== this.#standInId)) return followers;
    const well = {
      silentMs: 0,
      isDead: false,
      isLinked: true,
      isAbsent: false,
      isReady: true,
      isUnknown: false,
    };
    return [{ ...own, ...well, matchIndex: Infinity, isLeaving }, ...followers];
  }

  #isLeaving(id: NodeId): boolean {
    return this.#options.clock.monotonicMs() < (this.#leavingUntilMs.get(id) ?? 0);
  }

  #noticeMembers({ members }: Membership): void {
    const joinedMs = this.#joinedMs.size === 0 ? -Infinity : this.#options.clock.monotonicMs();
    for (const { id } of members) if (!this.#joinedMs.has(id)) this.#joinedMs.set(id, joinedMs);
  }

  #followers(): Follower[] {
    const { clock, config, member } = this.#options;
    const deadMsMin = deadTimeoutsMin * config.get("election-timeout");
    const timeoutMs = Math.max(config.get("dead-member-timeout") || Infinity, deadMsMin);
    const peers = member.raft.peers();
    return member.raft.membership.members.flatMap((each) => {
      const peer = peers.find(({ id }) => id === each.id);
      if (peer === undefined) return [];
      const silentMs = clock.monotonicMs() - peer.heardMs;
      const isReady = isCurrent(peer, member, this.#options) && !peer.full && !peer.loading;
      const isLeaving = this.#isLeaving(each.id);
      const isNew = peer.matchIndex === 0 && peer.state === "probe" && !peer.full;
      const isLinked = member.transport.statistics(each.id)?.state === "connected";
      return [
        {
          ...each,
          silentMs,
          matchIndex: peer.matchIndex,
          isDead: silentMs >= timeoutMs,
          isLinked,
          isAbsent: peer.matchIndex > 0 && !(isLinked && isInTouch(peer, this.#options)),
          isReady: isReady && (each.voting || !isLeaving),
          isUnknown: isNew && isLinked && !isLeaving && silentMs < deadMsMin,
          isLeaving,
        },
      ];
    });
  }

  #removal(followers: readonly Follower[]): Step | null {
    const nowMs = this.#options.clock.monotonicMs();
    for (const dead of followers.filter(({ isDead, voting }) => isDead && !voting)) {
      const step = {
        change: { kind: "remove", id: dead.id, isTimedOut: true },
        text: `Removing node ${silence(dead)}`,
      } as const;
      if (!isReplica(dead)) return step;
      const successor = followers.find(
        (each) =>
          isReplica(each) &&
          each.isReady &&
          each.isWitness === dead.isWitness &&
          this.#joinedMs.get(each.id)! > nowMs - dead.silentMs,
      );
      if (successor !== undefined) return { ...step, successorId: successor.id };
    }
    return null;
  }

  #take({ change, successorId, text }: Step): void {
    const { logger, member } = this.#options;
    this.#isChanging = true;
    member.administration.change(change, (error) => {
      this.#isChanging = false;
      const failure = error === null ? "" : `${change.kind} ${change.id} ${error}`;
      if (error === null) logger.warning(text);
      else if (failure !== this.#lastFailure) logger.notice(`${text}: not done yet: ${error}`);
      this.#lastFailure = failure;
      if (error === null && successorId !== undefined) this.#joinedMs.set(successorId, -Infinity);
    });
  }
}

function replacement(followers: readonly Follower[], membership: Membership): Step | null {
  for (const dead of followers.filter(({ isDead, voting }) => isDead && voting)) {
    const spare = successorOf(dead, followers);
    if (spare === undefined) continue;
    const text = `Replacing node ${silence(dead)}, by node ${describeMember(spare)}`;
    if (mayLoseVote(dead, membership))
      return { change: { kind: "succeed", id: dead.id, by: spare.id, isTimedOut: true }, text };
    if (followers.every(hasFinalRole)) return { change: { kind: "allow-promotion", id: spare.id }, text };
  }
  return null;
}

/** A learner that has stopped would keep its place from the spares. */
function withdrawal(followers: readonly Follower[]): Step | null {
  const learner = followers.find(
    (each) => !hasFinalRole(each) && each.isAbsent && successorOf(each, followers) !== undefined,
  );
  if (learner === undefined) return null;
  const text = `Making node ${describeMember(learner)} a spare, because it does not answer and another spare is current`;
  return { change: { kind: "demote", id: learner.id, isSpare: true }, text };
}

function successorOf(voter: Member, followers: readonly Follower[]): Follower | undefined {
  return followers.find(
    ({ isLinked, isReady, isSpare, isWitness }) =>
      isSpare && isLinked && isReady && isWitness === voter.isWitness,
  );
}

/** The spare that can vote beside `voter`, until that has given up its vote. */
function reliefOf(
  voter: Member,
  followers: readonly Follower[],
  membership: Membership,
): Follower | undefined {
  const spare = successorOf(voter, followers);
  return spare !== undefined && mayGainVote(spare, membership) ? spare : undefined;
}

function mayGainVote(spare: Member, { members }: Membership): boolean {
  return !areMostWitnesses([...members.filter(({ voting }) => voting), spare]);
}

function mayLoseVote(voter: Member, { members }: Membership): boolean {
  return !areMostWitnesses(members.filter(({ id, voting }) => voting && id !== voter.id));
}

/** The successor votes before the voter goes, so that the majority is the same as without a handover if the successor fails. */
function relief(members: readonly Follower[], membership: Membership): Step | null {
  for (const voter of members.filter(({ isLeaving, isReady, voting }) => isLeaving && isReady && voting)) {
    const spare = reliefOf(voter, members, membership);
    if (spare === undefined) continue;
    const text = `Promoting node ${describeMember(spare)}, because node ${describeMember(voter)} is shutting down`;
    return { change: { kind: "allow-promotion", id: spare.id }, text };
  }
  return null;
}

/** A witness fills a vacancy only as the first one beside two data nodes, so that it never takes the place of a copy that is needed. */
function promotion(followers: readonly Follower[], { members }: Membership, vacancies: number): Step | null {
  const spares = followers.filter(({ isLinked, isReady, isSpare }) => isSpare && isLinked && isReady);
  const lacksWitness = witnessCountOf(members) === 0 && members.filter(isDataVoter).length >= 2;
  const spare = spares.find(({ isWitness }) => !isWitness) ?? (lacksWitness ? spares[0] : undefined);
  if (vacancies <= 0 || spare === undefined) return null;
  const text = `Promoting node ${describeMember(spare)}, because there are fewer voters than voter-count`;
  return { change: { kind: "allow-promotion", id: spare.id }, text };
}

/**
 * A voter that has just hung still seems ready. It soon either stores the entry at `index`, or is no longer ready. A voter that shuts down
 * need not wait for that if those that have stored the entry are a majority without it.
 */
function isDemotionInDoubt(members: readonly Follower[], membership: Membership, index: number): boolean {
  const voters = members.filter(({ voting }) => voting);
  const ready = voters.filter(({ isLinked, isReady }) => isLinked && isReady);
  if (ready.every(({ matchIndex }) => matchIndex >= index)) return false;
  const staying = ready.filter(({ isLeaving, matchIndex }) => !isLeaving && matchIndex >= index);
  const voterCount = voterCountOf(membership);
  // `members` lacks the leader if that keeps its vote.
  const certainCount = staying.length + voterCount - voters.length;
  return !ready.some(({ isLeaving }) => isLeaving) || 2 * certainCount <= voterCount - 1;
}

/** The order of the choice is: dead, disconnected, behind, shutting down, the stand-in, a witness, the newest. */
function demotion(followers: readonly Follower[], membership: Membership, standInId: NodeId): Step | null {
  const voters = followers.filter((each) => each.voting && mayLoseVote(each, membership));
  const voter =
    voters.findLast(({ isDead }) => isDead) ??
    voters.findLast(({ isLinked, isReady }) => !isLinked && !isReady) ??
    voters.findLast(({ isLinked }) => !isLinked) ??
    voters.findLast(({ isReady }) => !isReady) ??
    voters.findLast(({ isLeaving }) => isLeaving) ??
    voters.find(({ id }) => id === standInId) ??
    voters.findLast(({ isWitness }) => isWitness) ??
    voters.at(-1);
  if (voter === undefined) return null;
  const text = `Making node ${describeMember(voter)} a spare, because there are more voters than voter-count`;
  return { change: { kind: "demote", id: voter.id, isSpare: true }, text };
}

function voterCountOf({ members }: Membership): number {
  return members.filter(({ voting }) => voting).length;
}

function isReplica({ isSpare, staysLearner }: Member): boolean {
  return staysLearner === true && !isSpare;
}

function silence(dead: Follower): string {
  return `${describeMember(dead)}, which has not answered for ${Math.round(dead.silentMs / 1000)} s`;
}
