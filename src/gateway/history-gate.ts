// Holds back the views of a new leader until it has shown that it continues the history which the gateway has seen. A leader that lacks it
// has come back from an older copy of its disk, and the gateway's users, positions and open commands mean nothing there.

import { assert } from "../base/assert.ts";
import type { Clock } from "../base/clock.ts";
import { isErrorReply, textsIn } from "../engine/slots/encoded-replies.ts";
import type { LinkCalls } from "../forwarding/link-calls.ts";
import type { LogIndex, Term } from "../raft/types.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { MemberView } from "./protocol.ts";

/** A committed entry. */
export interface HistoryPosition {
  readonly term: Term;
  readonly index: LogIndex;
  readonly crc: number;
}

export interface HistoryGateOptions {
  readonly clock: Clock;
  readonly calls: () => LinkCalls;
  /** Gets the views of each link in their order. */
  readonly passed: (link: number, view: MemberView) => void;
  readonly historyChanged: (shardId: ShardId) => void;
}

/** The part of `ShardWatch` that the gate uses. */
interface Watch {
  readonly position: HistoryPosition | null;
  hasServed(link: number, term: Term): boolean;
}

const retryMs = 20;

/** One for all links of a gateway. */
export class HistoryGate {
  readonly #options: HistoryGateOptions;
  /** By link. The first is a leader's. */
  readonly #held = new Map<number, MemberView[]>();

  constructor(options: HistoryGateOptions) {
    this.#options = options;
  }

  take(link: number, watch: Watch, view: MemberView): void {
    const held = this.#held.get(link);
    if (held !== undefined) return void held.push(view);
    if (view.state === undefined || watch.position === null || watch.hasServed(link, view.term))
      return this.#options.passed(link, view);
    const views = [view];
    this.#held.set(link, views);
    this.#ask(link, watch, views);
  }

  linkDown(link: number): void {
    this.#held.delete(link);
  }

  #ask(link: number, watch: Watch, views: readonly MemberView[]): void {
    const { calls, clock, historyChanged, passed } = this.#options;
    const first = views[0]!;
    assert(first.state !== undefined, "only a leader's view to be compared with the known history");
    const { crc, index, term } = watch.position!;
    // A node below feature level 18 shows only whether it is behind. `sync` tells that from a leader that has been replaced.
    const isOld = first.state.crc === undefined;
    const answered = (verdict: string | undefined): void => {
      if (this.#held.get(link) !== views) return;
      if (verdict === "0") return historyChanged(first.shardId);
      const leadsOn = views.every((view) => view.term === first.term && view.leaderId === first.nodeId);
      if (verdict !== "1" && leadsOn)
        return void clock.after(
          retryMs,
          () => this.#held.get(link) === views && this.#ask(link, watch, views),
        );
      this.#held.delete(link);
      if (verdict === "1") passed(link, first);
      for (const view of views.slice(1))
        if (verdict === "1" || view.term > first.term || view.state === undefined)
          this.take(link, watch, view);
    };
    if (isOld && first.term >= term && first.state.index >= index) return answered("1");
    const args = isOld ? ["sync"] : ["history", ...[term, index, crc].map(String)];
    calls().ask(link, args, (reply) => {
      const verdict = reply === null || isErrorReply(reply) ? undefined : textsIn(reply)[0];
      answered(isOld && verdict === "1" ? "0" : verdict);
    });
  }
}
