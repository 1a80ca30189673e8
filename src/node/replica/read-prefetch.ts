// Holds reads back until their cold values have been fetched, so that the reads of other clients do not wait for the disk.

import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { FetchWait } from "../../keyspace/tier/tier-store.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { prefetchCall } from "./call-prefetch.ts";

export interface ReadPrefetchOptions {
  readonly commands: CommandTable;
  readonly stateMachine: { readonly keyspace: Keyspace };
  /** Some reads may be ready now. */
  readonly fetched: () => void;
}

const none: ReadonlySet<Request> = new Set();

/** One for each replica. */
export class ReadPrefetch {
  readonly #options: ReadPrefetchOptions;
  #unused: FetchWait;

  constructor(options: ReadPrefetchOptions) {
    this.#options = options;
    this.#unused = this.#newWait();
  }

  /** Begins to fetch for `reads`. Returns those that have to wait, with all later ones of their requesters, in order. */
  unready(reads: readonly Request[]): ReadonlySet<Request> {
    if (!this.#options.stateMachine.keyspace.hasColdValues) return none;
    let unready: Set<Request> | undefined;
    let waiting: Set<Requester> | undefined;
    for (const read of reads) {
      if (this.isReady(read) && waiting?.has(read.requester) !== true) continue;
      (waiting ??= new Set()).add(read.requester);
      (unready ??= new Set()).add(read);
    }
    return unready ?? none;
  }

  /** Begins to fetch for `read`, unless too much is being fetched already. */
  isReady(read: Request): boolean {
    const { commands, stateMachine } = this.#options;
    const { keyspace } = stateMachine;
    if (!keyspace.hasColdValues) return true;
    if (read.fetch !== null) return read.fetch.pendingCount === 0;
    if (keyspace.tier!.store.isBusy && namesTieredKey(keyspace, read)) return false;
    const wait = this.#unused;
    prefetchCall(keyspace, commands, read, wait);
    if (wait.bytes === 0) return true;
    read.fetch = wait;
    this.#unused = this.#newWait();
    return wait.pendingCount === 0;
  }

  #newWait(): FetchWait {
    return { pendingCount: 0, bytes: 0, done: this.#options.fetched };
  }
}

/** Any argument counts, because a transaction has its keys among others. */
function namesTieredKey(keyspace: Keyspace, read: Request): boolean {
  const db = keyspace.db(read.dbIndex);
  return argumentsOf(givenIn(read)).some((arg, at) => at > 0 && db.tieredValueOf(arg) !== null);
}
