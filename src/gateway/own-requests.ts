// The requests that a gateway makes itself (protocol.ts), and their replies.

import { asBytes } from "../base/byte-range.ts";
import { byteStringOf } from "../base/byte-strings.ts";
import type { Clock, Timer } from "../base/clock.ts";
import type { ClientPort } from "../engine/ports/client-port.ts";
import { type CallOutcome, noReply, outcomeOf, unsent } from "../engine/slots/call-outcome.ts";
import { isErrorReply, textsIn } from "../engine/slots/encoded-replies.ts";
import type { ProxyResponse } from "../peer/proxy-codec.ts";
import type { RemoteShardLinks } from "../peer/remote-shard-links.ts";
import { viewId } from "./protocol.ts";

/** The texts of a reply are decoded only by those who need them. */
type Replied = (encoded: string) => void;

/** A request for the leader of a shard. */
export interface LeaderRequest {
  /** The link to that leader at the moment; 0 while there is none. */
  readonly link: () => number;
  readonly args: readonly string[];
  /** For `call`. */
  readonly client?: Pick<ClientPort, "dbIndex" | "protocol" | "user">;
  /** How long it may wait for a leader. */
  readonly waitMs: number;
  /** The time limit covers the reply too. */
  readonly limitsReply?: boolean;
  /** It is not sent again after its link was lost. */
  readonly isAtMostOnce?: boolean;
}

interface Open {
  readonly link: number;
  readonly replied: Replied;
  /** `isReturned`: it was certainly not executed. */
  readonly failed: (isReturned: boolean) => void;
}

const retryMs = 10;
const nobodyClient = { dbIndex: 0, protocol: 2, user: "" } as const;

/** One for each gateway. */
export class OwnRequests {
  readonly #links: () => RemoteShardLinks;
  readonly #clock: Clock;
  readonly #open = new Map<number, Open>();
  #nextId = viewId + 1;

  constructor(links: () => RemoteShardLinks, clock: Clock) {
    this.#links = links;
    this.#clock = clock;
  }

  /** Sends a request that has no reply, or whose reply is ignored. */
  tell(link: number, args: readonly string[]): void {
    this.#send(link, args, nobodyClient);
  }

  /** `heard` gets the texts of each reply until the returned function is called, and null if the link ends before. */
  listen(
    link: number,
    args: readonly string[],
    heard: (texts: readonly string[] | null) => void,
  ): () => void {
    const id = this.#send(link, args, nobodyClient);
    const failed = (): void => heard(null);
    this.#open.set(id, {
      link,
      replied: (encoded) => heard(isErrorReply(encoded) ? [] : textsIn(encoded)),
      failed,
    });
    if (id < 0) this.#clock.endOfTurn(() => this.#open.delete(id) && failed());
    return () => void this.#open.delete(id);
  }

  /** `done` is called once, after this has returned, unless the returned function is called before. */
  askLeader(request: LeaderRequest, done: (outcome: CallOutcome) => void): () => void {
    const clock = this.#clock;
    let untilMs = clock.monotonicMs() + request.waitMs;
    let id = -1;
    let retry: Timer | null = null;
    const cancel = (): void => {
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
      retry = clock.after(retryMs, () => (clock.monotonicMs() < untilMs ? attempt() : end(unsent)));
    };
    const replied = (encoded: string): void => {
      this.#open.delete(id);
      end(outcomeOf(encoded));
    };
    const attempt = (): void => {
      const link = request.link();
      id = this.#send(link, request.args, request.client ?? nobodyClient);
      if (id < 0) failed(true);
      else this.#open.set(id, { link, replied, failed });
    };
    const limit = request.limitsReply === true ? clock.after(request.waitMs, () => end(noReply)) : null;
    attempt();
    return cancel;
  }

  /** A response whose id is above `viewId`. */
  receive(link: number, response: ProxyResponse): void {
    const open = this.#open.get(response.requestId);
    if (open?.link !== link) return;
    if (response.kind === "reply") return open.replied(byteStringOf(asBytes(response.bytes)));
    this.#open.delete(response.requestId);
    open.failed(response.kind === "notExecuted");
  }

  linkDown(link: number): void {
    for (const [id, open] of [...this.#open])
      if (open.link === link && this.#open.delete(id)) open.failed(false);
  }

  /** Returns the request's id, negated if it was not sent. */
  #send(link: number, args: readonly string[], client: NonNullable<LeaderRequest["client"]>): number {
    const requestId = this.#nextId++;
    const { dbIndex, protocol, user } = client;
    const request = {
      kind: "request",
      requestId,
      clientId: 0,
      term: 0,
      noTouch: false,
      dbIndex,
      protocol,
      user,
      args,
    } as const;
    return this.#links().send(link, request) ? requestId : -requestId;
  }
}
