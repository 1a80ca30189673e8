// The incoming and outgoing slot migrations of this shard, as clients are shown them. One request is one job, which is split into several
// migrations if there are many keys. The id of each is the job's id followed by its number and their count, so that either shard can tell
// when the last one is done.

import type { IncomingMigration } from "../migration.ts";
import { parseProgress } from "../progress.ts";
import type { Shard } from "../shard.ts";
import type { SlotRange } from "../slots.ts";

/** The progress of a migration; until it is done, its two shards see different phases. */
type MigrationPhase =
  "sending" | "fenced" | "sending-given-up" | "receiving" | "following" | "receiving-given-up" | "done";

/** `waiting`: the job's next migration has yet to begin, as far as this shard knows. */
export type JobPhase = MigrationPhase | "waiting";

interface MigrationView {
  readonly id: string;
  readonly source: string;
  readonly target: string;
  readonly slots: readonly SlotRange[];
  readonly begunMs: number;
  readonly changedMs: number;
  /** For how long commands on the slots were held, at most; 0 until that is known. */
  readonly pausedMs: number;
  readonly phase: MigrationPhase;
}

export interface JobView extends Omit<MigrationView, "phase"> {
  readonly phase: JobPhase;
  /** The ids of all migrations of the job. */
  readonly migrationIds: readonly string[];
  readonly doneCount: number;
}

/** How long the target waits for the next migration of a job. After that, the source is down, or has cancelled the job without notice. */
const awaitedMs = 60_000;

/** The jobs at `nowMs`, newest first. */
export function jobsOf(shard: Shard, nowMs: number): readonly JobView[] {
  const byId = Map.groupBy(migrationsOf(shard), ({ id }) => parseMigrationId(id).job);
  const jobs = [...byId].flatMap(([id, migrations]) => {
    const [first] = migrations;
    return first === undefined
      ? []
      : [jobView(id, first, { migrations, rest: restOf(shard, migrations, nowMs) })];
  });
  return jobs.sort((one, other) => other.begunMs - one.begunMs);
}

/**
 * The phase of a job whose known migrations are all done. The source began them all together. The target learns of them one by one, and has
 * forgotten those that ended long ago or before a node started; so an old last migration also stands for those after it.
 */
function restOf({ id, pastSinceMs }: Shard, migrations: readonly MigrationView[], nowMs: number): JobPhase {
  const numberOf = (migration: MigrationView): number => parseMigrationId(migration.id).number;
  const last = migrations.reduce((one, other) => (numberOf(other) > numberOf(one) ? other : one));
  if (last.source === id || numberOf(last) === parseMigrationId(last.id).count || last.begunMs <= pastSinceMs)
    return "done";
  return nowMs - last.changedMs > awaitedMs ? "receiving-given-up" : "waiting";
}

function jobView(
  id: string,
  first: MigrationView,
  { migrations, rest }: { readonly migrations: readonly MigrationView[]; readonly rest: JobPhase },
): JobView {
  const { count } = parseMigrationId(first.id);
  const phase = phaseOf(migrations) ?? rest;
  return {
    id,
    source: first.source,
    target: first.target,
    slots: migrations.length === 1 ? first.slots : slotsTogether(migrations),
    begunMs: Math.min(...migrations.map(({ begunMs }) => begunMs)),
    changedMs: Math.max(...migrations.map(({ changedMs }) => changedMs)),
    pausedMs: Math.max(...migrations.map(({ pausedMs }) => pausedMs)),
    phase,
    migrationIds: migrationIdsOf(id, count),
    doneCount: phase === "done" ? count : migrations.filter((migration) => migration.phase === "done").length,
  };
}

/** Works on ranges, not on slots, because waiting clients poll often. */
function slotsTogether(migrations: readonly MigrationView[]): readonly SlotRange[] {
  const together: SlotRange[] = [];
  const ranges = migrations.flatMap(({ slots }) => slots).sort((one, other) => one.first - other.first);
  for (const { first, last } of ranges) {
    const before = together.at(-1);
    if (before === undefined || first > before.last + 1) together.push({ first, last });
    else together.splice(-1, 1, { first: before.first, last: Math.max(before.last, last) });
  }
  return together;
}

/** Null when all are done. */
function phaseOf(migrations: readonly MigrationView[]): MigrationPhase | null {
  const open = migrations.filter(({ phase }) => phase !== "done");
  return (open.find(({ phase }) => isCancelled(phase)) ?? open[0])?.phase ?? null;
}

function isCancelled(phase: JobPhase): boolean {
  return phase === "sending-given-up" || phase === "receiving-given-up";
}

/** The job is done or cancelled. */
export function isOver({ phase }: JobView): boolean {
  return phase === "done" || isCancelled(phase);
}

/** The ids for the migrations of a job; a single migration has the job's id. */
export function migrationIdsOf(job: string, count: number): readonly string[] {
  return count === 1 ? [job] : Array.from({ length: count }, (_, at) => `${job}:${at + 1}/${count}`);
}

function parseMigrationId(migrationId: string): {
  readonly job: string;
  readonly number: number;
  readonly count: number;
} {
  const [, job = migrationId, number = "1", count = "1"] = /^(.+):(\d+)\/(\d+)$/.exec(migrationId) ?? [];
  return { job, number: Number(number), count: Number(count) };
}

const outgoingPhases = {
  copying: "sending",
  fenced: "fenced",
  released: "done",
  cancelled: "sending-given-up",
} as const;

/** Running migrations first, then finished ones, newest first. */
function migrationsOf({ id, outgoingMigrations, incomingMigrations, past }: Shard): readonly MigrationView[] {
  const shown: MigrationView[] = [];
  for (const migration of outgoingMigrations.values())
    shown.push(viewOf({ ...migration, source: id }, outgoingPhases[migration.stage]));
  for (const migration of incomingMigrations.values())
    shown.push(viewOf({ ...migration, target: id }, incomingPhase(migration)));
  for (const migration of past.toReversed()) {
    const givenUp = migration.source === id ? "sending-given-up" : "receiving-given-up";
    shown.push(viewOf(migration, migration.isDone ? "done" : givenUp));
  }
  return shown;
}

function incomingPhase({ stage, progress }: IncomingMigration): MigrationPhase {
  if (stage === "accepted") return "done";
  if (stage === "refused") return "receiving-given-up";
  return parseProgress(progress)?.kind === "tail" ? "following" : "receiving";
}

function viewOf(
  { pausedMs = 0, ...migration }: Omit<MigrationView, "phase" | "pausedMs"> & { readonly pausedMs?: number },
  phase: MigrationPhase,
): MigrationView {
  const { id, source, target, slots, begunMs, changedMs } = migration;
  return { id, source, target, slots, begunMs, changedMs, pausedMs, phase };
}
