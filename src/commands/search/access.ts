// What all search commands have in common: their facts, their errors, and the lookup of an index.

import { recordGarbage } from "../../base/command-garbage.ts";
import { documentsLevel } from "../../base/version.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { indexesOf } from "../../search/indexes.ts";
import { notSupported, SearchError, SearchLimitError } from "../../search/limits.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import { JsonError, JsonLimitError } from "../../values/json/json.ts";
import { type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { plainWith } from "../../engine/limits/work.ts";
import { checkQuery } from "./permissions.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";

/** The facts that each search command declares for itself. */
export type SearchCommand = Pick<Declaration<DataCommand>, "name" | "run" | "since" | "summary"> &
  Partial<Declaration<DataCommand>>;

/** How long a read works on an index that is being built. */
const buildingMsMax = 15;
/** How long it works without a check of the memory. */
const uncheckedMs = 4;

/** The time of all search reads within scripts so far. Only this node runs them, so it may decide where such a script is stopped. */
let scriptedMs = 0;
const scriptStepsPerMs = 100_000;
const timedWork = plainWith({
  perCall: 300,
  before(call: WorkMeter): number {
    call.saved = scriptedMs;
    return 0;
  },
  after: (call) => (scriptedMs - call.saved) * scriptStepsPerMs,
});

/** Declares a search command. `run` may throw SearchError or JsonError until it has changed something or begun its reply. */
export function searchCommand({ run, ...facts }: SearchCommand): DataCommand {
  const answer = answeringErrors(run);
  return dataCommand({
    group: "search",
    level: documentsLevel,
    ...(facts.flags?.includes("write") && { effects: "none" }),
    ...(!facts.flags?.includes("noscript") && { work: timedWork }),
    ...facts,
    run(context, args) {
      const { attempts, isForScript, isLogged, keyspace, mayWait, part } = context;
      // With several shards the coordinator runs it. It comes here only from a node that did not know of the other shards yet.
      if ((keyspace.shard?.remoteShards.size ?? 0) > 0 && part === null && !isForScript) {
        if (!keyspace.rules.hasDocuments) return attempts.refuseCall(searchErrors.shardTooOld);
        return attempts.refuseCall(mayWait ? searchErrors.shardsChange : searchErrors.inShardedTransaction);
      }
      const startMs = isForScript && !isLogged ? context.monotonicMs() : null;
      answer(context, args);
      if (startMs !== null) scriptedMs += context.monotonicMs() - startMs;
    },
  });
}

/** Makes error replies of the SearchError and JsonError that `run` throws. */
export function answeringErrors(run: DataCommand["run"]): DataCommand["run"] {
  return (context, args) => {
    try {
      run(context, args);
    } catch (error) {
      if (!(error instanceof SearchError || error instanceof JsonError)) throw error;
      if (error instanceof SearchLimitError || error instanceof JsonLimitError)
        context.attempts.refuseCall(error.message);
      else context.reply.error(error.message);
    }
  };
}

/**
 * This node's index, which may be incomplete. `call` is a command's name and the index's name or alias. Throws SearchError, with the text
 * `unknown` if there is none.
 */
export function findIndex(context: DataContext, call: readonly string[], unknown: string): SearchIndex {
  if (context.isLogged) throw new SearchLimitError(searchErrors.amongWrites);
  if (context.isForScript && !isOnlyShard(context.keyspace.shard))
    throw new SearchError(searchErrors.scriptOnShards);
  const indexes = indexesOf(context.keyspace);
  indexes.setStrict(context.queryDefaults.isStrict);
  const index = indexes.find(context.dbIndex, call[1]!);
  if (index === undefined) throw new SearchError(unknown);
  checkQuery(context, call, index);
  // A follower may run the script. The leader would not see that use, and would drop the index as idle.
  if (context.isForScript && index.schema.idleSecondsMax !== null)
    throw notSupported("a TEMPORARY index in a script");
  if (call[0]!.toLowerCase() !== "ft.info") index.activity++;
  return index;
}

/**
 * Indexes what is left for up to `durationMs`. Nothing else runs meanwhile. A document that has taken that long already is left to the
 * background, and so are indexes beyond their memory limit.
 */
export function catchUp(context: DataContext, index: SearchIndex, durationMs: number): void {
  if (!index.hasKeysToIndex) return;
  const monotonicMs = (): number => context.monotonicMs();
  const indexes = indexesOf(context.keyspace);
  const limitMs = Math.min(durationMs, index.isBuilding ? buildingMsMax : Infinity) - index.unfinishedMs;
  if (limitMs <= 0 || index.awaitsContents || index.bytes > indexes.limitBytes) return;
  const untilMs = monotonicMs() + limitMs;
  do {
    const { bytes } = index;
    index.advance(monotonicMs, Math.min(untilMs, monotonicMs() + uncheckedMs));
    // This has the memory checked, which may suspend the index.
    recordGarbage(Math.max(0, index.bytes - bytes));
  } while (index.hasKeysToIndex && monotonicMs() < untilMs && indexes.bytes <= indexes.limitBytes);
}
