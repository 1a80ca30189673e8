// The terms of a node's committed entries, also of those that compaction has removed. With them a leader notices that a member which returns
// after days has committed other entries, although it has no checksum that old any more. Two histories fork where a term begins.

import { firstWhere } from "../../base/binary-search.ts";
import { type TermStart, termStartsMax } from "../../peer/report-codec.ts";
import type { LogIndex, LogView, Term } from "../../raft/types.ts";
import type { TermsFile } from "../../storage/notes/terms-note.ts";

type Terms = Pick<LogView, "firstIndex" | "termAt">;

const unknownTerm: Term = 0;

/** One for each member. */
export class TermHistory {
  readonly #log: Terms;
  readonly #file: Pick<TermsFile, "read" | "write">;
  #starts: readonly TermStart[];
  /** The terms of a leader that may send a snapshot. They fill the gap that the snapshot would leave in this history. */
  #offered: readonly TermStart[] = [];

  constructor(log: Terms, file: Pick<TermsFile, "read" | "write">) {
    this.#log = log;
    this.#file = file;
    // The log is the authority for the entries that it has.
    this.#starts = file.read().filter(([, firstIndex]) => firstIndex < log.firstIndex);
  }

  /** Oldest first, as of the last `advance`. */
  get starts(): readonly TermStart[] {
    return this.#starts;
  }

  /** The terms of a leader whose history agrees with this node's. */
  offer(starts: readonly TermStart[]): void {
    this.#offered = starts;
  }

  /** Records the terms up to `committedIndex`, which is in the log. O(1) unless there is a new one. */
  advance(committedIndex: LogIndex): void {
    const log = this.#log;
    if (log.termAt(committedIndex) <= (this.#starts.at(-1)?.[0] ?? 0)) return;
    const starts = this.#upToLog();
    const [, knownIndex = 0] = starts.at(-1) ?? [];
    for (let index = Math.max(knownIndex, log.firstIndex - 1); ;) {
      const term = log.termAt(index);
      index = firstWhere(index, committedIndex + 1, (at) => log.termAt(at) > term);
      if (index > committedIndex) break;
      starts.push([log.termAt(index), index]);
    }
    this.#starts = starts.slice(-termStartsMax);
    this.#file.write(this.#starts);
  }

  /** The known terms, continued to the entry before the log. */
  #upToLog(): TermStart[] {
    const index = this.#log.firstIndex - 1;
    const term = this.#log.termAt(index);
    const [lastTerm = 0, lastIndex = 0] = this.#starts.at(-1) ?? [];
    if (lastTerm >= term) return [...this.#starts];
    if (termIn(this.#offered, index) === term) return this.#offered.filter(([, first]) => first <= index);
    const gap: TermStart[] = lastIndex + 1 < index ? [[unknownTerm, lastIndex + 1]] : [];
    return [...this.#starts, ...gap, [term, index]];
  }
}

/** The term of the entry at `index`, if the last of `starts` lasts until there; 0 if it is not known. */
export function termIn(starts: readonly TermStart[], index: LogIndex): Term {
  return starts.findLast(([, firstIndex]) => firstIndex <= index)?.[0] ?? unknownTerm;
}

/** The first index up to `lastIndex` at which two histories are known to have different terms; `lastIndex + 1` if there is none. */
export function firstOtherTerm(
  one: readonly TermStart[],
  other: readonly TermStart[],
  lastIndex: LogIndex,
): LogIndex {
  const differing = [...one, ...other]
    .map(([, index]) => index)
    .filter((index) => {
      const terms = [termIn(one, index), termIn(other, index)];
      return !terms.includes(unknownTerm) && terms[0] !== terms[1];
    });
  return Math.min(lastIndex + 1, ...differing);
}
