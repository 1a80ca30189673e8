// The body of a `command` entry: the commands of all clients that arrived in one turn of the leader.
//
//   u8  format version: 1, or from feature level 19 on 2, which an allowance follows (allowance-codec.ts)
//   then one item after another:
//   u8  kind: 1 = command, + 1 with a caller, + 2 with an origin, + 4 or + 8 if it is the first or a next returnable one
//   u8  database   u32 argument count
//   the caller: u8 1 if memory was short, + 2 if its scripts may run long, + 4 if it sees one server, + 8 if it is the node,
//               + 16 if a disk was short, + 32 if it speaks RESP3, + 64 with a reply limit   u16 length, name of the user
//               u32 the reply limit, if there is one
//   the origin: u32 node   u32 u32 number of the request, high half first
//   per argument: u32 length, bytes                                  (all integers little endian)
//
// The builder leaves room for the record's header in front, so that the log fills it in place and writes the buffer as
// it is. batch-reader.ts reads a body.

import type { Arguments } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { writeBytes } from "../base/byte-range.ts";
import { freeBytes } from "../base/free-bytes.ts";
import { type Call, nobody } from "../engine/call.ts";
import type { PassedFrom } from "../engine/requests/request.ts";
import type { Allowance } from "../engine/limits/allowance.ts";
import { allowanceBytes, writeAllowance } from "./allowance-codec.ts";
import type { Caller } from "../keyspace/waiters.ts";

export const formatVersion = 1;
export const allowanceFormat = 2;
export const commandItem = 1;
export const withCaller = 1;
export const withOrigin = 2;
export const returnableBits = { no: 0, first: 4, next: 8 } as const;
export const hadNoMemory = 1;
export const mightRunLong = 2;
export const sawOneServer = 4;
export const wasNode = 8;
export const hadNoDiskSpace = 16;
export const spokeResp3 = 32;
export const hadReplyLimit = 64;
export const replyLimitBytes = 4;
export const itemHeaderBytes = 6;
export const callerHeaderBytes = 3;
export const originBytes = 12;

/** A command as it goes into an entry. */
export interface LoggedCall extends Pick<Call, "args" | "dbIndex" | "caller" | "returnable" | "views"> {
  readonly origin?: PassedFrom | null;
}

/** Collects the commands of one turn in a buffer that is used again for the next. */
export class BatchBuilder {
  readonly #headerBytes: number;
  #buffer: Buffer;
  #length = 0;
  #count = 0;
  /** Very large commands, and all commands after them, which are not encoded yet. */
  #late: LoggedCall[] = [];
  #lateBytes = 0;
  #lateWork: Generator<void, void> | null = null;

  /** `headerBytes` is the room left in front of the body for the record's header. */
  constructor(headerBytes: number) {
    this.#headerBytes = headerBytes;
    this.#buffer = Buffer.allocUnsafe(initialCapacityBytes);
    this.clear();
  }

  /** Commands held. */
  get count(): number {
    return this.#count;
  }

  /** Bytes of the record so far, with its header and without an allowance. */
  get sizeBytes(): number {
    return this.#length - allowanceBytes + this.#lateBytes;
  }

