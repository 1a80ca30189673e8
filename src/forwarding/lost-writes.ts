// Finds out what became of writes that this node has forwarded to another shard, or a gateway to any shard, when the link to that shard's leader is lost.
//
// Each write carries the term of that leader, which logs it in that term or not at all. Every replica of the shard keeps the replies
// (forwarding/kept-replies.ts), so any replica can return the reply. A replica that has applied an entry of a later term without having
// seen the write knows that the write will never be executed. So does a leader that stays (node/member/write-fence.ts). Only then is the
// write resent.

import { bytesOf } from "../base/byte-strings.ts";
import type { Clock, Timer } from "../base/clock.ts";
import { rulesAt } from "../base/level-rules.ts";
import { textsIn } from "../engine/slots/encoded-replies.ts";
import type { ProxyResponse } from "../peer/proxy-codec.ts";
import type { RemoteShardLinks } from "../peer/remote-shard-links.ts";
import type { LogPosition, ProxyOrigin } from "./proxy-origin.ts";
import { outcomeMarks, outcomesWord, type SentWrite } from "./kept-replies.ts";
import type { Request } from "../engine/requests/request.ts";
import { readWaitingCall } from "./waiting-call.ts";
import type { LogIndex, Term } from "../raft/types.ts";
import { blockingReplyInResp2 } from "../resp/blocking-replies.ts";

export interface LostWritesOptions {
  readonly clock: Clock;
  readonly links: RemoteShardLinks;
  readonly origin: ProxyOrigin;
  /** The links to all nodes of the shard that `link` leads to. */
  readonly linksBeside: (link: number) => readonly number[];
  /** Of this node's cluster. */
  readonly level: () => number;
  /** A gateway also tells which of its writes have blocked. */
  readonly namesWaiters: boolean;
  /** A position that the node behind `link` has told unasked. */
  readonly toldPosition: (link: number) => LogPosition | undefined;
  /** Writes that had to wait may be sent now, and replies may have been written. */
  readonly changed: () => void;
}

type KnownPosition = LogPosition & { readonly atMs: number };

/** The longer time is for outcomes that no client waits for. */
const askEveryMs = { awaited: 20, other: 200 } as const;
/** A replica that was restored from a snapshot since a position cannot tell that a write was not executed, so positions are kept recent. */
const positionAgeMsMax = 1000;
const writesPerQuestionMax = 10_000;

/** One for each member. */
export class LostWrites {
  readonly #options: LostWritesOptions;
  /** By link: the last known log position of the remote node. */
  readonly #positions = new Map<number, KnownPosition>();
  /** By link: since when a question has been open. */
  readonly #askedAtMs = new Map<number, number>();
  /** By link: when its node last answered a question about writes while it had a leader. */
  readonly #ledAtMs = new Map<number, number>();
  /** By link: the term of a position that a rejected request has put in doubt. */
  readonly #doubtedTerms = new Map<number, Term>();
  #timer: Timer | null = null;
  #isSlow = false;

