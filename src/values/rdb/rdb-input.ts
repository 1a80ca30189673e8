// The bytes of an RDB file as its decoders see them, while they arrive in chunks from a file or a socket.
//
// A decoder is a generator: straight code that asks for the next bytes and stops where they have not arrived yet. It
// yields null to say so, is resumed after the next `push`, and returns what it has read. A `yield*` costs 15 ns here when
// all is there, so nothing is written twice for speed. Only the part of a token that a chunk's end has cut is copied, and
// nothing is allocated for a length before its bytes have come: a lying one costs no memory.

import { Budget } from "../../base/budget.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { featureLevel } from "../../base/version.ts";
import { WorkingMemory } from "../working-memory.ts";
import { Crc64 } from "./crc64.ts";
import { RdbError, shownKey } from "./rdb-error.ts";

/** A decoder at work; it yields whenever it needs another chunk. */
export type Steps<T> = Generator<null, T, void>;

/** The generators and strings for what begins with a byte of its own, such as a length or a string. */
const garbageBytesPerPart = 500;

const noBytes = Buffer.alloc(0);
const anyMemory = (): void => undefined;

export class RdbInput {
  /** What is being read, for errors. */
  part = "the header";
  /** The name of the key whose value that is; null when it is something else. */
  key: string | null = null;
  /** Where the record or command begins that is being read. */
  recordOffset: number;
  /** How long the file is, where that is known: then nothing is waited for that cannot come. */
  sizeBytes = Infinity;
  /** The feature level whose rules apply: that of the log entry for RESTORE. */
  level = featureLevel;
  /** How many bytes compressed strings have stood for so far. */
  unpackedBytes = 0;
  /** How many bytes compressed strings may still stand for, all together. */
  unpackedBytesLeft = Infinity;
  /** For what takes more memory than its bytes: that of the command for RESTORE. */
  budget = new Budget();
  /** To be called before a value of so many bytes is allocated on the word of a header. For RESTORE, it may throw BudgetError. */
  checkMemory: (bytes: number) => void = anyMemory;
  /** For RESTORE: throws BudgetError. See `exceeds`. */
  refuseAtLimit: (() => never) | null = null;
  /** For the one value of a payload in a command; null until `follow` needs it. */
  #memory: WorkingMemory | null = null;
  #followedBytes = 0;
  readonly #checksum = new Crc64();
  #window: Buffer = noBytes;
  #position = 0;
  /** Where in the window the bytes begin that the checksum does not cover yet. */
  #unsummedFrom = 0;
  #readBefore: number;
  #ended = false;

  /** The first byte that will be pushed stands at `offset` of its file. */
  constructor(offset = 0) {
    this.#readBefore = offset;
    this.recordOffset = offset;
  }

  /** How many bytes have been read. */
  get offset(): number {
    return this.#readBefore + this.#position;
  }

  /** Hands over the next bytes. They may change again as soon as the decoder has yielded. */
  push(chunk: Uint8Array): void {
    const unread = this.#window.subarray(this.#position);
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    this.#enter(unread.length > 0 ? Buffer.concat([unread, bytes]) : bytes);
  }

  /** Says that nothing follows what was pushed: a decoder that needs more throws. */
  end(): void {
    this.#ended = true;
  }

