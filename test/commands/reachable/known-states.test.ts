// States at the edges of what commands reach, which random commands seldom find.

import { describe, expect, test } from "bun:test";
import { bytesOf, byteStringOf } from "../../../src/base/byte-strings.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { Waiter } from "../../../src/keyspace/waiters.ts";
import { dumpOf } from "../../../src/rdb/dump.ts";
import { KeyspaceImport } from "../../../src/rdb/keyspace-import.ts";
import { writeRdb } from "../../../src/rdb/rdb-writer.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { reloaded } from "../../keyspace/reloaded.ts";
import { checksumOf } from "../../rdb/rdb-bytes.ts";
import { CommandHarness, startMs } from "../harness.ts";

function harnessAfter(level, lines) {
  const h = new CommandHarness();
  h.keyspace.level = level;
  for (const line of lines)
    expect([line, h.run(line)]).toEqual([line, expect.not.stringContaining("(error)")]);
  return h;
}

function expectLoadable({ keyspace }) {
  const copy = reloaded(keyspace);
  expect([stateDigest(copy), copy.dataBytes]).toEqual([stateDigest(keyspace), keyspace.dataBytes]);
}

function payloadOf(content) {
  const versioned = Buffer.concat([content, Buffer.of(12, 0)]);
  return byteStringOf(Buffer.concat([versioned, checksumOf(versioned)]));
}

const dump = (h, key) => h.replyTo(["DUMP", key]).text;

describe("a stream whose last ID was set below a deleted entry", () => {
  const lowered = [
    "XADD s 1-0 a 1",
    "XADD s 5-0 a 2",
    "XDEL s 5-0",
    "XSETID s 5-0 MAXDELETEDID 1-0",
    "XSETID s 2-0",
  ];
  const emptied = [
    ...["XADD s 10-0 a 1", "XADD s 50-0 a 2", "XDEL s 50-0", "XTRIM s MINID 20"],
    ...["XSETID s 50-0 MAXDELETEDID 0-1", "XSETID s 1-0"],
  ];
  const histories = [
    ["as it is", lowered],
    ["with a lower entry behind the deleted one", [...lowered, "XADD s 3-0 a 3"]],
    ["with an entry below the ID of its node", [...emptied, "XADD s 3-0 a 3"]],
    ["with two nodes of one ID", [...emptied, `XADD s 10-0 a ${"x".repeat(5000)}`]],
  ];

  test.each(histories.flatMap(([what, lines]) => [8, 9].map((level) => [what, level, lines])))(
    "%s, written at level %i, is loaded and restored",
    (_, level, lines) => {
      const h = harnessAfter(level, lines);
      expectLoadable(h);
      h.keyspace.level = 9;
      expect(h.runArgs(["RESTORE", "t", "0", dump(h, "s")])).toBe("OK");
      expect(h.run("XRANGE t - +")).toBe(h.run("XRANGE s - +"));
      const size = h.run("XLEN t");
      expect(h.run("XDEL t 1-0 3-0 10-0")).toBe(size);
    },
  );

  test("is treated as by the released version below level 9", () => {
    const h = harnessAfter(8, lowered);
    expect(h.runArgs(["RESTORE", "t", "0", dump(h, "s")])).toBe("(error) ERR Bad data format");
    h.run("XADD s 3-0 a 3");
    expect(h.run("XDEL s 3-0")).toBe("(integer) 0");
  });
});

test("RESTORE refuses a stream with an entry above its last ID, and stores nothing", () => {
  const h = harnessAfter(9, ["XADD s 5-0 a 1", "SET t kept"]);
  h.keyspace.db(0).peek("s").value.lastId = { ms: 4, seq: 0 };
  expect(h.runArgs(["RESTORE", "t", "0", dump(h, "s"), "REPLACE"])).toBe("(error) ERR Bad data format");
  expect(h.run("GET t")).toBe('"kept"');
});

