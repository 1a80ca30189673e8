// How a shard runs its part of a pipeline that has scripts. A part cannot be refused after the commit, and only running a script shows what
// it needs. So the part is tried first: it runs under its locks and is rolled back, and only the calls that have kept to the keys which they
// name are committed. The real run repeats the trial, because it has the same keys, time and random numbers.
//
// A script may publish one message. The trial reports it, and each other shard publishes it between its own calls, so that all subscribers get
// the messages in the order of the pipeline. A second message could depend on the first one's count of receivers, which the trial cannot know.
//
// The limits decide the results of log entries: changing one needs a feature level.

import { byteStringOf } from "../../base/byte-strings.ts";
import { goesThroughLog } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { TransactionBudget } from "../../engine/limits/limit.ts";
import { needsOtherShards, type Obstacle, type PartScope } from "../../engine/slots/attempts.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import { idOfKey, isTransaction } from "../../engine/slots/footprint.ts";
import { type FoundCall, foundCalls, isScript, namedKeysOf } from "../../engine/slots/named-keys.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { isOutOfMemory } from "../../keyspace/memory-limit.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Ending, PartCalls } from "./messages.ts";
import {
  isPlain,
  isPublish,
  pipelinedKeysOf,
  pipelinedScriptsOf,
  replyBytesMax,
  runSeparately,
} from "./pipelines.ts";

/** A script that takes more than about a millisecond gains too little from a shared round trip to run twice. */
const callStepsMax = 200_000;
/** A part runs without a pause. */
const partStepsMax = 5_000_000;
/** The messages of a part are in the COMMIT once for each shard. */
const messageBytesMax = 256 * 1024;

/** Who runs which calls. */
interface Part extends Pick<PartCalls, "calls" | "protocol"> {
  /** That of the transaction; null for a read. */
  readonly id: string | null;
  readonly caller: Caller;
}

/**
 * Why a trial has not run all calls:
 *
 *   full    the part has reached its limit on work or replies
 *   call    the next call has needed something else than its keys, or too much work
 *   state   the shard cannot run the next call like this now: memory is short, blocked clients wait for its keys, or it lacks the script
 */
export const trialStops = ["none", "full", "call", "state"] as const;

/** The calls that have run. */
export interface Trial {
  /** Encoded. */
  readonly replies: readonly string[];
  readonly stop: (typeof trialStops)[number];
  /** The PUBLISH that each of them has called, by its place. */
  readonly messages: ReadonlyMap<number, InnerCall>;
}

/** Runs a prepared part as of `atMs`, and rolls it back. Without `mayPublish`, it stops at a script that does. */
export function tryPipeline(context: DataContext, part: Part, atMs: number, mayPublish: boolean): Trial {
  let trial: Trial = { replies: [], stop: "state", messages: new Map() };
  context.attempts.run(() => void (trial = runUntilStop(context, part, atMs, mayPublish)), {
    keeps: () => false,
  });
  return trial;
}

/** Runs the first calls of a part that was tried, and publishes the messages of other shards between them. Returns the encoded replies of the calls. */
export function runTriedCalls(context: DataContext, part: Part, ending: Ending): string[] {
  const { atMs, messagePlaces = [], triedCount = 0 } = ending;
  const placed = messagePlaces.map(({ at, isOwn }, index) => ({ at, isOwn, message: ending.calls[index]! }));
  const messages = Map.groupBy(placed, ({ at }) => at);
  const publishBefore = (at: number): void => {
    for (const { isOwn, message } of messages.get(at) ?? []) {
      const [call] = isOwn ? [] : foundCalls(context.commands, [message]);
      if (call !== undefined && isPublish(call))
        context.executeSeparately({ ...call, caller: part.caller, isAdmitted: true }, noReply);
    }
  };
  // A script can differ from its trial only if a definition, a limit or a count of receivers has changed since.
  const refusal = crossShardErrors.scriptLeftItsKeys;
  const replies = runSeparately(context, part.calls.slice(0, triedCount), part.protocol, {
    caller: part.caller,
    before: publishBefore,
    scopeOf(call, at) {
      const [, channel, text] = messages.get(at)?.find(({ isOwn }) => isOwn)?.message.args ?? [];
      const allows = ({ args }: FoundCall): boolean => args[1] === channel && args[2] === text;
      return { ...scopeOfCall(context, part, { at, atMs, call, refusal, allows }), isDecided: true };
    },
  });
  publishBefore(replies.length);
  return replies;
}

/** As `runSeparately`, for a read without locks. Returns too few replies if a script needs more than that gives it. */
export function readPipeline(
  context: DataContext,
  calls: readonly InnerCall[],
  protocol: 2 | 3,
): readonly string[] {
  const { caller, commands, nowMs } = context;
  if (foundCalls(commands, calls).every((call) => pipelinedScriptsOf(commands, call).length === 0))
    return runSeparately(context, calls, protocol);
  let replies: readonly string[] = [];
  context.attempts.run(
    () => void ({ replies } = runUntilStop(context, { id: null, caller, calls, protocol }, nowMs, false)),
    { keeps: () => replies.length === calls.length },
  );
  return replies;
}

