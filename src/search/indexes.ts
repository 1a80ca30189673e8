// The indexes of a keyspace on this node. They are derived from the replicated definitions and keys, and are in no snapshot, digest or
// memory limit: no logged command may use them. A keyspace has none until they are first requested, so tools that replay a log never build any.

import { byteAt, type ByteString } from "../base/byte-range.ts";
import type { ChangeEvent, ChangeSubscriber } from "../keyspace/change-events.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { schemaOf } from "./schema.ts";
import { SearchIndex } from "./search-index.ts";
import { leaveBytes } from "../keyspace/left-behind.ts";
import { skippedVersionOf } from "./skipped-keys.ts";
import { databaseOf, resolveName } from "./index-names.ts";

const byKeyspace = new WeakMap<Keyspace, Indexes>();

/** The indexes that the keyspace defines now. */
export function indexesOf(keyspace: Keyspace): Indexes {
  let indexes = byKeyspace.get(keyspace);
  if (indexes === undefined) byKeyspace.set(keyspace, (indexes = new Indexes(keyspace)));
  indexes.followDefinitions();
  return indexes;
}

/** Get it from `indexesOf`. A change of a key takes O(different lengths of prefixes + indexes that cover it). */
export class Indexes implements ChangeSubscriber {
  /** Replaced when a definition changes. */
  all: readonly SearchIndex[] = [];
  /** Includes all indexes that have keys to index or pending changes of a graph. The code that does that work removes them. */
  readonly working = new Set<SearchIndex>();
  /** The limit on `bytes`, as of the node's last check. */
  limitBytes = Infinity;
  readonly #keyspace: Keyspace;
  readonly #byName = new Map<string, SearchIndex>();
  readonly #byPrefix = new Map<string, Set<SearchIndex>>();
  /** The different lengths of the prefixes, ascending, and the hashes of the prefixes. */
  #prefixLengths: readonly number[] = [];
  #prefixHashes: ReadonlySet<number> = new Set();
  #revision = 0;
  #isStrict = false;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get bytes(): number {
    return this.all.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** By the name or alias that a client in that database gives. */
  find(dbIndex: number, name: string): SearchIndex | undefined {
    const resolved = resolveName(this.#keyspace.definitions, dbIndex, name);
    return resolved === undefined ? undefined : this.named(resolved);
  }

  /** By its stored name. */
  named(name: string): SearchIndex | undefined {
    return this.#byName.get(name);
  }

  /** False if no index of any database has a prefix of the key. Allocates nothing. */
  mayCover(key: ByteString): boolean {
    const lengths = this.#prefixLengths;
    for (let at = 0, hash = 0, hashed = 0; at < lengths.length && lengths[at]! <= key.length; at++) {
      hash = hashOn(hash, key, hashed, lengths[at]!);
      hashed = lengths[at]!;
      if (this.#prefixHashes.has(hash)) return true;
    }
    return false;
  }

  /** Whether `test` holds for an index, of any database, with a prefix of the key. It may be asked twice about one index. */
  someCovering(key: string, test: (index: SearchIndex, key: string) => boolean): boolean {
    for (const length of this.#prefixLengths) {
      const indexes = length > key.length ? undefined : this.#byPrefix.get(key.slice(0, length));
      if (indexes !== undefined) for (const index of indexes) if (test(index, key)) return true;
    }
    return false;
  }

  /** An index whose definition has changed starts empty. When one is dropped, there may be memory for the suspended ones. O(indexes and prefixes). */
  followDefinitions(): void {
    const keyspace = this.#keyspace;
    const { definitions } = keyspace;
    const revision = definitions.revision("index");
    if (revision === this.#revision) return;
    this.#revision = revision;
    const oldCount = this.all.length;
    for (const index of this.all) if (!this.#isDefined(index)) this.#remove(index);
    if (this.#byName.size < definitions.count("index"))
      for (const [name, definition] of definitions.entries("index")) {
        const schema = this.#byName.has(name) ? null : schemaOf(definition);
        if (schema !== null)
          this.#add(new SearchIndex(name, definition, schema, keyspace.db(databaseOf(name))));
      }
    this.all = [...this.#byName.values()];
    const prefixes = [...this.#byPrefix.keys()];
    this.#prefixLengths = [...new Set(prefixes.map(({ length }) => length))].sort((a, b) => a - b);
    this.#prefixHashes = new Set(prefixes.map((prefix) => hashOn(0, prefix, 0, prefix.length)));
    if (this.all.length < oldCount) this.resume();
    keyspace.changes.subscribe("indexes", this.all.length > 0 ? this : null);
  }

  /** The keyspace has replaced that of `older`, by a snapshot of the same log. Indexes that both define keep their contents. */
  continueFrom(older: Indexes): void {
    for (const old of older.all) {
      const index = this.named(old.name);
      if (index?.definition === old.definition && !old.awaitsContents) index.continueFrom(old);
    }
  }

  /** To be called with `strict-redis-modules` before the indexes are used. O(1) unless it has changed. */
  setStrict(isStrict: boolean): void {
    if (isStrict === this.#isStrict) return;
    this.#isStrict = isStrict;
    for (const index of this.all) {
      index.setStrict(isStrict);
      this.working.add(index);
    }
  }

  /** Builds the suspended indexes again. */
  resume(): void {
    for (const index of this.all) {
      if (index.suspension === null) continue;
      index.rebuild();
      this.working.add(index);
    }
  }

  keyChanged(event: ChangeEvent): void {
    if (this.mayCover(event.name)) this.#record(event.dbIndex, event.key);
  }

  databaseChanged(dbIndex: number): void {
    this.#keyspace.whenFinal(() => {
      for (const index of this.all) {
        if (index.dbIndex !== dbIndex) continue;
        index.rebuild();
        this.working.add(index);
      }
    });
  }

  #record(dbIndex: number, key: string): void {
    this.someCovering(key, (index) => {
      if (index.dbIndex !== dbIndex) return false;
      index.keyChanged(key);
      index.activity++;
      this.working.add(index);
      return false;
    });
  }

  #isDefined({ definition, name, schema, skippedVersion }: SearchIndex): boolean {
    if (this.#keyspace.definitions.get("index", name) !== definition) return false;
    return !schema.flags.has("SKIPINITIALSCAN") || skippedVersionOf(this.#keyspace, name) === skippedVersion;
  }

  #add(index: SearchIndex): void {
    if (index.schema.flags.has("SKIPINITIALSCAN"))
      index.skippedVersion = skippedVersionOf(this.#keyspace, index.name);
    index.setStrict(this.#isStrict);
    this.#byName.set(index.name, index);
    this.working.add(index);
    for (const prefix of index.schema.prefixes) {
      this.#byPrefix.set(prefix, (this.#byPrefix.get(prefix) ?? new Set<SearchIndex>()).add(index));
    }
  }

  #remove(index: SearchIndex): void {
    index.life.isDropped = this.#keyspace.definitions.get("index", index.name) === undefined;
    this.#byName.delete(index.name);
    this.working.delete(index);
    leaveBytes(index.bytes);
    for (const prefix of index.schema.prefixes) {
      const others = this.#byPrefix.get(prefix);
      if (others?.delete(index) === true && others.size === 0) this.#byPrefix.delete(prefix);
    }
  }
}

/** Continues `hash` over the bytes `[from, to)` of `text`. */
function hashOn(hash: number, text: ByteString, from: number, to: number): number {
  for (let at = from; at < to; at++) hash = (Math.imul(hash, 31) + byteAt(text, at) + 1) | 0;
  return hash;
}
