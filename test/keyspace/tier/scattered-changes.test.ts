// Commands with many elements on a value that is larger than the tier's budget: what they read and write, and that their results stay the same.

import { describe, expect, test } from "bun:test";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { addMemoryTier } from "../../support/memory-tier.ts";
import { long } from "../../support/long-tests.ts";

const budgetBytes = 100_000;
const itemsOf = (prefix: string, count = 2000): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at % 1500}`);

/** Runs each command with a tier and without one. */
class Pair {
  readonly plain = new CommandHarness();
  readonly tiered = new CommandHarness();
  readonly #parts = addMemoryTier(this.tiered.keyspace, budgetBytes);
  #cost = { readBytes: 0, writtenBytes: 0, peakBytes: 0 };

  constructor() {
    const { files, tier } = this.#parts;
    const [add, read] = [files.add.bind(files), files.read.bind(files)];
    files.add = (bytes) => ((this.#cost.writtenBytes += bytes.length), add(bytes));
    files.read = (number, isScan) => {
      const bytes = read(number, isScan);
      this.#cost.readBytes += bytes.length;
      this.#cost.peakBytes = Math.max(this.#cost.peakBytes, tier.pages.hotBytes);
      return bytes;
    };
  }

  /** Expects the same reply. The cost includes the return to the budget. */
  run(line: string, items: readonly string[] = []) {
    const { disk, tier } = this.#parts;
    const args = [...line.split(" "), ...items];
    this.#cost = { readBytes: 0, writtenBytes: 0, peakBytes: 0 };
    const reply = this.tiered.runArgs(args);
    expect(reply).toBe(this.plain.runArgs(args));
    while (tier.step());
    disk.completeAllSyncs();
    expect(tier.pages.hotBytes).toBeLessThan(budgetBytes);
    return { ...this.#cost, reply };
  }

  expectEqualStates(): void {
    expect(stateDigest(this.tiered.keyspace)).toBe(stateDigest(this.plain.keyspace));
  }
}

const distinct = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => prefix + at);
const withCounts = (items: readonly string[]): string[] => items.flatMap((item) => [item, "3"]);
const asGiven = (items: readonly string[]): readonly string[] => items;

describe.each([
  ["CMS.INITBYDIM k 50001 5", "CMS.INCRBY k", "CMS.QUERY k", withCounts],
  ["BF.RESERVE k 0.01 700000", "BF.MADD k", "BF.MEXISTS k", asGiven],
  ["TOPK.RESERVE k 20 25001 5 0.9", "TOPK.INCRBY k", "TOPK.COUNT k", withCounts],
  ["CF.RESERVE k 700000 BUCKETSIZE 3", "CF.INSERT k ITEMS", "CF.MEXISTS k", asGiven],
])("after %s", (create, add, ask, argumentsOf) => {
  test("a command with many items writes each page once, and stays within the budget", () => {
    const pair = new Pair();
    pair.run(create);
    pair.run(add, argumentsOf(itemsOf("a")));
    const { dataBytes } = pair.plain.keyspace;
    const added = pair.run(add, argumentsOf([...itemsOf("b"), ...itemsOf("a", 100)]));
    expect(added.writtenBytes).toBeWithin(dataBytes / 2, 1.2 * dataBytes);
    expect(added.readBytes).toBeLessThan(2.2 * dataBytes);
    expect(added.peakBytes).toBeLessThan(2.5 * budgetBytes);
    const asked = pair.run(ask, [...itemsOf("b"), ...itemsOf("c")]);
    expect(asked.readBytes).toBeWithin(dataBytes / 2, 1.1 * dataBytes);
    pair.expectEqualStates();
  });
});

long(test)(
  "a Bloom filter gets the same bits when it grows, fills up or is refused within one command",
  () => {
    const pair = new Pair();
    pair.run("BF.RESERVE grows 1e-40 4000");
    pair.run("BF.RESERVE fills 1e-40 4000 NONSCALING");
    pair.run("BF.RESERVE refuses 1e-40 4000 EXPANSION 32768");
    for (const key of ["grows", "fills", "refuses"]) pair.run(`BF.MADD ${key}`, distinct("a", 3900));
    expect(pair.run("BF.MADD grows", distinct("b", 200)).reply).not.toContain("error");
    expect(pair.run("BF.MADD fills", distinct("b", 200)).reply).toContain("full");
    expect(pair.run("BF.MADD refuses", distinct("b", 200)).reply).toStartWith("(error)");
    expect(pair.run("BF.MEXISTS refuses", distinct("b", 20)).reply).not.toContain("(integer) 1");
    pair.expectEqualStates();
  },
);

test.each([
  ["HSET k", (member: string) => [member, "v"]],
  ["SADD k", (member: string) => [member]],
  ["ZADD k", (member: string) => [`${Bun.hash.crc32(member)}`, member]],
])("%s with many elements reads and writes each page a few times", (add, argumentsOf) => {
  const pair = new Pair();
  const elements = (from: number, count: number) =>
    Array.from({ length: count }, (_, at) => argumentsOf(`m${from + at}`)).flat();
  pair.run(add, elements(0, 20_000));
  const { readBytes, writtenBytes } = pair.run(add, elements(20_000, 5000));
  expect(Math.max(readBytes, writtenBytes)).toBeWithin(budgetBytes, 4 * pair.plain.keyspace.dataBytes);
  pair.expectEqualStates();
});
