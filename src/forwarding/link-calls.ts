// Requests on a forwarding link that are not commands of clients: questions for outcomes, CLIENT UNBLOCK, and a gateway's own requests.

import { asBytes } from "../base/byte-range.ts";
import { byteStringOf } from "../base/byte-strings.ts";
import type { Timer } from "../base/clock.ts";
import { type CallOutcome, noReply, outcomeOf, unsent } from "../engine/slots/call-outcome.ts";
import { errorReply, isErrorReply, textsIn } from "../engine/slots/encoded-replies.ts";
import { userIdUnder } from "../engine/permissions/user-id.ts";
import type { ProxyResponse, ReplyPart, SentRequest } from "../peer/proxy-codec.ts";
import type { Confirm } from "./confirmation.ts";
import type { ProxyOriginOptions } from "./proxy-origin.ts";
import { errorFor } from "../resp/errors.ts";

/** The ids of forwarded commands are below this, and those of link calls above. */
export const callIdsFrom = 2 ** 51;

/** Whose request it is. Without a client id, it belongs to the link itself. */
type Sender = Partial<
  Pick<SentRequest, "assumedIndex" | "assumedTerm" | "clientId" | "dbIndex" | "protocol" | "user">
>;

/** A request for the leader of a shard. */
export interface LeaderRequest {
  /** The link to that leader at the moment; 0 while there is none. */
  readonly link: () => number;
  readonly args: readonly string[];
  /** For `call`. */
  readonly client?: Sender;
  /** How long it may wait for a leader that is not busy. */
  readonly waitMs: number;
  /** The time limit covers the reply too. */
  readonly limitsReply?: boolean;
  /** It is not sent again after its link was lost. */
  readonly isAtMostOnce?: boolean;
  /** For a request that only reads: the leader need not confirm it, and the reply counts when this has. */
  readonly confirm?: Confirm | undefined;
  /** Called when a reply arrives, which may be before its confirmation. */
  readonly arrived?: () => void;
}

interface Open {
  readonly link: number;
  readonly replied: (encoded: string) => void;
  /** `isReturned`: it was certainly not executed. */
  readonly failed: (isReturned: boolean) => void;
  /** The parts of a large reply so far; null if that does not fit in memory. */
  parts?: string[] | null;
}

type Options = Pick<ProxyOriginOptions, "clock" | "memory" | "senderTo">;

const retryMs = 10;
/** A large reply is collected, joined, encoded, and copied to its client's output. */
const replyCopies = 4;
const head = { kind: "request", term: 0, noTouch: false } as const;

/** One for each `ProxyOrigin`. */
export class LinkCalls {
  readonly #options: Options;
  readonly #open = new Map<number, Open>();
  #nextId = callIdsFrom + 1;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Sends a request that has no reply, or whose reply is ignored. */
  tell(link: number, args: readonly string[]): void {
    this.#send(link, args);
  }

