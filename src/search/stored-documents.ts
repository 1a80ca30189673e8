// The documents of an index by key, as they were when a query began. It needs nothing of the index's contents, so a cursor can keep it.

import type { Budget } from "../base/budget.ts";
import type { Database } from "../keyspace/database.ts";
import type { PastValues } from "../keyspace/snapshots/past-values.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { JsonValue } from "../values/json/json-value.ts";
import { dataBytesOf } from "../values/value.ts";
import { Document } from "./document.ts";
import { SearchError } from "./limits.ts";
import { coversKey, type Schema } from "./schema.ts";

/** For finding a key and reading its value. */
const stepsPerLoad = 200;

/** Writes to the index's keys cost a copy of the old value until `close`. */
export class StoredDocuments {
  readonly schema: Schema;
  readonly #database: Database;
  readonly #past: PastValues;
  #holderCount = 1;

  constructor(database: Database, schema: Schema) {
    this.schema = schema;
    this.#database = database;
    this.#past = database.retain((key) => coversKey(schema, key));
  }

  /** `key` was a document of the index. The result is valid until the next pause. Throws SearchError. */
  load(key: string, budget: Budget): Document {
    const value = this.#past.get(key);
    if (!(value instanceof HashValue || value instanceof JsonValue))
      throw new SearchError(
        `TRYAGAIN the query cannot be completed on the data that it began with: ${this.#past.loss}`,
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
    if (--this.#holderCount === 0) this.#database.forget(this.#past);
  }
}
