// A row of bits in pages. A page is allocated when it is first written, and a copy shares the pages until one side writes them. So neither
// creating nor copying a large filter stalls a node.

export const pageBytes = 32 * 1024;
const pageBits = 8 * pageBytes;

const zeroPage = Buffer.alloc(pageBytes);

/** Up to 2^32 bits, all 0 at first. */
export class PagedBits {
  readonly length: number;
  #pages: Buffer[];
  /** The pages that no other row has; null for each of the others. */
  readonly #ownPages: (Buffer | null)[];

  /** `length` is in bytes. */
  constructor(length: number) {
    const count = Math.ceil(length / pageBytes);
    this.length = length;
    this.#pages = new Array<Buffer>(count).fill(zeroPage);
    this.#ownPages = new Array<Buffer | null>(count).fill(null);
  }

  has(bit: number): boolean {
    return (this.#pages[(bit / pageBits) | 0]![(bit >>> 3) % pageBytes]! & (1 << (bit & 7))) !== 0;
  }

  flip(bit: number): void {
    this.#writable((bit / pageBits) | 0)[(bit >>> 3) % pageBytes]! ^= 1 << (bit & 7);
  }

  /** The bytes in `[from, to)`, as byte strings of up to a page. */
  *texts(from: number = 0, to: number = this.length): Generator<string, void, void> {
    for (let at = from; at < to;) {
      const offset = at % pageBytes;
      const count = Math.min(to - at, pageBytes - offset);
      yield this.#pages[Math.floor(at / pageBytes)]!.latin1Slice(offset, offset + count);
      at += count;
    }
  }

  /** Overwrites the bytes from `from` on. `bytes` must fit. */
  write(from: number, bytes: Buffer): void {
    for (let done = 0; done < bytes.length;) {
      const index = Math.floor((from + done) / pageBytes);
      const offset = (from + done) % pageBytes;
      const part = bytes.subarray(done, done + pageBytes - offset);
      if (part.compare(this.#pages[index]!, offset, offset + part.length) !== 0)
        this.#writable(index).set(part, offset);
      done += part.length;
    }
  }

  /** O(pages). */
  copy(): PagedBits {
    const copy = new PagedBits(this.length);
    copy.#pages = this.#pages.slice();
    this.#ownPages.fill(null);
    return copy;
  }

  #writable(index: number): Buffer {
    let page = this.#ownPages[index];
    if (!page) {
      page = Buffer.allocUnsafeSlow(Math.min(pageBytes, this.length - index * pageBytes));
      this.#pages[index]!.copy(page);
      this.#pages[index] = this.#ownPages[index] = page;
    }
    return page;
  }
}