  add(call: LoggedCall): void {
    const args = call.views?.all ?? call.args;
    const itemBytes = itemBytesOf(call, args);
    this.#count++;
    if (itemBytes < lateBytesMin && this.#late.length === 0) return this.#encode(call, args, itemBytes);
    const { caller, dbIndex, origin = null, returnable = "no" } = call;
    this.#late.push({ args: call.args, caller, dbIndex, origin: origin && { ...origin }, returnable });
    this.#lateBytes += itemBytes;
  }

  /**
   * Does a part of the work for the commands that were put off, which takes up to a second with a value of 512 MB: the caller may want
   * to do something else before the next. False when none was left.
   */
  encodeLate(): boolean {
    if (this.#late.length === 0 && this.#lateWork === null) return false;
    this.#lateWork ??= this.#encodeInParts();
    if (this.#lateWork.next().done !== true) return true;
    this.#lateWork = null;
    return false;
  }

  *#encodeInParts(): Generator<void, void> {
    for (let call = this.#late.shift(); call !== undefined; call = this.#late.shift()) {
      const itemBytes = itemBytesOf(call, call.args);
      this.#lateBytes -= itemBytes;
      let at = this.#encodeHead(call, call.args.length, itemBytes);
      for (const arg of call.args) {
        at = writeUint32(this.#buffer, arg.length, at);
        // The first access joins a string that arrived in pieces.
        this.#buffer.latin1Write(arg, at, Math.min(1, arg.length));
        if (arg.length >= partBytes) yield;
        for (let from = 0; from < arg.length; from += partBytes) {
          const part = arg.slice(from, from + partBytes);
          this.#buffer.latin1Write(part, at + from, part.length);
          if (part.length === partBytes) yield;
        }
        at += arg.length;
      }
    }
  }

  #encode(call: LoggedCall, args: Arguments, itemBytes: number): void {
    let at = this.#encodeHead(call, args.length, itemBytes);
    const buffer = this.#buffer;
    for (let i = 0; i < args.length; i++) {
      const arg = args[i]!;
      at = writeUint32(buffer, arg.length, at);
      writeBytes(buffer, at, arg);
      at += arg.length;
    }
  }

  /** Makes room for the whole item and returns where its arguments go. */
  #encodeHead(call: LoggedCall, count: number, itemBytes: number): number {
    const { dbIndex, caller, origin = null, returnable = "no" } = call;
    const hasCaller = caller !== nobody;
    let at = this.#reserve(itemBytes);
    const buffer = this.#buffer;
    buffer[at] = commandItem + (hasCaller ? withCaller : 0) + (origin === null ? 0 : withOrigin);
    if (returnable !== "no") buffer[at]! += returnableBits[returnable];
    buffer[at + 1] = dbIndex;
    at = writeUint32(buffer, count, at + 2);
    if (hasCaller) at = writeCaller(buffer, caller, at);
    return origin === null ? at : writeOrigin(buffer, origin, at);
  }

  /** The record with free room for its header; valid until the next `add` or `clear`. */
  record(allowance: Allowance | null = null): Uint8Array {
    while (this.encodeLate());
    const from = allowance === null ? allowanceBytes : 0;
    const formatAt = from + this.#headerBytes;
    this.#buffer[formatAt] = allowance === null ? formatVersion : allowanceFormat;
    if (allowance !== null) writeAllowance(this.#buffer, formatAt + 1, allowance);
    return this.#buffer.subarray(from, this.#length);
  }

  clear(): void {
    // A burst of huge values must not pin its memory for ever.
    if (this.#buffer.length > keptCapacityBytes) {
      freeBytes(this.#buffer);
      this.#buffer = Buffer.allocUnsafe(initialCapacityBytes);
    }
    // An old record's header, or what else lay in this memory, must not be taken for that of the next.
    this.#buffer.fill(0, 0, allowanceBytes + this.#headerBytes);
    this.#count = 0;
    this.#late = [];
    this.#lateBytes = 0;
    this.#lateWork = null;
    this.#length = allowanceBytes + this.#headerBytes + 1;
  }

  /** Makes room for `bytes` more and returns where they go. */
  #reserve(bytes: number): number {
    const at = this.#length;
    this.#length = at + bytes;
    if (this.#length > this.#buffer.length) {
      const grown = Buffer.allocUnsafe(Math.max(this.#buffer.length * 2, this.#length));
      this.#buffer.copy(grown, 0, 0, at);
      if (at > keptCapacityBytes) freeBytes(this.#buffer);
      this.#buffer = grown;
    }
    return at;
  }
}

/** Bytes that `call` takes in a body. */
export function itemBytesOf({ caller, origin = null }: LoggedCall, args: Arguments): number {
  let bytes = itemHeaderBytes + 4 * args.length;
  for (let i = 0; i < args.length; i++) bytes += args[i]!.length;
  if (caller !== nobody) bytes += callerHeaderBytes + caller.user.length;
  if (caller.replyBytesMax !== undefined) bytes += replyLimitBytes;
  return origin === null ? bytes : bytes + originBytes;
}

/** Returns where the next field goes. */
function writeCaller(
  buffer: Buffer,
  { user, noMemory, noDiskSpace, mayRunLong, seesOneServer, isNode, speaksResp3, replyBytesMax }: Caller,
  at: number,
): number {
  assert(user.length <= userBytesMax, "a user whose name fits into an entry");
  buffer[at] =
    (noMemory ? hadNoMemory : 0) +
    (noDiskSpace === true ? hadNoDiskSpace : 0) +
    (mayRunLong ? mightRunLong : 0) +
    (seesOneServer === true ? sawOneServer : 0) +
    (speaksResp3 === true ? spokeResp3 : 0) +
    (replyBytesMax === undefined ? 0 : hadReplyLimit) +
    (isNode === true ? wasNode : 0);
  buffer[at + 1] = user.length;
  buffer[at + 2] = user.length >>> 8;
  writeBytes(buffer, at + callerHeaderBytes, user);
  const end = at + callerHeaderBytes + user.length;
  return replyBytesMax === undefined ? end : writeUint32(buffer, replyBytesMax, end);
}

/** As `writeCaller`. */
function writeOrigin(buffer: Buffer, { node, requestId }: PassedFrom, at: number): number {
  writeUint32(buffer, node, at);
  writeUint32(buffer, Math.floor(requestId / 2 ** 32), at + 4);
  return writeUint32(buffer, requestId % 2 ** 32, at + 8);
}

/** A command of this size and more is encoded only when its batch is about to leave. */
const lateBytesMin = 16 * 1024 * 1024;
/** The bytes of an argument that are copied in one step, which takes 0.1 s if the memory is new. */
const partBytes = 64 * 1024 * 1024;

/** Length of the longest user name that an entry can hold. */
export const userBytesMax = 0xffff;

const initialCapacityBytes = 64 * 1024;
const keptCapacityBytes = 8 * 1024 * 1024;

function writeUint32(buffer: Uint8Array, value: number, at: number): number {
  buffer[at] = value;
  buffer[at + 1] = value >>> 8;
  buffer[at + 2] = value >>> 16;
  buffer[at + 3] = value >>> 24;
  return at + 4;
}
