// The documents of an index by key, as they were when a query began. It needs nothing of the index's contents, so a cursor can keep it.

import type { Budget } from "../base/budget.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { holdForks } from "../keyspace/snapshots/fork-holders.ts";
import { forkLosses } from "../keyspace/snapshots/fork-losses.ts";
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
  readonly #endHold: () => void;
  /** The error reply once the values can no longer be read; null while they can. */
  #loss: string | null = null;
  #holderCount = 1;

  constructor(keyspace: Keyspace, dbIndex: number, schema: Schema) {
    this.schema = schema;
    const database = keyspace.db(dbIndex);
    const { dataBytes, flushCount } = database;
    this.#fork = database.fork();
    this.#fork.isWanted = (entry) => coversKey(schema, entry.key) && this.#canKeep(entry);
    this.#endHold = holdForks(keyspace, {
      giveWay: () => this.#release(forkLosses.memory),
      // A flush copies nothing, but the fork keeps all keys.
      ownBytes: () => (database.flushCount === flushCount ? 0 : dataBytes),
    });
  }

  /** `key` was a document of the index. The result is valid until the next pause. Throws SearchError. */
  load(key: string, budget: Budget): Document {
    if (!this.#fork.isReadable) this.#loss ??= forkLosses.snapshot;
    const value = this.#loss === null ? this.#fork.get(key) : undefined;
    if (!(value instanceof HashValue || value instanceof JsonValue))
      throw new SearchError(this.#loss ?? forkLosses.changed);
    budget.spend(stepsPerLoad + (dataBytesOf(value) >>> 4));
    return new Document(value, budget);
  }

  /** It then needs one more `close`. */
  retain(): this {
    this.#holderCount++;
    return this;
  }

  close(): void {
    if (--this.#holderCount === 0) this.#release(forkLosses.changed);
  }

  #canKeep({ recordBytes, type }: KeyEntry): boolean {
    if (type === "rejson-rl" && recordBytes > copiedBytesMax) this.#release(forkLosses.largeDocument);
    else if (this.#fork.keptBytes > keptBytesMax) this.#release(forkLosses.manyDocuments);
    return this.#loss === null;
  }

  #release(loss: string): void {
    this.#loss ??= loss;
    this.#endHold();
    this.#fork.release();
  }
}
