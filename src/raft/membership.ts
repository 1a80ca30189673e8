// Who belongs to the cluster and who votes (dissertation §4.1). A node uses the newest configuration in its log, whether
// committed or not, and falls back to the one before when that entry is overwritten; so the core keeps a short history.
// Each change adds, promotes, demotes or removes a single voter: any majority before and any majority after it share a node. To
// replace a member removes one voter too: who takes its place begins as a learner, and learners count for nothing.

import { assert } from "../base/assert.ts";
import { rulesAt } from "../base/level-rules.ts";
import type {
  SkipDecision,
  LogIndex,
  Member,
  Membership,
  MembershipRecord,
  Newcomer,
  NodeId,
  TimeReset,
} from "./types.ts";
import { emptyMembership, hostLengthMax, isNodeId, levelOf } from "./types.ts";

export type MembershipChange =
  | ({ readonly kind: "add-learner" } & Newcomer)
  | { readonly kind: "promote"; readonly id: NodeId }
  /** Node `id` becomes a non-voting replica, or a spare. */
  | { readonly kind: "demote"; readonly id: NodeId; readonly isSpare?: true }
  /** Voter `id` goes, and the spare `by` becomes an ordinary learner. A second entry promotes it, as two voters must not change at once. */
  | { readonly kind: "succeed"; readonly id: NodeId; readonly by: NodeId; readonly isTimedOut?: true }
  /** A non-voting replica becomes an ordinary learner, which is promoted when it has caught up. */
  | { readonly kind: "allow-promotion"; readonly id: NodeId }
  | { readonly kind: "remove"; readonly id: NodeId; readonly isTimedOut?: true }
  /** Node `id` goes, node `by` comes as a learner, in one entry: no state between in which neither belongs. It inherits `staysLearner` and `isSpare`. */
  | {
      readonly kind: "replace";
      readonly id: NodeId;
      readonly by: NodeId;
      readonly host: string;
      readonly port: number;
      readonly staysLearner?: true;
      readonly isWitness?: true;
    }
  /**
   * Node `id` is reached elsewhere. A member that is listed there gets the address that `id` gives up: so two nodes that
   * swap theirs need one change, and no two members ever share one.
   */
  | { readonly kind: "update-address"; readonly id: NodeId; readonly host: string; readonly port: number }
  | { readonly kind: "reset-time"; readonly reset: TimeReset }
  /** Every member can do what feature level
import type { TimeReset } from "./types.ts"; `level` asks for, which is above the present one. */
  | { readonly kind: "raise-level"; readonly level: number }
  /** The members stay as they are; the entry carries the skip of a command. */
  | { readonly kind: "skip"; readonly command: SkipDecision };

/**
 * Why a change makes no sense: the id is or was a member; it is none; it votes already; it is the last voter but not
 * the last member; the id, host or port is out of range; most voters would be witnesses.
 */
export type ChangeRefusal =
  "id-used" | "unknown-id" | "already-voter" | "last-voter" | "bad-member" | "witness-majority";

/** The configuration after `change`. */
export function changeMembership(before: Membership, change: MembershipChange): Membership | ChangeRefusal {
  const after = changed(before, change);
  if (typeof after === "string") return after;
  // A witness that could never be promoted is refused when it asks to join.
  const planned = "isWitness" in change ? after.members.filter(({ staysLearner }) => !staysLearner) : [];
  const isUnsafe =
    areMostWitnesses(after.members.filter(({ voting }) => voting)) || areMostWitnesses(planned);
  if (isUnsafe) return "witness-majority";
  const { expectedVoters = 0, ...bootstrapped } = after;
  const voterCount = votersOf(after).size;
  const isReduced =
    (change.kind === "remove" || change.kind === "demote") && voterCount < votersOf(before).size;
  return voterCount >= expectedVoters || isReduced ? bootstrapped : after;
}

/** Such voters could commit an entry that no data node has. */
export function areMostWitnesses(voters: readonly Member[]): boolean {
  return 2 * voters.filter(({ isWitness }) => isWitness).length > voters.length;
}

