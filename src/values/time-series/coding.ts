// The compression of samples (Pelkonen et al., "Gorilla", VLDB 2015, §4.1), with the field widths that RedisTimeSeries has in RDB files. The
// first sample of a chunk is in its header. Each later one is a time code and a value code. Bits fill each byte from its lowest, and
// numbers begin with their lowest bit.
//
//   time    0                             the distance to the previous sample is the same as before
//           1 to 5 ones, 0, a number      it has changed by that number, which has 5, 8, 11, 15 or 32 bits and a sign
//           6 ones, a number of 64 bits
//   value   0                             the same bits as before
//           1 0, the window               the XOR with the previous value has no bits outside the last window
//           1 1, leading: 5, width - 1: 6, the window
//
// Snapshots and the tier store these bits, so a change is a change of a file format.

import type { Samples } from "./samples.ts";

/** By the count of ones in a time code. */
const changeWidths = Uint8Array.of(0, 5, 8, 11, 15, 32, 64);
const onesMax = 6;
const leadingMax = 31;
const windowHeaderBits = 11;
const twoTo32 = 0x1_0000_0000;
/** All NaNs are stored as this one, because processors produce different ones. */
const nanHigh = 0x7ff8_0000;

/** The longest code of a sample. */
export const sampleBytesMax = 19;

const oneValue = new Float64Array(1);
const oneValueWords = new Int32Array(oneValue.buffer);

/** The double with these halves. */
export function valueOfBits(high: number, low: number): number {
  oneValueWords[0] = low;
  oneValueWords[1] = high;
  return oneValue[0]!;
}

/** What the code of the next sample depends on. */
export class Coder {
  /** The length of all codes so far. */
  bitCount = 0;
  time = 0;
  /** The distance between the last two samples. */
  distance = 0;
  /** The halves of the last value, as signed integers. */
  high = 0;
  low = 0;
  /** The bits before and behind the last window. At first it is empty. */
  leading = 32;
  trailing = 32;

  copyFrom(other: Coder): this {
    this.bitCount = other.bitCount;
    this.time = other.time;
    this.distance = other.distance;
    this.high = other.high;
    this.low = other.low;
    this.leading = other.leading;
    this.trailing = other.trailing;
    return this;
  }

  /** Sets the time and the value without writing a code, as for the first sample. */
  begin(time: number, value: number): void {
    oneValue[0] = value;
    this.time = time;
    this.high = value === value ? oneValueWords[1]! : nanHigh;
    this.low = value === value ? oneValueWords[0]! : 0;
  }

  /** Writes a later sample. `bytes` has space for `sampleBytesMax` behind the byte with the next bit. */
  encode(bytes: Buffer, time: number, value: number): void {
    const { high, low } = this;
    const distance = time - this.time;
    if (distance === this.distance) this.#put(bytes, 0, 1);
    else this.#putChange(bytes, distance - this.distance);
    this.distance = distance;
    this.begin(time, value);
    if (high === this.high && low === this.low) this.#put(bytes, 0, 1);
    else this.#putDifference(bytes, high ^ this.high, low ^ this.low);
  }

