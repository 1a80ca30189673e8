// Reads the frames of the proxy channel, whose format is in proxy-codec.ts. The items of a pipeline can be left undecoded, as a *group*.

import { type ArgumentViews, viewedArgumentsMax } from "../base/argument-views.ts";
import { type ByteRange, uint32At } from "../base/byte-range.ts";
import type { Term } from "../raft/types.ts";
import { FieldReader, type HeaderField } from "./header-codec.ts";
import {
  clientClosedKind,
  oneServerFlag,
  oneShardFlag,
  type ProxyRequest,
  type ProxyRequestItem,
  type ProxyResponse,
  reportKinds,
  requestKind,
  responseHeadBytes,
  responseKinds,
  termRequestKind,
} from "./proxy-codec.ts";

/** Consecutive requests of one client that differ only in their commands, and whose ids count up from `requestId`. They are not decoded yet. */
export interface RequestGroup extends Omit<ProxyRequest, "kind" | "args"> {
  readonly kind: "requests";
  /** Their items; a view of the frame. */
  readonly bytes: Buffer;
  /** Of each item, up to its count of arguments. */
  readonly headBytes: number;
}

/** Replies whose request ids count up from `requestId`, as their items; a view of the frame. */
export interface ReplyGroup {
  readonly kind: "replies";
  readonly requestId: number;
  readonly bytes: Buffer;
}

/** A group is at most so large. */
const groupedCountMax = 1000;
const groupedBytesMax = 256 * 1024;

const replyKind = responseKinds.indexOf("reply");
const noBytes = new Uint8Array(0);

/** All items of a frame of requests, or what is wrong with it. Nothing is handed out unless all of it is sound. */
export function decodeRequests(
  fields: readonly HeaderField[],
  body: Uint8Array,
): readonly ProxyRequestItem[] | string {
  return readRequests<never>(fields, body, () => null);
}

/** As `decodeRequests`, with a group for each pipeline. */
export function decodeRequestGroups(
  fields: readonly HeaderField[],
  body: Uint8Array,
): readonly (ProxyRequestItem | RequestGroup)[] | string {
  return readRequests(fields, body, readRequestGroup);
}

function readRequests<Group>(
  fields: readonly HeaderField[],
  body: Uint8Array,
  readGroup: (reader: BodyReader) => Group | null,
): readonly (ProxyRequestItem | Group)[] | string {
  const reader = new BodyReader(body, itemCount(fields, body));
  if (reader.itemsLeft === 0) return badCount;
  const items: (ProxyRequestItem | Group)[] = [];
  while (reader.itemsLeft > 0 && reader.error === null) {
    const group = readGroup(reader);
    if (group !== null) items.push(group);
    else items.push(readRequestItem(reader));
  }
  reader.end();
  return reader.error ?? items;
}

function readRequestItem(reader: BodyReader): ProxyRequestItem {
  const kind = reader.beginItem();
  if (kind === clientClosedKind) return { kind: "clientClosed", clientId: reader.id("clientId") };
  if (kind !== requestKind && kind !== termRequestKind) reader.fail(`request kind ${kind} is unknown`);
  const head = readHead(reader, kind);
  const argCount = reader.uint32();
  if (argCount === 0) reader.fail("a request without a command");
  const args: string[] = [];
  while (args.length < argCount && reader.error === null) args.push(reader.text(reader.uint32()));
  return { kind: "request", ...head, args };
}

/** Null, having read nothing, unless at least two requests of a group come next. */
function readRequestGroup(reader: BodyReader): RequestGroup | null {
  const { body, offset: from, itemsLeft } = reader;
  const kind = body[from];
  if (itemsLeft < 2 || (kind !== requestKind && kind !== termRequestKind)) return null;
  const idAt = kind === termRequestKind ? 9 : 1;
  const userAt = idAt + 22;
  if (from + userAt > body.length) return null;
  const headBytes = userAt + body.readUInt16LE(from + userAt - 2);
  const firstId = body.readDoubleLE(from + idAt);
  let to = from;
  let count = 0;
  for (; count < Math.min(itemsLeft, groupedCountMax); count++) {
    const end = endOfArguments(body, to + headBytes);
    if (end === 0 || end - from > groupedBytesMax || body.readDoubleLE(to + idAt) !== firstId + count) break;
    if (
      !areEqual(body, from, to, idAt) ||
      !areEqual(body, from + idAt + 8, to + idAt + 8, headBytes - idAt - 8)
    )
      break;
    to = end;
  }
  if (count < 2 || !Number.isSafeInteger(firstId + count)) return null;
  const head = readHead(reader, reader.beginItem());
  reader.skip(to, count - 1);
  return { kind: "requests", ...head, bytes: body.subarray(from, to), headBytes };
}

