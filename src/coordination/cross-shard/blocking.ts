// Pops and stream reads on several shards, with or without a timeout. The command runs as a transaction, in which it cannot block. While it
// finds nothing, the coordinator waits for a signal from any of the shards (blocked-places.ts), and tries again.

import type { Task } from "../../base/task.ts";
import { featureLevel } from "../../base/version.ts";
import { type Awaited, lastIdCommand } from "../../commands/waiting/await.ts";
import { readiness, readyCommand } from "../../commands/waiting/reservations.ts";
import {
  elementsIn,
  errorReply,
  integerIn,
  isErrorReply,
  isNilReply,
  nilArrayReply,
  textIn,
} from "../../engine/slots/encoded-replies.ts";
import { type FoundCall, foundCalls } from "../../engine/slots/footprint.ts";
import { isWellFormedPop, popArgsWith } from "../../engine/slots/pops.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { parseEnd } from "../../commands/lists/ends.ts";
import { readReadOptions } from "../../commands/streams/read-arguments.ts";
import { deadlineAfter, readDeadline } from "../../commands/waiting/timeout.ts";
import { errors } from "../../resp/errors.ts";
import { BlockedPlaces, type Blocking } from "./blocked-places.ts";
import { pause, rulesOfAllShards, type Session } from "./session.ts";
import { onlyReplyIn, runCommand, runTransaction } from "./transaction.ts";

/** One command that may have to wait. */
interface Taker {
  /** On the monotonic clock; null if it does not wait. */
  readonly deadlineMs: number | null;
  /** It is tried again after this long even without a signal. */
  readonly pollMs: number;
  /** Its reply, which is nil if it has found nothing. */
  attempt(places: BlockedPlaces): Task<string>;
  /** With the keys of all shards. */
  awaited(): Awaited;
}

/** A shard whose machine has vanished sends no signal. */
const pollMsMax = 5000;
const claimPollMs = { min: 10, max: 1000 } as const;
const afterFailureMs = 20;
/** A key that is reserved for another client is left to that one for so long. The other may be waiting in the same way for this one. */
const reservedWaitMsMax = 100;
const reservedPollMs = 2;

/** Returns the encoded reply of a command, which need not be one that waits. */
export function* runBlocking(session: Session, call: FoundCall, blocking: Blocking): Task<string> {
  const taker = yield* takerOf(session, call);
  if (taker === null) return yield* runCommand(session, call);
  if (typeof taker === "string") return taker;
  const places = new BlockedPlaces(session);
  const reply = yield* takeOrWait(session, taker, places, blocking);
  places.leave();
  return reply;
}

function* takeOrWait(
  session: Session,
  taker: Taker,
  places: BlockedPlaces,
  blocking: Blocking,
): Task<string> {
  const { clock, requester } = session;
  const nil = nilArrayReply(requester.reply.protocol);
  // `readyCount` when the keys were last found empty.
  let checkedCount = -1;
  for (let isFirst = true; ; isFirst = false) {
    const { readyCount } = places;
    const reply = yield* taker.attempt(places);
    const { deadlineMs } = taker;
    // A blocked command stays blocked during a failover. Under `standalone yes`, one that arrives meanwhile waits too.
    const outlastsFailover = (!isFirst || session.config.get("standalone")) && !session.isClosing();
    const isPassing = outlastsFailover && reply.startsWith("-TRYAGAIN ");
    if (deadlineMs === null || (!isNilReply(reply) && !isPassing)) return reply;
    if (!isPassing) checkedCount = readyCount;
    if (requester.isClosed) return nil;
    if (isFirst) blocking.began();
    const leftMs = deadlineMs - clock.monotonicMs();
    const signal =
      requester.unblocking ?? (yield* places.wait(taker.awaited(), Math.min(leftMs, taker.pollMs), blocking));
    if (signal === "error") return errorReply(errors.unblocked);
    if (signal === "timeout") return nil;
    if (signal === "failed") yield* pause(session, afterFailureMs);
    const isOver =
      signal === "time"
        ? leftMs <= taker.pollMs
        : (isPassing || signal === "failed") && clock.monotonicMs() > deadlineMs;
    // Nil would say that the keys are empty.
    if (isOver) return isPassing && places.readyCount > checkedCount ? reply : nil;
    if (requester.hasGone?.() === true) return nil;
  }
}

