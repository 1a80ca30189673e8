// An index as one query sees it: complete, without the documents whose keys are stored but not visible, and unchanged by later writes.

import type { Budget } from "../base/budget.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { isPinned, pinnedSlot } from "../shard-state/pins.ts";
import { slotCount, type SlotRange } from "../shard-state/slots.ts";
import { shown } from "./arguments.ts";
import type { Document } from "./document.ts";
import { NumericIndex } from "./fields/numeric-index.ts";
import { type IndexContents, sortTextOf } from "./index-contents.ts";
import { SearchError } from "./limits.ts";
import type { Matcher } from "./query/matcher.ts";
import type { Scored } from "./scoring/scored.ts";
import type { SearchIndex } from "./search-index.ts";
import { StoredDocuments } from "./stored-documents.ts";
import { type Synonyms, synonymsOf } from "./text/word-lists.ts";

/** Null for a document without the field. */
export type SortKey = string | number | null;

/** By slot: 1 for those that a query covers. The shard serves them all. */
export type SlotFlags = Uint8Array;

/** Valid until `close`. Whatever else a query needs of the keyspace, it must take before its first pause. */
export class IndexView {
  readonly contents: IndexContents;
  readonly stored: StoredDocuments;
  readonly synonyms: Synonyms;
  /** Their definitions, by name. */
  readonly dictionaries: ReadonlyMap<string, string>;
  readonly budget: Budget;
  /** False for a key that has expired, is staged by an incoming slot migration, or has migrated away. Null if all are visible. */
  readonly isVisible: ((document: number) => boolean) | null;
  /** Every document, visible or not. */
  readonly all: Matcher;
  /** The plans of the queries that have run on this view. */
  readonly plans: Scored[] = [];
  /** The dialects that were used on the index, for FT.INFO. */
  readonly usedDialects: Set<number>;
  readonly #releaseContents: () => void;

  /** `index` must be current. */
  constructor(keyspace: Keyspace, index: SearchIndex, budget: Budget, slots: SlotFlags | null = null) {
    const { contents, dbIndex, name, usedDialects } = index;
    const { keys } = contents;
    this.contents = contents;
    this.stored = new StoredDocuments(keyspace, dbIndex, contents.schema);
    this.#releaseContents = contents.generations.retain();
    this.synonyms = synonymsOf(keyspace.definitions, name);
    this.dictionaries = new Map(keyspace.definitions.entries("dictionary"));
    this.usedDialects = usedDialects;
    this.budget = budget;
    this.isVisible = visibilityOf(keyspace, index, slots);
    this.all = {
      estimate: keys.size,
      *forEach(visit) {
        for (let document = 1; document < keys.idLimit; document++) {
          budget.spend(4);
          if (keys.has(document)) visit(document);
          if (budget.isSliceOver) yield;
        }
      },
      has: () => true,
    };
  }

  close(): void {
    this.stored.close();
    this.#releaseContents();
  }

  keyOf(document: number): string {
    return this.contents.keys.texts.get(document);
  }

  /** As `StoredDocuments.load`. */
  load(document: number): Document {
    return this.stored.load(this.keyOf(document), this.budget);
  }

  /** Null if it has none. */
  payloadOf(document: number): string | null {
    const { payloadField } = this.contents.schema;
    return payloadField === null ? null : this.load(document).text(payloadField, 1);
  }

  /** What a name in a query stands for: the identifier of the field with that name, or else itself. */
  identifierOf(name: string): string {
    return this.contents.schema.fields.get(name)?.identifier ?? name;
  }

  /** What documents are sorted by for a field of the schema. Loads them unless it is NUMERIC or SORTABLE. Throws SearchError. */
  sortKeysOf(name: string): (document: number) => SortKey {
    const indexed = this.contents.fields.get(name);
    if (indexed === undefined)
      throw new SearchError(`SEARCH_PROP_NOT_FOUND Property \`${shown(name)}\` not loaded nor in schema`);
    const { field, index, sortTexts } = indexed;
    if (index instanceof NumericIndex) return (document) => index.firstOf(document);
    if (sortTexts !== null)
      return (document) => (sortTexts.lengthOf(document) < 0 ? null : sortTexts.get(document));
    return (document) => sortTextOf(field, this.load(document).select(field.identifier));
  }
}

/** Whether some slots are being handed over, so that neither this shard nor the other one knows who has their keys. */
export function hasFencedSlots({ shard }: Keyspace): boolean {
  return shard !== null && [...shard.outgoingMigrations.values()].some(({ stage }) => stage === "fenced");
}

/** As `IndexView.isVisible`. */
export function visibilityOf(
  keyspace: Keyspace,
  { contents, dbIndex }: SearchIndex,
  given: SlotFlags | null,
): IndexView["isVisible"] {
  const { dueMs, pins, shard } = keyspace;
  if (shard === null && keyspace.db(dbIndex).nextDeadlineMs > dueMs) return null;
  const documentSlots = isPinned(pins, dbIndex) ? null : contents.slotsBy(pins);
  const slots = given ?? (shard && slotFlagsOf(shard.table.runs().filter(({ owner }) => owner === shard.id)));
  return (document) => {
    const expiryMs = contents.expiryTimesMs.get(document);
    if (expiryMs !== 0 && expiryMs <= dueMs) return false;
    return slots === null || slots[documentSlots?.get(document) ?? pinnedSlot(dbIndex)] === 1;
  };
}

/** Has 1 for the slots in the ranges. */
export function slotFlagsOf(ranges: readonly SlotRange[]): SlotFlags {
  const slots = new Uint8Array(slotCount);
  for (const { first, last } of ranges) slots.fill(1, first, last + 1);
  return slots;
}
