// One client's connection. Bytes come in and become commands, the dispatcher takes each or says "not yet", replies
// gather and leave once a turn. It knows neither commands nor Raft, and of sockets only the few calls of `ClientSocket`.
//
//   chunk ─► parser ─► process() ─► dispatcher ─► (now, or by answered()) ─► reply buffer ─► flush() ─► socket
//
// The order of replies is the order of requests. What may interrupt the flow, each ending in another process():
//   stalled   the dispatcher did not take a command: it is kept and offered again
//   later     a local command answers when something has happened elsewhere
//   fairness  so many commands a turn, and so many under way (pace.ts); the rest comes later
//   output    the client does not read its replies: its further commands wait
// While input is held up and more than a little of it has piled up, the socket is paused, so that TCP slows the sender. Who waits
// for others is read all the same: a paused socket does not tell that its client has gone, and what comes next would go with it.

import type { Forwarded, LocalCommand } from "../../commands/command.ts";
import type {
  ClientPort,
  ClientType,
  Encryption,
  LaterReply,
  LocalContext,
  PeerHello,
  PlacedCommand,
  ReplyMode,
} from "../../commands/context.ts";
import { Transaction } from "../../commands/transactions/transaction.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { Request, Requester } from "../../node/requests/request.ts";
import { platform } from "../../platform/platform.ts";
import type { Reply } from "../../resp/reply.ts";
import { encodeRequests } from "../../resp/request-encoder.ts";
import { RequestParser } from "../../resp/request-parser.ts";
import { Account } from "./account.ts";
import { beginsHttpLine, isForGuests, plainAddress, repel } from "./admission.ts";
import { answerInOrder } from "./answer-in-order.ts";
import { ClientAccess } from "./client-access.ts";
import type { ClientHost } from "./client-host.ts";
import { LinkOfClient } from "./client-link.ts";
import { ClientOutput } from "./client-output.ts";
import { ClientWait } from "./client-wait.ts";
import { describeClient } from "./describe-client.ts";
import { Inbox } from "./inbox.ts";
import { InputHold } from "./input-hold.ts";
import { Pace } from "./pace.ts";
import { PipelinedTransactions } from "./pipelined-transactions.ts";
import type { ClientSocket } from "./peer-connection.ts";
import { type Successor, Takeover } from "./takeover.ts";
import { pendingCount } from "../../node/requests/pending-work.ts";

/** Commands of one client in one turn; then the others have theirs. */
const commandsPerTurnMax = 1000;
const noArguments: readonly string[] = [];

/** A connected client, from its acceptance until `released` is told to its host. */
export class Client implements ClientPort, Requester {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly encryption: Encryption | null;
  /** Of the unix socket through which it came; null for TCP. */
  readonly unixPath: string | null;
  readonly createdAtMs: number;
  readonly inbox: Inbox;
  readonly account: Account;
  readonly wait = new ClientWait();
  readonly link = new LinkOfClient(this);
  /** When bytes last came from the client, or went to it. */
  lastActiveAtMs: number;
  /** Set by the server while the client is on one of its lists. */
  flushScheduled = false;
  processScheduled = false;
  /** Full name of the last command that came, or "" when there is none of that name. */
  lastCommand = "";
  name = "";
  libraryName = "";
  libraryVersion = "";
  hasRedirectCapability = false;
  dbIndex = 0;
  noEvict = false;
  noTouch = false;
  mayWait = true;
  readOnly = false;
  /** It has spoken as cluster clients do, so it knows what MOVED means. */
  followsRedirects = false;
  isReplica = false;
  wantsDataOnce = false;
  wantsFunctionsOnly = false;
  readonly access: ClientAccess;
  readonly transaction = new Transaction();
  readonly pipelined = new PipelinedTransactions(this.transaction);
  pendingReads = 0;
  pendingWrites = 0;
  batchNumber = 0;
  pendingProxied = 0;

