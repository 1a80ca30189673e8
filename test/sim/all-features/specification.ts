// The specification: one engine without limits, network or shards. The differential tests tie it to Redis.

import { nobody } from "../../../src/engine/call.ts";
import { goesThroughLog } from "../../../src/engine/command.ts";
import { noEvents } from "../../../src/engine/execution-events.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { transactionArgs } from "../../../src/engine/transactions/codec.ts";
import { tokenOf } from "../../../src/engine/transactions/watch-tokens.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { dumpOf } from "../../../src/rdb/dump.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { ReplyParser, type ReplyValue } from "../../../src/resp/reply-parser.ts";
import { isString, type Value } from "../../../src/values/value.ts";
import { contentOf } from "../../support/value-content.ts";
import { KeyWatch } from "../../../src/server/messaging/key-watch.ts";
import { isEndless } from "./call-source.ts";
import { isForeignKey } from "./features.ts";
import { type Args, commandOf, commands, type Operation } from "./operation.ts";
import { textOf } from "../world/virtual-client.ts";

const coreTypes = ["list", "set", "hash", "zset", "stream"];
/** Those of `notify-keyspace-events KA`. */
const eventClasses = new Set("Kg$lshzxetd");
const caller = { ...nobody, mayRunLong: true };
const ignore = (): void => undefined;

export type Watched = Parameters<typeof transactionArgs>[0];

export class Specification {
  readonly keyspace = new Keyspace(databaseCount);
  /** The messages of the last write, each as its channel and its text. */
  published: Args[] = [];
  /** The same for its keyspace notifications. */
  notified: Args[] = [];
  changedKeys: string[] = [];
  readonly #execution: Execution;
  readonly #reply = new ReplyBuffer();
  #index = 0;
  #revision = 0;

