// Sends episodes to a released build and to the current one, and explains each difference by the list of changed results.

import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { shown } from "../differential/comparison/comparison.ts";
import { explanationOf } from "../differential/comparison/expected-differences.ts";
import type { Target } from "../differential/targets/target.ts";
import type { ChangedResult } from "./changed-results.ts";
import type { Episode } from "./episodes.ts";
import { isError, valueOf } from "./replies.ts";

const commands = new CommandTable(allCommands);
const reset = [["SELECT", "0"], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]];

/** Their replies depend on the time or on chance, also with one build. They are compared as with Redis. */
const varying = new Set(
  "ttl pttl expiretime pexpiretime httl hpttl hexpiretime hpexpiretime spop srandmember zrandmember hrandfield randomkey xpending xinfo|consumers xinfo|stream object|idletime".split(
    " ",
  ),
);

export interface Comparison {
  readonly released: Target;
  readonly current: Target;
  /** Those since the release. */
  readonly changes: readonly ChangedResult[];
}

export interface Outcome {
  /** A text for each difference that is not in the list. */
  readonly unexplained: string[];
  readonly seen: Set<ChangedResult>;
  /** Compared calls that the release has answered without an error. */
  workedCount: number;
}

export async function compare(
  comparison: Comparison,
  episodes: readonly Episode[],
  protocol: "2" | "3",
): Promise<Outcome> {
  const { changes, current, released } = comparison;
  const outcome: Outcome = { unexplained: [], seen: new Set(), workedCount: 0 };
  const start = [["HELLO", protocol], ...reset];
  for (const { calls: all, title } of episodes) {
    const calls = [...all];
    let replies = null;
    for (let at = 0; at < calls.length; at++) {
      replies ??= await Promise.all(
        [released, current].map((target) => target.exchange([...start, ...calls])),
      );
      const [old, fresh] = replies.map((each) => each[start.length + at]);
      const args = calls[at];
      const { fullName: name, isWrite } = commands.lookup(args);
      if (!isError(old)) outcome.workedCount++;
      if (old === fresh) continue;
      if (varying.has(name) && explanationOf(name, { ours: fresh, theirs: old }, args) !== null) continue;
      const [before, now] = [old, fresh].map((reply) => withoutMeasurements(name, valueOf(args, reply)));
      const needed = explanation(changes, { name, args, earlier: calls.slice(0, at) }, before, now);
      for (const change of needed ?? []) outcome.seen.add(change);
      if (needed === null)
        outcome.unexplained.push(`${title}, RESP${protocol}: ${shown(args)}\n${differenceOf(before, now)}`);
      if (isWrite !== true || (isError(old) && isError(fresh))) continue;
      // The data may differ now, so the episode runs again without this write.
      calls.splice(at--, 1);
      replies = null;
    }
  }
  return outcome;
}

/** The changes without which the replies would differ; null if they differ with all. */
function explanation(changes, call, before, now) {
  const applicable = changes.filter((change) => change.commands.test(call.name));
  const areEqualWith = (some) => {
    const [one, other] = [before, now].map((value) =>
      some.reduce(
        (rest, { without }) => (without === undefined || isError(rest) ? rest : without(rest, call)),
        value,
      ),
    );
    return Bun.deepEquals(one, other) || some.some(({ accepts }) => accepts?.(one, other, call) === true);
  };
  if (!areEqualWith(applicable)) return null;
  return applicable.reduce((needed, change) => {
    const others = needed.filter((each) => each !== change);
    return areEqualWith(others) ? others : needed;
  }, applicable);
}

/** Times, sizes and counts of uses must still be there, with any value. */
function withoutMeasurements(name, value) {
  if (name !== "ft.info" || isError(value)) return value;
  const isMeasured = /_mb$|_time$|^bytes_per|^max_doc_id$|_uses$|_backlog$|^(cursor|dialect)_stats$/;
  return Object.fromEntries(
    Object.entries(value).map(([field, each]) => [field, isMeasured.test(field) ? "" : each]),
  );
}

/** From shortly before the first difference. */
function differenceOf(before, now) {
  const [one, other] = [before, now].map((value) => JSON.stringify(value));
  const from = Math.max(0, [...one].findIndex((char, at) => char !== other[at]) - 100);
  return `  released: ${one.slice(from, from + 3000)}\n  current:  ${other.slice(from, from + 3000)}`;
}
