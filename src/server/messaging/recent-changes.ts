// Which keys have changed since a moment of the near past: for reads that are answered elsewhere, whose answers may be older
// than changes that this node has seen meanwhile. It remembers so many keys; of what lies further back it says that all have
// changed, which is safe.

const keysMax = 10_000;

/** The changes of one key. */
interface LastChanges {
  readonly moment: number;
  /** As `OwnWrite.author`; null for any other client. */
  readonly author: object | null;
  /** The moment of the last change by anybody but `author`. */
  readonly otherMoment: number;
}

export class RecentChanges {
  readonly #lastChanges = new Map<string, LastChanges>();
  #count = 1;
  /** At this moment everything counts as changed. */
  #allAt = 0;

  /** The moment of now, for `hasChangedSince`; above 0. */
  get now(): number {
    return this.#count;
  }

  /** Returns a moment that is later than all earlier ones. */
  advance(): number {
    return ++this.#count;
  }

  note(key: string, author: object | null = null): void {
    const otherMoment = author === null ? 0 : this.#lastMoment(key, author);
    this.#lastChanges.set(key, { moment: this.advance(), author, otherMoment });
    if (this.#lastChanges.size > keysMax) this.noteAll();
  }

  noteAll(): void {
    this.#lastChanges.clear();
    this.#allAt = this.advance();
  }

  /** The changes by `ignored` do not count. */
  hasChangedSince(moment: number, key: string, ignored: object | null = null): boolean {
    return moment < this.#allAt || moment < this.#lastMoment(key, ignored);
  }

  #lastMoment(key: string, ignored: object | null): number {
    const last = this.#lastChanges.get(key);
    if (last === undefined) return 0;
    return ignored !== null && last.author === ignored ? last.otherMoment : last.moment;
  }
}
