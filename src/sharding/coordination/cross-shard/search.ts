// Commands that read an index, over all shards: without locks or log entries. Each slot is read once, linearizably, at whichever shard
// serves it then. Different shards are read at different moments.

import type { Task } from "../../../archive/task.ts";
import { Budget, BudgetError } from "../../../base/budget.ts";
import { rulesAt } from "../../../base/level-rules.ts";
import { budgetLimitsOf } from "../../../engine/limits/command-budget.ts";
import { byteStringOf } from "../../../base/byte-strings.ts";
import { errorReply } from "../../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../../engine/slots/footprint.ts";
import { searchPartArgs, searchPartOf } from "../../../commands/search/shard-parts.ts";
import { shardReads } from "../../../commands/search/shard-reads.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { ReplyBuffer } from "../../../resp/reply-buffer.ts";
import { searchErrors } from "../../../resp/search-errors.ts";
import { shardErrors } from "../../../resp/shard-errors.ts";
import { SearchError } from "../../../search/limits.ts";
import { levelOfShard } from "../../state/remote-levels.ts";
import { readEachSlot } from "./all-keys.ts";
import { timeoutAtOf, pause, type Session } from "./session.ts";

const retryMs = 10;

/** `call` is one of `shardReads`. Returns the encoded reply. */
export function* readIndex(session: Session, call: FoundCall): Task<string> {
  const untilMs = timeoutAtOf(session);
  const monotonicMs = (): number => session.clock.monotonicMs();
  for (; ; yield* pause(session, retryMs)) {
    const parts = yield* readEachSlot(session, call, { argsOf: searchPartArgs, resultOf: searchPartOf });
    if (typeof parts === "string" && isUpgrading(session)) return errorReply(searchErrors.shardTooOld);
    if (parts === errorReply(crossShardErrors.shardTooOld)) return errorReply(searchErrors.shardTooOld);
    if (parts === errorReply(crossShardErrors.notExecuted)) return errorReply(searchErrors.shardSilent);
    if (typeof parts === "string") return parts;
    const covering = parts.filter(({ slots }) => slots.length > 0);
    if (covering.length === 0) return errorReply(shardErrors.slotNotServed);
    // A definition or an alias has changed between two answers.
    if (covering.some(({ version }) => version !== covering[0]!.version)) {
      if (monotonicMs() >= untilMs) return errorReply(searchErrors.definitionsDiffer);
      session.counts.retries++;
      continue;
    }
    const reply = new ReplyBuffer();
    reply.protocol = session.requester.reply.protocol;
    const budget = new Budget(budgetLimitsOf(session.keyspace().limits));
    try {
      const records = covering.map((part) => part.records);
      shardReads
        .get(call.command.name)!
        .merge({ reply, budget, random: session.random, monotonicMs }, call.args, records);
    } catch (error) {
      if (!(error instanceof SearchError || error instanceof BudgetError)) throw error;
      reply.error(error.message);
    }
    return byteStringOf(reply.takeAll());
  }
}

/** A shard with slots cannot have indexes. Whatever else a query then fails with, that is the cause. */
function isUpgrading(session: Session): boolean {
  return session.layout().owners.some((id) => !rulesAt(levelOfShard(session.keyspace(), id)).hasDocuments);
}
