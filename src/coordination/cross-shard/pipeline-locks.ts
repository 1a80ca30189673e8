// A script without a pin waits for all locks of its shard, because it may use any key. While pipelines follow each other there always are
// locks, and each single script would wait for a whole transaction. A script that builds key names nearly always keeps the hash tag of a
// declared key, so it passes the locks of pipelines on other tags. If it meets one nevertheless, it is rolled back and sent again.

import type { Request } from "../../engine/requests/request.ts";
import type { Footprint } from "../../shard-state/lock-set.ts";
import { isReservation, roundOf, type Transactions } from "../../shard-state/transactions.ts";

/** The hash tags of the locks that a leader's shard has or is about to have. */
export class PipelineLocks {
  /** Null unless all locks are those of pipelines. */
  #tags: ReadonlySet<string> | null = null;
  /** What `#tags` was made of. */
  #source: readonly unknown[] = [];

  /** Whether a script with these declared keys need not wait. `proposed` are the PREPAREs in the log. O(locked keys) after the locks have changed. */
  mayPass(
    keys: readonly string[],
    transactions: Transactions,
    proposed: ReadonlyMap<Request, Footprint>,
  ): boolean {
    const source = [transactions, transactions.revision, ...proposed.values()];
    if (source.length !== this.#source.length || source.some((each, at) => each !== this.#source[at])) {
      const ofProposed = Array.from(proposed, ([{ args }, footprint]) => [args.at(-1)!, footprint] as const);
      const parts = [...transactions.prepared, ...ofProposed].filter(([id]) => !isReservation(id));
      const arePipelines = parts.every(([id, { isWhole }]) => roundOf(id) === null && !isWhole);
      this.#tags = arePipelines ? new Set(parts.flatMap(([, part]) => part.keys.map(tagOf))) : null;
      this.#source = source;
    }
    const tags = this.#tags;
    return tags !== null && keys.length > 0 && !keys.some((key) => tags.has(tagOf(key)));
  }
}

/** The part of the name that decides the slot. */
function tagOf(key: string): string {
  return /^[^{]*\{([^}]+)\}/.exec(key)?.[1] ?? key;
}
