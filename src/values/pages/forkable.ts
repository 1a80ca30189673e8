// What every value that is an object offers to snapshots, queries, migrations, COPY and the tier: forks, and access to its pages.

import type { PartReader, PartWriter } from "../collections/collection.ts";
import type { Page, PageData, Pager } from "./page.ts";

/** A value that can be forked. */
export interface Forkable {
  /** The keys that have this value. The keyspace frees it when the last one has gone. */
  holders: number;
  /** The parts that it may share with forks. */
  readonly sharedParts: readonly SharedPart[];
  /** The part of `dataBytes` that is in pages. O(1). */
  readonly pagedBytes: number;
  /** An equal value, which shares the pages. It takes time by the top of the tables. Unless a key gets it, pass it to `freeValue`. */
  fork(): Forkable;
  /** Writes the value with references to its pages, for `SnapshotCodec.readTables`. Only while `pagedBytes` is not 0. */
  writeTables?(writer: TableWriter): void;
  /** What follows the tables, if a part that has no pages can be large: for `SnapshotCodec.readUnpaged`. Pauses as `Collection.write`. */
  writeUnpaged?(writer: PartWriter): Generator<void, void, void>;
  /** Passes the pages that a command needs for one of its arguments to `request`. `name` is the argument's, `anyCommand` or `anyWrite`. */
  prefetch?(name: string, text: string, request: PageRequest): void;
}

/** In place of the name of an argument: what every command may need of a value, and what every write may. */
export const anyCommand = "(command)";
export const anyWrite = "(write)";

/** Starts to read a page. True if it is in memory now; otherwise `prefetch` is called again when it is. */
export type PageRequest = (page: Page) => boolean;

/** A table of pages, or any other part of a value that is copied before it changes. */
export interface SharedPart {
  /** Gives up what it holds. It is not used afterwards, except by another call of this. */
  free(): void;
  /** Hands its pages, and all that it gets later, to `pager`. O(1) if it has one already. */
  attach?(pager: Pager): void;
  pages?(): Iterable<Page>;
}

export const noParts: readonly SharedPart[] = [];

export interface TableWriter extends PartWriter {
  page(page: Page): void;
}

/** Never at its end: all of the tables are there. */
export interface TableReader extends PartReader {
  /** A page with one holder. */
  page<Data extends PageData>(): Page<Data>;
}

/** Frees `value`, which is no longer used. O(pages that no fork shares). */
export function freeValue(value: Forkable | string | number): void {
  if (typeof value === "object") for (const part of value.sharedParts) part.free();
}

/** O(pages) the first time, and O(1) from then on. */
export function attachValue(value: Forkable, pager: Pager): void {
  for (const part of value.sharedParts) part.attach?.(pager);
}

/** The value must not change meanwhile. */
export function* pagesOf(value: Forkable): Generator<Page, void, void> {
  for (const part of value.sharedParts) yield* part.pages?.() ?? [];
}
