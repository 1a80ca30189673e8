// A node's log can end with a COMMIT or an ACCEPT that its leader never committed. If the next leader has decided otherwise, and another shard
// on the same machine has acted on that, the entry must be left out.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Shard } from "../../shard-state/shard.ts";

/** Collects the transactions that a shard aborts during a replay. Its state remembers them for only some seconds. */
export class AbortedParts {
  readonly #keyspace: Keyspace;
  readonly #aborted = new Set<string>();
  /** Their outcome is not recorded yet. */
  #open: readonly string[];

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#open = [...(keyspace.shard?.transactions.ended.keys() ?? [])];
  }

  /** To be called between entries. Returns the ids so far. */
  update(): ReadonlySet<string> {
    const transactions = this.#keyspace.shard?.transactions;
    for (const id of this.#open) if (transactions?.ended.get(id) === false) this.#aborted.add(id);
    this.#open = [...(transactions?.prepared.keys() ?? [])];
    return this.#aborted;
  }
}

/** The ids of the transactions that `own` has committed and a participant has aborted, and of the migrations whose source has kept the slots. */
export function refutedDecisions(
  own: Shard,
  others: readonly { readonly shard: Shard; readonly aborted: ReadonlySet<string> }[],
): readonly string[] {
  const refuted: string[] = [];
  for (const {
    shard: { id: otherId, outgoingMigrations, table },
    aborted,
  } of others) {
    for (const [id, decision] of own.transactions.decisions)
      if (decision.has(otherId) && aborted.has(id)) refuted.push(id);
    for (const { id, source, stage, slots, epoch } of own.incomingMigrations.values()) {
      if (source !== otherId || stage !== "accepted" || outgoingMigrations.get(id)?.stage === "fenced")
        continue;
      // A slot that has migrated back is settled at a later epoch.
      if (table.isOwn(slots[0]!.first) && table.settledEpochOf(slots[0]!.first) <= epoch) refuted.push(id);
    }
  }
  return refuted;
}
