// The body of a `command` entry: the commands of all clients that arrived in one turn of the leader.
//
//   u8  format version (1)
//   then one item after another:
//   u8  kind: 1 = command, + 1 with a caller, + 2 with an origin   u8 database   u32 argument count
//   the caller: u8 1 if memory was short, + 2 if its scripts may run long, + 4 if it sees one server   u16 length, name of the user
//   the origin: u32 node   u32 u32 number of the request, high half first
//   per argument: u32 length, bytes                                  (all integers little endian)
//
// The builder leaves room for the record's header in front, so that the log fills it in place and writes the buffer as
// it is. Encoding three short arguments takes about 0.1 µs.

import { assert } from "../../base/assert.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { RecentArguments } from "../../base/recent-arguments.ts";
import { argumentsOf, ValueBytes, valueBytesMax, valueBytesMin } from "../../base/value-bytes.ts";
import { type Call, nobody } from "../../engine/call.ts";
import type { CommandHead } from "../../engine/table.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import type { NodeId } from "../../raft/types.ts";

const formatVersion = 1;
const commandItem = 1;
const withCaller = 1;
const withOrigin = 2;
const hadNoMemory = 1;
const mightRunLong = 2;
const sawOneServer = 4;
const itemHeaderBytes = 6;
const callerHeaderBytes = 3;
const originBytes = 12;

/** The follower that passed a command on, and its number for it: by this it finds out what became of it. */
export interface PassedFrom {
  readonly node: NodeId;
  readonly requestId: number;
}

/** A command as it goes into an entry. */
export interface LoggedCall extends Pick<Call, "args" | "dbIndex" | "caller" | "value"> {
  readonly origin?: PassedFrom | null;
}

/** Collects the commands of one turn in a buffer that is used again for the next. */
export class BatchBuilder {
  readonly #headerBytes: number;
  #buffer: Buffer;
  #length = 0;
  #count = 0;
  /** Very large commands and what came in behind them: they have yet to be encoded. */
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

  /** Bytes of the record so far, header included. */
  get sizeBytes(): number {
    return this.#length + this.#lateBytes;
  }

