// The error of a value whose bytes cannot be read back from the tier. It passes from the files through values and commands to whoever has asked
// for the value.

import { escapedBytes } from "./byte-strings.ts";

const shownKeyBytesMax = 128;

/** Nothing of the tier has changed when it is thrown. A command that it interrupts may have changed any of its keys. */
export class CorruptValueError extends Error {
  override readonly name = "CorruptValueError";
  /** The number of the page in the tier; 0 for a lost value, which has none. */
  readonly page: number;
  /** Null until somebody knows it. */
  key: string | null = null;

  constructor(page: number) {
    super(corruptValueText(null));
    this.page = page;
  }

  /** Names the key, unless it has been named. */
  of(key: string): this {
    this.key ??= key;
    this.message = corruptValueText(this.key);
    return this;
  }

  get reply(): string {
    return `ERR ${this.message}`;
  }
}

/** What is wrong with the key, and the fix. */
export function corruptValueText(key: string | null): string {
  const subject = key === null ? "a value (vlot doctor names its key)" : `the value of key ${quotedKey(key)}`;
  return `${subject} is corrupt: delete or overwrite the key, or restore it from a backup with vlot restore --keys --replace`;
}

/** The error reply while the node is looking for a good copy. */
export function repairPendingReply(key: string | null): string {
  return `TRYAGAIN ${key === null ? "a value" : `the value of key ${quotedKey(key)}`} is corrupt on this node, which is looking for a good copy`;
}

/** A key as a message names it. */
export function keyText({ dbIndex, key }: { readonly dbIndex: number; readonly key: string }): string {
  return `${quotedKey(key)} in database ${dbIndex}`;
}

/** The result of `read`, or the error if it has met a corrupt value. */
export function orCorrupt<Result>(read: () => Result): Result | CorruptValueError {
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptValueError) return error;
    throw error;
  }
}

function quotedKey(key: string): string {
  return `"${escapedBytes(key, shownKeyBytesMax)}"`;
}
