// The outgoing half of a client: where its replies go (to the buffer, or nowhere, as CLIENT REPLY says), what of them
// the socket has taken, and when too many are left unread.

import { asString, byteAt, ByteRange } from "../../base/byte-range.ts";
import type { ClientClass } from "../../config/option.ts";
import type { ReplyMode } from "../../engine/ports/client-port.ts";
import { noReply } from "../../resp/no-reply.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import { isUnavailable } from "../../resp/unavailability.ts";
import type { ClientLink } from "../../shard-state/client-address.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { ClientHost } from "./client-host.ts";
import { OutputLimit } from "./output-limit.ts";
import type { ClientSocket } from "./peer-connection.ts";
import type { Statistics } from "../metrics/statistics.ts";

/** Unsent replies above which a client's commands wait. Generous, because many clients send a whole pipeline before they read the first reply. */
const outputBytesMax = 64 * 1024 * 1024;
/** Where memory is short, they wait once it holds half as much as is left, and at least this. */
const outputBytesMin = 64 * 1024;
/** While memory is nearly full, such a client is closed, or it could keep writes refused for ever. */
const stalled = { bytesMin: 256 * 1024, msMin: 30_000 } as const;
/** What the buffers of 10,000 idle clients can take, twice. With less memory left, a client keeps no large one. */
const keptBuffersBytes = 320 * 1024 * 1024;

/** With less than so many margins left, no reply waits for later ones. */
const holdingMargins = 2;

/** While a reply passes through in parts, the leader is paused above so many unsent bytes. */
const partsBytesMax = stalled.bytesMin;

type OutputHost = Pick<ClientHost, "memoryBudget" | "outputLimits" | "statistics">;

/** Owned by one client; it sends nothing by itself. */
export class ClientOutput {
  readonly #socket: ClientSocket;
  readonly #statistics: Statistics;
  readonly #buffer = new ReplyBuffer(Infinity);
  readonly #limit: OutputLimit;
  readonly #memory: MemoryBudget;
  /** Where replies go now. */
  reply: Reply = this.#buffer;
  /** Called when an error says that the cluster could not execute a command, or does not know whether it has. */
  unavailable: (error: string) => void = () => undefined;
  /** Gives the error that the client gets in the place of another one. Null: it gets no further replies. */
  shownError = (text: string): string | null => text;
  /** The replies that wait in the client's queue for an earlier one. */
  keptBytes = 0;
  /** The socket has not taken all that it was last offered. */
  isBackedUp = false;
  /** It may hold the large reply of a write, whose elements are nowhere else any more. */
  holdsWriteReply = false;
  /** Set while a reply is written in parts: the messages that wait for its end, and what is called after each flush. */
  #parts: { readonly messages: ReplyBuffer; readonly flushed: () => void } | null = null;
  #aside: ReplyBuffer | null = null;
  #mode: ReplyMode = "on";
  #errorsCounted = 0;
  #peakBytes = 0;
  #dropped = false;
  /** How much of the buffer is older than the reply that is written next. */
  #earlierBytes = 0;

  constructor(
    socket: ClientSocket,
    { memoryBudget, outputLimits, statistics }: OutputHost,
    link: ClientLink,
  ) {
    this.#memory = memoryBudget;
    this.#socket = socket;
    this.#statistics = statistics;
    this.#limit = new OutputLimit(outputLimits);
    this.#buffer.link = link;
    this.#buffer.shownError = (text) => this.#show(text);
  }

  get mode(): ReplyMode {
    return this.#mode;
  }

  set mode(mode: ReplyMode) {
    this.#mode = mode;
    // What is to be skipped next comes after this command, and after all others of a transaction that it is in.
    const isHeard = mode === "on" || mode === "skip-next";
    this.reply = isHeard && !this.#dropped ? this.#buffer : noReply;
  }

