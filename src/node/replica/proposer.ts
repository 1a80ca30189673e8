// Turns a leader's batches of writes into log entries, and keeps the requests of each entry until the entry is applied. It also answers
// the writes that are never applied here: those refused for lack of disk space, overwritten by another leader, or of unknown outcome.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import { allowanceBytes } from "../../state-machine/allowance-codec.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { GroupCommit } from "../requests/group-commit.ts";
import type { Batch, Intake } from "../requests/intake.ts";
import { Proposal, type ProposalQueue } from "../requests/proposal-queue.ts";
import { answerUnknown, answerWithError } from "../requests/refusals.ts";
import { handBack } from "../../engine/requests/open-requests.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { Fullness } from "./fullness.ts";
import { GivenUpEntries } from "./given-up-entries.ts";
import type { LogTime } from "./log-time.ts";
import type { Reads } from "./reads.ts";
import type { ReplicaEvents, ReplicaOptions, SpaceGate } from "./replica-options.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";

export interface ProposerOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly raft: Raft;
  readonly stateMachine: StateMachine;
  readonly blocked: BlockedRequests;
  readonly intake: Intake;
  readonly proposals: ProposalQueue;
  readonly groupCommit: GroupCommit;
  readonly fullness: Fullness;
  readonly reads: Reads;
  readonly time: LogTime;
  readonly events: Pick<ReplicaEvents, "changed" | "repliesWritten">;
  /** As in ReplicaOptions. */
  readonly holdsWrites: () => boolean;
  readonly allowance: ReplicaOptions["allowance"];
  readonly gate: Pick<SpaceGate, "holds">;
  /** Reserves space in this node's log for a batch; false when there is none. */
  readonly reserve: (bodyBytes: number) => boolean;
  /** Stores and sends what the core has ready. */
  readonly handleReady: () => void;
  /** Asks for another turn. */
  readonly wake: () => void;
}

/** To write and send a batch of such a size keeps a leader busy for a good part of an election timeout. */
const largeBatchBytes = 16 * 1024 * 1024;

