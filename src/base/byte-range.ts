// An argument that is still bytes: a range of a socket's chunk or of a log entry. Code on the path of frequent commands takes a
// `ByteString`, which is such a range or a string, so that no string is made for an argument unless something keeps it.

// Buffer's methods work on any Uint8Array.
const { copy, latin1Slice } = Buffer.prototype;

/** Up to this length a loop is quicker than the runtime's function, which takes about 20 ns for any length. */
const loopBytesMax = 16;

const noBytes = new Uint8Array(0);

/** Bytes that belong to somebody else. The object is reused for the next command, so whoever keeps the bytes copies them. */
export class ByteRange {
  bytes: Uint8Array = noBytes;
  from = 0;
  length = 0;
  /** Its hash as a key (keyspace/table/key-hash.ts); 0 until that is known. */
  keyHash = 0;

  set(bytes: Uint8Array, from: number, length: number): this {
    this.bytes = bytes;
    this.from = from;
    this.length = length;
    this.keyHash = 0;
    return this;
  }

  /** Drops the reference to the bytes. */
  clear(): void {
    this.set(noBytes, 0, 0);
  }
}

export type ByteString = string | ByteRange;

/** `index` is in `[0, text.length)`. */
export function byteAt(text: ByteString, index: number): number {
  return typeof text === "string" ? text.charCodeAt(index) : text.bytes[text.from + index]!;
}

/** Little endian. */
export function uint32At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

/** A string that stays valid. O(n) for a range. */
export function asString(text: ByteString): string {
  return typeof text === "string" ? text : latin1Slice.call(text.bytes, text.from, text.from + text.length);
}

/** The bytes of a range, or the array itself. Nothing is copied. */
export function asBytes(bytes: Uint8Array | ByteRange): Uint8Array {
  return bytes instanceof ByteRange ? bytes.bytes.subarray(bytes.from, bytes.from + bytes.length) : bytes;
}

/** Whether `text` begins with `prefix`. */
export function startsWith(text: ByteString, prefix: string): boolean {
  if (typeof text === "string") return text.startsWith(prefix);
  return text.length >= prefix.length && commonBytes(text.bytes, text.from, prefix) === prefix.length;
}

/** Copies `text` into `target`, which has space for it at `offset`. */
export function writeBytes(target: Buffer, offset: number, text: ByteString): void {
  const { length } = text;
  if (typeof text === "string") {
    if (length > loopBytesMax) target.latin1Write(text, offset, length);
    else for (let at = 0; at < length; at++) target[offset + at] = text.charCodeAt(at);
    return;
  }
  const { bytes, from } = text;
  if (length > loopBytesMax) copy.call(bytes, target, offset, from, from + length);
  else for (let at = 0; at < length; at++) target[offset + at] = bytes[from + at]!;
}

/** How many bytes from `offset` on are equal to those of `text`, up to its length. */
export function commonBytes(bytes: Uint8Array, offset: number, text: ByteString): number {
  const { length } = text;
  let at = 0;
  if (typeof text === "string") while (at < length && bytes[offset + at] === text.charCodeAt(at)) at++;
  else {
    const { bytes: own, from } = text;
    while (at < length && bytes[offset + at] === own[from + at]) at++;
  }
  return at;
}

/** Whether `text` has the bytes of `other`. */
export function equalsString(text: ByteString, other: string): boolean {
  if (typeof text === "string") return text === other;
  return text.length === other.length && commonBytes(text.bytes, text.from, other) === text.length;
}

/** Negative if the `length` bytes at `offset` sort before `text`, 0 if they are equal, otherwise positive. */
export function compareBytes(bytes: Uint8Array, offset: number, length: number, text: ByteString): number {
  const shorter = Math.min(length, text.length);
  for (let at = 0; at < shorter; at++) {
    const difference = bytes[offset + at]! - byteAt(text, at);
    if (difference !== 0) return difference;
  }
  return length - text.length;
}

/** Whether `text` sorts before `other`. */
export function sortsBefore(text: ByteString, other: string): boolean {
  return typeof text === "string"
    ? text < other
    : compareBytes(text.bytes, text.from, text.length, other) < 0;
}