  /** The next command has been read: a SKIP before it is about this one. */
  beginCommand(): void {
    if (this.#mode === "skip-next") this.mode = "skip";
    else if (this.#mode === "off-after-skip") this.mode = "off";
  }

  /** Where messages go: those that CLIENT REPLY does not hold back. */
  get messages(): Reply {
    return this.#dropped ? noReply : this.#buffer;
  }

  /** Takes a reply that is not the next in order, until `takeAll` is called on it. */
  get aside(): ReplyBuffer {
    const aside = (this.#aside ??= new ReplyBuffer());
    aside.protocol = this.#buffer.protocol;
    aside.link = this.#buffer.link;
    return aside;
  }

  get protocol(): 2 | 3 {
    return this.#buffer.protocol;
  }

  set protocol(protocol: 2 | 3) {
    this.#buffer.protocol = protocol;
  }

  get sizeBytes(): number {
    return this.#buffer.sizeBytes;
  }

  /** The buffer that replies are written into, and the most that a flush has found waiting. */
  get buffer(): { readonly bytes: number; readonly peakBytes: number } {
    return { bytes: this.#buffer.capacityBytes, peakBytes: this.#peakBytes };
  }

  /** So much is unsent that the client's commands must wait. */
  get isFull(): boolean {
    const { sizeBytes } = this.#buffer;
    return this.#isTooMuch(sizeBytes) || (this.#parts !== null && sizeBytes > partsBytesMax);
  }

  /** Enough memory is left to keep replies that could be sent. `isFull` limits each client, but not their sum. */
  get mayHoldReplies(): boolean {
    return this.#memory.spareBytes > holdingMargins * this.#memory.marginBytes;
  }

  /** The last reply in the buffer is incomplete. */
  get isWithinReply(): boolean {
    return this.#parts !== null;
  }

  /** Of the messages that wait for the end of that reply. */
  get heldMessageBytes(): number {
    return this.#parts?.messages.sizeBytes ?? 0;
  }

  /** `appendPart` gets the parts of a write's reply from now on. Does nothing if that has begun. */
  beginParts(flushed: () => void): void {
    this.#parts ??= { messages: new ReplyBuffer(Infinity), flushed };
    this.holdsWriteReply = true;
  }

  endParts(): void {
    const messages = this.#parts?.messages;
    this.#parts = null;
    if (messages === undefined || this.#dropped) return;
    this.#earlierBytes += messages.sizeBytes;
    this.#buffer.appendBuffer(messages);
  }

  /** Takes over the large reply in `other` without a copy, and leaves that empty. */
  appendWhole(other: ReplyBuffer): void {
    const whole = other.detach();
    if (this.reply === this.#buffer) this.#buffer.appendBuffer(whole);
  }

  /** The same for `keptBytes`. */
  get keepsTooMuch(): boolean {
    return this.#isTooMuch(this.keptBytes);
  }

  #isTooMuch(bytes: number): boolean {
    return bytes > outputBytesMin && bytes > Math.min(outputBytesMax, this.#memory.spareBytes / 2);
  }

  /** As `appendEncoded`, for a part of a reply: it has been counted where it was made. */
  appendPart(encoded: Uint8Array | ByteRange): void {
    if (this.reply === this.#buffer) this.#buffer.appendCopy(rangeOf(encoded));
  }

  /** Adds a reply that is encoded already; true when it is an error. */
  appendEncoded(encoded: Uint8Array | ByteRange): boolean {
    const range = rangeOf(encoded);
    if (range.length === 0 || byteAt(range, 0) !== errorMark) {
      this.appendPart(range);
      return false;
    }
    const text = textOf(range);
    const shown = this.#show(text);
    if (shown === text) this.appendPart(range);
    else if (shown !== null) this.appendPart(Buffer.from(`-${shown}\r\n`, "latin1"));
    this.#countError(shown ?? text);
    return true;
  }

  #show(text: string): string | null {
    const shown = this.shownError(text);
    if (shown !== text && isUnavailable(text)) this.unavailable(text);
    if (shown === null) this.drop();
    return shown;
  }

  /** Adds a message that is encoded already; its bytes must not change. */
  appendMessage(encoded: Uint8Array): void {
    if (this.#dropped) return;
    if (this.#parts !== null) return this.#parts.messages.appendRaw(encoded);
    this.#buffer.appendRaw(encoded);
    this.#earlierBytes += encoded.length;
  }

  /** What `takeReplyBytes` would return. */
  get newBytes(): number {
    return this.#buffer.sizeBytes - this.#earlierBytes;
  }

  /** The size of what was written since the last call or flush, without messages that came encoded. */
  takeReplyBytes(): number {
    const bytes = this.newBytes;
    this.#earlierBytes += bytes;
    return bytes;
  }

  /** Counts the errors written since the last call; true when there are some. */
  countErrors(): boolean {
    const count = this.#buffer.errorCount;
    if (count === this.#errorsCounted) return false;
    this.#errorsCounted = count;
    this.#countError(this.#buffer.lastError);
    return true;
  }

  /** Sends what the socket takes; true when nothing is left. */
  flush(): boolean {
    const { sizeBytes } = this.#buffer;
    if (sizeBytes === 0) return true;
    if (sizeBytes > this.#peakBytes) this.#peakBytes = sizeBytes;
    this.#statistics.writesProcessed++;
    const sent = this.#buffer.flushTo(this.#write);
    this.isBackedUp = !sent;
    this.#earlierBytes = this.#buffer.sizeBytes;
    if (sent) this.#limit.clear();
    if (sent && this.#memory.spareBytes < keptBuffersBytes) this.#buffer.freeIfEmpty();
    if (this.#parts !== null) this.#parts.flushed();
    else if (sent && this.keptBytes === 0) this.holdsWriteReply = false;
    return sent;
  }

  /** As `ReplyBuffer.peek`. */
  peek(skippedBytes: number, visit: (chunk: Buffer) => void): void {
    this.#buffer.peek(skippedBytes, visit);
  }

  /** Whether the client has left too many replies unread for too long. It last sent or took bytes at `activeAtMs`. */
  isOverLimit(clientClass: ClientClass, nowMs: number, activeAtMs: number): boolean {
    const { sizeBytes } = this.#buffer;
    const isStalled = sizeBytes >= stalled.bytesMin && nowMs - activeAtMs >= stalled.msMin;
    // The leader holds the rest of an incomplete reply, and may be short of memory itself.
    if (isStalled && (this.isWithinReply || this.#memory.spareBytes < this.#memory.marginBytes)) return true;
    return this.#limit.isExceeded(clientClass, sizeBytes + this.heldMessageBytes, nowMs);
  }

  /** Replies go nowhere from now on. */
  drop(): void {
    this.#dropped = true;
    this.reply = noReply;
  }

  /** Forgets the unsent replies. */
  discard(): void {
    this.#buffer.clear();
    this.#parts = null;
  }

  #countError(text: string): void {
    this.#statistics.commands.countError(text);
    if (isUnavailable(text)) this.unavailable(text);
  }

  readonly #write = (chunk: Uint8Array): number => {
    const taken = this.#socket.write(chunk);
    if (taken > 0) this.#statistics.netOutputBytes += taken;
    return taken;
  };
}

const errorMark = 0x2d;
const errorBytesMax = 400;

/** The beginning of the text of an encoded error reply. */
function textOf({ bytes, from, length }: ByteRange): string {
  return asString(new ByteRange().set(bytes, from + 1, Math.min(length, errorBytesMax) - 1)).split(
    "\r",
    1,
  )[0]!;
}

function rangeOf(encoded: Uint8Array | ByteRange): ByteRange {
  return encoded instanceof ByteRange ? encoded : new ByteRange().set(encoded, 0, encoded.length);
}
