// Where each shard's history is cut, so that no entry in the cut lacks an entry of another shard that it depends on (dependencies.ts).
//
// The shards are replayed one at a time, the shortest history first, and each is checked against those before it. Usually nothing is
// missing. Otherwise the shards that depend on a missing entry are replayed again, and stop before their first such entry, which may
// cut further shards. An idle shard cuts nothing, because no entry depends on a later one of it.
//
// A snapshot does not say with which shards its transactions were. So one that is newer than the end of another history is passed over
// for an older one, if there is any.

import type { Catalog } from "../../archive/catalog.ts";
import type { ArchivedEntry } from "../../archive/log-objects.ts";
import { folderName, type SnapshotObject } from "../../archive/object-names.ts";
import type { Task } from "../../base/task.ts";
import { Shard } from "../../shard-state/shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { rangesOf } from "../../shard-state/slots.ts";
import type { Decision } from "../../shard-state/transactions.ts";
import { isOvertaken } from "../backup/slot-sources.ts";
import { dependenciesOf, type Dependency, isMet, type ShardState } from "./dependencies.ts";
import type { History } from "./history.ts";
import { Replay, type ReplayContext, writeFile } from "./replay.ts";
import { positionText, type RestorePlan, type Target } from "./restore-plan.ts";
import { newPart, type Part, searchReleases } from "./slot-claims.ts";
import { AbortedParts, refutedDecisions } from "./uncommitted-decisions.ts";

/**
 * What happens to an entry whose dependency is missing.
 * - `whole`: its shard is cut before it.
 * - `recovery`: the same, for what is left on one machine. A shard without a history is lost, and cuts nothing. The logs may end with entries
 *   that a deposed leader never committed, and that another shard contradicts.
 * - `listed`: it is applied, and reported.
 * - `unchecked`: the same, but each shard begins at its newest snapshot, which may hide such entries.
 */
export type CutMode = "whole" | "recovery" | "listed" | "unchecked";

/** One shard at its cut. */
export interface ShardCut extends ShardState {
  readonly part: Part;
  /** The state, in the scratch folder. */
  readonly file: string;
  /** The cut has all of the shard's entries with an earlier time. */
  readonly completeBeforeMs: number;
  /** The time of the snapshot that the replay began with; -Infinity if that cannot contain a transaction. */
  readonly uncheckedUntilMs: number;
  /** The missing dependencies of the applied entries. */
  readonly missing: readonly Dependency[];
  /** The dependency for which the next entry was left out, and that entry's time; null if none was. */
  readonly stop: { readonly dependency: Dependency; readonly stampMs: number } | null;
  /** The decisions that the shard has forgotten, while a participant has not finished at its own cut. */
  readonly forgotten: ReadonlyMap<string, Decision>;
  /** In a recovery: the transactions whose prepared part the shard has dropped. */
  readonly aborted: ReadonlySet<string>;
  /** For each shard, the latest time of an entry that an applied entry depends on. */
  readonly neededMs: ReadonlyMap<ShardId, number>;
}

export interface ShardCutOptions {
  readonly context: ReplayContext;
  readonly plans: ReadonlyMap<History, RestorePlan>;
  readonly target: Target;
  readonly mode: CutMode;
}

/** One search. Tasks throw as `Replay`. */
export class ShardCuts {
  readonly #options: ShardCutOptions;
  /** By the id of the history; undefined until it has been replayed. */
  readonly #cuts = new Map<string, ShardCut | undefined>();
  /** Shards that are lost or have left. The running cluster did without their later entries too. */
  readonly #gone = new Set<string>();
  /** Transactions and migrations that one shard has decided in an entry which, as another shard shows, was never committed. */
  readonly #refuted = new Set<string>();

  constructor(options: ShardCutOptions) {
    this.#options = options;
    for (const { shardId } of options.plans.keys()) this.#cuts.set(shardId, undefined);
  }

  /** In the order of the plans. */
  get all(): readonly ShardCut[] {
    return [...this.#cuts.values()].filter((cut) => cut !== undefined);
  }

  /** Replays each shard as far as its history goes. */
  *replayAll(): Task<void> {
    const { plans } = this.#options;
    const endMs = (history: History): number => plans.get(history)!.end?.stampMs ?? Number.MAX_VALUE;
    yield* this.#settle(
      [...plans.keys()].toSorted((one, other) => endMs(one) - endMs(other)),
      false,
    );
  }