const buffer = new ReplyBuffer();

/** To be called in an attempt. */
function runUntilStop(context: DataContext, part: Part, atMs: number, mayPublish: boolean): Trial {
  const replies: string[] = [];
  const messages = new Map<number, InnerCall>();
  const ended = (stop: Trial["stop"]): Trial => ({ replies, stop, messages });
  let [bytes, steps, messageBytes] = [0, 0, 0];
  buffer.protocol = part.protocol;
  for (const [at, inner] of part.calls.entries()) {
    if (steps > partStepsMax || bytes > replyBytesMax || messageBytes > messageBytesMax) return ended("full");
    const [call] = foundCalls(context.commands, [inner]);
    const keys = call === undefined ? null : pipelinedKeysOf(context.commands, call);
    if (call === undefined || keys === null || (goesThroughLog(call.command) && !context.isLogged))
      return ended("call");
    if (context.isLogged && mayDiffer(context, part, { atMs, call, keys })) return ended("state");
    const trial = { stepsLeft: callStepsMax };
    const published: InnerCall[] = [];
    const allows = ({ args, dbIndex }: FoundCall): boolean =>
      mayPublish && sizeOf(args) <= messageBytesMax && published.push({ args, dbIndex }) > 0;
    const scope = {
      ...scopeOfCall(context, part, { at, atMs, call, refusal: needsOtherShards, allows }),
      trial,
    };
    // A PUBLISH, which has no keys, changes nothing.
    if (keys.length > 0)
      context.within(scope, () => new TransactionBudget(context).execute(call, call.dbIndex, buffer));
    const reply = byteStringOf(buffer.takeAll());
    context.attempts.checkEnd();
    if (context.attempts.isStopped) return ended("call");
    // Another shard may have the script.
    if (pipelinedScriptsOf(context.commands, call).length > 0 && reply.includes(errorReply(errors.noScript)))
      return ended("state");
    replies.push(reply);
    bytes += reply.length;
    steps += callStepsMax - trial.stepsLeft;
    for (const message of published) {
      messages.set(at, message);
      messageBytes += sizeOf(message.args);
    }
  }
  return ended("none");
}

function sizeOf(args: readonly string[]): number {
  return args.reduce((sum, { length }) => sum + length, 0);
}

/** Whether more would happen around the call than in a trial, which refuses no single command for memory, serves no blocked client and frees no expired field. */
function mayDiffer(
  { allowance, caller, keyspace }: DataContext,
  part: Part,
  {
    atMs,
    call,
    keys,
  }: { readonly atMs: number; readonly call: FoundCall; readonly keys: readonly NamedKey[] },
): boolean {
  if (keys.some(({ dbIndex, key }) => (keyspace.db(dbIndex).fieldExpiryAt(key, 0)?.atMs ?? Infinity) <= atMs))
    return true;
  if (!goesThroughLog(call.command)) return false;
  if (caller.noMemory || part.caller.noMemory || allowance.isNearlyUsedUp) return true;
  if (isOutOfMemory(keyspace, keyspace.limits)) return true;
  const { waiters } = keyspace;
  const isAwaited = (key: NamedKey): boolean =>
    Iterator.from(waiters.waitingFor(key)).some(({ isShared }) => isShared);
  return waiters.count > 0 && keys.some(isAwaited);
}

interface PlacedCall {
  readonly call: FoundCall;
  /** Its place among the calls of the part. */
  readonly at: number;
  readonly atMs: number;
  /** For a call within it that uses more than its keys. */
  readonly refusal: Obstacle;
  /** Asked about the first PUBLISH within it. */
  readonly allows: (publish: FoundCall) => boolean;
}

/** The scope that confines a call to the keys which it names. */
function scopeOfCall(
  { commands, keyspace }: DataContext,
  { caller, id }: Part,
  { allows, at, atMs, call, refusal }: PlacedCall,
): PartScope {
  const named = new Set(pipelinedKeysOf(commands, call)?.map(idOfKey));
  // All replicas must end a trial at the same call.
  const isConfined = (inner: FoundCall): boolean =>
    isPlain(inner) && inner.command.differsBetweenNodes?.(keyspace.rules) !== true
      ? namedKeysOf(inner).every((key) => named.has(idOfKey(key)))
      : isScript(inner) || isTransaction(inner);
  let publishedCount = 0;
  const isAllowed = (inner: FoundCall): boolean =>
    isPublish(inner) ? publishedCount++ === 0 && allows(inner) : isConfined(inner);
  return {
    atMs,
    caller,
    refusalOf: (inner) => (isAllowed(inner) ? null : refusal),
    isOneCommand: false,
    hasPatternKeys: false,
    ...(id !== null && { seed: [Bun.hash.crc32(keyspace.shard!.id) * 2 ** 20 + at, Bun.hash.crc32(id)] }),
  };
}
