// The forms that sets take by commands, as OBJECT ENCODING tells them.

import { expect, test } from "bun:test";
import { CommandHarness } from "../harness.ts";

function range(count: number, prefix = ""): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

/** Runs SADD with `members` on a new key; the form of the set after it. */
function formOf(members: readonly string[]): string {
  const h = new CommandHarness();
  h.runArgs(["SADD", "s", ...members]);
  return h.run("OBJECT ENCODING s");
}

test("SADD takes the form for as many members as it is given, were they different", () => {
  expect(formOf(range(512))).toBe('"intset"');
  expect(formOf(range(513))).toBe('"hashtable"');
  expect(formOf([...range(512), "1"])).toBe('"hashtable"');
  expect(formOf(range(128, "m"))).toBe('"listpack"');
  expect(formOf([...range(128, "m"), "m1"])).toBe('"hashtable"');
  expect(formOf(["1", ...range(127, "m")])).toBe('"listpack"');
});

test("SADD to a set that exists looks at its form alone", () => {
  const h = new CommandHarness();
  h.run("SADD integers 1");
  h.runArgs(["SADD", "integers", ...Array.from({ length: 200 }, () => "x")]);
  expect(h.run("OBJECT ENCODING integers")).toBe('"listpack"');
  h.runArgs(["SADD", "integers", ...Array.from({ length: 129 }, () => "1")]);
  expect(h.run("OBJECT ENCODING integers")).toBe('"hashtable"');
});

test("SPOP of nearly all members makes a small set of a large one", () => {
  const h = new CommandHarness();
  h.runArgs(["SADD", "s", ...range(600)]);
  h.run("EXPIRE s 100");
  h.run("SPOP s 490");
  expect([h.run("SCARD s"), h.run("OBJECT ENCODING s")]).toEqual(["(integer) 110", '"hashtable"']);
  h.run("SPOP s 100");
  expect([h.run("SCARD s"), h.run("OBJECT ENCODING s")]).toEqual(["(integer) 10", '"listpack"']);
  expect(h.run("TTL s")).toBe("(integer) 100");
  h.run("SADD few 1 2 3 4 5 6 7");
  h.run("SPOP few 6");
  expect(h.run("OBJECT ENCODING few")).toBe('"intset"');
});

test("an intersection of large sets is as small as it can be", () => {
  const h = new CommandHarness();
  h.runArgs(["SADD", "a", ...range(600), "x"]);
  h.runArgs(["SADD", "b", ...range(700).slice(100)]);
  h.run("SINTERSTORE d a b");
  expect([h.run("SCARD d"), h.run("OBJECT ENCODING d")]).toEqual(["(integer) 500", '"intset"']);
  h.runArgs(["SREM", "b", ...range(550)]);
  h.run("SADD b x");
  h.run("SINTERSTORE d a b");
  expect([h.run("SCARD d"), h.run("OBJECT ENCODING d")]).toEqual(["(integer) 51", '"listpack"']);
});