  add(call: LoggedCall): void {
    const itemBytes = itemBytesOf(call);
    this.#count++;
    if (itemBytes < lateBytesMin && this.#late.length === 0) return this.#encode(call, itemBytes);
    const { caller, dbIndex, origin = null } = call;
    this.#late.push({ args: argumentsOf(call), caller, dbIndex, origin });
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
      const itemBytes = itemBytesOf(call);
      this.#lateBytes -= itemBytes;
      let at = this.#encodeHead(call, itemBytes);
      for (const arg of call.args) {
        at = writeUint32(this.#buffer, arg.length, at);
        // Its first use puts a string together that came in pieces.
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

  #encode(call: LoggedCall, itemBytes: number): void {
    let at = this.#encodeHead(call, itemBytes);
    const { args, value = null } = call;
    const buffer = this.#buffer;
    for (let i = 0; i < args.length; i++) {
      if (value !== null && i === value.place) {
        value.copyTo(buffer, writeUint32(buffer, value.length, at));
        at += 4 + value.length;
        continue;
      }
      const arg = args[i] as string;
      at = writeUint32(buffer, arg.length, at);
      buffer.latin1Write(arg, at, arg.length);
      at += arg.length;
    }
  }

  /** Makes room for the whole item and returns where its arguments go. */
  #encodeHead({ args, dbIndex, caller, origin = null }: LoggedCall, itemBytes: number): number {
    const hasCaller = caller !== nobody;
    let at = this.#reserve(itemBytes);
    const buffer = this.#buffer;
    buffer[at] = commandItem + (hasCaller ? withCaller : 0) + (origin === null ? 0 : withOrigin);
    buffer[at + 1] = dbIndex;
    at = writeUint32(buffer, args.length, at + 2);
    if (hasCaller) at = writeCaller(buffer, caller, at);
    return origin === null ? at : writeOrigin(buffer, origin, at);
  }

  /** The record with free room for its header; valid until the next `add` or `clear`. */
  record(): Uint8Array {
    while (this.encodeLate());
    return this.#buffer.subarray(0, this.#length);
  }

  clear(): void {
    // A burst of huge values must not pin its memory for ever.
    if (this.#buffer.length > keptCapacityBytes) {
      freeBytes(this.#buffer);
      this.#buffer = Buffer.allocUnsafe(initialCapacityBytes);
    }
    // An old record's header, or what else lay in this memory, must not be taken for that of the next.
    this.#buffer.fill(0, 0, this.#headerBytes);
    this.#count = 0;
    this.#late = [];
    this.#lateBytes = 0;
    this.#lateWork = null;
    this.#length = this.#headerBytes + 1;
    this.#buffer[this.#headerBytes] = formatVersion;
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
function itemBytesOf({ args, caller, origin = null, value }: LoggedCall): number {
  let bytes = itemHeaderBytes + 4 * args.length + (value?.length ?? 0);
  for (let i = 0; i < args.length; i++) bytes += (args[i] as string).length;
  if (caller !== nobody) bytes += callerHeaderBytes + caller.user.length;
  return origin === null ? bytes : bytes + originBytes;
}

/** Returns where the next field goes. */
function writeCaller(
  buffer: Buffer,
  { user, noMemory, mayRunLong, seesOneServer }: Caller,
  at: number,
): number {
  assert(user.length <= userBytesMax, "a user whose name fits into an entry");
  buffer[at] =
    (noMemory ? hadNoMemory : 0) +
    (mayRunLong ? mightRunLong : 0) +
    (seesOneServer === true ? sawOneServer : 0);
  buffer[at + 1] = user.length;
  buffer[at + 2] = user.length >>> 8;
  buffer.latin1Write(user, at + callerHeaderBytes, user.length);
  return at + callerHeaderBytes + user.length;
}

/** As `writeCaller`. */
function writeOrigin(buffer: Buffer, { node, requestId }: PassedFrom, at: number): number {
  writeUint32(buffer, node, at);
  writeUint32(buffer, Math.floor(requestId / 2 ** 32), at + 4);
  return writeUint32(buffer, requestId % 2 ** 32, at + 8);
}

/** A command of this size and more is encoded only when its batch is about to leave. */
const lateBytesMin = 16 * 1024 * 1024;
/** So much of an argument at a time: 0.1 s where memory has to be made first. */
const partBytes = 64 * 1024 * 1024;

/** Length of the longest user name that an entry can hold. */
export const userBytesMax = 0xffff;

const initialCapacityBytes = 64 * 1024;
const keptCapacityBytes = 8 * 1024 * 1024;

/** Where in a body the first command stands. */
export const bodyStart = 1;

/** A command as it comes out of an entry. */
export interface ReadCall extends Required<LoggedCall> {
  readonly args: string[];
}

/** Reads the commands of bodies that have passed their record's checksum, so a malformed one is a bug or a newer format: both must stop the node. */
export class BatchReader {
  /** Where the next command stands; the body's length after the last. */
  offset = bodyStart;
  readonly #valuePlaceOf: (name: string) => number;
  #lastName = "";
  #valuePlace = 0;

  /** `valuePlaceOf` says which argument of a command is to stay in the body as `value`, 0 for none. */
  constructor(valuePlaceOf: (name: string) => number) {
    this.#valuePlaceOf = valuePlaceOf;
  }

  /** The command at `offset`, which moves past it. */
  next(body: Uint8Array): ReadCall {
    assert(body[0] === formatVersion, `a batch of format ${formatVersion}`);
    let at = this.offset;
    const parts = (body[at] as number) - commandItem;
    assert(isKnownItem(parts), "an item of a known kind in a batch");
    const dbIndex = body[at + 1] as number;
    const count = readUint32(body, at + 2);
    at += itemHeaderBytes;
    let caller = nobody;
    if ((parts & withCaller) !== 0) {
      const end = at + callerHeaderBytes + userLengthAt(body, at);
      caller = readCaller(body, at, end);
      at = end;
    }
    let origin: PassedFrom | null = null;
    if ((parts & withOrigin) !== 0) {
      origin = {
        node: readUint32(body, at),
        requestId: readUint32(body, at + 4) * 2 ** 32 + readUint32(body, at + 8),
      };
      at += originBytes;
    }
    const args = new Array<string>(count);
    let value: ValueBytes | null = null;
    for (let i = 0; i < count; i++) {
      const length = readUint32(body, at);
      at += 4;
      if (i === 0) args[0] = this.#nameOf(body, at, at + length);
      else if (i === this.#valuePlace && length >= valueBytesMin && length <= valueBytesMax) {
        args[i] = "";
        value = new ValueBytes(body, at, length, i);
      } else args[i] = recentArguments.stringOf(i, body, at, at + length);
      at += length;
    }
    assert(at <= body.length, "a batch that ends with its last argument");
    this.offset = at;
    return { dbIndex, args, caller, origin, value };
  }

  #nameOf(body: Uint8Array, from: number, to: number): string {
    const name = wordOf(body, from, to);
    if (name !== this.#lastName) this.#valuePlace = this.#valuePlaceOf(name);
    this.#lastName = name;
    return name;
  }
}

/**
 * Calls `visit` for each command of a `command` entry's body, in order, from the one at offset `from` on, until it answers
 * true. Returns where the next command stands, the body's length after the last. All arguments are strings.
 */
export function forEachCommand(
  body: Uint8Array,
  visit: (dbIndex: number, args: string[], caller: Caller, origin: PassedFrom | null) => unknown,
  from = bodyStart,
): number {
  assert(body[0] === formatVersion, `a batch of format ${formatVersion}`);
  const reader = new BatchReader(() => 0);
  for (reader.offset = from; reader.offset < body.length;) {
    const { dbIndex, args, caller, origin } = reader.next(body);
    if (visit(dbIndex, args, caller, origin) === true) break;
  }
  return reader.offset;
}

/** The command at `position`, from 1, in the body of a `command` entry; null when it has fewer. */
export function commandAt(body: Uint8Array, position: number): LoggedCall | null {
  let found: LoggedCall | null = null;
  let count = 0;
  forEachCommand(body, (dbIndex, args, caller) => {
    if (++count === position) found = { dbIndex, args, caller };
    return found !== null;
  });
  return found;
}

/** What is asked of a command that came from another node. One object for all of them, filled anew for each. */
class ReceivedCommand implements CommandHead {
  dbIndex = 0;
  name = "";
  argumentCount = 0;
  readonly #body: Uint8Array;
  /** Where the second argument lies, if there is one. */
  subnameFrom = 0;
  subnameTo = 0;

  constructor(body: Uint8Array) {
    this.#body = body;
  }

  get subname(): string {
    return byteStringOf(this.#body, this.subnameFrom, this.subnameTo);
  }
}

/** Whether a command may stand in a batch. */
export type MayBeLogged = (command: CommandHead & { readonly dbIndex: number }) => boolean;

/**
 * What is wrong with the body of a `command` entry that came from another node, null when nothing is. Once such an entry
 * is committed, every replica has to execute it, so this is asked before it enters the log. Never throws. About 0.1 µs a
 * command.
 */
export function batchProblem(body: Uint8Array, mayBeLogged: MayBeLogged): string | null {
  if (body[0] !== formatVersion) return `a batch of format ${body[0]}`;
  const command = new ReceivedCommand(body);
  let at = 1;
  while (at < body.length) {
    const parts = (body[at] as number) - commandItem;
    if (!isKnownItem(parts) || at + itemHeaderBytes > body.length) return "an item of unknown kind";
    command.dbIndex = body[at + 1] as number;
    const count = readUint32(body, at + 2);
    command.argumentCount = count;
    command.name = "";
    command.subnameTo = command.subnameFrom;
    at += itemHeaderBytes;
    if ((parts & withCaller) !== 0) at += callerHeaderBytes + userLengthAt(body, at);
    if ((parts & withOrigin) !== 0) at += originBytes;
    for (let i = 0; i < count; i++) {
      const end = at + 4 <= body.length ? at + 4 + readUint32(body, at) : Infinity;
      if (end > body.length) return "a truncated argument";
      if (i === 0) command.name = wordOf(body, at + 4, Math.min(end, at + 4 + wordBytesMax));
      else if (i === 1) {
        command.subnameFrom = at + 4;
        command.subnameTo = Math.min(end, at + 4 + wordBytesMax);
      }
      at = end;
    }
    if (!mayBeLogged(command)) return "a command that is not valid in the log";
  }
  return null;
}

/** Longer than any command's name. */
const wordBytesMax = 64;

/** The caller in `[at, end)`. */
function readCaller(body: Uint8Array, at: number, end: number): Caller {
  const flags = body[at] as number;
  const caller = {
    user: byteStringOf(body, at + callerHeaderBytes, end),
    noMemory: (flags & hadNoMemory) !== 0,
    mayRunLong: (flags & mightRunLong) !== 0,
  };
  return (flags & sawOneServer) === 0 ? caller : { ...caller, seesOneServer: true };
}

// Buffer's method works on any Uint8Array; calling it so saves wrapping each body (70 ns).
const latin1Slice = Buffer.prototype.latin1Slice;

function byteStringOf(bytes: Uint8Array, from: number, to: number): string {
  return latin1Slice.call(bytes, from, to);
}

/**
 * As `byteStringOf`, for names of commands: the same few come again and again, and comparing one with the bytes takes a fifth of the
 * time of making it.
 */
function wordOf(bytes: Uint8Array, from: number, to: number): string {
  const place = ((bytes[from] ?? 0) + to - from) & (knownWords.length - 1);
  const known = knownWords[place] as string;
  if (known.length === to - from) {
    let at = 0;
    while (at < known.length && known.charCodeAt(at) === bytes[from + at]) at++;
    if (at === known.length) return known;
  }
  const word = byteStringOf(bytes, from, to);
  if (word.length <= wordBytesMax) knownWords[place] = word;
  return word;
}

const recentArguments = new RecentArguments();
const knownWords = new Array<string>(32).fill("");

function isKnownItem(parts: number): boolean {
  return parts >= 0 && parts <= withCaller + withOrigin;
}

/** Length of the name in the caller at `at`; whatever is not there counts as 0. */
function userLengthAt(bytes: Uint8Array, at: number): number {
  return (bytes[at + 1] ?? 0) | ((bytes[at + 2] ?? 0) << 8);
}

function writeUint32(buffer: Uint8Array, value: number, at: number): number {
  buffer[at] = value;
  buffer[at + 1] = value >>> 8;
  buffer[at + 2] = value >>> 16;
  buffer[at + 3] = value >>> 24;
  return at + 4;
}

function readUint32(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24)) >>>
    0
  );
}
