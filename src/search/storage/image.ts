// The state of an index as plain data. Each structure has one method, `transfer`, that passes its fields through an `Image`: a recording
// image takes them, and a restoring one replaces them, in the same order. That serves two purposes:
//
// - A fork: a second index that shares all pages with the first, and copies a page when it changes it. Running queries keep the first.
// - A file (index-file.ts).
//
// To change what any `transfer` passes, or what is indexed for a document, raise `imageFormat`.

/** Files of another format are not loaded. */
export const imageFormat = 3;

export type Page = Int32Array | Float64Array;

export interface Transferable {
  transfer(image: Image): void;
}

/** Each method returns the value that the field is to have. */
export interface Image {
  /** Whether fields are replaced. */
  readonly isRestoring: boolean;
  number(value: number): number;
  numbers(values: readonly number[]): number[];
  text(value: string): string;
  /** From now on neither side may change these pages, only copies of them. */
  pages<Kind extends Page>(pages: readonly Kind[]): Kind[];
  /** A part that all forks share, and that is changed in place. Only files call its `transfer`. */
  shared<Part extends Transferable>(part: Part): Part;
  /**
   * Memory of a shared part, which a file writes or fills later and piece by piece. When restoring, the caller has allocated as much as was
   * recorded. `view` is called for each piece, because the memory may move.
   */
  region(view: () => Uint8Array): void;
}

/** What an image has recorded, each kind in the order of the calls. */
export interface ImageData {
  readonly numbers: number[];
  readonly texts: string[];
  readonly pageLists: (readonly Page[])[];
  /** Null for a file. */
  readonly parts: Transferable[] | null;
  readonly regions: (() => Uint8Array)[];
}

/** Makes `target`, which is new, a fork of `source`. O(pages). */
export function fork(source: Transferable, target: Transferable): void {
  restore(target, record(source, []));
}

/** `parts` is an empty array for a fork, and null for a file. */
export function record(source: Transferable, parts: ImageData["parts"]): ImageData {
  const data: ImageData = { numbers: [], texts: [], pageLists: [], parts, regions: [] };
  const image: Image = {
    isRestoring: false,
    number(value) {
      data.numbers.push(value);
      return value;
    },
    numbers(values) {
      data.numbers.push(values.length);
      for (const value of values) data.numbers.push(value);
      return values as number[];
    },
    text(value) {
      data.texts.push(value);
      return value;
    },
    pages(pages) {
      data.pageLists.push(pages);
      return pages.slice();
    },
    shared(part) {
      if (parts === null) part.transfer(image);
      else parts.push(part);
      return part;
    },
    region: (view) => void data.regions.push(view),
  };
  source.transfer(image);
  return data;
}

/** `target` is new. For a file, returns the regions that are still to be filled. */
export function restore(target: Transferable, data: Omit<ImageData, "regions">): ImageData["regions"] {
  const regions: ImageData["regions"] = [];
  const next = { number: 0, text: 0, pages: 0, part: 0 };
  const image: Image = {
    isRestoring: true,
    number: () => data.numbers[next.number++]!,
    numbers() {
      const count = data.numbers[next.number++]!;
      return data.numbers.slice(next.number, (next.number += count));
    },
    text: () => data.texts[next.text++]!,
    pages: <Kind extends Page>() => data.pageLists[next.pages++]!.slice() as Kind[],
    shared<Part extends Transferable>(part: Part): Part {
      if (data.parts !== null) return data.parts[next.part++] as Part;
      part.transfer(image);
      return part;
    },
    region: (view) => void regions.push(view),
  };
  target.transfer(image);
  return regions;
}
