// Reads the frames of the proxy channel, whose format is in proxy-codec.ts. A frame is first checked as a whole, so nothing of a malformed
// one is handed out. Its commands and replies then stay bytes, and one object stands for one item after the other.

import { ArgumentViews } from "../base/argument-views.ts";
import { ByteRange, commonBytes, uint32At } from "../base/byte-range.ts";
import { freedBytesMin, SharedBytes } from "../base/free-bytes.ts";
import type { LogIndex, Term } from "../raft/types.ts";
import { FieldReader, type HeaderField } from "./header-codec.ts";
import {
  assumingRequestKind,
  clientClosedKind,
  type FrameItems,
  oneServerFlag,
  oneShardFlag,
  type ProxyRequest,
  type ProxyRequestItem,
  type ProxyResponse,
  pushesFlag,
  replyLimitFlag,
  replyReceivedKind,
  reportKinds,
  requestKind,
  responseKinds,
  termRequestKind,
  timedReplyKind,
  unloggedKind,
} from "./proxy-codec.ts";

/** The memory of a frame is reused, so views need a copy of it. The arguments in a larger frame become strings instead. */
const copiedBytesMax = 2 * 1024 * 1024;

const noBytes = new Uint8Array(0);

/** The items of a frame of requests, or what is wrong with it. They can be visited while `body` is valid. */
export function decodeRequests(
  fields: readonly HeaderField[],
  body: Uint8Array,
): FrameItems<ProxyRequestItem> | string {
  const count = itemCount(fields, body);
  if (count === 0) return badCount;
  const request = new ReceivedRequest();
  const reader = new BodyReader(body);
  for (let left = count; left > 0 && reader.error === null; left--) {
    if (readRequestItem(reader, request) !== request) continue;
    const argCount = reader.uint32();
    if (argCount === 0) reader.fail("a request without a command");
    for (let at = 0; at < argCount && reader.error === null; at++) reader.skip(reader.uint32());
  }
  return reader.end() ?? { forEach: (visit) => visitRequests(body, request, visit) };
}

function visitRequests(
  body: Uint8Array,
  request: ReceivedRequest,
  visit: (item: ProxyRequestItem) => void,
): void {
  const copy = body.length <= copiedBytesMax ? new Uint8Array(body) : null;
  const shared = copy !== null && copy.length >= freedBytesMin ? new SharedBytes(copy) : null;
  for (const reader = new BodyReader(body); reader.offset < body.length;) {
    const item = readRequestItem(reader, request);
    if (item !== request) {
      visit(item);
      continue;
    }
    const argCount = reader.uint32();
    const views = ArgumentViews.take(argCount);
    reader.offset = views.readList(copy ?? body, reader.offset, argCount);
    if (shared !== null) views.keep(shared);
    request.args = copy === null ? views.strings : views;
    visit(request);
    views.release();
  }
  shared?.release();
}

/** Returns `request`, read up to its count of arguments, or an item of another kind. */
function readRequestItem(reader: BodyReader, request: ReceivedRequest): ProxyRequestItem {
  const kind = reader.uint8();
  if (kind === clientClosedKind) return { kind: "clientClosed", clientId: reader.id("clientId") };
  if (kind === replyReceivedKind) return { kind: "replyReceived", clientId: reader.id("clientId") };
  if (kind !== requestKind && kind !== termRequestKind && kind !== assumingRequestKind)
    reader.fail(`request kind ${kind} is unknown`);
  request.term = kind === termRequestKind ? readTerm(reader) : 0;
  request.assumedTerm = kind === assumingRequestKind ? readTerm(reader) : undefined;
  request.assumedIndex = kind === assumingRequestKind ? reader.id("index") : undefined;
  request.requestId = reader.id("requestId");
  request.clientId = reader.id("clientId");
  request.dbIndex = reader.uint16();
  request.protocol = readProtocol(reader);
  const flags = readFlags(reader);
  request.noTouch = (flags & 1) === 1;
  request.report = reportKinds[(flags & ~routingFlags) >>> 1];
  request.seesOneServer = (flags & oneServerFlag) === 0 ? undefined : true;
  request.assumesOneShard = (flags & oneShardFlag) === 0 ? undefined : true;
  request.getsPushes = (flags & pushesFlag) === 0 ? undefined : true;
  request.user = reader.text(reader.uint16(), request.user);
  request.replyBytesMax = (flags & replyLimitFlag) === 0 ? undefined : reader.uint32();
  return request;
}

