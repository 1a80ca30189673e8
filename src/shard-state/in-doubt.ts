// The cross-shard transactions that were open when a shard was lost. The successor takes over the lost shard's prepared parts and
// decisions from the backup, so the ordinary protocol ends all of them. This module predicts the outcomes for the operator.

import type { ShardId } from "./slot-table.ts";
import type { Transactions } from "./transactions.ts";

/** A transaction that a surviving shard has open with another shard. */
export interface OpenTransaction {
  readonly id: string;
  /** `prepared`: it waits for `other`, the home. `committed`: it is the home, and `other` may not have finished. */
  readonly stage: "prepared" | "committed";
  readonly other: ShardId;
}

/**
 * - `committed`: whole, once the successor runs.
 * - `partial`: committed by a survivor, while the backup does not have the lost shard's part.
 * - `aborted`: no commit is known. One that the backup lacks is lost like any later write.
 */
export type Fate = "committed" | "partial" | "aborted";

/** Encodes each open transaction as three words, which `openTransactionsIn` reads. */
export function openTransactionWords({ decisions, prepared }: Transactions): readonly string[] {
  return [
    ...[...prepared].flatMap(([id, { home }]) => [id, "prepared", home]),
    ...[...decisions].flatMap(([id, decision]) =>
      [...decision.keys()].flatMap((other) => [id, "committed", other]),
    ),
  ];
}

/** Reads `openTransactionWords`. */
export function openTransactionsIn(words: readonly string[]): readonly OpenTransaction[] {
  return Array.from({ length: Math.floor(words.length / 3) }, (_, at) => ({
    id: words[3 * at]!,
    stage: words[3 * at + 1] === "committed" ? "committed" : "prepared",
    other: words[3 * at + 2]!,
  }));
}

/**
 * The outcome of each transaction, by id. `restored` is the lost shard's state in the backup, and `open` lists the transactions
 * that the survivors have open with that shard.
 */
export function fatesOf(restored: Transactions, open: readonly OpenTransaction[]): ReadonlyMap<string, Fate> {
  const fates = new Map<string, Fate>();
  for (const id of restored.prepared.keys()) fates.set(id, "aborted");
  for (const { id, stage } of open) {
    if (stage === "prepared") fates.set(id, restored.decisions.has(id) ? "committed" : "aborted");
    else
      fates.set(id, restored.prepared.has(id) || restored.ended.get(id) === true ? "committed" : "partial");
  }
  return fates;
}

/** Copies the transactions of a lost shard to its successor, which has none yet. */
export function inheritTransactions(
  successor: Transactions,
  { decisions, ended, prepared }: Transactions,
): void {
  for (const [id, part] of prepared) successor.prepare(id, part);
  for (const [id, decision] of decisions) successor.decisions.set(id, decision);
  for (const [id, isCommitted] of ended) successor.ended.set(id, isCommitted);
}
