// What a leader knows about one follower, and what it may send it next.
//
//                    acknowledged: the log matches up to nextIndex - 1
//        +---------+ ------------------------------------------------> +-----------+
//        |  probe  |                                                   | replicate |
//        +---------+ <------------------------------------------------ +-----------+
//          |     ^     rejected, unreachable, or no progress for long
//  next    |     | a response says that the log
//  entry   v     | reaches far enough; a new link
//  gone  +----------+
//        | snapshot |
//        +----------+
//
// probe: the follower's log is a guess; one message at a time, `nextIndex` moves only on answers. replicate: messages
// follow each other without waiting, `nextIndex` runs ahead of `matchIndex`, as far as append-window.ts allows.
// snapshot: what it needs is compacted away here; the newest snapshot is ordered for it, at once and with each heartbeat,
// until its log says otherwise.
// A follower that is full stays a probe. What it refused counts as unanswered, so it is not sent again before it is overdue.
// Heartbeats are outside all of this: they say nothing about entries and may overtake them.

import { AppendWindow, type SizedLog } from "./append-window.ts";
import type { RaftTuning } from "./options.ts";
import type { LogIndex, NodeId } from "./types.ts";

export type ProgressState = "probe" | "replicate" | "snapshot";

/** An answer that comes so much later than usual is overdue. */
const echoTimeoutMs = 4;
/** The most by which the wait before entries are sent again is multiplied. */
const resendFactorMax = 64;

export class Progress {
  readonly id: NodeId;
  state: ProgressState = "probe";
  voting: boolean;
  isWitness = false;
  /** Its log takes no commands, as it said last. */
  full = false;
  /** It could not serve soon as a leader, as it said last. */
  loading = false;
  /** By how much the data may still grow on its disk, as it said last; null before it has, and after its link broke. */
  growthBytes: number | null = null;
  /** The same for its memory. */
  memoryBytes: number | null = null;
  capacityBytes: number | null = null;
  /** Only with a capacity. Infinity without a tier. */
  unusedTierBytes = Infinity;
  /** Figure 3.1's matchIndex: all up to here equals the leader's log and is on the follower's disk. */
  matchIndex: LogIndex = 0;
  /** Figure 3.1's nextIndex: the first entry of the next message. */
  nextIndex: LogIndex;
  /** When the last answer of this term came; at first, when this leader began to wait for one. */
  heardMs: number;
  /** Highest round that the follower echoed, and that was sent to it. */
  roundEchoed = 0;
  roundSent = 0;
  /** When the first message with `roundSent` left, and how long such an answer took last; Infinity when it is overdue. */
  roundSentMs = 0;
  echoMs = Infinity;
  /** The latest end of a lease that the follower has promised to respect (lease.ts); 0 for none. */
  leaseEndMs = 0;
  /** The follower surely learns that everything up to here is committed, if no message got lost. */
  commitSent: LogIndex = 0;
  /** Of a removed member: the entry that removed it, 0 for members. It is still told, so that it can go in peace. */
  leavingIndex: LogIndex = 0;
  /** When a removed member is no longer told; `Infinity` until its removal has committed. */
  leavingUntilMs = Infinity;

  /** Last index of each unanswered message with entries, oldest first, in a ring. */
  #inflight = new Float64Array(4);
  /** When each was sent, at the same places. */
  #sentMs = new Float64Array(4);
  readonly #window = new AppendWindow();
  #inflightStart = 0;
  #inflightCount = 0;
  /** Since when messages with entries have been out without any progress. */
  #waitingSinceMs = 0;
  /**
   * Multiplies the wait before entries are sent again. A link on which one message takes longer than that wait would
   * otherwise fill with copies faster than it drains.
   */
  #resendFactor = 1;
  /** Entries have been sent again since the follower last acknowledged everything, so copies may still fill the link. */
  #hasResent = false;

  constructor(id: NodeId, voting: boolean, nextIndex: LogIndex, nowMs: number) {
    this.id = id;
    this.voting = voting;
    this.nextIndex = nextIndex;
    this.heardMs = nowMs;
  }

  get inflightCount(): number {
    return this.#inflightCount;
  }

  /** Whether the entries from `nextIndex` on may be sent now. */
  maySend(lastIndex: LogIndex, tuning: RaftTuning, log: SizedLog): boolean {
    if (this.nextIndex > lastIndex || this.state === "snapshot") return false;
    return this.state === "probe" ? this.#inflightCount === 0 : this.#window.allows(this, tuning, log);
  }

