// One shard's side of search commands on several. test/integration/cross-shard/search.test.ts has whole clusters.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { NodeState } from "./node-state.ts";

function shardNode() {
  const node = new NodeState();
  node.ask("FT.CREATE i SCHEMA n NUMERIC".split(" "));
  for (let at = 0; at < 100; at++) node.ask(["HSET", `k${at}`, "n", String(at)]);
  node.keyspace.shard = Shard.bootstrap("a", [{ first: 0, last: 9999 }]);
  return node;
}

test("a part covers the wanted slots that the shard serves, and has states or first rows only", () => {
  const node = shardNode();
  node.keyspace.shard.table.set(5000, "a", 7);
  const part = (line) => node.ask(["RAFT.SEARCH", "0", "10,2000-12000", ...line.split(" ")]);
  const covered = Array.from({ length: 100 }, (_, at) => at).filter(
    (at) => keySlot(`k${at}`) >= 2000 && keySlot(`k${at}`) <= 9999,
  );
  const head = ["10,2000-9999", expect.any(String), `[${covered.length}]`];
  const last = covered.at(-1);
  expect(part("FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0")).toEqual([...head, `[0,[${covered.length}]]`]);
  expect(part("FT.AGGREGATE i * SORTBY 2 @n DESC MAX 1")).toEqual([...head, `["k${last}",${last}]`]);
  // What dialect 3 adds comes last, where a node of an older version does not look.
  expect(part("FT.AGGREGATE i * LOAD 2 n @__key SORTBY 2 @n DESC MAX 1 DIALECT 3").at(-1)).toBe(
    `["k${last}",${last},"k${last}",false]`,
  );
  expect(part("FT.SEARCH i * LIMIT 1 2")).toHaveLength(head.length + 3);
});

test("gossip waits while the shard is locked as a whole; below feature level 15 only that about indexes does", () => {
  const node = shardNode();
  const { locks } = node.keyspace.shard.transactions;
  const hear = (kind, name) =>
    node.ask(["RAFT.DEFINE", "hear", kind, name, String(node.nowMs + 1), "b", "0", ""]);
  node.ask(["RAFT.DEFINE", "begin"]);
  locks.add({ keys: [], isWhole: true });
  expect(hear("user", "u")).toStartWith("-TRYAGAIN");
  node.keyspace.level = 14;
  expect([hear("user", "u"), hear("index", "i")]).toEqual(["OK", expect.stringMatching(/^-TRYAGAIN/)]);
  expect(node.keyspace.definitions.count("index")).toBe(1);
  locks.delete({ keys: [], isWhole: true });
  expect([hear("index", "i"), node.keyspace.definitions.count("index")]).toEqual(["OK", 0]);
});
