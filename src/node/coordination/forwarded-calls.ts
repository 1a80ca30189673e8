// Sends a data command to the leader of any shard, this node's own included, on the links that forward clients' commands. A command that
// surely was not executed is sent again until its time is up.

import { asBytes, type ByteRange } from "../../base/byte-range.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import type { Timer } from "../../base/clock.ts";
import { assert } from "../../base/assert.ts";
import { CallReport, type ReportedCall, reportMessage } from "../../engine/call-report.ts";
import { slotsOfCall } from "../../engine/slots/ownership.ts";
import { errors } from "../../resp/errors.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { Request, type Requester } from "../requests/request.ts";
import { callerOf } from "../requests/write-admission.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { RemoteShardProxy } from "./remote-shard-proxy.ts";
import { isTransient, isUnknownOutcome, type ShardCall, type ShardReply } from "./shard-calls.ts";
import type { LeadingMember } from "../requests/own-call.ts";

/** The part of `Sharding` that routes and holds requests. */
export interface ShardRouting {
  readonly proxy: RemoteShardProxy;
  readonly holdRefusal: string | null;
  holds(request: Request): boolean;
}

export interface ForwardedCallsOptions extends Pick<
  ShardEnvironment,
  "clock" | "commands" | "config" | "executedFor"
> {
  readonly member: LeadingMember &
    Pick<ShardMember, "followerReads" | "id" | "proxyOrigin" | "replica" | "wake"> & {
      readonly sharding: ShardRouting;
    };
}

const noReply = `-${errors.timeoutNoReply}\r\n`;
const retryMs = 10;
const idlePerShardMax = 64;

/** One for each member. */
export class ForwardedCalls {
  readonly #options: ForwardedCallsOptions;
  /** Calls that could not be sent, oldest first. */
  readonly #waiting = new Set<OpenCall>();
  /** Reusable clients, by shard. A leader keeps state for each client, and would need a message when each one ends. */
  readonly #idle = new Map<ShardId, CallClient[]>();
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: ForwardedCallsOptions) {
    this.#options = options;
  }

  /** As `ShardCalls.ask`. */
  ask(call: ShardCall, done: (reply: ShardReply) => void): () => void {
    const client = this.#idle.get(call.shardId)?.pop() ?? new CallClient();
    const open: OpenCall = {
      call,
      done,
      client,
      isClosed: false,
      isHeld: false,
      triedMs: 0,
      untilMs: call.untilMs,
      lostReply: null,
      skipped: 0,
      timer: null,
    };
    client.user = call.user ?? "";
    client.noTouch = call.noTouch ?? false;
    client.reported = call.reported ?? null;
    client.reply.protocol = call.protocol ?? 2;
    client.replied = (request, reply) => this.#replied(open, request, reply);
    const { clock } = this.#options;
    if (call.abortAtMs !== undefined)
      open.timer = clock.after(Math.max(0, call.abortAtMs - clock.monotonicMs()), () =>
        this.#finish(open, noReply),
      );
    this.#send(open);
    return () => this.#close(open);
  }

  /** To be called when calls that could not be sent may be sendable now. */
  retry(): void {
    if (this.#waiting.size === 0) return;
    for (const open of [...this.#waiting]) if (this.#waiting.delete(open)) this.#send(open);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #send(open: OpenCall): void {
    const { commands, clock, member } = this.#options;
    const { args, dbIndex = 0, shardId } = open.call;
    if (this.#isStopped) return;
    const nowMs = clock.monotonicMs();
    if (this.#isHeldForNow(open)) open.untilMs += nowMs - open.triedMs;
    open.triedMs = nowMs;
    member.wake();
    const found = commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    const request = new Request(open.client, found.command, args, dbIndex, found.isWrite);
    if (found.command.runsOthers === true) request.caller = callerOf(open.client.user, request, true);
    const { proxy } = member.sharding;
    const hasMoved = slotsOfCall(commands, request, proxy.pins).some(
      (slot) => proxy.shardOfSlot(slot) !== shardId,
    );
    if (!hasMoved && this.#submit(open, request)) return;
    // In the search for a new leader, the current node may be the dead one.
    if (open.skipped > 0) open.skipped++;
    const isLate = nowMs >= open.untilMs && !this.#isHeldForNow(open);
    if (hasMoved || isLate) this.#end(open, open.lostReply);
    else this.#wait(open);
  }

  /** This node holds the call back for a reason that will pass. */
  #isHeldForNow({ isHeld }: OpenCall): boolean {
    return isHeld && this.#options.member.sharding.holdRefusal === null;
  }

  #submit(open: OpenCall, request: Request): boolean {
    const { member } = this.#options;
    const { disposition, replica, sharding } = member;
    open.isHeld = false;
    if (open.call.shardId !== replica.stateMachine.keyspace.shard?.id) {
      const route = sharding.proxy.routeToShard(open.call.shardId, open.skipped);
      return route !== null && sharding.proxy.submit(request, route);
    }
    if (disposition !== "serve") return disposition !== "wait" && member.followerReads.submit(request);
    open.isHeld = sharding.holds(request);
    if (open.isHeld) return false;
    const refusal = request.isWrite ? member.writeRefusal(request) : null;
    if (refusal !== null) this.#replied(open, null, `-${refusal}\r\n`);
    else if (request.isWrite) return replica.submitWrite(request);
    else replica.submitRead(request);
    return true;
  }

  /** As `CallClient.replied`. */
  #replied(open: OpenCall, executed: Request | null, reply: string | null): void {
    const { clock, config, executedFor, member } = this.#options;
    if (executed !== null) executedFor?.(member.id, executed);
    if (open.isClosed) return;
    // Another node's result is handled in the turn in which it arrives. This node's own comes while its command is still running.
    if (executed === null && reply?.startsWith("-") === false) return this.#finish(open, reply);
    const { isRepeatable = false } = open.call;
    // Another leader has held the call, except for the time that it takes to notice its loss.
    if (reply === null)
      open.untilMs += Math.max(0, clock.monotonicMs() - open.triedMs - config.get("election-timeout"));
    const [, slot, address] = /^-MOVED (\d+) (\S+)\r\n/.exec(reply?.slice(0, 400) ?? "") ?? [];
    if (address !== undefined) member.sharding.proxy.redirected(Number(slot), address);
    open.skipped = reply === null ? open.skipped + 1 : 0;
    if (reply !== null && isUnknownOutcome(reply)) open.lostReply = reply;
    const isResent = reply === null || address !== undefined || (isRepeatable && isTransient(reply));
    if (!isResent) this.#end(open, reply);
    else if (clock.monotonicMs() >= open.untilMs) this.#end(open, open.lostReply);
    else {
      // Once the other node has returned a request unexecuted, it refuses all further requests of that requester.
      clock.endOfTurn(() => this.#forget(open));
      clock.endOfTurn(() => open.isClosed || this.#wait(open));
    }
  }

  #wait(open: OpenCall): void {
    this.#waiting.add(open);
    this.#timer ??= this.#options.clock.after(retryMs, () => {
      this.#timer = null;
      this.retry();
    });
  }

  #end(open: OpenCall, reply: ShardReply): void {
    this.#options.clock.endOfTurn(() => this.#finish(open, reply));
  }

  #finish(open: OpenCall, reply: ShardReply): void {
    open.timer?.cancel();
    if (open.isClosed || this.#isStopped) return;
    if (reply === null || reply.startsWith("-") || !this.#keepClient(open)) this.#close(open);
    open.done(reply);
  }

  /** Closes a call that has its reply, and keeps its client for another; false if enough are kept. */
  #keepClient(open: OpenCall): boolean {
    const idle = this.#idle.get(open.call.shardId) ?? [];
    if (idle.length >= idlePerShardMax) return false;
    open.isClosed = true;
    idle.push(open.client);
    this.#idle.set(open.call.shardId, idle);
    return true;
  }

  #close(open: OpenCall): void {
    if (open.isClosed) return;
    open.isClosed = true;
    open.client.isClosed = true;
    this.#waiting.delete(open);
    this.#forget(open);
  }

  #forget({ client }: OpenCall): void {
    const { proxyOrigin, replica, sharding } = this.#options.member;
    if (this.#isStopped) return;
    sharding.proxy.forget(client);
    proxyOrigin.forget(client);
    replica.forget(client);
  }
}

