// Pops and stream reads on several shards, with or without a timeout. The command runs as a transaction, in which it cannot block. While it
// finds nothing, the coordinator waits for a signal from any of the shards, and tries again.

import { callback, type Task } from "../../../archive/task.ts";
import type { Timer } from "../../../base/clock.ts";
import { featureLevel } from "../../../base/version.ts";
import { awaitArgs, type Awaited, lastIdCommand } from "../../../commands/waiting/await.ts";
import {
  elementsIn,
  errorReply,
  integerReply,
  isErrorReply,
  isNilReply,
  nilArrayReply,
  textIn,
} from "../../../engine/slots/encoded-replies.ts";
import { type FoundCall, foundCalls } from "../../../engine/slots/footprint.ts";
import { isWellFormedPop, popArgsWith } from "../../../engine/slots/pops.ts";
import { keysOf } from "../../../engine/keys-of.ts";
import { parseEnd } from "../../../commands/lists/ends.ts";
import { readReadOptions } from "../../../commands/streams/read-arguments.ts";
import { deadlineAfter, readDeadline } from "../../../commands/waiting/timeout.ts";
import { errors } from "../../../resp/errors.ts";
import { pause, type Session } from "./session.ts";
import { runCommand, runTransaction } from "./transaction.ts";

/** How the client's side sees a command that waits. */
export interface Blocking {
  /** The command has found nothing for the first time. */
  began(): void;
  /** Set while the command waits; ends it with a timeout or an error. */
  interrupt: ((how: "timeout" | "error") => void) | null;
}

/** One command that may have to wait. */
interface Taker {
  /** On the monotonic clock; null if it does not wait. */
  readonly deadlineMs: number | null;
  /** It is tried again after this long even without a signal. */
  readonly pollMs: number;
  /** Its reply, which is nil if it has found nothing. */
  attempt(): Task<string>;
  /** With the keys of all shards. */
  awaited(): Awaited;
}

/** A shard whose machine has vanished sends no signal. */
const pollMsMax = 5000;
const claimPollMs = { min: 10, max: 1000 } as const;
const afterFailureMs = 20;

/** Returns the encoded reply of a command, which need not be one that waits. */
export function* runBlocking(session: Session, call: FoundCall, blocking: Blocking): Task<string> {
  const taker = yield* takerOf(session, call);
  if (taker === null) return yield* runCommand(session, call);
  if (typeof taker === "string") return taker;
  const { clock, requester } = session;
  const timeout = nilArrayReply(requester.reply.protocol);
  for (let isFirst = true; ; isFirst = false) {
    const reply = yield* taker.attempt();
    const { deadlineMs } = taker;
    // A blocked command stays blocked during a failover.
    const isPassing = !isFirst && reply.startsWith("-TRYAGAIN ");
    if (deadlineMs === null || (!isNilReply(reply) && !isPassing)) return reply;
    if (requester.isClosed) return timeout;
    if (isFirst) blocking.began();
    const leftMs = deadlineMs - clock.monotonicMs();
    const signal = yield* signalFor(session, taker.awaited(), Math.min(leftMs, taker.pollMs), blocking);
    if (signal === "error") return errorReply(errors.unblocked);
    if (signal === "timeout" || (signal === "time" && leftMs <= taker.pollMs)) return timeout;
    if (signal === "failed") yield* pause(session, afterFailureMs);
    if (clock.monotonicMs() > deadlineMs && signal === "failed") return timeout;
    if (requester.hasGone?.() === true) return timeout;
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
    attempt: () => popFirst(session, call, keys),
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
function* popFirst(session: Session, call: FoundCall, keys: readonly string[]): Task<string> {
  const { dbIndex } = call;
  const calls = foundCalls(
    session.commands,
    keys.map((key) => ({ dbIndex, args: ["exists", key] })),
  );
  for (;;) {
    const existing = yield* runTransaction(session, { watched: [], calls }, [call]);
    if (isErrorReply(existing)) return existing;
    const first = elementsIn(existing).indexOf(integerReply(1));
    if (first < 0) return nilArrayReply(session.requester.reply.protocol);
    const reply = yield* runCommand(session, { ...call, args: popArgsWith(call, keys.slice(0, first + 1)) });
    if (!isNilReply(reply)) return reply;
  }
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
    *attempt() {
      const reply = yield* runCommand(session, { ...call, args: [...args.slice(0, -ids.length), ...ids] });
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

type Signal = "ready" | "failed" | "time" | "timeout" | "error";

function signalFor(session: Session, awaited: Awaited, waitMs: number, blocking: Blocking): Task<Signal> {
  const { calls, clock } = session;
  const layout = session.layout();
  const byShard = Map.groupBy(awaited.keys.keys(), (at) => layout.shardOf(awaited.keys[at]!));
  return callback((done) => {
    const cancels: (() => void)[] = [];
    const end = (signal: Signal): void => {
      if (blocking.interrupt !== end) return;
      blocking.interrupt = null;
      timer.cancel();
      for (const cancel of cancels) cancel();
      done(signal);
    };
    const timer: Timer = clock.after(Math.max(0, waitMs), () => end("time"));
    blocking.interrupt = end;
    for (const [shardId, positions] of byShard) {
      const keys = positions.map((at) => awaited.keys[at]!);
      const args = awaitArgs({ ...awaited, keys, ids: positions.flatMap((at) => awaited.ids[at] ?? []) });
      const call = { shardId, args, dbIndex: keys[0]!.dbIndex, untilMs: Infinity };
      cancels.push(calls.ask(call, (reply) => end(reply === integerReply(1) ? "ready" : "failed")));
    }
  });
}
