// Which snapshot and which log objects give the state that an operator asks for. It needs only the listing.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Catalog, Chain, Position } from "../../archive/catalog.ts";
import type { LogObject, SnapshotObject } from "../../archive/object-names.ts";
import type { LogIndex } from "../../raft/types.ts";
import { type History, isMissing, missingError } from "./history.ts";

/** A state: after the last entry that is neither later than `atMs` nor after `toIndex`. Infinity sets no limit. */
export interface Target {
  readonly atMs: number;
  readonly toIndex: LogIndex;
}

export const newestState: Target = { atMs: Infinity, toIndex: Infinity };

export interface RestorePlan {
  /** The snapshots from which the target can be reached, the best first. */
  readonly starts: readonly [SnapshotObject, ...SnapshotObject[]];
  /** The log objects to read after the best snapshot. */
  readonly logs: readonly LogObject[];
  /** The end of the chain, if the target is not before it. */
  readonly end: Position | null;
  /** Entries after `end` existed, but were not archived. */
  readonly isCutShort: boolean;
}

/** Whether the entry or snapshot is part of the target's state. */
export function isWithin(catalog: Catalog, position: Position, { atMs, toIndex }: Target): boolean {
  return catalog.timeOf(position) <= atMs && position.last <= toIndex;
}

/** Null if the history begins after the target. Throws ArchiveError if it lacks entries that the target needs. */
export function planOf(history: History, target: Target): RestorePlan | null {
  const { catalog } = history;
  const [best, ...older] = catalog.snapshots
    .filter((snapshot) => isWithin(catalog, snapshot, target))
    .toReversed();
  if (best === undefined) return null;
  const { end } = catalog.chainFrom(best);
  const isCovered = catalog.timeOf(end) > target.atMs || end.last >= target.toIndex;
  const hole = isCovered ? null : catalog.holeAfter(end.last);
  if (hole !== null && isMissing(history, hole)) {
    const { code, message } = missingError(history, hole);
    throw new ArchiveError(code, `${message}. The last state before it is that of ${positionText(end)}`);
  }
  const isNewest = target.atMs === Infinity && target.toIndex === Infinity;
  if (!isNewest && (hole !== null || (!isCovered && target.toIndex !== Infinity)))
    throw notArchived(history, target);
  const after = catalog.logs.slice(catalog.positionAfter(best.last), catalog.positionAfter(end.last));
  const lastAt = after.findIndex((log) => catalog.timeOf(log) > target.atMs || log.last >= target.toIndex);
  return {
    starts: [best, ...older.filter((snapshot) => catalog.chainFrom(snapshot).end.last >= best.last)],
    logs: lastAt === -1 ? after : after.slice(0, lastAt + 1),
    end: isCovered ? null : end,
    isCutShort: hole !== null,
  };
}

/** Of the histories that have begun by the target. Throws ArchiveError if none has, and as `planOf`. */
export function plansOf(histories: readonly History[], target: Target): ReadonlyMap<History, RestorePlan> {
  const plans = new Map<History, RestorePlan>();
  for (const history of histories) {
    const plan = planOf(history, target);
    if (plan !== null) plans.set(history, plan);
  }
  if (plans.size === 0) throw notArchived(histories[0]!, target);
  return plans;
}

/** Says what the history has instead. */
export function notArchived({ catalog, where }: History, { atMs, toIndex }: Target): ArchiveError {
  if (catalog.snapshots.length === 0)
    return new ArchiveError(
      "MISSING",
      `${where} has no complete snapshot, so nothing can be restored from it`,
    );
  const wanted = atMs === Infinity ? `index ${toIndex}` : timeText(atMs);
  const ranges = catalog.chains.map(chainText).join(", and ");
  return new ArchiveError(
    "NOT_ARCHIVED",
    `${where} does not have the state at ${wanted}. It has the states ${ranges}`,
  );
}

/** `from … to …` */
export function chainText({ start, end }: Chain): string {
  return `from ${start.last === 0 ? "the first entry" : positionText(start)} to ${positionText(end)}`;
}

/** A time, with the index in parentheses. */
export function positionText({ last, stampMs }: Position): string {
  return `${timeText(stampMs)} (index ${last})`;
}

/** ISO 8601, in UTC. */
export function timeText(stampMs: number): string {
  return new Date(stampMs).toISOString();
}
