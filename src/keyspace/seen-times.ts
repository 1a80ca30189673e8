// When consumers of streams were last seen, as far as only the leader knows it: an XREADGROUP that finds nothing is not logged
// (node/replica/deferred-pops.ts). These times are no replicated state, so no logged command may use them.

export interface Consumer {
  readonly dbIndex: number;
  readonly key: string;
  readonly group: string;
  readonly consumer: string;
}

export interface SeenTime extends Consumer {
  /** Milliseconds since 1970. */
  readonly seenMs: number;
}

/** A time is recorded, taken to be logged, and forgotten once that entry is applied. */
export class SeenTimes {
  readonly #all = new Map<string, SeenTime>();
  /** By the name of the key. */
  readonly #untaken = new Map<string, Map<string, SeenTime>>();

  /** The replicated state has all times. */
  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  get hasUntaken(): boolean {
    return this.#untaken.size > 0;
  }

  /** 0 if there is none. */
  of(consumer: Consumer): number {
    return this.#all.get(idOf(consumer))?.seenMs ?? 0;
  }

  record(time: SeenTime): void {
    const id = idOf(time);
    this.#all.set(id, time);
    this.#untaken.set(time.key, (this.#untaken.get(time.key) ?? new Map<string, SeenTime>()).set(id, time));
  }

  /** Takes the times for the keys with these names; with null, all. */
  take(keys: readonly string[] | null): SeenTime[] {
    const taken: SeenTime[] = [];
    for (const key of keys ?? this.#untaken.keys()) {
      for (const time of this.#untaken.get(key)?.values() ?? []) taken.push(time);
      this.#untaken.delete(key);
    }
    return taken;
  }

  /** A time that was taken has been applied, or `isKept` for another attempt. */
  ended(time: SeenTime, isKept: boolean): void {
    if (this.#all.get(idOf(time)) !== time) return;
    if (isKept) this.record(time);
    else this.#all.delete(idOf(time));
  }

  clear(): void {
    this.#all.clear();
    this.#untaken.clear();
  }
}

function idOf({ consumer, dbIndex, group, key }: Consumer): string {
  return `${dbIndex} ${key.length} ${group.length} ${key}${group}${consumer}`;
}
