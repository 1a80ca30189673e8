// The keys of outgoing slots that have changed since their migration began, which the target has yet to receive. Each key appears
// once, in the order of the last changes. Deleted keys are recorded nowhere else, so this is replicated state.

/** A key that was changed or deleted. A null key means that the whole database was flushed. */
export interface Change {
  readonly dbIndex: number;
  readonly key: string | null;
  /** The keyspace's revision at the change. */
  readonly revision: number;
}

/** Recording a key's change is O(1); recording a flush is O(changes). */
export class ChangeRecord {
  /** Keyed by `database:key`, or by `database` for a flush. A key that changes again moves to the end. */
  readonly #revisions = new Map<string, number>();

  get size(): number {
    return this.#revisions.size;
  }

  record(dbIndex: number, key: string, revision: number): void {
    this.#put(`${dbIndex}:${key}`, revision);
  }

  /** Records a flush of the database, which replaces the earlier changes of its keys. */
  recordEmptied(dbIndex: number, revision: number): void {
    const prefix = `${dbIndex}:`;
    for (const name of this.#revisions.keys()) if (name.startsWith(prefix)) this.#revisions.delete(name);
    this.#put(String(dbIndex), revision);
  }

  /** The changes after `revision`, oldest first. */
  *after(revision: number): Generator<Change, void, undefined> {
    for (const [name, at] of this.#revisions) {
      if (at <= revision) continue;
      const colon = name.indexOf(":");
      const dbIndex = Number(colon < 0 ? name : name.slice(0, colon));
      yield { dbIndex, key: colon < 0 ? null : name.slice(colon + 1), revision: at };
    }
  }

  /** Drops the changes up to `revision`, which the target has received. */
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
