// The series that a query by label reads, one after the other. A query that runs in slices sees them as they were when it began.

import { recordGarbage } from "../../base/command-garbage.ts";
import type { Sliced } from "../../base/slices.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Database } from "../../keyspace/database.ts";
import { holdForks } from "../../keyspace/snapshots/fork-holders.ts";
import { forkLosses } from "../../keyspace/snapshots/fork-losses.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import type { TimeSeries } from "../../values/time-series/time-series.ts";
import { requireUnlessSmall } from "../../values/working-memory.ts";
import { seriesIn } from "./definition.ts";
import { refuse } from "./errors.ts";
import { type ReadSeries, seriesToRead } from "./range-query.ts";

export interface QueriedSeries {
  /** Each has a series. */
  readonly keys: readonly string[];
  readonly includesOpenBucket: boolean;
  /** The series is valid until the result has ended. */
  visit(key: string, read: ReadSeries): Sliced;
}

/** In the set of unread keys while that grows, and in the list of open buckets. */
const bytesPerKey = 120;
const garbageBytesPerKey = 200;

/** It uses `context` only before its first pause. Series that it has loaded may leave for the tier again at once. Throws the error reply. */
export function* visitSeries(context: DataContext, queried: QueriedSeries): Sliced {
  const { continuation, db, keyspace } = context;
  if (continuation !== null) return yield* visitInFork(context, queried);
  for (const key of queried.keys) {
    yield* queried.visit(
      key,
      seriesToRead(context, key, seriesIn(db.read(key))!, queried.includesOpenBucket),
    );
    keyspace.tier?.makeRoom();
  }
}

function* visitInFork(context: DataContext, { includesOpenBucket, keys, visit }: QueriedSeries): Sliced {
  const { budget, db, keyspace } = context;
  requireUnlessSmall(budget, keys.length * bytesPerKey);
  const openBuckets = keys.map((key) => {
    recordGarbage(garbageBytesPerKey);
    const entry = db.read(key);
    if (!includesOpenBucket) return null;
    const open = seriesToRead(context, key, seriesIn(entry)!, true).openBucket();
    keyspace.tier?.makeRoom();
    return open;
  });
  const unread = new Set(keys);
  const fork = db.fork();
  fork.isWanted = ({ key }) => unread.has(key);
  let series: TimeSeries | null = null;
  let hasGivenWay = false;
  const release = (): void => {
    if (series !== null && fork.isReadable) freeValue(series);
    fork.release();
  };
  const endHold = holdForks(keyspace, {
    giveWay() {
      hasGivenWay = true;
      release();
    },
  });
  try {
    for (const [at, key] of keys.entries()) {
      loadIfCold(db, key);
      series = (fork.get(key) as TimeSeries).fork();
      unread.delete(key);
      for (const _ of visit(key, { series, openBucket: () => openBuckets[at]! })) {
        yield;
        if (!fork.isReadable) refuse(forkLosses.snapshot);
        if (hasGivenWay) refuse(forkLosses.memory);
      }
      freeValue(series);
      keyspace.tier?.makeRoom();
    }
  } finally {
    endHold();
    release();
  }
}

/** A fork would make a copy of a cold series, with all its pages. */
function loadIfCold(db: Database, key: string): void {
  const found = db.tieredValueOf(key);
  if (found !== null && "stored" in found) db.loadValue(key);
}