function changed(before: Membership, change: MembershipChange): Membership | ChangeRefusal {
  const { skip: _, timeReset: __, ...current } = before;
  if (change.kind === "reset-time") return { ...current, timeReset: change.reset };
  if (change.kind === "skip") return { ...current, skip: change.command };
  if (change.kind === "add-learner") return withLearner(current, change.id, change);
  if (change.kind === "raise-level") {
    assert(change.level > levelOf(current), "the feature level only rises");
    return { ...current, level: change.level };
  }
  const member = current.members.find((candidate) => candidate.id === change.id);
  if (member === undefined) return "unknown-id";
  if (change.kind === "succeed") {
    const rest = changed(current, { ...change, kind: "remove" });
    return typeof rest === "string" ? rest : changed(rest, { kind: "allow-promotion", id: change.by });
  }
  if (change.kind === "remove" || change.kind === "replace") {
    const rest = { ...current, members: current.members.filter((candidate) => candidate !== member) };
    if ("isTimedOut" in change && rulesAt(levelOf(current)).recordsTimedOutMembers)
      rest.timedOutIds = [...(current.timedOutIds ?? []), change.id];
    const { isWitness: _, isSpare: __, ...plain } = member;
    const inherited =
      "staysLearner" in change || !member.isSpare ? plain : { ...plain, isSpare: member.isSpare };
    const after = change.kind === "remove" ? rest : withLearner(rest, change.by, { ...inherited, ...change });
    if (typeof after === "string") return after;
    // The order decides between voters and spares, so a node that replaces a member takes its position.
    const members =
      change.kind === "remove"
        ? after.members
        : current.members.with(current.members.indexOf(member), after.members.at(-1)!);
    const hasVoter = members.some((candidate) => candidate.voting);
    return members.length > 0 && !hasVoter ? "last-voter" : { ...after, members };
  }
  if (change.kind === "update-address") return withAddress(current, member, change);
  if (member.voting && change.kind !== "demote") return "already-voter";
  const { id, host, port, isWitness } = member;
  const same = { id, host, port, ...(isWitness && { isWitness }) };
  const next: Member =
    change.kind === "demote"
      ? { ...same, voting: false, staysLearner: true, ...(change.isSpare && { isSpare: true }) }
      : { ...same, voting: change.kind === "promote" };
  if (!isMember(next)) return "bad-member";
  const members = current.members.map((candidate) => (candidate === member ? next : candidate));
  return members.some(({ voting }) => voting) ? { ...current, members } : "last-voter";
}

function withLearner(
  current: Membership,
  id: NodeId,
  { host, port, staysLearner, isSpare, isWitness }: Omit<Newcomer, "id">,
): Membership | ChangeRefusal {
  const { members, usedIds } = current;
  if (usedIds.includes(id)) return "id-used";
  const learner: Member = {
    id,
    host,
    port,
    voting: false,
    ...(staysLearner && { staysLearner }),
    ...(isSpare && { isSpare }),
    ...(isWitness && { isWitness }),
  };
  if (!isMember(learner)) return "bad-member";
  return { ...current, members: [...members, learner], usedIds: [...usedIds, id] };
}

function withAddress(
  current: Membership,
  member: Member,
  { host, port }: Pick<Member, "host" | "port">,
): Membership | ChangeRefusal {
  const moved: Member = { ...member, host, port };
  if (!isMember(moved)) return "bad-member";
  const members = current.members.map((other) => {
    if (other === member) return moved;
    const isListedThere = other.host === host && other.port === port;
    return isListedThere ? { ...other, host: member.host, port: member.port } : other;
  });
  return { ...current, members };
}

/** Whether `membership`, which came from outside, keeps every promise that its type cannot express. */
export function isWellFormed(membership: Membership): boolean {
  const ids = new Set<NodeId>();
  const used = new Set(membership.usedIds);
  if (!Number.isSafeInteger(levelOf(membership)) || levelOf(membership) < 1) return false;
  for (const member of membership.members) {
    if (!isMember(member) || ids.has(member.id) || !used.has(member.id)) return false;
    ids.add(member.id);
  }
  return used.size === membership.usedIds.length && membership.usedIds.every(isNodeId);
}

/**
 * Whether `after` may follow `before` in one log: at most one voter comes or goes (§4.1), no id is forgotten, and the
 * feature level does not go down.
 */
export function mayFollow(before: Membership, after: Membership): boolean {
  const votersBefore = votersOf(before);
  const votersAfter = votersOf(after);
  let changed = 0;
  for (const id of votersBefore) if (!votersAfter.has(id)) changed++;
  for (const id of votersAfter) if (!votersBefore.has(id)) changed++;
  return changed <= 1 && mayComeLater(before, after);
}

/**
 * Whether `after` may come somewhere behind `before`: however many changes lie between, every id that was used counts as
 * used, and the feature level has not gone down.
 */
export function mayComeLater(before: Membership, after: Membership): boolean {
  const used = new Set(after.usedIds);
  return before.usedIds.every((id) => used.has(id)) && levelOf(after) >= levelOf(before);
}

function votersOf({ members }: Membership): Set<NodeId> {
  return new Set(members.filter((member) => member.voting).map((member) => member.id));
}

