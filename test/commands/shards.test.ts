// What a shard makes of keys that leave or arrive, and of commands for keys that it does not have.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { crossShardLevel } from "../../src/base/version.ts";
import { ArrivedKeys, pieceOf } from "../../src/shard-entries/key-copies.ts";
import { redis8Level } from "../../src/base/version.ts";
import { needsOneShard } from "../../src/engine/slots/ownership.ts";
import type { DataCommand } from "../../src/engine/command.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { shardErrors } from "../../src/resp/shard-errors.ts";
import { eventsOf } from "../../src/engine/key-events.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { CommandHarness } from "./harness.ts";

const other = { id: 9, address: "127.0.0.1:7000", tlsPort: 7443 };

/** A harness that is one of two shards, and has no longer the slots of `gone`. */
function shardWithout(...gone: readonly string[]): CommandHarness {
  const harness = new CommandHarness();
  const shard = Shard.first("one");
  shard.hear({ id: "two", asOf: 1, nodes: [other], slots: [] });
  for (const key of gone) shard.table.set(keySlot(key), "two", 2);
  harness.keyspace.shard = shard;
  return harness;
}

test("keys of all types arrive as they were, with their deadlines and those of their fields", () => {
  const [source, target] = [new CommandHarness(), new CommandHarness()];
  for (const line of [
    "SET text hello",
    "SET number 42 PX 5000",
    "APPEND raw abc",
    "RPUSH list a b c",
    "SADD set 1 2 3",
    "SADD words one two three",
    "HSET hash f 1 g 2",
    "HPEXPIRE hash 9000 FIELDS 1 f",
    "ZADD scores 1.5 a -0.5 b",
    "XADD stream 1-1 f v",
    "XGROUP CREATE stream readers 0",
    "XREADGROUP GROUP readers me COUNT 1 STREAMS stream >",
    "PFADD visitors a b c",
  ])
    expect(source.run(line)).not.toStartWith("(error)");
  const names = [...source.keyspace.db(0).listing.entries()].map(({ key }) => key);
  const changes = [...names, "absent"].map((key) => ({ dbIndex: 0, key }));
  const first = pieceOf(source.keyspace, changes);
  source.run("DEL text");
  source.run("RPUSH list d");
  const second = pieceOf(source.keyspace, [
    { dbIndex: 0, key: "text" },
    { dbIndex: 0, key: "list" },
  ]);
  target.keyspace.beginEntry(target.nowMs);
  const arrived = new ArrivedKeys();
  arrived.follow([first.texts, second.texts]);
  arrived.moveTo(target.keyspace);
  const shown = (harness: CommandHarness): string[] =>
    names.flatMap((key) =>
      ["DUMP", "TYPE", "OBJECT ENCODING", "PEXPIRETIME"].map(
        (command) => `${key}: ${harness.run(`${command} ${key}`)}`,
      ),
    );
  expect(shown(target)).toEqual(shown(source));
  for (const line of [
    "HPEXPIRETIME hash FIELDS 2 f g",
    "XPENDING stream readers",
    "LRANGE list 0 -1",
    "DBSIZE",
  ])
    expect(target.run(line)).toBe(source.run(line));
  // The deadlines of fields count here as well.
  target.nowMs += 9001;
  expect(target.run("HGETALL hash")).toBe('1) "g"\n2) "2"');
});

test("the keys of a command have to be here", () => {
  const shard = shardWithout("far");
  const moved = `(error) MOVED ${keySlot("far")} 127.0.0.1:7000`;
  for (const line of ["GET far", "SET far 1", "SPUBLISH far hello"]) expect(shard.run(line)).toBe(moved);
  expect(shard.serve(["GET", "far"])).toBe(moved);
  shard.isEncrypted = true;
  expect(shard.run("GET far")).toBe(`(error) MOVED ${keySlot("far")} 127.0.0.1:7443`);
  shard.isEncrypted = false;
  expect(shard.run("MSET a 1 b 2")).toBe("OK");
  expect(shard.run("MSET a 1 far 2")).toBe(moved);
  expect(shard.run("MSET {a}1 1 {a}2 2")).toBe("OK");
  expect(shard.run("SWAPDB 0 1")).toBe("(error) ERR SWAPDB is not allowed in cluster mode");
  expect(shard.run("EVAL \"return redis.pcall('GET', 'far').err\" 0")).toContain("non local key");
  expect(shard.runArgs(["RAFT.EXEC", "0", "0", "2", "GET", "far"])).toBe(moved);
  expect(shard.runArgs(["RAFT.EXEC", "1", "0", "0", "far", "0", "2", "GET", "a"])).toBe(moved);
});

