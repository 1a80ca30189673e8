// A shard's cross-shard transactions in snapshots and digests. Pauses after every text.

import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Transactions } from "../../shard-state/transactions.ts";
import {
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import type { Keyspace } from "../keyspace.ts";

/** Whether a snapshot needs this part. */
export function hasTransactions({ shard }: Keyspace): boolean {
  if (shard === null) return false;
  const { ended, isOpen, preparedCount } = shard.transactions;
  return isOpen || ended.size > 0 || preparedCount > 0;
}

/** Writes the prepared parts, decisions and ended ids. */
export function* writeTransactions({ shard }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  const { prepared, preparedCount, decisions, ended } = shard!.transactions;
  writer.number(preparedCount);
  writer.number(prepared.size);
  for (const [id, { home, isWhole, keys, texts }] of prepared) {
    yield* writeTexts([id, home, isWhole ? "whole" : ""], writer);
    yield* writeTexts(keys, writer);
    yield* writeTexts(texts, writer);
  }
  writer.number(decisions.size);
  for (const [id, decision] of decisions) {
    yield* writeTexts([id, ...decision.keys()], writer);
    for (const texts of decision.values()) yield* writeTexts(texts, writer);
  }
  yield* writeTexts(
    Array.from(ended, ([id, isCommitted]) => (isCommitted ? "+" : "-") + id),
    writer,
  );
}

function* writeTexts(texts: readonly string[], writer: PartWriter): Generator<void, void, void> {
  writer.number(texts.length);
  for (const text of texts) {
    writer.text(text);
    yield;
  }
}

/** The shard's part has been read before. */
export function* readTransactions(first: PartReader, { shard }: Keyspace): PartSteps<void> {
  if (shard === null) throw first.damage("it has transactions but no shard");
  yield* new TransactionsReader(first).readInto(shard.transactions);
}

class TransactionsReader {
  #reader: PartReader;

  constructor(reader: PartReader) {
    this.#reader = reader;
  }

  *readInto(transactions: Transactions): PartSteps<void> {
    const preparedCount = yield* this.#count();
    for (let left = yield* this.#count(); left > 0; left--) {
      const [id = "", home = "", whole = ""] = yield* this.#texts();
      const keys = yield* this.#texts();
      transactions.prepare(id, { home, isWhole: whole !== "", keys, texts: yield* this.#texts() });
    }
    for (let left = yield* this.#count(); left > 0; left--) {
      const [id = "", ...shardIds] = yield* this.#texts();
      const decision = new Map<ShardId, readonly string[]>();
      for (const shardId of shardIds) decision.set(shardId, yield* this.#texts());
      transactions.decisions.set(id, decision);
    }
    for (const text of yield* this.#texts()) transactions.ended.set(text.slice(1), text.startsWith("+"));
    transactions.preparedCount = preparedCount;
  }

  *#count(): PartSteps<number> {
    this.#reader = yield* more(this.#reader);
    return this.#reader.integer("count in a transaction", 0, Number.MAX_SAFE_INTEGER);
  }

  *#texts(): PartSteps<string[]> {
    const texts: string[] = [];
    for (let left = yield* this.#count(); left > 0; left--) {
      this.#reader = yield* more(this.#reader);
      texts.push(this.#reader.text());
    }
    return texts;
  }
}
