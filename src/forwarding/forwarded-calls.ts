// Sends a data command to the leader of any shard, this node's own included, on the links that forward clients' commands. A command that
// surely was not executed is sent again until its time is up.

import { byteStringOf } from "../base/byte-strings.ts";
import type { Timer } from "../base/clock.ts";
import { freeBytes } from "../base/free-bytes.ts";
import { largeMessageBytesMin } from "../peer/flow/part-sender.ts";
import { assert } from "../base/assert.ts";
import { CallReport, type ReportedCall, reportMessage } from "../engine/call-report.ts";
import { type CallOutcome, isTransient, noReply, outcomeOf, unsent } from "../engine/slots/call-outcome.ts";
import { slotsOfCall } from "../engine/slots/ownership.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { type Author, callerOf, Request, type Requester } from "../engine/requests/request.ts";
import type { ForwardingEnvironment } from "./forwarder.ts";
import type { RemoteShardProxy } from "./remote-shard-proxy.ts";
import { OwnCall } from "../engine/requests/own-call.ts";

export interface ShardCall {
  readonly shardId: ShardId;
  readonly args: readonly string[];
  /** It is sent again until then, on the monotonic clock. Default: for `leader-wait-timeout`. */
  readonly untilMs?: number;
  /** From then on the reply is not waited for, and is an unknown outcome. */
  readonly abortAtMs?: number | undefined;
  readonly dbIndex?: number;
  /** Whose permissions count; the node's own without one. */
  readonly user?: string;
  readonly protocol?: 2 | 3;
  readonly noTouch?: boolean;
  readonly author?: Author | null;
  /** It may be executed twice, so it is also sent again when its outcome is unknown. */
  readonly isRepeatable?: boolean;
  /** These two become the fields of the call's `Requester`. */
  readonly needsOutcome?: boolean;
  readonly pop?: Requester["pop"];
  /** As `Caller.replyBytesMax`. */
  readonly replyBytesMax?: number | undefined;
  /** The client's command, whose report gets the messages that this call publishes. */
  readonly reported?: ReportedCall;
}

/** How calls reach the shard that this process belongs to. */
export interface OwnShard {
  /** Undefined while the cluster is the only shard. */
  readonly id: ShardId | undefined;
  /** It holds calls back for a reason that will pass. */
  readonly isHolding: boolean;
  /** Called before each attempt to send a call to any shard. */
  wake(): void;
  /** `held` and `later`: the request was not taken. An outcome is its refusal. */
  submit(request: Request): "taken" | "held" | "later" | CallOutcome;
  /** The request has run in this process. */
  executed(request: Request): void;
  forget(requester: Requester): void;
}

export interface ForwardedCallsOptions extends ForwardingEnvironment {
  readonly proxy: RemoteShardProxy;
  /** Null on a gateway, which reaches all shards through `proxy`. */
  readonly own: OwnShard | null;
}

const retryMs = 10;
const idlePerShardMax = 64;

