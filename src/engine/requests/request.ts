// One data command on its way through the node, and what the node needs to know about its sender.

import { ArgumentViews, type GivenArguments } from "../../base/argument-views.ts";
import { assert } from "../../base/assert.ts";
import type { ByteRange } from "../../base/byte-range.ts";
import { Spares } from "../../base/spares.ts";
import type { CallReport, ReportedCall } from "../call-report.ts";
import type { DataCommand } from "../command.ts";
import { type Call, nobody, type Returnable } from "../call.ts";
import type { CallSlot } from "../slots/ownership.ts";
import type { FoundCommand } from "../table.ts";
import type { QueuedCommand } from "../transactions/transaction.ts";
import type { FetchWait } from "../../keyspace/tier/tier-store.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import type { Reply } from "../../resp/reply.ts";
import { noPins, type Pins } from "../../shard-state/pins.ts";
import type { Lane, OpenRequests } from "./open-requests.ts";
import type { Remainder } from "../ports/continuation.ts";

/** What becomes of a data command that comes in now. A gateway has only `proxy` and `wait`. */
export type Disposition = "serve" | "proxy" | "redirect" | "wait" | "refuse";

/** Called once, with an error reply or null. */
export type Done = (error: string | null) => void;

/** A client that is not notified of its own changes (CLIENT TRACKING with NOLOOP). */
export interface Author {
  /** A write of this client has been sent to another node with this request id. */
  forwarded(requestId: number): void;
}

/** Whoever waits for replies: a client's connection, or the stand-in for a client of a proxying follower. */
export interface Requester {
  /** Where answers go, in the requester's protocol. Answers are written in the order of the requests. */
  readonly reply: Reply;
  /** Whose permissions count (permissions/user-id.ts). */
  readonly userId: string;
  /** Its reads are not noted as accesses (CLIENT NO-TOUCH). */
  readonly noTouch: boolean;
  /** Set if all changes that its requests make are those of one such client. */
  readonly author?: Author | null;
  /** When bytes last came from it, on the monotonic clock; undefined if that is not recorded. */
  readonly lastActiveAtMs?: number;
  /** It has subscriptions or tracks keys, so its replies must not pass the messages that were published before them. */
  readonly getsPushes?: boolean;
  /** If its transaction runs on this node: is called after the messages of each command, and before those of the next. */
  readonly innerCallEnded?: (() => void) | undefined;
  /** Its gateway confirms that this node leads, so its reads need no round. It does not change while the requester has open requests. */
  readonly confirmsReads?: boolean;
  /** Its node is too old to follow a pop that is not in the log. */
  readonly needsLoggedPops?: boolean;
  /** It has left so many replies unread that no more should be sent. */
  readonly isOutputFull?: boolean;
  /** An element would be lost if the outcome of its write stayed unknown, so the write does not time out while no leader can be heard. */
  readonly needsOutcome?: boolean;
  /** Its write is a transaction of only this pop, whose keys were on several shards. */
  readonly pop?: Pick<Request, "args" | "command" | "dbIndex"> | undefined;
  /** Nobody reads the answers any more. */
  readonly isClosed: boolean;
  /**
   * Whether the client of a blocked command has disconnected. It asks the socket, because the event may not have been delivered yet, and
   * closes the connection if so. It says no while an earlier reply is missing. That is assumed of a client with several requests, unless
   * `asking` is the oldest. Missing for requesters without a connection.
   */
  hasGone?(asking?: ReportedCall): boolean;
  /** How its blocking command is to end instead of waiting again, because of CLIENT UNBLOCK. */
  readonly unblocking?: "timeout" | "error" | null;
  readonly open: OpenRequests;
  /** The answer to `request` has just been written to `reply`. */
  answered(request: Request): void;
  /** `request` waits for a key, as number `waiterId` in the state; `answered` or `takeBack` comes some time. A deferred pop is reported again once it is logged. */
  waits?(request: Request, waiterId: number): void;
  /** This node has applied the forwarded `request` without an error, but the answer comes later. */
  applied?(request: Request): void;
  /** As `Continuation.leave`, right before `answered` or `answeredByLeader`. */
  keep?(remainder: Remainder): void;
  /** `request` was certainly not executed, and has no reply: dispatch it again, before any newer input. */
  takeBack(request: Request): void;
  /** An answer that the leader has encoded in the requester's protocol: pass it on as it is. Its bytes are valid during the call. */
  answeredByLeader(request: Request, encodedReply: Uint8Array | ByteRange): void;
  /**
   * Where the leader's reply to `request` can be written in parts. With `later`, earlier replies have to come first; with null, the whole
   * reply is needed. While it is being written, `flushed` is called whenever `isOutputFull` may have ended.
   */
  outletFor?(request: Request, flushed: () => void): ReplyOutlet | "later" | null;
}

/** Takes one encoded reply in parts. */
export interface ReplyOutlet {
  /** `part` is valid during the call. */
  write(part: Uint8Array): void;
  /** The reply is complete. `answeredByLeader` follows, without bytes. */
  end(): void;
  /** The rest will never come, so the connection is closed. */
  cut(): void;
}

/** The follower that has forwarded a command, and its request id, by which that follower finds the outcome in its log. */
export interface PassedFrom {
  readonly node: number;
  readonly requestId: number;
}

/** Why a write took long to be committed; the three add up to `totalMs`. */
export interface LongWait {
  readonly totalMs: number;
  readonly diskMs: number;
  readonly networkMs: number;
  readonly processorMs: number;
  /** The node that was waited for. */
  readonly nodeId: number;
}

