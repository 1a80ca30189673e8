// Writes AppendEntries messages to bulk links. A link loses no message, so a retry leaves out large entries that the same link has carried
// before: copies would only fill a slow link. If the receiver has dropped them, it rejects the retry, and the next one has them again.

import type { AppendEntries, AppendEntriesResponse, LogIndex, NodeId, Term } from "../raft/types.ts";
import { framePrefixBytes, frameType } from "./frame.ts";
import { headerBytesMax } from "./header-codec.ts";
import type { Link } from "./link.ts";
import { encodeMessage } from "./message-codec.ts";
import type { LinkEnvironment } from "./transport-options.ts";

export interface EntrySource {
  /**
   * The bytes of the entries `[from, to]`, views that stay as they are until `Transport.dropQueuedEntries` is called; null when
   * the log no longer holds them.
   */
  recordsOf(from: LogIndex, to: LogIndex): readonly Uint8Array[] | null;
  /** Null when the log no longer holds the entry. */
  termAt(index: LogIndex): Term | null;
}

/** The entries `(prevLogIndex, lastEntryIndex]`, which a link has carried without a gap. They begin with a large message. */
interface SentRange {
  readonly link: Link;
  readonly term: Term;
  readonly prevLogIndex: LogIndex;
  lastEntryIndex: LogIndex;
}

const largeMessageBytes = 64 * 1024;

export class EntrySender {
  readonly #environment: LinkEnvironment;
  readonly #source: EntrySource;
  /** By the receiver, until it has answered. */
  readonly #ranges = new Map<NodeId, SentRange>();

  constructor(environment: LinkEnvironment, source: EntrySource) {
    this.#environment = environment;
    this.#source = source;
  }

  /** False if the message is dropped. */
  send(link: Link, message: AppendEntries): boolean {
    const { to, term, lastEntryIndex } = message;
    const range = this.#rangeContinuedBy(link, message);
    const prevLogIndex = Math.min(range?.lastEntryIndex ?? message.prevLogIndex, lastEntryIndex);
    const rest = prevLogIndex === message.prevLogIndex ? message : this.#after(prevLogIndex, message);
    const sizeBytes = rest === null ? 0 : this.#write(link, rest);
    if (sizeBytes === 0) return false;
    if (range !== null) range.lastEntryIndex = Math.max(range.lastEntryIndex, lastEntryIndex);
    else if (sizeBytes >= largeMessageBytes)
      this.#ranges.set(to, { link, term, prevLogIndex, lastEntryIndex });
    return true;
  }

  /** A busy node repeats its answer to an earlier message, which is ignored. */
  answered({ from, success, matchIndex, rejectedIndex, full }: AppendEntriesResponse): void {
    const range = this.#ranges.get(from);
    if (range === undefined) return;
    const isAccepted = matchIndex >= range.lastEntryIndex;
    const isRefused = full || (!success && rejectedIndex >= range.prevLogIndex);
    if (isAccepted || isRefused) this.#ranges.delete(from);
  }

  /** Allows all entries in flight to be sent again. */
  clear(): void {
    this.#ranges.clear();
  }

  #rangeContinuedBy(link: Link, { to, term, prevLogIndex }: AppendEntries): SentRange | null {
    const range = this.#ranges.get(to);
    if (range?.link !== link || range.term !== term) return null;
    return prevLogIndex >= range.prevLogIndex && prevLogIndex <= range.lastEntryIndex ? range : null;
  }

  #after(prevLogIndex: LogIndex, message: AppendEntries): AppendEntries | null {
    const prevLogTerm = this.#source.termAt(prevLogIndex);
    return prevLogTerm === null ? null : { ...message, prevLogIndex, prevLogTerm };
  }

  /** Returns the most that the frame takes in bytes, or 0 if it is not sent. */
  #write(link: Link, message: AppendEntries): number {
    const { bulkQueueBytesMax, frameBytesMax } = this.#environment.options;
    const { lastEntryIndex, prevLogIndex } = message;
    // Before the entries are read, as that verifies them.
    if (link.queuedBytes >= bulkQueueBytesMax) return 0;
    const records =
      lastEntryIndex > prevLogIndex ? this.#source.recordsOf(prevLogIndex + 1, lastEntryIndex) : [];
    if (records === null) return 0;
    let sizeBytes = framePrefixBytes + headerBytesMax;
    for (const piece of records) sizeBytes += piece.length;
    if (sizeBytes > frameBytesMax) {
      this.#environment.logger.warning(
        `Entries of ${sizeBytes} bytes are too large to send to node ${message.to}`,
      );
      return 0;
    }
    if (link.queuedBytes > 0 && link.queuedBytes + sizeBytes > bulkQueueBytesMax) return 0;
    link.send(frameType.appendEntries, encodeMessage(message), records);
    return sizeBytes;
  }
}
