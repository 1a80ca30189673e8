// The arguments of one command as ranges of the bytes in which it came. One object serves command after command, and allocates nothing
// until somebody asks for strings.

import { assert } from "./assert.ts";
import { ByteRange, type ByteString, uint32At } from "./byte-range.ts";
import type { SharedBytes } from "./free-bytes.ts";
import { RecentArguments } from "./recent-arguments.ts";
import { Spares } from "./spares.ts";

/** The name of a command and its arguments, for a handler that can take them as bytes. */
export type Arguments = readonly ByteString[];

/** A command with more arguments gets strings. */
export const viewedArgumentsMax = 64;

const recent = new RecentArguments();
const noRanges: ByteRange[] = [];

/** By their count of arguments. */
const spareViews = Array.from(
  { length: viewedArgumentsMax + 1 },
  (_, count) => new Spares<ArgumentViews>(240 + 80 * count),
);

/** Filled by `begin`, and then by `set` or `setText` for each argument in order. */
export class ArgumentViews {
  /** `#ranges`, unless some argument is a string. */
  #all: ByteString[] = noRanges;
  /** One for each argument. */
  #ranges = noRanges;
  /** Once commands of different lengths have been begun: `#ranges` for each count. Changing the length of one array would reallocate it. */
  #byCount: (ByteRange[] | undefined)[] | null = null;
  #strings: string[] | null = null;
  /** For views from `take`: how many users have yet to call `release`, and the large buffers that the ranges refer to. */
  #userCount = 0;
  #buffers: SharedBytes[] | null = null;
  #isReused = true;

  /**
   * Views that have begun a command of `count` arguments, and stay valid until the caller and each caller of `hold` have called `release`.
   * Views that are never released are simply not reused.
   */
  static take(count: number): ArgumentViews {
    const views = spareViews[count > viewedArgumentsMax ? 0 : count]!.take() ?? new ArgumentViews();
    views.#userCount = 1;
    views.begin(count);
    return views;
  }

  /** As `take`, for arguments that are there already. Ranges among them remain their owner's. */
  static of(all: ByteString[]): ArgumentViews {
    const views = ArgumentViews.take(0);
    views.#all = all;
    return views;
  }

