// A byte string for each id, outside the heap: four bytes in an integer, the first one highest, so that integers compare as bytes do.

import { IntColumn } from "./columns.ts";
import { Runs } from "./runs.ts";
import type { Image } from "./image.ts";

const scratch = Buffer.allocUnsafeSlow(1024);

/** Ids are dense. */
export class TextColumn {
  readonly #quads = new IntColumn();
  readonly #runs = new Runs(this.#quads);
  /** The length in bytes plus one; 0 for an id without a text. */
  readonly #lengths = new IntColumn();

  get bytes(): number {
    return this.#quads.bytes + this.#runs.bytes + this.#lengths.bytes;
  }

  /** In bytes; -1 for an id without a text. */
  lengthOf(id: number): number {
    return this.#lengths.get(id) - 1;
  }

  set(id: number, text: string): void {
    let place = this.#runs.resize(id, (text.length + 3) >>> 2);
    this.#lengths.set(id, text.length + 1);
    for (let at = 0; at < text.length; at += 4) this.#quads.set(place++, quadOf(text, at));
  }

  remove(id: number): void {
    this.#runs.resize(id, 0);
    this.#lengths.set(id, 0);
  }

  /** The id must have a text, here and below. */
  get(id: number): string {
    const length = this.lengthOf(id);
    const bytes = length <= scratch.length ? scratch : Buffer.allocUnsafeSlow(length + 3);
    let place = this.#runs.startOf(id);
    for (let at = 0; at < length; at += 4) bytes.writeInt32BE(this.#quads.get(place++), at);
    return bytes.latin1Slice(0, length);
  }

  /** Negative if the text of `id` comes before `text` in the order of bytes, 0 if they are equal. */
  compareWith(id: number, text: string): number {
    const length = this.lengthOf(id);
    let place = this.#runs.startOf(id);
    for (let at = 0; at < length && at < text.length; at += 4) {
      const own = this.#quads.get(place++);
      const other = quadOf(text, at);
      if (own !== other) return own >>> 0 < other >>> 0 ? -1 : 1;
    }
    return length - text.length;
  }

  /** The same for the texts of two ids. */
  compare(id: number, otherId: number): number {
    const length = this.lengthOf(id);
    const otherLength = this.lengthOf(otherId);
    let place = this.#runs.startOf(id);
    let otherPlace = this.#runs.startOf(otherId);
    for (let at = 0; at < length && at < otherLength; at += 4) {
      const own = this.#quads.get(place++);
      const other = this.#quads.get(otherPlace++);
      if (own !== other) return own >>> 0 < other >>> 0 ? -1 : 1;
    }
    return length - otherLength;
  }

  transfer(image: Image): void {
    for (const part of [this.#quads, this.#runs, this.#lengths]) part.transfer(image);
  }
}

/** Zeros follow the end of the text. */
function quadOf(text: string, from: number): number {
  let quad = 0;
  for (let at = from; at < from + 4; at++) quad = (quad << 8) | (at < text.length ? text.charCodeAt(at) : 0);
  return quad;
}