  constructor(options: LostWritesOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** False if the request has to wait until the term of the node behind `link` is known. */
  mayGo(request: Request, link: number): boolean {
    const { clock, level, links } = this.#options;
    if (!rulesAt(level()).tracesForwardedWrites || !rulesAt(links.levelOf(link)).tracesForwardedWrites)
      return true;
    const position = this.positionOf(link);
    if (!isTraced(request)) {
      // While this request runs, the node could not answer the question for a later write.
      if (position === undefined) this.#ask(link, []);
      return true;
    }
    if (position === undefined || clock.monotonicMs() - position.atMs > positionAgeMsMax) this.#ask(link, []);
    return position !== undefined;
  }

  /** Whether the shard behind `link` has just said all that it will ever know of the lost writes. */
  hasLeader(link: number): boolean {
    const { clock, linksBeside } = this.#options;
    const recentMs = clock.monotonicMs() - positionAgeMsMax;
    const links = linksBeside(link);
    // A leader that has stayed answers only once it has committed an entry, which may wait behind large ones.
    if (links.some((other) => (this.#askedAtMs.get(other) ?? Infinity) < recentMs)) return false;
    return links.some((other) => (this.#ledAtMs.get(other) ?? -Infinity) > recentMs);
  }

  /** As `ProxyOriginOptions.positionFor`. */
  positionFor(request: Request, link: number): LogPosition | undefined {
    return isTraced(request) ? this.#positions.get(link) : undefined;
  }

  /** The last known log position of the node behind `link`. */
  positionOf(link: number): KnownPosition | undefined {
    const { clock, toldPosition } = this.#options;
    const told = this.#positions.has(link) ? undefined : toldPosition(link);
    if (told !== undefined)
      this.#positions.set(link, { term: told.term, index: told.index, atMs: clock.monotonicMs() });
    return this.#positions.get(link);
  }

  /** The last term that the node behind `link` has told on it; 0 for none. */
  termOf(link: number): Term {
    return this.#positions.get(link)?.term ?? this.#doubtedTerms.get(link) ?? 0;
  }

  /** The node behind `link` has applied the entry at `index`. */
  advance(link: number, index: LogIndex): void {
    const term = this.#positions.get(link)?.term;
    if (term !== undefined)
      this.#positions.set(link, { term, index, atMs: this.#options.clock.monotonicMs() });
  }

  /** To be called before the origin gets the response. */
  receive(link: number, response: ProxyResponse): void {
    if (response.kind !== "notExecuted") return;
    // The request may have been rejected because of its term.
    this.#doubtedTerms.set(link, this.termOf(link));
    this.#positions.delete(link);
  }

  /** To be called after the origin's `linkLost`. */
  linkDown(link: number): void {
    this.#positions.delete(link);
    this.#doubtedTerms.delete(link);
    this.#ledAtMs.delete(link);
    if (this.#isSlow) this.stop();
    this.askLater();
  }

  /** Asks until all lost writes have an outcome or are given up. */
  askLater(): void {
    const { clock, linksBeside, origin } = this.#options;
    if (this.#timer !== null) return;
    this.#isSlow = !origin.isOutcomeAwaited;
    this.#timer = clock.after(this.#isSlow ? askEveryMs.other : askEveryMs.awaited, () => {
      this.#timer = null;
      const lost = origin.outcomes.openWrites();
      // A node gets one question at a time, so that has the writes of all lost leaders of its shard.
      const questions = new Map<number, readonly SentWrite[]>();
      for (const [link, writes] of lost)
        for (const other of linksBeside(link))
          questions.set(other, writes.concat(questions.get(other) ?? []));
      for (const [link, writes] of questions) this.#ask(link, writes.slice(0, writesPerQuestionMax));
      if (lost.size > 0) this.askLater();
    });
  }

  #ask(link: number, writes: readonly SentWrite[]): void {
    const { clock, links, namesWaiters, origin } = this.#options;
    if (this.#askedAtMs.has(link) || !rulesAt(links.levelOf(link)).tracesForwardedWrites) return;
    const numbers = writes.flatMap(({ index, requestId, term, waiterId = 0 }) =>
      namesWaiters ? [requestId, term, index, waiterId] : [requestId, term, index],
    );
    const isSent = origin.calls.ask(link, [outcomesWord, ...numbers.map(String)], (reply) => {
      this.#askedAtMs.delete(link);
      if (reply !== null) this.#answered(link, writes, reply);
    });
    if (isSent) this.#askedAtMs.set(link, clock.monotonicMs());
  }

  #answered(link: number, writes: readonly SentWrite[], reply: string): void {
    const { changed, clock, origin } = this.#options;
    const [term = "0", index = "0", ...outcomes] = reply.startsWith("*") ? textsIn(reply) : [];
    const wasKnown = this.#positions.has(link);
    this.#positions.set(link, { term: Number(term), index: Number(index), atMs: clock.monotonicMs() });
    if (writes.length > 0 && outcomes.length === writes.length) this.#ledAtMs.set(link, clock.monotonicMs());
    for (const [at, outcome] of outcomes.entries()) {
      const requestId = writes[at]?.requestId ?? -1;
      const rest = bytesOf(outcome.slice(1));
      if (outcome[0] === outcomeMarks.executed) origin.outcomes.wasExecuted(requestId, rest);
      else if (outcome[0] === outcomeMarks.executedInResp3) {
        const isResp3 = origin.protocolOf(requestId) === 3;
        origin.outcomes.wasExecuted(requestId, isResp3 ? rest : blockingReplyInResp2(rest));
      } else if (outcome[0] === outcomeMarks.notExecuted) origin.outcomes.wasNotExecuted(requestId, null);
      else if (outcome[0] === outcomeMarks.dropped)
        origin.outcomes.wasNotExecuted(requestId, readWaitingCall(rest)?.args ?? null);
    }
    origin.outcomes.applied();
    if (!wasKnown || writes.length > 0) clock.endOfTurn(changed);
  }
}

/** The steps of a cross-shard transaction are repeated instead. */
function isTraced({ command, isWrite }: Request): boolean {
  return isWrite && command.carriesClock !== true;
}
