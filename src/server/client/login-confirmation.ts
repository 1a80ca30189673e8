// Whether a connection logged in by the newest users. As in Redis, a login outlasts `ACL SETUSER name off`. But a follower hears of that
// change after it was acknowledged, and must not keep a connection that it let in meanwhile.
//
// AUTH waits for the node to catch up (catch-up-waits.ts). Any other login, and an AUTH whose wait has timed out, is confirmed afterwards.

import type { ClusterPort } from "../../engine/ports/cluster-port.ts";

export type UsersSource = Pick<ClusterPort, "catchUp" | "hasNewestState">;

/** One for each connection. */
export class LoginConfirmation {
  readonly #cluster: UsersSource;
  readonly #changed: () => void;
  /** `unasked`: the node had no leader to ask. `late`: the leader has not answered in time. */
  #state: "confirmed" | "unasked" | "asked" | "late" = "confirmed";
  #isAsking = false;
  #loginCount = 0;

  /** `changed` is called at the end of a turn, when a question has been answered or has timed out. */
  constructor(cluster: UsersSource, changed: () => void) {
    this.#cluster = cluster;
    this.#changed = changed;
  }

  get isConfirmed(): boolean {
    return this.#state === "confirmed";
  }

  /** The first question is under way. Commands on data wait for it. */
  get isAwaited(): boolean {
    return this.#state === "asked";
  }

  /** The connection has a new identity. */
  begin(needsConfirmation: boolean): void {
    this.#loginCount++;
    this.#isAsking = false;
    this.#state = needsConfirmation ? "unasked" : "confirmed";
    this.ask();
  }

  /** Does nothing if the login is confirmed, or a question is under way. */
  ask(): void {
    if (this.isConfirmed || this.#isAsking) return;
    if (this.#cluster.hasNewestState) {
      this.#state = "confirmed";
      return;
    }
    const loginCount = this.#loginCount;
    this.#isAsking = this.#cluster.catchUp((hasCaughtUp) => {
      if (loginCount === this.#loginCount) {
        this.#isAsking = false;
        this.#state = hasCaughtUp ? "confirmed" : "late";
      }
      // Also if the connection was logged out meanwhile: a command may still wait for this answer.
      this.#changed();
    });
    if (this.#isAsking && this.#state === "unasked") this.#state = "asked";
  }
}
