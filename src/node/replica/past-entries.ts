// The entries that were in a member's log when it began. They are applied once more after a start, and their messages were sent
// long ago.

import type { Raft } from "../../raft/raft.ts";
import type { LogIndex } from "../../raft/types.ts";

/** Made when the member begins. */
export class PastEntries {
  readonly #raft: Raft;
  readonly #lastIndex: LogIndex;
  readonly #lastTerm: number;

  constructor(raft: Raft) {
    this.#raft = raft;
    // The only voter leads at once, and the empty entry of its term is new.
    this.#lastIndex = raft.role === "leader" ? raft.lastIndex - 1 : raft.lastIndex;
    this.#lastTerm = raft.termAt(raft.lastIndex);
  }

  /** Whether the entry at `index`, which is in the log now, was there then, or was proposed before the newest of then. */
  has(index: LogIndex): boolean {
    return index <= this.#lastIndex && this.#raft.termAt(index) <= this.#lastTerm;
  }
}
