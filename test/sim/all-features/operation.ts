// What a client has sent and received. An operation is a command, a transaction or a script; a message is recorded like a reply.

import { allCommands } from "../../../src/commands/all-commands.ts";
import { goesThroughLog } from "../../../src/engine/command.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { textOf } from "../world/virtual-client.ts";
import { keysOf } from "../../../src/engine/keys-of.ts";

export const commands = new CommandTable(allCommands);

export type Args = readonly string[];

/** `local` is a command about the connection, which replies OK, or WAIT. */
export type OperationKind =
  "command" | "transaction" | "watch" | "local" | "subscribe" | "unsubscribe" | "message";

export interface Operation {
  readonly kind: OperationKind;
  /** One, unless it is a transaction. For a message: the name of its subscription, and its text. */
  readonly calls: readonly Args[];
  readonly dbIndex: number;
  readonly connection: Connection;
  /** The WATCH before a transaction. */
  readonly watch: Operation | null;
  readonly sentMs: number;
  /** When its node or gateway has read its first byte. */
  arrivedMs?: number;
  /** Infinity while it is open. */
  answeredMs: number;
  /** Null if the connection has ended first. */
  reply: ReplyValue | null;
  /** Its node or gateway had no leader, or a replaced one, when it was sent or answered. */
  lacksLeader?: boolean;
}

export interface Connection {
  readonly name: string;
  /** The client's machine, and the node or gateway. */
  readonly host: string;
  readonly target: string;
  readonly protocol: 2 | 3;
  /** In the order of their replies, and then those without one. */
  readonly operations: Operation[];
  /** How many operations wait for their replies. */
  openCount: number;
  /** Null without CLIENT TRACKING. Each has its keys, or null for all, and the number of `operations` before it. */
  readonly invalidations: { readonly keys: Args | null; readonly replyCount: number }[] | null;
  /** Each has the number of `operations` before it. */
  readonly notifications: { readonly channel: string; readonly event: string; readonly replyCount: number }[];
  /** Infinity while it is open. */
  endedMs: number;
  /** The client has ended it. */
  hasLeft: boolean;
  /** A real socket does not tell whether bytes have arrived after its end. */
  readonly socket?: { readonly hasReadAll?: boolean };
  /** The client has ended only its input, and reads on. */
  hasEndedInput?: boolean;
}

export const allNotifications = "__keyspace@*";

/** The name of a subscription tells its kind. Any other pattern than `allNotifications` matches one channel. */
export function subscribingCommandOf(kind: "subscribe" | "unsubscribe", name: string): string {
  return (isShardChannel(name) ? "s" : /[[*]/.test(name) ? "p" : "") + kind;
}

export function isShardChannel(name: string): boolean {
  return name.startsWith("shard");
}

export function channelOf(name: string): string {
  return name.replaceAll(/[[\]]/g, "");
}

/** A coordinator shortens longer arguments where it names the commands of a transaction. */
const signedBytesMax = 256;

/** The data command of a call; null for any other, and for one with a wrong number of arguments. */
export function commandOf(args: Args) {
  const found = commands.lookup(args);
  return found.kind === "command" && found.command.scope === "data" ? found.command : null;
}

/**
 * What a write has in common with each form in which it may be logged; null for a read. Clients never have two open writes with the
 * same signature, so it tells whose write a logged one is.
 */
export function signatureOf(given: Args, dbIndex: number): string | null {
  const command = commandOf(given);
  if (command === null || !goesThroughLog(command)) return null;
  const args = command.beforeLogging?.(given) ?? given;
  if (command.split !== undefined && command.group !== "pubsub") return command.name;
  // A pop from several shards is logged without the keys behind the first one that exists.
  if (command.pop !== undefined)
    return JSON.stringify([dbIndex, command.name, args[keysOf(command, args)[0]]]);
  const timeoutAt = command.waits?.(args) === true ? command.timeoutOf?.(args).at : -1;
  const texts = args.map((arg, at) => (at === timeoutAt ? "" : arg.slice(0, signedBytesMax).toLowerCase()));
  return JSON.stringify([command.group === "pubsub" ? 0 : dbIndex, ...texts]);
}

export function isOnData({ kind }: Operation): boolean {
  return kind === "command" || kind === "transaction";
}

export function keysIn(given: Args): string[] {
  const args = commandOf(given).beforeLogging?.(given) ?? given;
  return keysOf(commandOf(args), args).map((at) => args[at]);
}

export function signaturesOf({ calls, dbIndex }: Pick<Operation, "calls" | "dbIndex">): string[] {
  return calls.flatMap((args) => signatureOf(args, dbIndex) ?? []);
}

/** How long a blocking command waits at most; null for any other operation. */
export function timeoutMsOf({ calls, kind }: Pick<Operation, "calls" | "kind">): number | null {
  const command = kind === "command" ? commandOf(calls[0]) : null;
  if (command?.waits?.(calls[0]) !== true) return null;
  const { at, unitMs } = command.timeoutOf(calls[0]);
  return Number(calls[0][at]) * unitMs || Infinity;
}

/**
 * The text of its error reply; null if it has another reply, or none. In a transaction that only reads, each command can get OOM. In a
 * transaction or script whose user has just been deleted, each call is denied.
 */
export function errorOf(operation: Operation): string | null {
  const { kind, reply } = operation;
  if (reply?.kind === "error") return reply.text;
  if (reply !== null && isDenied(reply)) return "NOPERM for all calls";
  const items = kind === "transaction" ? (reply?.items ?? []) : [];
  const refused = items.find((item) => item.kind === "error" && item.text.startsWith("OOM "));
  return refused !== undefined && signaturesOf(operation).length === 0 ? refused.text : null;
}

function isDenied(reply: ReplyValue): boolean {
  if (reply.kind === "error") return /^(NOPERM|ERR ACL failure in script)/.test(reply.text);
  return reply.kind === "array" && reply.items.length > 0 && reply.items.every(isDenied);
}

/** Whether `one` has succeeded before `other` was sent, or before it on the same connection. */
export function precedes(one: Operation, other: Operation): boolean {
  const { operations } = one.connection;
  if (one.reply === null || errorOf(one) !== null) return false;
  return one.connection === other.connection
    ? operations.indexOf(one) < operations.indexOf(other)
    : one.answeredMs < other.sentMs;
}

/** Whether it is the UNSUBSCRIBE for `name`, or a QUIT. */
export function endsSubscription({ calls: [args], kind }: Operation, name: string): boolean {
  return kind === "unsubscribe" ? args[1] === name : kind === "local" && args[0] === "QUIT";
}

export function describeOperation(operation: Operation): string {
  const { answeredMs, calls, connection, dbIndex, kind, reply, sentMs } = operation;
  const sent = calls
    .map((args) =>
      brief(
        (args[0] === "EVAL" ? args.with(1, "(script)") : args)
          .map((arg) => brief(JSON.stringify(arg), 24))
          .join(" "),
        400,
      ),
    )
    .join("; ");
  const outcome = reply === null ? "no reply" : `${brief(textOf(reply), 300)} at ${answeredMs.toFixed(1)}`;
  return `${connection.name} on ${connection.target}, db ${dbIndex}, ${kind} at ${sentMs.toFixed(1)}: ${sent} -> ${outcome}`;
}

export function brief(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text;
}
