// The documents of an index by key, as they were when a query began. It needs nothing of the index's contents, so a cursor can keep it.

import type { Budget } from "../base/budget.ts";
import type { Database } from "../keyspace/database.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import type { KeysFork } from "../keyspace/snapshots/keys-fork.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { JsonValue } from "../values/json/json-value.ts";
import { dataBytesOf } from "../values/value.ts";
import { Document } from "./document.ts";
import { SearchError } from "./limits.ts";
import { coversKey, type Schema } from "./schema.ts";

/** For finding a key and reading its value. */
const stepsPerLoad = 200;

/** A write to all of a kept JSON document copies it, while an entry is applied. So this bounds the delay of a write. */
const copiedBytesMax = 16 * 1024 * 1024;
const keptBytesMax = 256 * 1024 * 1024;

/** Until `close`, the old values of the index's keys are kept when they change. */
export class StoredDocuments {
  readonly schema: Schema;
  readonly #fork: KeysFork;
  /** Why the values can no longer be read; null while they can. */
  #loss: string | null = null;
  #holderCount = 1;

  constructor(database: Database, schema: Schema) {
    this.schema = schema;
    this.#fork = database.fork();
    this.#fork.isWanted = (entry) => coversKey(schema, entry.key) && this.#canKeep(entry);
  }

  /** `key` was a document of the index. The result is valid until the next pause. Throws SearchError. */
  load(key: string, budget: Budget): Document {
    if (!this.#fork.isReadable) this.#loss ??= "the node has loaded a snapshot";
    const value = this.#loss === null ? this.#fork.get(key) : undefined;
    if (!(value instanceof HashValue || value instanceof JsonValue))
      throw new SearchError(
        `TRYAGAIN the query cannot be completed on the data that it began with: ${this.#loss ?? "a key has changed"}`,
      );
    budget.spend(stepsPerLoad + (dataBytesOf(value) >>> 4));
    return new Document(value, budget);
  }

  /** It then needs one more `close`. */
  retain(): this {
    this.#holderCount++;
    return this;
  }

  close(): void {
    if (--this.#holderCount === 0) this.#fork.release();
  }

  #canKeep({ recordBytes, type }: KeyEntry): boolean {
    if (type === "rejson-rl" && recordBytes > copiedBytesMax)
      this.#loss = "a very large document has changed";
    else if (this.#fork.keptBytes > keptBytesMax) this.#loss = "too many documents have changed";
    if (this.#loss !== null) this.#fork.release();
    return this.#loss === null;
  }
}
