// One client's tracking options, and its reads in flight.
//
// The leader may answer a read while this node lags behind it, or this node may get ahead while the answer is in transit. So a
// change that the answer does not show yet may be applied and invalidated before the answer arrives. Each read therefore records
// when it began, and keys that have changed since are invalidated again after the answer. So are keys of other shards whose
// changes this node does not receive. Scripts, transactions and SORT_RO report the keys that they have read; without a report the
// keys that the call names are tracked, and a null stands for any others.
//
// Keys that are invalidated after the answer stay tracked. A library may handle the invalidation before it has stored the answer, and would then never hear of the key again.

import { readsIndirectly, type ReportedReads } from "../../engine/call-report.ts";
import type { DataCommand } from "../../engine/command.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { TrackingPort, TrackingOptions } from "../../engine/ports/client-port.ts";
import type { Author, Request } from "../../engine/requests/request.ts";
import { isTransaction } from "../../engine/slots/footprint.ts";
import { type FoundCall, foundCalls } from "../../engine/slots/named-keys.ts";
import { keysTouched } from "../../engine/slots/ownership.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Tracking, TrackingClient } from "./tracking.ts";

/** Exists while tracking is on for the client. */
export class ClientTracking implements TrackingPort, Author {
  redirectId = 0;
  isBroadcast = false;
  optIn = false;
  optOut = false;
  noLoop = false;
  isRedirectBroken = false;
  prefixes: readonly string[] = [];
  /** CLIENT CACHING has come just before. */
  isCachingGiven = false;
  /** CLIENT TRACKING ON has been answered, so the client may hold keys. */
  isConfirmed = false;
  readonly #client: TrackingClient;
  readonly #tracking: Tracking;
  readonly #commands: CommandTable;
  /** Each read in flight whose answer the client may cache, and when it began. */
  readonly #reads = new Map<Request, number>();
  /** A key has been remembered since `wroteUnknownKeys`. */
  #hasRead = false;

  constructor(client: TrackingClient, tracking: Tracking, commands: CommandTable) {
    this.#client = client;
    this.#tracking = tracking;
    this.#commands = commands;
  }

  /** Applies new options; prefixes are added to the existing ones. */
  configure(options: TrackingOptions): void {
    this.redirectId = options.redirectId;
    this.isBroadcast = options.isBroadcast;
    this.optIn = options.optIn;
    this.optOut = options.optOut;
    this.noLoop = options.noLoop;
    this.isRedirectBroken = false;
    if (!options.isBroadcast) return;
    // The empty prefix matches every key.
    const added = options.prefixes.length > 0 || this.prefixes.length > 0 ? options.prefixes : [""];
    this.prefixes = [...this.prefixes, ...added].sort();
  }

  /** The client's request is on its way, perhaps to another node. */
  began(request: Request): void {
    if (this.#mayKeepNext() && isRead(request.command)) this.#reads.set(request, this.#tracking.recent.now);
  }

  /** The answer has been written; `isFromHere`: from this node's own state, as it is now. */
  answered(request: Request, isFromHere: boolean): void {
    const beganAt = this.#reads.get(request);
    if (beganAt === undefined) return;
    this.#reads.delete(request);
    const { args, command } = request;
    const reads = readsOf(request);
    const known = reads ?? { current: [...keysTouched(this.#commands, command, args)], rewritten: [] };
    const stale = this.#keep(known, isFromHere && reads !== null ? null : beganAt);
    // This node sees every change in its own shard, and a broadcast client is told of those whatever it has read.
    if (!this.isBroadcast || !isFromHere) {
      this.#tracking.tell(this.#client, stale);
      if (reads === null && this.#callsOf(request).some((call) => readsIndirectly(call.command)))
        this.#tracking.tell(this.#client, null);
    }
    this.#tracking.send();
  }

  /** Remembers the keys, and returns those that the client must not keep. `beganAt` is null if no change can have followed the reads. */
  #keep({ current, rewritten }: ReportedReads, beganAt: number | null): string[] {
    const tracking = this.#tracking;
    const changed = this.noLoop ? [] : rewritten;
    const stale = new Set(this.isBroadcast ? [] : changed);
    // If another node has answered, the broadcast of the call's own change may precede the answer, or never come.
    for (const key of this.isBroadcast && beganAt !== null ? [...current, ...changed] : current) {
      if (this.isBroadcast && !this.#coversKey(key)) continue;
      const hasChanged =
        beganAt !== null && tracking.recent.hasChangedSince(beganAt, key, this.noLoop ? this : null);
      if (hasChanged || tracking.isForeign(key)) stale.add(key);
      tracking.remember(this.#client, key);
      this.#hasRead = true;
    }
    return [...stale];
  }

  /** The commands of a transaction, or the request itself. */
  #callsOf(request: Request): readonly FoundCall[] {
    return isTransaction(request)
      ? foundCalls(this.#commands, transactionOf(request.args)?.calls ?? [])
      : [request];
  }

  /** As in `Author`. */
  forwarded(requestId: number): void {
    const { ownWrites, recent } = this.#tracking;
    ownWrites.add(requestId, { author: this, moment: recent.advance() });
  }

  /** Another node may have changed `keys` for this client: it forgets those that it may hold, without waiting for word from there. */
  wrote(keys: Iterable<string>): void {
    if (this.noLoop) return;
    for (const key of new Set(keys))
      if (this.isBroadcast ? this.#coversKey(key) : this.#tracking.release(this.#client, key))
        this.#tracking.tell(this.#client, [key]);
    this.#tracking.send();
  }

  /** This node cannot tell in time which keys a write of this client has changed. */
  wroteUnknownKeys(): void {
    if (this.noLoop) return;
    if (this.#hasRead) this.#tracking.changesMissedBy(this.#client);
    else if (this.isBroadcast) this.#tracking.tell(this.#client, null);
    this.#hasRead = false;
    this.#tracking.send();
  }

  /** The request was not executed, and is the next to start again. CLIENT CACHING applies to it as before. */
  cameBack(request: Request): void {
    this.isCachingGiven = this.#reads.delete(request) ? this.optIn : this.optOut && isRead(request.command);
  }

  #mayKeepNext(): boolean {
    const isGiven = this.isCachingGiven;
    this.isCachingGiven = false;
    return this.optIn ? isGiven : !(this.optOut && isGiven);
  }

  #coversKey(key: string): boolean {
    return this.prefixes.some((prefix) => key.startsWith(prefix));
  }
}

function isRead(command: DataCommand): boolean {
  return command.runsOthers === true || command.flags.includes("readonly");
}

/** Null when they are unknown: there were too many, or the node that answered has sent no report. */
function readsOf({ command, args, report }: Request): ReportedReads | null {
  if (readsIndirectly(command)) return report?.reads ?? null;
  return { current: keysOf(command, args).map((at) => args[at] as string), rewritten: [] };
}
