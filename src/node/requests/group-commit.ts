// When the writes that have come in are proposed: at once while nothing is under way, else together once the entry before is
// committed. An entry costs three nodes about half a millisecond of processor time before its first command, so fewer and larger
// ones serve more clients.
//
// Those whose writes were just answered mostly send the next within a moment. So the next entry waits for them, or there would be
// groups of clients that take turns, each with entries of its own: half as many SETs a second again with 5 clients on two cores, a
// fifth more with 50. Only those are waited for who come again and again, and how many of them do not return in time is learned.
//
// Where the others are far away nobody waits for them: a batch is held back for a moment only, and many entries are on their way.
//
// A leader also waits for its own sync, unless its disk is slow and the followers have committed the last entry without it.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { Requester } from "../../engine/requests/request.ts";
import type { WriteTrace } from "./write-trace.ts";

/** Bytes of a batch that are proposed at once, whatever is under way. */
const flushBytes = 1024 * 1024;
/** So long after its own disk has an entry, a leader waits for the others before it proposes the next. */
const timeoutMs = 1;
/** So long after the answers it waits at most for those who got them, and so much longer for each of them. */
const returnMsMax = 3;
const returnMsEach = 0.02;
/** While anything is waited for, it is seen so often whether that takes too long. */
const lookAgainMs = 1;
/** After so many entries it is tried whether all come back in time now; after more each time they do not. */
const trialPauseMin = 4;
const trialPauseMax = 256;

export interface GroupCommitOptions {
  readonly clock: Clock;
  readonly raft: Pick<Raft, "canServe" | "commitIndex" | "isTransferring">;
  /** As in replica/log-sync.ts. */
  readonly sync: { readonly isUnderWay: boolean; readonly mayFallBehind: boolean };
  /** Asks for a turn, in which `mayPropose` is asked again. */
  readonly wake: () => void;
  readonly trace?: WriteTrace;
}

export class GroupCommit {
  readonly #options: GroupCommitOptions;
  /** The newest entry with a batch, and whether its requesters have their answers. */
  #proposedIndex: LogIndex = 0;
  #isAnswered = true;
  /** When that entry was proposed. */
  #proposedMs = 0;
  /** The newest entry whose requesters have their answers, and how long that took. */
  #answeredIndex: LogIndex = 0;
  #commitMs = 0;
  /** Of the one that is being gathered; for whom no batch has held a write yet, 0 is long ago. */
  #batchNumber = 3;
  /** How many of those with writes in it had some in one of the two before: they will return. */
  #regularCount = 0;
  /** The same of the batch before, and how many of its requesters have returned. */
  #expectedCount = 0;
  #returnedCount = 0;
  /** How many did not return last time, and after how many entries that is forgotten. */
  #absentCount = 0;
  #entriesUntilTrial = 0;
  #trialPause = trialPauseMin;
  /** When the answers were written, or since when writes wait for the others' disks; 0 = they do not. */
  #sinceMs = 0;
  #timer: Timer | null = null;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
  }

  /** A write of `requester` has come in. */
  gathered(requester: Requester): void {
    const { trace } = this.#options;
    if (trace?.isOn === true) trace.gathered(requester.lastActiveAtMs);
    const age = this.#batchNumber - requester.open.batchNumber;
    if (age === 0) return;
    if (age === 1) this.#returnedCount++;
    if (age <= 2) this.#regularCount++;
    requester.open.batchNumber = this.#batchNumber;
  }

  /** The requester has sent a write that does not join the batch, so the batch need not wait for it. */
  hasReturned(requester: Requester): void {
    if (this.#batchNumber - requester.open.batchNumber === 1) this.#returnedCount++;
  }

  /** Of the batch that is being gathered; see `OpenRequests.batchNumber`. */
  get batchNumber(): number {
    return this.#batchNumber;
  }

  /** Whether a batch of `sizeBytes` may go now; if not, there will be a turn in which it may. */
  mayPropose(sizeBytes: number): boolean {
    const { clock, raft, sync } = this.#options;
    // What will be refused is sent elsewhere at once.
    if (sizeBytes >= flushBytes || !raft.canServe || raft.isTransferring) return true;
    const isFree = raft.commitIndex >= this.#proposedIndex;
    if (sync.isUnderWay && !(isFree && sync.mayFallBehind)) {
      // The sync may yet turn out to be slow.
      if (isFree) this.#wakeSoon();
      return false;
    }
    const missingCount = this.#expectedCount - this.#returnedCount - this.#absentCount;
    if (isFree && missingCount <= 0) {
      if (this.#absentCount === 0) this.#trialPause = trialPauseMin;
      return true;
    }
    const nowMs = clock.monotonicMs();
    if (this.#sinceMs === 0) this.#sinceMs = nowMs;
    const waitMsMax = isFree ? returnMsMax + this.#expectedCount * returnMsEach : timeoutMs;
    if (nowMs - this.#sinceMs >= waitMsMax) {
      if (isFree) this.#missed(missingCount);
      return true;
    }
    this.#wakeSoon();
    return false;
  }

  #wakeSoon(): void {
    const { clock, wake } = this.#options;
    this.#timer ??= clock.after(lookAgainMs, () => {
      this.#timer = null;
      wake();
    });
  }

  /** The batch has become the entry at `index`, and is about to leave. */
  proposed(index: LogIndex): void {
    const { clock, trace } = this.#options;
    trace?.longWaits.proposed(index);
    if (trace?.isOn === true) trace.proposed(index);
    this.#proposedIndex = index;
    this.#proposedMs = clock.monotonicMs();
    this.#isAnswered = false;
    this.#batchNumber++;
    this.#expectedCount = this.#regularCount;
    this.#regularCount = 0;
    this.#returnedCount = 0;
    this.#sinceMs = 0;
    if (--this.#entriesUntilTrial <= 0) this.#absentCount = 0;
  }

  /** All up to `index` is applied, and who waited for it has been answered. */
  answered(index: LogIndex): void {
    if (this.#isAnswered || index < this.#proposedIndex) return;
    this.#isAnswered = true;
    const { trace } = this.#options;
    if (trace?.isOn === true) trace.mark("replied", index);
    this.#sinceMs = this.#options.clock.monotonicMs();
    this.#answeredIndex = this.#proposedIndex;
    this.#commitMs = this.#sinceMs - this.#proposedMs;
  }

  /** How long it takes to commit a batch, judging by the newest ones; Infinity unless one after `index` is committed. */
  commitMsAfter(index: LogIndex): number {
    if (this.#answeredIndex <= index) return Infinity;
    if (this.#isAnswered) return this.#commitMs;
    return Math.max(this.#commitMs, this.#options.clock.monotonicMs() - this.#proposedMs);
  }

  /** So many did not come back in time. */
  #missed(count: number): void {
    this.#absentCount += count;
    this.#entriesUntilTrial = this.#trialPause;
    this.#trialPause = Math.min(this.#trialPause * 2, trialPauseMax);
  }
}
