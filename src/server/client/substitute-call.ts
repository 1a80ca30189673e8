// The requester of a data command that is sent in the place of a client's command (`LocalCommand.forward`). It turns the node's reply into
// the client's reply. The client's later commands wait meanwhile.

import { asBytes, type ByteRange } from "../../base/byte-range.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { lastingCopyOf } from "../../base/lasting-bytes.ts";
import type { Forwarded, RunnableCommand } from "../../engine/command.ts";
import type { LaterReply } from "../../engine/ports/client-port.ts";
import type { Author, Request, Requester } from "../../engine/requests/request.ts";
import { exceedsReplyLimit, refusalStartBytes, type ReplyLimits } from "../../forwarding/reply-limits.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { CatchUp } from "./catch-up-waits.ts";
import type { Client } from "./client.ts";
import type { Remainder } from "../../engine/ports/continuation.ts";
import { OpenRequests } from "../../engine/requests/open-requests.ts";

/** What the client has sent. */
export interface SentCommand {
  readonly command: RunnableCommand;
  readonly args: readonly string[];
}

/** Begins an encoded error. */
const errorMark = 0x2d;
/** The reply to each command of a transaction is copied to the output if it is small, which matters only if there are many. */
const uncopiedCommandsMax = 64;
const copyCounts = { few: 1.125, many: 2.25 } as const;

/** One command of one client, from when the node has taken it to the client's answer. */
export class SubstituteCall implements Requester {
  readonly reply = new ReplyBuffer();
  readonly open = new OpenRequests();
  readonly #client: Client;
  readonly #sent: SentCommand;
  readonly #forwarded: Forwarded;
  /** To be told when no answer is to come any more. */
  readonly #ended: (call: SubstituteCall) => void;
  /** If set, the answer waits for it, and the permission is checked again. Only for a read. */
  catchUp: CatchUp | null = null;
  /** Set if the request has a reply limit. */
  #limits: ReplyLimits | null = null;
  #later: LaterReply | null = null;
  #remainder: Remainder | null = null;

  constructor(
    client: Client,
    sent: SentCommand,
    forwarded: Forwarded,
    ended: (call: SubstituteCall) => void,
  ) {
    this.#ended = ended;
    this.#client = client;
    this.#sent = sent;
    this.#forwarded = forwarded;
    this.reply.protocol = client.protocol;
    this.reply.link = client.link;
  }

  get args(): readonly string[] {
    return this.#sent.args;
  }

  get author(): Author | null {
    return this.#client.inbox.author;
  }

  get userId(): string {
    return this.#client.access.isOnlyNode ? "" : this.#client.userId;
  }

  get noTouch(): boolean {
    return this.#client.noTouch;
  }

  get getsPushes(): boolean {
    return this.#client.getsPushes;
  }

  get innerCallEnded(): (() => void) | undefined {
    const client = this.#client;
    if (!client.getsPushes && !client.transaction.concernsConnection) return undefined;
    return () => {
      // A blocked client that the transaction serves is answered first, which sends all pushes. This holds the client's own.
      client.isInExec = true;
      client.inbox.outbox.mark();
    };
  }

  get isClosed(): boolean {
    return this.#client.isClosed;
  }

  /** The request is a transaction that writes, and another process will send its reply. That is held whole here. */
  limitReply(request: Request, limits: ReplyLimits): void {
    const { length } = this.#client.transaction.queued;
    const copyCount = length <= uncopiedCommandsMax ? copyCounts.few : copyCounts.many;
    this.#limits = limits;
    request.caller = { ...request.caller, replyBytesMax: limits.limitFor(this.#client, copyCount) };
  }

  /** The node has taken the request: the client waits from now on. */
  began(request: Request): void {
    this.#later = this.#client.answerLater();
    this.#client.wait.isForwarding = true;
    this.#client.wait.isForWrite = request.isWrite;
    this.#client.inbox.began(request);
  }

  keep(remainder: Remainder): void {
    this.#remainder = remainder;
  }

  answered(request: Request): void {
    this.#answer(this.reply.takeAll(), { request, isFromHere: true });
  }

  answeredByLeader(request: Request, encodedReply: Uint8Array | ByteRange): void {
    const encoded = asBytes(encodedReply);
    const client = this.#client;
    const isFirst = this.#limits?.hasTurn(client) === false && !client.isClosed;
    if (!isFirst || !exceedsReplyLimit(byteStringOf(encoded.subarray(0, refusalStartBytes))))
      return this.#answer(encoded, { request, isFromHere: false });
    const refusal = lastingCopyOf(encoded);
    const { queued } = client.transaction;
    this.#limits!.awaitTurn({
      owner: client,
      // The second EXEC may be refused before it is sent.
      isAbandoned: () => client.isClosed || client.transaction.queued !== queued,
      begin: (hasTurn) =>
        hasTurn ? this.takeBack(request) : this.#answer(refusal, { request, isFromHere: false }),
    });
  }

  takeBack(request: Request): void {
    this.#client.isInExec = false;
    this.#client.inbox.cameBack(request);
    this.#client.wait.isForwarding = false;
    this.#ended(this);
    this.#client.takeBackForwarded(this.args);
    this.#later?.answer(() => undefined);
  }

  #answer(encoded: Uint8Array, done: { readonly request: Request; readonly isFromHere: boolean }): void {
    const { catchUp } = this;
    if (catchUp?.isDone === false) {
      const kept = lastingCopyOf(encoded);
      catchUp.onDone = (): void => this.#answer(kept, done);
      return;
    }
    this.#limits?.release(this.#client);
    this.#client.isInExec = false;
    const { access, dbIndex, inbox, transaction } = this.#client;
    this.#client.wait.isForwarding = false;
    this.#ended(this);
    const refusal =
      catchUp === null || this.isClosed ? null : access.refusalAfterWait({ args: this.args, dbIndex });
    if (refusal !== null) {
      inbox.cameBack(done.request);
      return this.#later?.answer(() => this.#client.writeRefusal(this.args, refusal));
    }
    // Answering ends the transaction.
    const { queued } = transaction;
    const failed = encoded[0] === errorMark;
    if (!done.isFromHere) inbox.recordInner(done.request, queued);
    this.#later?.answer(() => {
      const remainder = this.#remainder;
      this.#remainder = null;
      this.#client.answerForwarded(this.#forwarded, encoded, remainder);
    });
    // The client has gone.
    this.#remainder?.close();
    this.#client.account.ranInstead(this.#sent, done.request, { isFromHere: done.isFromHere, failed });
    inbox.answered(done.request, done.isFromHere);
  }
}
