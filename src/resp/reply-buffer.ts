// The replies of one client, encoded as RESP2 or RESP3 and waiting to be sent. No socket here: `flushTo` offers the bytes
// to a function that may take any part of them, and what it did not take stays, in order.
//
//   queue: [sealed chunk][a big bulk's own chunk][sealed chunk] …   then the open buffer: [sent | pending | room]
//
// Replies are written into the open buffer, which doubles up to 64 kB; when it is full it is sealed (moved to the queue)
// and another one begins. A bulk of 64 kB or more gets a chunk of its own, so its bytes are copied once. A client with
// nothing to send holds 16 kB at most, and nothing at all before its first reply. Sealed chunks and the open buffer may
// be parts of the same memory; it is written again only when everything in it has gone out. A text of 1 MB and more waits as it is,
// and is encoded piece by piece as it leaves: 512 MB at once take a second, and their memory again.
//
// Measured on the project's machine (2 shared cores), flushed every 16 replies: +OK 11 ns (91 M/s), an integer of 5 digits
// 24-36 ns, a bulk of 128 bytes 43-53 ns (2.6-3.1 GB/s); flushed one by one 47 ns and 78 ns.
// Up to 16 chars a loop over the chars beats latin1Write (14 ns against 16 ns; 4 chars 5 ns against 18 ns), beyond them
// latin1Write wins (32 chars: 18 ns against 48 ns).

import { decimalDigits } from "../base/numbers/decimal-digits.ts";
import { assert } from "../base/assert.ts";
import { type ByteRange, writeBytes } from "../base/byte-range.ts";
import { bufferOf, bytesOf } from "../base/byte-strings.ts";
import { recordGarbage } from "../base/command-garbage.ts";
import { freeBytes } from "../base/free-bytes.ts";
import { lastingCopyOf, newLastingBytes } from "../base/lasting-bytes.ts";
import { formatDouble } from "../base/numbers/format-double.ts";
import type { Reply } from "./reply.ts";
import { workErrors } from "./work-errors.ts";
import { ReplyGuard } from "./reply-guard.ts";

/** The open buffer's largest size, and the length from which a bulk gets a chunk of its own. */
const chunkBytes = 64 * 1024;
const firstBufferBytes = 512;
/** A larger buffer is given back when everything has been sent. */
const keptBufferBytes = 16 * 1024;
/** Longer strings are written by latin1Write. */
const loopCharsMax = 16;
/** Longer slices of bytes are copied by `Buffer.copy`, which takes 21 ns for any length; a loop takes 1 ns a byte. */
const loopBytesMax = 20;
/** The longest header: a type byte, 19 digits and a sign, CR LF; also the longest integer reply. */
const headerBytesMax = 24;

/** A longer text waits as it is; also the length of the pieces in which it leaves. */
const pieceBytes = 1024 * 1024;

/** Such a text is mostly a stored value, and then takes no memory. It is charged enough to have the memory measured. */
const textChargeBytesMax = 8 * pieceBytes;

/** A handler continues, and allocates, after its reply has exceeded the limit. */
const garbagePerDroppedByte = 4;
/** The most that `takeAll` can return: the size of the largest buffer. */
const takenBytesMax = 2 ** 32 - 1;

const emptyBuffer = Buffer.alloc(0);
/** The piece that is leaving, of whichever reply. */
let pieceBuffer = emptyBuffer;

const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const zero = 0x30;
const minus = 0x2d;
const typeSimple = 0x2b; // +
const typeError = 0x2d; // -
const typeInteger = 0x3a; // :
const typeBulk = 0x24; // $
const typeArray = 0x2a; // *
const typeMap = 0x25; // %
const typeSet = 0x7e; // ~
const typePush = 0x3e; // >
const typeDouble = 0x2c; // ,
const typeBigNumber = 0x28; // (

export class ReplyBuffer implements Reply {
  /** May change between replies (HELLO, RESET); what is encoded stays as it is. */
  protocol: 2 | 3 = 2;
  link: Reply["link"] = undefined;
  /** Errors ever written, and the text of the latest; for statistics. */
  errorCount = 0;
  lastError = "";
  /** Gives the error that the client gets in the place of another one, or null for no reply. */
  shownError: ((text: string) => string | null) | null = null;