/** Where the arguments end whose count stands at `offset`; 0 if they are truncated, none, or too many for views. */
function endOfArguments(body: Buffer, offset: number): number {
  const count = offset + 4 <= body.length ? uint32At(body, offset) : 0;
  if (count === 0 || count > viewedArgumentsMax) return 0;
  let at = offset + 4;
  for (let left = count; left > 0; left--) {
    if (at + 4 > body.length) return 0;
    at += 4 + uint32At(body, at);
  }
  return at <= body.length ? at : 0;
}

function areEqual(body: Buffer, one: number, other: number, length: number): boolean {
  for (let at = 0; at < length; at++) if (body[one + at] !== body[other + at]) return false;
  return true;
}

/** Gives `views` the command of the item at `offset` of a group's bytes, and returns where the item ends. */
export function readGroupedRequest(
  bytes: Uint8Array,
  offset: number,
  headBytes: number,
  views: ArgumentViews,
): number {
  return views.readList(bytes, offset + headBytes + 4, uint32At(bytes, offset + headBytes));
}

/** The id in the item at `offset` of a group's bytes. */
export function idOfGroupedRequest(bytes: Buffer, offset: number): number {
  return bytes.readDoubleLE(offset + (bytes[offset] === termRequestKind ? 9 : 1));
}

/** The requests of a group, each by itself. */
export function requestsOfGroup({ bytes }: RequestGroup): ProxyRequest[] {
  const reader = new BodyReader(bytes, groupedCountMax);
  const requests: ProxyRequest[] = [];
  while (reader.offset < bytes.length) requests.push(readRequestItem(reader) as ProxyRequest);
  return requests;
}

/** Makes `reply` the reply of the item at `offset` of a group's bytes, and returns where the item ends. */
export function readGroupedReply({ bytes }: ReplyGroup, offset: number, reply: ByteRange): number {
  reply.set(bytes, offset + responseHeadBytes, uint32At(bytes, offset + responseHeadBytes - 4));
  return reply.from + reply.length;
}

/** All responses of a frame, or what is wrong with it. The replies' bytes are views of `body`. */
export function decodeResponses(
  fields: readonly HeaderField[],
  body: Uint8Array,
): readonly ProxyResponse[] | string {
  return readResponses<never>(fields, body, () => null);
}

/** As `decodeResponses`, with a group for the replies to each pipeline. */
export function decodeReplyGroups(
  fields: readonly HeaderField[],
  body: Uint8Array,
): readonly (ProxyResponse | ReplyGroup)[] | string {
  return readResponses(fields, body, readReplyGroup);
}

/** As `readRequestGroup`. */
function readReplyGroup(reader: BodyReader): ReplyGroup | null {
  const { body, offset: from, itemsLeft } = reader;
  if (itemsLeft < 2 || from + responseHeadBytes > body.length) return null;
  const requestId = body.readDoubleLE(from + 1);
  let to = from;
  let count = 0;
  for (; count < itemsLeft && to + responseHeadBytes <= body.length && body[to] === replyKind; count++) {
    const end = to + responseHeadBytes + uint32At(body, to + responseHeadBytes - 4);
    if (end > body.length || body.readDoubleLE(to + 1) !== requestId + count) break;
    to = end;
  }
  if (
    count < 2 ||
    requestId < 0 ||
    !Number.isSafeInteger(requestId) ||
    !Number.isSafeInteger(requestId + count)
  )
    return null;
  reader.skip(to, count);
  return { kind: "replies", requestId, bytes: body.subarray(from, to) };
}

function readResponses<Group>(
  fields: readonly HeaderField[],
  body: Uint8Array,
  readGroup: (reader: BodyReader) => Group | null,
): readonly (ProxyResponse | Group)[] | string {
  const reader = new BodyReader(body, itemCount(fields, body));
  if (reader.itemsLeft === 0) return badCount;
  const responses: (ProxyResponse | Group)[] = [];
  while (reader.itemsLeft > 0 && reader.error === null) {
    const group = readGroup(reader);
    if (group !== null) {
      responses.push(group);
      continue;
    }
    const kind = responseKinds[reader.beginItem()];
    const requestId = reader.id("requestId");
    const bytes = reader.bytes(reader.uint32());
    if (kind === undefined) reader.fail("a response of unknown kind");
    else if (kind === "reply" || kind === "waits" || kind === "report")
      responses.push({ kind, requestId, bytes });
    else if (bytes.length > 0) reader.fail(`bytes in a response of kind ${kind}`);
    else responses.push({ kind, requestId });
  }
  reader.end();
  return reader.error ?? responses;
}

