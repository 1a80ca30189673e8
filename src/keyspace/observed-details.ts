// Tells the observer of a keyspace what a change event does not say: that a value was overwritten, and which fields of a hash have changed.
// No replicated state depends on it, and nothing is looked up or copied while the observer wants no details.

import { asString, type ByteString } from "../base/byte-range.ts";
import type { ValueType } from "../values/value.ts";
import type { Database } from "./database.ts";
import type { DetailObserver } from "./keyspace-observer.ts";
import type { DatabaseKey } from "./keyspace.ts";
import type { Timeline } from "./timeline.ts";

/** One for each keyspace. */
export class ObservedDetails {
  /** While a cross-shard transaction runs: the type that a key has on its own shard, if it is here without its value. */
  typeOfStub: ((key: DatabaseKey) => ValueType | null) | null = null;
  readonly #timeline: Pick<Timeline, "changes" | "observer">;

  constructor(timeline: Pick<Timeline, "changes" | "observer">) {
    this.#timeline = timeline;
  }

  /** The type of a key that is about to be overwritten. Null if the key is missing, or nobody wants to know. */
  oldTypeOf(db: Database, name: ByteString): ValueType | null {
    const entry = this.#observer === null ? undefined : db.peek(name, true);
    if (entry === undefined) return null;
    return this.typeOfStub?.({ dbIndex: db.index, key: entry.key }) ?? entry.type;
  }

  /** To be called after the change, with what `oldTypeOf` has returned before it. */
  overwritten(db: Database, name: ByteString, oldType: ValueType | null, type: ValueType): void {
    if (oldType !== null) this.#observer?.keyOverwritten(db.index, asString(name), oldType !== type);
  }

  /** To be called before the key gets a value of `type`, by a command that reports the overwrite before its own event. */
  overwrites(db: Database, name: ByteString, type: ValueType): void {
    const oldType = this.oldTypeOf(db, name);
    if (oldType !== null) this.#observer?.overwriteBegins(oldType !== type);
  }

  /** To be called for each field that the next change of a hash concerns. */
  fieldChanged(field: ByteString): void {
    this.#observer?.fieldChanged(asString(field));
  }

  get #observer(): DetailObserver | null {
    const { changes, observer } = this.#timeline;
    return observer !== null && changes.origin === "command" ? (observer.details ?? null) : null;
  }
}
