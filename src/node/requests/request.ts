// One command of one client on its way through the node, and the little that the node needs to know of who asked.

import type { ArgumentViews } from "../../base/argument-views.ts";
import type { ByteString } from "../../base/byte-range.ts";
import type { CallReport } from "../../engine/call-report.ts";
import type { DataCommand } from "../../engine/command.ts";
import { type Call, nobody, type Returnable } from "../../engine/call.ts";
import type { CallSlot } from "../../engine/slots/ownership.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import type { Reply } from "../../resp/reply.ts";
import { noPins, type Pins } from "../../sharding/state/pins.ts";
import type { PassedFrom } from "./batch.ts";
import type { LongWait } from "./long-waits.ts";
import type { Run } from "./run.ts";
import type { Remainder } from "../../engine/ports/continuation.ts";

/** Called once, with an error reply or null. */
export type Done = (error: string | null) => void;

/** Whoever waits for replies: a client's connection, or the stand-in for a client of a proxying follower. */
export interface Requester {
  /** Where answers go, in the requester's protocol. Answers are written in the order of the requests. */
  readonly reply: Reply;
  /** Whose permissions count. */
  readonly user: string;
  /** Its reads are not noted as accesses (CLIENT NO-TOUCH). */
  readonly noTouch: boolean;
  /** When bytes last came from it, on the monotonic clock; undefined where nobody notes that. */
  readonly lastActiveAtMs?: number;
  /** Nobody reads the answers any more. */
  readonly isClosed: boolean;
  /**
   * Whether nobody would get an answer to a command that has waited for a key. Looks at the connection itself, as word of its end may
   * be on its way, and closes it then. Missing where no client is connected.
   */
  hasGone?(): boolean;
  /** Reads handed to the node and not answered yet. This and the other counts are kept by pending-work.ts. */
  pendingReads: number;
  /** Writes, and reads queued behind them, handed to the node and not answered yet. */
  pendingWrites: number;
  /** Of the last batch that holds a write of it. The node sets it. */
  batchNumber: number;
  /** Requests handed to the leader through the proxy and not answered yet. */
  pendingProxied: number;
  /** The answer to `request` has just been written to `reply`. */
  answered(request: Request): void;
  /** `request` waits for a key, as number `waiterId` in the state; `answered` or `takeBack` comes some time. */
  waits?(request: Request, waiterId: number): void;
  /** As `Continuation.leave`, right before `answered` or `answeredByLeader`. */
  keep?(remainder: Remainder): void;
  /** `request` was surely not executed and its answer is open again: dispatch it anew, before any newer input. */
  takeBack(request: Request): void;
  /** An answer that the leader has encoded in the requester's protocol: pass it on as it is. */
  answeredByLeader(request: Request, encodedReply: Uint8Array): void;
}

/** A data command waiting to be executed at its place in the log, or at a confirmed point of it. */
export class Request implements Call {
  /** These four change only in a request that stands for one command of a run after the other (run.ts). */
  requester: Requester;
  command: DataCommand;
  dbIndex: number;
  /** Whether the command goes into the log. */
  isWrite: boolean;
  views: ArgumentViews | null = null;
  soleKey: ByteString | null = null;
  /** The run whose last command this is. */
  endedRun: Run | null = null;
  /** Who asks; set for commands that run others, which ask what this user may. */
  caller: Caller = nobody;
  returnable: Returnable = "no";
  /** Its reply says that it was not executed and can be sent again, so the requester's later requests must not be executed either. */
  endsSequence = false;
  /** The follower that has passed on this write, and wants to find it in the log. */
  origin: PassedFrom | null = null;
  /** The id under which another node has forwarded it; -1 for a request of this node. */
  forwardedId = -1;
  /** A follower has routed it without knowing of other shards, and might have used them if it had. */
  assumesOneShard = false;
  slot: CallSlot | null = null;
  slots: readonly number[] | null = null;
  slotPins: Pins = noPins;
  report: CallReport | null = null;
  /** Milliseconds that executing it took; set before it is answered by this node. */
  tookMs = 0;
  /** What the write waited for before that, if it was for long. */
  longWait: LongWait | null = null;
  /** One that has waited and is taken back asks for the rest of its time. */
  args: readonly string[];

  constructor(
    requester: Requester,
    command: DataCommand,
    args: readonly string[],
    dbIndex: number,
    isWrite: boolean,
  ) {
    this.requester = requester;
    this.command = command;
    this.args = args;
    this.dbIndex = dbIndex;
    this.isWrite = isWrite;
  }

  /** As `Run.count`. */
  get count(): number {
    return 1;
  }
}
