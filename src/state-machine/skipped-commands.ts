// Commands that an operator has skipped. Each skip is a membership entry later in the log than the command that it names, because the
// log indexes those entries without applying them: a replica knows the skips before it gets to the commands.
//
// A replica that gets to a skip without having left out its command has applied the command before the skip was in its log. Its state
// differs from the others' from then on, so it must be replaced.
//
// A *loss* is the same kind of entry. It skips no command, but gives some keys lost values before the entry that it names (engine/lost-keys.ts).

import type { LogIndex, MembershipRecord, SkipDecision } from "../raft/types.ts";
import type { EntryPlan } from "./state-machine.ts";

export interface Skip extends SkipDecision {
  /** Index of the membership entry that skips the command. */
  readonly skipIndex: LogIndex;
}

/** The skips among the membership entries of a log. */
export function skipsIn(memberships: readonly MembershipRecord[]): Skip[] {
  return memberships.flatMap(({ index, membership: { skip } }) =>
    skip === undefined ? [] : [{ ...skip, skipIndex: index }],
  );
}

/** How to apply the entry at `index` so that the commands are left out which `skips` name in it; null when they name none. */
export function planForSkips(skips: readonly Skip[], index: LogIndex): EntryPlan | null {
  if (skips.length === 0) return null;
  const named = skips.filter((skip) => skip.index === index);
  const skipped = named.flatMap(({ loss, position }) => (loss === undefined ? position : []));
  return named.length === 0
    ? null
    : { skipped, losses: named.flatMap(({ loss }) => loss ?? []), watcher: null };
}

/**
 * Whether the entry at `index` lies between a skipped command and its skip. No snapshot is made there: whoever loads it could not tell
 * that the command was left out.
 */
export function isBeforeSkip(skips: readonly Skip[], index: LogIndex): boolean {
  return skips.some((skip) => skip.index - (skip.position === 0 ? 1 : 0) <= index && index < skip.skipIndex);
}

/** Whether an operator has dropped the values that cannot be decoded from the snapshot at `index`. */
export function dropsValuesOf(skips: readonly Skip[], index: LogIndex): boolean {
  return skips.some((skip) => skip.index === index + 1 && skip.position === 0 && skip.loss === undefined);
}
