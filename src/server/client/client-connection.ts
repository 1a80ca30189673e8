// One client's connection. Bytes come in and become commands, the dispatcher takes each or says "not yet", replies
// gather and leave once a turn. It knows neither commands nor Raft, and of sockets only the few calls of `ClientSocket`.
//
//   chunk ─► parser ─► process() ─► dispatcher ─► (now, or by answered()) ─► reply buffer ─► flush() ─► socket
//
// Replies leave in the order of the commands (command-queue.ts). These interrupt the flow, and each ends in another call of process():
//   stalled   the dispatcher did not take a command: it is kept and offered again
//   later     a local command answers when something has happened elsewhere
//   fairness  so many commands a turn, and so many under way (pace.ts); the rest comes later
//   output    the client does not read its replies: its further commands wait
//   window    all clients together have too much in flight (input-window.ts, backlog.ts)
// While input is held up and more than a little of it has piled up, the socket is paused, so that TCP slows the sender. The socket of
// a blocked client is never paused: the node would not notice a disconnect, and would pop the next element for a client that has gone.

import { type GivenArguments, releaseArguments, stringsOf } from "../../base/argument-views.ts";
import { type EndOfInput, platform } from "../../platform/platform.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { droppedCommand, RequestParser } from "../../resp/request-parser.ts";
import { isForGuests } from "./admission.ts";
import { BacklogPart, type BacklogSource, commandBytesOf } from "./backlog.ts";
import type { ClientHost } from "./client-host.ts";
import type { ClientOutput } from "./client-output.ts";
import type { CommandQueue } from "./command-queue.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { EndedInput } from "./ended-input.ts";
import { InputHold } from "./input-hold.ts";
import { freeInputBytes, type WindowedInput } from "./input-window.ts";
import { Pace } from "./pace.ts";
import type { ClientSocket } from "./peer-connection.ts";
import { ReplyTimer } from "./reply-timer.ts";
import { type Successor, Takeover } from "./takeover.ts";
import type { Client } from "./client.ts";

/** The most commands of one client in one turn, before other clients get theirs. */
const commandsPerTurnMax = 1000;
/** Unsent output is reported to the memory budget in steps of this size. */
const recordedBytesMin = 4096;
/** A client that has taken no reply for so long may be waiting to send. */
const unreadMsMin = 500;

export interface ClientConnectionOptions {
  readonly socket: ClientSocket;
  readonly host: ClientHost;
  readonly out: ClientOutput;
  /** The error reply for a connection beyond `maxclients`; null for a client. */
  readonly refusal: string | null;
}

/** The input and output of one client. */
export class ClientConnection implements WindowedInput, BacklogSource {
  readonly client: Client;
  readonly pace: Pace;
  /** Set by the server while the connection is on one of its lists. */
  flushScheduled = false;
  processScheduled = false;
  /** How many commands have failed because the cluster was unavailable. */
  failureCount = 0;
  #failedUpToBytes = -1;
  readonly #host: ClientHost;
  readonly #socket: ClientSocket;
  readonly #parser: RequestParser;
  readonly #out: ClientOutput;
  readonly #hold: InputHold;
  readonly #backlog: BacklogPart;
  readonly #refusal: string | null;
  readonly #queue: CommandQueue;
  /** Null on a node. */
  readonly #timer: ReplyTimer | null;
  #resumedAtMs = -Infinity;
  #hasWindow = true;
  #processing = false;
  /** Input is left that could not be used yet. */
  #inputWaits = false;
  /** The reason is that replies are unsent. */
  #awaitsOutput = false;
  /** Takes no more commands; ends when all replies have left. */
  #closing = false;
  #inputEnded = false;
  /** The commands that had arrived before are still dispatched. */
  #isSocketGone = false;
  #closed = false;
  #isAbandoned = false;
  #endedInput: EndedInput | null = null;
  /** The reply to the command that was dropped for its size. */
  #dropError = "";
  /** The size of the newest command until it is dispatched. */
  unsentBytes = 0;
  /** How much of the unsent output the memory budget knows of. */
  #recordedBytes = 0;
  /** Another part of the node gets the connection, or has it. */
  #takeover: Takeover | null = null;

