// Splits this node's own RESP2 replies into tokens, in whatever chunks they come. It copies nothing and allocates nothing for a token, so
// a reply of any size can be inspected or encoded in bounded steps.
//
//   *2 $5 hello *1 :7        array · bulk "hello" · array · integer "7", which closes two arrays and ends the reply

export type TokenKind = "bulk" | "simple" | "error" | "integer" | "nil" | "array";

/** A longer text comes as several tokens. */
const partBytesMax = 8 * 1024;
const lineEndBytes = 2;

const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const minus = 0x2d;
const zero = 0x30;

/** For one stream of replies. The public fields describe the token that `next` has found last. */
export class ReplyTokens {
  /** Where `next` continues. Set it to 0 for a new chunk. */
  offset = 0;
  kind: TokenKind = "nil";
  /** This part of a text is `[from, to)` in the chunk; it may be empty. */
  from = 0;
  to = 0;
  isFirstPart = true;
  isLastPart = true;
  /** How many arrays are around it, its position in the innermost one, and the length of that one. */
  depth = 0;
  position = 0;
  siblingCount = 1;
  /** How many arrays end with it. */
  closedCount = 0;
  endsReply = true;

  #state: "type" | "length" | "bulk" | "line" = "type";
  /** The length that is being read; then the bytes that are left of a bulk, with its line end. */
  #count = 0;
  #hasGivenPart = false;
  readonly #lengths: number[] = [];
  readonly #positions: number[] = [];

  /** False when the chunk is used up. */
  next(chunk: Uint8Array): boolean {
    if (this.offset === chunk.length) return false;
    if (this.#state === "type") this.#begin(chunk[this.offset++]!);
    if (this.#state === "length") {
      if (!this.#readLength(chunk)) return false;
      if (this.kind !== "bulk") return this.#giveHeader();
      this.#state = "bulk";
      this.#count += lineEndBytes;
    }
    if (this.offset === chunk.length) return false;
    return this.#state === "bulk" ? this.#giveBulkPart(chunk) : this.#giveLinePart(chunk);
  }

  #begin(type: number): void {
    this.kind = kindOf(type);
    this.#state = this.kind === "bulk" || this.kind === "array" ? "length" : "line";
    this.#count = 0;
    this.#hasGivenPart = false;
    const depth = this.#lengths.length;
    this.depth = depth;
    this.position = depth === 0 ? 0 : this.#positions[depth - 1]!;
    this.siblingCount = depth === 0 ? 1 : this.#lengths[depth - 1]!;
  }

  /** True when the line has ended. */
  #readLength(chunk: Uint8Array): boolean {
    while (this.offset < chunk.length) {
      const byte = chunk[this.offset++]!;
      if (byte === lineFeed) return true;
      if (byte === minus) this.kind = "nil";
      else if (byte !== carriageReturn) this.#count = this.#count * 10 + byte - zero;
    }
    return false;
  }

  #giveHeader(): true {
    this.from = this.to = this.offset;
    const hasElements = this.kind === "array" && this.#count > 0;
    this.#give(!hasElements);
    if (hasElements) {
      this.#lengths.push(this.#count);
      this.#positions.push(0);
      this.#state = "type";
    } else if (this.kind === "array") this.closedCount++;
    return true;
  }

  #giveBulkPart(chunk: Uint8Array): true {
    const length = Math.min(this.#count, chunk.length - this.offset, partBytesMax);
    this.from = this.offset;
    this.to = this.offset + Math.min(length, Math.max(0, this.#count - lineEndBytes));
    this.offset += length;
    this.#count -= length;
    return this.#give(this.#count === 0);
  }

  /** The text of a line has no CR and no LF. */
  #giveLinePart(chunk: Uint8Array): true {
    const end = Math.min(chunk.length, this.offset + partBytesMax);
    let to = this.offset;
    while (to < end && chunk[to] !== lineFeed) to++;
    this.from = this.offset;
    this.to = to > this.from && chunk[to - 1] === carriageReturn ? to - 1 : to;
    this.offset = to < end ? to + 1 : to;
    return this.#give(to < end);
  }

  #give(isLastPart: boolean): true {
    this.isFirstPart = !this.#hasGivenPart;
    this.isLastPart = isLastPart;
    this.#hasGivenPart = true;
    this.closedCount = 0;
    this.endsReply = false;
    if (!isLastPart) return true;
    this.#state = "type";
    let top = this.#lengths.length - 1;
    for (; top >= 0 && ++this.#positions[top]! === this.#lengths[top]; top--) {
      this.#lengths.pop();
      this.#positions.pop();
      this.closedCount++;
    }
    this.endsReply = top < 0;
    return true;
  }
}

function kindOf(type: number): TokenKind {
  if (type === 0x24) return "bulk";
  if (type === 0x3a) return "integer";
  if (type === 0x2a) return "array";
  return type === 0x2b ? "simple" : "error";
}
