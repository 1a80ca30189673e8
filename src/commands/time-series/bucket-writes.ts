// The rules of one TS.MADD can write as many buckets as the product of its samples and those rules. A bucket is cheap to store, but each also
// gives a notification, an invalidation, an entry in every feed, and an effect. This bounds what is derived from the buckets.
//
// The constants decide the results of log entries: changing one needs a feature level.

import type { DataContext } from "../../engine/context.ts";
import { noBucket } from "../../values/time-series/rule.ts";
import type { Compaction } from "./compaction.ts";

/** Beyond so many buckets, each destination announces its changes once. */
const announcedMax = 20_000;
/** A bucket counts once more for so many bytes in the name of its destination. */
const nameBytesPerBucket = 256;
/** Of one effect until the command ends, beside the name in it. */
const effectBytes = 250;

/** An upper bound of the writes of one command. `add` for each sample, then `limit`, before any change. */
export class BucketWrites {
  #count = 0;
  #nameBytes = 0;

  /** `latest` is the time of the latest sample that the command stores in this source before; null if there is none. */
  add(compactions: readonly Compaction[], time: number, isAppended: boolean, latest: number | null): void {
    for (const { destination, rule } of compactions) {
      if (destination === undefined) continue;
      const openFrom = latest === null ? rule.openFrom : rule.startOf(latest);
      const start = rule.startOf(time);
      if (isAppended ? openFrom === noBucket || start <= openFrom : start === openFrom) continue;
      this.#count++;
      this.#nameBytes += rule.destination.length;
    }
  }

  /** `compactions` are those of all sources. Throws BudgetError. */
  limit({ budget, keyspace }: DataContext, compactions: Iterable<Compaction>): void {
    const { feeds, replicationStream, rules } = keyspace;
    if (!rules.boundsBucketWrites || this.#count + this.#nameBytes / nameBytesPerBucket <= announcedMax)
      return;
    // Not `effects.isOn`: a tool that replays the log may have other consumers.
    if (replicationStream !== null || feeds.all.some(({ hasValues }) => hasValues))
      budget.reserve(this.#count * effectBytes + this.#nameBytes);
    for (const compaction of compactions) compaction.announced = new Set();
  }
}
