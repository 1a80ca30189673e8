// The reads of a proxying follower's clients, which it answers itself. It asks the leader from which index on its state is
// new enough (read-index-service.ts), waits until it has applied that, and answers from its own state machine:
//
//   reads of a turn ──► question ──► (leader: committed up to 7) ──► applied up to 7 ──► replies
//
// One question is under way at a time, and what comes meanwhile shares the next. Whatever cannot be answered so goes back
// to its client and from there through the proxy, where the leader does what is right: reads of keys whose deadline has
// passed by the leader's clock, and all reads when the leader cannot tell, is not reached, or this node lags behind.
//
// A client's order holds because it has requests here or on their way through the proxy, never both. Its reads behind
// proxied writes are proxied, so are those before a write that have not been asked for yet, and a write waits for the others.

import type { Clock } from "../../base/clock.ts";
import type { ReadIndexAnswer } from "../../peer/read-index-codec.ts";
import { type LogIndex, type NodeId, noNode } from "../../raft/types.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import type { Replica } from "../replica/replica.ts";
import type { ProxyOrigin } from "../../forwarding/proxy-origin.ts";
import { type Request, type Requester, takeReadsOf } from "../../engine/requests/request.ts";
import { handBack } from "../../engine/requests/open-requests.ts";

/** How long reads wait for entries that the leader has and this node has not applied; beyond that it counts as lagging. */
const lagMsMax = 50;
/** For so long at least it leaves all reads to the leader then: each new try would keep its clients waiting again. */
const lagPauseMs = 1000;

/** The member whose clients read. */
export interface FollowingMember {
  /** The feature level at which the cluster runs. */
  readonly level: number;
  readonly raft: Raft;
  readonly replica: Replica;
  readonly transport: Transport;
  readonly proxyOrigin: ProxyOrigin;
  readonly indexing: { isBehindFor(read: Request): boolean };
  readonly sharding: {
    /** The keys of a call are another shard's. */
    isElsewhere(call: Pick<Request, "command" | "args">): boolean;
    isMisrouted(request: Request): boolean;
  };
}

export class FollowerReads {
  readonly #member: FollowingMember;
  readonly #clock: Clock;
  /** Not asked for yet. */
  #gathered: Request[] = [];
  /** Those of the question under way, or of the answer that waits for its index to be applied. */
  #asked: Request[] = [];
  #number = 0;
  #answer: ReadIndexAnswer | null = null;
  /** When the question left, or the answer came. */
  #sinceMs = 0;
  /** Whom the reads here are asked of. */
  #leaderId: NodeId = noNode;
  /** Whose next request goes through the proxy: it has come back from here. */
  readonly #returned = new WeakSet<Requester>();
  /** This node lags: all reads go through the proxy, until it has applied this, and for a while. */
  #isLagging = false;
  #missedIndex: LogIndex = 0;
  #missedAtMs = 0;
  #isScheduled = false;
  /** Reads answered here, for INFO. */
  answered = 0;

