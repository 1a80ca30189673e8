// What all time series commands have in common: their facts, their charge in scripts, finding a series, and the permission for keys that
// they do not name.

import type { ByteString } from "../../base/byte-range.ts";
import { timeSeriesLevel } from "../../base/version.ts";
import { indirectDenial } from "../../engine/call-report.ts";
import { type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { plainWith, type Work } from "../../engine/limits/work.ts";
import { selectorsAllowing } from "../../engine/permissions/permission.ts";
import type { KeyUse } from "../../engine/permissions/selector.ts";
import { restrictedClient } from "../../engine/permissions/users.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { TimeSeries } from "../../values/time-series/time-series.ts";
import { holds, type TypedEntry } from "../typed-entry.ts";
import { refuse, seriesErrors } from "./errors.ts";

export type SeriesEntry = TypedEntry<TimeSeries>;

/** The facts that each command declares for itself. */
type SeriesCommand = Pick<Declaration<DataCommand>, "name" | "run" | "summary"> &
  Partial<Declaration<DataCommand>>;

/** Replies differ between the protocols and a charge must not, so the commands draw on the budget for them. */
const work: Work = plainWith({
  perCall: 150,
  perArgument: 50,
  copiedPages: 1 / 2,
  perReplyValue: 0,
  perReplyByte: 0,
  after: (call) => call.context.budget.spentSteps,
});

/** Declares a time series command. Unless it says otherwise, it has one key, and a write adds its own effects. */
export function seriesCommand(facts: SeriesCommand): DataCommand {
  const isWrite = facts.flags?.includes("write");
  return dataCommand({
    group: "timeseries",
    since: "1.0.0",
    level: timeSeriesLevel,
    keys: [isWrite ? "RW update" : "RO access"],
    work,
    ...(isWrite && { effects: "from-handler" }),
    ...facts,
  });
}

/** For a command that changes the series. Throws the error reply if the key has none. */
export function findSeries({ db }: DataContext, key: ByteString): SeriesEntry {
  return checked(db.find(key));
}

/** As `findSeries`, for a read. */
export function readSeries({ db }: DataContext, key: ByteString): TimeSeries {
  return checked(db.read(key)).value;
}

/** Undefined for a missing key, and for one of another type, whose value is not loaded. */
export function seriesIn(entry: KeyEntry | undefined): TimeSeries | undefined {
  return entry?.type === "tsdb-type" ? (entry.value as TimeSeries) : undefined;
}

/** Whether one selector of the caller allows both `call`, a command's name and first argument, and all of `keys`. A denial goes to ACL LOG. */
export function mayUseKeys(
  context: DataContext,
  call: readonly string[],
  keys: readonly string[],
  use: KeyUse,
): boolean {
  const { caller, commands } = context;
  if (keys.length === 0 || caller.isNode === true) return true;
  const user = restrictedClient(context, context.user);
  if (user === null) return true;
  const selectors = selectorsAllowing(user, commands, call, context.dbIndex);
  if (selectors.some((selector) => keys.every((key) => selector.allowsKey(key, use)))) return true;
  const denied = keys.find((key) => selectors[0]?.allowsKey(key, use) !== true)!;
  context.denied(indirectDenial(call[0]!.toLowerCase(), denied));
  return false;
}

function checked(entry: KeyEntry | undefined): SeriesEntry {
  if (entry === undefined) refuse(seriesErrors.noKey);
  return holds(entry, TimeSeries) ? entry : refuse(seriesErrors.wrongType);
}
