// The pops that a leader has deferred (replica/deferred-pops.ts), by their requesters and by the names of their keys in any database.

import { assert } from "../../base/assert.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import type { LogIndex } from "../../raft/types.ts";

/** One write that is not in the log, until it is answered, logged or handed back. */
export class DeferredPop {
  readonly request: Request;
  /** All that it names, including the destination of a move. */
  readonly keys: readonly string[];
  /** Ascends with arrival. */
  number = 0;
  /** It runs once this entry is applied and this round of heartbeats is confirmed; null until they are known. */
  index: LogIndex | null = null;
  round: number | null = null;
  /** Its number as a blocked read; 0 until it has run. */
  waiterId = 0;

  constructor(request: Request, keys: readonly string[]) {
    this.request = request;
    this.keys = keys;
  }
}

const none: readonly DeferredPop[] = [];

/** A requester has one pop at most. */
export class PopIndex {
  readonly #byRequester = new Map<Requester, DeferredPop>();
  readonly #byKey = new Map<string, Set<DeferredPop>>();
  #addedCount = 0;

  get size(): number {
    return this.#byRequester.size;
  }

  of(requester: Requester): DeferredPop | undefined {
    return this.#byRequester.get(requester);
  }

  /** In the order of arrival. */
  all(): readonly DeferredPop[] {
    return [...this.#byRequester.values()];
  }

  add(pop: DeferredPop): void {
    assert(!this.#byRequester.has(pop.request.requester), "a requester to have one deferred pop at most");
    pop.number = ++this.#addedCount;
    this.#byRequester.set(pop.request.requester, pop);
    for (const key of pop.keys)
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<DeferredPop>()).add(pop));
  }

  delete(pop: DeferredPop): void {
    this.#byRequester.delete(pop.request.requester);
    for (const key of pop.keys) {
      const pops = this.#byKey.get(key);
      if (pops?.delete(pop) === true && pops.size === 0) this.#byKey.delete(key);
    }
  }

  /**
   * The pops that name one of the keys, those that share a key with them, and so on, in the order of arrival. None of them may be logged
   * without the others: it could pass an earlier one on another key, or move an element to that key. O(their keys), plus sorting.
   */
  connectedTo(keys: readonly string[]): readonly DeferredPop[] {
    if (!keys.some((key) => this.#byKey.has(key))) return none;
    const found = new Set<DeferredPop>();
    const reached = new Set(keys);
    for (const key of reached) {
      for (const pop of this.#byKey.get(key) ?? none) {
        if (!found.has(pop)) for (const other of pop.keys) reached.add(other);
        found.add(pop);
      }
    }
    return [...found].sort((one, other) => one.number - other.number);
  }
}
