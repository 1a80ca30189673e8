// The work of commands on lists. Both ends take constant time; a list counts how far a command walks into it.

import { ListValue } from "../../values/list/list-value.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { plainWith } from "../../engine/limits/work.ts";
import { storesValue } from "./strings.ts";

/** Elements are pushed to one end of the list. */
export const pushesElements = plainWith({ ...storesValue, perCall: 50, perArgument: 20, copiedPages: 0 });

/** Elements are popped from one end of a list, and may be pushed to another list. */
export const popsElements = plainWith({ perCall: 50, perReplyValue: 20, copiedPages: 0 });

/** The list in `args[1]` is walked up to an index or an element. */
export const walksList = plainWith({ perCall: 50, before: countListVisits });

/** LREM, which moves the rest of a node for each element that it removes. */
export const removesFromList = plainWith({ ...walksList, perCall: 150, perCounted: 15, copiedPages: 0 });

function countListVisits(call: WorkMeter): number {
  const list = call.collectionAt(1);
  if (list instanceof ListValue) call.countVisits(list);
  return 0;
}
