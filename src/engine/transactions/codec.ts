// A transaction as the arguments of one command, which has all of its commands and the keys that it watches:
//
//   RAFT.EXEC watches { database token key } … { database count name argument … } …

import type { Arguments } from "../../base/argument-views.ts";
import { asString, byteAt, type ByteString } from "../../base/byte-range.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { WatchedKey } from "./watch-tokens.ts";

export const executeName = "raft.exec";
/** For a transaction that only reads. */
export const executeReadsName = "raft.exec_ro";

const zero = 0x30;

/** A command within a transaction. */
export interface InnerCall<Text extends ByteString = string> {
  readonly dbIndex: number;
  /** Name and arguments. */
  readonly args: readonly Text[];
}

interface DecodedTransaction {
  readonly watched: readonly WatchedKey[];
  readonly calls: readonly InnerCall[];
}

/** The arguments of the command that runs `calls` if the watched keys are as they were. */
export function transactionArgs<Text extends ByteString = string>(
  watched: readonly WatchedKey[],
  calls: readonly InnerCall<Text>[],
  isWrite: boolean,
): (Text | string)[] {
  const args: (Text | string)[] = [isWrite ? executeName : executeReadsName, String(watched.length)];
  for (const { dbIndex, token, key } of watched) args.push(String(dbIndex), token, key);
  appendCalls(args, calls);
  return args;
}

/** Appends `calls` to the arguments of a command that runs them; see `callsIn`. */
export function appendCalls<Text extends ByteString>(
  args: (Text | string)[],
  calls: readonly InnerCall<Text>[],
): void {
  for (const call of calls) {
    args.push(String(call.dbIndex), String(call.args.length));
    for (const arg of call.args) args.push(arg);
  }
}

/** Decodes the result of `transactionArgs`; null if the arguments are malformed. */
export function transactionOf(args: readonly string[]): DecodedTransaction | null {
  const watched = watchedKeysIn(args);
  const calls = watched === null ? null : callsIn(args, firstCallAt(watched.length));
  return calls === null ? null : { watched: watched!, calls };
}

/** The watched keys among the arguments of a transaction; null when they are malformed. */
export function watchedKeysIn(args: Arguments): WatchedKey[] | null {
  const watchCount = countAt(args, 1, args.length);
  if (watchCount === null) return null;
  const watched: WatchedKey[] = [];
  for (let at = firstCallAt(0); at < firstCallAt(watchCount); at += 3) {
    const dbIndex = countAt(args, at, databaseCount - 1);
    if (dbIndex === null || at + 2 >= args.length) return null;
    watched.push({ dbIndex, token: asString(args[at + 1]!), key: asString(args[at + 2]!) });
  }
  return watched;
}

/** Where the calls begin in a transaction that watches so many keys. */
export function firstCallAt(watchCount: number): number {
  return 2 + 3 * watchCount;
}

/** A cursor over the calls of a transaction that watches no key; null for any other. */
export function unwatchedCallsIn(args: Arguments): CallCursor | null {
  return countAt(args, 1, 0) === 0 ? new CallCursor(args, firstCallAt(0)) : null;
}

/** Decodes what `appendCalls` has appended from position `from` on; null if it is malformed. */
export function callsIn(args: readonly string[], from: number): InnerCall[] | null {
  const calls: InnerCall[] = [];
  const cursor = new CallCursor(args, from);
  while (cursor.next()) calls.push({ dbIndex: cursor.dbIndex, args: args.slice(cursor.from, cursor.to) });
  return cursor.isAtEnd ? calls : null;
}

/** How many calls `callsIn` would return. */
export function callCountIn(args: Arguments, from: number): number | null {
  const cursor = new CallCursor(args, from);
  let count = 0;
  while (cursor.next()) count++;
  return cursor.isAtEnd ? count : null;
}

/** Walks over what `appendCalls` has appended, without copying it. */
export class CallCursor {
  /** Of the current call, whose name and arguments are at `[from, to)`. */
  dbIndex = 0;
  from = 0;
  to: number;
  readonly #args: Arguments;

  constructor(args: Arguments, from: number) {
    this.#args = args;
    this.to = from;
  }

  get isAtEnd(): boolean {
    return this.to >= this.#args.length;
  }

  /** False at the end, and at a malformed call. */
  next(): boolean {
    if (this.isAtEnd) return false;
    const dbIndex = countAt(this.#args, this.to, databaseCount - 1);
    const length = countAt(this.#args, this.to + 1, this.#args.length - this.to - 2);
    if (dbIndex === null || length === null || length === 0) return false;
    this.dbIndex = dbIndex;
    this.from = this.to + 2;
    this.to = this.from + length;
    return true;
  }
}

function countAt(args: Arguments, at: number, max: number): number | null {
  if (at >= args.length) return null;
  const text = args[at]!;
  // Nearly all are one digit, and each transaction is walked four times.
  const digit = text.length === 1 ? byteAt(text, 0) - zero : -1;
  const count = digit >= 0 && digit <= 9 ? digit : parseSafeInteger(text);
  return count !== null && count >= 0 && count <= max ? count : null;
}
