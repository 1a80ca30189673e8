import { expect, test } from "bun:test";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { testHyperLogLog } from "../../src/values/hyperloglog/self-test.ts";
import { CommandHarness } from "./harness.ts";

/** Adds `count` elements to `key`, the first one being number `from`. */
function add(h: CommandHarness, key: string, from: number, count: number): void {
  h.runArgs(["PFADD", key, ...Array.from({ length: count }, (_, at) => `element ${from + at}`)]);
}

test("PFSELFTEST finds nothing", () => {
  expect(testHyperLogLog()).toBeNull();
});

test("PFCOUNT leaves no trace that other nodes would not have", () => {
  const h = new CommandHarness();
  add(h, "sparse", 0, 100);
  add(h, "dense", 0, 10_000);
  const before = stateDigest(h.keyspace);
  expect(h.run("PFCOUNT sparse")).toBe("(integer) 100");
  expect(h.run("PFCOUNT dense")).toBe(h.run("PFCOUNT dense sparse"));
  expect(stateDigest(h.keyspace)).toBe(before);
});

test("PFMERGE leaves the registers that PFADD of all elements would", () => {
  for (const size of [300, 700, 3000]) {
    const h = new CommandHarness();
    add(h, "a", 0, size);
    add(h, "b", size / 2, size);
    add(h, "all", 0, size * 1.5);
    h.run("PFMERGE merged a b");
    expect(h.run("PFDEBUG GETREG merged")).toBe(h.run("PFDEBUG GETREG all"));
  }
});

test("a dense HyperLogLog that is text, as from a snapshot, goes on as one in a buffer", () => {
  const h = new CommandHarness();
  add(h, "h", 0, 5000);
  h.keyspace.db(0).set("text", h.keyspace.db(0).peek("h").value.text);
  expect(typeof h.keyspace.db(0).peek("text")?.value).toBe("string");
  add(h, "h", 5000, 5000);
  add(h, "text", 5000, 5000);
  expect(h.run("GET text")).toBe(h.run("GET h"));
});

test("a HyperLogLog whose last run is cut off is damaged, and leaves nothing in the next string", () => {
  const h = new CommandHarness();
  for (let element = 0; element < 100; element++) {
    const bytes = "HYLL\x01" + "\0".repeat(11) + "\x7f";
    h.keyspace.db(0).set("h", bytes);
    expect(h.run(`PFADD h ${element}`)).toBe("(error) INVALIDOBJ Corrupted HLL object detected");
    h.run("SETRANGE next 40 x");
    expect(h.keyspace.db(0).peek("next")?.value).toBe("\0".repeat(40) + "x");
    h.run("DEL next");
  }
});
