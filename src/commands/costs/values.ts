// The work of commands on whole values and databases, whatever the type. Deleting takes constant time.

import { databaseCount } from "../../keyspace/database-count.ts";
import { globCost, globSteps } from "./glob.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { plainWith } from "../../engine/limits/work.ts";
import { copiedByte, scannedByte } from "../../base/step-costs.ts";
import { collectionTypes } from "../../values/table.ts";

const stepsPerEmptyDatabase = 1500;
/** A compressed byte stands for so many at most. */
const expansionMax = 88;

/** A key is created or removed, or its expiry time changed. */
export const changesKeys = plainWith({ perCall: 60, perArgument: 15, copiedPages: 0 });

/** RENAME and MOVE, which take constant time unless the value's type says otherwise. */
export const renamesKey = plainWith({
  ...changesKeys,
  before(call) {
    const type = call.db.peek(call.args[1]!, true)?.type ?? "string";
    return type === "string" ? 0 : (collectionTypes[type].costs.rename?.(call.collectionAt(1)!) ?? 0);
  },
});

/** FLUSHDB and FLUSHALL, which set up empty databases. */
export const emptiesDatabase = plainWith({ perCall: stepsPerEmptyDatabase });
export const emptiesDatabases = plainWith({ perCall: databaseCount * stepsPerEmptyDatabase });

/** PUBLISH: about what one subscriber costs, and the patterns of all nodes, of which there are none below feature level 10. */
export const publishesMessage = plainWith({
  perCall: 100,
  perArgumentByte: 2 * copiedByte,
  before({ args: [, channel = ""], context }) {
    let steps = 0;
    for (const pattern of context.keyspace.subscribers.names("pattern"))
      steps += globSteps(globCost(pattern), channel.length);
    if (context.keyspace.shard === null) return steps;
    for (const pattern of context.keyspace.remoteSubscribers.patterns())
      steps += globSteps(globCost(pattern), channel.length);
    return steps;
  },
  multiplies: true,
});

/** COPY, which copies blocks of bytes. */
export const copiesValue = plainWith({
  perCall: 300,
  after(call, { lastInteger }) {
    if (lastInteger !== 1) return 0;
    const value = call.collectionAt(1);
    if (value === undefined) return call.lengthAt(1) * copiedByte;
    return value.dataBytes * copiedByte + (collectionTypes[value.type].costs.copyObjects?.(value) ?? 0);
  },
});

/** DUMP, which writes elements one by one, and a checksum of all bytes. */
export const dumpsValue = plainWith({
  perCall: 1000,
  perReplyByte: scannedByte,
  before(call) {
    const value = call.collectionAt(1);
    return value === undefined ? 0 : collectionTypes[value.type].costs.dump(value);
  },
});

/** RESTORE. */
export const restoresValue = plainWith({
  perCall: 500,
  before(call) {
    call.saved = call.db.peek(call.args[1]!)?.version ?? 0;
    return 0;
  },
  after: restoredSteps,
});

function restoredSteps(call: WorkMeter): number {
  const { args, db, saved: versionBefore } = call;
  const version = db.peek(args[1]!)?.version ?? 0;
  if (version === 0 || version === versionBefore) {
    // The payload was refused or had expired, perhaps after all of it was read; unless the key already existed.
    const isBusy = versionBefore !== 0 && !args.some((arg, at) => at > 3 && arg.toLowerCase() === "replace");
    return isBusy ? 0 : args[3]!.length * expansionMax * scannedByte;
  }
  const value = call.collectionAt(1);
  if (value === undefined) return call.lengthAt(1) * scannedByte;
  return collectionTypes[value.type].costs.restore(value);
}
