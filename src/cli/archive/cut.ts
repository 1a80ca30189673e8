// The state of all shards at one time, as snapshot files from which `slotSources` takes each slot exactly once.
//
// Each shard is replayed to the time by its own clock. A slot that was migrating may then have two owners, of which the higher epoch
// counts, or none: the source has released it, while the target's history, whose clock or archive is behind, has not accepted it yet. Its
// keys are then taken from the source's last state before the release. The slot was fenced by then, so those are the keys that the target gets.

import type { Task } from "../../archive/task.ts";
import { databaseCount, Keyspace } from "../../keyspace/keyspace.ts";
import { type ReplayedState, writeState } from "../../node/snapshots/snapshot-maker.ts";
import { emptyMembership } from "../../raft/types.ts";
import { Shard } from "../../shard-state/shard.ts";
import type { SlotRange } from "../../shard-state/slots.ts";
import { type ChainPoint, chainStart } from "../../storage/log/record.ts";
import type { History } from "./history.ts";
import { Replay, type ReplayContext } from "./replay.ts";
import { newestState, notArchived, planOf, type Target } from "./restore-plan.ts";
import { type Part, SlotClaims } from "./slot-claims.ts";

/** For the scratch files, which belong to no node. */
const placeholderId = "0".repeat(32);

export interface Cut {
  /** In `context.scratch`. Of two that have a slot at the same epoch, the first counts. */
  readonly files: readonly string[];
  /** The last entry of each shard that is in the cut. */
  readonly points: ReadonlyMap<History, ChainPoint>;
}

/** Shards whose history begins after the target are left out. Throws as `Replay`, also if a slot is in none of the others. */
export function* cutOf(context: ReplayContext, histories: readonly History[], target: Target): Task<Cut> {
  const claims = new SlotClaims();
  const files: string[] = [];
  const parts: Part[] = [];
  function* addShard(history: History): Task<void> {
    const plan = planOf(history, target);
    if (plan === null) return;
    const replay = yield* Replay.begin(context, history, plan);
    parts.push(yield* claims.advanceToCut(history, replay, target));
    files.push(writeFile(context, replay.state, files.length));
  }
  for (const history of histories) {
    yield* addShard(history);
    context.discarded();
  }
  if (parts.length === 0) throw notArchived(histories[0]!, target);
  yield* searchEarlier(context, claims, parts);
  for (const warning of claims.check(histories, parts, target)) context.warn(warning);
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
  const untaken = claims.untaken(parts);
  if (untaken.length > 0) files.push(writeFile(context, emptyState(untaken), files.length));
  return { files, points: new Map(parts.map(({ history, point }) => [history, point])) };
}

function emptyState(slots: readonly SlotRange[]): ReplayedState {
  const keyspace = new Keyspace(databaseCount);
  keyspace.shard = Shard.founder(placeholderId, slots);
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
      yield* claims.search(part, yield* Replay.load(context, history, earlier), { ...newestState, toIndex });
      context.discarded();
      hasSearched = true;
    }
  }
}

/** Writes a state as a file of the scratch folder, which has `count` of them so far, and returns its path. */
export function writeFile({ disk, scratch }: ReplayContext, state: ReplayedState, count: number): string {
  const path = `${scratch}/${count + 1}.vlot`;
  const steps = writeState(disk, { path, owner: { clusterId: placeholderId, nodeId: 1 } }, state);
  while (steps.next().done !== true);
  return path;
}
