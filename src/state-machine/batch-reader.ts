// Reads the commands in the body of a `command` entry, whose format is in batch.ts.

import { ArgumentViews } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { asString, ByteRange, commonBytes, uint32At } from "../base/byte-range.ts";
import { nobody, type Returnable } from "../engine/call.ts";
import type { PassedFrom } from "../engine/requests/request.ts";
import type { CommandTable } from "../engine/table.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import type { Caller } from "../keyspace/waiters.ts";
import { type NodeId, noNode } from "../raft/types.ts";
import type { Allowance } from "../engine/limits/allowance.ts";
import { allowanceBytes, readAllowance } from "./allowance-codec.ts";
import {
  allowanceFormat,
  callerHeaderBytes,
  commandItem,
  formatVersion,
  hadNoDiskSpace,
  hadNoMemory,
  hadReplyLimit,
  itemHeaderBytes,
  type LoggedCall,
  mightRunLong,
  originBytes,
  replyLimitBytes,
  returnableBits,
  sawOneServer,
  spokeResp3,
  wasNode,
  withCaller,
  withOrigin,
} from "./batch.ts";

/** Where in a body the first command stands. */
export function bodyStartOf(body: Uint8Array): number {
  return body[0] === allowanceFormat ? 1 + allowanceBytes : 1;
}

/** The allowance of a body, in the object `reused`; null if it has none. */
export function allowanceIn(body: Uint8Array, reused: Allowance): Allowance | null {
  return body[0] === allowanceFormat ? readAllowance(body, 1, reused) : null;
}

function hasKnownFormat(body: Uint8Array): boolean {
  return body[0] === formatVersion || (body[0] === allowanceFormat && body.length > allowanceBytes);
}

/** One command of a body, read without allocating. The object is reused for the next. */
export class BatchItem implements LoggedCall {
  readonly views = new ArgumentViews();
  dbIndex = 0;
  caller: Caller = nobody;
  returnable: Returnable = "no";
  hasOrigin = false;
  originNode: NodeId = noNode;
  requestId = 0;
  /** Where the next command stands; the body's length after the last. */
  end = 0;
  /** The last caller that was read, and its flags in the log. */
  #knownCaller = nobody;
  #knownFlags = -1;

  get args(): readonly string[] {
    return this.views.strings;
  }

  /** A new object each time. */
  get origin(): PassedFrom | null {
    return this.hasOrigin ? { node: this.originNode, requestId: this.requestId } : null;
  }

  /** Becomes the command at `offset`. The body has passed its record's checksum, so a malformed one is a bug or a newer format: both must stop the node. */
  read(body: Uint8Array, offset: number): void {
    assert(hasKnownFormat(body), "a batch of a known format");
    const parts = body[offset]! - commandItem;
    assert(isKnownItem(parts), "an item of a known kind in a batch");
    this.returnable = parts < returnableBits.first ? "no" : parts < returnableBits.next ? "first" : "next";
    this.dbIndex = body[offset + 1]!;
    const count = uint32At(body, offset + 2);
    let at = offset + itemHeaderBytes;
    this.caller = (parts & withCaller) === 0 ? nobody : this.#callerAt(body, at);
    if ((parts & withCaller) !== 0) at += callerBytesAt(body, at);
    this.hasOrigin = (parts & withOrigin) !== 0;
    if (this.hasOrigin) {
      this.originNode = uint32At(body, at);
      this.requestId = uint32At(body, at + 4) * 2 ** 32 + uint32At(body, at + 8);
      at += originBytes;
    }
    this.end = this.views.readList(body, at, count);
    assert(this.end <= body.length, "a batch that ends with its last argument");
  }

