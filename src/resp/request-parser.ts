// Turns the bytes of a client into commands, as Redis 7 reads them: arrays of bulk strings, and inline commands (lines
// typed by a person). No socket here, and no knowledge of what a command means.
//
//   *<count> CR ?   then <count> times   $<length> CR ?  <length bytes> ? ?        (a byte that Redis never looks at is ?)
//   any other first byte: an inline command, up to LF (a CR before it is dropped)
//   but a connection that begins with the byte 22 begins with a TLS handshake
//
// An argument stays where it is, as a range of its chunk. One that the end of a chunk cuts is gathered into a string, or into a buffer
// of its own if it is long. That begins with the next chunk, so a connection that is not read any further holds one chunk, and no copy.
// But an incomplete command that is only a small part of its chunk is copied at once, so that the chunk can be freed.
//
// Limits and texts were compared with redis-server 7.0.15, see test/integration/clients/protocol-errors.oracle.test.ts. Where
// Redis' verdict depends on how its reads happened to be cut, ours is that of bytes arriving one by one.

import { ArgumentViews, type GivenArguments } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { freeBytes, freedBytesMin, SharedBytes } from "../base/free-bytes.ts";
import { parseInt64 } from "../base/numbers/parse-integer.ts";
import { splitArguments } from "../base/split-arguments.ts";
import { ByteInput, type LineRule, wholeBytesMax } from "./byte-input.ts";
import { errorFor } from "./errors.ts";

/** Limits that may change while connections are open: the parser looks at them again for every bulk. */
export interface RequestLimits {
  /** proto-max-bulk-len: the longest argument, in bytes. */
  maxBulkBytes: number;
}

/** Redis' bound on the arguments of one command (INT_MAX since 7.0); it only stops absurd headers, memory is for others. */
const argumentsMax = 0x7fff_ffff;
const unauthenticatedArgumentsMax = 10;
const unauthenticatedBulkBytesMax = 16_384;
/** No string of the runtime can be longer, whatever proto-max-bulk-len allows. */
const stringBytesMax = 0x7fff_ffff;
/** Inline commands and header lines. */
const lineBytesMax = 64 * 1024;

/** Longer numbers are left to the patient reading, and so is everything that is not a plain number. */
const plainDigitsMax = 9;

/** A cut argument of at least this length stays bytes: the keyspace would copy it from a string again. */
const gatheredBytesMin = 4096;

/** An incomplete command holds chunks of at most so many times its own size. */
const heldFactorMax = 2;

/** What an argument takes beside its bytes, for each copy of a command. */
const argumentOverheadBytes = 24;

/** Is returned in the place of a command that `drop` was called for. */
export const droppedCommand: readonly string[] = [""];

const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const dollar = 0x24;
const asterisk = 0x2a;
const zero = 0x30;
const handshake = 0x16;

const headerRule: LineRule = {
  terminator: carriageReturn,
  dropAfter: 1,
  bytesMax: lineBytesMax,
  zeroHides: true,
};
const inlineRule: LineRule = { terminator: lineFeed, dropAfter: 0, bytesMax: lineBytesMax, zeroHides: true };

/**
 * An incremental parser of one client's requests. `push` what was received, then call `next` until it gives null.
 *
 * A pushed chunk is not copied, and belongs to the parser from then on. A large one is freed when the parser has left it and the views of
 * its commands have been released.
 */
export class RequestParser {
  /** Without authentication Redis allows only small requests; may change between any two calls of `next`. */
  authenticated: boolean;

  readonly #limits: RequestLimits;
  #input = new ByteInput();
  #error: string | null = null;
  #beginsHandshake = false;
  #kind: "none" | "count" | "inline" | "arguments" = "none";
  /** The command that is being read. */
  #views: ArgumentViews | null = null;
  /** The chunk at hand, if it is large and views refer to it. */
  #shared: SharedBytes | null = null;
  #argsFilled = 0;
  #argsTotal = 0;
  /** Length of the argument whose header has been read; -1 between arguments. */
  #bulkBytes = -1;
  /** `readBytes` at the end of the last complete command. */
  #completeAt = 0;
  #isDropping = false;

  constructor(limits: RequestLimits, authenticated: boolean) {
    this.#limits = limits;
    this.authenticated = authenticated;
    this.#input.onLeft = (chunk) => this.#left(chunk);
  }

  /** The error to answer before closing the connection (`ERR Protocol error: …`), once `next` has come to it; else null. */
  get error(): string | null {
    return this.#error;
  }