/** Null for a command that needs no more than one transaction, also to fail; a string is its reply. */
function* takerOf(session: Session, call: FoundCall): Task<Taker | string | null> {
  const { command, args } = call;
  if (command.group === "stream" && command.waits !== undefined) return yield* streamTaker(session, call);
  const form = command.pop;
  if (form === undefined ? !isBlockingMove(call) : !isWellFormedPop(form, args)) return null;
  const timeout = command.waits === undefined ? null : form?.countAt === 2 ? args[1]! : args.at(-1)!;
  const deadlineMs = timeout === null ? null : readDeadline(timeout, Math.floor(session.clock.monotonicMs()));
  if (typeof deadlineMs === "string") return null;
  const all = keysOf(command, args).map((at) => args[at]!);
  const keys = form === undefined ? all.slice(0, 1) : all;
  const named = keys.map((key) => ({ dbIndex: call.dbIndex, key }));
  return {
    deadlineMs,
    pollMs: pollMsMax,
    attempt: (places) => popFirst(session, call, named, places),
    awaited: () => ({ keys: named, type: form?.type ?? "list", group: null, ids: [] }),
  };
}

/** With arguments that are valid, but for the timeout. */
function isBlockingMove({ command, args }: FoundCall): boolean {
  return (
    command.waits !== undefined && command.movedEnds?.(args).every((end) => parseEnd(end) !== null) === true
  );
}

/** Locks only the keys up to the first one that exists, and none if all are missing. */
function* popFirst(
  session: Session,
  call: FoundCall,
  keys: readonly NamedKey[],
  places: BlockedPlaces,
): Task<string> {
  const { clock, commands, requester } = session;
  const knowsReservations = rulesOfAllShards(session).reservesElements;
  const calls = foundCalls(
    commands,
    keys.map((named) => ({
      dbIndex: named.dbIndex,
      args: knowsReservations ? [readyCommand.name, named.key, places.idOf(named)] : ["exists", named.key],
    })),
  );
  for (const patientUntilMs = clock.monotonicMs() + reservedWaitMsMax; ;) {
    const found = yield* runTransaction(session, { watched: [], calls }, [call]);
    if (isErrorReply(found)) return found;
    const states = elementsIn(found).map(integerIn);
    const first = states.findIndex((state) => state !== readiness.nothing);
    if (first < 0) return nilArrayReply(requester.reply.protocol);
    if (states[first] === readiness.reserved && clock.monotonicMs() < patientUntilMs) {
      yield* pause(session, reservedPollMs);
      continue;
    }
    const names = keys.slice(0, first + 1).map(({ key }) => key);
    const reply = yield* take(session, { ...call, args: popArgsWith(call, names) }, keys[0]!, places);
    if (!isNilReply(reply)) return reply;
  }
}

/** Runs the command once. `key` is one of its keys. */
function* take(session: Session, call: FoundCall, key: NamedKey, places: BlockedPlaces): Task<string> {
  const taking = { ...session, pop: call.command.requeue === undefined ? undefined : call };
  return onlyReplyIn(yield* runTransaction(taking, { watched: places.guardFor(key), calls: [call] }));
}

function* streamTaker(session: Session, call: FoundCall): Task<Taker | string | null> {
  const { command, args, dbIndex } = call;
  const nowMs = Math.floor(session.clock.monotonicMs());
  const context = { keyspace: { level: featureLevel }, nowMs, isForScript: false };
  const options = readReadOptions(args, command.flags.includes("write") ? "xreadgroup" : "xread", context);
  if (typeof options === "string" || options.blockMs === null) return null;
  const { keys, group, claimIdleMs } = options;
  let { ids } = options;
  if (group === null && ids.includes("$")) {
    const calls = keys.map((key) => ({ command: lastIdCommand, args: [lastIdCommand.name, key], dbIndex }));
    const found = yield* runTransaction(session, { watched: [], calls }, [call]);
    if (isErrorReply(found)) return found;
    const lastIds = elementsIn(found).map(textIn);
    ids = ids.map((id, at) => (id === "$" ? lastIds[at]! : id));
  }
  return {
    deadlineMs: deadlineAfter(Number(options.blockMs), nowMs),
    pollMs:
      claimIdleMs === null ? pollMsMax : Math.min(Math.max(claimIdleMs, claimPollMs.min), claimPollMs.max),
    *attempt(places) {
      const read = { ...call, args: [...args.slice(0, -ids.length), ...ids] };
      const reply = yield* take(session, read, { dbIndex, key: keys[0]! }, places);
      // Those streams were empty.
      if (isNilReply(reply)) ids = ids.map((id) => (id === "+" ? "0-0" : id));
      return reply;
    },
    awaited: () => ({
      keys: keys.map((key) => ({ dbIndex, key })),
      type: "stream",
      group: group?.name ?? null,
      ids,
    }),
  };
}
