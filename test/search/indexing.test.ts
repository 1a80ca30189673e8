// Which commands a node holds back while its indexes are behind, and for how long.

import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { Indexing } from "../../src/node/search/indexing.ts";
import { NodeState } from "./node-state.ts";
import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { Config } from "../../src/config/config.ts";
import { OpenRequests } from "../../src/engine/requests/open-requests.ts";

const commands = new CommandTable(allCommands);

const query = (index) => transactionArgs([], [{ dbIndex: 0, args: ["FT.SEARCH", index, "*"] }], false);

/** The clock moves by a millisecond whenever it is read, so each key takes that long to index. */
function slowNode() {
  const state = new NodeState();
  const clock = {
    nowMs: 0,
    due: [],
    monotonicMs: () => clock.nowMs++,
    after: (_, step) => clock.due.push(step),
  };
  const offers = { count: 0 };
  const indexing = new Indexing({
    clock,
    commands,
    config: new Config(),
    keyspace: () => state.keyspace,
    memoryBudget: unlimitedMemory,
    offerHeld: () => offers.count++,
  });
  const requester = { open: new OpenRequests() };
  const holds = (...args) => indexing.holds({ ...commands.lookup(args), args, requester });
  const write = (count) => {
    for (let at = 0; at < count; at++) state.ask(["HSET", `doc:${at}`, "n", "1"]);
    indexing.tick();
  };
  const finish = () => {
    while (clock.due.length > 0) clock.due.shift()();
  };
  state.ask(["FT.CREATE", "i", "PREFIX", "1", "doc:", "SCHEMA", "n", "NUMERIC"]);
  return { clock, offers, holds, write, finish };
}

test("while an index is built, transactions that query it wait, and writes never do", () => {
  const { clock, offers, holds, write, finish } = slowNode();
  write(300);
  expect([holds(...query("i")), holds(...query("other"))]).toEqual([true, false]);
  const held = [];
  // Each step indexes a few keys, and the build ends with hundreds of changed ones.
  while (clock.due.length > 0) {
    write(held.length < 100 ? 300 : 0);
    held.push(holds("HSET", "doc:1", "n", "2"));
    clock.due.shift()();
  }
  expect([held.length > 200, held.includes(true)]).toEqual([true, false]);
  finish();
  expect([offers.count, holds(...query("i"))]).toEqual([1, false]);
});

test("an index that is far behind holds the writes of its keys, for five seconds at most", () => {
  const { clock, holds, write, finish } = slowNode();
  write(50);
  finish();
  write(300);
  expect([holds("HSET", "other", "n", "2"), holds("HGET", "doc:1", "n"), holds("DEL", "doc:1")]).toEqual([
    false,
    false,
    true,
  ]);
  clock.nowMs += 5000;
  expect([holds("DEL", "doc:1"), holds("DEL", "doc:2")]).toEqual([false, true]);
  finish();
  const admitted = Array.from({ length: 1000 }, () => holds("DEL", "doc:2")).indexOf(true);
  expect(admitted).toBeWithin(10, 20);
});
