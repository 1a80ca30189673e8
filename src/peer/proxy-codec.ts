// The frames of the proxy channel: commands of clients that a follower passes to the leader, and the leader's answers.
// It knows how they lie in a frame's body, not what a command means. Several of them, those of one turn, share a frame;
// its header is [number of items]. proxy-decoder.ts reads them.
//
//   request   u8 kind = 0, f64 requestId, f64 clientId, u16 dbIndex, u8 protocol, u8 flags, u16 + user, u32 argc, argc × (u32 + bytes)
//             u8 kind = 2, f64 term, and the same               valid in that term only, and to be found in the log
//             u8 kind = 3, f64 term, f64 index, and the same    a read whose gateway confirms the leader (from feature level 19)
//   closed    u8 kind = 1, f64 clientId                          the client is gone: nobody waits for its answers
//   received  u8 kind = 4, f64 clientId                          the reply to its oldest `unlogged` read has arrived (from level 19)
//
//   response  u8 kind, f64 requestId, u32 + bytes: of the reply (kind 0), of what waits (kind 3), of a report (kind 4); none for
//             the other kinds
//             u8 kind = 5, f64 requestId, u32 microseconds, u32 + bytes     a reply to a gateway, with its execution time
//             u8 kind = 7, f64 requestId, u32 0                             unlogged (from level 19)
//
// The flags are 1 for noTouch, plus 2 or 4 for a report without or with the keys that were read (from feature level 10),
// plus 8 for a client that sees all shards as one server, plus 16 if the sender knows no other shard (both from feature level 15),
// plus 32 for a gateway's client that has subscriptions or tracks keys (from feature level 18), plus 64 if a u32 with the largest reply
// that the sender can hold follows the user (from feature level 20).
// Numbers are little-endian; "u16 + user" is a length and that many bytes. Strings are byte strings (one char per byte,
// below 256), written as those bytes: UTF-8 would double every byte from 128 on.

import type { Arguments, GivenArguments } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { ByteRange, type ByteString, uint32At, writeBytes } from "../base/byte-range.ts";
import type { LogIndex, Term } from "../raft/types.ts";

/** What a gateway confirms itself before it uses the reply to a read. */
export interface Assumption {
  /** The term that the receiver leads. */
  readonly assumedTerm: Term;
  /** The entry with the membership whose voters the gateway asks. */
  readonly assumedIndex: LogIndex;
}

/** One command of one client of the sending node. */
export interface ProxyRequest<Args = GivenArguments> {
  readonly kind: "request";
  /** Chosen by the sender, unique on the link; the response carries it. A safe integer from 0. */
  readonly requestId: number;
  /** The client at the sender: its requests are executed in order. A safe integer from 0. */
  readonly clientId: number;
  /** Below 65,536. */
  readonly dbIndex: number;
  readonly protocol: 2 | 3;
  /** CLIENT NO-TOUCH is on. */
  readonly noTouch: boolean;
  /** As `Caller.seesOneServer`. */
  readonly seesOneServer?: true | undefined;
  /** As `Request.assumesOneShard`. */
  readonly assumesOneShard?: true | undefined;
  /** As `Requester.getsPushes`. */
  readonly getsPushes?: true | undefined;
  /** As `Caller.replyBytesMax`; below 2^32. */
  readonly replyBytesMax?: number | undefined;
  /** What the sender wants to be told before the reply (engine/call-report.ts); nothing when left out. */
  readonly report?: "denials" | "reads" | undefined;
  /** The id of the user whose permissions count; a byte string below 65,536 bytes. */
  readonly user: string;
  /** Name and arguments; byte strings. At least one. */
  readonly args: Args;
  /** The term in which the leader may execute it, and then notes in the log where it came from; 0: any, and no notes. */
  readonly term: Term;
  /** As in `Assumption`; only without a `term`. */
  readonly assumedTerm?: Term | undefined;
  readonly assumedIndex?: LogIndex | undefined;
}

/** The client is gone: what it had waiting needs no answer. */
export interface ProxyClientClosed {
  readonly kind: "clientClosed";
  readonly clientId: number;
}

/** The gateway has the reply to the client's oldest read that was reported as `unlogged`. */
export interface ProxyReplyReceived {
  readonly kind: "replyReceived";
  readonly clientId: number;
}

export type ProxyRequestItem = ProxyRequest | ProxyClientClosed | ProxyReplyReceived;

/** A large reply or request whose bytes are made as they are taken, as in a `ReplyBuffer`. */
export interface LazyBytes {
  readonly sizeBytes: number;
  flushTo(write: (chunk: Uint8Array) => number): boolean;
}

/** A part of a large reply, as its receiver gets it. */
export interface ReplyPart {
  readonly kind: "part";
  readonly requestId: number;
  readonly tookMs: number | undefined;
  /** Of the whole reply. */
  readonly sizeBytes: number;
  readonly offset: number;
  /** They are valid during the visit. Those of the first part may be empty. */
  readonly bytes: Uint8Array;
  readonly isFirst: boolean;
  /** The sizes of all messages that have begun to arrive on the link, with this one. */
  readonly begunBytes: number;
}

