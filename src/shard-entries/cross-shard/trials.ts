// The trial of a part at its PREPARE. A trial for the limits runs at the shard's own time, and the real run at the transaction's, which may be
// later. So it holds only until one of the part's keys expires.

import type { DataContext } from "../../engine/context.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Shard } from "../../shard-state/shard.ts";
import type { Prepare } from "./messages.ts";
import { canBeRolledBack, type PartResult, storedPartOf, tryPart } from "./stored-parts.ts";
import { lastFieldExpiryOf } from "./stubs.ts";

/** The result of a part's trial. */
export interface PartTrial extends PartResult {
  /** The transaction must be prepared again if its time is this or later; 0 for never. */
  readonly expiryMs: number;
}

/** For a part that is not prepared, or needs no trial. */
export const notTried: PartTrial = { replies: [], failure: null, expiryMs: 0 };

/**
 * If a key expires so soon, the part is also tried without it. Otherwise a key that always has a short TTL would have the transaction
 * prepared again and again. Changing it needs a feature level.
 */
const soonMs = 2000;

/** As `tryPart`, if the coordinator has asked for that, or a limit might stop the part when the transaction is decided already. */
export function trialOf(context: DataContext, shard: Shard, prepare: Prepare): PartTrial {
  const { keyspace, room } = context;
  const { calls, home, id, isPipeline, trialAtMs = 0 } = prepare;
  const runsWhenDecided = home !== shard.id && !isPipeline && calls.length > 0;
  const isForLimits = runsWhenDecided && context.attempts.needsLimits && canBeRolledBack(context, calls);
  if (trialAtMs === 0 && !isForLimits) return notTried;
  const part = storedPartOf(id, shard.transactions.prepared.get(id)!, keyspace.level);
  const result = tryPart(context, part, trialAtMs || keyspace.clockMs, trialAtMs !== 0);
  if (result.failure !== null) return { ...result, expiryMs: 0 };
  const [firstMs = 0, secondMs = 0] = trialAtMs === 0 ? expiryTimesOf(keyspace, prepare) : [];
  const isSoon = firstMs !== 0 && firstMs <= keyspace.clockMs + soonMs;
  const holdsLonger = isSoon && tryPart(context, part, firstMs, false).failure === null;
  shard.transactions.reserveMemory(id, room.peakBytes);
  return { ...result, expiryMs: holdsLonger ? secondMs : firstMs };
}

/** The different times at which the part's keys will be gone, in ascending order. */
function expiryTimesOf(keyspace: Keyspace, { keys }: Prepare): readonly number[] {
  const times = new Set<number>();
  for (const named of keys) {
    const entry = keyspace.db(named.dbIndex).peek(named.key, true);
    if (entry === undefined) continue;
    const atMs = Math.min(entry.expireAtMs || Infinity, lastFieldExpiryOf(keyspace, named, entry));
    if (Number.isSafeInteger(atMs) && atMs > keyspace.clockMs) times.add(atMs);
  }
  return [...times].sort((one, other) => one - other);
}
