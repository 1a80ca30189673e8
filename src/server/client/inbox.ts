// What is pushed to one client: messages of its channels, invalidations of keys that it may have cached, and the commands of other clients
// for MONITOR. It also knows which commands such a client may still send.

import { stringsOf } from "../../base/argument-views.ts";
import { keySlot } from "../../base/key-slot.ts";
import { CallReport, readsIndirectly } from "../../engine/call-report.ts";
import type { CommandGroup } from "../../engine/command.ts";
import type { InboxPort, SubscriptionKind, TrackingOptions } from "../../engine/ports/client-port.ts";
import { keysTouched } from "../../engine/slots/ownership.ts";
import type { QueuedCommand } from "../../engine/transactions/transaction.ts";
import type { ClientClass } from "../../config/option.ts";
import { type Author, Request } from "../../engine/requests/request.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Client } from "./client.ts";
import type { ClientOutput } from "./client-output.ts";
import { ClientTracking } from "../messaging/client-tracking.ts";
import type { MessageWait, Messaging, OtherShards } from "../messaging/messaging.ts";
import type { Outbox } from "../messaging/outbox.ts";
import { mayMatchEvents } from "../messaging/shard-changes.ts";
import type { PushMessage } from "../messaging/push-message.ts";
import { Subscriber } from "../messaging/subscriber.ts";
import type { TrackingClient } from "../messaging/tracking.ts";
import { expectsEviction } from "../../coordination/cross-shard/eviction-waits.ts";

/** The kinds of subscriptions. */
const subscriptionKinds = ["channel", "pattern", "shard"] as const;
const subscriptionBytes = 400;
const noShards: OtherShards = new Set();
const publishingGroups: ReadonlySet<CommandGroup> = new Set(["pubsub", "scripting", "transactions"]);

/** Owned by its client, which calls `close` when it goes. */
export class Inbox implements InboxPort, TrackingClient {
  readonly subscriber: Subscriber;
  tracking: ClientTracking | null = null;
  isMonitor = false;
  /** It has changed its subscriptions or tracked keys, and not all nodes know yet: its replies and most of its commands wait. */
  awaitsReport = false;
  readonly #afterReports: (() => void)[] = [];
  #reportsAwaited = 0;
  /** How many of those waits are for its own messages to reach the other shards. */
  relaysAwaited = 0;
  #newestGroup: CommandGroup = "connection";
  readonly #client: Client;
  /** Messages that wait, each behind the requests whose replies have to precede it. */
  readonly #held: (PushMessage | Request)[] = [];
  readonly #out: ClientOutput;
  readonly #messaging: Messaging;

  constructor(client: Client, out: ClientOutput, messaging: Messaging) {
    this.#client = client;
    this.#out = out;
    this.#messaging = messaging;
    this.subscriber = new Subscriber(messaging.subscriptions, this);
  }

  get id(): number {
    return this.#client.id;
  }

  get link(): Reply["link"] {
    return this.#client.link;
  }

  get followsRedirects(): boolean {
    return this.#client.followsRedirects;
  }

  get protocol(): 2 | 3 {
    return this.#out.protocol;
  }

  get messages(): Reply {
    return this.#out.messages;
  }

  get reply(): Reply {
    return this.#out.reply;
  }

  /** As in `Requester`. */
  get author(): Author | null {
    return this.tracking?.noLoop === true ? this.tracking : null;
  }

  get clientClass(): ClientClass {
    return this.subscriber.isActive ? "pubsub" : "normal";
  }

  /** Its class for client-output-buffer-limit. Unlike in Redis, a monitor that does not read cannot take all memory. */
  get limitClass(): ClientClass {
    return this.isMonitor ? "pubsub" : this.clientClass;
  }