  constructor() {
    const published = (channel, text) => (this.published.push([channel, text]), 0);
    this.#execution = new Execution(this.keyspace, commands, { ...noEvents, published });
    this.keyspace.observer = new KeyWatch({
      tracking: { keyChanged: (key) => this.#keyChanged(key), writeOf: ignore },
      buffer: { isRead: false, interrupt: ignore },
      revision: () => 0,
      eventClasses: () => eventClasses,
      publish: (channel, event) => this.notified.push([channel, event]),
    });
  }

  /** An event that changes nothing, such as that of an LTRIM which removes no element, makes no cached reply stale. */
  #keyChanged(key: string): void {
    if (this.keyspace.revision !== this.#revision) this.changedKeys.push(key);
    this.#revision = this.keyspace.revision;
  }

  /** The clocks of several shards differ, so this one may go back. */
  setClock(clockMs: number): void {
    this.#revision = this.keyspace.revision;
    this.published = [];
    this.notified = [];
    this.changedKeys = [];
    this.keyspace.setClockBack(Math.min(clockMs, this.keyspace.clockMs));
    this.#execution.beginEntry(++this.#index, clockMs, 1);
  }

  /** A blocking command times out at once. */
  run(operation: Operation, watched: Watched): ReplyValue {
    const { calls, connection, dbIndex, kind } = operation;
    const inner = calls.map((args) => ({ args, dbIndex }));
    const isWrite = calls.some((args) => goesThroughLog(commandOf(args)));
    const args = kind === "transaction" ? transactionArgs(watched, inner, isWrite) : calls[0];
    return this.call(args, dbIndex, connection.protocol);
  }

  call(args: Args, dbIndex: number, protocol: 2 | 3 = 2): ReplyValue {
    const call = {
      command: commandOf(args),
      args,
      dbIndex,
      caller: { ...caller, speaksResp3: protocol === 3 },
    };
    const reply = this.#reply;
    reply.protocol = protocol;
    const waiterId = goesThroughLog(call.command)
      ? this.#execution.run(call, reply)
      : this.#execution.read(call, reply, { nowMs: this.keyspace.clockMs });
    if (waiterId !== 0) {
      this.#execution.end(waiterId, null);
      reply.nilArray();
    }
    const parser = new ReplyParser();
    parser.push(Uint8Array.from(reply.takeAll()));
    return parser.next();
  }

  /** Null if the operation would have this reply now, and no effect; otherwise what it would do. */
  differenceTo(reply: ReplyValue, operation: Operation, watched: Watched): string | null {
    const { keyspace } = this;
    const { revision } = keyspace;
    const savepoint = operation.calls.some((args) => goesThroughLog(commandOf(args)))
      ? keyspace.beginSavepoint()
      : null;
    const expected = this.run(operation, watched);
    const isSame = isSameReply(operation, expected, reply);
    const after = isSame && keyspace.revision !== revision ? dataOf([keyspace]) : null;
    savepoint?.rollBack();
    const publishes = expected.kind !== "nil" && operation.calls.some((args) => args.some(isPublish));
    // Within that savepoint, a limit has not stopped the whole operation. It does now, so nothing changes.
    const mayBeStopped =
      operation.calls.some(isEndless) || errorsIn(expected).some((text) => reply.text?.endsWith(text));
    if (reply.kind === "error" && mayBeStopped && !isSame)
      return isSameReply(operation, this.run(operation, watched), reply) ? null : textOf(expected);
    if (!isSame) return textOf(expected);
    return !publishes && (after === null || Bun.deepEquals(after, dataOf([keyspace]))) ? null : "a change";
  }

  watch({ calls, dbIndex }: Operation): Watched {
    return calls[0]
      .slice(1)
      .map((key) => ({ dbIndex, key, token: tokenOf(this.keyspace, { dbIndex, key }) }));
  }
}

/** Whether a client could tell the two replies to `operation` apart by more than an order that Redis leaves open. */
export function isSameReply(operation: Operation, one: ReplyValue, other: ReplyValue): boolean {
  return Bun.deepEquals(comparable(operation, one), comparable(operation, other));
}

function comparable({ calls, kind }: Operation, reply: ReplyValue) {
  return kind === "transaction" ? comparableAll(calls, reply) : comparableOne(calls[0], reply);
}

function comparableAll(calls: readonly Args[], reply: ReplyValue) {
  return reply.kind === "array" ? reply.items.map((item, at) => comparableOne(calls[at], item)) : reply;
}

function comparableOne(args: Args | undefined, reply: ReplyValue) {
  if (args === undefined || reply.kind === "error") return reply;
  if (args[0] === "EVAL") return comparableAll(callsOfScript(args), reply);
  // The specification has no subscribers.
  if (isPublish(args[0])) return reply.kind;
  const isUnordered = commandOf(args).tips?.includes("nondeterministic_output_order") === true;
  const items = reply.items ?? reply.entries;
  return isUnordered && items !== undefined ? items.map((item) => Bun.inspect(item)).toSorted() : reply;
}

function isPublish(word: string): boolean {
  return word === "PUBLISH" || word === "SPUBLISH";
}

function errorsIn(reply: ReplyValue): string[] {
  return reply.items?.flatMap((item) => (item.kind === "error" ? item.text : errorsIn(item))) ?? [];
}

function callsOfScript(args: Args): Args[] {
  const calls = [];
  for (let at = 3 + Number(args[2]); at < args.length - 1; at += 1 + Number(args[at]))
    calls.push(args.slice(at + 1, at + 1 + Number(args[at])));
  return calls;
}

/** The keys of all `keyspaces` that have not expired, without the foreign ones. */
export function dataOf(keyspaces: readonly Keyspace[]): Map<string, unknown> {
  const data = new Map();
  for (const { databases } of keyspaces)
    for (const database of databases)
      for (const { key } of database.listing.storedEntries()) {
        const entry = database.peek(key, true);
        if (entry === undefined || isForeignKey(key)) continue;
        const name = `${JSON.stringify(key)} of database ${database.index}`;
        data.set(data.has(name) ? `a second ${name}` : name, [entry.expireAtMs, partsOf(entry.value)]);
      }
  return data;
}

/** A consumer's seen-time is left out, because the leader may not have logged it yet. */
function partsOf(value: Value): unknown {
  if (!isString(value) && !coreTypes.includes(value.type)) return dumpOf(value);
  const content = contentOf(value);
  return content[0] === "stream"
    ? content.map((part) => (part[0] === "consumer" ? part.slice(0, 2) : part))
    : content;
}