test("idle times of restored consumers and pending entries may be beyond 2^53", () => {
  const h = harnessAfter(9, ["XADD s 1-0 a 1", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >"]);
  const { value } = h.keyspace.db(0).peek("s");
  const group = value.groups.find({ name: "g" });
  group.pending.first.deliveredMs = -(2 ** 53 - 2);
  group.consumers.first.seenMs = -(2 ** 53 - 2);
  expect(h.runArgs(["RESTORE", "t", "0", dumpOf(value)])).toBe("OK");
  const idle = `(integer) ${2n ** 53n - 2n + BigInt(startMs)}`;
  expect(h.run("XPENDING t g - + 1")).toContain(idle);
  expect(h.run("XINFO CONSUMERS t g")).toContain(idle);
});

const latest = (ms) => `1) (integer) ${startMs + 1000}\n2) (integer) ${ms}`;

test.each([8, 9])(
  "fields restored at level %i with TTLs of 64 bits can be read, dumped and restored",
  (level) => {
    const h = harnessAfter(level, []);
    const earliest = Buffer.alloc(8);
    earliest.writeBigInt64LE(BigInt(startMs + 1000));
    const fields = bytesOf(`\x02\x01\x01a\x01v\x81${"\xff".repeat(8)}\x01b\x01v`);
    expect(
      h.runArgs(["RESTORE", "h", "0", payloadOf(Buffer.concat([Buffer.of(24), earliest, fields]))]),
    ).toBe("OK");
    expect(h.run("HPEXPIRETIME h FIELDS 2 a b")).toBe(latest(level === 8 ? 2n ** 63n - 1n : 2 ** 48 - 1));
    expectLoadable(h);
    const payload = dump(h, "h");
    h.keyspace.level = 9;
    expect(h.runArgs(["RESTORE", "copy", "0", payload])).toBe("OK");
    expect(h.run("HPEXPIRETIME copy FIELDS 2 a b")).toBe(latest(2 ** 48 - 1));
  },
);

test("a key with the latest expiry time there is can be exported, and copied for MIGRATE", () => {
  const h = harnessAfter(9, ["SET k v PXAT 9223372036854775807"]);
  expect(h.run("RAFT.COPIES k")).toContain(`(integer) ${Number.MAX_SAFE_INTEGER}`);
  const target = new Keyspace(databaseCount);
  const running = new KeyspaceImport(target);
  for (const chunk of writeRdb(h.keyspace, { nowMs: 0, usedMemoryBytes: 0 })) running.push(chunk);
  expect(target.db(0).peek("k")?.expireAtMs).toBeGreaterThan(9e18);
});

const wait = (key) => ({
  type: "list",
  keys: [key],
  args: ["BLPOP", key, "1"],
  group: null,
  deadlineMs: 5,
});

describe("waiters", () => {
  test("with the ids of level 8 beyond log index 2^33 are loaded", () => {
    const table = new CommandTable(allCommands);
    const keyspace = new Keyspace(databaseCount);
    keyspace.level = 8;
    const execution = new Execution(keyspace, table);
    execution.beginEntry(2 ** 33 + 5, startMs, 1);
    const ids = ["a", "b", "c", "d"].map((key) => {
      const args = ["BLPOP", key, "0"];
      return execution.run(
        { command: table.lookup(args).command, args, dbIndex: 0, caller: nobody },
        noReply,
      );
    });
    expect(ids[0]).toBeGreaterThan(Number.MAX_SAFE_INTEGER);
    expect(new Set(ids).size).toBeLessThan(ids.length);
    expectLoadable({ keyspace });
  });

  test("with one id in a snapshot are one waiter, which can time out", () => {
    const keyspace = new Keyspace(databaseCount);
    keyspace.waiters.shared = () => ["a", "b"].map((key) => new Waiter(7, 0, wait(key), nobody)).values();
    const { waiters } = reloaded(keyspace);
    expect(waiters.all().map((each) => each.wait.keys)).toEqual([["b"]]);
    waiters.remove(waiters.dueBy(5));
    expect(waiters.dueBy(5)).toBeUndefined();
  });
});

test("whatever numbers the entries of shards bring are loaded", () => {
  const max = Number.MAX_SAFE_INTEGER;
  const h = harnessAfter(9, [
    "RAFT.SHARD join one shardedCluster",
    `RAFT.SHARD hear two -5 ${"9".repeat(30)}/0/host:1 0-9:${max}`,
    `RAFT.SHARD hear three ${max} 3/0/host:3 ""`,
    `RAFT.MOVE prepare m two 20 ${max} shardedCluster`,
    `RAFT.MOVE accept m 0 "0 0" 0`,
    "RAFT.MOVE begin n two 20",
    "RAFT.DEFINE begin",
    'RAFT.DEFINE hear user bob -1 two 0 ""',
  ]);
  expect(h.keyspace.shard.outgoingMigrations.get("n").epoch).toBeGreaterThan(max);
  expectLoadable(h);
});