  #putChange(bytes: Buffer, change: number): void {
    const width = (change | 0) === change ? 33 - Math.clz32(change < 0 ? ~change : change) : 64;
    let ones = 1;
    while (changeWidths[ones]! < width) ones++;
    this.#put(bytes, (1 << ones) - 1, Math.min(ones + 1, onesMax));
    this.#put(bytes, change | 0, Math.min(changeWidths[ones]!, 32));
    if (ones === onesMax) this.#put(bytes, Math.floor(change / twoTo32), 32);
  }

  #putDifference(bytes: Buffer, high: number, low: number): void {
    const leading = Math.min(Math.clz32(high), leadingMax);
    const trailing = low === 0 ? 63 - Math.clz32(high & -high) : 31 - Math.clz32(low & -low);
    const unusedBits = leading - this.leading + trailing - this.trailing;
    if (leading >= this.leading && trailing >= this.trailing && unusedBits < windowHeaderBits)
      this.#put(bytes, 1, 2);
    else {
      this.#put(bytes, 3 | (leading << 2) | ((63 - leading - trailing) << 7), 2 + windowHeaderBits);
      this.leading = leading;
      this.trailing = trailing;
    }
    const shift = this.trailing;
    const width = 64 - this.leading - shift;
    if (shift >= 32) return this.#put(bytes, high >>> shift, width);
    this.#put(bytes, (low >>> shift) | ((high << 1) << ~shift), Math.min(width, 32));
    if (width > 32) this.#put(bytes, high >>> shift, width - 32);
  }

  /** Writes the lowest `count` of `bits`, from 1 to 32, and clears the rest of the byte with the next bit. */
  #put(bytes: Buffer, bits: number, count: number): void {
    const kept = bits & (-1 >>> -count);
    const usedBits = this.bitCount & 7;
    let at = this.bitCount >>> 3;
    this.bitCount += count;
    bytes[at] = (bytes[at]! & ((1 << usedBits) - 1)) | (kept << usedBits);
    for (let rest = kept >>> (8 - usedBits); at < this.bitCount >>> 3; rest >>>= 8) bytes[++at] = rest;
  }
}

/** The codes that are being decoded, aligned and with space behind them. */
let codeWords = new Int32Array(0);
let codeBytes = new Uint8Array(0);

/**
 * Fills `samples`, whose count is set and above 0. `coder` is at the first sample, and afterwards at the last. The codes need not be valid:
 * if they are not, `coder.bitCount` is beyond `length` bytes or the samples are arbitrary.
 */
export function decodeSamples(bytes: Buffer, length: number, coder: Coder, samples: Samples): void {
  if (codeBytes.length < length + 2 * sampleBytesMax) {
    codeWords = new Int32Array((length >>> 2) + 1024);
    codeBytes = new Uint8Array(codeWords.buffer);
  }
  bytes.copy(codeBytes, 0, 0, length);
  const words = codeWords;
  const { count, times, valueWords } = samples;
  // Destructuring an array here keeps these out of registers.
  let time = coder.time;
  let high = coder.high | 0;
  let low = coder.low | 0;
  let at = 0;
  let distance = 0;
  let width = 0;
  let shift = 32;
  for (let index = 0; ;) {
    times[index] = time;
    valueWords[2 * index] = low;
    valueWords[2 * index + 1] = high;
    if (++index === count || at > 8 * length) break;
    let bits = bitsAt(words, at);
    if ((bits & 1) === 0) {
      at++;
      bits >>= 1;
    } else {
      const zeros = ~bits | (1 << onesMax);
      const ones = 31 - Math.clz32(zeros & -zeros);
      const changeWidth = changeWidths[ones]!;
      at += Math.min(ones + 1, onesMax);
      const change = bitsAt(words, at);
      if (ones < onesMax) distance += (change << -changeWidth) >> -changeWidth;
      else distance += bitsAt(words, at + 32) * twoTo32 + (change >>> 0);
      at += changeWidth;
      bits = bitsAt(words, at);
    }
    time += distance;
    at++;
    if ((bits & 1) === 0) continue;
    at++;
    if ((bits & 2) !== 0) {
      width = ((bits >> 7) & 63) + 1;
      shift = 64 - ((bits >> 2) & 31) - width;
      at += windowHeaderBits;
    }
    const lower = width >= 32 ? bitsAt(words, at) : bitsAt(words, at) & ~(-1 << width);
    if (shift >= 32) high ^= lower << shift;
    else {
      const upper = width > 32 ? bitsAt(words, at + 32) & (-1 >>> -width) : 0;
      low ^= lower << shift;
      high ^= (upper << shift) | ((lower >>> 1) >>> ~shift);
    }
    at += width;
  }
  coder.bitCount = at;
  coder.time = time;
  coder.distance = distance;
  coder.high = high;
  coder.low = low;
  coder.leading = 64 - width - shift;
  coder.trailing = shift;
}

/** The 32 bits from bit `at` on. Shifts count modulo 32. */
function bitsAt(words: Int32Array, at: number): number {
  return (words[at >> 5]! >>> at) | ((words[(at >> 5) + 1]! << 1) << ~at);
}