  /** `done` gets the encoded reply, or null if none comes. False, without a call, if the request cannot be sent. */
  ask(
    link: number,
    args: readonly string[],
    done: (encoded: string | null) => void,
    sender?: Sender,
  ): boolean {
    const id = this.#send(link, args, sender);
    const replied = (encoded: string): void => void (this.#open.delete(id) && done(encoded));
    if (id > 0) this.#open.set(id, { link, replied, failed: () => done(null) });
    return id > 0;
  }

  /** `heard` gets the texts of each reply until the returned function is called, and null if the link ends before. */
  listen(
    link: number,
    args: readonly string[],
    heard: (texts: readonly string[] | null) => void,
  ): () => void {
    const id = this.#send(link, args);
    const failed = (): void => heard(null);
    this.#open.set(id, {
      link,
      replied: (encoded) => heard(isErrorReply(encoded) ? [] : textsIn(encoded)),
      failed,
    });
    if (id < 0) this.#options.clock.endOfTurn(() => this.#open.delete(id) && failed());
    return () => void this.#open.delete(id);
  }

  /** `done` is called once, after this has returned, unless the returned function is called before. */
  askLeader(request: LeaderRequest, done: (outcome: CallOutcome) => void): () => void {
    const { clock } = this.#options;
    let untilMs = clock.monotonicMs() + request.waitMs;
    let id = -1;
    let retry: Timer | null = null;
    let isCancelled = false;
    const cancel = (): void => {
      isCancelled = true;
      const open = this.#open.get(id);
      this.#open.delete(id);
      if (open !== undefined) this.tell(open.link, ["cancel", String(id)]);
      retry?.cancel();
      limit?.cancel();
    };
    const end = (outcome: CallOutcome): void => {
      cancel();
      done(outcome);
    };
    const failed = (isReturned: boolean): void => {
      if (!isReturned && request.isAtMostOnce === true) return end(noReply);
      if (!isReturned) untilMs = clock.monotonicMs() + request.waitMs;
      const busyMs = this.#options.senderTo(request.link())?.busyMs ?? -Infinity;
      untilMs = Math.max(untilMs, busyMs + request.waitMs);
      retry = clock.after(retryMs, () => (clock.monotonicMs() < untilMs ? attempt() : end(unsent)));
    };
    const attempt = (): void => {
      const link = request.link();
      const confirmation = request.confirm?.(link);
      const replied = (encoded: string): void => {
        this.#open.delete(id);
        request.arrived?.();
        if (confirmation == null) return end(outcomeOf(encoded));
        confirmation.whenDecided(() => {
          if (isCancelled) return;
          if (confirmation.state === "confirmed") end(outcomeOf(encoded));
          else failed(true);
        });
      };
      const { assumedIndex, assumedTerm } = confirmation ?? {};
      id = this.#send(link, request.args, { ...request.client, assumedIndex, assumedTerm });
      if (id < 0) failed(true);
      else this.#open.set(id, { link, replied, failed });
    };
    const limit = request.limitsReply === true ? clock.after(request.waitMs, () => end(noReply)) : null;
    attempt();
    return cancel;
  }

  /** Ignores the response to any other request. */
  receive(link: number, response: ProxyResponse): void {
    const open = this.#open.get(response.requestId);
    if (open?.link !== link) return;
    if (response.kind === "reply") return open.replied(byteStringOf(asBytes(response.bytes)));
    if (response.kind === "part") return this.#collect(open, response);
    this.#open.delete(response.requestId);
    open.failed(response.kind === "notExecuted");
  }

  /** Only a call that reads has a large reply, so that may be refused. */
  #collect(open: Open, { bytes, isFirst, offset, sizeBytes }: ReplyPart): void {
    const { memory } = this.#options;
    if (isFirst) open.parts = [];
    if (!memory.take(isFirst ? replyCopies * sizeBytes : bytes.length)) open.parts = null;
    open.parts?.push(byteStringOf(bytes));
    if (offset + bytes.length < sizeBytes) return;
    const encoded =
      open.parts?.join("") ?? errorReply(errorFor.needsMemory(replyCopies * sizeBytes, memory.spareBytes));
    open.parts = null;
    open.replied(encoded);
  }

  linkDown(link: number): void {
    for (const [id, open] of [...this.#open])
      if (open.link === link && this.#open.delete(id)) open.failed(false);
  }

  /** Returns the request's id, negated if it was not sent. */
  #send(link: number, args: readonly string[], sender: Sender = {}): number {
    const requestId = this.#nextId++;
    const { assumedIndex, assumedTerm, clientId = 0, dbIndex = 0, protocol = 2, user = "" } = sender;
    const to = this.#options.senderTo(link);
    if (to === null) return -requestId;
    const request = {
      ...head,
      requestId,
      assumedTerm,
      assumedIndex,
      clientId,
      dbIndex,
      protocol,
      user: userIdUnder(to.rules, user),
      args,
    };
    return to.request(request) ? requestId : -requestId;
  }
}
