// `voter-count` and `dead-member-timeout`: the leader keeps the number of voters, and replaces dead ones by spares. It makes one ordinary
// membership change at a time, which needs a majority like any other. So safety does not depend on whether a silent member is really dead.
//
//   a voter is dead, and a spare of its role is current    the voter is removed and the spare becomes a learner, which the core promotes
//   too few voters                                         a current spare becomes a learner
//   too many voters                                        one becomes a spare
//   a spare or a learner is dead                           it is removed; it counts for no majority
//   a non-voting replica is dead                           it is removed once another has joined since its last answer, and is current
//
// The dead voter goes before its successor votes. In the other order, three voters would be four with a majority of three, and the
// failure of the successor would stop the cluster.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { type Administration } from "./administration.ts";
import { isCurrent, isDataVoter, type Leader } from "./copies.ts";
import { vacancyCount } from "./majority.ts";
import type { MembershipChange } from "../../raft/membership.ts";
import { type Member, type Membership, type NodeId, witnessCountOf } from "../../raft/types.ts";
import { describeMember } from "./cluster-view.ts";

export interface VoterCountOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly member: Leader & {
    readonly administration: Pick<Administration, "change">;
    readonly disposition: string;
    readonly ticks: { readonly isCatchingUp: boolean };
    wake(): void;
  };
}

/** Another member, as the leader sees it. */
interface Follower extends Member {
  /** Since its last answer, or since this node has led. */
  readonly silentMs: number;
  readonly isDead: boolean;
  /** It could vote without slowing the cluster down. */
  readonly isReady: boolean;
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

/** One for each member. */
export class VoterCount {
  readonly #options: VoterCountOptions;
  /** When this node first saw each member; -Infinity for those that it found at its start, and once one has succeeded another. */
  readonly #joinedMs = new Map<NodeId, number>();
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
    if (vacancies === Infinity || member.disposition !== "serve" || this.#isChanging) return;
    // After a stall of this process, all others seem silent.
    if (member.ticks.isCatchingUp || member.raft.membershipIndex > member.raft.commitIndex) return;
    const followers = this.#followers();
    // An idle node would tick only every few seconds.
    const isDue = ({ isReady, isSpare }: Follower): boolean => isSpare === true && (isReady || vacancies > 0);
    if (followers.some(isDue) && (vacancies > 0 || followers.some(({ isReady }) => !isReady))) member.wake();
    const step =
      replacement(followers) ??
      this.#removal(followers) ??
      promotion(followers, membership, vacancies) ??
      demotion(followers, membership, config);
    if (step !== null) this.#take(step);
  }

  #noticeMembers({ members }: Membership): void {
    const joinedMs = this.#joinedMs.size === 0 ? -Infinity : this.#options.clock.monotonicMs();
    for (const { id } of members) if (!this.#joinedMs.has(id)) this.#joinedMs.set(id, joinedMs);
  }

  #followers(): Follower[] {
    const { clock, config, member } = this.#options;
    const timeoutMs = Math.max(
      config.get("dead-member-timeout") || Infinity,
      deadTimeoutsMin * config.get("election-timeout"),
    );
    const peers = member.raft.peers();
    return member.raft.membership.members.flatMap((each) => {
      const peer = peers.find(({ id }) => id === each.id);
      if (peer === undefined) return [];
      const silentMs = clock.monotonicMs() - peer.heardMs;
      const isReady = isCurrent(peer, member, this.#options) && !peer.full && !peer.loading;
      return [{ ...each, silentMs, isDead: silentMs >= timeoutMs, isReady }];
    });
  }

  #removal(followers: readonly Follower[]): Step | null {
    const nowMs = this.#options.clock.monotonicMs();
    for (const dead of followers.filter(({ isDead, voting }) => isDead && !voting)) {
      const step = {
        change: { kind: "remove", id: dead.id },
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

function replacement(followers: readonly Follower[]): Step | null {
  for (const dead of followers.filter(({ isDead, voting }) => isDead && voting)) {
    const spare = followers.find(
      ({ isReady, isSpare, isWitness }) => isSpare && isReady && isWitness === dead.isWitness,
    );
    if (spare === undefined) continue;
    const text = `Replacing node ${silence(dead)}, by node ${describeMember(spare)}`;
    return { change: { kind: "succeed", id: dead.id, by: spare.id }, text };
  }
  return null;
}

/** A witness fills a vacancy only as the first one beside two data nodes, so that it never takes the place of a copy that is needed. */
function promotion(followers: readonly Follower[], { members }: Membership, vacancies: number): Step | null {
  const spares = followers.filter(({ isReady, isSpare }) => isSpare && isReady);
  const lacksWitness = witnessCountOf(members) === 0 && members.filter(isDataVoter).length >= 2;
  const spare = spares.find(({ isWitness }) => !isWitness) ?? (lacksWitness ? spares[0] : undefined);
  if (vacancies <= 0 || spare === undefined) return null;
  const text = `Promoting node ${describeMember(spare)}, because there are fewer voters than voter-count`;
  return { change: { kind: "allow-promotion", id: spare.id }, text };
}

/** A voter that does not keep up goes first, then a witness, then the newest one. */
function demotion(followers: readonly Follower[], { members }: Membership, config: Config): Step | null {
  if (members.filter(({ voting }) => voting).length <= config.get("voter-count")) return null;
  const voters = followers.filter(({ voting }) => voting);
  const voter =
    voters.findLast(({ isReady }) => !isReady) ??
    voters.findLast(({ isWitness }) => isWitness) ??
    voters.at(-1);
  if (voter === undefined) return null;
  const text = `Making node ${describeMember(voter)} a spare, because there are more voters than voter-count`;
  return { change: { kind: "demote", id: voter.id, isSpare: true }, text };
}

function isReplica({ isSpare, staysLearner }: Member): boolean {
  return staysLearner === true && !isSpare;
}

function silence(dead: Follower): string {
  return `${describeMember(dead)}, which has not answered for ${Math.round(dead.silentMs / 1000)} s`;
}