  /** It is a monitor, or a subscriber in RESP2, where a reply could not be told from a message. Few commands are allowed then. */
  get isRestricted(): boolean {
    return this.isMonitor || (this.subscriber.isActive && this.#out.protocol === 2);
  }

  /** It is a subscriber, and its newest request may publish a message. */
  get mayGetOwnMessage(): boolean {
    return this.subscriber.isActive && publishingGroups.has(this.#newestGroup);
  }

  send(message: PushMessage): void {
    // The replies of a transaction are being written, and one of them is still to come: the message must not appear between them.
    if (!this.#client.isInExec && (this.#held.length === 0 || message.isInvalidation)) this.#write(message);
    else if (!message.isInvalidation) this.#held.push(message);
    else this.#held.splice(this.#freeCount, 0, message);
  }

  #write(message: PushMessage): void {
    this.#out.appendMessage(message.encodedFor(this.#out.protocol));
    this.#client.connection.messageWritten();
  }

  /** As in Redis, the messages of a write, and all later ones, follow its reply. */
  holdBehind(request: Request): void {
    if (this.subscriber.isActive) this.#held.push(request);
  }

  /** Sends the messages that no longer wait for the replies of a transaction, or for that to `ended`. */
  release(ended: Request | null = null): void {
    const held = this.#held;
    if (held.length === 0) return;
    const endedAt = ended === null ? -1 : held.indexOf(ended);
    if (endedAt >= 0) held.splice(endedAt, 1);
    if (this.#client.isInExec) return;
    const free = held.splice(0, this.#freeCount);
    // After HELLO 2 in the transaction, a client without subscriptions would take a message for its next reply.
    if (this.protocol === 2 && !this.isRestricted) return;
    for (const each of free) this.#write(each as PushMessage);
  }

  /** How many of the held messages wait for no request. */
  get #freeCount(): number {
    const awaitedAt = this.#held.findIndex((each) => each instanceof Request);
    return awaitedAt < 0 ? this.#held.length : awaitedAt;
  }

  /** The memory of its subscriptions, here and in the replicated counts. O(subscriptions). */
  get subscribedBytes(): number {
    let bytes = 0;
    for (const kind of subscriptionKinds)
      for (const name of this.subscriber.names(kind)) bytes += subscriptionBytes + 2 * name.length;
    return bytes;
  }

  track(options: TrackingOptions | null): void {
    if (options === null) this.tracking = null;
    else {
      this.tracking ??= new ClientTracking(this, this.#messaging.tracking, this.#client.context.commands);
      this.tracking.configure(options);
    }
    this.#messaging.trackingChanged(this);
    const { tracking } = this;
    if (tracking === null) return;
    this.#awaitOthers((done) => {
      const isWaiting = this.#messaging.source.afterTracking(() => {
        tracking.isConfirmed = true;
        done();
      });
      tracking.isConfirmed ||= !isWaiting;
      return isWaiting;
    });
  }

  confirmWhenReported(kind: SubscriptionKind, added: readonly string[]): void {
    const { afterSubscribing, afterSubscribingToEvents } = this.#messaging.source;
    for (const wait of afterSubscribing) this.#awaitOthers(wait);
    if (afterSubscribingToEvents !== undefined && added.some((name) => mayMatchEvents(kind, name)))
      this.#awaitOthers(afterSubscribingToEvents);
  }

  /** `begin` returns false if there is nothing to wait for. */
  #awaitOthers(begin: (done: () => void) => boolean): void {
    const isWaiting = begin(() => {
      this.awaitsReport = --this.#reportsAwaited > 0;
      if (this.awaitsReport) return;
      for (const then of this.#afterReports.splice(0)) then();
      this.#client.connection.messageWritten();
      this.#client.connection.resume();
    });
    if (isWaiting) this.awaitsReport = ++this.#reportsAwaited > 0;
  }

  monitor(): void {
    this.isMonitor = true;
    this.#messaging.monitors.add(this);
    this.#messaging.source.trackingChanged();
  }

  /** Ends all subscriptions, tracking and monitoring. */
  close(): void {
    this.subscriber.clear();
    if (this.tracking !== null) this.track(null);
    if (!this.isMonitor) return;
    this.isMonitor = false;
    this.#messaging.monitors.remove(this);
    this.#messaging.source.trackingChanged();
  }

