// Routes the commands of one client to several shards. Each shard has a queue, which acts as the client there and keeps the order of its
// commands. Each reply waits in its place of the client's queue (command-queue.ts):
//
//   SET a ─► queue of this shard  ─► +OK ┐
//   GET b ─► queue of another one ─► "x" ┼─► in order ─► client
//   GET c ─► queue of this shard  ─► nil ┘
//
// The queues run in parallel, unless the client sees all shards as one server: ordered-sender.ts then decides when each command is sent.
//
// A command that is returned unexecuted, or with MOVED, is resent when no other command of the client is in flight, before any newer one. If
// a later command on its slot has been executed meanwhile, the error is final. While replies are outstanding, no command is routed by a
// newer slot table: two commands on one key could otherwise be in two queues.
//
// A command for several shards goes to the node's coordinator and runs alone: it waits for all earlier commands, and all later ones wait for
// it.

import { type CallOutcome, outcomeOf } from "../../engine/slots/call-outcome.ts";
import { nilArrayReply } from "../../engine/slots/encoded-replies.ts";
import type { Forwarder } from "../../forwarding/forwarder.ts";
import { argsWithRest, blockingOf, verdictOnHeld } from "./held-blocking.ts";
import { bytesOf, byteStringOf } from "../../base/byte-strings.ts";
import type { Clock } from "../../base/clock.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import { shaOf } from "../../coordination/cross-shard/scripts.ts";
import {
  type AdmittingLeader,
  mustWait,
  obstacleTo,
  submit,
} from "../../engine/requests/leader-admission.ts";
import { Request, type Requester } from "../../engine/requests/request.ts";
import { slotsOfCall, type SlottedCall } from "../../engine/slots/ownership.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { standaloneErrors } from "../../resp/standalone-errors.ts";
import type { Config } from "../../config/config.ts";
import type { Client } from "./client.ts";
import { SubstituteCall } from "./substitute-call.ts";
import { OrderedSender } from "./ordered-sender.ts";
import { type Asker, ShardPlace } from "./shard-place.ts";
import { ShardQueue } from "./shard-queue.ts";
import { shardsWrittenBy } from "./written-shards.ts";
import { lastingCopyOf } from "../../base/lasting-bytes.ts";

/** The same for all clients of a process. */
export interface ShardQueuesOptions {
  readonly node: Forwarder & Pick<ClusterNode, "crossShard">;
  /** Null on a gateway, which executes nothing itself. */
  readonly local: (AdmittingLeader & Pick<ClusterNode, "holdRefusal">) | null;
  readonly clock: Pick<Clock, "endOfTurn" | "monotonicMs">;
  readonly config: Pick<Config, "get">;
  /** As in `ClientRouting`. */
  readonly routing: {
    isCoordinated(client: Client, call: SlottedCall): boolean;
    seesOneServer(client: Client): boolean;
    spansShards(client: Client): boolean;
  };
  /** As in `HeldClients`. */
  readonly held: { stall(queues: ShardQueues, isSoon: boolean): void };
}

/** The name of the queue that leads to the coordinator. */
const allShards = "*";
/** Stands for the slot of the commands that have no keys. */
const noSlot = -1;
const detoursMax = 5;
/** A shard whose nodes return a command more often has no leader, so the time limit applies although the command can be sent. */
const returnsMax = 3;
const notForwarded = Buffer.from(`-${standaloneErrors.notForwarded}\r\n`);
const notServed = Buffer.from(`-${shardErrors.slotNotServed}\r\n`);
const earlierCommandFailed = Buffer.from(`-${crossShardErrors.earlierCommandFailed}\r\n`);
const noAuth = Buffer.from(`-${errors.noAuth}\r\n`);
/** Begins an encoded error. */
const errorMark = 0x2d;

/** The queues of one client, from its first command for another shard on. */
export class ShardQueues {
  readonly client: Client;
  readonly #options: ShardQueuesOptions;
  /** By name of the shard; "" for this one. */
  readonly #queues = new Map<string, ShardQueue>();
  /** The commands in flight. */
  readonly #placeOf = new Map<Request, ShardPlace>();
  /** How many commands have to be resent. */
  #returnedCount = 0;
  /** The revision of the slot owners by which the open commands were routed. */
  #revision = 0;
  readonly #sender: OrderedSender;
  /** The open commands go through the sender. */
  #isOrdered = false;
  #lastQueue: ShardQueue | null = null;
  /** This node's shard has held back the last command that was tried. */
  #isHeldHere = false;
  #isAdvancing = false;
  #isScheduled = false;
  #awaitsMessages = false;
  /** The client has disconnected; the commands that it sent before are still forwarded. */
  #isClosing = false;
  isClosed = false;