  /**
   * To be called after each element that is added to the value, with its size so far. In a command, it charges what the value takes beyond the
   * size of the payload. Throws BudgetError.
   */
  follow(valueBytes: number): void {
    if (this.budget.limits.memory === undefined) return;
    const memory = (this.#memory ??= new WorkingMemory(this.budget));
    const grownBytes = valueBytes - this.#window.length - this.#followedBytes;
    if (grownBytes <= 0) return;
    this.#followedBytes += grownBytes;
    memory.add(grownBytes);
  }

  /** Returns `isBeyondLimit`, the result of checking a limit that Redis does not have. In a command, it throws BudgetError if that is true. */
  exceeds(isBeyondLimit: boolean): boolean {
    if (isBeyondLimit) this.refuseAtLimit?.();
    return isBeyondLimit;
  }

  /** The checksum of all that has been read. */
  checksum(): Crc64 {
    this.#sum();
    return this.#checksum;
  }

  /** `part` in words, with the key. */
  get place(): string {
    return this.key === null ? this.part : `the value of key ${shownKey(this.key)}`;
  }

  /** An error about what was read at `offset`. */
  damage(expectation: string, offset = this.offset): RdbError {
    return new RdbError("DAMAGED", offset, `expected ${expectation}, reading ${this.place}`);
  }

  /** Whether everything was read and nothing follows. */
  *atEnd(): Steps<boolean> {
    while (this.#position === this.#window.length) {
      if (this.#ended) return true;
      yield* this.#more();
    }
    return false;
  }

  /** The next byte, which stays to be read; null when nothing follows. */
  *peek(): Steps<number | null> {
    return (yield* this.atEnd()) ? null : this.#window[this.#position]!;
  }

  *byte(): Steps<number> {
    if (this.budget.limits.memory !== undefined) recordGarbage(garbageBytesPerPart);
    while (this.#position === this.#window.length) yield* this.#more();
    return this.#window[this.#position++]!;
  }

  *int16(): Steps<number> {
    yield* this.#need(2);
    this.#position += 2;
    return this.#window.readInt16LE(this.#position - 2);
  }

  *int32(): Steps<number> {
    yield* this.#need(4);
    this.#position += 4;
    return this.#window.readInt32LE(this.#position - 4);
  }

  /** Beyond 2^53 to the nearest double. */
  *int64(): Steps<number> {
    yield* this.#need(8);
    this.#position += 8;
    const low = this.#window.readUInt32LE(this.#position - 8);
    return this.#window.readInt32LE(this.#position - 4) * 0x1_0000_0000 + low;
  }

  /** The next `length` bytes. They are the caller's until it asks for more. */
  *bytes(length: number): Steps<Buffer> {
    if (this.#window.length - this.#position >= length) return this.#take(length);
    this.expect(length);
    const pieces: Buffer[] = [];
    for (let missing = length; missing > 0;) {
      if (this.#position === this.#window.length) yield* this.#more();
      const piece = this.#take(Math.min(missing, this.#window.length - this.#position));
      pieces.push(Buffer.from(piece));
      missing -= piece.length;
    }
    return Buffer.concat(pieces, length);
  }

  /** Throws when the file is known to end before `length` more bytes. */
  expect(length: number): void {
    if (this.offset + length > this.sizeBytes) throw this.#truncated(this.sizeBytes);
  }

  /** Passes over `length` bytes. */
  *skip(length: number): Steps<void> {
    for (let missing = length; missing > 0;) {
      if (this.#position === this.#window.length) yield* this.#more();
      const passed = Math.min(missing, this.#window.length - this.#position);
      this.#position += passed;
      missing -= passed;
    }
  }

  /** Makes sure that `count` bytes are in the window, a few only: more are to be asked for with `bytes`. */
  *#need(count: number): Steps<void> {
    while (this.#window.length - this.#position < count) yield* this.#more();
  }

  /** Waits for a chunk. There may be none: when this returns because of `end`, the next call throws. */
  *#more(): Steps<void> {
    if (this.#ended) throw this.#truncated(this.#readBefore + this.#window.length);
    // The chunk is the caller's again, so the few bytes that are left of it are copied.
    this.#enter(Buffer.from(this.#window.subarray(this.#position)));
    yield null;
  }

  #truncated(size: number): RdbError {
    return new RdbError("TRUNCATED", size, `it ends within ${this.place}`);
  }

  /** Goes on in `window`, which starts with what has not been read yet. */
  #enter(window: Buffer): void {
    this.#sum();
    this.#readBefore += this.#position;
    this.#window = window;
    this.#position = 0;
    this.#unsummedFrom = 0;
  }

  #take(length: number): Buffer {
    this.#position += length;
    return this.#window.subarray(this.#position - length, this.#position);
  }

  #sum(): void {
    this.#checksum.update(this.#window, this.#unsummedFrom, this.#position);
    this.#unsummedFrom = this.#position;
  }
}