test("below the feature level of cross-shard commands, they have to be in one slot", () => {
  const shard = shardWithout("far");
  shard.keyspace.level = crossShardLevel - 1;
  expect(shard.run("MSET a 1 b 2")).toBe("(error) CROSSSLOT Keys in request don't hash to the same slot");
  expect(shard.runArgs(["RAFT.EXEC", "1", "0", "0", "far", "0", "2", "GET", "a"])).toContain("CROSSSLOT");
});

test("only a cluster without keys gives up its slots to join others", () => {
  const harness = new CommandHarness();
  harness.run("SET a 1");
  expect(harness.run("RAFT.SHARD join two one")).toStartWith("(error) ERR only a cluster without keys");
  harness.run("DEL a");
  expect(harness.run("RAFT.SHARD join two one")).toBe("OK");
  expect(harness.run("GET a")).toBe("(error) CLUSTERDOWN Hash slot not served");
});

test("words of sharded clusters that are not meant for what has become of a shard are void", () => {
  const harness = new CommandHarness();
  const run = (...args: string[]): string => harness.runArgs(["RAFT.UNION", ...args]);
  const gossip = ["one", "1", "1/0/one:1", ""];
  harness.keyspace.shard = Shard.bootstrap("two", [{ first: 5, last: 5 }]);
  expect(run("claim", "two", "6", "one")).toContain("does not belong");
  expect(run("grant", "two", "5", ...gossip)).toBe("(error) ERR Slot 5 is already busy");
  expect(run("pledge", "two", "one")).toBe('"5"');
  expect(run("grant", "two", "7", ...gossip)).toContain("TRYAGAIN");
  // CLUSTER MEET goes on with that, as the other sharded cluster may take it in the end.
  expect(run("pledge", "two", "three")).toContain("TRYAGAIN");
  expect(run("enter", "two", "one", "5-6", ...gossip)).toContain("another shard");
  expect(harness.keyspace.shard.remoteShards.size).toBe(0);
  expect(run("enter", "two", "one", "5", ...gossip)).toBe("OK");
  expect([...harness.keyspace.shard.remoteShards.keys()]).toEqual(["one"]);
  expect(run("grant", "two", "7", ...gossip)).toContain("part of another cluster");
  expect(run("leave", "two")).toContain("owns slots");
  expect(run("part", "two", "one")).toBe("OK");
  expect(run("what", "two")).toContain("syntax");
});

test("SORT refuses patterns that may form keys of other slots, as Redis 8 does", () => {
  const harness = shardWithout();
  harness.run("RPUSH {a}l 1 2");
  harness.run("MSET {a}w1 9 {a}w2 8");
  harness.keyspace.level = redis8Level;
  const sort = new CommandTable(allCommands).find("sort") as DataCommand;
  const check = (options: string, error: string | null): void => {
    for (const line of [`SORT {a}l ${options}`, `SORT_RO {a}l ${options}`]) {
      if (error === null) expect(harness.run(line)).not.toStartWith("(error)");
      else expect(harness.run(line)).toBe(`(error) ${error}`);
    }
    expect(
      needsOneShard(new CommandTable(allCommands), {
        command: sort,
        args: `SORT {a}l ${options}`.split(" "),
      }),
    ).toBe(error !== null);
  };
  for (const pattern of ["w*", "{a*}", "{b}*", "*{a}", "{}{a}*"])
    check(`BY ${pattern}`, shardErrors.sortByOtherSlots);
  for (const pattern of ["x", "x* BOGUS", "?{a}*"]) check(`GET ${pattern}`, shardErrors.sortGetOtherSlots);
  for (const options of ["BY nosort", "BY #", "GET #", "GET {a}x", "GET {a}*->f", "GET {a}?*"])
    check(options, null);
  expect(harness.run("SORT {a}l BY {a}w*")).toBe('1) "2"\n2) "1"');
  harness.keyspace.level = redis8Level - 1;
  expect(harness.run("SORT {a}l BY w*")).toBe('1) "1"\n2) "2"');
});

test("a key that has left with its slot causes no keyspace event", () => {
  const events: string[] = [];
  const move = { name: "raft.move", group: "raft" };
  for (const name of ["", undefined]) eventsOf("removed", name, move, (_class, event) => events.push(event));
  expect(events).toEqual(["del"]);
});
