// How a read that takes long lets other commands run before it answers. The client's next command waits for it.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Reply } from "../../resp/reply.ts";

/** What stays on the client's node after the reply, such as the rest of a cursor's result. */
export interface Remainder {
  close(): void;
}

/** A read calls `run` or `postpone`, once, in the place of writing its reply. */
export interface Continuation {
  /** Null unless the reply goes to `Forwarded.answer` on this node, which then owns what this was called with. */
  readonly leave: ((remainder: Remainder) => void) | null;
  /** `work` reports to `budget`, and must not use the command's context. It writes the reply and returns null, or returns an error reply. */
  run(budget: Budget, work: (reply: Reply) => Sliced<string | null>): void;
  /**
   * The read is run again, on the state of that time, once `waitMsOf` expects no long wait. A leader asks its followers meanwhile. `errorOf`
   * gives the reply if the time is up, or if the wait is endless and no follower answers.
   */
  postpone(obstacle: ReadObstacle): void;
}

export interface ReadObstacle {
  /** An estimate. Infinity if it is unknown, and null if this node will not be able to answer. */
  waitMsOf(keyspace: Keyspace): number | null;
  errorOf(keyspace: Keyspace): string;
}