  #callerAt(body: Uint8Array, at: number): Caller {
    const flags = body[at]!;
    const from = at + callerHeaderBytes;
    const length = userLengthAt(body, at);
    const { user } = this.#knownCaller;
    const replyBytesMax = (flags & hadReplyLimit) === 0 ? undefined : uint32At(body, from + length);
    const isAlike = flags === this.#knownFlags && replyBytesMax === this.#knownCaller.replyBytesMax;
    if (isAlike && length === user.length && commonBytes(body, from, user) === length)
      return this.#knownCaller;
    const caller = {
      user: asString(new ByteRange().set(body, from, length)),
      noMemory: (flags & hadNoMemory) !== 0,
      mayRunLong: (flags & mightRunLong) !== 0,
      ...((flags & sawOneServer) === 0 ? {} : { seesOneServer: true }),
      ...((flags & hadNoDiskSpace) === 0 ? {} : { noDiskSpace: true }),
      ...((flags & wasNode) === 0 ? {} : { isNode: true }),
      ...((flags & spokeResp3) === 0 ? {} : { speaksResp3: true }),
      ...(replyBytesMax === undefined ? {} : { replyBytesMax }),
    };
    this.#knownFlags = flags;
    return (this.#knownCaller = caller);
  }
}

/**
 * Calls `visit` for each command of a body, in order, from the one at offset `from` on, until it answers true. Returns where the next
 * command stands, the body's length after the last.
 */
export function forEachCommand(
  body: Uint8Array,
  visit: (dbIndex: number, args: readonly string[], caller: Caller, origin: PassedFrom | null) => unknown,
  from = bodyStartOf(body),
): number {
  assert(hasKnownFormat(body), "a batch of a known format");
  const item = new BatchItem();
  for (item.end = from; item.end < body.length;) {
    item.read(body, item.end);
    if (visit(item.dbIndex, item.args, item.caller, item.origin) === true) break;
  }
  return item.end;
}

/** The command at `position`, from 1, in a body; null when it has fewer. */
export function commandAt(body: Uint8Array, position: number): LoggedCall | null {
  let found: LoggedCall | null = null;
  let count = 0;
  forEachCommand(body, (dbIndex, args, caller) => {
    if (++count === position) found = { dbIndex, args, caller };
    return found !== null;
  });
  return found;
}

/** The first two arguments of the command that is being checked. */
const head: readonly ByteRange[] = [new ByteRange(), new ByteRange()];

/**
 * What is wrong with a body that came from another node, null when nothing is. Once such an entry is committed, every replica has to
 * execute it, so this is asked before it enters the log. Never throws.
 */
export function batchProblem(body: Uint8Array, commands: CommandTable): string | null {
  const problem = hasKnownFormat(body) ? problemOfItems(body, commands) : `a batch of format ${body[0]}`;
  // The body may be large.
  for (let at = 0; at < head.length; at++) head[at]!.clear();
  return problem;
}

function problemOfItems(body: Uint8Array, commands: CommandTable): string | null {
  let at = bodyStartOf(body);
  while (at < body.length) {
    const parts = body[at]! - commandItem;
    if (!isKnownItem(parts) || at + itemHeaderBytes > body.length) return "an item of unknown kind";
    const dbIndex = body[at + 1]!;
    const count = uint32At(body, at + 2);
    at += itemHeaderBytes;
    if ((parts & withCaller) !== 0) at += callerBytesAt(body, at);
    if ((parts & withOrigin) !== 0) at += originBytes;
    for (let index = 0; index < count; index++) {
      const end = at + 4 <= body.length ? at + 4 + uint32At(body, at) : Infinity;
      if (end > body.length) return "a truncated argument";
      if (index < head.length) head[index]!.set(body, at + 4, end - at - 4);
      at = end;
    }
    const isWrite = count > 0 && commands.match(head, count)?.isWrite === true;
    if (!isWrite || dbIndex >= databaseCount) return "a command that is not valid in the log";
  }
  return null;
}

function isKnownItem(parts: number): boolean {
  return parts >= 0 && parts <= withCaller + withOrigin + returnableBits.next;
}

function callerBytesAt(bytes: Uint8Array, at: number): number {
  const hasLimit = ((bytes[at] ?? 0) & hadReplyLimit) !== 0;
  return callerHeaderBytes + userLengthAt(bytes, at) + (hasLimit ? replyLimitBytes : 0);
}

/** Length of the name in the caller at `at`; whatever is not there counts as 0. */
function userLengthAt(bytes: Uint8Array, at: number): number {
  return (bytes[at + 1] ?? 0) | ((bytes[at + 2] ?? 0) << 8);
}
