// One client's session: what it has selected and set, its transaction, and its requests under way. Commands see it as a `ClientPort`,
// the node as a `Requester`. Reading and writing its socket is the job of client-connection.ts.

import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { toolClientName } from "../../base/tool-client-name.ts";
import { errorOfSingleRedis } from "../../resp/unavailability.ts";
import { releaseArguments } from "../../base/argument-views.ts";
import { asBytes, type ByteRange } from "../../base/byte-range.ts";
import { lastingCopyOf } from "../../base/lasting-bytes.ts";
import { execArgs, namesExec } from "../../commands/transactions/session.ts";
import type { ReportedCall } from "../../engine/call-report.ts";
import type { Forwarded, LocalCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import type {
  ClientPort,
  ClientType,
  Encryption,
  FollowerMode,
  LaterReply,
  PeerHello,
  PlacedCommand,
  ReplyMode,
  SubscriptionKind,
} from "../../engine/ports/client-port.ts";
import { newHandshake, type SyncRequest } from "../../engine/ports/redis-replicas.ts";
import { Transaction } from "../../engine/transactions/transaction.ts";
import { type Author, type ReplyOutlet, Request, type Requester } from "../../engine/requests/request.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ReplyBuffer } from "../../resp/reply-buffer.ts";
import { encodeRequests } from "../../resp/request-encoder.ts";
import type { ReplicaLink } from "../replicas/replica-link.ts";
import { Account } from "./account.ts";
import { beginsHttpLine, repel } from "./admission.ts";
import { answerInOrder } from "./answer-in-order.ts";
import { ClientConnection } from "./client-connection.ts";
import { ClientAccess } from "./client-access.ts";
import type { ClientHost } from "./client-host.ts";
import { LinkOfClient } from "./client-link.ts";
import { closedBytesMin } from "./client-memory.ts";
import { ClientOutlet } from "./client-outlet.ts";
import { ClientOutput } from "./client-output.ts";
import { ClientWait } from "./client-wait.ts";
import { describeClient } from "./describe-client.ts";
import { freeInputBytes } from "./input-window.ts";
import { Inbox } from "./inbox.ts";
import { CommandQueue, type Place, type QueueOwner } from "./command-queue.ts";
import { keptPlace, refusalPlace } from "./places.ts";
import type { ShardQueues } from "./shard-queues.ts";
import { type ClientSocket, endpointOf } from "./peer-connection.ts";
import type { Remainder } from "../../engine/ports/continuation.ts";
import { CorruptValueError, orCorrupt } from "../../base/corrupt-value.ts";
import { OpenRequests } from "../../engine/requests/open-requests.ts";

const noArguments: readonly string[] = [];
/** Begins an encoded error. */
const errorMark = 0x2d;

/** A connected client, from its acceptance until `released` is told to its host. */
export class Client implements ClientPort, QueueOwner, Requester {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly encryption: Encryption | null;
  /** Of the unix socket through which it came; null for TCP. */
  readonly unixPath: string | null;
  /** Set if the kind of its connection decides that, and no command can change it. */
  readonly ownFollowerMode: FollowerMode | undefined;
  readonly createdAtMs: number;
  readonly inbox: Inbox;
  readonly account: Account;
  readonly wait = new ClientWait();
  readonly link = new LinkOfClient(this);
  /** When bytes last came from the client, or went to it. */
  lastActiveAtMs: number;
  /** Full name of the last command that came, or "" when there is none of that name. */
  lastCommand = "";
  name = "";
  libraryName = "";
  libraryVersion = "";
  hasRedirectCapability = false;
  dbIndex = 0;
  /** `dismiss` has been called. */
  isDismissed = false;
  noEvict = false;
  noTouch = false;
  isInExec = false;
  hasWrittenHome = false;
  readOnly = false;
  /** It has sent commands that only cluster clients send, so it understands MOVED. */
  followsRedirects = false;
  handshake = newHandshake();
  replica: ReplicaLink | null = null;
  readonly access: ClientAccess;
  readonly transaction = new Transaction();
  readonly queue: CommandQueue = new CommandQueue(this);
  /** Null until it sends a command for another shard. */
  shards: ShardQueues | null = null;
  readonly open = new OpenRequests();

  readonly connection: ClientConnection;

  readonly #host: ClientHost;
  readonly #out: ClientOutput;
  /** The name and arguments of the local command that is running; empty if none is. */
  #running: readonly string[] = noArguments;

  constructor(id: number, socket: ClientSocket, host: ClientHost, refusal: string | null = null) {
    this.id = id;
    this.address = endpointOf(socket.remoteAddress, socket.remotePort);
    this.localAddress = endpointOf(socket.localAddress, socket.localPort);
    this.unixPath = socket.unixPath ?? null;
    this.encryption = socket.encryption ?? null;
    this.#host = host;
    this.ownFollowerMode = socket.followerMode;
    this.access = new ClientAccess(this, host.access);
    this.#out = new ClientOutput(socket, host, this.link);
    this.#out.shownError = (text) => this.#shownError(text);
    this.connection = new ClientConnection(this, { socket, host, out: this.#out, refusal });
    this.inbox = new Inbox(this, this.#out, host.messaging);
    this.account = new Account(this, host, this.#out);
    this.createdAtMs = host.clock.monotonicMs();
    this.lastActiveAtMs = this.createdAtMs;
  }

  // ── What commands see ───────────────────────────────────────────────────────────────────────────────────────────

  get reply(): Reply {
    return this.queue.writesAside ? this.#out.aside : this.#out.reply;
  }

  get type(): ClientType {
    return this.replica === null ? this.inbox.clientClass : "replica";
  }

  get followerMode(): FollowerMode {
    return this.ownFollowerMode ?? this.#host.followerMode();
  }

  /** `standalone yes` applies: this is an application's connection, and not that of a node, an operator's command or the HTTP API. */
  get hidesCluster(): boolean {
    if (!this.#host.isStandalone() || this.ownFollowerMode !== undefined) return false;
    return this.name !== toolClientName && !/^(raft\.|cluster\|)/.test(this.lastCommand);
  }

  get replyMode(): ReplyMode {
    return this.#out.mode;
  }

  set replyMode(mode: ReplyMode) {
    this.#out.mode = mode;
  }

  get protocol(): 2 | 3 {
    return this.#out.protocol;
  }

  set protocol(protocol: 2 | 3) {
    this.#out.protocol = protocol;
  }

  get author(): Author | null {
    return this.inbox.author;
  }

  get user(): string {
    return this.access.user;
  }

  get userId(): string {
    return this.access.userId;
  }

  describe(): string {
    return describeClient(this, this.#host.clock.monotonicMs());
  }

  reset(): void {
    if (this.replica !== null) return this.connection.close();
    this.dbIndex = 0;
    this.name = "";
    this.noEvict = false;
    this.noTouch = false;
    this.readOnly = false;
    this.followsRedirects = false;
    this.handshake = newHandshake();
    this.transaction.end();
    this.protocol = 2;
    this.inbox.close();
    if (this.replyMode === "off") this.replyMode = "on";
    this.access.reset();
  }

  closeAfterReplies(): void {
    this.connection.closeAfterReplies();
  }

  dismiss(): void {
    this.isDismissed = true;
    this.inbox.subscriber.clear();
    this.closeAfterReplies();
    // No command of a transaction blocks, so the rest of its reply is about to come.
    if (this.wait.isForOthers && !this.isInExec && !this.wait.isForWrite) this.connection.abandon();
  }

  loseChannels(isLost: (kind: SubscriptionKind, name: string) => boolean): void {
    this.inbox.subscriber.mute(isLost);
    // The write may be a transaction that ends these subscriptions before it gives up their channels.
    if (this.inbox.subscriber.hasMuted && !this.wait.isForWrite) this.dismiss();
  }

  /** Applies the user's current permissions to the subscriptions. During its own write they may be newer than the messages that it has got. */
  checkChannels(): void {
    if (this.wait.isForWrite || !this.inbox.subscriber.isActive) return;
    this.loseChannels((kind, name) => !this.access.allowsChannel(name, kind === "pattern"));
  }

  answerLater(): LaterReply {
    this.wait.isForLater = true;
    let answered = false;
    return {
      answer: (write) => {
        if (answered || this.isClosed) return;
        answered = true;
        const goOn = this.wait.endLater();
        write(this.#out.reply);
        this.#out.countErrors();
        goOn?.();
        if (this.wait.isForWrite && !this.isInExec && !this.wait.isForLater) {
          if (this.inbox.subscriber.isActive) this.inbox.sendPosted();
          this.wait.isForWrite = false;
          this.checkChannels();
        }
        this.#host.flushLater(this.connection);
        this.#host.processLater(this.connection);
      },
    };
  }

  pass(encoded: Uint8Array): void {
    this.#out.appendEncoded(encoded);
  }

  runInOrder(locals: readonly PlacedCommand[], encoded: readonly Uint8Array[]): void {
    this.isInExec = true;
    answerInOrder(this, locals, encoded, () => {
      this.isInExec = false;
      this.inbox.release();
    });
  }

  /** If an answer is to come later: has `goOn` called right after it, and returns true. */
  afterAnswer(goOn: () => void): boolean {
    return this.wait.afterLater(goOn);
  }

  upgradeToPeer(hello: PeerHello): void {
    this.connection.handOver((connection) => this.#host.acceptPeer(connection, hello));
  }

  sendRdb(): void {
    this.connection.handOver((connection) => this.#host.sendRdb(connection));
  }

  becomeReplica(request: SyncRequest): void {
    this.#out.drop();
    this.#host.addReplica(this, request);
  }

  // ── What the router and the node see ────────────────────────────────────────────────────────────────────────────

  runLocal(command: LocalCommand, args: readonly string[]): void {
    const { clock } = this.#host;
    const startMs = clock.monotonicMs();
    this.#running = args;
    const { sizeBytes = 0 } = this.reply;
    const failure = orCorrupt(() => command.run(this.#host.contextFor(this), args));
    if (failure instanceof CorruptValueError) {
      this.reply.truncate?.(sizeBytes);
      this.reply.error(failure.reply);
    }
    this.#running = noArguments;
    this.wait.isBlockingLocal = this.wait.isForLater && command.flags.includes("blocking");
    this.account.ran({ command, args }, clock.monotonicMs() - startMs);
  }

  /** Runs a command whose reply is not the next in order, and returns that reply. */
  runAside(command: LocalCommand, args: readonly string[]): Uint8Array {
    const { queue } = this;
    const { writesAside } = queue;
    queue.writesAside = true;
    command.run(this.#host.contextFor(this), args);
    queue.writesAside = writesAside;
    return this.#out.aside.takeAll();
  }

  /** The command at hand has started, and its reply is written when `place` has its turn. */
  place(place: Place | Request): void {
    const { connection, queue } = this;
    if (queue.isEmpty) {
      this.account.startsAt(this.dbIndex);
      if (queue.way !== "alone" && !isLocalPlace(place)) connection.pace.measure(this.lastActiveAtMs);
    }
    queue.push(place, connection.unsentBytes + (isLocalPlace(place) ? 0 : this.transaction.queuedBytes));
  }

  /** Answers `args` with an error instead of running them. */
  refuse(args: readonly string[], text: string): void {
    if (beginsHttpLine(args[0] as string)) return repel(this, this.#host.logger);
    this.transaction.refused(namesExec(args));
    this.wait.commandEnded();
    if (this.queue.isEmpty) this.writeRefusal(args, text);
    else this.place(refusalPlace(this, args, text));
  }

  writeRefusal(args: readonly string[], text: string): void {
    this.#out.reply.error(text);
    this.account.refused(args);
  }

  /** The error reply to the next queued command if the open transaction has become too large for the memory that is left; else null. */
  transactionRefusal(): string | null {
    const { joinedBytes } = this.transaction;
    const { inputWindow, memoryBudget } = this.#host;
    const neededBytes = joinedBytes * (inputWindow.copies - 1);
    if (
      joinedBytes < freeInputBytes ||
      neededBytes <= memoryBudget.spareBytes ||
      memoryBudget.take(neededBytes)
    )
      return null;
    return errorFor.needsMemory(neededBytes + joinedBytes, memoryBudget.spareBytes + joinedBytes);
  }

  /** Answers a blocking command that was taken back, and whose timeout has passed since. */
  timeOut(): void {
    this.wait.commandEnded();
    this.#out.reply.nilArray();
    this.account.skipEarlierReplies();
  }

  /** Makes the reply to a local command from the leader's reply to the command that was forwarded for it. */
  answerForwarded(forwarded: Forwarded, encoded: Uint8Array, remainder: Remainder | null): void {
    if (!this.isClosed) forwarded.answer(this.#host.contextFor(this), encoded, remainder);
  }

  /** A forwarded command was surely not executed: it is dispatched anew, before anything else. */
  takeBackForwarded(args: readonly string[]): void {
    if (!this.isClosed) this.queue.unstarted.push(args);
  }

  /** The context of a command that is asked whether it is to be forwarded. */
  get context(): LocalContext {
    return this.#host.contextFor(this);
  }

  /** The node has taken the request. */
  began(request: Request): void {
    this.inbox.began(request);
    // While a transaction is open, the request is its EXEC, which ends it.
    if (this.transaction.isOpen) {
      request.queued = this.transaction.queued;
      this.transaction.end();
    }
    this.wait.began(request);
    if (this.wait.popsForGoneClient) this.connection.abandon();
  }

  applied(request: Request): void {
    this.inbox.holdBehind(request);
  }

  waits(request: Request): void {
    if (!this.wait.isForKeys) this.account.waits(request);
    this.wait.forKeys();
    this.connection.blocked();
    if (this.isDismissed) this.connection.abandon();
  }

  get isClosed(): boolean {
    return this.connection.isClosed;
  }

  get getsPushes(): boolean {
    return this.inbox.tracking !== null || this.inbox.subscriber.isActive;
  }

  get isOutputFull(): boolean {
    return this.#out.isFull || this.#out.keepsTooMuch;
  }

  hasGone(asking?: ReportedCall): boolean {
    return this.connection.hasGone(asking !== undefined && asking === this.queue.front);
  }

  /** `isCurrent`: the answer comes from this node's state as it is now. */
  answered(request: Request, isCurrent = true): void {
    if (this.queue.writesAside) return this.#keep(request, this.#out.aside.takeAll(), true);
    this.connection.pace.answered(request.tookMs, this.#out.newBytes);
    this.replyCame(request, this.#out.newBytes);
    this.account.answered(request);
    this.inbox.answered(request, isCurrent);
    this.#finished(request);
  }

  answeredByLeader(request: Request, encodedReply: Uint8Array | ByteRange): void {
    if (this.queue.writesAside) return this.#keep(request, lastingCopyOf(asBytes(encodedReply)), false);
    this.connection.pace.answered(request.tookMs, encodedReply.length);
    this.replyCame(request, encodedReply.length);
    this.wait.replied(request, encodedReply, this.protocol);
    this.account.ranElsewhere(request, this.#out.appendEncoded(encodedReply));
    this.inbox.answered(request, false);
    this.#finished(request);
  }

  outletFor(request: Request, flushed: () => void): ReplyOutlet | "later" {
    return this.queue.front === request ? this.newOutlet(flushed) : "later";
  }

  /** For the reply that is next in order. */
  newOutlet(flushed: () => void): ReplyOutlet {
    return new ClientOutlet(this.connection, this.#out, flushed);
  }

  /** Moves the reply to `request`, which is next in order, out of `buffer`. */
  passWhole(request: Request, buffer: ReplyBuffer): void {
    this.replyCame(request, buffer.sizeBytes);
    this.#out.appendWhole(buffer);
  }

  /** A reply of `sizeBytes` to `request` is about to be written or kept. */
  replyCame({ isWrite }: Request, sizeBytes: number): void {
    if (isWrite && sizeBytes >= closedBytesMin) this.#out.holdsWriteReply = true;
  }

  /** Writes the reply that a place has kept. */
  answeredEarlier(request: Request, encoded: Uint8Array, isFromHere: boolean): void {
    if (!isFromHere) return this.answeredByLeader(request, encoded);
    this.pass(encoded);
    if (encoded[0] === errorMark) this.account.failed(request);
    this.answered(request, false);
  }

  /** The places of its queue keep so many more bytes of replies, or fewer. It may close the client, so it is to be called last. */
  countKept(bytes: number): void {
    this.#out.keptBytes += bytes;
    if (bytes > 0) this.#host.memoryBudget.record(bytes);
  }

  takeBack(request: Request): void {
    if (this.isClosed) return;
    if (!this.queue.isIdle) return this.queue.whenIdle(() => this.takeBack(request));
    this.queue.takeBack(request);
    this.#host.processLater(this.connection);
    // A connection that is closing processes nothing, and only its flush finds that no reply is left to wait for.
    this.#host.flushLater(this.connection);
  }

  undo(request: Request): readonly string[] {
    const { queued } = request;
    request.queued = null;
    this.dbIndex = request.dbIndex;
    if (this.transaction.isOpen) this.transaction.end();
    if (queued !== null) this.transaction.reopen(queued);
    this.inbox.cameBack(request);
    this.wait.takenBack(request);
    return queued === null ? request.args : execArgs;
  }

  replyWritten(): void {
    this.connection.replyWritten();
  }

  // ── Figures for CLIENT LIST ─────────────────────────────────────────────────────────────────────────────────────

  /** Includes the running command, as in Redis. */
  get inputBytes(): number {
    const running = this.#running.length === 0 ? 0 : encodeRequests([this.#running]).length;
    return running + this.connection.unparsedBytes;
  }

  get outputBytes(): number {
    return this.#out.sizeBytes + this.#out.keptBytes + this.#out.heldMessageBytes;
  }

  /** The buffer that replies are written into, and the most that a flush has found waiting. */
  get replyBuffer(): { readonly bytes: number; readonly peakBytes: number } {
    return this.#out.buffer;
  }

  get argumentBytes(): number {
    let bytes = this.queue.unstartedBytes;
    for (const arg of this.#running) bytes += arg.length;
    return bytes;
  }

  /** Waits for an answer that comes when something happens elsewhere. */
  get isBlocked(): boolean {
    return this.wait.isForLater || this.wait.isForKeys || this.wait.isForPause;
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  #shownError(text: string): string | null {
    const isTakenBack =
      this.wait.isEndedByShutdown && (text === errors.unblocked || text === crossShardErrors.notExecuted);
    const shown = isTakenBack ? null : this.hidesCluster ? errorOfSingleRedis(text) : text;
    if (shown === null) this.closeAfterReplies();
    return shown;
  }

  #keep(request: Request, encoded: Uint8Array, isFromHere: boolean): void {
    if (this.isClosed) return request.release();
    this.queue.keep(request, keptPlace(this, request, encoded, isFromHere));
    this.replyCame(request, encoded.length);
    this.countKept(encoded.length);
  }

  /** A request's reply has been written. It has to be flushed, and the input may have been waiting for it. */
  #finished(request: Request): void {
    this.wait.ended(request);
    const { queued } = request;
    request.queued = null;
    if (queued !== null) for (let at = 0; at < queued.length; at++) releaseArguments(queued[at]!.sent);
    if (!this.isClosed) this.queue.answered(request);
    this.connection.replyWritten();
    request.release();
  }
}

function isLocalPlace(place: Place | Request): boolean {
  return !(place instanceof Request) && place.request === null;
}
