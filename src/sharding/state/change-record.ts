// The keys of departing slots that have changed since their move began, each once, in the order of their last changes: what the new
// owner still has to hear of. Keys that are gone are remembered here alone, so this is part of the state that replicas share.

/** What has changed: a key, whatever became of it, or with null all keys of a database, which were removed at once. */
export interface Change {
  readonly dbIndex: number;
  readonly key: string | null;
  /** The keyspace's revision then. */
  readonly revision: number;
}

/** Noting a change is O(1), that of a database O(changes). */
export class ChangeRecord {
  /** By `database:key`, or `database` for all of its keys. A change anew goes to the end. */
  readonly #revisions = new Map<string, number>();

  get size(): number {
    return this.#revisions.size;
  }

  record(dbIndex: number, key: string, revision: number): void {
    this.#put(`${dbIndex}:${key}`, revision);
  }

  /** All keys of a database are gone: what happened to them before matters no more. */
  recordEmptied(dbIndex: number, revision: number): void {
    const prefix = `${dbIndex}:`;
    for (const name of this.#revisions.keys()) if (name.startsWith(prefix)) this.#revisions.delete(name);
    this.#put(String(dbIndex), revision);
  }

  /** The changes behind `revision`, oldest first. */
  *after(revision: number): Generator<Change, void, undefined> {
    for (const [name, at] of this.#revisions) {
      if (at <= revision) continue;
      const colon = name.indexOf(":");
      const dbIndex = Number(colon < 0 ? name : name.slice(0, colon));
      yield { dbIndex, key: colon < 0 ? null : name.slice(colon + 1), revision: at };
    }
  }

  /** The new owner knows all changes up to `revision`. */
  forget(revision: number): void {
    for (const [name, at] of this.#revisions) {
      if (at > revision) return;
      this.#revisions.delete(name);
    }
  }

  #put(name: string, revision: number): void {
    this.#revisions.delete(name);
    this.#revisions.set(name, revision);
  }
}
