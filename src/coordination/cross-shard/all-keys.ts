// SCAN, DBSIZE, RANDOMKEY and the queries by label over all shards, outside transactions: without locks or log entries. Each slot is read once, linearizably,
// at whichever shard serves it then. Different slots are read at different moments, which is why KEYS is a transaction instead.

import { Budget } from "../../base/budget.ts";
import { callback, type Task } from "../../base/task.ts";
import { limitingSlices } from "../../commands/sliced-read.ts";
import { budgetLimitsOf } from "../../engine/limits/command-budget.ts";
import { type CallOutcome, isTransient, unsent } from "../../engine/slots/call-outcome.ts";
import { defaultLimits } from "../../keyspace/limits.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { bulkReply, errorReply, integerReply } from "../../engine/slots/encoded-replies.ts";
import { keysArgs, type KeysResult, keysResultOf } from "../../commands/keys/shard-counts.ts";
import {
  cursorBaseOf,
  endPosition,
  positionIn,
  positionsPerSlot,
  slotAt,
} from "../../commands/keys/scan-positions.ts";
import {
  keyAtPosition,
  readScan,
  scanArgs,
  scanReply,
  scanResultOf,
} from "../../commands/keys/shard-scan.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import type { Pins } from "../../shard-state/pins.ts";
import { rangesOf, slotCount } from "../../shard-state/slots.ts";
import { finalOf } from "./attempt.ts";
import { ask, askAll, timeoutAtOf, pause, type Session } from "./session.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { foundCalls } from "../../engine/slots/named-keys.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";

/** How a shard is asked about some slots, and how its reply is decoded. */
interface SlotRequests<Result> {
  readonly argsOf: typeof keysArgs;
  readonly resultOf: (reply: string) => Result;
}

/** One SCAN asks so many shards at most, one after the other. */
const scanStepsMax = 16;
const retryMs = 10;

/** By `DataCommand.readsEachSlot`. Each returns the encoded reply. */
export const allKeysReaders = {
  cursor: scan,
  count: merging((results) => integerReply(totalOf(results))),
  draw: merging(drawKey),
  merge: mergeTexts,
} as const;

function* scan(session: Session, { args, dbIndex }: InnerCall): Task<string> {
  const request = readScan(args);
  if (typeof request === "string") return errorReply(request);
  const untilMs = timeoutAtOf(session);
  const found: (readonly string[])[] = [];
  let { base, from, count } = request;
  while (from < endPosition && count > 0 && found.length < scanStepsMax) {
    base ??= cursorBaseOf(session.layout().pins);
    const shardId = session.layout().shardOf(keyAtPosition(dbIndex, from));
    if (shardId === "") {
      from = (slotAt(from) + 1) * positionsPerSlot;
      continue;
    }
    const rest = [
      "scan",
      String(base + from),
      ...args.slice(2),
      "count",
      String(Math.min(count, endPosition)),
    ];
    const outcome = yield* ask(session, {
      shardId,
      args: scanArgs({ args: rest, dbIndex }),
      dbIndex,
      untilMs,
    });
    if (outcome.kind === "done") {
      const { to, passedCount, names } = scanResultOf(outcome.reply);
      found.push(names);
      // A step from the cursor 0 is valid for any version.
      from = positionIn(to);
      base = to - from;
      count -= passedCount;
      continue;
    }
    if (found.length > 0) break;
    const isOutdated = outcome.kind === "old-cursor";
    if (!isOutdated && !isTransient(outcome)) return finalOf(outcome).reply;
    if (session.clock.monotonicMs() >= untilMs) return unsent.reply;
    if (isOutdated) [base, from] = [null, 0];
    yield* pause(session, retryMs);
  }
  return scanReply((base ?? 0) + from, found.flat());
}

function merging(
  merge: (results: readonly KeysResult[], session: Session, call: InnerCall) => string,
): (session: Session, call: InnerCall) => Task<string> {
  return function* (session, call) {
    const results = yield* readEachSlot(session, call, { argsOf: keysArgs, resultOf: keysResultOf });
    return "kind" in results ? finalOf(results).reply : merge(results, session, call);
  };
}

/** Results that cover each slot with an owner exactly once and under the same pins, or why there are none. */
export function* readEachSlot<Result extends Pick<KeysResult, "slots">>(
  session: Session,
  { args, dbIndex }: InnerCall,
  { argsOf, resultOf }: SlotRequests<Result>,
): Task<readonly Result[] | CallOutcome> {
  const untilMs = timeoutAtOf(session);
  const results: Result[] = [];
  const isOpen = new Uint8Array(slotCount);
  let pins: Pins | null = null;
  for (let round = 0; round === 0 || isOpen.includes(1); round++) {
    if (round > 0 && session.clock.monotonicMs() >= untilMs) return unsent;
    if (round > 1) yield* pause(session, retryMs);
    // A change of the pins moves keys between slots, so what was read before it does not count.
    if (pins !== session.keyspace().pins) {
      pins = session.keyspace().pins;
      results.length = 0;
      for (const { first, last } of session.shards().ownedSlots) isOpen.fill(1, first, last + 1);
    }
    const request = argsOf({ slots: rangesOf((slot) => isOpen[slot] === 1), pins }, args);
    // A shard may have received its first slots without this node knowing. One that cannot be reached is tried in the next round.
    const shardIds = round === 0 ? session.layout().owners : session.shards().ids;
    const outcomes = yield* askAll(
      session,
      shardIds.map((shardId) => ({ shardId, args: request, dbIndex, untilMs: round === 0 ? untilMs : 0 })),
    );
    for (const outcome of outcomes) {
      if (isTransient(outcome)) continue;
      if (outcome.kind !== "done") return outcome;
      const result = resultOf(outcome.reply);
      // A slot has migrated between two answers.
      if (result.slots.some(({ first, last }) => isOpen.subarray(first, last + 1).includes(0))) continue;
      for (const { first, last } of result.slots) isOpen.fill(0, first, last + 1);
      results.push(result);
    }
  }
  return results;
}

function totalOf(results: readonly KeysResult[]): number {
  return results.reduce((total, { count }) => total + count, 0);
}

/** Each shard has drawn a key; one of them is chosen by the shards' sizes. */
function drawKey(results: readonly KeysResult[], { random, requester }: Session): string {
  const drawn = results.filter(({ names }) => names.length > 0);
  if (drawn.length === 0) return requester.reply.protocol === 3 ? "_\r\n" : "$-1\r\n";
  let left = random.below(totalOf(drawn));
  return bulkReply(drawn.find(({ count }) => (left -= count) < 0)!.names[0]!);
}

function* mergeTexts(session: Session, call: InnerCall): Task<string> {
  const { commands, requester, slices } = session;
  const results = yield* readEachSlot(session, call, { argsOf: keysArgs, resultOf: keysResultOf });
  if ("kind" in results) return finalOf(results).reply;
  const reply = new ReplyBuffer();
  reply.protocol = requester.reply.protocol;
  const texts = results.flatMap(({ names }) => names);
  const budget = new Budget(budgetLimitsOf(defaultLimits));
  const work = foundCalls(commands, [call])[0]!.command.mergeSlots!(reply, call.args, texts, budget);
  const error = yield* callback<string | null | undefined>((done) =>
    slices.start({ work: limitingSlices(work, budget), budget, isAbandoned: () => requester.isClosed, done }),
  );
  return error === null ? byteStringOf(reply.takeAll()) : errorReply(error ?? searchErrors.abandoned);
}