  /** A message with the entries `[nextIndex, lastEntryIndex]` leaves. */
  sent(lastEntryIndex: LogIndex, nowMs: number): void {
    if (this.#inflightCount === 0) this.#waitingSinceMs = nowMs;
    if (this.#inflightCount === this.#inflight.length) this.#growInflight();
    const place = (this.#inflightStart + this.#inflightCount) % this.#inflight.length;
    this.#inflight[place] = lastEntryIndex;
    this.#sentMs[place] = nowMs;
    this.#inflightCount++;
    if (this.state === "replicate") this.nextIndex = lastEntryIndex + 1;
  }

  /** A message with `round` leaves. */
  sentRound(round: number, nowMs: number): void {
    if (round === this.roundSent) return;
    // Rounds follow each other under load: the time of the oldest unanswered one is kept.
    if (this.roundEchoed >= this.roundSent) this.roundSentMs = nowMs;
    this.roundSent = round;
  }

  /** The follower echoes `round`, which is news. */
  echoed(round: number, nowMs: number): void {
    this.roundEchoed = round;
    this.echoMs = nowMs - this.roundSentMs;
    this.roundSentMs = nowMs;
  }

  /** Whether a round is unanswered for much longer than the last answer took. */
  isEchoOverdue(nowMs: number): boolean {
    const usualMs = this.echoMs === Infinity ? 0 : this.echoMs;
    return this.roundEchoed < this.roundSent && nowMs - this.roundSentMs > echoTimeoutMs + 2 * usualMs;
  }

  /** The follower has stored everything up to `matchIndex`; true if that is news. */
  acknowledged(matchIndex: LogIndex, nowMs: number): boolean {
    const advanced = matchIndex > this.matchIndex;
    if (advanced) {
      this.matchIndex = matchIndex;
      this.#waitingSinceMs = nowMs;
      while (this.#inflightCount > 0 && (this.#inflight[this.#inflightStart] ?? 0) <= matchIndex) {
        this.#window.acknowledged(nowMs - (this.#sentMs[this.#inflightStart] ?? 0), nowMs);
        this.#inflightStart = (this.#inflightStart + 1) % this.#inflight.length;
        this.#inflightCount--;
      }
      if (this.nextIndex <= matchIndex) this.nextIndex = matchIndex + 1;
      if (this.state === "replicate" && this.#inflightCount === 0) {
        if (!this.#hasResent) this.#resendFactor = Math.max(1, this.#resendFactor / 2);
        this.#hasResent = false;
      }
    }
    if (this.state === "probe" && this.nextIndex === this.matchIndex + 1) {
      this.state = "replicate";
      // The guess was right; what the probe carries need not be sent again.
      if (this.#inflightCount > 0) this.nextIndex = (this.#inflight[this.#inflightStart] ?? matchIndex) + 1;
    }
    return advanced;
  }

  /**
   * The follower's log does not match at `rejectedIndex`, and the leader found `searchIndex` as the next candidate.
   * False if the answer is an old one, overtaken by what is known since.
   */
  rejected(rejectedIndex: LogIndex, searchIndex: LogIndex): boolean {
    // It refuses what it had vouched for: it runs without syncs and lost power. Believe it, or it would lag for ever.
    const hasForgotten = rejectedIndex === this.matchIndex && searchIndex < this.matchIndex;
    if (hasForgotten) {
      this.matchIndex = searchIndex;
      this.becomeProbe();
      return true;
    }
    if (rejectedIndex <= this.matchIndex) return false;
    if (this.state === "replicate") {
      this.lost();
      return true;
    }
    if (this.state === "snapshot" || rejectedIndex !== this.nextIndex - 1) return false;
    this.nextIndex = Math.max(this.matchIndex + 1, Math.min(rejectedIndex, searchIndex + 1));
    this.#inflightCount = 0;
    return true;
  }

  /** The follower says whether it is full; true if it has room again, and entries that it refused may be sent anew. */
  noteRoom(full: boolean): boolean {
    const hasRoomAgain = this.full && !full;
    this.full = full;
    if (hasRoomAgain) {
      this.lost();
    } else if (full && this.state === "replicate") {
      this.state = "probe";
      this.nextIndex = this.matchIndex + 1;
    }
    return hasRoomAgain;
  }

  /** Whether entries have been out for `resendAfterMs`, or longer after earlier resends, and nothing came of it. */
  isOverdue(nowMs: number, resendAfterMs: number): boolean {
    return this.#inflightCount > 0 && nowMs - this.#waitingSinceMs >= resendAfterMs * this.#resendFactor;
  }

  /** Entries are overdue and will be sent again. If the follower answers heartbeats, its link or disk is probably slow. */
  timedOut(): void {
    const isSlow = this.heardMs > this.#waitingSinceMs && !this.full;
    const factor = isSlow ? Math.min(resendFactorMax, 2 * this.#resendFactor) : 1;
    this.lost();
    this.#resendFactor = factor;
    this.#hasResent = true;
  }

  /** What was on its way counts as lost: starts again right behind what is certain, or repeats its guess. */
  lost(): void {
    this.echoMs = Infinity;
    this.#resendFactor = 1;
    this.#window.reset();
    if (this.state !== "probe") this.becomeProbe();
    this.#inflightCount = 0;
  }

  becomeProbe(): void {
    this.state = "probe";
    this.nextIndex = this.matchIndex + 1;
    this.#inflightCount = 0;
  }

  becomeSnapshot(): void {
    this.state = "snapshot";
    this.#inflightCount = 0;
  }

  #growInflight(): void {
    const grownOf = (ring: Float64Array): Float64Array<ArrayBuffer> => {
      const grown = new Float64Array(ring.length * 2);
      for (let at = 0; at < this.#inflightCount; at++)
        grown[at] = ring[(this.#inflightStart + at) % ring.length] ?? 0;
      return grown;
    };
    this.#inflight = grownOf(this.#inflight);
    this.#sentMs = grownOf(this.#sentMs);
    this.#inflightStart = 0;
  }
}
