// Memory for many small records, out of sight of the garbage collector, which otherwise looks at every one of them: with ten million
// keys that stopped the node for a second.
//
//   block 1   [ 48 B | 48 B | free | 48 B | … ]      up to 16 MB, all places of one size
//   block 2   [ 128 B | 128 B | … ]
//
//   reference, 32 bits   block: 12 | place: 20, in units of 16 bytes       64 GB in all
//
// Block 0 is none: reference 0 leads to zeros. The first block of a size begins small and grows by being copied, as most keyspaces hold
// little; references stay good. Later ones have a quarter of what there is. Where many places have become free, `defragment` empties the sparsest block into the others and
// frees it: a few records at a time, and never while one is in use.

import { assert } from "../../base/assert.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { platform } from "../../platform/platform.ts";
import { classFor, classUnits, unitBytes } from "./size-classes.ts";

/** So many of the lower bits of a reference say where in its block a place is. */
export const placeBits = 20;
export const placeMask = (1 << placeBits) - 1;

const blockUnits = 1 << placeBits;
const blockBytes = blockUnits * unitBytes;
const firstBytes = 1024;
/** As large as the first block of a size grows, and as small as the others are. */
const usualBytes = 1024 * 1024;
const usualUnits = usualBytes / unitBytes;
/** From here on larger pages of the system are worth it. */
const largeBytes = 4 * 1024 * 1024;
/** Blocks of a size are emptied while more than one in so many of their places is free. */
const freeShare = 10;
/** And this many when few numbers are left for other blocks. */
const scarceFreeShare = 50;
/** One number in so many is left then; and when nothing more is to come, as only what is in the log already may. */
const scarcity = 8;
const reserve = 16;
/** A block whose records do not fit into others is replaced when this many bytes of it are free, and at least one in this many places. */
const keptBytes = 16 * 1024;
const sparseness = 4;

let blocksMax = 2 ** (32 - placeBits);
let someAreScarce = false;

/** For all blocks from now on; null for the usual, which are 64 GB. Tests need less by it. */
export function limitBlocks(countMax: number | null): void {
  blocksMax = countMax ?? 2 ** (32 - placeBits);
  someAreScarce = false;
}

/** Whether `isScarce` was ever true of any: it is asked for after every entry of the log, and that takes longer. */
export function someBlocksAreScarce(): boolean {
  return someAreScarce;
}

/** The owner of the records in the blocks. */
export interface Residents {
  /** Whether there is a record at `reference`, where there once was one. */
  isUsed(reference: number): boolean;
  /** Takes another place for the record at `reference`, and frees this one. */
  move(reference: number): void;
}

/** What is known of a block. Places are counted in units from its beginning. */
class Block {
  readonly index: number;
  readonly size: SizeClass;
  /** How many places hold a record. */
  used = 0;
  /** The first free place among those that were in use, which names the next; -1 for none. */
  free = -1;
  /** From here on no place was ever in use. */
  fresh = 0;
  /** The memory that there is ends here. */
  end: number;

  constructor(index: number, size: SizeClass, end: number) {
    this.index = index;
    this.size = size;
    this.end = end;
  }

  get hasRoom(): boolean {
    return this.free >= 0 || this.fresh + this.size.units <= Math.max(this.end, usualUnits);
  }

  /** How many places were ever in use: the system has given memory for no others. */
  get places(): number {
    return this.fresh / this.size.units;
  }

  /** Which part of those is in use now. */
  get density(): number {
    return this.used / this.places;
  }
}

/** The blocks whose places have one size. */
class SizeClass {
  readonly units: number;
  /** The blocks with free places; the last one is filled first. */
  readonly open: Block[] = [];
  blocks = 0;
  /** Of all blocks together: places that were ever in use, and those that are. */
  places = 0;
  used = 0;

  constructor(units: number) {
    this.units = units;
  }

