// A transaction as the arguments of one command, which has all of its commands and the keys that it watches:
//
//   RAFT.EXEC watches { database token key } … { database count name argument … } …

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { WatchedKey } from "./watch-tokens.ts";

export const executeName = "raft.exec";
/** For a transaction that only reads. */
export const executeReadsName = "raft.exec_ro";

/** A command within a transaction. */
export interface InnerCall {
  readonly dbIndex: number;
  /** Name and arguments. */
  readonly args: readonly string[];
}

interface DecodedTransaction {
  readonly watched: readonly WatchedKey[];
  readonly calls: readonly InnerCall[];
}

/** The arguments of the command that runs `calls` if the watched keys are as they were. */
export function transactionArgs(
  watched: readonly WatchedKey[],
  calls: readonly InnerCall[],
  isWrite: boolean,
): string[] {
  const args = [isWrite ? executeName : executeReadsName, String(watched.length)];
  for (const { dbIndex, token, key } of watched) args.push(String(dbIndex), token, key);
  appendCalls(args, calls);
  return args;
}

/** Appends `calls` to the arguments of a command that runs them; see `callsIn`. */
export function appendCalls(args: string[], calls: readonly InnerCall[]): void {
  for (const call of calls) {
    args.push(String(call.dbIndex), String(call.args.length));
    for (const arg of call.args) args.push(arg);
  }
}

/** What `transactionArgs` has made these arguments of; null when they are others. */
export function transactionOf(args: readonly string[]): DecodedTransaction | null {
  const watchCount = countAt(args, 1, args.length);
  if (watchCount === null) return null;
  const watched: WatchedKey[] = [];
  let at = 2;
  for (let count = 0; count < watchCount; count++) {
    const dbIndex = countAt(args, at, databaseCount - 1);
    const key = args[at + 2];
    if (dbIndex === null || key === undefined) return null;
    watched.push({ dbIndex, token: args[at + 1]!, key });
    at += 3;
  }
  const calls = callsIn(args, at);
  return calls === null ? null : { watched, calls };
}

/** What `appendCalls` has appended from position `from` on; null when it is something else. */
export function callsIn(args: readonly string[], from: number): InnerCall[] | null {
  const calls: InnerCall[] = [];
  let at = from;
  while (at < args.length) {
    const dbIndex = countAt(args, at, databaseCount - 1);
    const length = countAt(args, at + 1, args.length - at - 2);
    if (dbIndex === null || length === null || length === 0) return null;
    at += 2;
    calls.push({ dbIndex, args: args.slice(at, at + length) });
    at += length;
  }
  return calls;
}

function countAt(args: readonly string[], at: number, max: number): number | null {
  const count = parseSafeInteger(args[at] ?? "");
  return count !== null && count >= 0 && count <= max ? count : null;
}
