// How scripts and SORT find their undeclared keys while a shard is below feature level 16, and so cannot roll them back. Both functions
// return the encoded reply, or null once all shards have that level and nothing has been executed.

import type { Task } from "../../base/task.ts";
import { readSortOptions } from "../../commands/keys/sort-options.ts";
import { tokenArgs, tokensIn } from "../../commands/transactions/watched-keys.ts";
import { unsent } from "../../engine/slots/call-outcome.ts";
import {
  elementsIn,
  errorReply,
  isErrorReply,
  isNilReply,
  textsIn,
} from "../../engine/slots/encoded-replies.ts";
import { type FoundCall, foundCalls, idOfKey } from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { retryMs, runWithKeys } from "./script-runs.ts";
import { pause, rulesOfAllShards, type Session, timeoutAtOf } from "./session.ts";
import { onlyReplyIn, runTransaction } from "./transaction.ts";

/** A script that needs more gets the error that names the next one. */
const undeclaredKeysMax = 16;

/** A script that has not written yet ends at an undeclared key, and is run again with that key. */
export function* runScriptWithoutRounds(session: Session, call: FoundCall): Task<string | null> {
  const undeclared = new Map<string, NamedKey>();
  for (let untilMs = timeoutAtOf(session); !rulesOfAllShards(session).rollsBackScripts;) {
    const outcome = yield* runWithKeys(session, call, [...undeclared.values()]);
    // Below that level, the script itself may have returned this error.
    if (outcome.kind === "locked" && rulesOfAllShards(session).rollsBackScripts) break;
    if (outcome.kind !== "lacks-keys" || undeclared.size === undeclaredKeysMax) return outcome.reply;
    session.scripts.recordUndeclared(call.args);
    const [needed] = outcome.keys;
    if (needed !== undefined && !undeclared.has(idOfKey(needed))) {
      undeclared.set(idOfKey(needed), needed);
      // It may have waited long for locks.
      untilMs = timeoutAtOf(session);
    } else if (session.clock.monotonicMs() >= untilMs) return unsent.reply;
    // This node has yet to hear of a slot's new owner.
    else yield* pause(session, retryMs);
  }
  return null;
}

/** The elements are read first, which tells the keys of the patterns. Then SORT runs on all of them, unless the sorted key has changed. */
export function* sortWithoutRounds(session: Session, call: FoundCall): Task<string | null> {
  const { command, args, dbIndex } = call;
  const options = readSortOptions(args, command.flags.includes("write"));
  if (typeof options === "string") return errorReply(options);
  if (rulesOfAllShards(session).rollsBackScripts) return null;
  const patterns = [options.by, ...options.get].filter((pattern) => pattern?.kind === "key");
  const key = args[1]!;
  const reads = foundCalls(session.commands, [
    { dbIndex, args: tokenArgs(session.keyspace(), dbIndex, [key]) },
    { dbIndex, args: ["sort_ro", key, "by", "nosort"] },
  ]);
  for (const untilMs = timeoutAtOf(session); session.clock.monotonicMs() < untilMs;) {
    const found = yield* runTransaction(session, { watched: [], calls: reads }, [call]);
    if (isErrorReply(found)) return found;
    const [tokens = "", elements = ""] = elementsIn(found);
    if (isErrorReply(elements)) return elements;
    const watched = [{ dbIndex, key, token: tokensIn(tokens)?.[0] ?? "" }];
    const undeclaredKeys = textsIn(elements).flatMap((element) =>
      patterns.map(({ before, after }) => ({ dbIndex, key: before + element + after })),
    );
    const reply = yield* runTransaction(session, { watched, calls: [call], undeclaredKeys });
    if (!isNilReply(reply)) return onlyReplyIn(reply);
  }
  return errorReply(crossShardErrors.sortedKeyChanges);
}
