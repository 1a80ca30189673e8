// The terms of a node's committed entries, also of those that compaction has removed. With them a leader notices that a member which returns
// after days has committed other entries, although it has no checksum that old any more. Two histories fork where a term begins.
//
// Restored nodes can elect a second leader for a term. Both leaders begin it with the same empty entry, which repeats the last stamp. So each
// term also has a checksum: that of the first entry after it began that has a new stamp.

import { firstWhere } from "../../base/binary-search.ts";
import { orNull } from "../../base/or-null.ts";
import { type TermStart, termStartsMax, unknownCrc } from "../../peer/report-codec.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import { LogDamagedError } from "../../storage/errors.ts";
import type { Log } from "../../storage/log/log.ts";
import type { TermsFile } from "../../storage/notes/terms-note.ts";

type Terms = Pick<Log, "crcAt" | "entry" | "firstIndex" | "termAt">;

const unknownTerm: Term = 0;
/** Stamps repeat while the leader's clock is behind the log. The checksum of a term is then that of this many entries after its first. */
const repeatedStampsMax = 16;

/** One for each member. */
export class TermHistory {
  readonly #log: Terms;
  readonly #file: Pick<TermsFile, "read" | "write">;
  #starts: readonly TermStart[];
  /** The terms of a leader that may send a snapshot. They fill the gap that the snapshot would leave in this history. */
  #offered: readonly TermStart[] = [];
  #advancedIndex: LogIndex = -1;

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

  /** Records the terms up to `committedIndex`, which is in the log. O(1) unless a term has just begun. */
  advance(committedIndex: LogIndex): void {
    const log = this.#log;
    if (committedIndex === this.#advancedIndex) return;
    this.#advancedIndex = committedIndex;
    const last = this.#starts.at(-1);
    const isNewTerm = log.termAt(committedIndex) > (last?.[0] ?? 0);
    if (!isNewTerm && (last === undefined || this.#withCrc(last, committedIndex) === last)) return;
    const starts = this.#upToLog();
    const [, knownIndex = 0] = starts.at(-1) ?? [];
    for (let index = Math.max(knownIndex, log.firstIndex - 1); ;) {
      const term = log.termAt(index);
      index = firstWhere(index, committedIndex + 1, (at) => log.termAt(at) > term);
      if (index > committedIndex) break;
      starts.push([log.termAt(index), index, unknownCrc]);
    }
    this.#starts = starts.slice(-termStartsMax).map((start) => this.#withCrc(start, committedIndex));
    this.#file.write(this.#starts);
  }

  /** The known terms, continued to the entry before the log. */
  #upToLog(): TermStart[] {
    const index = this.#log.firstIndex - 1;
    const term = this.#log.termAt(index);
    const [lastTerm = 0, lastIndex = 0] = this.#starts.at(-1) ?? [];
    if (lastTerm >= term) return [...this.#starts];
    if (termIn(this.#offered, index) === term) return this.#offered.filter(([, first]) => first <= index);
    const gap: TermStart[] = lastIndex + 1 < index ? [[unknownTerm, lastIndex + 1, unknownCrc]] : [];
    return [...this.#starts, ...gap, [term, index, unknownCrc]];
  }

  /** Returns `start` itself if it has its checksum, or if the committed entries in the log do not give it. */
  #withCrc(start: TermStart, committedIndex: LogIndex): TermStart {
    const log = this.#log;
    const [term, firstIndex, crc] = start;
    if (crc !== unknownCrc || firstIndex < log.firstIndex) return start;
    // The stamp of a corrupt record would give another checksum than the other nodes have.
    const stampAt = (index: LogIndex): number | null =>
      orNull(() => log.entry(index).stampMs, LogDamagedError);
    const firstStampMs = stampAt(firstIndex);
    for (let index = firstIndex + 1; index <= committedIndex; index++) {
      const stampMs = stampAt(index);
      if (firstStampMs === null || stampMs === null) break;
      if (stampMs !== firstStampMs || index === firstIndex + repeatedStampsMax)
        return [term, firstIndex, log.crcAt(index)];
    }
    return start;
  }
}

/** The term of the entry at `index`, if the last of `starts` lasts until there; 0 if it is not known. */
export function termIn(starts: readonly TermStart[], index: LogIndex): Term {
  return starts.findLast(([, firstIndex]) => firstIndex <= index)?.[0] ?? unknownTerm;
}

/** The first index up to `lastIndex` at which two histories are known to differ; `lastIndex + 1` if there is none. */
export function firstDifference(
  one: readonly TermStart[],
  other: readonly TermStart[],
  lastIndex: LogIndex,
): LogIndex {
  const differing = [...one, ...other]
    .map(([, index]) => index)
    .filter((index) => {
      const terms = [termIn(one, index), termIn(other, index)];
      const crcs = [crcIn(one, index), crcIn(other, index)];
      if (!crcs.includes(unknownCrc) && crcs[0] !== crcs[1]) return true;
      return !terms.includes(unknownTerm) && terms[0] !== terms[1];
    });
  return Math.min(lastIndex + 1, ...differing);
}

function crcIn(starts: readonly TermStart[], index: LogIndex): number {
  return starts.find(([, firstIndex]) => firstIndex === index)?.[2] ?? unknownCrc;
}
