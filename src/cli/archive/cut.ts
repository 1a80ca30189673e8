// The state of all shards at one time, as snapshot files from which `slotSources` takes each slot exactly once.
//
// Each shard is replayed to the time by its own clock, or less far (shard-cuts.ts). A slot that was migrating may then have two owners, of
// which the higher epoch counts, or none: the source has released it, while the target has not accepted it at its own cut. Its keys are
// then taken from the source's last state before the release. The slot was fenced by then, so those are the keys that the target gets.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Position } from "../../archive/catalog.ts";
import type { Task } from "../../base/task.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import type { ReplayedState } from "../stored-state.ts";
import { emptyMembership } from "../../raft/types.ts";
import { Shard } from "../../shard-state/shard.ts";
import { formatSlots, type SlotRange } from "../../shard-state/slots.ts";
import { isReservation } from "../../shard-state/transactions.ts";
import { type ChainPoint, chainStart } from "../../storage/log/record.ts";
import type { History } from "./history.ts";
import { finishCommitted, type LostPart, lostParts } from "./open-transactions.ts";
import { placeholderId, Replay, type ReplayContext, writeFile } from "./replay.ts";
import { newestState, notArchived, planOf, plansOf, type Target, timeText } from "./restore-plan.ts";
import { type CutMode, type ShardCut, ShardCuts } from "./shard-cuts.ts";
import { type Part, searchReleases, SlotClaims } from "./slot-claims.ts";

/** One shard in a cut. */
export interface CutEnd {
  /** Its last entry in the cut. */
  readonly point: ChainPoint;
  /** Its last entry within the target, which is later if entries were left out. */
  readonly available: Position;
  /** Null if none were, or if they are only in a snapshot that could not be checked. */
  readonly stop: ShardCut["stop"];
}

export interface Cut {
  /** In `context.scratch`. Of two that have a slot at the same epoch, the first counts. */
  readonly files: readonly string[];
  readonly ends: ReadonlyMap<History, CutEnd>;
  /** Also those of shards that were declared lost. */
  readonly lostParts: readonly LostPart[];
  /** In a recovery, which throws for neither: the slots whose keys are in no history, and what is incomplete between the histories. */
  readonly lostSlots: readonly SlotRange[];
  readonly faults: readonly string[];
}

/** At most this many inconsistencies are printed. */
const shownFaultsMax = 10;

/**
 * Shards whose history begins after the target are left out. Throws as `Replay`, also if a slot is in none of the others, and in the
 * mode `whole` if the oldest snapshot of a shard needs what another history lacks.
 */
export function* cutOf(
  context: ReplayContext,
  histories: readonly History[],
  target: Target,
  mode: CutMode,
): Task<Cut> {
  const plans = plansOf(histories, target);
  const cuts = new ShardCuts({ context, plans, target, mode });
  yield* cuts.replayAll();
  const available = cuts.all.map(
    ({ part: { history, point } }) =>
      plans.get(history)!.end ?? { last: point.index, stampMs: point.stampMs },
  );
  if (mode === "whole" || mode === "recovery") yield* cuts.cutBack();
  const claims = new SlotClaims();
  for (const { part, shard } of cuts.all) claims.add(part, shard);
  const parts = cuts.all.map(({ part }) => part);
  const files = cuts.all.map(({ file }) => file);
  yield* searchEarlier(context, claims, parts);
  const givenUp = mode === "recovery" ? claims.giveUpLost(parts) : { all: [], inTransit: [] };
  // A recovery takes a slot from its former owner, however old that state is.
  const newestMs = mode === "recovery" ? 0 : Math.max(...available.map(({ stampMs }) => stampMs));
  for (const warning of claims.check(histories, parts, target, newestMs)) context.warn(warning);
  const lost = lostParts(cuts);
  if (mode === "whole") checkWhole(context, cuts, lost);
  else if (mode === "unchecked") for (const fault of faultsOf(cuts, lost)) context.warn(fault);
  const faults = mode === "recovery" ? recoveryFaults(context, cuts, givenUp) : [];
  finishCommitted(context, cuts.all);
  for (const { history, index } of claims.releases) {
    files.push(
      writeFile(
        context,
        yield* stateAt(context, history, { ...newestState, toIndex: index - 1 }),
        files.length,
      ),
    );
    context.discarded();
  }
  const untaken = [...claims.untaken(parts), ...givenUp.all];
  if (untaken.length > 0) files.push(writeFile(context, emptyState(untaken), files.length));
  const ends = new Map(
    cuts.all.map(({ part: { history, point }, stop }, at) => [
      history,
      { point, available: available[at]!, stop },
    ]),
  );
  return { files, ends, lostParts: lost, lostSlots: givenUp.all, faults };
}