  constructor(client: Client, { socket, host, out, refusal }: ClientConnectionOptions) {
    this.client = client;
    this.#queue = client.queue;
    this.pace = new Pace(host.leastDelay);
    this.#host = host;
    this.#socket = socket;
    this.#out = out;
    this.#refusal = refusal;
    this.#parser = new RequestParser(host.requestLimits, client.access.isLoggedIn);
    this.#backlog = new BacklogPart(host.backlog, this);
    this.#hold = new InputHold(socket);
    this.#timer = host.isGateway ? new ReplyTimer(host.clock, host.statistics.replyTimes) : null;
    out.unavailable = (error) => {
      // Otherwise the writes of a connection that is never idle would fail for ever.
      if (error === crossShardErrors.earlierCommandFailed) return;
      this.failureCount++;
      this.#failedUpToBytes = this.receivedBytes;
    };
  }

  /** The command at hand had arrived when an earlier one failed because the cluster was unavailable. */
  get followsFailure(): boolean {
    return this.#parser.usedBytes <= this.#failedUpToBytes;
  }

  /** No input follows the current command. */
  get hasSentAll(): boolean {
    return !this.isStalled && this.#parser.bufferedBytes === 0;
  }

  /** Where in its input the command at hand ends at the latest, and how much input has arrived. */
  get usedBytes(): number {
    return this.#parser.usedBytes;
  }

  get receivedBytes(): number {
    return this.#parser.usedBytes + this.#parser.bufferedBytes;
  }

  /** A command of this client waits for its turn. */
  get isStalled(): boolean {
    return this.#queue.unstarted.length > 0;
  }