  constructor(client: Client, options: ShardQueuesOptions) {
    this.client = client;
    this.#options = options;
    this.#sender = new OrderedSender({
      client,
      node: options.node,
      clock: options.clock,
      isBusy: () => this.#placeOf.size > 0,
      send: (place) => this.#maySend && this.#send(place),
      answered: (places, replies) => {
        for (const [at, place] of places.entries()) place.answer = bytesOf(replies[at]!);
        this.#deliver();
      },
      handedBack: () => this.#advanceSoon(),
    });
  }

  /** Replies are outstanding. */
  get isActive(): boolean {
    const { requestCount, way } = this.client.queue;
    return requestCount > 0 && way === "shards";
  }

  /** Whether `queue` is to get no more replies for now. The oldest command needs its reply before the kept ones can leave. */
  isFullFor(queue: ShardQueue): boolean {
    const { connection, isOutputFull } = this.client;
    if (!isOutputFull || connection.isOutputFull) return isOutputFull;
    return !this.isStalled && this.#oldest?.sent.requester !== queue;
  }

  /** In the order of the commands. */
  get #places(): ShardPlace[] {
    return [...this.client.queue].filter((place) => place instanceof ShardPlace);
  }

  get #oldest(): ShardPlace | null {
    const { front } = this.client.queue;
    if (front instanceof ShardPlace) return front;
    for (const place of this.client.queue) if (place instanceof ShardPlace) return place;
    return null;
  }

  get #keepsOrder(): boolean {
    return this.#options.routing.seesOneServer(this.client);
  }

  get #spansShards(): boolean {
    return this.#options.routing.spansShards(this.client);
  }

  /** How long a command may wait for a shard that takes it. */
  get #timeoutMs(): number {
    return this.#options.config.get("leader-wait-timeout");
  }

  /** The command at hand is to be taken even if it is for this node's shard. */
  get wantsCommand(): boolean {
    return this.#sender.usesTransactions && !this.client.connection.hasSentAll && this.#keepsOrder;
  }

  get isStalled(): boolean {
    return this.#returnedCount > 0;
  }

  /** Takes a command; false when it cannot be sent yet. */
  take(asker: Asker, request: Request): boolean {
    const revision = this.#options.node.remoteShards?.revision ?? 0;
    if (!this.isActive) {
      this.#revision = revision;
      this.#isOrdered = this.#keepsOrder;
    }
    if (this.isStalled) return false;
    const place = new ShardPlace(this, asker, request);
    if (this.#isOrdered) this.#sender.unsent.push(place);
    else if (this.#revision !== revision || !this.#send(place)) return false;
    this.client.place(place);
    asker.began(request);
    if (!this.#isOrdered) return true;
    if (this.client.connection.hasSentAll && !this.client.isClosed) this.#advance();
    // The commands behind it decide how it is sent.
    else this.#advanceSoon();
    return true;
  }

  /** Resends returned commands as far as possible, and fails those that have waited too long. */
  retry(): void {
    if (!this.isStalled || this.#placeOf.size > 0 || this.isClosed) return;
    if (this.client.connection.isOutputFull && !this.#isClosing) {
      // The wait for the client to read its replies is not the shards' fault.
      for (const place of this.#places) place.returnedMs = place.returnCount = 0;
      return;
    }
    if (this.#isOrdered) return this.#retryInOrder();
    this.#revision = this.#options.node.remoteShards?.revision ?? 0;
    const overtaken = this.#overtaken();
    for (const place of this.#places) {
      if (!place.isReturned) continue;
      place.isReturned = false;
      if (place.refusal !== null && overtaken.has(place)) place.answer = place.refusal;
      else if (!this.#send(place)) {
        place.answer = this.#replyToHeld(place);
        place.isReturned = place.answer === null;
        // What is behind it would wait as long again.
        if (place.isReturned) break;
      }
      this.#returnedCount--;
      if (place.isReturned) break;
    }
    this.#deliver();
  }

  /** A command keeps its error if a later write has been executed. Later reads are repeated after it. */
  #retryInOrder(): void {
    const places = this.#places;
    const lastWrite = places.findLastIndex(({ answer, request }) => answer !== null && request.isWrite);
    // The command was on its way when those behind it were refused.
    const failure = [earlierCommandFailed, noAuth].find((each) => each === places[lastWrite]?.answer);
    const unsent: ShardPlace[] = [];
    for (const [at, place] of places.entries()) {
      if (place.isReturned && at < lastWrite) place.answer = failure ?? place.refusal ?? notServed;
      else if (place.answer === null || (unsent.length > 0 && at > lastWrite)) {
        place.clearAttempt();
        unsent.push(place);
      }
      place.isReturned = false;
    }
    this.#returnedCount = 0;
    this.#sender.unsent = unsent;
    this.#deliver();
    this.#advance();
  }

  /** For the command that could not be sent last; null while it has to wait on. */
  #replyToHeld(place: ShardPlace): Uint8Array | null {
    const unblocked = blockingOf(this.client, place.sent)?.unblockedReply(this.client.protocol) ?? null;
    if (unblocked !== null) return unblocked;
    const verdict = verdictOnHeld(this.client, this.#restOf(place), this.#hasWaitedTooLong(place));
    if (verdict === "wait") return null;
    if (verdict === "time out") return bytesOf(nilArrayReply(this.client.protocol));
    const refusal = this.#isHeldHere ? (this.#options.local?.holdRefusal() ?? null) : null;
    return refusal === null ? notServed : Buffer.from(`-${refusal}\r\n`, "latin1");
  }

  /** The request of a place, with the rest of its timeout. */
  #restOf({ sent, returnedMs }: ShardPlace): Request {
    if (returnedMs !== 0 && sent.command.timeoutOf !== undefined)
      sent.args = argsWithRest(this.client, sent, this.#options.clock.monotonicMs());
    return sent;
  }

  /** The time in which the shard holds a command back for a reason that will pass does not count. */
  #hasWaitedTooLong(place: ShardPlace): boolean {
    const { clock, local } = this.#options;
    if (!this.#isHeldHere || local?.holdRefusal() !== null)
      return clock.monotonicMs() - place.returnedMs >= this.#timeoutMs;
    place.returnedMs = clock.monotonicMs();
    return false;
  }

  /** Nothing is sent after a returned command, an undelivered reply, or messages that have yet to be relayed. */
  get #maySend(): boolean {
    return !this.isStalled && this.#oldest?.answer == null && !this.client.inbox.awaitsReport;
  }

  #advanceSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.clock.endOfTurn(() => {
      this.#isScheduled = false;
      this.#advance();
    });
  }

  #advance(): void {
    if (this.#isAdvancing || this.isClosed) return;
    if (this.client.inbox.awaitsReport) return this.client.inbox.afterReports(() => this.#advance());
    if (this.client.access.isRevoked) this.#refuseUnsent();
    if (!this.#maySend) return;
    this.#isAdvancing = true;
    const stuck = this.#sender.advance();
    this.#isAdvancing = false;
    if (stuck !== null && this.#maySend) this.#giveUpOrWait(stuck);
    else if (this.#isClosing && this.#sender.isIdle) this.#close();
  }

  /** Below the rule `identifiesUsers`, the shards would run the commands of a deleted user as a new one of that name. */
  #refuseUnsent(): void {
    for (const place of this.#sender.unsent.splice(0)) place.answer = noAuth;
    if (!this.#isClosing) this.#deliver();
  }

  /** `place` is the oldest unsent command, and no shard takes it now. */
  #giveUpOrWait(place: ShardPlace): void {
    const reply = place.returnedMs === 0 ? null : this.#replyToHeld(place);
    if (reply === null) return this.#markForResend(place, false);
    this.#sender.unsent.shift();
    // What is behind it would wait as long again.
    for (const later of this.#sender.unsent) later.returnedMs ||= place.returnedMs;
    place.answer = reply;
    this.#deliver();
  }

  /** A command has failed because no shard or leader was available: the writes that wait behind it must not take effect without it. */
  #failUnsentWrites(): void {
    for (const place of this.#sender.unsent) if (place.request.isWrite) place.answer = earlierCommandFailed;
    this.#sender.unsent = this.#sender.unsent.filter(({ answer }) => answer === null);
  }

  /** As `ClusterNode.unblock`, for what the client waits for. */
  unblock(how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    const { node } = this.#options;
    const [sent] = this.#placeOf.keys();
    if (!(sent?.requester instanceof ShardQueue)) done(false);
    else if (sent.requester === this.#queues.get(allShards))
      done(node.crossShard?.unblock(sent.requester, how) === true);
    else if (sent.requester.isHere) node.unblock(sent.requester, how, done);
    else node.remoteShards?.unblock(sent.requester, how, done);
  }

  /** The client has disconnected. Elements whose replies have not been written, or that a shard pops for it later, are requeued. */
  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    const { unsent } = this.#sender;
    for (const { answer, sent } of this.#places)
      if (answer !== null) this.#options.node.remoteShards?.requeue(sent, answer);
    // A command that may block is the last one.
    if (unsent.at(-1)?.sent.command.waits?.(unsent.at(-1)!.sent.args) === true) {
      unsent.pop();
      this.client.queue.dropNewest();
    }
    if (this.#sender.isIdle) this.#close();
  }

  #close(): void {
    const { node } = this.#options;
    this.isClosed = true;
    const taking = new Set<Requester>();
    for (const { command, requester } of this.#placeOf.keys())
      if (command.requeue !== undefined) taking.add(requester);
    for (const [name, queue] of this.#queues) {
      if (name === allShards) node.crossShard?.unblock(queue, "timeout");
      else if (queue.isHere) node.forget(queue);
      else if (taking.has(queue)) node.remoteShards?.unblock(queue, "timeout", () => undefined);
      else node.remoteShards?.forget(queue);
    }
  }

  // ── Events of the queues ─────────────────────────────────────────────────────────────────────────────────────────

  /** `encoded` is valid only during the call. */
  answered(sent: Request, encoded: Uint8Array): void {
    const place = this.#placeOf.get(sent);
    if (place === undefined) return;
    const { remoteShards } = this.#options.node;
    if (this.isClosed) {
      this.#placeOf.delete(sent);
      if (this.#queues.get("") === sent.requester) return;
      remoteShards?.requeue(sent, encoded);
      return remoteShards?.forget(sent.requester);
    }
    if (encoded[0] !== errorMark) return this.#answer(place, encoded);
    const outcome = outcomeOf(byteStringOf(encoded));
    const isMoved = outcome.kind === "moved";
    const shown = isMoved && this.client.followerMode === "standalone" ? notForwarded : encoded;
    if (place.detours >= detoursMax || remoteShards === null) return this.#answer(place, shown);
    const instead = this.#insteadOf(sent, outcome);
    if (instead === null && outcome.kind === "no-script" && this.#waitsForScript(place, encoded)) return;
    if (instead === null && !isMoved && outcome.kind !== "migrating") return this.#answer(place, encoded);
    this.#discountHold(place);
    const isTargetKnown = isMoved ? remoteShards.redirected(outcome.slot, outcome.address) : instead !== null;
    if (!isMoved || !this.#awaitsOwnLog(place, outcome.slot, isTargetKnown)) place.detours++;
    place.refusal = new Uint8Array(shown);
    place.returnCount = 0;
    this.#placeOf.delete(sent);
    place.sent = instead ?? sent;
    this.#markForResend(place, isTargetKnown);
  }

  /** When the reply to `sent` can go straight to the output. Null if it has to be kept whole. */
  turnOf(sent: Request): "now" | "later" | null {
    const place = this.#placeOf.get(sent);
    if (place?.asker !== this.client || this.isClosed) return null;
    // A returned command is resent only when all others have been answered.
    if (this.client.queue.front !== place) return this.isStalled ? null : "later";
    return this.waitsForMessages(place) ? "later" : "now";
  }

  returned(sent: Request): void {
    const place = this.#placeOf.get(sent);
    if (place === undefined) return;
    place.refusal = null;
    place.returnCount++;
    this.#discountHold(place);
    this.#markForResend(place, false);
  }

  applied(sent: Request): void {
    const place = this.#placeOf.get(sent);
    if (place?.asker === this.client) this.client.applied(place.request);
  }

  waits(sent: Request): void {
    const place = this.#placeOf.get(sent);
    if (place === undefined) return;
    place.returnCount = 0;
    // The client had gone before the command began to wait, when there was nothing to unblock yet.
    if (this.isClosed && this.#queues.get("") !== sent.requester)
      this.#options.node.remoteShards?.unblock(sent.requester, "timeout", () => undefined);
    else this.client.waits(place.request);
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  #answer(place: ShardPlace, encoded: Uint8Array): void {
    this.#placeOf.delete(place.sent);
    this.client.replyCame(place.request, encoded.length);
    // The oldest reply is delivered before the buffer is reused, so it needs no copy.
    const { inbox, queue } = this.client;
    const isDeliveredNow = queue.front === place && queue.isIdle && !inbox.subscriber.isActive;
    place.answer = isDeliveredNow ? encoded : lastingCopyOf(encoded);
    place.isFromHere = this.#queues.get("") === place.sent.requester;
    this.#deliver();
  }

  /** The request to send after a script was not found or has needed an undeclared key; null for other outcomes, and if the reply is final. */
  #insteadOf(sent: Request, outcome: CallOutcome): Request | null {
    const { crossShard, remoteShards } = this.#options.node;
    const wasCoordinated = sent.requester === this.#queues.get(allShards);
    // Sent again, the command goes to the coordinator.
    if (!wasCoordinated && crossShard?.recordLack(sent, outcome) === true)
      return this.#options.routing.isCoordinated(this.client, sent) ? sent : null;
    if (outcome.kind !== "no-script") return null;
    if (!this.#spansShards) {
      const call = remoteShards!.withScriptBody(sent);
      return call && new Request(sent.requester, call.command, call.args, call.dbIndex, sent.isWrite);
    }
    if (shaOf(sent.args) === null || wasCoordinated) return null;
    // The shard has dropped the script. Sent again, the command goes to the coordinator, which looks on all shards.
    crossShard?.scripts.clear();
    return sent;
  }

  /** A follower may not have applied the SCRIPT LOAD yet: true if it first catches up, and then handles the reply again. */
  #waitsForScript(place: ShardPlace, encoded: Uint8Array): boolean {
    const { hasCaughtUp, sent } = place;
    if (hasCaughtUp || this.#queues.get("") === sent.requester || this.#spansShards) return false;
    place.hasCaughtUp = true;
    const copy = new Uint8Array(encoded);
    return this.#options.node.catchUp(() => this.answered(sent, copy));
  }

  /**
   * A redirection shows that this node has yet to apply a change, and there is time for that. The other shard has found another slot for
   * the command by newer pins, or names a node that gives no new route, such as one of this shard.
   */
  #awaitsOwnLog({ sent, returnedMs }: ShardPlace, slot: number, isTargetKnown: boolean): boolean {
    const { clock, node } = this.#options;
    const isSameSlot = slotsOfCall(this.client.context.commands, sent, node.pins).includes(slot);
    if (isSameSlot && (isTargetKnown || this.client.followerMode !== "standalone")) return false;
    return returnedMs === 0 || clock.monotonicMs() - returnedMs < this.#timeoutMs;
  }

  /** The returned commands on whose slots a later command has been executed. */
  #overtaken(): ReadonlySet<ShardPlace> {
    const overtaken = new Set<ShardPlace>();
    const executed = new Set<number>();
    for (const place of this.#places.reverse()) {
      const found = slotsOfCall(this.client.context.commands, place.sent, this.#options.node.pins);
      const slots = found.length === 0 ? [noSlot] : found;
      if (place.answer !== null) for (const slot of slots) executed.add(slot);
      else if (slots.some((slot) => executed.has(slot))) overtaken.add(place);
    }
    return overtaken;
  }

  /** The command has come back. A leader has held it since it was sent, except for the time that it takes to notice that leader's loss. */
  #discountHold(place: ShardPlace): void {
    const { clock, config } = this.#options;
    place.returnedMs += Math.max(0, clock.monotonicMs() - place.resentMs - config.get("election-timeout"));
  }

  #markForResend(place: ShardPlace, isTargetKnown: boolean): void {
    this.#placeOf.delete(place.sent);
    place.clearAttempt();
    place.isReturned = true;
    place.returnedMs ||= this.#options.clock.monotonicMs();
    this.#returnedCount++;
    this.#options.held.stall(this, isTargetKnown);
  }

  #send(place: ShardPlace): boolean {
    const { node } = this.#options;
    const { remoteShards } = node;
    this.#isHeldHere = false;
    if (place.returnedMs !== 0 && blockingOf(this.client, place.sent)?.unblocking != null) return false;
    const isLeaderless = place.returnCount > returnsMax && this.client.hidesCluster;
    if (isLeaderless && this.#replyToHeld(place) !== null) return false;
    const sent = this.#restOf(place);
    const { isWrite } = sent;
    const coordinator = this.#options.routing.isCoordinated(this.client, sent) ? node.crossShard : null;
    if (this.#placeOf.size > 0 && (coordinator !== null || this.#isCoordinated)) return false;
    const route = coordinator === null ? (remoteShards?.routeFor(sent) ?? null) : null;
    const queue = this.#queueTo(coordinator === null ? (route?.shardId ?? "") : allShards);
    if (this.#isOrdered && this.#placeOf.size > 0 && queue !== this.#lastQueue) return false;
    sent.requester = this.#lastQueue = queue;
    if (place.returnedMs !== 0) place.resentMs = this.#options.clock.monotonicMs();
    // The answer may be there before this returns.
    this.#placeOf.set(sent, place);
    if (coordinator !== null) {
      for (const shardId of isWrite ? shardsWrittenBy(node, this.client.context.commands, sent) : [])
        remoteShards?.writesTo(this.client, shardId);
      coordinator.submit(sent);
      return true;
    }
    if (isWrite && !queue.hasWritten) {
      queue.hasWritten = true;
      remoteShards?.writesTo(this.client, route?.shardId ?? node.clusterId);
    }
    if (route === null ? this.#sendHere(sent) : remoteShards?.submit(sent, route) === true) return true;
    this.#placeOf.delete(sent);
    place.clearAttempt();
    return false;
  }

  /** The command that is under way is for several shards. */
  get #isCoordinated(): boolean {
    const [sent] = this.#placeOf.keys();
    return sent !== undefined && sent.requester === this.#queues.get(allShards);
  }

  #sendHere(sent: Request): boolean {
    const { local, node } = this.#options;
    const { disposition } = node;
    if (disposition !== "serve" || local === null) return disposition === "proxy" && node.submitProxied(sent);
    // An earlier command may yet be returned, and is not sent again once a later write has its reply.
    const mayRefuse = !this.#isOrdered || this.#placeOf.size === 1;
    const obstacle = this.client.access.refusalAfterWait(sent, mayRefuse) ?? obstacleTo(local, sent);
    if (obstacle === null) return submit(local, sent);
    this.#isHeldHere = obstacle === mustWait;
    if (obstacle === mustWait || !mayRefuse) return false;
    this.answered(sent, Buffer.from(`-${obstacle}\r\n`, "latin1"));
    return true;
  }

  #queueTo(shard: string): ShardQueue {
    let queue = this.#queues.get(shard);
    if (queue === undefined) this.#queues.set(shard, (queue = new ShardQueue(this, shard === "")));
    queue.reply.protocol = this.client.protocol;
    return queue;
  }

  /** Has the replies written that are next in order. */
  #deliver(): void {
    this.client.queue.advance();
    this.#advanceIfUnsent();
  }

  #advanceIfUnsent(): void {
    if (this.#isOrdered && (this.#sender.unsent.length > 0 || this.#isClosing)) this.#advanceSoon();
  }

  /** Writes the reply of the place at the front. */
  deliver({ asker, request, sent, isFromHere }: ShardPlace, encoded: Uint8Array): void {
    const { connection } = this.client;
    const { failureCount } = connection;
    request.tookMs = sent.tookMs;
    request.longWait = sent.longWait;
    request.report = sent.report;
    if ((sent.report?.published.size ?? 0) > 0) this.#options.node.crossShard?.recordPublishing(sent);
    if (asker instanceof SubstituteCall) asker.answeredByLeader(request, encoded);
    else asker.answeredEarlier(request, encoded, isFromHere);
    if (this.#isOrdered && connection.failureCount > failureCount) this.#failUnsentWrites();
    this.#advanceIfUnsent();
  }

  /** A subscriber must not see a write on another shard before a message that was published earlier. True if the answer has to wait. */
  waitsForMessages(oldest: ShardPlace): boolean {
    const { hasMessages, isFromHere } = oldest;
    const { crossShard } = this.#options.node;
    if (this.#awaitsMessages) return true;
    if (!this.#isOrdered || hasMessages || isFromHere || crossShard === null) return false;
    if (!this.client.inbox.subscriber.isActive) return false;
    this.#awaitsMessages = true;
    for (const place of this.#places) place.hasMessages = place === oldest || place.answer !== null;
    crossShard.messages.afterDelivery(() => {
      this.#awaitsMessages = false;
      this.#deliver();
    });
    return true;
  }
}