const badCount = "invalid number of items";

/** How many items the header announces; 0 when it announces none or more than the body could hold. */
function itemCount(fields: readonly HeaderField[], body: Uint8Array): number {
  const reader = new FieldReader(fields);
  const count = reader.integer("count", 1, body.length);
  reader.end();
  return reader.error === null ? count : 0;
}

const routingFlags = oneServerFlag | oneShardFlag;

function readHead(reader: BodyReader, kind: number): Omit<ProxyRequest, "kind" | "args"> {
  const term = kind === termRequestKind ? readTerm(reader) : 0;
  const requestId = reader.id("requestId");
  const clientId = reader.id("clientId");
  const dbIndex = reader.uint16();
  const protocol = readProtocol(reader);
  const flags = readFlags(reader);
  const noTouch = (flags & 1) === 1;
  const report = reportKinds[(flags & ~routingFlags) >>> 1];
  const seesOneServer = (flags & oneServerFlag) === 0 ? undefined : true;
  const assumesOneShard = (flags & oneShardFlag) === 0 ? undefined : true;
  const user = reader.text(reader.uint16());
  return {
    requestId,
    clientId,
    dbIndex,
    protocol,
    noTouch,
    seesOneServer,
    assumesOneShard,
    report,
    user,
    term,
  };
}

function readTerm(reader: BodyReader): Term {
  const term = reader.id("term");
  if (term === 0) reader.fail("a request for term 0");
  return term;
}

function readFlags(reader: BodyReader): number {
  const flag = reader.uint8();
  if ((flag & ~routingFlags) >= 2 * reportKinds.length) reader.fail(`flag ${flag} is unknown`);
  return flag;
}

function readProtocol(reader: BodyReader): 2 | 3 {
  const protocol = reader.uint8();
  if (protocol === 2 || protocol === 3) return protocol;
  reader.fail(`protocol ${protocol} is unknown`);
  return 2;
}

/** Reads a body piece by piece. The first piece that is not there or wrong sets `error`; reads go on with zeros. */
class BodyReader {
  readonly body: Buffer;
  offset = 0;
  itemsLeft: number;
  error: string | null = null;

  constructor(body: Uint8Array, count: number) {
    this.itemsLeft = count;
    this.body = Buffer.from(body.buffer, body.byteOffset, body.length);
  }

  /** Returns its kind. */
  beginItem(): number {
    this.itemsLeft--;
    return this.uint8();
  }

  /** The caller has checked the `count` items up to `offset`. */
  skip(offset: number, count: number): void {
    this.offset = offset;
    this.itemsLeft -= count;
  }

  uint8(): number {
    return this.#has(1) ? this.body.readUInt8(this.offset++) : 0;
  }

  uint16(): number {
    if (!this.#has(2)) return 0;
    this.offset += 2;
    return this.body.readUInt16LE(this.offset - 2);
  }

  uint32(): number {
    if (!this.#has(4)) return 0;
    this.offset += 4;
    return this.body.readUInt32LE(this.offset - 4);
  }

  id(name: string): number {
    if (!this.#has(8)) return 0;
    const value = this.body.readDoubleLE(this.offset);
    this.offset += 8;
    if (Number.isSafeInteger(value) && value >= 0) return value;
    this.fail(`${name} is not a safe integer from 0`);
    return 0;
  }

  bytes(length: number): Uint8Array {
    if (!this.#has(length)) return noBytes;
    this.offset += length;
    return this.body.subarray(this.offset - length, this.offset);
  }

  text(length: number): string {
    if (!this.#has(length)) return "";
    this.offset += length;
    return this.body.latin1Slice(this.offset - length, this.offset);
  }

  end(): void {
    if (this.offset !== this.body.length) this.fail("bytes after the last item");
  }

  fail(error: string): void {
    this.error ??= error;
  }

  #has(length: number): boolean {
    if (length <= this.body.length - this.offset) return true;
    this.fail("an item is truncated");
    return false;
  }
}
