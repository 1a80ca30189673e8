// SORT on values that other families make; scripts/sort.txt shows it on sets and on what it has stored itself.

import { expect, test } from "bun:test";
import { ListValue } from "../../../src/values/list/list-value.ts";
import { SortedSetValue } from "../../../src/values/sorted-set/sorted-set-value.ts";
import { CommandHarness } from "../harness.ts";

/** A list `l` of the elements, and a sorted set `z` with each element's place as its score. */
function harnessOf(elements: readonly string[]): CommandHarness {
  const h = new CommandHarness();
  const list = new ListValue();
  const sortedSet = new SortedSetValue();
  for (const [place, element] of elements.entries()) {
    list.pushBack(element);
    sortedSet.set(element, place);
  }
  h.keyspace.db(0).set("l", list);
  h.keyspace.db(0).set("z", sortedSet);
  return h;
}

function sorted(h: CommandHarness, line: string): string[] {
  const reply = h.replyTo(line.split(" "));
  if (reply.kind !== "array") throw new Error(`no elements: ${reply.kind}`);
  return reply.elements.map((element) => (element.kind === "bulk" ? element.text : ""));
}

for (const size of [6, 1000]) {
  const numbers = Array.from({ length: size }, (_, at) => String((at * 7919) % 1009));
  const ascending = [...numbers].sort((a, b) => Number(a) - Number(b));

  test.each(["l", "z"])(`SORT of ${size} elements in %s`, (key) => {
    const h = harnessOf(numbers);
    expect(sorted(h, `SORT ${key}`)).toEqual(ascending);
    expect(sorted(h, `SORT ${key} DESC`)).toEqual(ascending.toReversed());
    expect(sorted(h, `SORT_RO ${key} ALPHA LIMIT 1 3`)).toEqual([...numbers].sort().slice(1, 4));
    expect(sorted(h, `SORT ${key} BY missing_* LIMIT 0 3`)).toEqual([...numbers].sort().slice(0, 3));
  });

  test.each(["l", "z"])(`SORT BY nosort of ${size} elements in %s keeps their order, or turns it`, (key) => {
    const h = harnessOf(numbers);
    expect(sorted(h, `SORT ${key} BY nosort`)).toEqual(numbers);
    expect(sorted(h, `SORT ${key} BY nosort DESC`)).toEqual(numbers.toReversed());
    expect(sorted(h, `SORT ${key} BY nosort LIMIT 2 3`)).toEqual(numbers.slice(2, 5));
    expect(sorted(h, `SORT ${key} BY nosort DESC LIMIT 2 3`)).toEqual(numbers.toReversed().slice(2, 5));
    expect(sorted(h, `SORT ${key} BY nosort LIMIT ${size} 3`)).toEqual([]);
    h.run(`SORT ${key} BY nosort STORE stored`);
    expect(sorted(h, "SORT stored BY nosort")).toEqual(numbers);
  });
}

test("SORT leaves a small sorted set as it is, where Redis makes a large one of it", () => {
  const h = harnessOf(["1"]);
  h.run("SORT z");
  expect(h.run("OBJECT ENCODING z")).toBe('"listpack"');
});