/** What is left after cutting back is in a snapshot that no older one can replace. Throws ArchiveError for what is certain, and warns of the rest. */
function checkWhole(context: ReplayContext, cuts: ShardCuts, lost: readonly LostPart[]): void {
  const [fault] = faultsOf(cuts, lost);
  if (fault !== undefined)
    throw new ArchiveError(
      "NOT_ARCHIVED",
      `this source has no consistent state near that time: ${fault}. Choose an earlier time with --at, or accept that with --allow-partial`,
    );
  warnOfUnchecked(context, cuts);
}

/** A directory has only one snapshot. If no other shard knows a transaction that is committed in it, the shorter history lacks its part. */
function recoveryFaults(
  context: ReplayContext,
  cuts: ShardCuts,
  lost: ReturnType<SlotClaims["giveUpLost"]>,
): readonly string[] {
  warnOfUnchecked(context, cuts);
  const faults = [...faultsOf(cuts, lostParts(cuts))];
  if (lost.inTransit.length > 0)
    faults.push(`slots ${formatSlots(lost.inTransit)} have left one shard, and have not reached the other`);
  // The transactions may have been with a lost shard.
  if (lost.all.length > 0) return faults;
  for (const { shard, uncheckedUntilMs } of cuts.all) {
    const { ended } = shard.transactions;
    const [shorter] = cuts.shorterThan(shard, uncheckedUntilMs);
    const isUnknown = (id: string): boolean =>
      ended.get(id) === true &&
      !isReservation(id) &&
      cuts.all.every(
        (other) =>
          other.shard === shard ||
          cuts.lacks({ kind: "prepare", id, shardId: other.shard.id, latestMs: Infinity }),
      );
    const id = shorter === undefined ? undefined : ended.keys().find(isUnknown);
    if (id !== undefined)
      faults.push(
        `the snapshot of shard ${shard.id} has cross-shard transaction ${id}, which no other shard has received`,
      );
  }
  return faults;
}

function warnOfUnchecked({ warn }: ReplayContext, cuts: ShardCuts): void {
  for (const { shard, uncheckedUntilMs } of cuts.all)
    for (const shorter of cuts.shorterThan(shard, uncheckedUntilMs))
      warn(
        `the history of shard ${shorter.shard.id} ends at ${timeText(shorter.completeBeforeMs)}, and the log of shard ${shard.id} begins at ${timeText(uncheckedUntilMs)}. ` +
          "Unless the first was idle in between, cross-shard transactions of that period lack its part",
      );
}

function faultsOf(cuts: ShardCuts, lost: readonly LostPart[]): readonly string[] {
  const faults = [
    ...cuts.all.flatMap(({ shard }) =>
      cuts
        .overtakenBy(shard)
        .map(
          (source) =>
            `shard ${shard.id} has slots from shard ${source.shard.id}, whose history ends before their migration`,
        ),
    ),
    ...lost
      .filter(({ shardId }) => cuts.isNeeded(shardId))
      .map(({ id, shardId }) => `cross-shard transaction ${id} lacks its part on shard ${shardId}`),
  ];
  const moreCount = faults.length - shownFaultsMax;
  return moreCount > 0 ? [...faults.slice(0, shownFaultsMax), `and ${moreCount} more such parts`] : faults;
}

function emptyState(slots: readonly SlotRange[]): ReplayedState {
  const keyspace = new Keyspace(databaseCount);
  keyspace.shard = Shard.bootstrap(placeholderId, slots);
  return { keyspace, point: chainStart, membership: { index: 0, membership: emptyMembership } };
}

/** The state of one shard. Throws as `Replay`. */
export function* stateAt(context: ReplayContext, history: History, target: Target): Task<ReplayedState> {
  const plan = planOf(history, target);
  if (plan === null) throw notArchived(history, target);
  const replay = yield* Replay.begin(context, history, plan);
  yield* replay.advance(target);
  return replay.state;
}

/** Replays from older snapshots, as long as one shows that its shard may have released a slot later than any claim found so far. */
function* searchEarlier(context: ReplayContext, claims: SlotClaims, parts: readonly Part[]): Task<void> {
  for (let hasSearched = true; hasSearched;) {
    hasSearched = false;
    for (const part of parts) {
      const { history, searchedIndex } = part;
      const earlier = history.catalog.snapshots.findLast(({ last }) => last < searchedIndex);
      if (earlier === undefined || !claims.mayHideRelease(part)) continue;
      const toIndex = Math.min(searchedIndex, history.catalog.chainFrom(earlier).end.last);
      yield* searchReleases(part, yield* Replay.load(context, history, earlier), { ...newestState, toIndex });
      claims.addReleases(part);
      context.discarded();
      hasSearched = true;
    }
  }
}
