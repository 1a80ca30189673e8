import { describe, expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import type { CommandFacts } from "../../src/engine/command.ts";
import { keyRange, type KeySpec } from "../../src/engine/key-specs.ts";
import { hasHiddenKeys, keysOf } from "../../src/engine/keys-of.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";

function positions(line: string, ...keySpecs: KeySpec[]): readonly number[] {
  const facts: CommandFacts = {
    name: "test",
    summary: "",
    since: "",
    group: "generic",
    complexity: "",
    arity: -1,
    flags: [],
    keySpecs,
    arguments: [],
  };
  return keysOf(facts, line.split(" "));
}

const oneKey = (index: number, flag: string): KeySpec => keyRange(index, 0, flag);

const pairs: KeySpec = { ...oneKey(1, "OW"), findKeys: { kind: "range", lastKey: -1, step: 2, limit: 0 } };

const counted = (index: number): KeySpec => ({
  flags: ["RO"],
  beginSearch: { kind: "index", index },
  findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, step: 1 },
});

const afterKeyword = (startFrom: number, lastKey: number, limit: number): KeySpec => ({
  flags: ["RO"],
  beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom },
  findKeys: { kind: "range", lastKey, step: 1, limit },
});

test("a consumer of the name `streams` does not hide the keys of XREADGROUP", () => {
  // Whoever may use keys that begin with `stream` could read any stream otherwise.
  const args = "XREADGROUP COUNT 1 GROUP g streams streams a b > >".split(" ");
  const found = new CommandTable(allCommands).lookup(args);
  assert(found.kind === "command", "a command");
  expect(keysOf(found.command, args)).toEqual([7, 8]);
});

test("GEORADIUS stores into no key that is not looked at", () => {
  const keys = (options: string): readonly (string | undefined)[] => {
    const args = `GEORADIUS key 1 1 1 m ${options}`.split(" ");
    const found = new CommandTable(allCommands).lookup(args);
    assert(found.kind === "command", "a command");
    return keysOf(found.command, args).map((at) => args[at]);
  };
  expect(keys("STORE a COUNT 1")).toEqual(["key", "a"]);
  expect(keys("STORE a STORE b")).toEqual(["key", "b"]);
  expect(keys("STOREDIST store store b")).toEqual(["key", "b", "store"]);
  expect(keys("COUNT 1 ANY")).toEqual(["key"]);
});

describe("keysOf()", () => {
  test("finds the one key of a plain command, if it is there", () => {
    expect(positions("GET a", oneKey(1, "RO"))).toEqual([1]);
    expect(positions("GET", oneKey(1, "RO"))).toEqual([]);
    expect(positions("OBJECT FREQ a", oneKey(2, "RO"))).toEqual([2]);
    expect(positions("DBSIZE")).toEqual([]);
  });

  test("finds ranges, from the start and to the end, with steps", () => {
    expect(positions("LCS a b LEN", keyRange(1, 1, "RO"))).toEqual([1, 2]);
    expect(positions("MGET a b c", keyRange(1, -1, "RO"))).toEqual([1, 2, 3]);
    expect(positions("BLPOP a b 0", keyRange(1, -2, "RW"))).toEqual([1, 2]);
    expect(positions("MSET a 1 b 2", pairs)).toEqual([1, 3]);
  });

  test("joins several specifications in their order", () => {
    expect(positions("RENAME a b", oneKey(1, "RW"), oneKey(2, "OW"))).toEqual([1, 2]);
    expect(positions("ZUNIONSTORE d 2 a b WEIGHTS 1 2", oneKey(1, "OW"), counted(2))).toEqual([1, 3, 4]);
  });

  test("counts keys by an argument, and finds none if it lies", () => {
    expect(positions("EVAL s 2 a b c", counted(2))).toEqual([3, 4]);
    for (const line of ["EVAL s 0 a", "EVAL s -1 a", "EVAL s x a", "EVAL s 3 a b", "EVAL s"]) {
      expect(positions(line, counted(2))).toEqual([]);
    }
    expect(positions("ZUNIONSTORE d 3 a b", oneKey(1, "OW"), counted(2))).toEqual([]);
    expect(positions("PFMERGE d", oneKey(1, "RW"), keyRange(2, -1, "RO"))).toEqual([]);
  });

  test("searches a keyword from either end, and takes the first part of the rest by the limit", () => {
    expect(positions("XREAD COUNT 1 streams a b 0 0", afterKeyword(1, -1, 2))).toEqual([4, 5]);
    expect(positions("X streams a streams b", afterKeyword(-2, 0, 0))).toEqual([4]);
    expect(positions("XREAD COUNT 1 a b", afterKeyword(1, -1, 2))).toEqual([]);
  });

  test("leaves out channels and what cannot be known", () => {
    expect(positions("SPUBLISH c m", oneKey(1, "not_key"))).toEqual([]);
    const unknown: KeySpec = {
      flags: ["RO"],
      beginSearch: { kind: "unknown" },
      findKeys: { kind: "unknown" },
    };
    expect(positions("SORT a STORE b", oneKey(1, "RO"), unknown)).toEqual([1]);
  });

  test("asks the command where only its syntax tells", () => {
    const sort = new CommandTable(allCommands).find("sort");
    assert(sort !== undefined, "SORT");
    const keys = (line: string): readonly number[] => keysOf(sort, line.split(" "));
    expect(keys("SORT a")).toEqual([1]);
    expect(keys("SORT a LIMIT 0 1 store b")).toEqual([1, 6]);
    expect(keys("SORT a BY store GET store DESC STORE b STORE store")).toEqual([1, 10]);
    expect(keys("SORT a STORE")).toEqual([1]);
  });
});

test("hasHiddenKeys() tells commands that may read any key from those whose arguments name all", () => {
  const { commands } = new CommandTable(allCommands);
  expect(commands.filter(hasHiddenKeys).map(({ name }) => name)).toEqual(["sort", "sort_ro"]);
});