  #open: Buffer = emptyBuffer;
  /** Pending bytes of the open buffer are `[#from, #to)`. */
  #from = 0;
  #to = 0;
  #queue: (Uint8Array | string)[] = [];
  #queueHead = 0;
  isUnheard = false;
  /** How much of the queue's first chunk has been sent. */
  #headSent = 0;
  #queuedBytes = 0;
  readonly #bytesMax: number;
  #isTooLarge = false;
  readonly guard: ReplyGuard;
  #isDiscarding = false;

  /**
   * A reply of more than `bytesMax` is dropped, and `takeAll` returns an error in its place. Whoever uses `flushTo` passes Infinity. A large reply
   * is copied `copyCount` times on its way from here; `takeAll` is one copy.
   */
  constructor(bytesMax = takenBytesMax, copyCount: number = bytesMax === Infinity ? 0 : 1) {
    this.guard = new ReplyGuard(this, copyCount);
    this.#bytesMax = bytesMax;
  }

  /** How many bytes wait to be sent; for client-output-buffer-limit. */
  get sizeBytes(): number {
    return this.#queuedBytes + this.#to - this.#from;
  }

  /** What is pending has exceeded `bytesMax`, and is dropped. */
  get isTooLarge(): boolean {
    return this.#isTooLarge;
  }

  /** Size of the open buffer, used or not. */
  get capacityBytes(): number {
    return this.#open.length;
  }

  ok(): void {
    this.#text("+OK\r\n");
  }

  simple(text: string): void {
    this.#line(typeSimple, text);
  }

