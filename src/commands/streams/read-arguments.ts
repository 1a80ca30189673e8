// The arguments of XREAD and XREADGROUP: options, then the keys of streams, then an ID for each.

import { rulesAt } from "../../base/level-rules.ts";
import { int64Max, parseInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { streamErrors } from "../../resp/stream-errors.ts";
import type { DataContext } from "../../engine/context.ts";

export interface ReadOptions {
  /** 0 = all. */
  readonly count: number | bigint;
  /** How long to wait for entries, 0 = for ever; null = not at all. */
  readonly blockMs: number | bigint | null;
  /** Pending entries that have been idle for so long are claimed first; null = none are. */
  readonly claimIdleMs: number | null;
  /** null for XREAD. */
  readonly group: { readonly name: string; readonly consumer: string } | null;
  /** Entries are not pending after they were delivered. */
  readonly isNoAck: boolean;
  readonly keys: readonly string[];
  /** One for each key, as the client wrote them. */
  readonly ids: readonly string[];
}

/** All arguments; or the text of the error to answer. */
export function readReadOptions(
  args: readonly string[],
  command: "xread" | "xreadgroup",
  {
    keyspace,
    nowMs,
    isForScript,
  }: Pick<DataContext, "nowMs" | "isForScript"> & { readonly keyspace: { readonly level: number } },
): ReadOptions | string {
  let count: number | bigint = 0;
  let blockMs: number | bigint | null = null;
  let group: ReadOptions["group"] = null;
  let claimIdleMs: number | null = null;
  let isNoAck = false;
  for (let at = 1; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    const value = args[at + 1];
    if (option === "block" && value !== undefined) {
      if (isForScript) return errorFor.blockInScript(args[0] ?? "");
      const read = readTimeout(value, nowMs);
      if (typeof read === "string") return read;
      blockMs = read.ms;
      at += 1;
    } else if (option === "count" && value !== undefined) {
      const read = parseInteger(value);
      if (read === null) return errors.notAnInteger;
      count = read < 0 ? 0 : read;
      at += 1;
    } else if (option === "streams" && value !== undefined) {
      const given = args.slice(at + 1);
      if (given.length % 2 !== 0) return errorFor.streamsUnbalanced(command, command === "xread" ? "$" : ">");
      if (command === "xreadgroup" && group === null) return errors.readGroupMissing;
      const keys = given.slice(0, given.length / 2);
      return { count, blockMs, claimIdleMs, group, isNoAck, keys, ids: given.slice(keys.length) };
    } else if (option === "group" && at + 2 < args.length) {
      if (command === "xread") return errors.readGroupOnly;
      group = { name: args[at + 1]!, consumer: args[at + 2]! };
      at += 2;
    } else if (option === "claim" && value !== undefined && rulesAt(keyspace.level).hasRedis8Commands) {
      if (command === "xread") return streamErrors.claimWithoutGroup;
      const read = parseInteger(value);
      if (read === null) return streamErrors.claimIdleNotAnInteger;
      if (read < 0) return streamErrors.claimIdleNegative;
      claimIdleMs = Number(read);
      at += 1;
    } else if (option === "noack") {
      if (command === "xread") return errors.readNoAckOnly;
      isNoAck = true;
    } else {
      return errors.syntax;
    }
  }
  return errors.syntax;
}

function readTimeout(text: string, nowMs: number): { readonly ms: number | bigint } | string {
  const ms = parseInteger(text);
  if (ms === null) return errors.timeoutNotAnInteger;
  if (ms < 0) return errors.timeoutNegative;
  return ms > int64Max - BigInt(nowMs) ? errors.timeoutOutOfRange : { ms };
}

/** Whether a call with these arguments may wait. */
export function hasBlock(args: readonly string[]): boolean {
  return placeOfBlock(args) > 0;
}

/** For `DataCommand.timeoutOf`. */
export function blockTimeoutOf(args: readonly string[]): { readonly at: number; readonly unitMs: number } {
  return { at: placeOfBlock(args) + 1, unitMs: 1 };
}

/** Where the word BLOCK stands; -1 when it does not. */
export function placeOfBlock(args: readonly string[]): number {
  return placeOf("block", args);
}

/** Where the word STREAMS stands, behind which the keys are; -1 when it does not. Groups and consumers may be named so, too. */
export function placeOfStreams(args: readonly string[]): number {
  return placeOf("streams", args);
}

/** The name of the group; of several, the last one counts. Undefined if the call has none, which is an error. */
export function groupNameOf(args: readonly string[]): string | undefined {
  let name: string | undefined;
  for (let at = placeOf("group", args); at >= 0; at = placeOf("group", args, at + 3)) name = args[at + 1];
  return name;
}

/** An invalid CLAIM stays, so that the call is still refused. */
export function withoutClaim(args: readonly string[]): readonly string[] {
  const at = placeOf("claim", args);
  const isValid = at >= 0 && (parseInteger(args[at + 1] ?? "") ?? -1) >= 0;
  return isValid ? withoutClaim(args.toSpliced(at, 2)) : args;
}

function placeOf(
  word: "block" | "claim" | "group" | "streams",
  args: readonly string[],
  from: number = 1,
): number {
  for (let at = from; at < args.length; at++) {
    const option = args[at]?.toLowerCase();
    if (option === word) return at;
    if (option === "streams") return -1;
    if (option === "group") at += 2;
    else if (option === "count" || option === "block") at += 1;
  }
  return -1;
}
