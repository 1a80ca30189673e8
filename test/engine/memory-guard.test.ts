// maxmemory as every replica enforces it while it applies an entry.

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { usedMemory } from "../../src/keyspace/memory-limit.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { ReplyRecorder, replyText } from "../commands/reply-recorder.ts";
import { long } from "../support/long-tests.ts";

const table = new CommandTable(allCommands);
const megabyte = 2 ** 20;
const oom = "(error) OOM command not allowed when used memory > 'maxmemory'.";
const caller = { ...nobody, mayRunLong: true };

class Replica {
  #execution;
  #index = 0;
  nowMs = 1000;

  constructor(limitMegabytes, evicts = "none", level = null) {
    this.#use(new Keyspace(databaseCount));
    if (level !== null) this.#execution.setLevel(level);
    this.one(`RAFT.LIMITS ${limitMegabytes * megabyte} ${evicts} 5000000000`);
  }

  /** Applies the commands as one entry, and gives their replies. */
  entry(calls) {
    this.#execution.beginEntry(++this.#index, this.nowMs, 1);
    return calls.map((call) => {
      const args = typeof call === "string" ? call.split(" ") : call;
      const reply = new ReplyRecorder(2);
      this.#execution.run({ command: table.lookup(args).command, args, dbIndex: 0, caller }, reply);
      return replyText(reply.only, 2);
    });
  }

  one(call) {
    return this.entry([call])[0];
  }

  get usedMegabytes() {
    return usedMemory(this.keyspace) / megabyte;
  }

  get keys() {
    return [...this.keyspace.db(0).listing.storedEntries()].map(({ key }) => key);
  }

  reload() {
    const keyspace = new Keyspace(databaseCount);
    const loader = snapshotLoader(keyspace);
    for (const chunk of keyspaceChunks(this.keyspace)) loader.load(chunk);
    loader.finish();
    this.#use(keyspace);
  }

  #use(keyspace) {
    this.keyspace = keyspace;
    this.#execution = new Execution(keyspace, table);
  }
}

const times = (count, make) => Array.from({ length: count }, (_, at) => make(at));
/** Makes `key` a string of so many megabytes. */
const grow = (key, megabytes) => `SETBIT ${key} ${Math.floor(megabytes * megabyte) * 8 - 1} 1`;
const exec = (lines) =>
  transactionArgs(
    [],
    lines.map((line) => ({ dbIndex: 0, args: line.split(" ") })),
    true,
  );

describe("without eviction", () => {
  test("the commands of one entry are refused from the first that finds the data over the limit", () => {
    const node = new Replica(10);
    node.one(grow("users", 3.2));
    const replies = node.entry(times(100, (at) => `BITOP OR seen:${at} users`));
    expect(replies.filter((reply) => reply === oom)).toHaveLength(97);
    expect(node.entry(["DEL seen:0 seen:1", "SET k v"])).toEqual(["(integer) 2", "OK"]);
  });

  test("a sparse bitmap counts its whole length", () => {
    const replies = new Replica(200).entry(times(8, (at) => `SETBIT day:${at} 4000000000 1`));
    expect(replies).toEqual(["(integer) 0", ...times(7, () => oom)]);
  });

  test("over the limit, scripts and transactions are treated as in Redis", () => {
    const node = new Replica(1);
    node.entry(["SET a 1", "SET b 1", grow("large", 2)]);
    expect(node.one(["EVAL", "return redis.pcall('SET', 'k', 1)", "0"])).toBe(oom);
    expect(node.one(["EVAL", "#!lua\nreturn 1", "0"])).toStartWith("(error) OOM ");
    expect(node.one(["EVAL", "#!lua flags=allow-oom\nreturn redis.call('SET', 'k', 1)", "0"])).toBe("OK");
    expect(node.one(["EVAL", "redis.call('DEL', 'a') return redis.call('SET', 'k', 2)", "0"])).toBe("OK");
    expect(node.one(exec(["DEL b", "SET k 3"]))).toStartWith("(error) EXECABORT ");
    expect(node.one(exec(["DEL b", "GET k"]))).toBe('1) (integer) 1\n2) "2"');
  });

  test.each([
    [10, 64],
    [400, 400],
  ])("with a limit of %d MB a script grows the data to %d MB and no further", (limit, expected) => {
    const script = `for i = 1, ARGV[1] do redis.call('SETBIT', 'k' .. i, ${8 * 8 * megabyte - 1}, 1) end`;
    const [node, older] = [new Replica(limit), new Replica(limit, "none", 19)];
    expect(older.one(["EVAL", script, "0", "1000"])).toStartWith(oom);
    expect(Math.round(older.usedMegabytes)).toBe(expected);
    expect(node.one(["EVAL", script, "0", String(expected / 8 + 1)])).toStartWith(oom);
    expect(node.one("DBSIZE")).toBe("(integer) 0");
    expect(node.one(["EVAL", script, "0", String(expected / 8)])).toBe("(nil)");
  });

  test("a transaction that has used its allowance may still delete, and is aborted if it adds data", () => {
    const node = new Replica(10);
    expect(node.one(exec([grow("a", 70), "SET b 1", "DEL a"]))).toMatch(/^\(error\) EXECABORT .*OOM/);
    expect(node.one("DBSIZE")).toBe("(integer) 0");
    expect(node.one(exec([grow("a", 70), "DEL a", "SET b 1"]))).toEndWith("3) OK");
  });

  test("at level 19, such a transaction is refused only the call", () => {
    const replies = new Replica(10, "none", 19).one(exec([grow("a", 70), "SET b 1", "DEL a", "SET b 1"]));
    expect(replies.split("\n")).toEqual(["1) (integer) 0", `2) ${oom}`, "3) (integer) 1", "4) OK"]);
  });

  test("commands that grow the data without the flag denyoom are stopped as well", () => {
    const node = new Replica(10, "none", 19);
    node.one("XGROUP CREATE s g 0 MKSTREAM");
    const reads = times(3, (at) => `XREADGROUP GROUP g consumer${at} STREAMS s 0`);
    const replies = node.one(exec([grow("a", 70), ...reads, "XLEN s"]));
    expect(replies.split("\n").filter((line) => line.endsWith(oom))).toHaveLength(2);
    expect(replies).toEndWith("5) (integer) 0");
    const newer = new Replica(10);
    newer.one("XGROUP CREATE s g 0 MKSTREAM");
    expect(newer.one(exec([grow("a", 70), ...reads]))).toStartWith("(error) EXECABORT ");
    expect(newer.one("XINFO CONSUMERS s g")).toBe("(empty array)");
  });
});

