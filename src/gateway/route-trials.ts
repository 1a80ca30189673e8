// A link to the leader that has failed may open again at once, and fail again at its next large message (peer/large-packets.ts). So while
// that leader's term lasts, the link is on trial: it carries no commands until a large text has passed it in both directions.

import { Backoff } from "../base/backoff.ts";
import type { Clock } from "../base/clock.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { LinkCalls } from "../forwarding/link-calls.ts";
import { largeText } from "../peer/large-packets.ts";
import type { RemoteShardLinks } from "../peer/remote-shard-links.ts";
import type { Term } from "../raft/types.ts";
import { echoWord } from "./protocol.ts";

export interface RouteTrialsOptions {
  readonly clock: Clock;
  readonly links: RemoteShardLinks;
  readonly calls: LinkCalls;
  /** A link has passed its test. */
  readonly passed: () => void;
}

interface Trial {
  readonly backoff: Backoff;
  /** Infinity while the text is under way. */
  dueMs: number;
}

/** One for each shard. */
export class RouteTrials {
  readonly #options: RouteTrialsOptions;
  /** By link. */
  readonly #trials = new Map<number, Trial>();
  #term: Term = 0;

  constructor(options: RouteTrialsOptions) {
    this.#options = options;
  }

  /** The link to the leader of `term` has ended. */
  failed(link: number, term: Term): void {
    if (term < this.#term) return;
    if (term > this.#term) this.#trials.clear();
    this.#term = term;
    if (!this.#trials.has(link)) this.#trials.set(link, { backoff: new Backoff("pathTest"), dueMs: 0 });
  }

  /** Whether the open link may carry commands to the leader of `term`. A node of an older build cannot be asked for a test. */
  trusts(link: number, term: Term): boolean {
    if (term !== this.#term || !this.#trials.has(link)) return true;
    return !rulesAt(this.#options.links.levelOf(link)).echoesForGateways;
  }

  /** Sends the text on an open link that is on trial, if that is due. If the text is dropped, the link fails again. */
  test(link: number): void {
    const { calls, clock, passed } = this.#options;
    const trial = this.#trials.get(link);
    if (trial === undefined || clock.monotonicMs() < trial.dueMs) return;
    const isSent = calls.ask(link, [echoWord, largeText], (reply) => {
      if (reply === null) trial.dueMs = clock.monotonicMs() + trial.backoff.failed();
      else if (this.#trials.delete(link)) passed();
    });
    if (isSent) trial.dueMs = Infinity;
  }

  /** Ends a trial without a test. False while the text is under way, because commands would wait behind it. */
  waive(link: number): boolean {
    if (this.#trials.get(link)?.dueMs === Infinity) return false;
    this.#trials.delete(link);
    return true;
  }
}
