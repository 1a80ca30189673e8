// The key that an index is working on. A large document is indexed in slices, and commands run between them. So its value is looked up again
// after each pause, and is not read any more once the key has changed.

import { Budget } from "../base/budget.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import type { Json } from "../values/json/json.ts";
import { Document, hasType } from "./document.ts";
import type { IndexFilter } from "./index-filter.ts";
import { documentStepsMax, selectionLimits } from "./limits.ts";
import type { Schema } from "./schema.ts";

/** For one version of one key. */
export class DocumentSource {
  readonly key: string;
  /** 0 if the key does not exist, or has another type than the index takes. */
  readonly version: number;
  readonly expireAtMs: number;
  /** Says when to pause, and counts the temporary memory that is kept across pauses. It has no limits. */
  readonly slices = new Budget();
  /** The key has changed during a pause, and will be indexed again. `select` must not be called then. */
  isOutdated = false;
  readonly #keyType: Schema["keyType"];
  /** Of the JSONPaths and the filter. Its counts follow from the document alone, so all nodes refuse the same documents. */
  readonly #budget = new Budget(selectionLimits);
  #entry: KeyEntry | undefined;
  #document: Document | null = null;

  constructor(key: string, entry: KeyEntry | undefined, keyType: Schema["keyType"]) {
    this.key = key;
    this.version = entry !== undefined && hasType(entry, keyType) ? entry.version : 0;
    this.expireAtMs = entry?.expireAtMs ?? 0;
    this.#keyType = keyType;
    this.#entry = entry;
  }

  /** To be called after each pause, with the key as it is now. */
  resume(entry: KeyEntry | undefined): void {
    this.isOutdated ||= entry?.version !== this.version;
    this.#entry = entry;
    this.#document = null;
  }

  /** As `Document.select`. It has no pauses. */
  select(identifier: string): readonly Json[] {
    const budget = this.#budget;
    const { spentSteps } = budget;
    budget.allowSteps(Math.min(spentSteps + selectionLimits.stepsMax, documentStepsMax));
    const values = this.#current.select(identifier);
    this.slices.spend(50 + budget.spentSteps - spentSteps);
    return values;
  }

  /** As `IndexFilter.accepts`. To be called before `select`. */
  passes(filter: IndexFilter): boolean {
    const isAccepted = filter.accepts(this.key, this.#current, this.#budget);
    this.slices.spend(this.#budget.spentSteps);
    return isAccepted;
  }

  get #current(): Document {
    return (this.#document ??= Document.of(this.#entry!, this.#keyType, this.#budget)!);
  }
}
