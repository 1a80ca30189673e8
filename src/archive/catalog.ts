// What a listing says about the archive of one shard: which states can be restored, and from which objects.

import { firstWhere } from "../base/binary-search.ts";
import type { StoredObject } from "../object-store/object-store.ts";
import type { LogIndex } from "../raft/types.ts";
import {
  type IndexRange,
  type LogObject,
  parseGapName,
  parseLogName,
  parseSnapshotName,
  parseStartName,
  partName,
  snapshotName,
  type SnapshotObject,
} from "./object-names.ts";

/** An entry, by its index and its time. */
export interface Position {
  readonly last: LogIndex;
  readonly stampMs: number;
}

/** A snapshot and the unbroken log after it: every state from `start` to `end` can be restored. */
export interface Chain {
  readonly start: SnapshotObject;
  readonly end: Position;
}

/** Immutable. */
export class Catalog {
  /** Oldest first. */
  readonly snapshots: readonly SnapshotObject[];
  /** The log objects that no other contains, oldest first. Neighbours may overlap. */
  readonly logs: readonly LogObject[];
  /** Log objects whose entries are all in one other object. */
  readonly redundant: readonly LogObject[];
  readonly gaps: readonly IndexRange[];
  /**
   * The entries after which leaders began an archive that they found empty. A deposed leader may have begun it at the same time, at an
   * earlier entry: the entries between its last upload and such a start were never archived.
   */
  readonly starts: readonly LogIndex[];
  /** For each of `logs`, the position of the last object of the unbroken run that it is in. */
  readonly #runEnds: number[] = [];
  /** The objects that show a reset of the time, by an earlier time than an object before them, or that may end with one. */
  readonly #resets: readonly Position[];

  constructor(
    snapshots: readonly SnapshotObject[],
    logs: readonly LogObject[],
    gaps: readonly IndexRange[],
    starts: readonly LogIndex[] = [],
  ) {
    this.starts = starts;
    this.snapshots = snapshots.toSorted((one, other) => one.last - other.last);
    this.gaps = gaps;
    const kept: LogObject[] = [];
    const redundant: LogObject[] = [];
    for (const log of logs.toSorted((one, other) => one.first - other.first || other.last - one.last))
      (log.last > (kept.at(-1)?.last ?? 0) ? kept : redundant).push(log);
    this.logs = kept;
    this.redundant = redundant;
    const fallen = this.snapshots.filter(
      ({ stampMs }, at) => stampMs < (this.snapshots[at - 1]?.stampMs ?? 0),
    );
    this.#resets = [...kept.filter(({ hasSkip }) => hasSkip), ...fallen];
    this.#runEnds.length = kept.length;
    for (let at = kept.length - 1; at >= 0; at--) {
      const continues = (kept[at + 1]?.first ?? Infinity) <= kept[at]!.last + 1;
      this.#runEnds[at] = continues ? this.#runEnds[at + 1]! : at;
    }
  }

  /** From names relative to the shard's folder; other names are ignored. */
  static of(names: readonly string[]): Catalog {
    return new Catalog(
      names.flatMap((name) => parseSnapshotName(name) ?? []),
      names.flatMap((name) => parseLogName(name) ?? []),
      names.flatMap((name) => parseGapName(name) ?? []),
      names.flatMap((name) => parseStartName(name) ?? []),
    );
  }

  /** Of what can be read now: without offline objects, and without the snapshots that have an offline part. */
  static ofOnline(objects: readonly StoredObject[]): Catalog {
    const offline = new Set(objects.filter(({ isOffline }) => isOffline).map(({ key }) => key));
    const names = objects.map(({ key }) => key).filter((name) => !offline.has(name));
    const prefixes = new Set([...offline].map(withoutPartNumber));
    const { gaps, snapshots, starts } = Catalog.of(objects.map(({ key }) => key));
    return new Catalog(
      snapshots.filter(
        (each) => !offline.has(snapshotName(each)) && !prefixes.has(withoutPartNumber(partName(each, 1))),
      ),
      names.flatMap((name) => parseLogName(name) ?? []),
      gaps,
      starts,
    );
  }

  /** The log has been dealt with up to here, by objects or by gaps; 0 in an empty archive. */
  get lastIndex(): LogIndex {
    const ends = [this.snapshots[0]?.last ?? 0, this.logs.at(-1)?.last ?? 0];
    return Math.max(...ends, ...this.starts, ...this.gaps.map(({ last }) => last));
  }

  /** The snapshots with the highest index. There are several after a change of key, or if one was unreadable. */
  get newestSnapshots(): readonly SnapshotObject[] {
    return this.snapshots.filter(({ last }) => last === this.snapshots.at(-1)?.last);
  }

  /** The position in `logs` of the first object with entries after `index`; their count if there is none. O(log n). */
  positionAfter(index: LogIndex): number {
    return firstWhere(0, this.logs.length, (at) => this.logs[at]!.last > index);
  }

  /** The time that counts for an entry: one from before a reset of the time was written no later than the reset. */
  timeOf({ last, stampMs }: Position): number {
    return this.#resets.reduce(
      (ms, reset) => (reset.last >= last ? Math.min(ms, reset.stampMs) : ms),
      stampMs,
    );
  }

  /** The chain that begins with `start`. */
  chainFrom(start: SnapshotObject): Chain {
    const at = this.positionAfter(start.last);
    const continues = (this.logs[at]?.first ?? Infinity) <= start.last + 1;
    return { start, end: continues ? this.logs[this.#runEnds[at]!]! : start };
  }

  /** The longest chains, oldest first: all that can be restored. */
  get chains(): readonly Chain[] {
    const chains: Chain[] = [];
    for (const snapshot of this.snapshots)
      if (snapshot.last > (chains.at(-1)?.end.last ?? -1)) chains.push(this.chainFrom(snapshot));
    return chains;
  }

  /** The entries after `index` that the archive lacks although it has later ones; null if it has the next entry, or no later one. */
  holeAfter(index: LogIndex): IndexRange | null {
    const nextLog = this.logs[this.positionAfter(index)]?.first ?? Infinity;
    if (nextLog <= index + 1) return null;
    const nextSnapshot = this.snapshots.find(({ last }) => last > index)?.last ?? Infinity;
    const last = Math.min(nextLog - 1, nextSnapshot);
    if (last !== Infinity) return { first: index + 1, last };
    return this.gaps.find((gap) => gap.last > index) ?? null;
  }

  /** Whether the archiver has recorded that it did not archive the entry at `index`. */
  isRecordedGap(index: LogIndex): boolean {
    return (
      this.starts.some((last) => index <= last) ||
      this.gaps.some(({ first, last }) => first <= index && index <= last)
    );
  }
}

function withoutPartNumber(name: string): string {
  return name.replace(/\d+$/, "");
}
