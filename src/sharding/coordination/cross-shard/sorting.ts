// SORT with BY or GET patterns, whose keys may be on any shard. It finds them in rounds, like a script. Below feature level 16 the elements
// are read first, which tells those keys. Then the command runs as a transaction on all of them, unless the sorted key has changed in between.

import type { Task } from "../../../base/task.ts";
import {
  elementsIn,
  errorReply,
  isErrorReply,
  isNilReply,
  textsIn,
} from "../../../engine/slots/encoded-replies.ts";
import { type FoundCall, foundCalls } from "../../../engine/slots/footprint.ts";
import { readSortOptions } from "../../../commands/keys/sort-options.ts";
import { tokenArgs, tokensIn } from "../../../commands/transactions/watched-keys.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { rulesOfAllShards, timeoutAtOf, type Session } from "./session.ts";
import { onlyReplyIn, runTransaction } from "./transaction.ts";

/** Returns the encoded reply of SORT or SORT_RO. */
export function* runSort(session: Session, call: FoundCall): Task<string> {
  const { command, args, dbIndex } = call;
  const options = readSortOptions(args, command.flags.includes("write"));
  if (typeof options === "string") return errorReply(options);
  if (rulesOfAllShards(session).rollsBackScripts)
    return onlyReplyIn(yield* runTransaction(session, { watched: [], calls: [call], undeclaredKeys: [] }));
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
