// The part of `vlot restore` that reads an archive or a stopped node's directory: `--at`, `--to-index`, `--before`, and what it tells the operator.

import { ArchiveError } from "../../archive/archive-error.ts";
import { promiseOf } from "../../archive/task-promises.ts";
import { usageError } from "../../config/config-error.ts";
import type { ReplayedState } from "../stored-state.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { numberFlag } from "../flags.ts";
import { megabytes, type Progress } from "../progress.ts";
import { counted, printable } from "../terminal.ts";
import { type CutEnd, cutOf, stateAt } from "./cut.ts";
import { DirectoryHistory } from "./directory-history.ts";
import type { History } from "./history.ts";
import { parseMoment } from "./moment.ts";
import type { LostPart } from "./open-transactions.ts";
import { type ReplayContext, writeFile } from "./replay.ts";
import { replayContext } from "./replay-context.ts";
import {
  newestState,
  planOf,
  plansOf,
  positionText,
  type RestorePlan,
  type Target,
  timeText,
} from "./restore-plan.ts";
import type { CutMode } from "./shard-cuts.ts";

export const targetFlags = ["at", "to-index", "before", "allow-partial"] as const;

/** From `targetFlags`; prints how a time was understood. Throws ConfigError. */
export function targetOf(flags: ReadonlyMap<string, string>): Target {
  const before = flags.get("before");
  const at = flags.get("at") ?? before;
  const toIndex = flags.get("to-index");
  if (["at", "to-index", "before"].filter((name) => flags.has(name)).length > 1)
    throw usageError("give only one of --at, --to-index and --before");
  if (before !== undefined && /^\d+$/.test(before))
    return { ...newestState, toIndex: numberFlag("before", before, 2, Number.MAX_SAFE_INTEGER) - 1 };
  if (toIndex !== undefined)
    return { ...newestState, toIndex: numberFlag("to-index", toIndex, 1, Number.MAX_SAFE_INTEGER) };
  if (at === undefined) return newestState;
  const nowMs = systemClock.wallMs();
  const flag = before === undefined ? "at" : "before";
  const { atMs, echo, isRelative } = parseMoment(flag, at, nowMs);
  if (isRelative && flags.has("shard"))
    throw usageError(
      `with --shard, each run needs the same time: give --${flag} ${timeText(atMs)}`,
      "BAD_VALUE",
    );
  if (echo !== null) console.log(`${echo}.`);
  if (atMs > nowMs + clockErrorMsMax)
    throw usageError(
      `--${flag} ${timeText(atMs)} is in the future; it is now ${timeText(nowMs)}`,
      "BAD_VALUE",
    );
  return { ...newestState, atMs: before === undefined ? atMs : atMs - 1 };
}

const clockErrorMsMax = 60_000;

export interface PointInTimeOptions {
  readonly histories: readonly History[];
  readonly target: Target;
  /** One shard is meant by itself, even if it is one of several. */
  readonly isOneShard: boolean;
  readonly mode: CutMode;
  /** Other runs restore the other slots, and must get the same state. */
  readonly isShare: boolean;
  readonly scratch: string;
  readonly progress: Progress;
}

/** One restore. Methods throw ArchiveError, CommandFailure, and the errors of the store or the disk. */
export class PointInTime {
  readonly #options: PointInTimeOptions;
  readonly #plans: ReadonlyMap<History, RestorePlan>;
  readonly #context: ReplayContext;
  /** After `read`; null unless the histories of several shards were compared. */
  lostParts: readonly LostPart[] | null = null;

  /** Prints the plan. */
  constructor(options: PointInTimeOptions) {
    const { histories, target, scratch, progress } = options;
    if (target.toIndex !== Infinity && histories.length > 1) {
      const ids = histories.map(({ shardId }) => shardId).join(", ");
      const text = `each shard has its own log indexes: use --at or --before with a time, or choose one shard with --from-shard: ${ids}`;
      throw usageError(text);
    }
    this.#options = options;
    this.#plans = plansOf(histories, target);
    let totalBytes = 0;
    for (const [history, plan] of this.#plans) {
      const [start] = plan.starts;
      const logBytes = plan.logs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      const snapshot =
        start.last === 0
          ? "no snapshot"
          : `the snapshot of ${positionText(start)}, ${megabytes(start.sizeBytes)}`;
      const unit = history instanceof DirectoryHistory ? "log segment" : "log object";
      console.log(
        `Shard ${history.shardId}: ${snapshot}, and ${counted(plan.logs.length, unit, `${unit}s`)}, ${megabytes(logBytes)}.`,
      );
      totalBytes += (history instanceof DirectoryHistory ? 1 : 2) * start.sizeBytes + logBytes;
    }
    this.#context = replayContext(scratch, progress, totalBytes);
  }