const spares = new Spares<Request>(240);

/** A data command from its admission to its reply. It waits to be executed at its place in the log, or at a confirmed point of it. */
export class Request implements Call {
  requester!: Requester;
  command!: DataCommand;
  dbIndex = 0;
  /** Whether the command goes into the log. */
  isWrite = false;
  /** The arguments in the bytes in which they arrived; null if they are strings. */
  views: ArgumentViews | null = null;
  /** Set for commands that run others, and check this user's permissions for them. */
  caller: Caller = nobody;
  returnable: Returnable = "no";
  /** Its reply says that it was not executed and can be sent again, so the requester's later requests must not be executed either. */
  endsSequence = false;
  /** The node that has forwarded this write, and will look for it in the log. */
  origin: PassedFrom | null = null;
  /** The id under which another node has forwarded it; -1 for a request of this node. */
  forwardedId = -1;
  /** A follower has routed it without knowing of other shards, and might have used them if it had. */
  assumesOneShard = false;
  /** It is the logged form of a read (forwarding/logged-reads.ts). */
  standsForRead = false;
  /** It is a write that the leader has kept out of its log (node/replica/deferred-pops.ts). */
  isDeferred = false;
  /** Null unless it is among the open requests of its requester. */
  lane: Lane | null = null;
  slot: CallSlot | null = null;
  slots: readonly number[] | null = null;
  slotPins: Pins = noPins;
  report: CallReport | null = null;
  /** For a read whose cold values are being fetched, or have been. */
  fetch: FetchWait | null = null;
  /** Milliseconds that executing it took; set before it is answered by this node. */
  tookMs = 0;
  /** What the write waited for before that, if it was for long. */
  longWait: LongWait | null = null;
  /** For a client's transaction: its commands. */
  queued: readonly QueuedCommand[] | null = null;
  #args: readonly string[] | null = null;
  /** Reused for `origin`. */
  #origin: { node: number; requestId: number } | null = null;

  constructor(
    requester: Requester,
    command: DataCommand,
    args: GivenArguments,
    dbIndex: number,
    isWrite: boolean,
  ) {
    this.isWrite = isWrite;
    this.#begin(requester, command, args, dbIndex);
  }

  /** As the constructor, but it reuses a request that has been released. `found` is a data command. */
  static take(requester: Requester, found: FoundCommand, args: GivenArguments, dbIndex: number): Request {
    const command = found.command as DataCommand;
    const request = spares.take();
    if (request === undefined) return new Request(requester, command, args, dbIndex, found.isWrite);
    request.isWrite = found.isWrite;
    request.#begin(requester, command, args, dbIndex);
    return request;
  }

  #begin(requester: Requester, command: DataCommand, args: GivenArguments, dbIndex: number): void {
    this.requester = requester;
    this.command = command;
    this.dbIndex = dbIndex;
    if (args instanceof ArgumentViews) this.views = args.hold();
    else this.#args = args;
  }

  /** Makes strings of the arguments when it is first read. From then on the request is never reused, so anybody may keep it. */
  get args(): readonly string[] {
    return (this.#args ??= this.views!.strings);
  }

  /** A command that has waited and is taken back asks for the rest of its time. */
  set args(args: readonly string[]) {
    this.#args = args;
    this.#releaseViews();
  }

  /** For a request that may wait for long: it must not keep the chunk or frame in which it arrived. */
  keepOnlyStrings(): void {
    this.#args ??= this.views!.strings;
    this.#releaseViews();
  }

  /** Sets `origin` to `node` and `forwardedId`. */
  setOrigin(node: number): void {
    const origin = (this.#origin ??= { node, requestId: 0 });
    origin.node = node;
    origin.requestId = this.forwardedId;
    this.origin = origin;
  }

  /** The request has been answered, or was not taken. Unless `args` has been read, it is reused, and nobody may use it any more. */
  release(): void {
    assert(this.lane === null, "no open request to be reused");
    if (this.views === null) return;
    this.#releaseViews();
    if (this.#args !== null) return;
    this.requester = undefined as never;
    this.slot = this.slots = null;
    this.clearAttempt(nobody);
    spares.put(this);
  }

  /** Forgets what admitting and executing it have recorded, so that it can be submitted again. */
  clearAttempt(caller: Caller): void {
    this.caller = caller;
    this.returnable = "no";
    this.endsSequence = this.assumesOneShard = this.standsForRead = this.isDeferred = false;
    this.origin = this.report = this.fetch = this.longWait = null;
    this.forwardedId = -1;
    this.tookMs = 0;
  }

  #releaseViews(): void {
    this.views?.release();
    this.views = null;
  }
}

/** Takes the requester's reads out of `reads`, in their order. Null, with nothing taken, if it has reads under way elsewhere too. */
export function takeReadsOf(reads: Request[], requester: Requester): Request[] | null {
  // They are nearly always the last ones.
  let from = reads.length;
  for (let left = requester.open.readCount; left > 0;) {
    if (--from < 0) return null;
    if (reads[from]!.requester === requester) left--;
  }
  const own: Request[] = [];
  for (const read of reads.splice(from)) (read.requester === requester ? own : reads).push(read);
  return own;
}

/**
 * The caller of a command that runs others, before it is admitted. A read is not logged, so it gets this build's limits at any feature
 * level.
 */
export function callerOf(
  user: string,
  { isWrite }: Request,
  seesOneServer: boolean,
  replyBytesMax?: number,
): Caller {
  return { user, noMemory: false, mayRunLong: !isWrite, seesOneServer, replyBytesMax };
}
