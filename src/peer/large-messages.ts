// Tracks large AppendEntries messages in flight. A retry while such a message is still being written, or stored by the receiver,
// would only send it twice, because a link loses no message.

import type { Clock } from "../base/clock.ts";
import type { AppendEntries, AppendEntriesResponse, LogIndex, NodeId, Term } from "../raft/types.ts";
import type { Link } from "./link.ts";

/** Entries of this size are not sent again over the same link before they are answered or a slow node could have stored them. */
const largeMessageBytes = 64 * 1024;
const slowBytesPerMs = 50_000;
/** A link of 1 Mbit/s. */
const thinBytesPerMs = 125;
/** The wait for such a link is limited, because the answer may have been lost. That is less likely once a repetition has no answer either. */
const thinWaitMsMax = { first: 2000, repeated: 16_000 } as const;

interface LargeMessage {
  readonly link: Link;
  readonly term: Term;
  readonly prevLogIndex: LogIndex;
  readonly lastEntryIndex: LogIndex;
  readonly isRepeated: boolean;
  /** When it may be sent again. */
  readonly dueMs: number;
}

export class LargeMessages {
  readonly #clock: Clock;
  /** The unanswered messages to each node, as one. */
  readonly #newest = new Map<NodeId, LargeMessage>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `message` was sent on `link`, and has `sizeBytes`. */
  sent(link: Link, { to, term, prevLogIndex, lastEntryIndex }: AppendEntries, sizeBytes: number): void {
    if (sizeBytes < largeMessageBytes) return;
    const nowMs = this.#clock.monotonicMs();
    const earlier = this.#newest.get(to);
    const isUnanswered = earlier?.link === link && earlier.term === term;
    const follows = isUnanswered && earlier.lastEntryIndex <= prevLogIndex && nowMs < earlier.dueMs;
    const isRepeated = isUnanswered && (follows ? earlier.isRepeated : prevLogIndex < earlier.lastEntryIndex);
    const thinMs = Math.min(thinWaitMsMax[isRepeated ? "repeated" : "first"], sizeBytes / thinBytesPerMs);
    const waitMs = Math.max(sizeBytes / slowBytesPerMs, thinMs);
    this.#newest.set(to, {
      link,
      term,
      isRepeated,
      prevLogIndex: follows ? earlier.prevLogIndex : prevLogIndex,
      lastEntryIndex,
      dueMs: Math.max(nowMs + waitMs, follows ? earlier.dueMs : 0),
    });
  }

  /** Whether the first entry of the message is part of a large message in flight. */
  isUnderWay(link: Link, { to, term, prevLogIndex }: AppendEntries): boolean {
    const large = this.#newest.get(to);
    return (
      large !== undefined &&
      large.link === link &&
      large.term === term &&
      prevLogIndex >= large.prevLogIndex &&
      prevLogIndex < large.lastEntryIndex &&
      this.#clock.monotonicMs() < large.dueMs
    );
  }

  /** A rejected message may be resent at once. A busy node repeats its answer to an earlier message, which is ignored. */
  answered({ from, success, matchIndex, rejectedIndex, full }: AppendEntriesResponse): void {
    const large = this.#newest.get(from);
    if (large === undefined) return;
    const isAccepted = matchIndex >= large.lastEntryIndex;
    const isRefused = full || (!success && rejectedIndex >= large.prevLogIndex);
    if (isAccepted || isRefused) this.#newest.delete(from);
  }

  /** Allows all messages in flight to be sent again. */
  clear(): void {
    this.#newest.clear();
  }
}
