// Charges the reply of a command that pops from a list.

import type { DataContext } from "../../engine/context.ts";
import { chargeElements, mustChargeRemoved } from "../../engine/limits/reply-charge.ts";
import type { ListValue } from "../../values/list/list-value.ts";
import type { ListEnd } from "./ends.ts";

/** To be called before up to `wanted` elements are popped. Throws BudgetError. */
export function chargePop(context: DataContext, list: ListValue, end: ListEnd, wanted: number): void {
  if (!mustChargeRemoved(context, list)) return;
  const count = Math.min(wanted, list.size);
  chargeElements(context, (output) => list.writeTo(output, end === "left" ? 0 : list.size - count, count));
}
