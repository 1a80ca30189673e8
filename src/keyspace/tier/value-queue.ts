// A queue of values in memory that may be moved to the tier. There can be millions, so they are kept in typed arrays.

export const queuedValueBytes = 56;

const valuesPerPage = 256;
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
  /** The key's version when the value was loaded from this place; 0 if it was not. */
  version = 0;
  address = 0;
  length = 0;
  checksum = 0;
}

class Page {
  readonly doubles = new Float64Array(valuesPerPage * doublesPerValue);
  readonly words = new Uint32Array(this.doubles.buffer);
  next: Page | null = null;
}

/** First in, first out. */
export class ValueQueue {
  count = 0;
  /** The sum of the items' `bytes`. */
  bytes = 0;
  #first: Page | null = null;
  #last: Page | null = null;
  /** Items taken from the first page, and put into the last. */
  #taken = 0;
  #put = valuesPerPage;

  push(value: QueuedValue): void {
    if (this.#put === valuesPerPage) this.#addPage();
    const { doubles, words } = this.#last!;
    const [double, word] = [this.#put * doublesPerValue, this.#put * wordsPerValue];
    doubles[double] = value.sequence;
    doubles[double + 1] = value.checkedMs;
    doubles[double + 2] = value.version;
    doubles[double + 3] = value.address;
    words[word + 8] = value.keysId;
    words[word + 9] = value.row;
    words[word + 10] = value.bytes;
    words[word + 11] = value.credits;
    words[word + 12] = value.length;
    words[word + 13] = value.checksum;
    this.#put++;
    this.count++;
    this.bytes += words[word + 10]!;
  }

  /** Moves the first item, which must exist, into `value`. */
  shift(value: QueuedValue): void {
    const { doubles, next, words } = this.#first!;
    const [double, word] = [this.#taken * doublesPerValue, this.#taken * wordsPerValue];
    value.sequence = doubles[double]!;
    value.checkedMs = doubles[double + 1]!;
    value.version = doubles[double + 2]!;
    value.address = doubles[double + 3]!;
    value.keysId = words[word + 8]!;
    value.row = words[word + 9]! | 0;
    value.bytes = words[word + 10]!;
    value.credits = words[word + 11]!;
    value.length = words[word + 12]!;
    value.checksum = words[word + 13]!;
    this.count--;
    this.bytes -= value.bytes;
    if (++this.#taken < valuesPerPage) return;
    this.#taken = 0;
    this.#first = next;
  }

  #addPage(): void {
    const page = new Page();
    if (this.#first === null) this.#first = page;
    else this.#last!.next = page;
    this.#last = page;
    this.#put = 0;
  }
}
