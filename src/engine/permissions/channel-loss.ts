// What a change of a user takes from its subscribers, as a text that travels among the messages. A gateway may get it after later grants
// and subscriptions, so it names only the rules that were removed, and those that were left.

import { matchesGlob } from "../../base/glob.ts";
import type { User } from "./user.ts";

/** Null if no channel is lost. `after` is null for a deleted user. */
export function channelLossOf(before: User, after: User | null): string | null {
  const kept = new Set(after?.selectors.flatMap(({ channelRules }) => channelRules));
  const lost = before.selectors.flatMap(({ channelRules }) => channelRules).filter((rule) => !kept.has(rule));
  return lost.length === 0 || kept.has("*") ? null : JSON.stringify([lost, [...kept]]);
}

/** Returns whether a channel or pattern was allowed before that loss, and is not after it. */
export function lostBy(loss: string): (name: string, isPattern: boolean) => boolean {
  const [lost, kept] = JSON.parse(loss) as [string[], string[]];
  return (name, isPattern) => allows(lost, name, isPattern) && !allows(kept, name, isPattern);
}

/** As `Selector.allowsChannel`. */
function allows(rules: readonly string[], name: string, isPattern: boolean): boolean {
  return rules.some((rule) => rule === "*" || (isPattern ? rule === name : matchesGlob(rule, name)));
}
