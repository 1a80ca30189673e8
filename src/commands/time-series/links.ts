// Which rules are in force. Deleting or replacing a key changes no other, so a series may name a source or a destination that no longer names it.

import { lookup } from "../../base/step-costs.ts";
import type { DataContext } from "../../engine/context.ts";
import { reachLink, requireLink } from "../../engine/slots/linked-keys.ts";
import type { Rule } from "../../values/time-series/rule.ts";
import type { TimeSeries } from "../../values/time-series/time-series.ts";
import { isDestinationOf } from "./compaction.ts";
import { seriesIn } from "./definition.ts";

/** The rules of the series of `key`. One whose destination is on another shard counts as in force. */
export function rulesInForce(context: DataContext, key: string, { rules }: TimeSeries): readonly Rule[] {
  context.budget.spend(4 * lookup * rules.length);
  return rules.filter((rule) => {
    const entry = reachLink(context, key, rule.destination);
    return entry === null || isDestinationOf(key, seriesIn(entry));
  });
}

/** The rule that writes the series of `key`. Throws the error reply if its source is on another shard. */
export function sourceRuleOf(context: DataContext, key: string, series: TimeSeries): Rule | undefined {
  const { source } = series;
  if (source === null || series.rules.length > 0) return undefined;
  const rules = seriesIn(requireLink(context, key, source))?.rules ?? [];
  context.budget.spend(rules.length);
  return rules.find((rule) => rule.destination === key);
}

/** The source that TS.INFO shows. */
export function sourceInForce(context: DataContext, key: string, series: TimeSeries): string | null {
  const { source } = series;
  if (source === null || reachLink(context, key, source) === null) return source;
  return sourceRuleOf(context, key, series) === undefined ? null : source;
}
