// The arguments of redis.call, from the engine's memory into strings. Scripts pass the same names, keys and options again and again, so
// short strings are cached by their bytes: a new one takes 70 ns to make, and its hash has to be computed again by each lookup.

import { formatDouble } from "../base/numbers/format-double.ts";
import { layout } from "./lua-build.ts";
import type { Variant } from "./variants.ts";

const slotBits = 10;
/** A longer argument is not cached. */
const cachedBytesMax = 128;
const wordsPerSlot = cachedBytesMax / 4;
/** Estimates of garbage: for an element of the array, and for a new string beside its bytes. */
const garbageBytesPer = { argument: 8, string: 32 } as const;

/** What is read of a machine. */
interface Memory {
  readonly bytes: Buffer;
  readonly view: DataView;
}

/** One for each engine. What it has cached has no effect on what it returns. */
export class CallArguments {
  /** An estimate of the garbage that the last `read` has left. */
  garbageBytes = 0;
  readonly #variant: Variant;
  readonly #texts: string[] = Array.from({ length: 1 << slotBits }, () => "");
  /** The bytes of each text, with zeros up to a whole word. */
  readonly #words = new Int32Array(wordsPerSlot << slotBits);

  constructor(variant: Variant) {
    this.#variant = variant;
  }

  /** From `length` bytes at `address`; without a length, from the stack of the Lua state at `address` (lua-direct.ts). */
  read(memory: Memory, address: number, length: number): string[] {
    this.garbageBytes = 0;
    const args = length === 0 ? this.#fromStack(memory, address) : this.#fromBytes(memory, address);
    this.garbageBytes += args.length * garbageBytesPer.argument;
    return args;
  }

  #fromStack(memory: Memory, stateAddress: number): string[] {
    const { view } = memory;
    const { state, value, string, types } = layout;
    const top = view.getInt32(stateAddress + state.top, true);
    const args: string[] = [];
    for (let at = view.getInt32(stateAddress + state.base, true); at < top; at += value.bytes) {
      if (view.getInt32(at + value.type, true) === types.number) args.push(this.#number(view, at));
      else {
        const head = view.getInt32(at, true);
        args.push(this.#text(memory, head + string.bytes, view.getInt32(head + string.length, true)));
      }
    }
    return args;
  }

  /** Count 4, then each argument with its length 4. Its last byte is the type for a number, and zero for a string (lua-build.ts). */
  #fromBytes(memory: Memory, address: number): string[] {
    const { view } = memory;
    const args: string[] = [];
    let at = address + 4;
    for (let left = view.getInt32(address, true); left > 0; left--) {
      const length = view.getInt32(at, true) - 1;
      const isNumber = view.getUint8(at + 4 + length) === layout.types.number;
      args.push(isNumber ? this.#number(view, at + 4) : this.#text(memory, at + 4, length));
      at += 5 + length;
    }
    return args;
  }

  /** Redis 7.2 passes -0 to a command as "0", and NaN with its sign. */
  #number(view: DataView, at: number): string {
    const value = view.getFloat64(at, true);
    this.garbageBytes += garbageBytesPer.string;
    if (this.#variant === "32-bit") return formatDouble(value);
    if (value === 0) return "0";
    return Number.isNaN(value) && view.getInt8(at + 7) < 0 ? "-nan" : formatDouble(value);
  }

  #text({ bytes, view }: Memory, from: number, length: number): string {
    if (length === 0) return "";
    if (length > cachedBytesMax) return this.#newText(bytes, from, length);
    const words = this.#words;
    const last = (length - 1) >> 2;
    const lastWord = view.getInt32(from + last * 4, true) & (-1 >>> (-length << 3));
    let hash = lastWord + length;
    for (let at = 0; at < last; at++) hash = (Math.imul(hash, 31) + view.getInt32(from + at * 4, true)) | 0;
    const slot = Math.imul(hash ^ (hash >>> 15), 0x9e37_79b1) >>> (32 - slotBits);
    const first = slot * wordsPerSlot;
    const known = this.#texts[slot]!;
    let at = 0;
    while (at < last && words[first + at] === view.getInt32(from + at * 4, true)) at++;
    if (at === last && words[first + last] === lastWord && known.length === length) return known;
    for (; at < last; at++) words[first + at] = view.getInt32(from + at * 4, true);
    words[first + last] = lastWord;
    return (this.#texts[slot] = this.#newText(bytes, from, length));
  }

  #newText(bytes: Buffer, from: number, length: number): string {
    this.garbageBytes += garbageBytesPer.string + length;
    return bytes.latin1Slice(from, from + length);
  }
}