describe("with eviction", () => {
  test("one entry cannot take the data far over the limit, and the keys that it uses go last", () => {
    const node = new Replica(10, "all");
    node.one(grow("users", 3.2));
    const replies = node.entry(times(40, (at) => `BITOP OR seen:${at} users`));
    expect(new Set(replies).size).toBe(1);
    expect(node.usedMegabytes).toBeWithin(22, 26.01);
    expect(node.keys).toContain("users");
    expect(node.keys).toContain("seen:39");
  });

  test("of the keys with a TTL the first to expire goes, and without any a write is refused", () => {
    const node = new Replica(1, "volatile");
    node.entry([grow("late", 5), "EXPIRE late 900", grow("soon", 5), "EXPIRE soon 100", grow("kept", 5)]);
    node.one(grow("more", 5));
    expect(node.keys).toEqual(["late", "kept", "more"]);
    expect(node.entry([grow("last", 5), "SET k v"])).toEqual(["(integer) 0", oom]);
    expect(node.keys).toEqual(["kept", "more", "last"]);
  });

  test("after the limit was lowered a write evicts no more than it adds", () => {
    const node = new Replica(100, "all");
    node.entry(times(80, (at) => grow(`k${at}`, 1)));
    node.entry([`RAFT.LIMITS ${megabyte} all 5000000000`, "SET small 1"]);
    expect(node.keys).toHaveLength(80);
  });

  long(test.each(["all", "volatile"]))(
    "replicas evict the same of %s keys, whatever they have read or loaded",
    (scope) => {
      const random = new SeededRandom(7);
      const nodes = times(2, () => new Replica(1, scope));
      for (let round = 0; round < 30; round++) {
        const calls = times(12, () => `k${random.below(400)}`).flatMap((key) => [
          grow(key, 0.05 + random.below(20) / 100),
          `PEXPIRE ${key} ${1 + random.below(5000)}`,
        ]);
        for (const node of nodes) node.nowMs += 20;
        expect(nodes[1].entry(calls)).toEqual(nodes[0].entry(calls));
        expect(nodes[1].keys).toEqual(nodes[0].keys);
        nodes[0].keyspace.db(0).touch(`k${random.below(400)}`, 10_000);
        if (round % 10 === 7) nodes[1].reload();
      }
      expect(nodes[0].keyspace.counters.evicted).toBeGreaterThan(20);
      expect(stateDigest(nodes[1].keyspace)).toBe(stateDigest(nodes[0].keyspace));
    },
  );
});
