// An index as one query sees it: complete, and without the documents whose keys are stored but not visible.

import type { Budget } from "../base/budget.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { shown } from "./arguments.ts";
import { Document } from "./document.ts";
import { elementsOf } from "./fields/field-index.ts";
import { NumericIndex } from "./fields/numeric-index.ts";
import { type IndexContents, sortTextOf } from "./index-contents.ts";
import { SearchError } from "./limits.ts";
import type { Matcher } from "./query/matcher.ts";
import type { SearchIndex } from "./search-index.ts";

/** Null for a document without the field. */
export type SortKey = string | number | null;

/** By slot: 1 for those that a query covers. The shard serves them all. */
export type SlotFlags = Uint8Array;

/** For finding a key and reading its value. */
const stepsPerLoad = 200;

/** Valid until the keyspace changes. */
export class IndexView {
  readonly contents: IndexContents;
  readonly budget: Budget;
  /** False for a key that has expired, is staged by an incoming slot migration, or has migrated away. Null if all are visible. */
  readonly isVisible: ((document: number) => boolean) | null;
  /** Every document, visible or not. */
  readonly all: Matcher;
  readonly #keyspace: Keyspace;

  /** `index` must be current. */
  constructor(keyspace: Keyspace, { contents }: SearchIndex, budget: Budget, slots: SlotFlags | null = null) {
    const { keys } = contents;
    this.#keyspace = keyspace;
    this.contents = contents;
    this.budget = budget;
    this.isVisible = visibilityOf(keyspace, contents, slots);
    this.all = {
      estimate: keys.size,
      forEach(visit) {
        for (let document = 1; document < keys.idLimit; document++) {
          budget.spend(1);
          if (keys.has(document)) visit(document);
        }
      },
      has: () => true,
      score: null,
    };
  }

  keyOf(document: number): string {
    return this.contents.keys.texts.get(document);
  }

  /** The value of a document's key. Leaves no trace in the keyspace. */
  load(document: number): Document {
    const entry = this.#keyspace.db(0).peekStored(this.keyOf(document))!;
    this.budget.spend(stepsPerLoad + (entry.recordBytes >>> 4));
    return Document.of(entry, this.contents.schema.keyType, this.budget)!;
  }

  /** What a name in a query stands for: the identifier of the field with that name, or else itself. */
  identifierOf(name: string): string {
    return this.contents.schema.fields.get(name)?.identifier ?? name;
  }

  /** What documents are sorted by for a field of the schema. Loads them unless it is NUMERIC or SORTABLE. Throws SearchError. */
  sortKeysOf(name: string): (document: number) => SortKey {
    const indexed = this.contents.fields.get(name);
    if (indexed === undefined) throw new SearchError(`Property \`${shown(name)}\` not loaded nor in schema`);
    const { field, index, sortTexts } = indexed;
    if (index instanceof NumericIndex) return (document) => index.firstOf(document);
    if (sortTexts !== null)
      return (document) => (sortTexts.lengthOf(document) < 0 ? null : sortTexts.get(document));
    return (document) => sortTextOf(field, elementsOf(this.load(document).select(field.identifier)));
  }
}

/** Whether some slots are being handed over, so that neither this shard nor the other one knows who has their keys. */
export function hasFencedSlots({ shard }: Keyspace): boolean {
  return shard !== null && [...shard.outgoingMigrations.values()].some(({ stage }) => stage === "fenced");
}

/** As `IndexView.isVisible`. */
export function visibilityOf(
  keyspace: Keyspace,
  contents: IndexContents,
  slots: SlotFlags | null,
): IndexView["isVisible"] {
  const { dueMs, pins, shard } = keyspace;
  if (shard === null && keyspace.db(0).nextDeadlineMs > dueMs) return null;
  const documentSlots = contents.slotsBy(pins);
  return (document) => {
    const expiryMs = contents.expiryTimesMs.get(document);
    if (expiryMs !== 0 && expiryMs <= dueMs) return false;
    const slot = documentSlots.get(document);
    return slots === null ? shard === null || shard.table.isOwn(slot) : slots[slot] === 1;
  };
}