function isMember(member: Member): boolean {
  const { host, port } = member;
  if (member.voting && member.staysLearner === true) return false;
  if (member.isSpare === true && member.staysLearner !== true) return false;
  if (host.length === 0 || host.length > hostLengthMax) return false;
  return isNodeId(member.id) && Number.isInteger(port) && port >= 1 && port <= 65535;
}

/** The configurations that are, or may again become, the effective one. */
export class MembershipHistory {
  readonly #selfId: NodeId;
  /** Ascending by index: the newest committed one (or what the node started with), then those not committed yet. */
  #records: MembershipRecord[] = [];
  #effective: Membership = emptyMembership;
  #effectiveIndex: LogIndex = 0;
  /** The effective members: true for those that vote. */
  #votingById = new Map<NodeId, boolean>();
  #voterCount = 0;
  /** True from the first configuration on that lists this node as a witness, also after its removal. */
  selfIsWitness = false;

  constructor(selfId: NodeId, records: readonly MembershipRecord[]) {
    this.#selfId = selfId;
    for (const { index, membership } of records) this.append(index, membership);
  }

  /** The newest configuration in the log; no members before there is any. */
  get effective(): Membership {
    return this.#effective;
  }

  /** Index of the entry that brought the effective configuration. */
  get effectiveIndex(): LogIndex {
    return this.#effectiveIndex;
  }

  get voterCount(): number {
    return this.#voterCount;
  }

  /** Whether the entry at `index` brought a configuration, of those that may still become effective. */
  hasAt(index: LogIndex): boolean {
    return this.#records.some((record) => record.index === index);
  }

  isMember(id: NodeId): boolean {
    return this.#votingById.has(id);
  }

  isVoter(id: NodeId): boolean {
    return this.#votingById.get(id) === true;
  }

  /** O(members). */
  isWitness(id: NodeId): boolean {
    return this.#effective.members.some((member) => member.id === id && member.isWitness === true);
  }

  get selfIsVoter(): boolean {
    return this.isVoter(this.#selfId);
  }

  /**
   * Whether this node may start elections: it votes, or it did before a change that has not committed as far as it knows.
   * Its log may be the only one that reaches far enough to lead until then (§4.2.2).
   */
  selfMayCampaign(commitIndex: LogIndex): boolean {
    if (this.selfIsVoter) return true;
    const before = this.#effectiveIndex > commitIndex ? this.#records.at(-2)?.membership : undefined;
    return before?.members.some((member) => member.id === this.#selfId && member.voting) === true;
  }

  /** The configuration that an entry at `index`, behind what is committed, would replace; no members if there is none. */
  before(index: LogIndex): Membership {
    return this.committed(index - 1);
  }

  get selfIsOnlyVoter(): boolean {
    return this.#voterCount === 1 && this.selfIsVoter;
  }

  /** The newest configuration up to `commitIndex`; no members if the node does not know one. */
  committed(commitIndex: LogIndex): Membership {
    return this.#records.findLast((record) => record.index <= commitIndex)?.membership ?? emptyMembership;
  }

  /** A configuration takes effect when it is appended, not when it commits (dissertation §4.1). */
  append(index: LogIndex, membership: Membership): void {
    assert(
      this.#records.length === 0 || index > this.#effectiveIndex,
      "configurations follow each other as their entries do",
    );
    this.#records.push({ index, membership });
    this.#adoptNewest();
  }

  /** The entries from `index` on are gone. */
  truncateFrom(index: LogIndex): void {
    if (this.#effectiveIndex < index) return;
    this.#records = this.#records.filter((record) => record.index < index);
    this.#adoptNewest();
  }

  /** A snapshot took the place of the log: its configuration is the only one. */
  restore(record: MembershipRecord): void {
    this.#records = [record];
    this.#adoptNewest();
  }

  /** Forgets what can no longer become effective; true if a configuration was among what `commitIndex` newly covers. */
  commit(previousIndex: LogIndex, commitIndex: LogIndex): boolean {
    if (this.#effectiveIndex <= previousIndex) return false;
    const committed = this.#records.findLastIndex((record) => record.index <= commitIndex);
    if (committed > 0) this.#records.splice(0, committed);
    return committed >= 0 && (this.#records[0]?.index ?? 0) > previousIndex;
  }

  #adoptNewest(): void {
    const newest = this.#records.at(-1);
    this.#effective = newest?.membership ?? emptyMembership;
    this.#effectiveIndex = newest?.index ?? 0;
    this.#votingById = new Map(this.#effective.members.map((member) => [member.id, member.voting]));
    this.#voterCount = this.#effective.members.filter((member) => member.voting).length;
    this.selfIsWitness ||= this.isWitness(this.#selfId);
  }
}
