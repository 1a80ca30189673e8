import { expect, test } from "bun:test";
import {
  fatesOf,
  inheritTransactions,
  openTransactionsIn,
  openTransactionWords,
} from "../../src/shard-state/in-doubt.ts";
import { Transactions } from "../../src/shard-state/transactions.ts";

const partOf = (home: string) => ({ home, keys: [], isWhole: false, texts: [] });

test("fatesOf() calls a transaction whole only if its commit and each of its parts survive", () => {
  const [restored, survivor] = [new Transactions(), new Transactions()];
  for (const id of ["theirs", "finished", "undecided"]) restored.prepare(id, partOf("survivor"));
  restored.end("finished", true, 0);
  restored.decisions.set("own", new Map([["survivor", []]]));
  for (const id of ["own", "unknown"]) survivor.prepare(id, partOf("lost"));
  for (const id of ["theirs", "finished", "later"]) survivor.decisions.set(id, new Map([["lost", []]]));
  const fates = fatesOf(restored, openTransactionsIn(openTransactionWords(survivor)));
  expect(Object.fromEntries(fates)).toEqual({
    theirs: "committed",
    finished: "committed",
    own: "committed",
    later: "partial",
    undecided: "aborted",
    unknown: "aborted",
  });
});

test("inheritTransactions() gives the successor the locks, decisions and outcomes of the lost shard", () => {
  const [lost, successor] = [new Transactions(), new Transactions()];
  lost.prepare("open", { ...partOf("survivor"), keys: ["k"] });
  lost.end("finished", true, 0);
  lost.decisions.set("own", new Map([["survivor", []]]));
  inheritTransactions(successor, lost);
  expect(successor.locks.has("k")).toBe(true);
  expect([successor.decisions, successor.ended]).toEqual([lost.decisions, lost.ended]);
});