  /** A block whose records fit into others, or into a smaller one, and that is worth compacting; null for none. */
  sparsest(isScarce: boolean): Block | null {
    const free = this.places - this.used;
    if (free * (isScarce ? scarceFreeShare : freeShare) <= this.places || this.open.length === 0) return null;
    let block = this.open[0]!;
    for (let at = 1; at < this.open.length; at++)
      if (this.open[at]!.density < block.density) block = this.open[at]!;
    const gaps = block.places - block.used;
    if (this.blocks > 1 && free - gaps > block.used * 1.1) return block;
    // It may take several smaller ones, each with a number.
    if (isScarce && this.blocks > 1) return null;
    return gaps * this.units * unitBytes > keptBytes && gaps * sparseness > block.places ? block : null;
  }
}

const nowhere = Buffer.alloc(4 * unitBytes);
const nowhereWords = new Int32Array(nowhere.buffer, nowhere.byteOffset, nowhere.length / 4);
const nowhereDoubles = new Float64Array(nowhere.buffer, nowhere.byteOffset, nowhere.length / 8);

/** Gives out places for records and takes them back, which takes a few nanoseconds each. */
export class Blocks {
  /** By the upper half of a reference. Good until the next `allocate` or `defragment`. */
  readonly bytes: Buffer[] = [nowhere];
  /** The same memory in words of 32 bits. */
  readonly words: Int32Array[] = [nowhereWords];
  /** And in doubles. */
  readonly doubles: Float64Array[] = [nowhereDoubles];
  readonly #blocks: (Block | null)[] = [null];
  /** Numbers of freed blocks. */
  readonly #gone: number[] = [];
  /** By class; those that were never needed are missing, as there are many small keyspaces. */
  readonly #sizes: (SizeClass | undefined)[] = [];
  #totalBytes = 0;
  /** The block that is being emptied, and how far. */
  #leaving: Block | null = null;
  #reached = 0;

  /** The 32-bit word at `index` of a record. */
  wordOf(record: number, index: number): number {
    return this.words[record >>> placeBits]![((record & placeMask) << 2) + index]!;
  }

  /** What the blocks take. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** Few numbers are left for more blocks. */
  get isScarce(): boolean {
    return this.#numbersLeft < blocksMax / scarcity;
  }

  /** So few that no more records should come. */
  get isFull(): boolean {
    return this.#numbersLeft <= blocksMax / reserve;
  }

