// The part of a response's body that has been encoded and not yet given to the runtime: about one chunk.

const chunkBytes = 64 * 1024;
/** With space for the token that fills the chunk. */
const fullCapacityBytes = chunkBytes + 12 * 1024;
const firstCapacityBytes = 256;
const stringBytesMax = 1024;
/** Up to this length a loop is faster than a call of the runtime with a temporary string. */
const loopBytesMax = 48;

const noBytes = Buffer.alloc(0);
const base64Digits = Buffer.from("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
const base64Padding = 0x3d;

/** It takes whatever is written: the writer stops when it `isFull`. Ranges are `[from, to)`. */
export class ResponseBytes {
  #bytes: Buffer = noBytes;
  #length = 0;
  #takenBytes = 0;
  /** Bytes of a base64 text that do not fill a group of three yet. */
  #group = 0;
  #groupLength = 0;

  get length(): number {
    return this.#length;
  }

  get isFull(): boolean {
    return this.#length >= chunkBytes;
  }

  get isHalfFull(): boolean {
    return this.#length >= chunkBytes / 2;
  }

  get capacityBytes(): number {
    return this.#bytes.length;
  }

  /** Of the next byte in the whole body. */
  get offset(): number {
    return this.#takenBytes + this.#length;
  }

  /** Removes what was written from `offset` on. False if some of that has been taken. */
  truncate(offset: number): boolean {
    if (offset < this.#takenBytes) return false;
    this.#length = offset - this.#takenBytes;
    this.#group = this.#groupLength = 0;
    return true;
  }

  /** What has been written since the last call, in memory that belongs to the caller. */
  take(): Buffer {
    const chunk = this.#bytes.subarray(0, this.#length);
    this.#takenBytes += this.#length;
    this.#bytes = noBytes;
    this.#length = 0;
    return chunk;
  }

  /** As `take`, for a whole body, which is UTF-8. A short one becomes a string, which costs less than a view of its bytes. */
  takeWhole(): Buffer | string {
    if (this.#length > stringBytesMax) return this.take();
    const text = this.#bytes.toString("utf8", 0, this.#length);
    this.#takenBytes += this.#length;
    this.#length = 0;
    return text;
  }

  byte(byte: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = byte;
  }

  /** `text` is a byte string. */
  text(text: string): void {
    this.#reserve(text.length);
    this.#length += this.#bytes.latin1Write(text, this.#length, text.length);
  }

  copy(bytes: Buffer, from: number, to: number): void {
    this.#reserve(to - from);
    if (to - from > loopBytesMax) this.#length += bytes.copy(this.#bytes, this.#length, from, to);
    else for (let at = from; at < to; at++) this.#bytes[this.#length++] = bytes[at]!;
  }

  /** As a part of a JSON string. Bytes above 127 stay as they are, so a character may be split between two calls. */
  escaped(bytes: Buffer, from: number, to: number): void {
    if (to - from <= loopBytesMax && !needsEscapes(bytes, from, to)) this.copy(bytes, from, to);
    else this.text(JSON.stringify(bytes.latin1Slice(from, to)).slice(1, -1));
  }

  /** As a part of a base64 text, which `endBase64` ends. */
  base64(bytes: Buffer, from: number, to: number): void {
    let at = from;
    while (at < to && this.#groupLength > 0) this.#addToGroup(bytes[at++]!);
    if (to - at > loopBytesMax) {
      const groupsEnd = to - ((to - at) % 3);
      this.text(bytes.toString("base64", at, groupsEnd));
      at = groupsEnd;
    }
    while (at < to) this.#addToGroup(bytes[at++]!);
  }

  endBase64(): void {
    if (this.#groupLength === 0) return;
    const paddingCount = 3 - this.#groupLength;
    for (let count = 0; count < paddingCount; count++) this.#addToGroup(0);
    for (let count = 1; count <= paddingCount; count++) this.#bytes[this.#length - count] = base64Padding;
  }

  #addToGroup(byte: number): void {
    this.#group = (this.#group << 8) | byte;
    if (++this.#groupLength < 3) return;
    this.#reserve(4);
    for (let shift = 18; shift >= 0; shift -= 6)
      this.#bytes[this.#length++] = base64Digits[(this.#group >> shift) & 63]!;
    this.#group = this.#groupLength = 0;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    // Escapes make a token up to six times as long, and it may be written in many small pieces.
    const capacityBytesMax = needed <= fullCapacityBytes ? fullCapacityBytes : needed + (needed >>> 1);
    const grown = Buffer.allocUnsafeSlow(
      Math.min(Math.max(firstCapacityBytes, 4 * needed), capacityBytesMax),
    );
    if (this.#length > 0) this.#bytes.copy(grown, 0, 0, this.#length);
    this.#bytes = grown;
  }
}

function needsEscapes(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to; at++) {
    const byte = bytes[at]!;
    if (byte < 0x20 || byte === 0x22 || byte === 0x5c) return true;
  }
  return false;
}
