// Consecutive samples of a series: a header in memory, and a page with their codes (coding.ts). Forks share a chunk exactly when they share
// its page.

import { type Page, pageOf } from "../pages/page.ts";
import { Coder, decodeSamples, sampleBytesMax, valueOfBits } from "./coding.ts";
import type { Samples } from "./samples.ts";

const allocatedBytesMin = 32;

/** The state before the sample that is being appended. */
const before = new Coder();

/** Only `own` gives a chunk that may be changed. */
export class Chunk {
  /** Its `count` is that of the samples. It ends with the byte that has the next bit, so it is never empty. */
  page: Page<Buffer>;
  /** The size that the chunk has in Redis. It decides when the chunk is full, and when it is split. */
  sizeBytes: number;
  firstTime = 0;
  /** The halves of the first value. */
  firstHigh = 0;
  firstLow = 0;
  /** At the last sample. */
  readonly end = new Coder();
  /** At the sample before the last. Null until the last value is replaced for the first time; no result depends on it. */
  #beforeLast: Coder | null = null;

  constructor(sizeBytes: number, page: Page<Buffer> = pageOf(Buffer.alloc(allocatedBytesMin), 1)) {
    this.sizeBytes = sizeBytes;
    this.page = page;
  }

  /** A chunk with the samples in `[from, to)`. Their codes may exceed `sizeBytes`. */
  static of(samples: Samples, from: number, to: number, sizeBytes: number): Chunk {
    const chunk = new Chunk(sizeBytes);
    if (from === to) return chunk;
    const { end, page } = chunk;
    const { times, values } = samples;
    const bytes = scratchFor(to - from);
    chunk.append(times[from]!, values[from]!, 0);
    for (let at = from + 1; at < to; at++) end.encode(bytes, times[at]!, values[at]!);
    page.count = to - from;
    if (end.bitCount > 0) chunk.setCodes(bytes);
    return chunk;
  }

  get count(): number {
    return this.page.count;
  }

  get lastValue(): number {
    return valueOfBits(this.end.high, this.end.low);
  }

  /** The memory of its codes. It doubles as they grow, up to the chunk's size. */
  get allocatedBytes(): number {
    const { length } = this.page;
    const doubled = 1 << (32 - Math.clz32(length + sampleBytesMax));
    return Math.max(length, allocatedBytesMin, Math.min(doubled, this.sizeBytes + 1 + sampleBytesMax));
  }

  /** A coder at the first sample. */
  start(): Coder {
    const coder = new Coder();
    coder.time = this.firstTime;
    coder.high = this.firstHigh;
    coder.low = this.firstLow;
    return coder;
  }

  /** Copies the `end.bitCount` bits of a new chunk from `bytes`. */
  setCodes(bytes: Buffer): void {
    const { bitCount } = this.end;
    this.page.length = (bitCount >>> 3) + 1;
    const codes = Buffer.alloc(this.allocatedBytes);
    bytes.copy(codes, 0, 0, Math.min(this.page.length, bytes.length));
    codes[bitCount >>> 3]! &= (1 << (bitCount & 7)) - 1;
    this.page.update(codes, this.page.length);
  }

  /** This chunk if no fork shares it; otherwise a copy for the caller to hold in its place. */
  own(): Chunk {
    if (this.page.holders === 1) return this;
    const copy = new Chunk(this.sizeBytes, this.page.own());
    copy.firstTime = this.firstTime;
    copy.firstHigh = this.firstHigh;
    copy.firstLow = this.firstLow;
    copy.end.copyFrom(this.end);
    copy.#beforeLast = this.#beforeLast && new Coder().copyFrom(this.#beforeLast);
    return copy;
  }

  /** Adds a sample after the last. Returns false and changes nothing if the codes would have more than `bitsMax` bits. */
  append(time: number, value: number, bitsMax: number): boolean {
    const { end, page } = this;
    if (page.count === 0) {
      end.begin(time, value);
      this.firstTime = time;
      this.firstHigh = end.high;
      this.firstLow = end.low;
    } else {
      const bytes = this.#writableCodes();
      before.copyFrom(end);
      end.encode(bytes, time, value);
      if (end.bitCount > bitsMax) {
        end.copyFrom(before);
        bytes[end.bitCount >>> 3]! &= (1 << (end.bitCount & 7)) - 1;
        return false;
      }
      page.update(bytes, (end.bitCount >>> 3) + 1);
      this.#beforeLast?.copyFrom(before);
    }
    page.count++;
    return true;
  }

  /** For a chunk with at least two samples. O(1), except the first time. The codes may exceed the chunk's size afterwards. */
  replaceLast(value: number, scratch: Samples): void {
    const { end, page } = this;
    const { time } = end;
    end.copyFrom((this.#beforeLast ??= this.decode(scratch, page.count - 1)));
    page.count--;
    this.append(time, value, Infinity);
  }

  /** Fills `samples` with the first `count`, and returns a coder at the last of them. */
  decode(samples: Samples, count: number = this.count): Coder {
    const coder = this.start();
    samples.reset(count);
    if (count > 0) decodeSamples(this.page.read(), this.page.length, coder, samples);
    return coder;
  }

  #writableCodes(): Buffer {
    const { page } = this;
    const bytes = page.write();
    if (bytes.length >= page.length + sampleBytesMax) return bytes;
    const larger = Buffer.alloc(Math.max(this.allocatedBytes, page.length + sampleBytesMax));
    bytes.copy(larger, 0, 0, page.length);
    page.update(larger, page.length);
    return larger;
  }
}

let scratchCodes = Buffer.alloc(0);

function scratchFor(sampleCount: number): Buffer {
  const bytes = sampleCount * sampleBytesMax;
  return scratchCodes.length >= bytes ? scratchCodes : (scratchCodes = Buffer.alloc(bytes));
}