  /**
   * Views of the same bytes, which the caller releases and which are never reused. For many commands that wait together, new objects are
   * cheaper than reused ones, which are scattered in memory.
   */
  copy(): ArgumentViews {
    const copy = new ArgumentViews();
    const all = this.#all;
    copy.#all = new Array<ByteString>(all.length);
    for (let at = 0; at < all.length; at++) {
      const text = all[at]!;
      copy.#all[at] =
        typeof text === "string" ? text : new ByteRange().set(text.bytes, text.from, text.length);
    }
    copy.#userCount = 1;
    copy.#isReused = false;
    if (this.#buffers !== null) for (const buffer of this.#buffers) copy.keep(buffer);
    return copy;
  }

  hold(): this {
    this.#userCount++;
    return this;
  }

  release(): void {
    assert(this.#userCount > 0, "views that are released once for each user");
    if (--this.#userCount > 0) return;
    this.#releaseBuffers();
    if (!this.#isReused) return;
    this.clear();
    spareViews[this.#ranges.length]!.put(this);
  }

  /** Valid until the next `begin`. */
  get all(): Arguments {
    return this.#all;
  }

  begin(count: number): void {
    if (count > viewedArgumentsMax) this.#all = this.#strings = [];
    else {
      if (count !== this.#ranges.length) this.#ranges = this.#byCount?.[count] ?? this.#makeRanges(count);
      this.#all = this.#ranges;
      this.#strings = null;
    }
  }

  set(index: number, bytes: Uint8Array, from: number, length: number): void {
    if (this.#strings === null) this.#ranges[index]!.set(bytes, from, length);
    else this.#strings.push(recent.stringOf(index, bytes, from, from + length));
  }

  /** The bytes of a range must stay valid as long as these views. */
  setText(index: number, text: ByteString): void {
    if (this.#strings !== null) this.#strings.push(stringOf(index, text));
    else if (typeof text !== "string")
      this.#ranges[index]!.set(text.bytes, text.from, text.length).keyHash = text.keyHash;
    else {
      if (this.#all === this.#ranges) this.#all = this.#ranges.slice();
      this.#all[index] = text;
    }
  }

  /** Keeps `buffer`, to which a range refers, from being freed until these views are released. */
  keep(buffer: SharedBytes): void {
    if (this.#strings !== null) return;
    const buffers = (this.#buffers ??= []);
    if (buffers.length > 0 && buffers[buffers.length - 1] === buffer) return;
    buffer.hold();
    buffers.push(buffer);
  }

  /** The size of the buffers that are kept. */
  get keptBytes(): number {
    return this.#buffers?.reduce((bytes, buffer) => bytes + buffer.length, 0) ?? 0;
  }

  /** Turns the `count` arguments that have been set into strings, and releases the buffers. */
  detach(count: number): void {
    for (let at = 0; at < count; at++) {
      this.setText(at, stringOf(at, this.#all[at]!));
      this.#ranges[at]!.clear();
    }
    this.#releaseBuffers();
  }

  #releaseBuffers(): void {
    while (this.#buffers !== null && this.#buffers.length > 0) this.#buffers.pop()!.release();
  }

  /** Sets all `count` arguments from `offset` on, each a 32-bit length and its bytes, as the log and the proxy encode them. Returns their end. */
  readList(bytes: Uint8Array, offset: number, count: number): number {
    this.begin(count);
    let at = offset;
    for (let index = 0; index < count; index++) {
      const length = uint32At(bytes, at);
      this.set(index, bytes, at + 4, length);
      at += 4 + length;
    }
    return at;
  }

  /** Becomes the command that is `count` of the arguments of another, from `from` on. */
  partOf(outer: Arguments, from: number, count: number): this {
    this.begin(count);
    for (let index = 0; index < count; index++) this.setText(index, outer[from + index]!);
    return this;
  }

  /** The same arguments, valid for good. */
  get strings(): readonly string[] {
    return this.#strings ?? this.#makeStrings();
  }

  /** Drops the references to the bytes of earlier commands, which may be large. */
  clear(): void {
    const ranges = this.#byCount?.at(-1) ?? this.#ranges;
    for (let at = 0; at < ranges.length; at++) ranges[at]!.clear();
    this.#all = noRanges;
    this.#strings = null;
  }

  /** The arrays of all counts share their ranges. */
  #makeRanges(count: number): ByteRange[] {
    const ranges = (this.#byCount?.at(-1) ?? this.#ranges).slice(0, count);
    while (ranges.length < count) ranges.push(new ByteRange());
    if (this.#ranges === noRanges && this.#byCount === null) return ranges;
    this.#byCount ??= [];
    this.#byCount[this.#ranges.length] = this.#ranges;
    return (this.#byCount[count] = ranges);
  }

  #makeStrings(): readonly string[] {
    const all = this.#all;
    const strings = new Array<string>(all.length);
    for (let at = 0; at < all.length; at++) strings[at] = stringOf(at, all[at]!);
    return (this.#strings = strings);
  }
}

function stringOf(index: number, text: ByteString): string {
  return typeof text === "string"
    ? text
    : recent.stringOf(index, text.bytes, text.from, text.from + text.length);
}

/** A command as it is handed to the engine. */
export type GivenArguments = ArgumentViews | readonly string[];

/** Anything that carries a command's arguments. With `views`, reading `args` makes strings. */
export interface WithArguments {
  readonly args: readonly string[];
  readonly views?: ArgumentViews | null;
}

/** Without making strings. */
export function givenIn(call: WithArguments): GivenArguments {
  return call.views ?? call.args;
}

/** Without making strings. */
export function argumentsOf(args: GivenArguments): Arguments {
  return args instanceof ArgumentViews ? args.all : args;
}

/** Valid for good. */
export function stringsOf(args: GivenArguments): readonly string[] {
  return args instanceof ArgumentViews ? args.strings : args;
}

/** Releases `args` if they are views that were taken or held. */
export function releaseArguments(args: GivenArguments): void {
  if (args instanceof ArgumentViews) args.release();
}