  get #numbersLeft(): number {
    return blocksMax - this.#blocks.length + this.#gone.length;
  }

  /** A place for `bytes`, at most `placeBytesMax`, with anything in it. */
  allocate(bytes: number): number {
    const sizeClass = classFor(bytes);
    const size = (this.#sizes[sizeClass] ??= new SizeClass(classUnits[sizeClass]!));
    const { open, units } = size;
    const block = open.length > 0 ? open[open.length - 1]! : this.#addBlock(size);
    let place = block.free;
    if (place >= 0) block.free = this.words[block.index]![place << 2]!;
    else {
      place = block.fresh;
      if (place + units > block.end) this.#enlarge(block);
      block.fresh = place + units;
      size.places++;
    }
    block.used++;
    size.used++;
    if (!block.hasRoom) open.pop();
    return (block.index << placeBits) | place;
  }

  /** Frees the place of `reference`. Its second word is 0 from now on. */
  free(reference: number): void {
    const block = this.#blocks[reference >>> placeBits]!;
    const place = reference & placeMask;
    const words = this.words[block.index]!;
    if (!block.hasRoom && block !== this.#leaving) block.size.open.push(block);
    words[place << 2] = block.free;
    words[(place << 2) + 1] = 0;
    block.free = place;
    block.used--;
    block.size.used--;
  }

  /** Gives what is at `reference` another place, which is returned, and frees this one. */
  move(reference: number): number {
    const moved = this.#copy(reference);
    this.free(reference);
    return moved;
  }

  /** Another place of the same size with the same contents; 0 if blocks are scarce, or one would have to grow. So all views stay good. */
  duplicate(reference: number): number {
    const { open, units } = this.#blocks[reference >>> placeBits]!.size;
    const block = open.at(-1);
    const mustGrow = block !== undefined && block.free < 0 && block.fresh + units > block.end;
    return mustGrow || this.isScarce ? 0 : this.#copy(reference);
  }

  #copy(reference: number): number {
    const bytes = this.bytesAt(reference);
    const copy = this.allocate(bytes);
    const from = (reference & placeMask) * unitBytes;
    const to = (copy & placeMask) * unitBytes;
    this.bytes[reference >>> placeBits]!.copy(this.bytes[copy >>> placeBits]!, to, from, from + bytes);
    return copy;
  }

  /** How many bytes the place of `reference` has. */
  bytesAt(reference: number): number {
    return (this.#blocks[reference >>> placeBits]?.size.units ?? 0) * unitBytes;
  }

  /** Goes on with emptying sparse blocks, looking at up to `countMax` places. False when there is nothing to do. */
  defragment(countMax: number, residents: Residents): boolean {
    const block = this.#leaving ?? this.#startLeaving();
    if (block === null) return false;
    const { units } = block.size;
    for (let left = countMax; left > 0 && this.#reached < block.fresh; left--, this.#reached += units) {
      const reference = (block.index << placeBits) | this.#reached;
      if (residents.isUsed(reference)) residents.move(reference);
    }
    if (this.#reached < block.fresh) return true;
    assert(block.used === 0, "a block that was emptied is empty");
    this.#leaving = null;
    this.#drop(block);
    return true;
  }

  /** Frees up to `countMax` blocks, whatever is in them; false when there are no more. No record may be used afterwards. */
  discard(countMax: number): boolean {
    for (let left = countMax; left > 0; left--) {
      const block = this.#blocks.pop();
      if (block === undefined) return false;
      if (block === null) continue;
      const bytes = this.bytes[block.index]!;
      this.#forget(block.index);
      freeBytes(bytes);
    }
    return true;
  }

  /** Chooses a block to be emptied, and keeps new records out of it. */
  #startLeaving(): Block | null {
    for (let sizeClass = 0; sizeClass < this.#sizes.length; sizeClass++) {
      const size = this.#sizes[sizeClass];
      const block = size?.sparsest(this.isScarce) ?? null;
      if (size === undefined || block === null) continue;
      size.open.splice(size.open.indexOf(block), 1);
      this.#leaving = block;
      this.#reached = 0;
      return this.#leaving;
    }
    return null;
  }

  #addBlock(size: SizeClass): Block {
    const index = this.#gone.pop() ?? this.#blocks.length;
    assert(index < blocksMax, "nobody adds records when there is no room for them");
    // While the only one is being emptied, its records get a block that begins small again.
    const others = size.blocks - (this.#leaving?.size === size ? 1 : 0);
    const quarter = 2 ** Math.floor(Math.log2(Math.max(1, (size.places * size.units * unitBytes) / 4)));
    const bytes =
      others === 0
        ? Math.max(firstBytes, size.units * unitBytes)
        : Math.min(blockBytes, Math.max(usualBytes, quarter));
    const block = new Block(index, size, bytes / unitBytes);
    this.#blocks[index] = block;
    // Cleared, so that a stale reference finds a free place there.
    this.#place(index, Buffer.alloc(bytes));
    if (bytes >= largeBytes) platform.preferLargePages(this.bytes[index]!);
    this.#totalBytes += bytes;
    if (this.isScarce) someAreScarce = true;
    size.blocks++;
    size.open.push(block);
    return block;
  }

  /** Doubles a block that is full and not yet as large as others. */
  #enlarge(block: Block): void {
    const old = this.bytes[block.index]!;
    const larger = Buffer.alloc(Math.min(usualBytes, old.length * 2));
    old.copy(larger, 0, 0, old.length);
    this.#place(block.index, larger);
    this.#totalBytes += larger.length - old.length;
    block.end = larger.length / unitBytes;
    freeBytes(old);
  }

  #drop(block: Block): void {
    const bytes = this.bytes[block.index]!;
    this.#totalBytes -= bytes.length;
    block.size.blocks--;
    block.size.places -= block.places;
    this.#blocks[block.index] = null;
    this.#forget(block.index);
    this.#gone.push(block.index);
    freeBytes(bytes);
  }

  #forget(index: number): void {
    this.bytes[index] = nowhere;
    this.words[index] = nowhereWords;
    this.doubles[index] = nowhereDoubles;
  }

  #place(index: number, bytes: Buffer): void {
    this.bytes[index] = bytes;
    this.words[index] = new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4);
    this.doubles[index] = new Float64Array(bytes.buffer, bytes.byteOffset, bytes.length / 8);
  }
}
