// Arrays of numbers that grow by pages, so that growth never copies much and the garbage collector sees few objects. Every element is 0
// until it is set. There are two classes so that each method sees one kind of typed array.
//
// A page that an image has seen is copied before it is changed: `#writable` has an empty array in its place.

import type { Image, Page } from "./image.ts";

/** Pages of 32 or 64 kB. After a fork, indexing one document can copy a hundred of them. */
const pageBits = 13;
const pageMask = (1 << pageBits) - 1;

const noInts = new Int32Array(0);
const noFloats = new Float64Array(0);

/** The first page starts small and doubles: most indexes have few documents. */
function lengthFor(index: number, old: Page): number {
  return index > pageMask ? pageMask + 1 : Math.max(16, old.length, 1 << (32 - Math.clz32(index)));
}

/** Signed 32-bit integers. */
export class IntColumn {
  #pages: Int32Array[] = [];
  #writable: Int32Array[] = [];
  bytes = 0;

  get(index: number): number {
    const pages = this.#pages;
    if (index >>> pageBits >= pages.length) return 0;
    const page = pages[index >>> pageBits]!;
    return (index & pageMask) < page.length ? page[index & pageMask]! : 0;
  }

  set(index: number, value: number): void {
    const writable = this.#writable;
    const at = index >>> pageBits;
    if (at >= writable.length || (index & pageMask) >= writable[at]!.length) {
      if (value === this.get(index)) return;
      const pages = this.#pages;
      while (pages.length <= at) pages.push(noInts);
      while (writable.length <= at) writable.push(noInts);
      const page = new Int32Array(lengthFor(index, pages[at]!));
      page.set(pages[at]!);
      this.bytes += page.byteLength - pages[at]!.byteLength;
      pages[at] = writable[at] = page;
    }
    writable[at]![index & pageMask] = value;
  }

  transfer(image: Image): void {
    this.#pages = image.pages(this.#pages);
    this.#writable = [];
    this.bytes = image.number(this.bytes);
  }
}

/** Doubles. */
export class FloatColumn {
  #pages: Float64Array[] = [];
  #writable: Float64Array[] = [];
  bytes = 0;

  get(index: number): number {
    const pages = this.#pages;
    if (index >>> pageBits >= pages.length) return 0;
    const page = pages[index >>> pageBits]!;
    return (index & pageMask) < page.length ? page[index & pageMask]! : 0;
  }

  set(index: number, value: number): void {
    const writable = this.#writable;
    const at = index >>> pageBits;
    if (at >= writable.length || (index & pageMask) >= writable[at]!.length) {
      if (value === this.get(index)) return;
      const pages = this.#pages;
      while (pages.length <= at) pages.push(noFloats);
      while (writable.length <= at) writable.push(noFloats);
      const page = new Float64Array(lengthFor(index, pages[at]!));
      page.set(pages[at]!);
      this.bytes += page.byteLength - pages[at]!.byteLength;
      pages[at] = writable[at] = page;
    }
    writable[at]![index & pageMask] = value;
  }

  transfer(image: Image): void {
    this.#pages = image.pages(this.#pages);
    this.#writable = [];
    this.bytes = image.number(this.bytes);
  }
}