/** One for each member or gateway. */
export class ForwardedCalls {
  readonly #options: ForwardedCallsOptions;
  /** Calls that could not be sent, oldest first. */
  readonly #waiting = new Set<OpenCall>();
  /** Reusable clients, by shard. A leader keeps state for each client, and would need a message when each one ends. */
  readonly #idle = new Map<ShardId, OwnCall[]>();
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: ForwardedCallsOptions) {
    this.#options = options;
  }

  /** As `ShardCalls.ask`. */
  ask(call: ShardCall, done: (outcome: CallOutcome) => void): () => void {
    const { clock, config } = this.#options;
    const client = this.#idle.get(call.shardId)?.pop() ?? new OwnCall(() => undefined);
    const open: OpenCall = {
      call,
      done,
      client,
      isClosed: false,
      isHeld: false,
      triedMs: 0,
      untilMs: call.untilMs ?? clock.monotonicMs() + config.get("leader-wait-timeout"),
      atTimeout: unsent,
      skipped: 0,
      timer: null,
    };
    client.userId = call.user ?? "";
    client.noTouch = call.noTouch ?? false;
    client.author = call.author ?? null;
    client.needsOutcome = call.needsOutcome ?? false;
    client.pop = call.pop;
    client.reply.protocol = call.protocol ?? 2;
    client.replied = (encoded, request, isFromHere) => {
      if (encoded === null) return this.#replied(open, null, unsent);
      takeReport(request, call.reported);
      const reply = byteStringOf(encoded);
      // Nobody else has the bytes of a large reply, and the caller is about to make a copy of its own.
      if (encoded.length >= largeMessageBytesMin) freeBytes(encoded);
      this.#replied(open, isFromHere ? request : null, outcomeOf(reply));
    };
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
    const { commands, clock, own, proxy } = this.#options;
    const { args, dbIndex = 0, shardId } = open.call;
    if (this.#isStopped) return;
    const nowMs = clock.monotonicMs();
    if (this.#isHeldForNow(open)) open.untilMs += nowMs - open.triedMs;
    open.triedMs = nowMs;
    own?.wake();
    const found = commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    const request = new Request(open.client, found.command, args, dbIndex, found.isWrite);
    if (found.command.runsOthers === true)
      request.caller = callerOf(open.client.userId, request, true, open.call.replyBytesMax);
    if (open.call.reported?.report?.wantsReads === true) request.report = new CallReport(true);
    const hasMoved = slotsOfCall(commands, request, proxy.pins).some(
      (slot) => proxy.shardOfSlot(slot) !== shardId,
    );
    if (!hasMoved && this.#submit(open, request)) return;
    // In the search for a new leader, the current node may be the dead one.
    if (open.skipped > 0) open.skipped++;
    const isLate = nowMs >= open.untilMs && !this.#isHeldForNow(open);
    if (hasMoved || isLate) this.#end(open, open.atTimeout);
    else this.#wait(open);
  }

  /** This node holds the call back for a reason that will pass. */
  #isHeldForNow({ isHeld }: OpenCall): boolean {
    return isHeld && this.#options.own?.isHolding === true;
  }

  #submit(open: OpenCall, request: Request): boolean {
    const { own, proxy } = this.#options;
    open.isHeld = false;
    if (own === null) return proxy.submit(request, { shardId: open.call.shardId, link: 0 });
    if (open.call.shardId !== own.id) {
      const route = proxy.routeToShard(open.call.shardId, open.skipped);
      return route !== null && proxy.submit(request, route);
    }
    const result = own.submit(request);
    open.isHeld = result === "held";
    if (typeof result === "string") return result === "taken";
    this.#replied(open, null, result);
    return true;
  }

  /** `executed` is the request if it has run on this node. */
  #replied(open: OpenCall, executed: Request | null, outcome: CallOutcome): void {
    const { clock, config, own, proxy } = this.#options;
    if (executed !== null) own?.executed(executed);
    if (open.isClosed) return;
    // Another node's result is handled in the turn in which it arrives. This node's own comes while its command is still running.
    if (executed === null && outcome.kind === "done") return this.#finish(open, outcome);
    const isReturned = outcome.kind === "unsent";
    const isUnexecuted = isReturned || outcome.kind === "moved";
    // Another leader has held the call, except for the time that it takes to notice its loss.
    if (isUnexecuted)
      open.untilMs += Math.max(0, clock.monotonicMs() - open.triedMs - config.get("election-timeout"));
    if (outcome.kind === "moved") proxy.redirected(outcome.slot, outcome.address);
    open.skipped = isReturned ? open.skipped + 1 : 0;
    if (outcome.kind === "unknown") open.atTimeout = outcome;
    const isResent =
      open.call.isRepeatable === true
        ? isTransient(outcome) || this.#staysUnknown(open, outcome)
        : isUnexecuted;
    if (!isResent) this.#end(open, outcome);
    else if (clock.monotonicMs() >= open.untilMs) this.#end(open, open.atTimeout);
    else {
      // Once the other node has returned a request unexecuted, it refuses all further requests of that requester.
      clock.endOfTurn(() => this.#forget(open));
      clock.endOfTurn(() => open.isClosed || this.#wait(open));
    }
  }

  /** An earlier copy of the call may have committed a transaction. An error, such as OOM for a large request, is only about this copy. */
  #staysUnknown({ atTimeout, call }: OpenCall, { kind }: CallOutcome): boolean {
    if (atTimeout.kind !== "unknown" || kind === "done") return false;
    const found = this.#options.commands.lookup(call.args);
    return (
      found.kind === "command" && found.command.scope === "data" && found.command.decidesTransaction === true
    );
  }

  #wait(open: OpenCall): void {
    this.#waiting.add(open);
    this.#timer ??= this.#options.clock.after(retryMs, () => {
      this.#timer = null;
      this.retry();
    });
  }

  #end(open: OpenCall, outcome: CallOutcome): void {
    this.#options.clock.endOfTurn(() => this.#finish(open, outcome));
  }

  #finish(open: OpenCall, outcome: CallOutcome): void {
    open.timer?.cancel();
    if (open.isClosed || this.#isStopped) return;
    if (outcome.kind !== "done" || !this.#keepClient(open)) this.#close(open);
    open.done(outcome);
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
    if (this.#isStopped) return;
    this.#options.proxy.forget(client);
    this.#options.own?.forget(client);
  }
}

interface OpenCall {
  readonly call: ShardCall;
  readonly done: (outcome: CallOutcome) => void;
  readonly client: OwnCall;
  isClosed: boolean;
  /** This node leads the shard, and holds the call back. */
  isHeld: boolean;
  /** When it was last sent or held back, on the monotonic clock. */
  triedMs: number;
  /** As `call.untilMs`, plus the time for which leaders have held the call back. */
  untilMs: number;
  /** What it ends with when its time is up: `unsent`, unless the outcome of an earlier attempt is unknown. */
  atTimeout: CallOutcome;
  /** How many nodes in a row have returned the call unexecuted. A follower names its leader only for a command with keys. */
  skipped: number;
  timer: Timer | null;
}

/** Adds what a shard has reported of a call to the report of the client's command. */
function takeReport({ report }: Request, reported: ReportedCall | undefined): void {
  if (reported?.report?.wantsReads === true) reported.report.addPart(report?.reads ?? null);
  if (report === null || reported === undefined) return;
  for (const [shardId, index] of report.published) reportMessage(reported, shardId, index);
  // Every shard reports the same denial, which is counted once.
  if (reported.report?.denials[0] !== undefined) return;
  for (const denial of report.denials) (reported.report ??= new CallReport(false)).addDenial(denial);
}