  readonly #host: ClientHost;
  readonly #socket: ClientSocket;
  readonly #parser: RequestParser;
  readonly #out: ClientOutput;
  readonly #hold: InputHold;
  readonly #pace = new Pace();
  /** What a guest is told instead of being served; null for a client. */
  readonly #refusal: string | null;
  /** Commands to dispatch before the parser's next: one that stalled, those that came back from the node. */
  readonly #waiting: (readonly string[])[] = [];
  /** How many of them have come back since `process` last ran. */
  #takenBackNow = 0;
  #processing = false;
  /** What the client has sent of the command that this node runs for it now, with its name; empty when none does. */
  #running: readonly string[] = noArguments;
  /** Input is left that could not be used yet. */
  #inputWaits = false;
  /** Takes no more commands; ends when all replies have left. */
  #closing = false;
  #inputEnded = false;
  #closed = false;
  /** Another part of the node gets the connection, or has it. */
  #takeover: Takeover | null = null;

  constructor(id: number, socket: ClientSocket, host: ClientHost, refusal: string | null = null) {
    this.id = id;
    this.#refusal = refusal;
    this.address = formatAddress({ host: plainAddress(socket.remoteAddress), port: socket.remotePort });
    this.localAddress = formatAddress({ host: plainAddress(socket.localAddress), port: socket.localPort });
    this.unixPath = socket.unixPath ?? null;
    this.encryption = socket.encryption ?? null;
    this.#host = host;
    this.#socket = socket;
    this.access = new ClientAccess(this, host.access);
    this.#parser = new RequestParser(host.requestLimits, this.access.isLoggedIn);
    this.#out = new ClientOutput(socket, host.statistics, host.outputLimits, this.link);
    this.#hold = new InputHold(socket);
    this.inbox = new Inbox(this, this.#out, host.messaging);
    this.account = new Account(this, host, this.#out);
    this.createdAtMs = host.clock.monotonicMs();
    this.lastActiveAtMs = this.createdAtMs;
  }

  // ── What commands see ───────────────────────────────────────────────────────────────────────────────────────────

  get reply(): Reply {
    return this.#out.reply;
  }

  get type(): ClientType {
    return this.inbox.clientClass;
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

  get user(): string {
    return this.access.user;
  }

  describe(): string {
    return describeClient(this, this.#host.clock.monotonicMs());
  }

  reset(): void {
    this.dbIndex = 0;
    this.name = "";
    this.noEvict = false;
    this.noTouch = false;
    this.readOnly = false;
    this.followsRedirects = false;
    this.isReplica = false;
    this.wantsDataOnce = false;
    this.wantsFunctionsOnly = false;
    this.transaction.end();
    this.protocol = 2;
    this.inbox.close();
    if (this.replyMode === "off") this.replyMode = "on";
    this.access.reset();
  }

  closeAfterReplies(): void {
    this.#closing = true;
    this.#host.flushLater(this);
  }

  answerLater(): LaterReply {
    this.wait.isForLater = true;
    let answered = false;
    return {
      answer: (write) => {
        if (answered || this.#closed) return;
        answered = true;
        const goOn = this.wait.endLater();
        write(this.#out.reply);
        this.#out.countErrors();
        goOn?.();
        this.#host.flushLater(this);
        if (!this.#processing) this.#host.processLater(this);
      },
    };
  }

  pass(encoded: Uint8Array): void {
    this.#out.appendEncoded(encoded);
  }

  runInOrder(locals: readonly PlacedCommand[], encoded: readonly Uint8Array[]): void {
    this.mayWait = false;
    answerInOrder(this, locals, encoded, () => {
      this.mayWait = true;
      this.inbox.release();
    });
  }

  /** If an answer is to come later: has `goOn` called right after it, and returns true. */
  afterAnswer(goOn: () => void): boolean {
    return this.wait.afterLater(goOn);
  }

  upgradeToPeer(hello: PeerHello): void {
    this.#handOver((connection) => this.#host.acceptPeer(connection, hello));
  }

  sendRdb(): void {
    this.#handOver((connection) => this.#host.sendRdb(connection));
  }

  #handOver(successor: Successor): void {
    this.#takeover = new Takeover(successor, this.#parser.takeRest());
    this.#host.flushLater(this);
  }

  // ── What the router and the node see ────────────────────────────────────────────────────────────────────────────

  /** Nothing of it is left to be looked at behind the command at hand. */
  get hasSentAll(): boolean {
    return this.#waiting.length === 0 && this.#parser.bufferedBytes === 0;
  }

  /** A command of this client waits for its turn. */
  get isStalled(): boolean {
    return this.#waiting.length > 0;
  }

  runLocal(command: LocalCommand, args: readonly string[]): void {
    const { clock } = this.#host;
    const startMs = clock.monotonicMs();
    this.#running = args;
    command.run(this.#host.contextFor(this), args);
    this.#running = noArguments;
    this.account.ran(command, args, clock.monotonicMs() - startMs);
  }

  /** Answers `args` with an error instead of running them. */
  refuse(args: readonly string[], text: string): void {
    if (beginsHttpLine(args[0] as string)) return repel(this, this.#host.logger);
    this.transaction.refused(args);
    this.#out.reply.error(text);
    this.account.refused(args);
  }

  /** Answers a command by what the leader has answered in its place. */
  answerForwarded(forwarded: Forwarded, encoded: Uint8Array): void {
    if (!this.#closed) forwarded.answer(this.#host.contextFor(this), encoded);
  }

  /** A forwarded command was surely not executed: it is dispatched anew, before anything else. */
  takeBackForwarded(args: readonly string[]): void {
    if (!this.#closed) this.#waiting.unshift(args);
  }

  /** The context of a command that is asked whether it is to be forwarded. */
  get context(): LocalContext {
    return this.#host.contextFor(this);
  }

  /** The node has taken the request. */
  began(request: Request): void {
    this.inbox.began(request);
    this.pipelined.began(request);
    this.wait.began(request);
    if (this.wait.isInVain) this.close();
  }

  waits(request: Request): void {
    this.account.waits(request);
    this.wait.forKeys();
    this.#updateHold();
    if (this.#inputEnded) this.#host.flushLater(this);
  }

  /** A request is under way that everything else of this client has to wait for. */
  get isHeldUp(): boolean {
    return this.wait.isForRequest;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  hasGone(): boolean {
    if (!this.#closed && (this.#inputEnded || platform.hasHungUp(this.fileDescriptor))) this.close();
    return this.#closed;
  }

  answered(request: Request): void {
    this.#pace.answered(request.tookMs);
    this.account.answered(request);
    this.inbox.answered(request, true);
    this.#finished(request);
  }

  answeredByLeader(request: Request, encodedReply: Uint8Array): void {
    // How long it took only the leader knows.
    this.#pace.answered(0);
    this.account.ranElsewhere(request, this.#out.appendEncoded(encodedReply));
    this.inbox.answered(request, false);
    this.#finished(request);
  }

  takeBack(request: Request): void {
    if (this.#closed) return;
    this.inbox.cameBack(request);
    // Requests come back oldest first, and whatever waits here is newer than all of them.
    const commands = this.pipelined.cameBack(request, this.#takenBackNow === 0);
    for (const args of commands) this.#waiting.splice(this.#takenBackNow++, 0, args);
    this.wait.ended(request);
    this.#host.processLater(this);
  }

  /** What held the client up may be over: go on with its input. */
  resume(): void {
    if (this.#processing) this.#host.processLater(this);
    else this.process();
  }

  // ── Input ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Bytes came in; `chunk` is the client's from now on. */
  received(chunk: Buffer): void {
    if (this.#takeover?.isDone === true) return this.#takeover.data(chunk);
    const { statistics, clock } = this.#host;
    statistics.netInputBytes += chunk.length;
    statistics.readsProcessed++;
    this.lastActiveAtMs = clock.monotonicMs();
    if (this.#closing || this.#closed) return;
    if (this.#takeover !== null) return this.#takeover.data(chunk);
    this.#parser.push(chunk);
    this.process();
    // What waits for its turn is limited by the hold; this limits a single command that does not end, and what is not held.
    const isLimited = !this.#inputWaits || this.wait.isForOthers;
    if (isLimited && this.#parser.bufferedBytes > this.#host.queryBufferBytesMax()) this.#overrun();
  }

  /**
   * The client will send no more, but may still read: it gets the answers to what it has sent. Only what waits for a key ends, as
   * nearly always the client has gone, and the next element would go with it.
   */
  inputEnded(): void {
    this.#inputEnded = true;
    if (this.isWaiting) {
      const idleMs = this.#host.clock.monotonicMs() - this.lastActiveAtMs;
      this.wait.inputEnded(platform.idleBeforeEnd(this.fileDescriptor) ?? idleMs);
    }
    if (this.#takeover?.isDone === true) this.#socket.end();
    else if (this.wait.isForKeys) this.#host.flushLater(this);
    // Nobody knows how long an answer from elsewhere takes, and a client that has gone altogether looks the same.
    else if (this.wait.isForOthers) this.#socket.end();
    else if (this.wait.isInVain) this.close();
    else this.process();
  }

  /** Goes on with the input as far as possible; replies leave at the end of the turn. */
  process(): void {
    if (this.#closing || this.#closed || this.#takeover !== null) return;
    this.#takenBackNow = 0;
    this.#processing = true;
    this.#inputWaits = !this.#consume();
    this.#processing = false;
    if (this.#closed) return;
    this.#updateHold();
    if (this.#inputEnded && !this.#inputWaits) {
      if (this.#hasPending()) this.#inputWaits = true;
      else this.#closing = true;
    }
    if (this.#out.sizeBytes > 0 || this.#closing) this.#host.flushLater(this);
  }

  /** Dispatches what there is; true when all input has been used, false when some has to wait. */
  #consume(): boolean {
    for (let count = 0; count < commandsPerTurnMax; count++) {
      if (this.#closing || this.#closed || this.wait.isForLater || this.#takeover !== null) return false;
      if (this.#out.isFull || !this.#pace.allows(pendingCount(this))) return false;
      const args = this.#waiting.length > 0 ? (this.#waiting.shift() as readonly string[]) : this.#parse();
      if (args === null) return this.#parser.error === null && this.replyMode !== "skip";
      if (this.#refusal !== null && !isForGuests(args[0] as string)) {
        this.turnAway();
        return false;
      }
      if (!this.#host.dispatcher.dispatch(this, args)) {
        this.#waiting.unshift(args);
        return false;
      }
    }
    this.#host.processLater(this);
    return false;
  }

  /** The next new command; null when there is none, or none that may be looked at yet. */
  #parse(): readonly string[] | null {
    if (this.replyMode === "skip" && !this.#endSkip()) return null;
    this.#parser.authenticated = this.access.isLoggedIn;
    const args = this.#parser.next();
    this.#pace.read(this.#parser.usedBytes);
    if (args === null && this.#parser.error !== null) this.#protocolError(this.#parser.error);
    else if (args !== null) this.#out.beginCommand();
    return args;
  }

  /** Ends the skipping of replies once the command they belong to is done; false while it is not. */
  #endSkip(): boolean {
    if (this.#hasPending()) return false;
    this.replyMode = "on";
    return true;
  }

  #updateHold(): void {
    this.#hold.update(this.#inputWaits && !this.wait.isForOthers, this.#parser.bufferedBytes);
  }

  #hasPending(): boolean {
    return pendingCount(this) > 0 || this.wait.isForLater;
  }

  /** The client does not speak the protocol: told so after the answers it is owed, then closed. */
  #protocolError(text: string): void {
    if (this.#parser.beginsHandshake)
      return this.#handOver((connection) => this.#host.shakeHands(connection));
    if (this.#hasPending()) return;
    this.#host.logger.verbose(`${text.slice("ERR ".length)} from client ${this.describe()}`);
    this.#out.reply.error(text);
    this.#out.countErrors();
    this.closeAfterReplies();
  }

  #overrun(): void {
    this.#host.statistics.queryBufferDisconnections++;
    this.#host.logger.warning(`Closing client that reached max query buffer length: ${this.describe()}`);
    this.close();
  }

  // ── Output ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Sends what the socket takes of the replies. */
  flush(): void {
    if (this.#closed || this.#takeover?.isDone === true || this.inbox.awaitsReport) return;
    const wasFull = this.#out.isFull;
    const unsentBytes = this.#out.sizeBytes;
    const sent = this.#out.flush();
    if (this.#out.sizeBytes < unsentBytes) this.lastActiveAtMs = this.#host.clock.monotonicMs();
    if (wasFull && !this.#out.isFull) this.#host.processLater(this);
    if (!sent) this.checkOutputLimit();
    else if (this.#takeover !== null) this.#completeTakeover(this.#takeover);
    else if (this.#closing && !this.#hasPending()) this.close();
    else if (this.#inputEnded && this.wait.isForKeys) this.close();
  }

  /** The socket takes bytes again. */
  drained(): void {
    if (this.#takeover?.isDone === true) this.#takeover.drain();
    else this.flush();
  }

  /** Closes the client if it has left too many replies unread for too long. */
  checkOutputLimit(): void {
    const { limitClass } = this.inbox;
    if (this.#closed || !this.#out.isOverLimit(limitClass, this.#host.clock.monotonicMs())) return;
    this.#host.statistics.outputBufferDisconnections++;
    this.#host.logger.warning(
      `Client ${this.describe()} scheduled to be closed ASAP for overcoming of output buffer limits.`,
    );
    this.close();
  }

  /** A message has come in between the replies: it must leave too. */
  messageWritten(): void {
    this.#host.flushLater(this);
    if (this.#out.isFull) this.checkOutputLimit();
  }

  /** Only room to become a link between nodes was left when it came. */
  get isGuest(): boolean {
    return this.#refusal !== null;
  }

  /** Tells a guest why it cannot be served, and ends the connection; at once when it has been told. */
  turnAway(): void {
    if (this.#refusal === null || this.#takeover !== null) return;
    if (this.#closing) return this.close();
    this.#host.statistics.connectionsRejected++;
    this.#out.reply.error(this.#refusal);
    this.closeAfterReplies();
  }

  /** Ends the connection now; what was not sent is lost. */
  close(): void {
    if (this.#closed) return;
    this.#socket.end();
    this.socketClosed();
  }

  /** The connection is gone. Answers still to come go nowhere. */
  socketClosed(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#out.drop();
    this.#waiting.length = 0;
    if (this.#takeover?.isDone === true) this.#takeover.closed();
    else this.#host.released(this);
    this.wait.ended(null);
  }

  // ── Figures for CLIENT LIST ─────────────────────────────────────────────────────────────────────────────────────

  /** With the command that runs, which Redis keeps until it has. */
  get inputBytes(): number {
    const running = this.#running.length === 0 ? 0 : encodeRequests([this.#running]).length;
    return running + this.#parser.bufferedBytes;
  }

  get outputBytes(): number {
    return this.#out.sizeBytes;
  }

  /** -1 when the connection has none. */
  get fileDescriptor(): number {
    return this.#socket.fd ?? -1;
  }

  /** The buffer that replies are written into, and the most that a flush has found waiting. */
  get replyBuffer(): { readonly bytes: number; readonly peakBytes: number } {
    return this.#out.buffer;
  }

  get argumentBytes(): number {
    let bytes = 0;
    for (const arg of this.#running) bytes += arg.length;
    for (const args of this.#waiting) for (const arg of args) bytes += arg.length;
    return bytes;
  }

  get isClosing(): boolean {
    return this.#closing;
  }

  /** Waits for something other than its own input: then it is no idle client. */
  get isWaiting(): boolean {
    return this.isStalled || this.#hasPending();
  }

  /** Waits for an answer that comes when something happens elsewhere. */
  get isBlocked(): boolean {
    return this.wait.isForLater || this.wait.isForKeys || this.wait.isForPause;
  }

  get isReading(): boolean {
    return !this.#hold.isPaused;
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** A request's answer has been written: it must leave, and may have been what held up the input. */
  #finished(request: Request): void {
    this.wait.ended(request);
    if (this.pipelined.answered(request, this.#out.reply)) this.account.openedTransaction();
    if (this.#closed) return;
    // Thousands of requests may be answered before the turn ends: the limit is not left to the flush then.
    this.messageWritten();
    if (this.#inputWaits) this.#host.processLater(this);
  }

  /** All replies have left: from here on the connection belongs to another part of the node. */
  #completeTakeover(takeover: Takeover): void {
    this.#host.released(this);
    if (takeover.complete(this.#socket)) return;
    this.#closed = true;
    this.#socket.end();
  }
}
