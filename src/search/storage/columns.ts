// Arrays of numbers that grow by pages, so that growth never copies much and the garbage collector sees few objects. Every element is 0
// until it is set. There are two classes so that each method sees one kind of typed array.

const pageBits = 15;
const pageMask = (1 << pageBits) - 1;

/** A page starts small and doubles: most indexes have few documents. */
function lengthFor(offset: number): number {
  return Math.max(16, 1 << (32 - Math.clz32(offset)));
}

/** Signed 32-bit integers. */
export class IntColumn {
  readonly #pages: Int32Array[] = [];
  bytes = 0;

  get(index: number): number {
    const pages = this.#pages;
    if (index >>> pageBits >= pages.length) return 0;
    const page = pages[index >>> pageBits]!;
    return (index & pageMask) < page.length ? page[index & pageMask]! : 0;
  }

  set(index: number, value: number): void {
    const pages = this.#pages;
    const at = index >>> pageBits;
    if (at >= pages.length || (index & pageMask) >= pages[at]!.length) {
      if (value === 0) return;
      while (pages.length <= at) pages.push(new Int32Array(0));
      const page = new Int32Array(at > 0 ? pageMask + 1 : lengthFor(index));
      page.set(pages[at]!);
      this.bytes += page.byteLength - pages[at]!.byteLength;
      pages[at] = page;
    }
    pages[at]![index & pageMask] = value;
  }
}

/** Doubles. */
export class FloatColumn {
  readonly #pages: Float64Array[] = [];
  bytes = 0;

  get(index: number): number {
    const pages = this.#pages;
    if (index >>> pageBits >= pages.length) return 0;
    const page = pages[index >>> pageBits]!;
    return (index & pageMask) < page.length ? page[index & pageMask]! : 0;
  }

  set(index: number, value: number): void {
    const pages = this.#pages;
    const at = index >>> pageBits;
    if (at >= pages.length || (index & pageMask) >= pages[at]!.length) {
      if (value === 0) return;
      while (pages.length <= at) pages.push(new Float64Array(0));
      const page = new Float64Array(at > 0 ? pageMask + 1 : lengthFor(index));
      page.set(pages[at]!);
      this.bytes += page.byteLength - pages[at]!.byteLength;
      pages[at] = page;
    }
    pages[at]![index & pageMask] = value;
  }
}