  /** After `replayAll`: cuts the shards back until no applied entry lacks a dependency. */
  *cutBack(): Task<void> {
    const incomplete = this.all.filter(({ missing, shard }) => {
      const refuted = this.#options.mode === "recovery" ? refutedDecisions(shard, this.#others(shard)) : [];
      for (const id of refuted) this.#refuted.add(id);
      return refuted.length > 0 || missing.some(({ shardId }) => this.isNeeded(shardId));
    });
    yield* this.#settle(
      incomplete.map(({ part }) => part.history),
      true,
    );
  }

  /** Whether the cut lacks the entry. A shard that has yet to be replayed is assumed to have it. */
  lacks(dependency: Dependency): boolean {
    const id = folderName(dependency.shardId);
    const cut = this.#cuts.get(id);
    if (cut === undefined) return !this.#cuts.has(id);
    const isAborted = dependency.kind === "commit" && cut.aborted.has(dependency.id);
    return isAborted || this.#refuted.has(dependency.id) || !isMet(dependency, cut);
  }

  /** False for a shard that is lost or has left, and for one that has no history and no slots. */
  isNeeded(shardId: ShardId): boolean {
    const id = folderName(shardId);
    return !this.#gone.has(id) && (this.#options.mode !== "recovery" || this.#cuts.has(id));
  }

  /** The other shards whose cut may lack their part of a transaction in a snapshot of that time. */
  shorterThan(own: Shard, snapshotMs: number): readonly ShardCut[] {
    return this.#others(own).filter(
      ({ shard, completeBeforeMs }) => completeBeforeMs <= snapshotMs && !shard.isNewcomer,
    );
  }

  /** The other shards that still serve, at their cut, a slot that `own` has accepted. */
  overtakenBy(own: Shard): readonly ShardCut[] {
    return this.#others(own).filter(({ shard }) => isOvertaken(shard, own));
  }

  #others(own: Shard): readonly ShardCut[] {
    return this.all.filter(({ shard }) => shard.id !== own.id && this.isNeeded(shard.id));
  }

  *#settle(histories: readonly History[], mayStop: boolean): Task<void> {
    const pending = new Set(histories);
    for (const history of pending) {
      pending.delete(history);
      const before = this.#cuts.get(history.shardId);
      const cut = yield* this.#replay(history, mayStop);
      this.#options.context.discarded();
      this.#cuts.set(history.shardId, cut);
      if (cut.part.point.index === before?.part.point.index) continue;
      for (const other of this.all)
        if (other !== cut && this.#mayNeedMore(other, cut)) pending.add(other.part.history);
    }
    if (!mayStop) this.#recordDrained();
  }

  /** Whether `dependent` has to be checked again, now that `cut` is known. */
  #mayNeedMore(dependent: ShardCut, cut: ShardCut): boolean {
    // Entries that were never committed may be later than a committed one that the log lacks.
    if (this.#options.mode === "recovery" && dependent.neededMs.has(cut.shard.id)) return true;
    if ((dependent.neededMs.get(cut.shard.id) ?? -Infinity) >= cut.completeBeforeMs) return true;
    const { shard, uncheckedUntilMs } = dependent;
    return this.#options.mode !== "unchecked" && this.#doubtsOf(shard, uncheckedUntilMs).includes(cut);
  }

  #doubtsOf(shard: Shard, uncheckedUntilMs: number): readonly ShardCut[] {
    return [...this.shorterThan(shard, uncheckedUntilMs), ...this.overtakenBy(shard)];
  }

  *#replay(history: History, mayStop: boolean): Task<ShardCut> {
    const { context, plans, target } = this.#options;
    const plan = plans.get(history)!;
    const replay = yield* this.#begin(history, plan);
    const uncheckedUntilMs = uncheckedUntilMsOf(replay);
    const found = { missing: [] as Dependency[], stop: null as ShardCut["stop"] };
    const forgotten = new Map<string, Decision>();
    const neededMs = new Map<ShardId, number>();
    const { keyspace } = replay.state;
    const aborts = this.#options.mode === "recovery" ? new AbortedParts(keyspace) : null;
    const admits = (entry: ArchivedEntry): boolean => {
      aborts?.update();
      const dependencies = keyspace.shard === null ? [] : dependenciesOf(entry, keyspace.shard);
      const lacking = dependencies.filter((dependency) => this.lacks(dependency));
      const dependency = lacking.find(({ kind, shardId }) => kind !== "finish" && this.isNeeded(shardId));
      if (mayStop && dependency !== undefined) {
        found.stop = { dependency, stampMs: entry.stampMs };
        return false;
      }
      for (const each of lacking)
        if (each.kind !== "finish") found.missing.push(each);
        else forgotten.set(each.id, keyspace.shard!.transactions.decisions.get(each.id)!);
      for (const { shardId, latestMs } of dependencies)
        neededMs.set(shardId, Math.max(latestMs, neededMs.get(shardId) ?? 0));
      return true;
    };
    const part = newPart(history);
    const { end } = history.catalog.chainFrom(replay.start);
    const isEarlierChain = end.last < plan.starts[0].last;
    yield* searchReleases(part, replay, isEarlierChain ? { ...target, toIndex: end.last } : target, admits);
    const { state } = replay;
    part.point = state.point;
    const shard = this.#shardOf(history, replay);
    const file = writeFile(context, state, [...plans.keys()].indexOf(history));
    const completeBeforeMs =
      found.stop?.stampMs ?? (plan.end === null ? target.atMs + 1 : state.point.stampMs);
    const { clockMs } = keyspace;
    const aborted = aborts?.update() ?? new Set<string>();
    return {
      ...found,
      shard,
      clockMs,
      part,
      file,
      completeBeforeMs,
      uncheckedUntilMs,
      forgotten,
      neededMs,
      aborted,
    };
  }

  /** The newest snapshot whose dependencies are in the cuts so far, or else the oldest. */
  *#begin(history: History, plan: RestorePlan): Task<Replay> {
    const { context } = this.#options;
    for (let { starts } = plan; ; context.discarded()) {
      const result = yield* this.#beginOrGoBack(history, starts, plan);
      if (result instanceof Replay) return result;
      starts = result;
    }
  }

  /** The state in the best of `starts`, or the older snapshots to try instead. */
  *#beginOrGoBack(
    history: History,
    starts: RestorePlan["starts"],
    plan: RestorePlan,
  ): Task<Replay | RestorePlan["starts"]> {
    const { context, mode } = this.#options;
    const replay = yield* Replay.begin(context, history, { ...plan, starts });
    const doubts = this.#doubtsOf(this.#shardOf(history, replay), uncheckedUntilMsOf(replay));
    const [shortest] = doubts.toSorted((one, other) => one.completeBeforeMs - other.completeBeforeMs);
    if (mode === "unchecked" || shortest === undefined) return replay;
    const usable = [...plan.starts, ...(mode === "whole" ? startsBeforeUpload(history.catalog, plan) : [])];
    const older = usable.filter(({ last }) => last < replay.start.last);
    const earlier = older.filter(({ stampMs }) => stampMs < shortest.completeBeforeMs);
    const [best, ...others]: readonly SnapshotObject[] = earlier.length > 0 ? earlier : older.slice(-1);
    if (best === undefined) return replay;
    context.inform(
      `Shard ${history.shardId}: replaying from the snapshot of ${positionText(best)}, to check what it needs of shard ${shortest.part.history.shardId}, whose history ends earlier.`,
    );
    return [best, ...others];
  }

  /** Also records the shards that it knows to be gone. */
  #shardOf(history: History, replay: Replay): Shard {
    const shard = replay.state.keyspace.shard ?? Shard.first(history.shardId);
    for (const id of [...shard.lost.keys(), ...shard.departed]) this.#gone.add(folderName(id));
    return shard;
  }

  /** A shard without a history is not needed if all its slots have gone to shards that have one. */
  #recordDrained(): void {
    const shards = this.all.map(({ shard }) => shard);
    const absent = new Set(this.all.flatMap(({ missing }) => missing.map(({ shardId }) => shardId)));
    for (const id of absent) {
      const isOwner = (slot: number): boolean =>
        shards
          .reduce((newest, shard) =>
            shard.table.epochOf(slot) > newest.table.epochOf(slot) ? shard : newest,
          )
          .table.ownerOf(slot) === id;
      const isTarget = shards.some(({ outgoingMigrations }) =>
        outgoingMigrations.values().some(({ target }) => target === id),
      );
      if (!this.#cuts.has(folderName(id)) && !isTarget && rangesOf(isOwner).length === 0)
        this.#gone.add(folderName(id));
    }
  }
}

function uncheckedUntilMsOf({ state }: Replay): number {
  return (state.keyspace.shard?.transactions.preparedCount ?? 0) > 0 ? state.point.stampMs : -Infinity;
}

/**
 * A snapshot can be uploaded shortly before the log that it covers. If that is the case for the plan's best snapshot, returns the snapshots
 * of the chain that ends with the archived log, newest first. Otherwise returns none.
 */
function startsBeforeUpload(
  catalog: Catalog,
  { starts: [best], end }: RestorePlan,
): readonly SnapshotObject[] {
  const logEnd = catalog.logs.at(-1)?.last ?? 0;
  if (end === null || logEnd >= best.last || catalog.isRecordedGap(logEnd + 1)) return [];
  return catalog.snapshots.filter((snapshot) => catalog.chainFrom(snapshot).end.last === logEnd).toReversed();
}
