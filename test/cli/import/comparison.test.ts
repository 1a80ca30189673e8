// What a promotion compares of the values that Redis' digest ignores.

import { expect, test } from "bun:test";
import { contentsOf } from "../../../src/cli/import/comparison.ts";
import { CommandHarness } from "../../commands/harness.ts";

function contentsAfter(...lines) {
  const h = new CommandHarness();
  for (const line of lines) h.run(line);
  return contentsOf(h.keyspace.db(0).peek("k").value);
}

test.each([
  ["BF.RESERVE k 0.01 100", "BF.ADD k"],
  ["CF.RESERVE k 100", "CF.ADD k"],
  ["CMS.INITBYDIM k 100 2", "CMS.INCRBY k a"],
  ["JSON.SET k $ []", "JSON.ARRAPPEND k $"],
  ["TS.CREATE k", "TS.ADD k 1"],
])("after %s, the items count", (create, add) => {
  expect(contentsAfter(create, `${add} 1`)).toBe(contentsAfter(create, `${add} 1`));
  expect(contentsAfter(create, `${add} 1`)).not.toBe(contentsAfter(create, `${add} 2`));
});

test("the chunks of a series do not count, and its timestamps do", () => {
  const adds = Array.from({ length: 200 }, (_, at) => `TS.ADD k ${at * at} ${at / 7}`);
  expect(contentsAfter("TS.CREATE k CHUNK_SIZE 48", ...adds.toReversed())).toBe(contentsAfter(...adds));
  expect(contentsAfter("TS.ADD k 1 1")).not.toBe(contentsAfter("TS.ADD k 2 1"));
});
