// The arguments of one command as ranges of the bytes in which it came. One object serves command after command, and allocates nothing
// until somebody asks for strings.

import { ByteRange, type ByteString, uint32At } from "./byte-range.ts";
import { RecentArguments } from "./recent-arguments.ts";

/** The name of a command and its arguments, for a handler that can take them as bytes. */
export type Arguments = readonly ByteString[];

/** A command with more arguments gets strings. */
export const viewedArgumentsMax = 64;

const recent = new RecentArguments();

/** Filled by `begin` and `set`. */
export class ArgumentViews {
  /** Valid until the next `begin`. */
  all: Arguments = [];
  readonly #ranges: ByteRange[] = [];
  /** By count, an array of the first so many ranges: changing the length of one array would reallocate it. */
  readonly #byCount: (readonly ByteRange[] | undefined)[] = [];
  #strings: string[] | null = null;

  /** Begins a command of `count` arguments, each of which is then given to `set`, in order. */
  begin(count: number): void {
    if (count > viewedArgumentsMax) this.all = this.#strings = [];
    else {
      this.all = this.#byCount[count] ?? this.#makeRanges(count);
      this.#strings = null;
    }
  }

  set(index: number, bytes: Uint8Array, from: number, length: number): void {
    if (this.#strings === null) this.#ranges[index]!.set(bytes, from, length);
    else this.#strings.push(recent.stringOf(index, bytes, from, from + length));
  }

  /** Takes `count` arguments at `offset`, each a 32-bit length and its bytes, as the log and the proxy encode them. Returns their end. */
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

  /** The command that is `count` of the arguments of another, from `from` on: as these views, or as strings if `outer` has strings. */
  partOf(outer: Arguments, from: number, count: number): GivenArguments {
    if (typeof outer[from] === "string") return outer.slice(from, from + count) as string[];
    this.begin(count);
    for (let index = 0; index < count; index++) {
      const range = outer[from + index] as ByteRange;
      this.#ranges[index]!.set(range.bytes, range.from, range.length).keyHash = range.keyHash;
    }
    return this;
  }

  /** The same arguments, valid for good. */
  get strings(): readonly string[] {
    return this.#strings ?? this.#makeStrings();
  }

  /** Drops the references to the last command, whose bytes may be large. */
  clear(): void {
    for (let at = 0; at < this.#ranges.length; at++) this.#ranges[at]!.clear();
    this.begin(0);
  }

  #makeRanges(count: number): readonly ByteRange[] {
    while (this.#ranges.length < count) this.#ranges.push(new ByteRange());
    return (this.#byCount[count] = this.#ranges.slice(0, count));
  }

  #makeStrings(): readonly string[] {
    const strings = new Array<string>(this.all.length);
    for (let at = 0; at < strings.length; at++) {
      const { bytes, from, length } = this.#ranges[at]!;
      strings[at] = recent.stringOf(at, bytes, from, from + length);
    }
    return (this.#strings = strings);
  }
}

/** A command as it is handed to the engine. */
export type GivenArguments = ArgumentViews | readonly string[];

/** Without making strings. */
export function argumentsOf(args: GivenArguments): Arguments {
  return args instanceof ArgumentViews ? args.all : args;
}

/** Valid for good. */
export function stringsOf(args: GivenArguments): readonly string[] {
  return args instanceof ArgumentViews ? args.strings : args;
}
