// Judges every reply and message of a history by the specification. That runs the writes in the order of the run, and so passes through
// the states 0, 1, 2, …. Each connection is followed through them:
//
//   a write that took effect   must be next in its connection, and have the specification's reply
//   any other operation        must have the specification's reply, and no effect, in a state between its arrival and its reply
//   a message                  must come at the place of its PUBLISH
//
// An operation takes the earliest state that fits, which leaves the most states to those behind it.

import { featureLevel } from "../../../src/base/version.ts";
import type { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { textOf } from "../world/virtual-client.ts";
import { type Causes, hasUnknownOutcome, isDeviating, isUnblocked } from "./deviations.ts";
import type { Execution } from "./executions.ts";
import { checkInvalidations, checkOwnInvalidations } from "./invalidations.ts";
import { checkMessages, type Published } from "./messages.ts";
import { checkNotifications, type Notified } from "./notifications.ts";
import {
  brief,
  type Connection,
  describeOperation,
  errorOf,
  type Operation,
  timeoutMsOf,
  commandOf,
} from "./operation.ts";
import { patienceMs } from "./plan.ts";
import { checkRevocations, type Revocation } from "./revocations.ts";
import { dataOf, isSameReply, Specification, type Watched } from "./specification.ts";
import type { Write } from "./write-order.ts";
import { type InnerCall } from "../../../src/engine/transactions/codec.ts";
import { type ReplyValue } from "../../../src/resp/reply-parser.ts";

export interface CheckedRun {
  readonly connections: readonly Connection[];
  readonly writes: readonly Write[];
  readonly causes: Causes;
  readonly revocations: readonly Revocation[];
  /** Of the shards, at the end. */
  readonly keyspaces: readonly Keyspace[];
  /** When the clients that were still blocked have left. */
  readonly endMs: number;
  /** Is told the earliest state that an operation can have seen. */
  readonly placed?: (operation: Operation, state: number) => void;
}

/** How far a connection has been followed. */
interface Cursor {
  readonly connection: Connection;
  at: number;
  /** What the specification has replied to the next operation so far. */
  tried: Set<string>;
  /** Each WATCH that can still be placed in a later state. There are several if the outcome of a transaction is unknown. */
  openWatches: Operation[];
}

/** A timeout may end so much too early, because clocks count whole milliseconds. */
const timeoutSlackMs = 3;
const shownOperationsMax = 6;

export class Checker {
  readonly #run: CheckedRun;
  readonly #specification = new Specification();
  readonly #cursors: Map<Connection, Cursor>;
  /** The state in which each write runs, or its last attempt. */
  readonly #places = new Map<Operation, number>();
  /** The keys of each WATCH in the first and in the last state that it may have seen. */
  readonly #watched = new Map<Operation, { first: Watched; last: Watched }>();
  readonly #published: Published[] = [];
  readonly #notified: Notified[] = [];
  readonly #changedKeys = new Map<Operation, readonly string[]>();
  /** By their texts: the writes that have published them. */
  readonly #publishers = new Map<string, Operation>();
  /** The executions that have taken elements which no client has got, and which are not put back yet. */
  readonly #taken: (Write & { reply: ReplyValue })[] = [];
  /** The blocking pops without a reply that have found an element in every state from their arrival to their execution. */
  readonly #neverBlocked: Set<Operation>;
  #state = 0;

  constructor(run: CheckedRun) {
    this.#run = run;
    this.#cursors = new Map(
      run.connections.map((connection) => [
        connection,
        { connection, at: 0, tried: new Set(), openWatches: [] },
      ]),
    );
    this.#neverBlocked = new Set(
      run.connections.flatMap(({ operations }) => operations.find(isOpenPop) ?? []),
    );
    for (const [place, { operation }] of run.writes.entries()) {
      if (operation !== null) this.#places.set(operation, place);
      for (const arg of operation?.calls.flat() ?? [])
        if (arg.startsWith("message ")) this.#publishers.set(arg, operation);
    }
  }

  /** Throws at the first thing that is wrong. */
  check(): void {
    const { connections, keyspaces, writes } = this.#run;
    // At the time 0, a TTL of 2^63 - 1 ms would not overflow.
    this.#specification.setClock(writes[0]?.clockMs ?? 1);
    for (; this.#state <= writes.length; this.#state++) {
      for (const cursor of this.#cursors.values()) this.#advance(cursor);
      for (const pop of this.#neverBlocked) if (this.#mayBlock(pop)) this.#neverBlocked.delete(pop);
      if (this.#state < writes.length) this.#write(writes[this.#state]);
    }
    for (const cursor of this.#cursors.values()) this.#checkEnd(cursor);
    for (const write of this.#taken) this.#checkTaken(write);
    const hasShards = keyspaces.length > 1;
    for (const connection of connections) {
      checkMessages(connection, { ...this.#run, hasShards, published: this.#published });
      if (connection.endedMs >= this.#run.endMs)
        checkInvalidations(connection, this.#specification, this.#run.causes);
      checkOwnInvalidations(connection, this.#changedKeys);
      checkNotifications(connection, { ...this.#run, notified: this.#notified });
      checkRevocations(connection, { ...this.#run, published: this.#published });
      this.#checkClosing(connection);
    }
    const [expected, found] = [dataOf([this.#specification.keyspace]), dataOf(keyspaces)];
    for (const name of new Set([...expected.keys(), ...found.keys()])) {
      const [one, other] = [found, expected].map((data) => JSON.stringify(data.get(name)) ?? "missing");
      if (one !== other) throw new Error(`key ${name} is ${brief(one, 500)}, and not ${brief(other, 500)}`);
    }
  }

  #advance(cursor: Cursor): void {
    const { operations } = cursor.connection;
    cursor.openWatches = cursor.openWatches.filter(({ answeredMs }) => this.#hasBegunBy(answeredMs));
    for (const watch of cursor.openWatches) this.#watched.get(watch).last = this.#specification.watch(watch);
    for (; cursor.at < operations.length && this.#settles(cursor, operations[cursor.at]); cursor.at++) {
      cursor.tried.clear();
      this.#run.placed?.(operations[cursor.at], this.#state);
    }
  }

  #mayBlock(pop: Operation): boolean {
    const place = this.#places.get(pop);
    if (place === undefined) return true;
    if (this.#state >= place || this.#hasEndedBefore(pop.arrivedMs)) return false;
    return this.#specification.differenceTo({ kind: "nil" }, pop, []) === null;
  }

  /** Whether the operation has its place in this state, or needs none. Throws if no later state can be its place. */
  #settles(cursor: Cursor, operation: Operation): boolean {
    const { answeredMs, kind, sentMs } = operation;
    const place = this.#places.get(operation);
    if (kind === "message") return this.#settlesMessage(cursor, operation);
    if (isDeviating(errorOf(operation))) {
      if (this.#run.causes.explain("error", operation, [sentMs, answeredMs])) return true;
      this.#fail(cursor, "an error has no cause");
    }
    if (place !== undefined && this.#run.writes[place].isHeard) return place < this.#state;
    if (hasUnknownOutcome(operation)) return true;
    if (this.#hasEndedBefore(operation.arrivedMs)) return false;
    if (this.#fits(cursor, operation)) return true;
    if ((this.#run.writes[this.#state]?.execution.atMs ?? Infinity) <= answeredMs) return false;
    return this.#fail(cursor, `no state gives this reply, but ${[...cursor.tried].join(" or ")}`);
  }

  #fits(cursor: Cursor, operation: Operation): boolean {
    const { answeredMs, kind, reply, sentMs } = operation;
    if (kind === "watch") {
      const first = this.#specification.watch(operation);
      this.#watched.set(operation, { first, last: first });
      cursor.openWatches.push(operation);
    }
    if (kind === "subscribe" || kind === "unsubscribe")
      return textOf(reply).startsWith(`[${operation.calls[0].join(", ")}, `);
    const endsEarly = () => this.#run.causes.explain("early timeout", operation, [sentMs, answeredMs]);
    if (isWait(operation)) return hasWaitedForCopies(operation, endsEarly);
    if (kind === "watch" || kind === "local") return reply.kind !== "error";
    if (isUnblocked(operation, this.#run.causes)) return true;
    const timeoutMs = timeoutMsOf(operation);
    const isEarly = reply.kind === "nil" && answeredMs - sentMs < (timeoutMs ?? 0) - timeoutSlackMs;
    if (isEarly && !endsEarly()) this.#fail(cursor, "a blocked command has timed out too early");
    const isAborted = kind === "transaction" && reply.kind === "nil";
    if (
      isAborted &&
      operation.watch !== null &&
      this.#run.causes.explain("failed EXEC", operation, [operation.watch.sentMs, answeredMs])
    )
      return true;
    const difference = this.#specification.differenceTo(
      reply,
      operation,
      this.#watchedBy(operation, isAborted ? "first" : "last"),
    );
    if (difference !== null) cursor.tried.add(brief(difference, 200));
    return difference === null;
  }

  #settlesMessage(cursor: Cursor, message: Operation): boolean {
    const publisher = this.#publishers.get(message.calls[0][1]);
    if (publisher === undefined) this.#fail(cursor, "nothing that took effect has published this message");
    const place = this.#places.get(publisher);
    if (this.#state === place || this.#state === place + 1) return true;
    if (this.#run.causes.explain("message out of place", message, [publisher.sentMs, message.answeredMs]))
      return true;
    if (this.#state < place) return false;
    return this.#fail(
      cursor,
      `the message comes after a reply from a later state; ${describeOperation(publisher)}`,
    );
  }

  #write(write: Write): void {
    const { clockMs, execution, operation } = write;
    this.#specification.setClock(clockMs);
    if (execution.kind === "requeue") this.#requeue(execution.calls[0]);
    if (execution.kind === "eviction") this.#evict(execution);
    // What has expired by now is not the doing of this write.
    const { changedKeys, notified } = this.#specification;
    const [expiredKeyCount, expiredCount] = [changedKeys.length, notified.length];
    if (operation !== null) this.#runOperation(write);
    if (write.isHeard) this.#changedKeys.set(operation, changedKeys.slice(expiredKeyCount));
    const causedMs = operation?.sentMs ?? execution.atMs;
    const hasTransferred = execution.hasTransferred === true;
    for (const [at, [channel, event]] of notified.entries())
      this.#notified.push({
        channel,
        event,
        causedMs,
        hasTransferred,
        write: at < expiredCount ? null : operation,
      });
  }

  #runOperation(write: Write): void {
    const { attempt, execution, isHeard, operation } = write;
    const specification = this.#specification;
    const cursor = this.#cursors.get(operation.connection);
    if (isHeard && cursor.connection.operations[cursor.at] !== operation)
      this.#fail(
        cursor,
        `no state before a later write gives this reply, but ${[...cursor.tried].join(" or ")}; that write is ${describeOperation(operation)}`,
      );
    // The previous level does not undo an operation that a limit stops.
    specification.keyspace.level = execution.level;
    const expected =
      attempt === null || isHeard
        ? specification.run(operation, this.#watchedBy(operation, "last"))
        : specification.call(attempt, operation.dbIndex);
    specification.keyspace.level = featureLevel;
    for (const [channel, text] of specification.published)
      this.#published.push({ channel, text, publisher: operation });
    if (!isHeard && attempt !== null && expected.kind !== "nil" && expected.kind !== "error")
      this.#taken.push({ ...write, reply: expected });
    if (!isHeard) return;
    cursor.openWatches = [];
    if (!isSameReply(operation, expected, operation.reply))
      this.#fail(cursor, `the specification replies ${brief(textOf(expected), 400)}`);
  }

  #requeue({ args, dbIndex }: InnerCall): void {
    const isNamed = ({ calls: [[name]] }: Operation): boolean =>
      args.some((arg) => arg.toLowerCase() === name.toLowerCase());
    const at = this.#taken.findLastIndex(
      ({ operation, reply }) =>
        operation.dbIndex === dbIndex && textOf(reply.items?.[0] ?? reply) === args[2] && isNamed(operation),
    );
    if (at < 0) throw new Error(`${args.join(" ")} puts back what no client has missed`);
    this.#taken.splice(at, 1);
    this.#specification.call(args, dbIndex);
  }

  #evict({ evictedMs: atMs, calls: [{ args, dbIndex }] }: Execution): void {
    if (!this.#run.causes.had("eviction", [atMs, atMs]))
      throw new Error(`at ${atMs}, an eviction has no cause: ${args.join(" ")}`);
    this.#specification.call(args, dbIndex);
  }

  /** A pop that does not block is like any write whose reply is lost. A moved or delivered element is still in the data. */
  #checkTaken({ execution: { atMs, loggedMs = atMs }, operation }: Write): void {
    const mayBeLost = timeoutMsOf(operation) !== null && commandOf(operation.calls[0]).pop !== undefined;
    const { causes } = this.#run;
    // A pop that ends at its timeout during an outage relies on a node that still has its reply.
    const isUnknown =
      hasUnknownOutcome(operation) || (mayBeLost && causes.had("restart", [atMs, operation.answeredMs]));
    // During a fault, a node or gateway keeps asking for the reply after its client has gone.
    const { endedMs, hasLeft } = operation.connection;
    const askedMs = causes.had("server", [atMs, atMs]) ? patienceMs : 0;
    const toldMs = operation.reply !== null ? operation.answeredMs : hasLeft ? 0 : endedMs;
    const untilMs = Math.max(atMs, toldMs) + askedMs;
    // An entry may be committed long after the process that would put its element back has died.
    const hasDied = causes.had("loss", [loggedMs, atMs], operation.connection.target);
    // As in Redis, a client may only have ended its input, so it gets the reply of a pop that has not blocked, however late that runs.
    const isLate = operation.connection.hasLeft && this.#neverBlocked.has(operation);
    const fromMs = isLate ? operation.sentMs : hasDied ? loggedMs : atMs;
    // A process that has only hung in between can still lose the element for another cause.
    const isExplained = (sinceMs) => causes.explain("lost element", operation, [sinceMs, untilMs]);
    if (isUnknown && (!mayBeLost || isExplained(fromMs) || (hasDied && endedMs > atMs && isExplained(atMs))))
      return;
    const end = `the connection was closed at ${endedMs} by the ${hasLeft ? "client" : "server"}`;
    throw new Error(
      `what was taken at ${atMs} has reached no client, and was not put back; ${end}\n  ${describeOperation(operation)}`,
    );
  }

  #watchedBy({ watch }: Operation, state: "first" | "last"): Watched {
    return this.#watched.get(watch)?.[state] ?? [];
  }

  /** A command that was still blocked at the end has nothing to take. */
  #checkEnd(cursor: Cursor): void {
    const { endedMs, operations } = cursor.connection;
    if (cursor.at < operations.length) this.#fail(cursor, "it has no place in any state");
    const open = operations.find(({ reply }) => reply === null);
    if (open === undefined || endedMs !== this.#run.endMs) return;
    // No replica may know its outcome then, and its connection is closed after `leader-wait-timeout`.
    if (this.#run.causes.had("restart", [open.sentMs, endedMs]) && this.#isInDoubt(open)) return;
    cursor.at = operations.indexOf(open);
    const served = this.#specification.differenceTo({ kind: "nil" }, open, []);
    // A key that gets another type wakes no client, and nor does the deletion of its consumer.
    if (served !== null && served !== "a change" && !served.startsWith("-WRONGTYPE"))
      this.#fail(cursor, `it is still blocked, although it could be served: ${brief(served, 200)}`);
  }

  /** A command that has not blocked has ended at its first attempt, but the client has not heard of that. */
  #isInDoubt(operation: Operation): boolean {
    return this.#specification.differenceTo({ kind: "nil" }, operation, [])?.startsWith("-") === true;
  }

  #checkClosing(connection: Connection): void {
    const { endedMs, hasLeft, name, operations, target } = connection;
    if (connection.hasEndedInput === true && endedMs >= this.#run.endMs)
      throw new Error(`${target} has not closed ${name}, which has ended its input`);
    if (hasLeft || endedMs === Infinity) return;
    const open = operations.filter(({ reply }) => reply === null);
    // As in Redis, the end of the input ends a command that may block.
    const isOwedNothing = open.length === 0 || timeoutMsOf(open[0]) !== null || isWait(open[0]);
    if (connection.hasEndedInput === true && isOwedNothing) return;
    // A subscriber that has missed a message still gets the replies to the commands that have started.
    const oldest = operations.find(
      ({ answeredMs, kind, reply }) => reply === null || (kind !== "message" && answeredMs >= endedMs - 1),
    );
    if (this.#run.causes.explain("closed connection", connection, [oldest?.sentMs ?? endedMs, endedMs]))
      return;
    const problem = `${target} has closed ${name} at ${endedMs} without a cause`;
    throw new Error([problem, ...open.slice(0, shownOperationsMax).map(describeOperation)].join("\n  "));
  }

  /** Of the current state. */
  #hasBegunBy(atMs: number): boolean {
    return this.#state === 0 || this.#run.writes[this.#state - 1].execution.atMs <= atMs;
  }

  #hasEndedBefore(atMs: number): boolean {
    const write = this.#run.writes[this.#state];
    return write !== undefined && (write.latestMs ?? write.execution.atMs) < atMs;
  }

  #fail({ at, connection }: Cursor, problem: string): never {
    const { operations } = connection;
    const earlier = operations.slice(Math.max(0, at - shownOperationsMax), at).map(describeOperation);
    const writes = this.#run.writes.slice(Math.max(0, this.#state - shownOperationsMax), this.#state + 1);
    const lines = [problem, ...(at < operations.length ? [describeOperation(operations[at])] : [])];
    throw new Error(
      [...lines, "before it:", ...earlier, "the last writes:", ...writes.map(describeWrite)].join("\n  "),
    );
  }
}

function isOpenPop(operation: Operation): boolean {
  return operation.reply === null && timeoutMsOf(operation) !== null;
}

function isWait({ calls }: Operation): boolean {
  return calls[0]?.[0] === "WAIT";
}

/** A shard has at most six copies besides its leader's. */
function hasWaitedForCopies(
  { answeredMs, calls: [[, wanted, timeoutMs]], reply, sentMs }: Operation,
  endsEarly: () => boolean,
): boolean {
  const count = Number(textOf(reply));
  const hasWaited = answeredMs - sentMs >= Number(timeoutMs) - timeoutSlackMs;
  return count <= 6 && (count >= Number(wanted) || hasWaited || endsEarly());
}

function describeWrite({ execution: { atMs, calls, kind }, operation }: Write): string {
  const what =
    operation === null ? `${kind} ${calls[0]?.args.join(" ") ?? ""}` : describeOperation(operation);
  return `at ${atMs.toFixed(1)}: ${what}`;
}