interface OpenCall {
  readonly call: ShardCall;
  readonly done: (reply: ShardReply) => void;
  readonly client: CallClient;
  isClosed: boolean;
  /** This node leads the shard, and holds the call back. */
  isHeld: boolean;
  /** When it was last sent or held back, on the monotonic clock. */
  triedMs: number;
  /** As `call.untilMs`, plus the time for which leaders have held the call back. */
  untilMs: number;
  /** The error of an earlier attempt whose outcome is unknown. */
  lostReply: string | null;
  /** How many nodes in a row have returned the call unexecuted. A follower names its leader only for a command with keys. */
  skipped: number;
  timer: Timer | null;
}

/** What a leader sees as the client of a call. It makes one call at a time. */
class CallClient implements Requester {
  readonly reply = new ReplyBuffer();
  user = "";
  noTouch = false;
  isClosed = false;
  pendingReads = 0;
  pendingWrites = 0;
  batchNumber = 0;
  pendingProxied = 0;
  reported: ReportedCall | null = null;
  /** `executed` is the request if it has run on this node. `reply` is null if the request was returned unexecuted. */
  replied: (executed: Request | null, reply: string | null) => void = () => undefined;

  answered(request: Request): void {
    this.#takeReport(request);
    this.replied(request, byteStringOf(this.reply.takeAll()));
  }

  answeredByLeader(request: Request, encoded: Uint8Array | ByteRange): void {
    this.#takeReport(request);
    this.replied(null, byteStringOf(asBytes(encoded)));
  }

  takeBack(): void {
    this.replied(null, null);
  }

  #takeReport({ report }: Request): void {
    if (report === null || this.reported === null) return;
    for (const [shardId, index] of report.published) reportMessage(this.reported, shardId, index);
    // Every shard reports the same denial, which is counted once.
    if (this.reported.report?.denials[0] !== undefined) return;
    for (const denial of report.denials) (this.reported.report ??= new CallReport(false)).addDenial(denial);
  }
}