  error(given: string): void {
    if (this.#isDiscarding) return;
    const text = this.shownError === null ? given : this.shownError(given);
    if (text === null) return;
    // Mostly there is nothing to replace, and then replacing would only cost a copy.
    const safe = text.includes("\r") || text.includes("\n") ? withoutLineEnds(text) : text;
    this.#line(typeError, safe);
    this.errorCount++;
    this.lastError = safe;
  }

  integer(value: number | bigint): void {
    if (typeof value === "bigint") {
      this.#line(typeInteger, value.toString());
      return;
    }
    assert(Number.isSafeInteger(value), "a safe integer");
    this.#header(typeInteger, value);
  }

  bulk(value: string): void {
    const length = value.length;
    if (length >= chunkBytes) {
      this.#bigBulk(`$${length}\r\n`, value);
      return;
    }
    this.#header(typeBulk, length);
    this.#reserve(length + 2);
    this.#write(value);
    this.#endLine();
  }

  bulkSlice(bytes: Buffer, from: number, to: number): void {
    const length = to - from;
    if (length >= pieceBytes) {
      if (this.#admits(length)) this.bulk(bytes.latin1Slice(from, to));
      return;
    }
    // In one buffer, so that one write sends all of it.
    this.#reserve(headerBytesMax + length + 2);
    this.#header(typeBulk, length);
    const open = this.#open;
    let at = this.#to;
    if (length > loopBytesMax) {
      bytes.copy(open, at, from, to);
      at += length;
    } else {
      for (let index = from; index < to; index++) open[at++] = bytes[index]!;
    }
    this.#to = at;
    this.#endLine();
  }

  nil(): void {
    this.#text(this.protocol === 3 ? "_\r\n" : "$-1\r\n");
  }

  nilArray(): void {
    this.#text(this.protocol === 3 ? "_\r\n" : "*-1\r\n");
  }

  array(length: number): void {
    this.#header(typeArray, length);
  }

  map(pairs: number): void {
    if (this.protocol === 3) this.#header(typeMap, pairs);
    else this.#header(typeArray, pairs * 2);
  }

  set(length: number): void {
    this.#header(this.protocol === 3 ? typeSet : typeArray, length);
  }

  push(length: number): void {
    this.#header(this.protocol === 3 ? typePush : typeArray, length);
  }

  double(value: number): void {
    this.doubleText(formatDouble(value));
  }

  doubleText(digits: string): void {
    if (this.protocol === 3) this.#line(typeDouble, digits);
    else this.bulk(digits);
  }

  boolean(value: boolean): void {
    if (this.protocol === 3) this.#text(value ? "#t\r\n" : "#f\r\n");
    else this.#text(value ? ":1\r\n" : ":0\r\n");
  }

  bigNumber(digits: string): void {
    if (this.protocol === 3) this.#line(typeBigNumber, digits);
    else this.bulk(digits);
  }

  verbatim(format: string, text: string): void {
    if (this.protocol === 2) {
      this.bulk(text);
      return;
    }
    assert(format.length === 3, "a verbatim format of three letters");
    const head = `=${text.length + 4}\r\n${format}:`;
    if (text.length >= chunkBytes) {
      this.#bigBulk(head, text);
      return;
    }
    this.#text(head);
    this.#reserve(text.length + 2);
    this.#write(text);
    this.#endLine();
  }

  /** Nothing may have been sent since `sizeBytes` was read. */
  truncate(sizeBytes: number, errorCount: number = this.errorCount): void {
    this.errorCount = errorCount;
    const openBytes = Math.min(this.#to - this.#from, Math.max(0, this.sizeBytes - sizeBytes));
    this.#to -= openBytes;
    while (this.#queuedBytes > sizeBytes) {
      const last = this.#queue.pop()!;
      const keptBytes = last.length - (this.#queuedBytes - sizeBytes);
      this.#queuedBytes -= last.length - Math.max(0, keptBytes);
      if (keptBytes > 0)
        this.#queue.push(typeof last === "string" ? last.slice(0, keptBytes) : last.subarray(0, keptBytes));
    }
  }

  /** For the guard. */
  discardFrom(sizeBytes: number): void {
    this.truncate(sizeBytes);
    this.#seal();
    this.#isDiscarding = true;
  }

  resume(): void {
    this.#to = this.#from;
    this.#isDiscarding = false;
  }

  /** Appends a reply that is encoded already. 64 kB or more are not copied: then `bytes` must not change until sent. */
  appendRaw(bytes: Uint8Array): void {
    if (bytes.length >= chunkBytes) {
      this.#seal();
      this.#enqueue(bytes);
      return;
    }
    this.#reserve(bytes.length);
    this.#open.set(bytes, this.#to);
    this.#to += bytes.length;
  }

  /** Takes over what `other` holds, without copying its large parts. Nothing of `other` may have been sent, and it is not used again. */
  appendBuffer(other: ReplyBuffer): void {
    if (other.#isTooLarge) return this.error(workErrors.replyTooLarge);
    if (other.#queue.length > 0) {
      this.#seal();
      other.#seal();
    }
    for (const chunk of other.#queue) this.#enqueue(chunk);
    this.appendRaw(other.#open.subarray(other.#from, other.#to));
  }

  /** As `appendRaw`, for bytes that are always copied. */
  appendCopy(encoded: ByteRange): void {
    const { bytes, from, length } = encoded;
    if (length >= chunkBytes) return this.appendRaw(lastingCopyOf(bytes.subarray(from, from + length)));
    this.#reserve(length);
    writeBytes(this.#open, this.#to, encoded);
    this.#to += length;
  }

  /**
   * Offers the pending bytes to `write`, chunk by chunk, until it does not take a whole one. `write` returns how many bytes
   * it took (or copied): 0 or less is none. True when everything has gone out. The chunk is only lent for the call.
   */
  flushTo(write: (chunk: Uint8Array) => number): boolean {
    for (;;) {
      const head = this.#queue[this.#queueHead];
      if (head === undefined) break;
      const part = this.#nextPart(head);
      const taken = Math.max(0, write(part));
      this.#queuedBytes -= taken;
      this.#headSent += taken;
      if (taken < part.length) return false;
      if (this.#headSent < head.length) continue;
      this.#headSent = 0;
      this.#queueHead++;
      this.#trimQueue();
    }
    if (this.#to > this.#from) {
      const part = this.#open.subarray(this.#from, this.#to);
      const taken = Math.max(0, write(part));
      this.#from += taken;
      if (taken < part.length) return false;
    }
    this.#from = 0;
    this.#to = 0;
    this.freeIfEmpty(keptBufferBytes);
    return true;
  }

  /** Frees an open buffer of more than `keptBytes`. Only right after everything has been flushed. */
  freeIfEmpty(keptBytes: number = 2 * firstBufferBytes): void {
    if (this.#open.length <= keptBytes) return;
    freeBytes(this.#open);
    this.#open = emptyBuffer;
  }

  /** What follows the part of `head` that has been sent. */
  #nextPart(head: Uint8Array | string): Uint8Array {
    const from = this.#headSent;
    if (typeof head !== "string") return from === 0 ? head : head.subarray(from);
    if (pieceBuffer === emptyBuffer) pieceBuffer = Buffer.allocUnsafeSlow(pieceBytes);
    const piece = head.slice(from, from + pieceBytes);
    pieceBuffer.latin1Write(piece, 0, piece.length);
    return pieceBuffer.subarray(0, piece.length);
  }

  /** Shows the pending bytes after the first `skippedBytes`, and leaves them pending. Each chunk is only lent for the call. */
  peek(skippedBytes: number, visit: (chunk: Buffer) => void): void {
    if (skippedBytes >= this.sizeBytes) return;
    let from = this.#headSent + skippedBytes;
    for (let at = this.#queueHead; at < this.#queue.length; at++) {
      const chunk = this.#queue[at]!;
      if (typeof chunk === "string") peekText(chunk, from, visit);
      else if (from < chunk.length) visit(bufferOf(chunk).subarray(from));
      from = Math.max(0, from - chunk.length);
    }
    if (this.#from + from < this.#to) visit(this.#open.subarray(this.#from + from, this.#to));
  }

  /** Takes all pending bytes away, in one buffer that the caller may keep, but must not change or free. */
  takeAll(): Uint8Array {
    if (this.#isTooLarge || this.sizeBytes > this.#bytesMax) {
      this.#dropPending();
      this.#isTooLarge = false;
      this.error(workErrors.replyTooLarge);
    }
    const all = newLastingBytes(this.sizeBytes);
    let at = 0;
    this.flushTo((chunk) => {
      all.set(chunk, at);
      at += chunk.length;
      // So that a large reply does not take its memory twice.
      if (all.length > pieceBytes) recordGarbage(chunk.length);
      return chunk.length;
    });
    return all;
  }

  /** As `takeAll`, into a range that is valid until the next reply is written. A short reply is not copied. */
  takeAllAs(range: ByteRange): void {
    if (
      this.#queuedBytes === 0 &&
      !this.#isTooLarge &&
      this.#open.length <= Math.min(keptBufferBytes, this.#bytesMax)
    ) {
      range.set(this.#open, this.#from, this.#to - this.#from);
      this.#from = this.#to = 0;
      return;
    }
    const all = this.takeAll();
    range.set(all, 0, all.length);
  }

  /** A type byte, an integer and the line's end; `value` must be a safe integer. */
  #header(type: number, value: number): void {
    this.#reserve(headerBytesMax);
    const open = this.#open;
    let at = this.#to;
    open[at++] = type;
    if (value >= 0 && value < 10) {
      open[at++] = zero + value;
    } else {
      let rest = value;
      if (rest < 0) {
        open[at++] = minus;
        rest = -rest;
      }
      let digitAt = at + decimalDigits(rest);
      at = digitAt;
      // Above 2^31 the quotient needs Math.floor on a float; below, an integer division does.
      while (rest > 0x7fff_ffff) {
        const quotient = Math.floor(rest / 10);
        open[--digitAt] = zero + (rest - quotient * 10);
        rest = quotient;
      }
      let small = rest | 0;
      do {
        const quotient = (small / 10) | 0;
        open[--digitAt] = zero + (small - quotient * 10);
        small = quotient;
      } while (small > 0);
    }
    open[at++] = carriageReturn;
    open[at++] = lineFeed;
    this.#to = at;
  }

  #line(type: number, text: string): void {
    this.#reserve(text.length + 3);
    this.#open[this.#to++] = type;
    this.#write(text);
    this.#endLine();
  }

  /** Writes a few chars, with room made for them. */
  #text(text: string): void {
    this.#reserve(text.length);
    this.#write(text);
  }

  /** Room has been made by the caller. */
  #write(text: string): void {
    const length = text.length;
    if (length > loopCharsMax) {
      this.#open.latin1Write(text, this.#to, length);
      this.#to += length;
      return;
    }
    const open = this.#open;
    let at = this.#to;
    for (let index = 0; index < length; index++) open[at++] = text.charCodeAt(index);
    this.#to = at;
  }

  #endLine(): void {
    this.#open[this.#to++] = carriageReturn;
    this.#open[this.#to++] = lineFeed;
  }

  #bigBulk(head: string, value: string): void {
    if (!this.#admits(Math.min(value.length, textChargeBytesMax))) return;
    if (value.length >= pieceBytes) {
      this.#text(head);
      this.#seal();
      this.#enqueue(value);
      return this.#text("\r\n");
    }
    this.#seal();
    const chunk = Buffer.allocUnsafeSlow(head.length + value.length + 2);
    chunk.latin1Write(head, 0, head.length);
    chunk.latin1Write(value, head.length, value.length);
    chunk[chunk.length - 2] = carriageReturn;
    chunk[chunk.length - 1] = lineFeed;
    this.#enqueue(chunk);
  }

  /** Makes room for `bytes` more in the open buffer. */
  #reserve(bytes: number): void {
    if (this.#to + bytes > this.#open.length) this.#grow(bytes);
  }

  #grow(bytes: number): void {
    const pending = this.#to - this.#from;
    // A half full buffer is sealed too when its beginning has been sent: copying it for every few bytes would cost more.
    if (pending + bytes > chunkBytes || (this.#from > 0 && pending > chunkBytes / 2)) {
      // The bytes of a dropped reply overwrite each other.
      if (!this.#admits(Math.max(chunkBytes, bytes)) && this.#from + bytes <= this.#open.length) {
        this.#to = this.#from;
        return;
      }
      this.#seal();
      this.#open = Buffer.allocUnsafeSlow(Math.max(chunkBytes, bytes));
      this.#from = 0;
      this.#to = 0;
      return;
    }
    let size = Math.max(firstBufferBytes, this.#open.length);
    while (size < pending + bytes) size *= 2;
    const grown = Buffer.allocUnsafeSlow(size);
    this.#open.copy(grown, 0, this.#from, this.#to);
    this.#open = grown;
    this.#from = 0;
    this.#to = pending;
  }

  #admits(bytes: number): boolean {
    if (!this.#isTooLarge) return this.guard.admits(bytes);
    recordGarbage(garbagePerDroppedByte * chunkBytes);
    return false;
  }

  /** Moves what is pending in the open buffer to the queue; its room behind that stays open. */
  #seal(): void {
    if (this.#to > this.#from) this.#enqueue(this.#open.subarray(this.#from, this.#to));
    this.#from = this.#to;
  }

  #enqueue(chunk: Uint8Array | string): void {
    if (this.#isTooLarge || this.#isDiscarding) return;
    this.#queue.push(chunk);
    this.#queuedBytes += chunk.length;
    if (this.#queuedBytes <= this.#bytesMax) return;
    this.#dropPending();
    this.#isTooLarge = true;
  }

  /** Moves all that is pending to a new buffer, without copying or encoding its large parts. Nothing of it has been flushed. */
  detach(): ReplyBuffer {
    const detached = new ReplyBuffer(Infinity);
    detached.appendBuffer(this);
    this.clear();
    return detached;
  }

  /** Forgets all that is pending. */
  clear(): void {
    this.#dropPending();
    this.#isTooLarge = false;
    this.#open = emptyBuffer;
    this.#from = this.#to = 0;
  }

  /** An empty buffer for the reply that is being written here, which may not be wanted in the end. */
  static draftOf(reply: Reply): ReplyBuffer {
    const draft = new ReplyBuffer(takenBytesMax, reply.guard?.copyCount);
    draft.protocol = reply.protocol;
    draft.guard.beginWithin(reply.guard);
    return draft;
  }

  /** Ends a draft, and takes over its reply and its errors. */
  appendDraft(draft: ReplyBuffer): void {
    draft.guard.end();
    this.appendBuffer(draft);
    this.errorCount += draft.errorCount;
    if (draft.errorCount > 0) this.lastError = draft.lastError;
  }

  #dropPending(): void {
    this.#queue = [];
    this.#queueHead = 0;
    this.#headSent = 0;
    this.#queuedBytes = 0;
    this.#from = this.#to;
  }

  /** Lets go of sent chunks, so that taking one stays O(1) on average. */
  #trimQueue(): void {
    if (this.#queueHead === this.#queue.length) {
      this.#queue = [];
      this.#queueHead = 0;
    } else if (this.#queueHead >= 64 && this.#queueHead * 2 > this.#queue.length) {
      this.#queue.splice(0, this.#queueHead);
      this.#queueHead = 0;
    } else {
      this.#queue[this.#queueHead - 1] = emptyBuffer;
    }
  }
}

/** Not through `pieceBuffer`, which `flushTo` may have lent to the caller. */
function peekText(text: string, from: number, visit: (chunk: Buffer) => void): void {
  for (let at = from; at < text.length; at += chunkBytes) {
    const piece = bytesOf(text.slice(at, at + chunkBytes));
    visit(piece);
    freeBytes(piece);
  }
}

/** As Redis does it: those at the end are dropped, the others become spaces. */
function withoutLineEnds(text: string): string {
  return text.replace(/[\r\n]+$/, "").replace(/[\r\n]/g, " ");
}
