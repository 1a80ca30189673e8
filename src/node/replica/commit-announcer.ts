// Tells the followers of a commit that no later entry carries to them. Their clients would otherwise get invalidations, notifications and
// fresh data only with the next heartbeat. A message for each commit would slow down a single client, so it is sent after a short pause.

import type { Clock, Timer } from "../../base/clock.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { Replica } from "./replica.ts";

const pauseMs = 2;

export class CommitAnnouncer {
  readonly #clock: Pick<Clock, "after">;
  readonly #replica: Pick<Replica, "raft" | "settle">;
  #timer: Timer | null = null;
  /** The end of the log when the timer was set. */
  #lastIndex: LogIndex = 0;

  constructor(clock: Pick<Clock, "after">, replica: Pick<Replica, "raft" | "settle">) {
    this.#clock = clock;
    this.#replica = replica;
  }

  /** Entries have been applied. */
  applied(): void {
    const { raft } = this.#replica;
    if (this.#timer !== null || raft.role !== "leader" || raft.membership.members.length === 1) return;
    this.#lastIndex = raft.lastIndex;
    this.#timer = this.#clock.after(pauseMs, this.#announce);
  }

  readonly #announce = (): void => {
    const { raft } = this.#replica;
    this.#timer = null;
    // Entries have carried the commit for which the timer was set, and the next one will probably carry the newest.
    if (raft.lastIndex > this.#lastIndex) return this.applied();
    raft.announceCommit();
    if (raft.hasReady) this.#replica.settle();
  };
}
