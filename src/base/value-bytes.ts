// The value of SET and its variants stays bytes on its way from the socket or the log to the keyspace. Its place among the command's
// arguments holds "" meanwhile, so code that shows or forwards such a command must get the arguments from `argumentsOf`.

import { assert } from "./assert.ts";
import { freeBytes } from "./free-bytes.ts";

/** A shorter value may be an integer, which is stored as a number. */
export const valueBytesMin = 21;
/** A longer value is kept as a string, which replies and snapshots refer to without copying it. */
export const valueBytesMax = 1024 * 1024 - 1;

// Buffer's methods work on any Uint8Array.
const { copy, latin1Slice } = Buffer.prototype;

/** A range of bytes that this object does not own. It is valid until its command has been answered. */
export class ValueBytes {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly length: number;
  /** The index of the argument that it stands for. */
  readonly place: number;
  /** Once it has been asked for. A private name would make the object slower to create. */
  private madeText: string | null = null;

  constructor(bytes: Uint8Array, from: number, length: number, place: number) {
    this.bytes = bytes;
    this.from = from;
    this.length = length;
    this.place = place;
  }

  /** As a byte string, which stays valid after `free`. O(n) the first time. */
  get text(): string {
    assert(this.madeText !== null || this.bytes.length > 0, "a value that has not been freed");
    return (this.madeText ??= latin1Slice.call(this.bytes, this.from, this.from + this.length));
  }

  copyTo(target: Uint8Array, offset: number): void {
    assert(this.bytes.length > 0, "a value that has not been freed");
    copy.call(this.bytes, target, offset, this.from, this.from + this.length);
  }

  /** Frees the bytes. Only for their owner. */
  free(): void {
    freeBytes(this.bytes);
  }
}

/** A command whose value may be bytes. */
export interface CallWithValue {
  readonly args: readonly string[];
  readonly value?: ValueBytes | null;
}

/** All arguments as strings. */
export function argumentsOf({ args, value = null }: CallWithValue): readonly string[] {
  return value === null ? args : args.with(value.place, value.text);
}

/** The same for the owner of the value, which is freed. */
export function takeArguments(call: CallWithValue): readonly string[] {
  const args = argumentsOf(call);
  call.value?.free();
  return args;
}