  constructor(member: FollowingMember, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Reads here whose answers are open. */
  get openCount(): number {
    return this.#gathered.length + this.#asked.length;
  }

  /** Takes a request of a follower's client, to be answered here or by the leader; false when it may not go yet. */
  submit(request: Request): boolean {
    const { command, requester } = request;
    // What may wait for a key or an index, or stands for another command, is the leader's business.
    const isForLeader =
      request.isWrite ||
      command.internal === true ||
      command.waits?.(request.args) === true ||
      this.#member.indexing.isBehindFor(request);
    if (!isForLeader && this.#answersReadsOf(requester)) {
      requester.open.put(request, "reads");
      this.#gathered.push(request);
      this.#schedule();
      return true;
    }
    if (requester.open.readCount > 0 && !this.#passOnGathered(requester)) return false;
    if (!this.#member.proxyOrigin.submit(request, this.#member.raft.leaderId)) return false;
    this.#returned.delete(requester);
    return true;
  }

  /** Whether the requester's next reads are answered here. */
  #answersReadsOf(requester: Requester): boolean {
    const { isLoaded, keyspace } = this.#member.replica.stateMachine;
    if (this.#isLagging || !isLoaded) return false;
    // The leader holds commands whose slots are about to go.
    if ((keyspace.shard?.outgoingMigrations.size ?? 0) > 0) return false;
    return this.#member.proxyOrigin.openCountOf(requester) === 0 && !this.#returned.has(requester);
  }

  /** Lets the leader have the requester's reads, so that a write need not wait for them; false once they are asked for. */
  #passOnGathered(requester: Requester): boolean {
    const { proxyOrigin, raft } = this.#member;
    const own = takeReadsOf(this.#gathered, requester);
    if (own === null) return false;
    if (!proxyOrigin.submitAll(own, raft.leaderId)) {
      this.#gathered.push(...own);
      return false;
    }
    for (const read of own) requester.open.remove(read);
    return true;
  }

  /** The cold values of some reads have been fetched. */
  fetched(): void {
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#asked.length > 0 || this.#gathered.length === 0) return;
    this.#isScheduled = true;
    this.#clock.endOfTurn(this.#ask);
  }

  readonly #ask = (): void => {
    this.#isScheduled = false;
    if (this.#asked.length > 0 || this.#gathered.length === 0) return;
    const { raft, replica, transport } = this.#member;
    const unready = replica.reads.prefetch.unready(this.#gathered);
    if (unready.size === this.#gathered.length) return;
    this.#asked = unready.size === 0 ? this.#gathered : this.#gathered.filter((read) => !unready.has(read));
    this.#gathered = [...unready];
    this.#answer = null;
    this.#sinceMs = this.#clock.monotonicMs();
    const question = { number: ++this.#number, term: raft.currentTerm };
    if (!transport.sendReadIndexQuestion(this.#leaderId, question)) this.#takeBack(null);
  };

  /** The answer of node `from` to a question. */
  receive(from: NodeId, answer: ReadIndexAnswer): void {
    // Given up already, or never asked of that node.
    if (from !== this.#leaderId || answer.number !== this.#number || this.#asked.length === 0) return;
    if (answer.index === 0) return this.#takeBack(null);
    this.#answer = answer;
    this.#sinceMs = this.#clock.monotonicMs();
    const { replica } = this.#member;
    if (replica.stateMachine.appliedIndex >= answer.index) return this.applied();
    this.#learn();
    replica.settle();
  }

  /** What the leader has said to be committed can be applied once it is in the log here. */
  #learn(): void {
    if (this.#answer !== null) this.#member.raft.learnCommitted(this.#answer.index, this.#answer.term);
  }

  /** More has been applied: answers the reads that waited for it. */
  applied(): void {
    const answer = this.#answer;
    const { reads, stateMachine } = this.#member.replica;
    if (answer === null || stateMachine.appliedIndex < answer.index || !stateMachine.isLoaded) return;
    const due = new Set(reads.whoReadsDueKeys(this.#asked, answer.wallMs));
    for (let at = 0; at < this.#asked.length; at++)
      if (this.#isForLeader(this.#asked[at]!, answer)) due.add(this.#asked[at]!.requester);
    if (due.size > 0) this.#takeBack(due);
    while (this.#asked.length > 0 && this.#answer === answer) {
      const requests = this.#asked;
      this.#asked = [];
      this.#answer = null;
      const rest = reads.execute(requests, answer.wallMs);
      this.answered += requests.length - rest.length;
      if (rest.length === 0) break;
      this.#asked = [...rest];
      this.#answer = answer;
      this.#takeBack(new Set([rest[0]!.requester]));
    }
    if (this.#asked.length === 0) this.#answer = null;
    this.#schedule();
  }

  /** A read is routed again if its slot has gone or shards have joined meanwhile. For a locked key or an index that is behind, the leader waits. */
  #isForLeader(read: Request, { hasSeenTimes }: ReadIndexAnswer): boolean {
    const { indexing, replica, sharding } = this.#member;
    if (hasSeenTimes === true && (read.command.showsSeenTimes ?? read.command.runsOthers) === true)
      return true;
    if (sharding.isElsewhere(read) || sharding.isMisrouted(read)) return true;
    return replica.stateMachine.isLocked(read) || indexing.isBehindFor(read);
  }

  /** Role, leader or log may have changed: nothing stays here that another node was asked for. */
  changed(): void {
    const { leaderId } = this.#member.raft;
    if (leaderId === this.#leaderId) return this.#learn();
    this.#leaderId = leaderId;
    this.#takeBack(null);
  }

  /** The reads here were permitted by older rules: they are dispatched again. */
  usersChanged(): void {
    this.#takeBack(null);
  }

  /** The link to `id` is lost, with the question or its answer. */
  linkLost(id: NodeId): void {
    if (id === this.#leaderId) this.#takeBack(null);
  }

  /** Gives up a question that has waited for longer than `timeoutMs`, and an index that is long in coming. */
  checkTimeouts(timeoutMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#isLagging && nowMs - this.#missedAtMs >= lagPauseMs)
      this.#isLagging = this.#member.replica.stateMachine.appliedIndex < this.#missedIndex;
    if (this.#asked.length === 0) return;
    const waitedMs = nowMs - this.#sinceMs;
    if (waitedMs < (this.#answer === null ? timeoutMs : lagMsMax)) return;
    if (this.#answer !== null) {
      this.#isLagging = true;
      this.#missedIndex = this.#answer.index;
      this.#missedAtMs = nowMs;
    }
    this.#takeBack(null);
  }

  /** Hands back the reads of `whose`, null for all, in their order; they go through the proxy then. */
  #takeBack(whose: ReadonlySet<Requester> | null): void {
    const reads = [...this.#asked, ...this.#gathered];
    const stays = ({ requester }: Request): boolean => whose !== null && !whose.has(requester);
    this.#asked = this.#asked.filter(stays);
    this.#gathered = this.#gathered.filter(stays);
    if (this.#asked.length === 0) this.#answer = null;
    for (const read of reads.filter((each) => !stays(each))) {
      this.#returned.add(read.requester);
      handBack(read);
    }
    this.#schedule();
  }
}
