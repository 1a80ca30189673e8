// Where the stored pages of a tier are, by their numbers, and how many users each has. Only this table knows addresses, so compaction can
// move a page without asking who refers to it. There can be tens of millions, so they are kept in typed arrays: 20 bytes for each.

const chunkShift = 10;
const chunkMask = (1 << chunkShift) - 1;
const wordsPerPlace = 3;
const lengthAt = 0;
const checksumAt = 1;
const usersAt = 2;

/** Where a page is stored. */
export interface Place {
  /** Of its frame. */
  readonly address: number;
  /** Of its bytes. */
  readonly length: number;
  readonly checksum: number;
}

/** Numbers start at 1, and those of freed places are used again. */
export class Places {
  /** The number of places in use. */
  count = 0;
  /** In a free place, the number of the next free one. */
  #addresses: Float64Array[] = [];
  #words: Uint32Array[] = [];
  #fresh = 1;
  #free = 0;

  /** No higher number is in use. */
  get numberMax(): number {
    return this.#fresh - 1;
  }

  /** A number for a place that is set next. It has one user. */
  add(): number {
    const number = this.#free === 0 ? this.#fresh++ : this.#free;
    if (this.#free !== 0) this.#free = this.#addresses[number >>> chunkShift]![number & chunkMask]!;
    return this.#use(number);
  }

  /** As `add`, for a given number above `numberMax`. */
  addAs(number: number): void {
    this.#use(number);
    for (; this.#fresh < number; this.#fresh++) this.#setFree(this.#fresh);
    this.#fresh++;
  }

  set(number: number, { address, checksum, length }: Place): void {
    const words = this.#wordsOf(number);
    this.#addresses[number >>> chunkShift]![number & chunkMask] = address;
    words[wordOf(number, lengthAt)] = length;
    words[wordOf(number, checksumAt)] = checksum;
  }

  /** `number` is in use, here and below. */
  get(number: number): Place {
    const words = this.#wordsOf(number);
    return {
      address: this.#addresses[number >>> chunkShift]![number & chunkMask]!,
      length: words[wordOf(number, lengthAt)]!,
      checksum: words[wordOf(number, checksumAt)]!,
    };
  }

  /** 0 for any number that is not in use. */
  usersOf(number: number): number {
    return this.#words[number >>> chunkShift]?.[wordOf(number, usersAt)] ?? 0;
  }

  retain(number: number): void {
    this.#wordsOf(number)[wordOf(number, usersAt)]!++;
  }

  /** Returns the place if that was its last user; otherwise null. */
  release(number: number): Place | null {
    if (--this.#wordsOf(number)[wordOf(number, usersAt)]! > 0) return null;
    const place = this.get(number);
    this.#setFree(number);
    if (--this.count > 0 || this.#addresses.length === 1) return place;
    this.#addresses = [];
    this.#words = [];
    this.#fresh = 1;
    this.#free = 0;
    return place;
  }

  #use(number: number): number {
    while (number >>> chunkShift >= this.#addresses.length) {
      this.#addresses.push(new Float64Array(chunkMask + 1));
      this.#words.push(new Uint32Array((chunkMask + 1) * wordsPerPlace));
    }
    this.count++;
    this.#wordsOf(number)[wordOf(number, usersAt)] = 1;
    return number;
  }

  #setFree(number: number): void {
    this.#addresses[number >>> chunkShift]![number & chunkMask] = this.#free;
    this.#free = number;
  }

  #wordsOf(number: number): Uint32Array {
    return this.#words[number >>> chunkShift]!;
  }
}

function wordOf(number: number, field: number): number {
  return (number & chunkMask) * wordsPerPlace + field;
}