export type ProxyResponse =
  /** The whole reply in the request's protocol. */
  | {
      readonly kind: "reply";
      readonly requestId: number;
      readonly bytes: Uint8Array | ByteRange;
      /** How long the command took to execute. Only gateways are told. */
      readonly tookMs?: number | undefined;
      /** For sending only: it stands in the place of `bytes`, which are empty, and belongs to the link from then on. */
      readonly rest?: LazyBytes | undefined;
    }
  | ReplyPart
  /** Surely not executed and never will be: it may be sent again, here or elsewhere. */
  | { readonly kind: "notExecuted"; readonly requestId: number }
  /** Executed, not executed, or yet to be executed: nobody can tell. */
  | { readonly kind: "unknownOutcome"; readonly requestId: number }
  /** The read has a term, and is not logged. Its reply follows, and the client's writes wait until that is acknowledged. */
  | { readonly kind: "unlogged"; readonly requestId: number }
  /** The command waits for a key, and will be answered some time; `bytes` are what the node says of it. */
  | { readonly kind: "waits"; readonly requestId: number; readonly bytes: Uint8Array }
  /** Comes right before the reply, if the request has asked for it and there is something to tell. */
  | { readonly kind: "report"; readonly requestId: number; readonly bytes: Uint8Array };

/** What can be sent: its arguments may be ranges, which are copied at once. */
export type SentRequest = ProxyRequest<Arguments>;

/** The items of a frame. An item may be valid only during its visit, and whoever keeps its views holds them. */
export interface FrameItems<Item> {
  forEach(visit: (item: Item) => void): void;
}

export const requestKind = 0;
export const clientClosedKind = 1;
export const termRequestKind = 2;
export const assumingRequestKind = 3;
export const replyReceivedKind = 4;
export const responseKinds = ["reply", "notExecuted", "unknownOutcome", "waits", "report"] as const;
export const timedReplyKind = 5;
export const unloggedKind = 7;
export const reportKinds = [undefined, "denials", "reads"] as const;
export const oneServerFlag = 8;
export const oneShardFlag = 16;
export const pushesFlag = 32;
export const replyLimitFlag = 64;
const userBytesMax = 0xffff;
const lengthMax = 0xffff_ffff;

/** By the kind of a request, the bytes between that and its id. */
const prefixBytes: Readonly<Record<number, number>> = {
  [requestKind]: 0,
  [termRequestKind]: 8,
  [assumingRequestKind]: 16,
};

function kindOf({ assumedTerm, term }: SentRequest): number {
  return term !== 0 ? termRequestKind : assumedTerm === undefined ? requestKind : assumingRequestKind;
}

/** Size of a request on the wire, an upper bound of what it adds to a frame. */
export function requestSizeBytes(request: SentRequest): number {
  let size = 1 + prefixBytes[kindOf(request)]! + 8 + 8 + 2 + 1 + 1 + 2 + request.user.length + 4;
  if (request.replyBytesMax !== undefined) size += 4;
  for (let i = 0; i < request.args.length; i++) size += 4 + request.args[i]!.length;
  return size;
}

/** Size of a response's fixed part. */
export const responseHeadBytes = 1 + 8 + 4;

/** With the two sizes of its error, the arguments that the receiver puts in the place of those of a request. */
export const droppedRequestWord = "raft.dropped";

/** Where the count of arguments is in the request that begins with `head`; Infinity if that is no request. */
function argumentsAt(head: Uint8Array): number {
  const userAt = (prefixBytes[head[0]!] ?? Infinity) + 1 + 8 + 8 + 2 + 1 + 1;
  const limitBytes = ((head[userAt - 1] ?? 0) & replyLimitFlag) === 0 ? 0 : 4;
  return userAt + 2 + limitBytes + (head[userAt] ?? 0) + 256 * (head[userAt + 1] ?? 0);
}

/** Whether `head` has all of a request up to its count of arguments. */
export function beginsRequest(head: Uint8Array): boolean {
  return argumentsAt(head) + 4 <= head.length;
}

/** Only if `beginsRequest(head)`. */
export function argumentCountOf(head: Uint8Array): number {
  return uint32At(head, argumentsAt(head));
}

/** The request in the place of the one that begins with `head`. */
export function droppedRequestOf(head: Uint8Array, neededBytes: number, leftBytes: number): Uint8Array {
  const args = [droppedRequestWord, String(neededBytes), String(leftBytes)];
  const uint32 = (number: number): Uint8Array => Uint8Array.of(number, 0, 0, 0);
  const texts = args.flatMap((arg) => [uint32(arg.length), Buffer.from(arg, "latin1")]);
  return Buffer.concat([head.subarray(0, argumentsAt(head)), uint32(args.length), ...texts]);
}

const batchBytesMin = 4096;
const copiedBytesMax = 512;

