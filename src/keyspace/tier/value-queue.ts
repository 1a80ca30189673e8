// A queue of values in memory that may be moved to the tier. There can be millions, so they are kept in typed arrays.

export const queuedValueBytes = 48;

const valuesPerChunk = 256;
const doublesPerValue = queuedValueBytes / 8;
const wordsPerValue = queuedValueBytes / 4;

/** One item. The object is reused. */
export class QueuedValue {
  /** `TieredKeys.id`, and the key in those. The row may have changed since. */
  keysId = 0;
  sequence = 0;
  row = 0;
  bytes = 0;
  /** An access after this time is new. */
  checkedMs = 0;
  /** How many more times it stays without a new access. */
  credits = 0;
  /** The page of the store from which the value was loaded, of which the item is a user; 0 for none. And the key's version then. */
  stored = 0;
  version = 0;
}

class Chunk {
  readonly doubles = new Float64Array(valuesPerChunk * doublesPerValue);
  readonly words = new Uint32Array(this.doubles.buffer);
  next: Chunk | null = null;
}

/** First in, first out. */
export class ValueQueue {
  count = 0;
  /** The sum of the items' `bytes`. */
  bytes = 0;
  #first: Chunk | null = null;
  #last: Chunk | null = null;
  /** Items taken from the first chunk, and put into the last. */
  #taken = 0;
  #put = valuesPerChunk;

  push(value: QueuedValue): void {
    if (this.#put === valuesPerChunk) this.#addChunk();
    const { doubles, words } = this.#last!;
    const [double, word] = [this.#put * doublesPerValue, this.#put * wordsPerValue];
    doubles[double] = value.sequence;
    doubles[double + 1] = value.checkedMs;
    doubles[double + 2] = value.version;
    doubles[double + 3] = value.bytes;
    words[word + 8] = value.keysId;
    words[word + 9] = value.row;
    words[word + 10] = value.credits;
    words[word + 11] = value.stored;
    this.#put++;
    this.count++;
    this.bytes += value.bytes;
  }

  /** Moves the first item, which must exist, into `value`. */
  shift(value: QueuedValue): void {
    const { doubles, next, words } = this.#first!;
    const [double, word] = [this.#taken * doublesPerValue, this.#taken * wordsPerValue];
    value.sequence = doubles[double]!;
    value.checkedMs = doubles[double + 1]!;
    value.version = doubles[double + 2]!;
    value.bytes = doubles[double + 3]!;
    value.keysId = words[word + 8]!;
    value.row = words[word + 9]! | 0;
    value.credits = words[word + 10]!;
    value.stored = words[word + 11]!;
    this.count--;
    this.bytes -= value.bytes;
    if (++this.#taken < valuesPerChunk) return;
    this.#taken = 0;
    this.#first = next;
  }

  #addChunk(): void {
    const chunk = new Chunk();
    if (this.#first === null) this.#first = chunk;
    else this.#last!.next = chunk;
    this.#last = chunk;
    this.#put = 0;
  }
}