class ReceivedRequest implements ProxyRequest {
  readonly kind = "request";
  requestId = 0;
  clientId = 0;
  dbIndex = 0;
  protocol: 2 | 3 = 2;
  noTouch = false;
  seesOneServer: true | undefined = undefined;
  assumesOneShard: true | undefined = undefined;
  getsPushes: true | undefined = undefined;
  replyBytesMax: number | undefined = undefined;
  report: ProxyRequest["report"] = undefined;
  user = "";
  args: ProxyRequest["args"] = [];
  term: Term = 0;
  assumedTerm: Term | undefined = undefined;
  assumedIndex: LogIndex | undefined = undefined;
}

/** As `decodeRequests`, for responses. Their bytes are views of `body`. */
export function decodeResponses(
  fields: readonly HeaderField[],
  body: Uint8Array,
): FrameItems<ProxyResponse> | string {
  const count = itemCount(fields, body);
  if (count === 0) return badCount;
  const error = readResponses(body, count, () => undefined);
  return error ?? { forEach: (visit) => void readResponses(body, count, visit) };
}

/** Returns what is wrong, or null. */
function readResponses(
  body: Uint8Array,
  count: number,
  visit: (response: ProxyResponse) => void,
): string | null {
  const reader = new BodyReader(body);
  const reply = {
    kind: "reply" as const,
    requestId: 0,
    bytes: new ByteRange(),
    tookMs: undefined as number | undefined,
  };
  for (let left = count; left > 0 && reader.error === null; left--) {
    const code = reader.uint8();
    const kind = code === timedReplyKind ? "reply" : code === unloggedKind ? "unlogged" : responseKinds[code];
    const requestId = reader.id("requestId");
    reply.tookMs = code === timedReplyKind ? reader.uint32() / 1000 : undefined;
    const length = reader.uint32();
    if (kind === "reply") {
      reply.requestId = requestId;
      reply.bytes.set(body, reader.offset, length);
      reader.skip(length);
      visit(reply);
      continue;
    }
    const bytes = reader.bytes(length);
    if (kind === undefined) reader.fail("a response of unknown kind");
    else if (kind === "waits" || kind === "report") visit({ kind, requestId, bytes });
    else if (length > 0) reader.fail(`bytes in a response of kind ${kind}`);
    else visit({ kind, requestId });
  }
  return reader.end();
}

/** What precedes the bytes of a reply in its message. */
export interface ReplyHead {
  readonly requestId: number;
  readonly tookMs: number | undefined;
  readonly headBytes: number;
  /** Of the reply. */
  readonly sizeBytes: number;
}

/** Null unless the message of `messageBytes` that begins with `head` is one reply. */
export function decodeReplyHead(head: Uint8Array, messageBytes: number): ReplyHead | null {
  const reader = new BodyReader(head);
  const code = reader.uint8();
  const requestId = reader.id("requestId");
  const tookMs = code === timedReplyKind ? reader.uint32() / 1000 : undefined;
  const sizeBytes = reader.uint32();
  const isReply = reader.error === null && (code === timedReplyKind || responseKinds[code] === "reply");
  const headBytes = reader.offset;
  return isReply && headBytes + sizeBytes === messageBytes
    ? { requestId, tookMs, headBytes, sizeBytes }
    : null;
}

const badCount = "invalid number of items";

/** How many items the header announces; 0 when it announces none or more than the body could hold. */
function itemCount(fields: readonly HeaderField[], body: Uint8Array): number {
  const reader = new FieldReader(fields);
  const count = reader.integer("count", 1, body.length);
  reader.end();
  return reader.error === null ? count : 0;
}

const routingFlags = oneServerFlag | oneShardFlag | pushesFlag | replyLimitFlag;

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
  error: string | null = null;

  constructor(body: Uint8Array) {
    this.body = Buffer.from(body.buffer, body.byteOffset, body.length);
  }

  skip(length: number): void {
    if (this.#has(length)) this.offset += length;
  }

  uint8(): number {
    return this.#has(1) ? this.body[this.offset++]! : 0;
  }

  uint16(): number {
    return this.uint8() + 256 * this.uint8();
  }

  uint32(): number {
    if (!this.#has(4)) return 0;
    this.offset += 4;
    return uint32At(this.body, this.offset - 4);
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

  /** Returns `last` if that has the same bytes. */
  text(length: number, last: string): string {
    if (!this.#has(length)) return "";
    const from = this.offset;
    this.offset += length;
    const isSame = length === last.length && commonBytes(this.body, from, last) === length;
    return isSame ? last : this.body.latin1Slice(from, this.offset);
  }

  /** After the last item: what is wrong with the body, or null. */
  end(): string | null {
    if (this.offset !== this.body.length) this.fail("bytes after the last item");
    return this.error;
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