  hasGone(isForOldest: boolean): boolean {
    if (!this.isClosed && (this.#inputEnded || platform.hasHungUp(this.fileDescriptor)))
      this.abandon(isForOldest);
    return this.isClosed;
  }

  /** Ends the connection without a reply to its oldest open command, or else to its only one. The replies so far still leave. */
  abandon(isForOldest: boolean = false): void {
    if (this.#isSocketGone) return this.close();
    if (this.isClosed || (this.#queue.length > 1 && !isForOldest) || this.#out.isWithinReply) return;
    if (this.#out.sizeBytes === 0) return this.close();
    this.#isAbandoned = true;
    this.#out.drop();
    this.closeAfterReplies();
    this.#queue.whenIdle(() => {
      this.#queue.close();
      this.#host.forget(this.client);
    });
  }

  /** No further reply reaches the client. */
  get isClosed(): boolean {
    return this.#closed || this.#isAbandoned;
  }

  /** The client's command has begun to wait for a key. */
  blocked(): void {
    this.#timeReplies();
    this.#updateHold();
    if (this.#inputEnded) this.#host.flushLater(this);
  }

  /** A reply has been written. It has to be flushed, and the input may have been waiting for it. */
  replyWritten(): void {
    if (this.#closed) return;
    // Thousands of requests may be answered in one turn, so the output limit is checked now, and not only at the flush.
    this.messageWritten();
    this.#endedInput?.replied();
    if (this.#inputWaits || this.#inputEnded) this.#host.processLater(this);
  }

  closeAfterReplies(): void {
    this.#closing = true;
    this.#host.flushLater(this);
  }

  /** Gives the socket to another part of the node, once all replies have left. */
  handOver(successor: Successor): void {
    this.#takeover = new Takeover(successor, this.#parser.takeRest());
    this.#host.flushLater(this);
  }

  /** The reason why the input waits may have ended: continues with it. */
  resume(): void {
    if (this.#processing || !this.#queue.isIdle) this.#host.processLater(this);
    else this.process();
  }

  // ── Input ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Bytes have arrived. `chunk` belongs to the connection from now on. */
  received(chunk: Buffer): void {
    if (this.#takeover?.isDone === true) return this.#takeover.data(chunk);
    const { statistics, clock } = this.#host;
    statistics.netInputBytes += chunk.length;
    statistics.readsProcessed++;
    this.client.lastActiveAtMs = clock.monotonicMs();
    if (this.#closing || this.#closed) return;
    if (this.#takeover !== null) return this.#takeover.data(chunk);
    this.client.wait.isDelayed = false;
    const { length } = chunk;
    this.#parser.push(chunk);
    this.#backlog.received(length);
    this.#timer?.received(this.client.lastActiveAtMs, this.receivedBytes);
    this.resume();
    this.#host.memoryBudget.record(2 * length);
    // Pausing the socket limits the input that waits. This limits one endless command, and the input of a blocked client.
    const isLimited = !this.#inputWaits || this.client.wait.isForOthers;
    if (isLimited && this.#parser.bufferedBytes > this.#host.queryBufferBytesMax()) this.#overrun();
  }

  /**
   * The client sends no more, but may still read, so it gets the replies to what it has sent. Only a blocked command is ended: its client
   * has nearly always disconnected, and the next element would be lost.
   */
  inputEnded(end: EndOfInput | null): void {
    this.#inputEnded = true;
    if (this.isWaiting) this.#endedInput = new EndedInput(this.#host.clock, this.client, end);
    if (this.#takeover?.isDone === true) this.#socket.end();
    else if (this.client.wait.isForKeys) this.#host.flushLater(this);
    else if (this.client.wait.isBlockingLocal) this.abandon();
    else this.resume();
    if (this.client.wait.popsForGoneClient) this.abandon();
  }

  /** Goes on with the input as far as possible; replies leave at the end of the turn. */
  process(): void {
    if (this.#queue.writesAside) this.#queue.advance();
    if (this.#closing || this.#closed || this.#takeover !== null) return;
    const { length } = this.#queue;
    this.#backlog.countAnswered(this.#queue);
    this.#processing = true;
    this.#inputWaits = !this.#consume();
    this.#processing = false;
    this.#host.memoryBudget.record(Math.max(0, this.#queue.length - length) * commandBytesOf(this.#queue));
    if (this.#closed) return;
    // Otherwise the flush does it.
    if (this.#out.sizeBytes === 0) this.#timeReplies();
    this.#updateHold();
    if (this.#inputEnded && this.client.wait.isBlockingLocal)
      (this.#endedInput ??= new EndedInput(this.#host.clock, this.client)).blockedLocally();
    if (this.#inputEnded && !this.#inputWaits) {
      this.#inputWaits = this.#hasPending();
      this.#closing ||= !this.#inputWaits;
      if (this.#closing && !this.#isSocketGone) this.client.inbox.inputEnded();
    }
    if (this.#out.sizeBytes > 0 || this.#closing || this.#isSocketGone) this.#host.flushLater(this);
  }

  /** Dispatches what there is; true when all input has been used, false when some has to wait. */
  #consume(): boolean {
    const queue = this.#queue;
    for (let left = commandsPerTurnMax; left > 0; left--) {
      if (this.#closing || this.#closed || this.client.wait.isForLater || this.#takeover !== null)
        return false;
      if ((this.#awaitsOutput = this.#out.isFull)) return false;
      if (!queue.isEmpty && !this.#allowsMore()) return false;
      const args = queue.unstarted.pop() ?? this.#parse();
      if (args === null) return this.#parser.error === null && this.#out.mode !== "skip";
      if (this.#refusal !== null && !this.#admitsGuest(stringsOf(args), this.#refusal)) return false;
      queue.enter("dispatch");
      const waits = !this.#dispatch(args);
      if (waits) queue.unstarted.push(args);
      else releaseArguments(args);
      // A reply that is written next has the waiting command offered again.
      this.#inputWaits ||= waits;
      queue.leave();
      if (queue.writesAside) queue.advance();
      if (waits) return false;
    }
    this.#host.processLater(this);
    return false;
  }

  #allowsMore(): boolean {
    const queue = this.#queue;
    return !this.#out.keepsTooMuch && this.pace.allowsMore(queue) && this.#backlog.allowsMore(queue);
  }

  #dispatch(args: GivenArguments): boolean {
    const { dispatcher, inputWindow } = this.#host;
    if (args === droppedCommand) {
      if (this.#hasPending() || this.client.inbox.awaitsReport) return false;
      this.client.refuse(droppedCommand, this.#dropError);
    } else if (!inputWindow.maySend(this) || dispatcher.dispatch(this.client, args) === "waits") return false;
    this.unsentBytes = 0;
    return true;
  }

  /** The next new command; null when there is none, or none that may be looked at yet. */
  #parse(): GivenArguments | null {
    if (this.#out.mode === "skip" && !this.#endSkip()) return null;
    this.#parser.authenticated = this.client.access.isLoggedIn;
    const { usedBytes } = this.#parser;
    const args = this.#parser.next();
    if (args !== null) this.unsentBytes = this.#parser.usedBytes - usedBytes;
    if (args !== null) this.#timer?.parsed(this.#parser.usedBytes);
    if (args === null && this.#parser.error !== null) this.#protocolError(this.#parser.error);
    else if (args !== null) this.#out.beginCommand();
    return args;
  }

  /** Ends the skipping of replies once the command they belong to is done; false while it is not. */
  #endSkip(): boolean {
    if (this.#hasPending()) return false;
    this.#out.mode = "on";
    return true;
  }

  #updateHold(): void {
    this.#hasWindow = this.#host.inputWindow.update(this);
    const { isForOthers } = this.client.wait;
    const isDraining = this.#inputWaits && !this.#awaitsOutput && !isForOthers && !this.#closing;
    const bytes = (isDraining ? this.#parser.bufferedBytes : 0) + Math.min(this.sentBytes, freeInputBytes);
    this.#backlog.update(isForOthers ? null : this.#queue, bytes);
    this.backlogChanged();
  }

  backlogChanged(): void {
    if (this.#isSocketGone || this.#closed) return;
    const mayPause = !this.client.wait.isForOthers;
    const wasPaused = this.#hold.isPaused;
    const lacksWindow = !this.#hasWindow || !this.#backlog.mayRead;
    this.#hold.update(this.#inputWaits && mayPause, this.#parser.bufferedBytes, lacksWindow && mayPause);
    if (wasPaused && !this.#hold.isPaused) this.#resumedAtMs = this.#host.clock.monotonicMs();
  }

  get arrivedBytes(): number {
    return this.#parser.arrivedBytes;
  }

  get expectedBytes(): number {
    return this.#parser.expectedBytes;
  }

  get sentBytes(): number {
    return this.client.wait.isForOthers ? 0 : this.#queue.sizeBytes;
  }

  dropRequest(neededBytes: number, leftBytes: number): void {
    this.#dropError = errorFor.needsMemory(neededBytes, leftBytes);
    this.#parser.drop();
    this.#host.processLater(this);
  }

  windowOpened(): void {
    this.resume();
  }

  #hasPending(): boolean {
    return !this.#queue.isEmpty || this.client.wait.isForLater;
  }

  /** After a protocol error the client gets the replies that it is owed, then the error, and is then closed. */
  #protocolError(text: string): void {
    if (this.#parser.beginsHandshake) return this.handOver((connection) => this.#host.shakeHands(connection));
    if (this.#hasPending()) return;
    this.#host.logger.verbose(`${text.slice("ERR ".length)} from client ${this.client.describe()}`);
    this.#out.reply.error(text);
    this.#out.countErrors();
    this.closeAfterReplies();
  }

  #overrun(): void {
    this.#host.statistics.queryBufferDisconnections++;
    this.#host.logger.warning(
      `Closing client that reached max query buffer length: ${this.client.describe()}`,
    );
    this.close();
  }

  // ── Output ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Sends what the socket takes of the replies. */
  flush(): void {
    if (this.#closed || this.#takeover?.isDone === true || this.client.inbox.awaitsReport) return;
    if (this.#isSocketGone) return this.#runsWithoutSocket ? undefined : this.close();
    const unsentBytes = this.#out.sizeBytes;
    const sent = this.#out.flush();
    this.#timeReplies();
    this.#recordedBytes = Math.min(this.#recordedBytes, this.#out.sizeBytes + this.#out.heldMessageBytes);
    if (!this.#closing && this.#takeover === null) this.#updateHold();
    if (this.#out.sizeBytes < unsentBytes) {
      this.client.lastActiveAtMs = this.#host.clock.monotonicMs();
      this.#hold.extraBytes = 0;
    }
    if (this.#awaitsOutput && !this.#out.isFull) {
      this.#awaitsOutput = false;
      this.#host.processLater(this);
    }
    if (!sent) this.checkOutputLimit();
    else if (this.#takeover !== null) this.#completeTakeover(this.#takeover);
    else if (this.#isAbandoned || (this.#closing && !this.#hasPending())) this.close();
    else if ((this.#inputEnded || this.client.isDismissed) && this.client.wait.isForKeys) this.abandon();
  }

  #timeReplies(): void {
    // The command that is being dispatched has no place yet.
    if (this.#timer === null || this.#processing) return;
    const { length, unstarted } = this.#queue;
    const { isForLater, isForOthers } = this.client.wait;
    const startedCount = Math.max(length, Number(isForLater));
    // No command starts behind one that waits for others.
    this.#timer.answered(startedCount + unstarted.length, isForOthers ? startedCount - 1 : -1);
  }

  /** The socket takes bytes again. */
  drained(): void {
    if (this.#takeover?.isDone === true) this.#takeover.drain();
    else this.flush();
    this.client.replica?.drained();
  }

  /** For a socket that has to see a whole reply before it takes any of it. As `ReplyBuffer.peek`. */
  peekOutput(skippedBytes: number, visit: (chunk: Buffer) => void): void {
    this.#out.peek(skippedBytes, visit);
  }

  /** So much is unsent that the client's commands wait. */
  get isOutputFull(): boolean {
    return this.#out.isFull;
  }

  /** As in `ClientOutput`. */
  get mayHoldReplies(): boolean {
    return this.#out.mayHoldReplies;
  }

  /** As in `ClientOutput`. */
  get isWithinReply(): boolean {
    return this.#out.isWithinReply;
  }

  get holdsWriteReply(): boolean {
    return this.#out.holdsWriteReply;
  }

  /** For a Redis replica: sends `bytes` once all earlier replies have left. Returns how many of them the socket took. */
  writeDirectly(bytes: Uint8Array): number {
    if (this.#closed || !this.#out.flush()) return 0;
    const taken = Math.max(0, this.#socket.write(bytes));
    this.#host.statistics.netOutputBytes += taken;
    return taken;
  }

  /** To be called periodically while replies are unsent. Reads on from a client that may not read before it has sent all. */
  checkUnreadOutput(nowMs: number): void {
    // A socket reports free space only when a third of its buffer is free, so a slow reader would count as stalled.
    if (this.#out.isBackedUp && this.#out.holdsWriteReply) this.#host.flushLater(this);
    this.checkOutputLimit();
    if (this.#closed || !this.#awaitsOutput || nowMs - this.client.lastActiveAtMs < unreadMsMin) return;
    const { memoryBudget } = this.#host;
    this.#hold.extraBytes = Math.min(
      Math.max(0, memoryBudget.spareBytes / 2),
      this.#host.queryBufferBytesMax(),
    );
    this.#updateHold();
  }

  /** Closes the client if it has left too many replies unread for too long. */
  checkOutputLimit(): void {
    const { limitClass } = this.client.inbox;
    const { lastActiveAtMs } = this.client;
    if (this.#closed || !this.#out.isOverLimit(limitClass, this.#host.clock.monotonicMs(), lastActiveAtMs))
      return;
    this.#host.statistics.outputBufferDisconnections++;
    this.#host.logger.warning(
      `Client ${this.client.describe()} scheduled to be closed ASAP for overcoming of output buffer limits.`,
    );
    this.close();
  }

  /** A pushed message has been written between the replies, and has to be flushed too. */
  messageWritten(): void {
    this.#host.flushLater(this);
    const grownBytes = this.#out.sizeBytes + this.#out.heldMessageBytes - this.#recordedBytes;
    if (grownBytes < recordedBytesMin) return;
    this.#recordedBytes += grownBytes;
    if (this.#out.isFull) this.checkOutputLimit();
    this.#host.memoryBudget.record(2 * grownBytes);
  }

  /** The connection has been refused as a client, so it may only become a link between nodes. */
  get isGuest(): boolean {
    return this.#refusal !== null;
  }

  #admitsGuest(args: readonly string[], refusal: string): boolean {
    if (isForGuests(args, refusal, this.client.encryption)) return true;
    if (refusal === errors.protectedMode && /^raft\./i.test(args[0]!)) this.client.access.noteMissingToken();
    this.turnAway();
    return false;
  }

  /** Tells a guest why it is refused, and closes it. A second call closes it at once. */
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
    if (!this.#isSocketGone) this.#socket.end();
    this.#release();
  }

  /** The socket is gone, so replies go nowhere. As in Redis, the commands that have arrived are still executed, up to one that blocks. */
  socketClosed(): void {
    if (this.#closed || this.#isSocketGone) return;
    if (this.hasSentAll || this.client.wait.isForRequest || !this.#runsWithoutSocket) return this.#release();
    this.#isSocketGone = this.#inputEnded = true;
    this.#out.drop();
    this.client.wait.inputEnded(Infinity);
    this.client.wait.isDelayed = true;
    this.#host.processLater(this);
  }

  get #runsWithoutSocket(): boolean {
    return !this.#closing && this.#takeover === null && !this.#out.isFull && !this.client.wait.isForOthers;
  }

  #release(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#out.drop();
    this.#queue.whenIdle(() => this.#forget());
  }

  #forget(): void {
    this.#endedInput?.stop();
    this.#host.inputWindow.forget(this);
    this.#backlog.end();
    this.#queue.close();
    if (this.#takeover?.isDone === true) this.#takeover.closed();
    else this.#host.released(this.client);
    // Requests under way may refer to the client for a while.
    this.#out.discard();
    this.#parser.discard();
    this.client.wait.ended(null);
  }

  /** All replies have left: from here on the connection belongs to another part of the node. */
  #completeTakeover(takeover: Takeover): void {
    this.#host.inputWindow.forget(this);
    this.#backlog.end();
    this.#hold.update(false, 0, false);
    this.#host.released(this.client);
    if (takeover.complete(this.#socket)) return;
    this.#closed = true;
    this.#socket.end();
  }

  // ── Figures for CLIENT LIST ─────────────────────────────────────────────────────────────────────────────────────

  get unparsedBytes(): number {
    return this.#parser.bufferedBytes;
  }

  /** What its socket holds for it in this process. */
  get socketBytes(): number {
    return this.#socket.heldBytes ?? 0;
  }

  /** -1 when the connection has none. */
  get fileDescriptor(): number {
    return this.#isSocketGone ? -1 : (this.#socket.fd ?? -1);
  }

  /** It has neither sent nor taken a byte since `sinceMs`, and the reason is not that it waits for this server. */
  isInactiveSince(sinceMs: number): boolean {
    const { lastActiveAtMs, wait } = this.client;
    if (lastActiveAtMs >= sinceMs) return false;
    if (this.#out.isBackedUp || (wait.isForOthers && !this.#out.isWithinReply)) return true;
    const wasHeld = this.#hold.isPaused || this.#resumedAtMs >= sinceMs;
    return this.#out.sizeBytes === 0 && !wasHeld && !this.isWaiting;
  }

  get isClosing(): boolean {
    return this.#closing;
  }

  /** It waits for something other than its own input, so it does not count as idle. */
  get isWaiting(): boolean {
    return this.isStalled || this.#hasPending();
  }

  get isReading(): boolean {
    return !this.#hold.isPaused;
  }
}
