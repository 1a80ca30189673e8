import { describe, expect, test } from "bun:test";
import { ImportedCommands, ImportedFile } from "../../../src/cli/import/imported-data.ts";
import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { rdbFile, string } from "../../rdb/rdb-bytes.ts";

/** What lines become, as the bytes of a server that come in chunks. */
function linesOf(lines: readonly string[], { chunkBytes = 1e9, skips = false } = {}) {
  const commands = new ImportedCommands(100, 2, skips);
  const bytes = Buffer.concat(lines.map((line) => encodeRequest(line.split(" "))));
  const calls: string[] = [];
  let last = null;
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const batch = commands.take(bytes.subarray(at, at + chunkBytes));
    if (batch === null) continue;
    calls.push(...batch.calls.map(({ dbIndex, args }) => `${dbIndex}: ${args.join(" ")}`));
    last = { offset: batch.offset - 100, dbIndex: batch.dbIndex, isAsked: batch.isAsked };
  }
  return { calls, last, missing: [...commands.missing], sizeBytes: bytes.length };
}

describe("ImportedCommands", () => {
  test.each([1, 10, 1e9])("gives transactions whole, and the database of each, by %d bytes", (chunkBytes) => {
    const lines = ["SET a 1", "PING", "SELECT 0", "MULTI", "INCR a", "SELECT 3", "INCR a", "EXEC", "INCR b"];
    const { calls, last, sizeBytes } = linesOf(lines, { chunkBytes });
    expect(calls).toEqual(["2: SET a 1", "0: INCR a", "3: INCR a", "3: INCR b"]);
    expect(last).toEqual({ offset: sizeBytes, dbIndex: 3, isAsked: false });
  });

  test("stands before a transaction that has no end yet", () => {
    const before = ["SELECT 1", "SET a 1"];
    const { calls, last } = linesOf([...before, "MULTI", "SELECT 4", "INCR a"]);
    expect([calls, last]).toEqual([
      ["1: SET a 1"],
      { offset: linesOf(before).sizeBytes, dbIndex: 1, isAsked: false },
    ]);
  });

  test("notes when the server wants to hear", () => {
    expect(linesOf(["REPLCONF GETACK *"])).toMatchObject({ calls: [], last: { isAsked: true } });
  });

  test("puts later commands into other words, but for those that depend on the data", () => {
    expect(linesOf(["MSETEX 2 a 1 b 2 NX", "HSETEX h KEEPTTL FIELDS 1 f v"]).calls).toEqual([
      "2: SET a 1",
      "2: SET b 2",
      "2: HSETEX h KEEPTTL FIELDS 1 f v",
    ]);
  });

  test("names what has no place in vlot, or leaves it out", () => {
    expect(() => linesOf(["VADD v"])).toThrow("vlot does not support VADD");
    expect(() => linesOf(["SELECT 16", "SET a 1"])).toThrow("commands in database 16");
    expect(() => linesOf(["RAFT.FOLLOW BEGIN a"])).toThrow("RAFT.FOLLOW");
    const { calls, missing } = linesOf(["VADD v", "SET a 1", "vadd v"], { skips: true });
    expect([calls, missing]).toEqual([["2: SET a 1"], [["VADD", 2]]]);
  });
});

describe("ImportedFile", () => {
  test("makes commands of all keys, also of those that seem to have expired", () => {
    const deadline = "\xfc\x07\x00\x00\x00\x00\x00\x00\x00";
    const library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
    const records = `\xf5${string(library)}\xfe\x02\x00${string("a")}${string("v")}${deadline}\x00${string("b")}${string("w")}${deadline}\x02${string("c")}\x01${string("m")}`;
    const bytes = rdbFile(records);
    const file = new ImportedFile();
    const calls = [...file.take(bytes.subarray(0, 30)), ...file.take(bytes.subarray(30))];
    file.finish();
    expect(calls).toMatchObject([
      { dbIndex: 0, args: ["FUNCTION", "LOAD", library] },
      { dbIndex: 2, args: ["SET", "a", "v"] },
      { dbIndex: 2, args: ["SET", "b", "w", "PXAT", "7"] },
      { dbIndex: 2, args: ["RESTORE", "c", "7", expect.anything(), "ABSTTL", "REPLACE"] },
    ]);
    expect([file.keyCount, file.leftOut]).toEqual([3, ""]);
  });

  test("says what has no place in vlot, and when the file is cut", () => {
    const file = new ImportedFile();
    file.take(rdbFile(`\xfe\x14\x00${string("a")}${string("v")}`).subarray(0, -4));
    expect(file.leftOut).toBe("1 key in database 20");
    expect(() => file.finish()).toThrow();
  });
});

test("a compaction rule whose keys are in different shards of the target ends the load", () => {
  const h = new CommandHarness();
  for (const line of ["TS.CREATE s", "TS.CREATE d", "TS.CREATERULE s d AGGREGATION sum 10"]) h.run(line);
  const load = (shardOf) => {
    const value = h.keyspace.db(0).peek("s").value.fork();
    return new ImportedFile(undefined, shardOf).takeRecords([
      { kind: "key", database: 0, key: "s", value, expireAtMs: null, idleSeconds: null },
    ]);
  };
  expect(load(() => 1).map(({ args }) => args[0])).toEqual(["RESTORE"]);
  expect(() => load((key) => Number(key === "s"))).toThrow(
    "links 's' and 'd', which are in different shards",
  );
});