/** Collects items for one frame. */
export class ProxyBatch {
  #buffer: Buffer = noBytes;
  #size = 0;
  /** How many items it holds. */
  count = 0;

  get sizeBytes(): number {
    return this.#size;
  }

  request(request: SentRequest): void {
    this.#reserve(requestSizeBytes(request));
    this.#requestHead(request);
    for (let i = 0; i < request.args.length; i++) {
      const arg = request.args[i]!;
      this.#uint32(arg.length);
      this.#bytesOf(arg);
    }
  }

  /** Adds a request up to its count of arguments. The arguments have to follow the batch. */
  requestHead(request: SentRequest): void {
    this.#reserve(requestSizeBytes({ ...request, args: [] }));
    this.#requestHead(request);
  }

  #requestHead(request: SentRequest): void {
    assert(request.user.length <= userBytesMax, "a user name is below 64 kB");
    assert(request.args.length > 0, "a proxied request has a command name");
    const kind = kindOf(request);
    this.#uint8(kind);
    if (kind === termRequestKind) this.#double(request.term);
    else if (kind === assumingRequestKind) {
      this.#double(request.assumedTerm!);
      this.#double(request.assumedIndex!);
    }
    this.#double(request.requestId);
    this.#double(request.clientId);
    this.#uint16(request.dbIndex);
    this.#uint8(request.protocol);
    this.#uint8(
      (request.noTouch ? 1 : 0) +
        2 * reportKinds.indexOf(request.report) +
        (request.seesOneServer === true ? oneServerFlag : 0) +
        (request.assumesOneShard === true ? oneShardFlag : 0) +
        (request.getsPushes === true ? pushesFlag : 0) +
        (request.replyBytesMax === undefined ? 0 : replyLimitFlag),
    );
    this.#uint16(request.user.length);
    this.#bytesOf(request.user);
    if (request.replyBytesMax !== undefined) this.#uint32(request.replyBytesMax);
    this.#uint32(request.args.length);
    this.count++;
  }

  clientClosed(clientId: number): void {
    this.#aboutClient(clientClosedKind, clientId);
  }

  replyReceived(clientId: number): void {
    this.#aboutClient(replyReceivedKind, clientId);
  }

  #aboutClient(kind: number, clientId: number): void {
    this.#reserve(1 + 8);
    this.#uint8(kind);
    this.#double(clientId);
    this.count++;
  }

  /** Adds a response; the bytes of its reply are copied. If it has a `rest`, that has to follow the batch. */
  response(response: ProxyResponse): void {
    assert(response.kind !== "part", "a response that can be sent");
    const bytes = "bytes" in response ? response.bytes : noBytes;
    assert(bytes.length <= lengthMax, "a reply is below 4 GB");
    const tookMs = response.kind === "reply" ? response.tookMs : undefined;
    this.#reserve(responseHeadBytes + 4 + bytes.length);
    if (response.kind === "unlogged") this.#uint8(unloggedKind);
    else this.#uint8(tookMs === undefined ? responseKinds.indexOf(response.kind) : timedReplyKind);
    this.#double(response.requestId);
    if (tookMs !== undefined) this.#uint32(Math.min(lengthMax, Math.max(1, Math.round(1000 * tookMs))));
    this.#uint32(bytes.length + (response.kind === "reply" ? (response.rest?.sizeBytes ?? 0) : 0));
    if (bytes instanceof ByteRange) writeBytes(this.#buffer, this.#size, bytes);
    else this.#buffer.set(bytes, this.#size);
    this.#size += bytes.length;
    this.count++;
  }

  /** The items' bytes, which are the caller's now; the batch is empty afterwards. */
  take(): Uint8Array {
    // Copying a small batch is cheaper than a new buffer for the next one, which took 5 % of the time of a forwarded command.
    const isCopied = this.#size <= copiedBytesMax && this.#buffer.length === batchBytesMin;
    const items = this.#buffer.subarray(0, this.#size);
    const taken = isCopied ? new Uint8Array(items) : items;
    if (!isCopied) this.#buffer = noBytes;
    this.#size = 0;
    this.count = 0;
    return taken;
  }

  #reserve(sizeBytes: number): void {
    const needed = this.#size + sizeBytes;
    if (needed <= this.#buffer.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#buffer.length, batchBytesMin));
    grown.set(this.#buffer.subarray(0, this.#size));
    this.#buffer = grown;
  }

  #uint8(value: number): void {
    this.#size = this.#buffer.writeUInt8(value, this.#size);
  }

  #uint16(value: number): void {
    this.#size = this.#buffer.writeUInt16LE(value, this.#size);
  }

  #uint32(value: number): void {
    this.#size = this.#buffer.writeUInt32LE(value, this.#size);
  }

  #double(value: number): void {
    this.#size = this.#buffer.writeDoubleLE(value, this.#size);
  }

  #bytesOf(text: ByteString): void {
    writeBytes(this.#buffer, this.#size, text);
    this.#size += text.length;
  }
}

const noBytes = Buffer.alloc(0);