  /** The state in memory where one shard has it all, and else as snapshot files. */
  async read(): Promise<ReplayedState | readonly string[]> {
    const result = await this.#replay();
    if (this.#options.isShare) await this.#checkUnchanged();
    return result;
  }

  async #replay(): Promise<ReplayedState | readonly string[]> {
    const { histories, target, isOneShard, mode } = this.#options;
    const [history] = histories;
    if (history !== undefined && histories.length === 1) {
      const state = await promiseOf(stateAt(this.#context, history, target));
      const runs = state.keyspace.shard?.table.runs() ?? [];
      if (isOneShard || runs.every(({ owner }) => owner === "" || owner === state.keyspace.shard?.id)) {
        const { point } = state;
        this.#report(history, {
          point,
          available: { last: point.index, stampMs: point.stampMs },
          stop: null,
        });
        return state;
      }
    }
    const { files, ends, lostParts } = await promiseOf(cutOf(this.#context, histories, target, mode));
    this.lostParts = lostParts;
    for (const [each, end] of ends) this.#report(each, end);
    if (ends.values().some(({ point, available }) => available.last > point.index))
      console.log(
        "This is the newest state in which every cross-shard transaction is whole. --allow-partial also restores the entries that were left out.",
      );
    this.#reportEnds(ends);
    return files;
  }

  /** Writes that no transaction connects are kept on each shard, whatever the others lack. */
  #reportEnds(ends: ReadonlyMap<History, CutEnd>): void {
    const endsMs = [...ends].map(([history, { point, available }]) =>
      this.#plans.get(history)?.end === null && available.last === point.index ? Infinity : point.stampMs,
    );
    const firstMs = Math.min(...endsMs);
    // At a time that all shards reach, they all end at that moment.
    if (
      this.#options.mode === "whole" &&
      firstMs < this.#options.target.atMs &&
      endsMs.some((endMs) => endMs > firstMs)
    )
      console.log(
        `The shards end at different times, the first at ${timeText(firstMs)}. Unless that shard was idle, its later writes are lost while those of the others are restored. ` +
          "--at with that time gives one moment on all shards.",
      );
  }

  /** Throws ArchiveError if a history that ended within the target has grown. */
  async #checkUnchanged(): Promise<void> {
    for (const [history, { end }] of this.#plans) {
      if (end === null) continue;
      await promiseOf(history.relist());
      if ((planOf(history, this.#options.target)?.end?.last ?? Infinity) > end.last)
        throw new ArchiveError(
          "NOT_ARCHIVED",
          `${history.where} is still being written, so each run with --shard would get another state. Give all runs the same earlier time with --at`,
        );
    }
  }

  /** The state as snapshot files. */
  async files(): Promise<readonly string[]> {
    const result = await this.read();
    return "keyspace" in result ? [writeFile(this.#context, result, 0)] : result;
  }

  #report(history: History, end: CutEnd): void {
    const { index, stampMs } = end.point;
    const { progress, target } = this.#options;
    const plan = this.#plans.get(history);
    progress.clear();
    console.log(`Shard ${history.shardId}: replayed up to ${positionText({ last: index, stampMs })}.`);
    const leftOut = leftOutText(end);
    if (leftOut !== null) console.log(printable(`  ${leftOut}`));
    if (plan?.isCutShort === true)
      this.#context.warn(`shard ${history.shardId} had later writes, which were never archived`);
    else if (leftOut === null && target.atMs !== Infinity && plan?.end !== null)
      console.log(
        "  That is the last entry in this source. Either the shard had no later writes, or the source lacks them.",
      );
    if (history instanceof DirectoryHistory && index > history.committedIndex)
      console.log(
        `  The node does not know whether the entries after ${history.committedIndex} were committed, so a write that failed may be included.`,
      );
  }
}

/** Null if the cut has all of the shard's entries. */
export function leftOutText({ point, available, stop }: CutEnd): string | null {
  if (available.last <= point.index) return null;
  return `Left out: ${rangeText(point.index + 1, available.last)}, up to ${timeText(available.stampMs)}. ${reasonText(stop)}.`;
}

/** Why a shard's later entries are left out. */
function reasonText(stop: CutEnd["stop"]): string {
  if (stop === null) return "Only a snapshot has them, so what they need of other shards cannot be checked";
  const { kind, id, shardId } = stop.dependency;
  const subject = kind === "fence" ? "a slot migration from" : `cross-shard transaction ${id} with`;
  return `The first, at ${timeText(stop.stampMs)}, belongs to ${subject} shard ${shardId}, whose restored history ends before that`;
}

function rangeText(first: number, last: number): string {
  return first === last ? `entry ${first}` : `entries ${first} to ${last}`;
}