export class Proposer {
  readonly givenUp: GivenUpEntries;
  readonly #options: ProposerOptions;
  readonly #proposals: ProposalQueue;
  /** Since when the proposals cannot commit, because this node was deposed or logs are full, and the commit index at that time. */
  #stalledSinceMs = 0;
  #stalledAtIndex: LogIndex = 0;
  /** The commit index at which proposals were refused because too much waits for a majority; -1 when they are not. */
  #throttledAtIndex: LogIndex = -1;

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#proposals = options.proposals;
    this.givenUp = new GivenUpEntries(options.blocked);
  }

  /** Entries proposed here that have not been applied, with clients that wait for them. */
  get pendingCount(): number {
    return this.#proposals.count;
  }

  /** So many writes wait for a majority that no more are taken until something commits. */
  get isThrottled(): boolean {
    return this.#throttledAtIndex === this.#options.raft.commitIndex;
  }

  /** Proposes the writes gathered so far, unless the group commit holds them back. */
  flush(): void {
    const { gate, groupCommit, handleReady, holdsWrites, intake, raft, wake } = this.#options;
    // Only a full batch is followed by another in the same turn. If the first is handed back, so are all later ones.
    for (let more = true; more && !intake.isBatchEmpty;) {
      if (holdsWrites() || !groupCommit.mayPropose(intake.batchSizeBytes)) return;
      if (gate.holds(intake.batchSizeBytes)) return;
      if (intake.batchSizeBytes >= largeBatchBytes) {
        raft.beat();
        handleReady();
        // Encoding gets a turn of its own, so that heartbeats leave between it and the write to the log.
        if (intake.encodeLate()) return wake();
      }
      const allowance = this.#options.allowance();
      const hasRoom = this.#hasRoomFor(intake.batchSizeBytes + (allowance === null ? 0 : allowanceBytes));
      more = intake.isBatchFull;
      const batch = intake.takeBatch(allowance);
      if (hasRoom) this.#propose(batch);
      else this.#refuseBatch(batch.requests);
      intake.clear();
    }
  }

  #propose({ kind, record, requests }: Batch): void {
    const { events, fullness, groupCommit, handleReady, intake, raft, time } = this.#options;
    const proposed = raft.propose(kind, time.nowMs(), record);
    if (proposed === "no-room" || proposed === "majority-full") {
      fullness.update();
      return this.#refuseBatch(requests);
    }
    if (typeof proposed === "string") {
      if (proposed === "too-much-uncommitted") this.#throttledAtIndex = raft.commitIndex;
      events.changed();
      // Later batches are handed back too, so that each requester's writes keep their order.
      return [...requests, ...intake.takeAll()].forEach(handBack);
    }
    groupCommit.proposed(proposed.index);
    this.#proposals.push(new Proposal(proposed.index, proposed.term, requests));
    handleReady();
  }

  /**
   * The entry of `term` at `index` is about to be applied. Answers the proposals that it replaced, and returns the requests that wait
   * for it; null when it was not proposed here.
   */
  takeRequestsOf(index: LogIndex, term: Term): readonly Request[] | null {
    this.givenUp.dropOverwritten(index, term);
    // Once one proposal is lost, so are all later ones of its term. They end together, which keeps each requester's order.
    let lostTerm: Term = 0;
    let lost: Proposal | null;
    while ((lost = this.#proposals.takeOverwritten(index, term, lostTerm)) !== null) {
      lostTerm = Math.max(lostTerm, lost.term);
      const isRepeated = lostTerm > 0 && this.#options.config.get("standalone");
      for (const request of lost.requests)
        if (isRepeated || (lost.refusal === null && request.requester.needsOutcome === true))
          handBack(request);
        else answerUnknown({ requests: [request], refusal: lost.refusal });
    }
    return this.#proposals.takeApplied(index, term)?.requests ?? null;
  }

  /** What `takeRequestsOf` will return. */
  requestsAt(index: LogIndex, term: Term): readonly Request[] | null {
    return this.#proposals.find(index, term)?.requests ?? null;
  }

  // ── Writes of unknown outcome ───────────────────────────────────────────────────────────────────────────────────

  /** This node no longer leads: writes that were not proposed yet may be sent elsewhere. */
  deposed(): void {
    this.#options.intake.takeAll().forEach(handBack);
    this.#stalledSinceMs = this.#options.clock.monotonicMs();
  }

  /** Tells the requesters of all proposals that their outcome is unknown. */
  giveUpAll(): void {
    this.givenUp.clear();
    for (const proposal of this.#proposals.takeAll()) answerUnknown(proposal);
  }

  /**
   * Tells requesters that the outcomes of their writes are unknown, long after leadership was lost or the logs of a majority became full. A
   * read behind such a write gets a timeout too.
   */
  giveUpStalled(nowMs: number, isLeading: boolean): void {
    const { config, events, fullness, raft, reads, stateMachine } = this.#options;
    const { commitIndex } = raft;
    const mayCommit = !fullness.refusesWrites || commitIndex !== this.#stalledAtIndex;
    // Under `standalone yes`, the log of the next leader shows the outcomes, whenever that is.
    if (isLeading ? mayCommit : config.get("standalone")) {
      this.#stalledSinceMs = nowMs;
      this.#stalledAtIndex = commitIndex;
      return;
    }
    if (this.#proposals.isEmpty || stateMachine.isWithinEntry) return;
    if (nowMs - this.#stalledSinceMs < config.get("leader-wait-timeout")) return;
    for (const proposal of this.#proposals.takeAll()) this.givenUp.add(proposal);
    reads.giveUpBeyond(commitIndex);
    events.repliesWritten();
  }

  // ── Writes that nobody can store ────────────────────────────────────────────────────────────────────────────────

  /** Has this leader's log room for a batch of `bodyBytes`, and those of a majority for any? */
  #hasRoomFor(bodyBytes: number): boolean {
    const { fullness, reserve } = this.#options;
    if (!fullness.refusesWrites && reserve(bodyBytes)) return true;
    fullness.update();
    return false;
  }

  /** Answers the writes that were refused as they came in. */
  answerRefusedWrites(): void {
    const { fullness } = this.#options;
    const refused = fullness.takeRefused();
    if (refused.length > 0) answerWithError(refused, fullness.error());
  }

  /** Refuses a batch, behind what its requesters wrote before. */
  #refuseBatch(requests: readonly Request[]): void {
    const { fullness, raft } = this.#options;
    this.#proposals.push(new Proposal(raft.lastIndex, 0, requests, fullness.error()));
    this.answerRefusedBatches();
  }

  /** Answers the refused batches that have no open proposal before them. */
  answerRefusedBatches(): void {
    if (this.#options.stateMachine.isWithinEntry) return;
    let refused: Proposal | null;
    while ((refused = this.#proposals.takeRefused()) !== null) answerUnknown(refused);
  }
}
