import { describe, expect, test } from "bun:test";
import { guaranteesLevel } from "../../src/base/version.ts";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { streamKeyIn } from "../../src/keyspace/feeds/stream-names.ts";
import { keySlot } from "../../src/base/key-slot.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { hasEvictableKeys } from "../../src/keyspace/memory-limit.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { feedErrors } from "../../src/resp/feed-errors.ts";
import { entriesOf, harnessAfter, harnessAt, runAll } from "./feed-streams.ts";
import { CommandHarness, startMs } from "./harness.ts";

const ended = ["CHANGEFEED CREATE f", "SET a v", "CHANGEFEED DROP f"];

describe("CHANGEFEED", () => {
  test("appends the changes of matching keys under the names of keyspace notifications", () => {
    const h = harnessAfter(
      "SET a0 v",
      "CHANGEFEED CREATE f MATCH a*",
      "SET a v PX 50",
      "SET b v",
      "RPUSH al x",
    );
    for (const line of ["LPOP al", "LPOP al", "INCR a", "RENAME b ab", "MOVE ab 3", "GET a"]) h.run(line);
    h.nowMs += 50;
    h.run("EVAL \"redis.call('del','a0') return redis.call('xlen','f')\" 0");
    expect(entriesOf(h)).toEqual([
      ...["1 set 0 a", "2 expire 0 a", "3 rpush 0 al", "4 lpop 0 al", "5 del 0 al", "6 rename_to 0 ab"],
      ...["7 move_from 0 ab", "8 move_to 3 ab", "9 expired 0 a", "10 del 0 a0"],
    ]);
  });

  test("records a served blocked client, and serves one that waits for the stream", () => {
    const h = harnessAfter("CHANGEFEED CREATE f", "XGROUP CREATE f g 0");
    h.send(["BLPOP", "l", "0"]);
    h.send(["XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "f", ">"]);
    h.run("RPUSH l x y");
    expect(entriesOf(h)).toEqual(["1 rpush 0 l", "2 lpop 0 l"]);
    expect(h.keyspace.waiters.count).toBe(0);
  });

  test("names a change without a notification after its command, and never records a feed's stream", () => {
    const h = harnessAfter("XADD s 1-1 a b", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >");
    for (const line of [
      "CHANGEFEED CREATE f",
      "CHANGEFEED CREATE other",
      "XGROUP CREATE other g 0",
      "XACK s g 1-1",
    ])
      h.run(line);
    h.run("XREADGROUP GROUP g c STREAMS other >");
    expect(entriesOf(h)).toEqual(["1 xack 0 s"]);
    expect(entriesOf(h, "other")).toEqual(entriesOf(h));
  });

  test("VALUES gives each key its own effect once, and leaves out a large one", () => {
    const h = harnessAfter(
      "CHANGEFEED CREATE f MATCH a* VALUES",
      "MSET a 1 secret 2",
      "RPUSH al x",
      "LPOP al",
    );
    h.runArgs(["SET", "a", "x".repeat(70_000)]);
    expect(entriesOf(h)).toEqual([
      '1 set 0 a [["SET","a","1"]]',
      '2 rpush 0 al [["RPUSH","al","x"]]',
      '3 lpop 0 al [["LPOP","al"]]',
      "4 del 0 al",
      "5 set 0 a 70004",
    ]);
  });

  test.each([
    ["DEL f", ["3 set 0 c"]],
    ["SET f text", ["3 set 0 c"]],
    ["PEXPIRE f 1", ["3 set 0 c"]],
    ["XSETID f 18446744073709551615-18446744073709551615", ["3 set 0 c"]],
    ["XADD f 9999999999999-0 x y", ["y", `3 set 0 c ${startMs + 10}-0`]],
    ["RENAME f g", ["3 rename_to 0 g", "4 set 0 c"]],
    ["FLUSHALL", ["3 flushall", "4 set 0 c"]],
    ["FLUSHDB", ["3 flushdb 0", "4 set 0 c"]],
    ["SWAPDB 0 1", ["3 swapdb 0 1", "4 set 0 c"]],
  ])("continues its numbering after %s", (line, expected) => {
    const h = harnessAfter("CHANGEFEED CREATE f MAXLEN 2", "SET a v", "SET b v", line);
    h.nowMs += 10;
    h.run("SET c v");
    expect(entriesOf(h)).toEqual(expected);
  });

  test("DROP leaves the stream, marks its end, and a new feed continues it", () => {
    const h = harnessAfter("CHANGEFEED CREATE f", "SET a v", "CHANGEFEED DROP f", "SET b v");
    h.nowMs++;
    for (const line of ["CHANGEFEED CREATE f", "CHANGEFEED CREATE f", "SET c v"])
      expect(h.run(line)).toBe("OK");
    expect(entriesOf(h)).toEqual(["1 set 0 a", "2 feed-dropped", "3 set 0 c"]);
  });

  test.each([
    ["only entries of clients", ["XADD f 1-1 a b"], 1, 2],
    ["an entry of a client at its end", [...ended, "XADD f * a b"], 3, 4],
    ["lost its newest entry", [...ended, `XDEL f ${startMs}-1`], 3, 2],
    ["lost all entries", [...ended, "XTRIM f MAXLEN 0"], 3, 3],
  ])("numbers the next entry of a stream that has %s", (_, lines, expected, belowLevel15) => {
    const numbers = [guaranteesLevel, guaranteesLevel - 1].map((level) => {
      const h = harnessAt(level, ...lines);
      h.nowMs++;
      return entriesOf(runAll(h, "CHANGEFEED CREATE f", "SET c v")).at(-1);
    });
    expect(numbers).toEqual([`${expected} set 0 c`, `${belowLevel15} set 0 c`]);
  });

  test("below feature level 15, an entry behind a raised ID has no field `order`", () => {
    const h = harnessAt(guaranteesLevel - 1, "CHANGEFEED CREATE f", "XSETID f 9999999999999-0", "SET c v");
    expect(entriesOf(h)).toEqual(["1 set 0 c"]);
  });

  test("records the keys of all databases in database 0, and a flush or swap in every feed", () => {
    const h = harnessAfter("CHANGEFEED CREATE f MATCH a VALUES", "CHANGEFEED CREATE g MATCH none");
    h.dbIndex = 5;
    runAll(h, "SET a v", "FLUSHDB", "SWAPDB 5 6");
    expect(entriesOf(h)).toEqual([
      '1 set 5 a [["SET","a","v"]]',
      '2 flushdb 5 [["FLUSHDB"]]',
      '3 swapdb 5 6 [["SWAPDB","5","6"]]',
    ]);
    expect(entriesOf(h, "g")).toEqual(["1 flushdb 5", "2 swapdb 5 6"]);
  });

  test("keeps recording after its creator has lost the permissions", () => {
    const h = harnessAfter("ACL SETUSER u on ~* +@all");
    h.caller = { ...h.caller, user: "u" };
    runAll(h, "CHANGEFEED CREATE f", "ACL DELUSER u");
    h.caller = { ...h.caller, user: "" };
    expect(entriesOf(runAll(h, "SET a v"))).toEqual(["1 set 0 a"]);
  });

  test("DROP neither creates a deleted stream nor replaces another key", () => {
    const h = harnessAfter("CHANGEFEED CREATE f", "CHANGEFEED CREATE g", "DEL f", "SET g text");
    for (const name of ["f", "g"]) expect(h.run(`CHANGEFEED DROP ${name}`)).toBe("OK");
    expect([h.run("EXISTS f"), h.run("STRLEN g")]).toEqual(["(integer) 0", "(integer) 4"]);
  });

  test("CREATE changes MAXLEN in place", () => {
    const h = harnessAfter("CHANGEFEED CREATE f", "MSET a v b v", "CHANGEFEED CREATE f MAXLEN 2", "SET c v");
    expect(entriesOf(h)).toEqual(["2 set 0 b", "3 set 0 c"]);
    expect(runAll(h, "CHANGEFEED CREATE f").keyspace.feeds.get("f")?.lengthMax).toBe(100_000);
  });

  test("reports the streams of former shards on a single shard", () => {
    const key = streamKeyIn("f", 16_383);
    const h = harnessAfter(`XADD ${key} 1-1 seq 1 event set`, "CHANGEFEED CREATE f");
    expect(h.run("RAFT.FEEDS")).toContain(key);
  });

  test("trims a long stream in batches, and never exceeds MAXLEN", () => {
    const h = harnessAfter("CHANGEFEED CREATE f MAXLEN 10001");
    h.runArgs(["MSET", ...Array.from({ length: 10_002 }, (_, at) => [`k${at}`, "v"]).flat()]);
    expect(h.run("XLEN f")).toBe("(integer) 9902");
  });

  test("refuses what exceeds its limits", () => {
    const h = harnessAfter("CHANGEFEED CREATE f", "SET text v");
    const refusals = {
      "f VALUES": feedErrors.exists,
      text: "WRONGTYPE",
      "g MAXLEN 0": "MAXLEN must be",
      "f MATCH a": feedErrors.exists,
      "g MAXLEN 100000001": "MAXLEN must be",
      ["g".repeat(257)]: "1 to 256 bytes",
      "g MATCH": "syntax error",
      "f{1}": "no number in braces",
      [`g MATCH *${"a".repeat(40)}b`]: feedErrors.patternTooSlow,
      [`g MATCH ${"a".repeat(257)}`]: "at most 256 bytes",
    };
    for (const [line, text] of Object.entries(refusals))
      expect(h.run(`CHANGEFEED CREATE ${line}`)).toContain(text);
    expect(h.run("CHANGEFEED DROP g")).toContain(feedErrors.unknown);
    for (let number = 2; number <= 16; number++) expect(h.run(`CHANGEFEED CREATE f${number}`)).toBe("OK");
    expect(h.run("CHANGEFEED CREATE f17")).toContain(feedErrors.tooMany(16));
  });

  test("CREATE and DROP need permission to read the keys and to write the stream", () => {
    const h = harnessAfter("CHANGEFEED CREATE app:all", "ACL SETUSER u on +@all ~app:* %R~log:* %W~out:*");
    h.caller = { ...h.caller, user: "u" };
    for (const line of [
      "CREATE app:f",
      "CREATE app:f MATCH app*",
      "CREATE app:f MATCH out:*",
      "DROP app:all",
    ])
      expect(h.run(`CHANGEFEED ${line}`)).toContain(feedErrors.mayNotRead);
    expect(h.run("CHANGEFEED CREATE log:f MATCH app:*")).toContain(feedErrors.mayNotWrite);
    expect(h.run("CHANGEFEED CREATE out:f MATCH log:[ab]*")).toBe("OK");
    expect(h.run("CHANGEFEED DROP out:f")).toBe("OK");
  });

  test("records evictions, is not evicted itself, and keeps to a quarter of maxmemory", () => {
    const h = harnessAfter("CHANGEFEED CREATE f", "SET a v", "RAFT.EVICT 1000 a f");
    expect(entriesOf(h)).toEqual(["1 set 0 a", "2 evicted 0 a"]);
    const { keyspace } = h;
    keyspace.limits = { ...keyspace.limits, memoryBytes: 100_000, evicts: "all" };
    expect(hasEvictableKeys(keyspace, keyspace.limits)).toBe(false);
    for (let count = 0; count < 2000; count++) h.run("INCR counter");
    expect(streamAt(keyspace, "f")!.dataBytes).toBeLessThanOrEqual(25_000);
    expect(entriesOf(h).at(-1)).toBe("2002 incrby 0 counter");
  });

  test("is in a snapshot, also for a tool that loads the keys apart from the rest", () => {
    const h = harnessAfter("CHANGEFEED CREATE f MATCH a* VALUES", "SET a v", "DEL f");
    h.send(["BLPOP", "list", "0"]);
    h.keyspace.feeds.held.set("3:ab", { dbIndex: 3, key: "ab", events: ["hexpired", "del"] });
    const [copy, rest] = [new Keyspace(databaseCount), new Keyspace(0)];
    for (const loader of [
      snapshotLoader(copy),
      snapshotLoader(rest, new Keyspace(databaseCount).databases),
    ]) {
      for (const chunk of keyspaceChunks(h.keyspace)) loader.load(chunk);
      loader.finish();
    }
    expect(stateDigest(copy)).toBe(stateDigest(h.keyspace));
    expect(rest.feeds.all).toEqual(h.keyspace.feeds.all);
    expect([rest.feeds.held, rest.waiters.count]).toEqual([h.keyspace.feeds.held, 1]);
  });

  test("is unknown to logged scripts below feature level 13", () => {
    const h = new CommandHarness();
    h.keyspace.level = 12;
    expect(h.run("EVAL \"return redis.call('changefeed','list')\" 0")).toContain("Unknown Redis command");
  });

  test.each(["f", "{app}f", "f{", "f}"])("the feed %s has a stream key in any slot", (name) => {
    for (const slot of [0, 7, 16_383]) expect(keySlot(streamKeyIn(name, slot))).toBe(slot);
  });
});
