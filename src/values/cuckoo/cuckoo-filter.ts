// The cuckoo filter of a key: a chain of sub-filters. An item goes to the newest one that has an empty slot for it. Failing that, it displaces
// others in the last sub-filter, and failing that too, a sub-filter is added.

import type { Budget } from "../../base/budget.ts";
import type { ByteString } from "../../base/byte-range.ts";
import {
  type Collection,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import type { PageRequest, SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { FreshPages } from "../pages/fresh-pages.ts";
import { PagedBytes } from "../pages/paged-bytes.ts";
import {
  type CellVisitor,
  mapItems,
  prefetchCells,
  type Sketch,
  visitedSubFiltersMax,
} from "../sketches/cells.ts";
import { readRows, textCountOf, writeRows } from "../sketches/rows.ts";
import { compact } from "./compaction.ts";
import {
  dataBytesFor,
  decodeHeader,
  encodeHeader,
  filterObjectBytes,
  type Header,
  type Settings,
  subFilterObjectBytes,
} from "./header.ts";
import { emptySlot, Probe, stepsPerSearch, SubFilter } from "./sub-filter.ts";

const stepsPerUndo = 30;
/** A deletion compacts the filter when there have been more deletions than this share of the items. */
const deletedShareMax = 0.1;
const undoBytesPerSlot = 64;

export type Outcome = "added" | "present" | "full";

/** How `CuckooFilter.addAll` adds items. */
export interface Adding {
  /** An item that may be in the filter is left out. */
  readonly isUnique: boolean;
  readonly budget: Budget;
  /** Throws BudgetError unless the filter may grow to these `dataBytes`, which are Infinity beyond the limits. */
  checkGrowth(dataBytes: number): void;
}

/** The former content of a slot. */
type Undo = readonly [slots: PagedBytes, slot: number, content: number];

const probe = new Probe();

/** A filter is its own header. Methods that take a budget throw BudgetError, and the filter is then as before. */
export class CuckooFilter implements Collection, Header, Sketch {
  readonly type = "mbbloomcf";
  readonly encoding = "raw";
  readonly isSpent = false;
  readonly settings: Settings;
  readonly subFilters: SubFilter[];
  itemCount: number;
  deletionCount: number;
  holders = 0;
  dataBytes: number;

  /** `header` is sound and within the limits. Without `rows`, all slots are empty. */
  constructor(header: Header, rows: readonly PagedBytes[] = emptyRowsOf(header)) {
    this.settings = header.settings;
    this.subFilters = rows.map((slots) => new SubFilter(slots, header.settings.bucketSize));
    this.itemCount = header.itemCount;
    this.deletionCount = header.deletionCount;
    this.dataBytes = dataBytesFor(header.settings, rows.length);
  }

  /** Reads what `write` wrote. */
  static *read(first: PartReader): PartSteps<CuckooFilter> {
    const reader = yield* more(first);
    const header = decodeHeader(reader.text());
    if (header === null || dataBytesFor(header.settings, header.subFilterCount) === Infinity)
      throw reader.damage("a cuckoo filter's header");
    const filter = new CuckooFilter(header);
    yield* readRows(reader, filter.rows, filter);
    return filter;
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader): CuckooFilter {
    const header = decodeHeader(reader.text())!;
    const rows = Array.from({ length: header.subFilterCount }, () => PagedBytes.readTables(reader));
    return new CuckooFilter(header, rows);
  }

  get subFilterCount(): number {
    return this.subFilters.length;
  }

  /** The slots of each sub-filter. */
  get rows(): readonly PagedBytes[] {
    return this.subFilters.map(({ slots }) => slots);
  }

  get newestRow(): PagedBytes {
    return this.subFilters.at(-1)!.slots;
  }

  /** The count of the texts with its slots in a snapshot. */
  get size(): number {
    return textCountOf(this.rows);
  }

  /** The count of all slots. */
  get pagedBytes(): number {
    return this.dataBytes - filterObjectBytes - this.subFilters.length * subFilterObjectBytes;
  }

  get sharedParts(): readonly SharedPart[] {
    return this.subFilters.map(({ slots }) => slots.table);
  }

  /** Whether the item may be in the filter. */
  has(item: ByteString, budget: Budget): boolean {
    probe.of(item);
    return this.#newestWith(probe.fingerprint, budget) !== undefined;
  }

  /** At least the number of times that the item is in the filter. */
  count(item: ByteString, budget: Budget): number {
    budget.spend(this.subFilters.length * stepsPerSearch(this.settings.bucketSize));
    probe.of(item);
    return this.subFilters.reduce((sum, each) => sum + each.count(probe), 0);
  }

  /** The usual case of `addAll` for one item, which allocates nothing. False if the item has no empty slot, and was not added. */
  addToEmptySlot(item: ByteString, budget: Budget): boolean {
    probe.of(item);
    const target = this.#newestWith(emptySlot, budget);
    if (target === undefined) return false;
    const slot = target.find(probe, emptySlot);
    const freshBytes = target.slots.zeroBytesAt(slot);
    if (freshBytes > 0) budget.grow(freshBytes);
    target.slots.setByte(slot, probe.fingerprint);
    this.#countItem();
    return true;
  }

  /** Adds the items in order. */
  addAll(items: readonly ByteString[], adding: Adding): Outcome[] {
    const { itemCount, subFilterCount } = this;
    const undos: Undo[] = [];
    const fresh = new FreshPages(adding.budget);
    try {
      return mapItems(this, items, (item) => {
        if (adding.isUnique && this.has(item, adding.budget)) return "present";
        return this.#add(item, adding, undos, fresh) ? "added" : "full";
      });
    } catch (error) {
      for (const [slots, slot, content] of undos.reverse()) slots.setByte(slot, content);
      this.itemCount = itemCount;
      this.#keepSubFilters(subFilterCount);
      throw error;
    }
  }

  /** Removes one copy of the item's fingerprint. False if there is none. */
  delete(item: ByteString, budget: Budget): boolean {
    probe.of(item);
    const source = this.#newestWith(probe.fingerprint, budget);
    if (source === undefined) return false;
    source.slots.setByte(source.find(probe, probe.fingerprint), emptySlot);
    // CF.LOADCHUNK can load more fingerprints than its header has counted.
    this.itemCount = Math.max(0, this.itemCount - 1);
    if (this.deletionCount < Number.MAX_SAFE_INTEGER) this.deletionCount++;
    if (this.subFilters.length > 1 && this.deletionCount > this.itemCount * deletedShareMax)
      this.compact(false, budget);
    return true;
  }

  /** Whether the next deletion may compact the filter. */
  get mayCompactSoon(): boolean {
    return this.subFilters.length > 1 && this.deletionCount + 1 > (this.itemCount - 1) * deletedShareMax;
  }

  /** See compaction.ts. Does not throw. */
  compact(isThorough: boolean, budget: Budget): void {
    this.#keepSubFilters(compact(this.subFilters, this.settings.bucketSize, isThorough, budget));
    this.deletionCount = 0;
  }

  prefetch(name: string, text: string, request: PageRequest): void {
    if (name === "item") prefetchCells(this, text, request);
  }

  visitCells(item: ByteString, _cellsMax: number, visit: CellVisitor): void {
    probe.of(item);
    for (const each of this.subFilters.slice(-visitedSubFiltersMax)) each.visitCells(probe, visit);
  }

  fork(): CuckooFilter {
    return new CuckooFilter(
      this,
      this.subFilters.map(({ slots }) => slots.fork()),
    );
  }

  /** Its header, and its rows. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.text(encodeHeader(this));
    yield* writeRows(writer, this.rows);
  }

  writeTables(writer: TableWriter): void {
    writer.text(encodeHeader(this));
    for (const { slots } of this.subFilters) slots.writeTables(writer);
  }

  /** The newest sub-filter that has `content` in a bucket of `probe`. */
  #newestWith(content: number, budget: Budget): SubFilter | undefined {
    for (let at = this.subFilters.length - 1; at >= 0; at--) {
      budget.spend(stepsPerSearch(this.settings.bucketSize));
      if (this.subFilters[at]!.find(probe, content) >= 0) return this.subFilters[at];
    }
    return undefined;
  }

  /** False if the filter is full. */
  #add(item: ByteString, adding: Adding, undos: Undo[], fresh: FreshPages): boolean {
    const { budget } = adding;
    probe.of(item);
    let target = this.#newestWith(emptySlot, budget);
    const last = this.subFilters.at(-1)!;
    const kicks = target === undefined ? last.planKicks(probe, this.settings.kickLimit, budget) : null;
    if (target === undefined && kicks === null && this.settings.expansion === 0) return false;
    target ??= kicks === null ? this.#grow(adding) : last;
    for (const [slot, content] of kicks ?? [[target.find(probe, emptySlot), probe.fingerprint] as const]) {
      budget.spend(stepsPerUndo);
      budget.reserve(undoBytesPerSlot);
      fresh.announce(target.slots, slot);
      undos.push([target.slots, slot, target.slots.byteAt(slot)]);
      target.slots.setByte(slot, content);
    }
    this.#countItem();
    return true;
  }

  /** Returns the new sub-filter. */
  #grow(adding: Adding): SubFilter {
    const { settings, subFilters } = this;
    const dataBytes = dataBytesFor(settings, subFilters.length + 1);
    adding.checkGrowth(dataBytes);
    const slots = new PagedBytes(subFilters.at(-1)!.slots.length * settings.expansion);
    subFilters.push(new SubFilter(slots, settings.bucketSize));
    this.dataBytes = dataBytes;
    return subFilters.at(-1)!;
  }

  #countItem(): void {
    if (this.itemCount < Number.MAX_SAFE_INTEGER) this.itemCount++;
  }

  #keepSubFilters(count: number): void {
    for (const { slots } of this.subFilters.splice(count)) slots.table.free();
    this.dataBytes = dataBytesFor(this.settings, count);
  }
}

function emptyRowsOf({ settings, subFilterCount }: Header): PagedBytes[] {
  const rows = [new PagedBytes(settings.bucketCount * settings.bucketSize)];
  while (rows.length < subFilterCount) rows.push(new PagedBytes(rows.at(-1)!.length * settings.expansion));
  return rows;
}
