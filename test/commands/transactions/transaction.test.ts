import { expect, test } from "bun:test";
import { Transaction } from "../../../src/engine/transactions/transaction.ts";
import { expectTimeBelow } from "../../support/time-limits.ts";

test("Transaction keeps the first token of a key watched twice, in each database", () => {
  const transaction = new Transaction();
  transaction.watch([{ dbIndex: 0, key: "k", token: "1" }]);
  transaction.watch([
    { dbIndex: 0, key: "k", token: "2" },
    { dbIndex: 1, key: "k", token: "3" },
  ]);
  expect(transaction.toArgs()).toEqual(["raft.exec_ro", "2", "0", "1", "k", "1", "3", "k"]);
});

test("Transaction watches a hundred thousand keys in no time: the node has other clients", () => {
  const keys = Array.from({ length: 100_000 }, (_, at) => ({ dbIndex: 0, key: `key:${at}`, token: "0" }));
  const transaction = new Transaction();
  const startedMs = performance.now();
  transaction.watch(keys);
  expectTimeBelow(performance.now() - startedMs, 3000);
  expect(transaction.watchedCount).toBe(100_000);
});