  // ── What the client does ────────────────────────────────────────────────────────────────────────────────────────

  /** A request of the client is about to be handed on. */
  prepare(request: Request): void {
    this.#messaging.source.beforeCommand();
    if (this.tracking === null) return;
    // The report also tells the leader that the client tracks keys: see returnable-writes.ts. And it keeps a write out of the transactions
    // that the pipelines of several clients share, whose changes have no author.
    if (readsIndirectly(request.command) || (request.isWrite && (this.tracking.noLoop || this.#mayEvict)))
      request.report = new CallReport(true);
  }

  get #mayEvict(): boolean {
    const { cluster, config } = this.#client.context;
    return cluster.keyspace !== null && expectsEviction(config, cluster.keyspace.limits);
  }

  /** A request of the client is on its way. */
  began(request: Request): void {
    this.#newestGroup = request.command.group;
    if (this.tracking !== null) this.tracking.began(request);
  }

  /** Its answer has been written; `isFromHere`: from this node's own state, as it is now. */
  answered(request: Request, isFromHere: boolean): void {
    this.release(request);
    this.#messaging.send();
    if (this.tracking !== null) this.tracking.answered(request, isFromHere);
    if (this.tracking !== null && request.isWrite) this.#awaitInvalidations(request, isFromHere);
    if (request.report !== null) this.#takeReport(request.report);
  }

  #awaitInvalidations(write: Request, isFromHere: boolean): void {
    if (!isFromHere) this.#invalidateOwnWrite(write);
    this.#awaitOthers((done) => this.#client.context.cluster.afterEviction(done));
  }

  /** As in Redis, the invalidations for a client's own write come before its next reply, although this node has yet to apply the write. */
  #invalidateOwnWrite({ command, args }: Request): void {
    const { cluster, commands } = this.#client.context;
    // Changes on other shards are polled for, and nothing tells when they have all arrived.
    // The reply to a later command that has started already does not wait for the catch-up.
    const isFollowed = this.#client.queue.length > 1 && !this.tracking!.isBroadcast;
    if (cluster.hasShards || isFollowed) this.tracking!.wrote(keysTouched(commands, command, args));
    this.#awaitOthers((done) => {
      const end = (hasCaughtUp: boolean): void => {
        if (!hasCaughtUp) this.tracking?.wroteUnknownKeys();
        this.#messaging.tracking.broadcast();
      };
      const isWaiting = cluster.catchUp((hasCaughtUp) => {
        end(hasCaughtUp);
        done();
      });
      if (!isWaiting) end(cluster.leading);
      return isWaiting;
    });
  }

  #takeReport(report: CallReport): void {
    this.#client.access.recordReported(report.denials);
    const { context } = this.#client;
    for (const [shardId, index] of report.published)
      if (context.cluster.hasShards && this.#client.followerMode === "standalone" && !this.followsRedirects)
        this.#awaitRelay(shardId, index);
  }

  /** Those that a change of the subscriptions with these names concerns; without names, of all that the client has. */
  otherShardsOf(areShardChannels: boolean, names: readonly string[]): OtherShards {
    const { cluster, config } = this.#client.context;
    const shard = cluster.hasShards ? cluster.keyspace?.shard : null;
    if (shard == null) return noShards;
    const namesOf = (kind: SubscriptionKind): readonly string[] =>
      names.length === 0 ? this.subscriber.names(kind) : (kind === "shard") === areShardChannels ? names : [];
    const hasEvents = subscriptionKinds.some((kind) =>
      namesOf(kind).some((name) => mayMatchEvents(kind, name)),
    );
    if (hasEvents && config.get("notify-keyspace-events").size > 0) return "all";
    return new Set(namesOf("shard").map((name) => shard.table.ownerOf(keySlot(name))));
  }

  /** Waits for the messages that the own shard and `shards` have committed by now. As `ClusterPort.catchUp`. */
  afterCommitted(shards: OtherShards, done: (hasCaughtUp: boolean) => void): boolean {
    const { cluster } = this.#client.context;
    let [openCount, hasCaughtUp] = [0, false];
    const ended = (isCurrent: boolean = false): void => {
      hasCaughtUp ||= isCurrent;
      if (--openCount === 0) done(hasCaughtUp);
    };
    const begin = (): boolean => {
      if (!cluster.hasNewestState && cluster.catchUp(ended)) openCount++;
      if (this.#messaging.source.afterOtherShards(shards, ended)) openCount++;
      return openCount > 0;
    };
    return (shards === "all" && cluster.afterPrepared(() => begin() || done(false))) || begin();
  }

  /** Waits for the messages and losses of channels of the transaction that another node has just answered. As `ClusterPort.catchUp`. */
  afterTransaction(done: () => void): boolean {
    const waits: MessageWait[] = [
      (then) => this.#client.context.cluster.afterOwnParts(then),
      // The transaction's report has started the waits for its relays by now.
      (then) => this.awaitsReport && (this.afterReports(then), true),
      (then) => this.afterCommitted(this.otherShardsOf(false, []), then),
    ];
    const awaitRest = (): boolean =>
      waits.length > 0 && (waits.shift()!(() => awaitRest() || done()) || awaitRest());
    return awaitRest();
  }

  /** The client has ended its input, and has all replies. A subscriber still gets the messages from before, such as its own. */
  inputEnded(): void {
    if (!this.subscriber.isActive) return;
    const shards = this.otherShardsOf(false, []);
    this.#awaitOthers(
      (done) => this.afterCommitted(shards, () => this.afterGap(done) || done()) || this.afterGap(done),
    );
  }

  /** As `MessageSource.afterGap`. */
  afterGap(done: () => void): boolean {
    return this.#messaging.source.afterGap?.(done) === true;
  }

  #awaitRelay(shardId: string, index: number): void {
    this.#awaitOthers((done) => {
      const isWaiting = this.#client.context.cluster.afterRelay(shardId, index, () => {
        this.relaysAwaited--;
        done();
      });
      if (isWaiting) this.relaysAwaited++;
      return isWaiting;
    });
  }

  /** As `Messaging.send`. Within the reply of a transaction, its own messages are held. */
  sendPosted(): void {
    this.#messaging.send();
  }

  /** It has a mark behind the messages of each command if the client's transaction has just run on this node. */
  get outbox(): Pick<Outbox, "hasMark" | "mark" | "sendUpToMark"> {
    return this.#messaging.outbox;
  }

  /** Sends the invalidations for its prefixes now, and not with the rest of the turn's. */
  sendBroadcasts(): void {
    if (this.tracking?.isBroadcast === true) this.#messaging.tracking.broadcast();
  }

  /** Calls `then` when `awaitsReport` has ended, before the client's next command. */
  afterReports(then: () => void): void {
    this.#afterReports.push(then);
  }

  /** Another node has run the client's script or transaction. This node's monitors see the calls in its report, or else the queued ones. */
  recordInner({ report }: Request, queued: Iterable<QueuedCommand> | null): void {
    const { monitors } = this.#messaging;
    if (!monitors.isWatched) return;
    const reported = report?.innerCalls ?? [];
    for (const call of reported) {
      const found = this.#client.context.commands.lookup(call.args);
      if (found.kind === "command") monitors.recordInner({ ...call, command: found.command });
    }
    for (const { command, sent, dbIndex } of reported.length === 0 ? (queued ?? []) : [])
      if (command.scope === "data")
        monitors.recordInner({ command, args: stringsOf(sent), dbIndex, isOfScript: false });
  }

  /** The request was not executed, and will be dispatched again. */
  cameBack(request: Request): void {
    this.release(request);
    if (this.tracking !== null) this.tracking.cameBack(request);
  }
}
