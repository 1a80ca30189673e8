// The indexes of a keyspace on this node. They are derived from the replicated definitions and keys, and are in no snapshot, digest or
// memory limit: no logged command may use them. A keyspace has none until they are first requested, so tools that replay a log never build any.

import type { ChangeEvent, ChangeSubscriber } from "../keyspace/change-events.ts";
import type { Definitions } from "../keyspace/definitions.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { schemaOf } from "./schema.ts";
import { SearchIndex } from "./search-index.ts";

const byKeyspace = new WeakMap<Keyspace, Indexes>();

/** The indexes that the keyspace defines now. */
export function indexesOf(keyspace: Keyspace): Indexes {
  let indexes = byKeyspace.get(keyspace);
  if (indexes === undefined) byKeyspace.set(keyspace, (indexes = new Indexes(keyspace)));
  indexes.followDefinitions();
  return indexes;
}

/** The name of the index that a name or an alias stands for; undefined if there is none. Uses replicated state only. */
export function resolveName(definitions: Definitions, name: string): string | undefined {
  const target = definitions.get("index", name) === undefined ? definitions.get("alias", name) : name;
  return target !== undefined && definitions.get("index", target) !== undefined ? target : undefined;
}

/** Get it from `indexesOf`. */
export class Indexes implements ChangeSubscriber {
  all: readonly SearchIndex[] = [];
  readonly #keyspace: Keyspace;
  #byName = new Map<string, SearchIndex>();
  #revision = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get bytes(): number {
    return this.all.reduce((sum, { contents }) => sum + contents.bytes, 0);
  }

  /** By its name or an alias. */
  find(name: string): SearchIndex | undefined {
    const resolved = resolveName(this.#keyspace.definitions, name);
    return resolved === undefined ? undefined : this.#byName.get(resolved);
  }

  /** An index whose definition has changed starts empty. When one is dropped, there may be memory for the suspended ones. */
  followDefinitions(): void {
    const keyspace = this.#keyspace;
    const revision = keyspace.definitions.revision("index");
    if (revision === this.#revision) return;
    this.#revision = revision;
    this.all = [...keyspace.definitions.entries("index")].flatMap(([name, definition]) => {
      const known = this.#byName.get(name);
      if (known?.definition === definition) return known;
      const schema = schemaOf(definition);
      return schema === null ? [] : new SearchIndex(name, definition, schema, keyspace.db(0));
    });
    if (this.all.length < this.#byName.size) for (const index of this.all) index.resume();
    this.#byName = new Map(this.all.map((index) => [index.name, index]));
    keyspace.changes.subscribe("indexes", this.all.length > 0 ? this : null);
  }

  /** Indexes cover database 0 only. */
  keyChanged({ dbIndex, key }: ChangeEvent): void {
    if (dbIndex !== 0) return;
    const { all } = this;
    for (let at = 0; at < all.length; at++) all[at]!.keyChanged(key);
  }

  databaseChanged(dbIndex: number): void {
    if (dbIndex === 0) for (const index of this.all) index.rebuild();
  }
}
