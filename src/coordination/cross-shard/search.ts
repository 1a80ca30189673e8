// Commands that read an index, over all shards: without locks or log entries. Each slot is read once, linearizably, at whichever shard
// serves it then. Different shards are read at different moments.

import { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { callback, type Task } from "../../base/task.ts";
import { budgetLimitsOf } from "../../engine/limits/command-budget.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/footprint.ts";
import { type Records, withErrorReply } from "../../commands/search/queries.ts";
import {
  recordsOf,
  type SearchPart,
  searchPartArgs,
  searchPartOf,
} from "../../commands/search/shard-parts.ts";
import { shardReadOf } from "../../commands/search/shard-reads.ts";
import {
  builtInQueryDefaults,
  passedDefaultsOf,
  type QueryDefaults,
  queryDefaultsOf,
} from "../../engine/query-defaults.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { levelOfAllShards, levelOfShard } from "../../shard-state/remote-levels.ts";
import { readEachSlot } from "./all-keys.ts";
import { timeoutAtOf, pause, type Session } from "./session.ts";

const retryMs = 10;

/** `call` has a `shardReadOf`. Returns the encoded reply. */
export function* readIndex(session: Session, call: FoundCall): Task<string> {
  const untilMs = timeoutAtOf(session);
  const monotonicMs = (): number => session.clock.monotonicMs();
  const defaults = queryDefaultsOf(session.config);
  const passed = passedDefaultsOf(defaults, rulesAt(levelOfAllShards(session.keyspace())));
  const argsOf: typeof searchPartArgs = (wanted, args) => searchPartArgs(wanted, args, passed);
  for (; ; yield* pause(session, retryMs)) {
    const parts = yield* readEachSlot(session, call, { argsOf, resultOf: searchPartOf });
    if ("kind" in parts) {
      const isSilent = parts.kind === "unsent";
      if (parts.kind === "too-old" || isUpgrading(session, isSilent))
        return errorReply(searchErrors.shardTooOld);
      return isSilent ? errorReply(searchErrors.shardSilent) : parts.reply;
    }
    const covering = parts.filter(({ slots }) => slots.length > 0);
    if (covering.length === 0) return errorReply(shardErrors.slotNotServed);
    // A definition or an alias has changed between two answers.
    if (covering.some(({ version }) => version !== covering[0]!.version)) {
      if (monotonicMs() >= untilMs) return errorReply(searchErrors.definitionsDiffer);
      session.counts.retries++;
      continue;
    }
    return yield* merge(session, call, covering, passed === null ? builtInQueryDefaults : defaults);
  }
}

function* merge(
  session: Session,
  { args, command }: FoundCall,
  parts: readonly SearchPart[],
  defaults: QueryDefaults,
): Task<string> {
  const { clock, random, requester, slices } = session;
  const reply = new ReplyBuffer();
  reply.protocol = requester.reply.protocol;
  const budget = new Budget(budgetLimitsOf(session.keyspace().limits));
  function* work(): Sliced {
    const records: Records[] = [];
    for (const part of parts) records.push(yield* recordsOf(part, budget));
    const context = { reply, budget, random, defaults, monotonicMs: () => clock.monotonicMs() };
    yield* shardReadOf(command.name)!.merge(
      { ...context, leave: requester.keep?.bind(requester) ?? null },
      args,
      records,
    );
  }
  const isAbandoned = (): boolean => requester.isClosed;
  const error = yield* callback<string | null | undefined>((done) =>
    slices.start({ work: withErrorReply(work(), budget), budget, isAbandoned, done }),
  );
  return error === null ? byteStringOf(reply.takeAll()) : errorReply(error ?? searchErrors.abandoned);
}

/**
 * A shard with slots cannot have indexes. Whatever else a query then fails with, that is the cause.
 * If a shard `isSilent`, an unknown level tells nothing: a new shard may have been cut off before it could send its level.
 */
function isUpgrading(session: Session, isSilent: boolean): boolean {
  return session.layout().owners.some((id) => {
    const level = levelOfShard(session.keyspace(), id);
    return !rulesAt(level).hasDocuments && (level > 0 || !isSilent);
  });
}
