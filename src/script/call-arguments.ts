// The arguments of redis.call, as views of the engine's memory. That does not change or move while the command runs: the reply is
// written elsewhere, and copied afterwards.

import { ArgumentViews, viewedArgumentsMax } from "../base/argument-views.ts";
import { writeBytes } from "../base/byte-range.ts";
import { formatDouble } from "../base/numbers/format-double.ts";
import { layout } from "./lua-build.ts";
import type { Variant } from "./variants.ts";

/** No formatted number is longer. */
const numberBytesMax = 32;
/** What an argument leaves of garbage if the command asks for strings, beside its bytes. */
const garbageBytesPerArgument = 40;

/** What is read of a machine. */
interface Memory {
  readonly bytes: Buffer;
  readonly view: DataView;
}

/** One for each engine. */
export class CallArguments {
  /** An estimate of the garbage that the arguments of the last `read` may leave. */
  garbageBytes = 0;
  readonly #variant: Variant;
  readonly #views = new ArgumentViews();
  /** The digits of arguments that are numbers. */
  readonly #digits = Buffer.alloc(numberBytesMax * viewedArgumentsMax);

  constructor(variant: Variant) {
    this.#variant = variant;
  }

  /**
   * From `length` bytes at `address`; without a length, from the stack of the Lua state at `address` (lua-direct.ts). Valid until the
   * engine continues.
   */
  read(memory: Memory, address: number, length: number): ArgumentViews {
    this.garbageBytes = 0;
    if (length === 0) this.#fromStack(memory, address);
    else this.#fromBytes(memory, address);
    return this.#views;
  }

  /** Drops the references to a machine's memory. */
  clear(): void {
    this.#views.clear();
  }

  #fromStack({ bytes, view }: Memory, stateAddress: number): void {
    const { state, value, string, types } = layout;
    const base = view.getInt32(stateAddress + state.base, true);
    const count = (view.getInt32(stateAddress + state.top, true) - base) / value.bytes;
    this.#views.begin(count);
    for (let index = 0, at = base; index < count; index++, at += value.bytes) {
      if (view.getInt32(at + value.type, true) === types.number) this.#setNumber(index, view, at);
      else {
        const head = view.getInt32(at, true);
        this.#set(index, bytes, head + string.bytes, view.getInt32(head + string.length, true));
      }
    }
  }

  /** Count 4, then each argument with its length 4. Its last byte is the type for a number, and zero for a string (lua-build.ts). */
  #fromBytes({ bytes, view }: Memory, address: number): void {
    const count = view.getInt32(address, true);
    this.#views.begin(count);
    for (let index = 0, at = address + 4; index < count; index++) {
      const length = view.getInt32(at, true) - 1;
      if (view.getUint8(at + 4 + length) === layout.types.number) this.#setNumber(index, view, at + 4);
      else this.#set(index, bytes, at + 4, length);
      at += 5 + length;
    }
  }

  #setNumber(index: number, view: DataView, at: number): void {
    const text = this.#textOfNumber(view, at);
    // Beyond `viewedArgumentsMax` arguments, each becomes a string at once.
    const from = (index % viewedArgumentsMax) * numberBytesMax;
    writeBytes(this.#digits, from, text);
    this.#set(index, this.#digits, from, text.length);
  }

  /** Redis 7.2 passes -0 to a command as "0", and NaN with its sign. */
  #textOfNumber(view: DataView, at: number): string {
    const value = view.getFloat64(at, true);
    if (this.#variant === "32-bit") return formatDouble(value);
    if (value === 0) return "0";
    return Number.isNaN(value) && view.getInt8(at + 7) < 0 ? "-nan" : formatDouble(value);
  }

  #set(index: number, bytes: Buffer, from: number, length: number): void {
    this.garbageBytes += garbageBytesPerArgument + length;
    this.#views.set(index, bytes, from, length);
  }
}
