// Holds reads back until their cold values have been fetched, so that the reads of other clients do not wait for the disk.

import type { CommandTable } from "../../engine/table.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { FetchWait } from "../../keyspace/tier/tier-store.ts";
import type { Request, Requester } from "../requests/request.ts";
import { someRequest, type Submission } from "../requests/run.ts";
import { prefetchCall } from "./call-prefetch.ts";

export interface ReadPrefetchOptions {
  readonly commands: CommandTable;
  readonly stateMachine: { readonly keyspace: Keyspace };
  /** Some reads may be ready now. */
  readonly fetched: () => void;
}

const none: ReadonlySet<Submission> = new Set();

/** One for each replica. */
export class ReadPrefetch {
  readonly #options: ReadPrefetchOptions;
  /** Of the reads that have cold values. */
  readonly #waits = new WeakMap<Submission, FetchWait>();
  #unused: FetchWait;

  constructor(options: ReadPrefetchOptions) {
    this.#options = options;
    this.#unused = this.#newWait();
  }

  /** Begins to fetch for `reads`. Returns those that have to wait, with all later ones of their requesters, in order. */
  unready(reads: readonly Submission[]): ReadonlySet<Submission> {
    if (!this.#options.stateMachine.keyspace.hasColdValues) return none;
    let unready: Set<Submission> | undefined;
    let waiting: Set<Requester> | undefined;
    for (const read of reads) {
      if (this.isReady(read) && waiting?.has(read.requester) !== true) continue;
      (waiting ??= new Set()).add(read.requester);
      (unready ??= new Set()).add(read);
    }
    return unready ?? none;
  }

  /** Begins to fetch for `read`, unless too much is being fetched already. */
  isReady(read: Submission): boolean {
    const { commands, stateMachine } = this.#options;
    const { keyspace } = stateMachine;
    if (!keyspace.hasColdValues) return true;
    const known = this.#waits.get(read);
    if (known !== undefined) return known.pendingCount === 0;
    if (keyspace.tier!.store.isBusy && someRequest(read, this.#mayBeCold)) return false;
    const wait = this.#unused;
    someRequest(read, (request) => (prefetchCall(keyspace, commands, request, wait), false));
    if (wait.bytes === 0) return true;
    this.#waits.set(read, wait);
    this.#unused = this.#newWait();
    return wait.pendingCount === 0;
  }

  readonly #mayBeCold = (request: Request): boolean => {
    const { dbIndex, soleKey } = request;
    const db = this.#options.stateMachine.keyspace.db(dbIndex);
    return soleKey === null
      ? request.args.some((arg) => db.tieredValueOf(arg) !== null)
      : db.tieredValueOf(soleKey) !== null;
  };

  #newWait(): FetchWait {
    return { pendingCount: 0, bytes: 0, done: this.#options.fetched };
  }
}