  /** All bytes that have arrived and do not belong to a command that `next` has returned; for client-query-buffer-limit. */
  get bufferedBytes(): number {
    return this.#input.readBytes - this.#completeAt + this.#input.unreadBytes;
  }

  /** All bytes of the commands that `next` has returned. */
  get usedBytes(): number {
    return this.#completeAt;
  }

  /** The memory of the incomplete command that `next` has begun to read. */
  get arrivedBytes(): number {
    return this.#incompleteBytes(this.#input.unreadBytes);
  }

  /** The same with the rest of the argument at hand. */
  get expectedBytes(): number {
    return this.#incompleteBytes(Infinity);
  }

  #incompleteBytes(unreadBytesMax: number): number {
    if (this.#kind !== "arguments" || this.#isDropping) return 0;
    const { readBytes, tokenBytes } = this.#input;
    const unreadBytes = Math.min(unreadBytesMax, Math.max(0, this.#bulkBytes - tokenBytes));
    return readBytes - this.#completeAt + this.#argsFilled * argumentOverheadBytes + unreadBytes;
  }

  /** Frees the incomplete command, and keeps nothing of its rest. Only while `arrivedBytes` is above 0. */
  drop(): void {
    this.#isDropping = true;
    this.#views!.release();
    this.#views = null;
  }

  /** Forgets all input. The parser is of no further use. */
  discard(): void {
    this.#input = new ByteInput();
    this.#views = null;
    this.#kind = "none";
    this.#completeAt = 0;
  }

  push(chunk: Uint8Array): void {
    this.#input.push(chunk);
  }

  /** The next complete command, at least one argument; null when there is none, or an `error`. The caller releases views. */
  next(): GivenArguments | null {
    if (this.#error !== null) return null;
    for (;;) {
      if (this.#kind === "none" && !this.#begin()) return null;
      if (this.#kind === "count" && !this.#readCount()) return null;
      const args = this.#kind === "inline" ? this.#readInline() : this.#readArguments();
      if (args === null) return this.#leaveLargerChunks();
      this.#kind = "none";
      this.#completeAt = this.#input.readBytes;
      if (this.#argsTotal > 0) return args;
    }
  }

  /**
   * Takes the bytes behind the last command away, for a connection that goes on in another protocol. Only directly after
   * `next` has returned a command (asserted).
   */
  takeRest(): Uint8Array {
    assert(this.#kind === "none", "no command is half read");
    const rest = this.#input.takeUnread();
    this.#completeAt = this.#input.readBytes;
    return rest;
  }

  /** The client speaks TLS; `error` is set then, too, and `takeRest` gives all that has come. */
  get beginsHandshake(): boolean {
    return this.#beginsHandshake;
  }

  #begin(): boolean {
    const input = this.#input;
    if (!input.advance()) return false;
    const first = input.chunk[input.position];
    if (first === asterisk) this.#kind = "count";
    else if (first === handshake && this.#completeAt === 0) return this.#beginHandshake();
    else this.#kind = "inline";
    return true;
  }

  #beginHandshake(): false {
    this.#beginsHandshake = true;
    this.#fail("TLS on a port without it");
    return false;
  }

  #readInline(): string[] | null {
    const line = this.#input.readLine(inlineRule);
    if (line === null) return this.#input.lineTooLong ? this.#fail("too big inline request") : null;
    const text = line.charCodeAt(line.length - 1) === carriageReturn ? line.slice(0, -1) : line;
    const args = splitArguments(text) ?? this.#fail("unbalanced quotes in request");
    this.#argsTotal = args?.length ?? 0;
    return args;
  }

  /** Reads `*<count>` and makes room for the arguments; false when it is cut or wrong. */
  #readCount(): boolean {
    const input = this.#input;
    let count = this.#readPlainHeader();
    if (count < 0) {
      const line = input.readLine(headerRule);
      if (line === null) {
        if (input.lineTooLong) this.#fail("too big mbulk count string");
        return false;
      }
      const value = parseInt64(line.slice(1));
      if (value === null || value > argumentsMax) {
        this.#fail("invalid multibulk length");
        return false;
      }
      // A count of zero or less is a command without arguments, which is passed over.
      count = Math.max(0, Number(value));
    }
    if (count > unauthenticatedArgumentsMax && !this.authenticated) {
      this.#fail("unauthenticated multibulk length");
      return false;
    }
    this.#views = ArgumentViews.take(count);
    this.#argsFilled = 0;
    this.#argsTotal = count;
    this.#kind = "arguments";
    return true;
  }

  #skipArguments(): readonly string[] | null {
    for (; this.#argsFilled < this.#argsTotal; this.#argsFilled++) {
      const isSkipped =
        (this.#bulkBytes >= 0 || this.#readBulkHeader()) && this.#input.skipString(this.#bulkBytes, 2);
      this.#completeAt = this.#input.readBytes;
      if (!isSkipped) return null;
      this.#bulkBytes = -1;
    }
    this.#isDropping = false;
    return droppedCommand;
  }

  #readArguments(): GivenArguments | null {
    if (this.#isDropping) return this.#skipArguments();
    const input = this.#input;
    const views = this.#views!;
    while (this.#argsFilled < this.#argsTotal) {
      if (this.#bulkBytes < 0 && !this.#readBulkHeader()) return null;
      const from = input.position;
      const end = from + this.#bulkBytes + 2;
      if (end <= input.end && !input.midToken) {
        views.set(this.#argsFilled, input.chunk, from, this.#bulkBytes);
        if (input.end >= freedBytesMin) views.keep((this.#shared ??= new SharedBytes(input.chunk)));
        input.position = end;
      } else if (!this.#gatherArgument(views)) return null;
      this.#argsFilled++;
      this.#bulkBytes = -1;
    }
    this.#views = null;
    return views;
  }

  /** Reads an argument that the end of a chunk cuts; false when it has not all arrived. */
  #gatherArgument(views: ArgumentViews): boolean {
    const isMostOfChunk = this.#input.end <= heldFactorMax * this.bufferedBytes;
    if (this.#shared !== null && this.#input.isAtLastChunk && isMostOfChunk) return false;
    const length = this.#bulkBytes;
    if (length < gatheredBytesMin || length > wholeBytesMax) {
      const text = this.#input.readString(length, 2);
      if (text !== null) views.setText(this.#argsFilled, text);
      return text !== null;
    }
    const bytes = this.#input.readBuffer(length, 2);
    if (bytes === null) return false;
    views.set(this.#argsFilled, bytes, 0, length);
    if (length < freedBytesMin) return true;
    const shared = new SharedBytes(bytes);
    views.keep(shared);
    shared.release();
    return true;
  }

  #leaveLargerChunks(): null {
    const views = this.#views;
    if (views !== null && views.keptBytes > heldFactorMax * this.bufferedBytes)
      views.detach(this.#argsFilled);
    return null;
  }

  #left(chunk: Buffer): void {
    if (this.#shared !== null) this.#shared.release();
    else if (chunk.length >= freedBytesMin) freeBytes(chunk);
    this.#shared = null;
  }

  /** Reads `$<length>` into `#bulkBytes`; false when it is cut or wrong. */
  #readBulkHeader(): boolean {
    const input = this.#input;
    let length = input.chunk[input.position] === dollar ? this.#readPlainHeader() : -1;
    if (length < 0) {
      const line = input.readLine(headerRule);
      if (line === null) {
        if (input.lineTooLong) this.#fail("too big bulk count string");
        return false;
      }
      if (line.charCodeAt(0) !== dollar) {
        this.#fail(`expected '$', got '${line === "" ? "\r" : line[0]}'`);
        return false;
      }
      length = Number(parseInt64(line.slice(1)) ?? -1n);
    }
    if (length < 0 || length > this.#limits.maxBulkBytes || length > stringBytesMax) {
      this.#fail("invalid bulk length");
      return false;
    }
    if (length > unauthenticatedBulkBytesMax && !this.authenticated) {
      this.#fail("unauthenticated bulk length");
      return false;
    }
    this.#bulkBytes = length;
    return true;
  }

  /** The number of the header at the position, moving behind it; -1, moving nothing, unless it is whole and plain digits. */
  #readPlainHeader(): number {
    const input = this.#input;
    if (input.midToken) return -1;
    const chunk = input.chunk;
    const first = input.position + 1;
    // The last byte of a header may be anything, so the carriage return must not be the chunk's last byte.
    const last = Math.min(input.end - 1, first + plainDigitsMax + 1);
    let value = 0;
    for (let at = first; at < last; at++) {
      const byte = chunk[at] ?? 0;
      if (byte === carriageReturn) {
        if (at === first) return -1;
        if (chunk[first] === zero && at > first + 1) return -1;
        input.position = at + 2;
        return value;
      }
      const digit = byte - zero;
      if (digit < 0 || digit > 9) return -1;
      value = value * 10 + digit;
    }
    return -1;
  }

  /** Notes the error; null, for callers that return what they read. */
  #fail(text: string): null {
    this.#error = errorFor.protocol(text);
    return null;
  }
}
