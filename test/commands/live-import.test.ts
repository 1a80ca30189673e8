import { describe, expect, test } from "bun:test";
import { followArgs } from "../../src/commands/raft/live-import.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { CommandHarness, harnessWith } from "./harness.ts";

const refusal =
  "(error) READONLY The data follow those of another server: writes go there until vlot import --promote";
const stranger = "(error) NOFOLLOW No live import is running, or another import process has taken over";

/** Runs lines as commands of the server that is followed. */
function bring(h: CommandHarness, importer: string, positions: string, ...lines: string[]): string {
  const [from = "", to = ""] = positions.split(">");
  const calls = lines.map((line) => ({ dbIndex: 0, args: line.split(" ") }));
  return h.runArgs(followArgs(importer, { from, to, calls }));
}

describe("RAFT.FOLLOW", () => {
  test("keeps the position with the data, and knows it when the import begins anew", () => {
    const h = new CommandHarness();
    expect(h.run("RAFT.FOLLOW BEGIN a")).toBe('""');
    expect(bring(h, "a", ">p1", "SET k 1", "INCR k")).toBe('"p1"');
    expect(bring(h, "a", ">p1", "SET k 1", "INCR k")).toBe('"p1"');
    expect(bring(h, "a", "p0>p2", "INCR k")).toBe('"p1"');
    expect(h.run("RAFT.FOLLOW BEGIN b")).toBe('"p1"');
    expect(bring(h, "a", "p1>p2", "INCR k")).toBe(stranger);
    expect(h.run("GET k")).toBe('"2"');
  });

  test("lets nobody else write, also in scripts and transactions, until it ends", () => {
    const h = new CommandHarness();
    expect(h.run("RAFT.FOLLOW POSITION")).toBe("(nil)");
    h.run("RAFT.FOLLOW BEGIN a");
    expect(h.run("RAFT.FOLLOW POSITION")).toBe('""');
    expect(h.run("SET k 1")).toBe(refusal);
    expect(h.run("BLPOP k 0")).toBe(refusal);
    expect(h.run(`EVAL "return redis.call('SET', 'k', 1)" 0`)).toContain("READONLY");
    expect(h.run("raft.exec 0 0 3 SET k 1")).toContain(refusal);
    expect(h.run("EXISTS k")).toBe("(integer) 0");
    expect(h.run("RAFT.FOLLOW END a")).toBe("OK");
    expect(h.run("RAFT.FOLLOW END a")).toBe("OK");
    expect(h.run("SET k 1")).toBe("OK");
    expect(bring(h, "a", ">p1", "INCR k")).toBe(stranger);
  });

  test("ends keys when their server does, and all that are due when it ends itself", () => {
    const h = new CommandHarness();
    const soon = String(h.nowMs + 1000);
    h.run("RAFT.FOLLOW BEGIN a");
    bring(h, "a", ">p1", `SET session v PXAT ${soon}`, `SET other v PXAT ${soon}`, `HSET h f v`);
    bring(h, "a", "p1>p2", `HPEXPIREAT h ${soon} FIELDS 1 f`);
    h.nowMs += 5000;
    expect(bring(h, "a", "p2>p3", `PEXPIREAT session ${h.nowMs + 9000}`)).toBe('"p3"');
    expect(h.run("DBSIZE")).toBe("(integer) 3");
    expect(h.run("HGET h f")).toBe('"v"');
    h.run("RAFT.FOLLOW END a");
    expect(h.run("GET other")).toBe("(nil)");
    expect(h.run("KEYS *")).toBe('1) "session"');
  });

  test("forgets the position when a command fails, as the data are others then", () => {
    const h = new CommandHarness();
    h.run("RAFT.FOLLOW BEGIN a");
    bring(h, "a", ">p1", "SET k v");
    expect(bring(h, "a", "p1>p2", "SET l v", "INCR k", "SET m v")).toBe(
      "(error) ERR INCR failed: ERR value is not an integer or out of range",
    );
    expect(h.run("KEYS m")).toBe("(empty array)");
    expect(bring(h, "a", ">p2", "VADD k")).toContain("unknown command");
    expect(bring(h, "a", ">p2", "RAFT.UNBLOCK 1 drop")).toContain("unknown command");
    expect(h.run("RAFT.FOLLOW BEGIN b")).toBe('""');
  });

  test("knows later commands, whose words depend on the data", () => {
    const h = new CommandHarness();
    h.run("RAFT.FOLLOW BEGIN a");
    const deadline = String(h.nowMs + 1000);
    bring(
      h,
      "a",
      ">p1",
      "HSET h f v",
      `HPEXPIREAT h ${deadline} FIELDS 1 f`,
      "HSETEX h KEEPTTL FIELDS 1 f w",
    );
    expect([h.run("HGET h f"), h.run("HPEXPIRETIME h FIELDS 1 f")]).toEqual([
      '"w"',
      `1) (integer) ${deadline}`,
    ]);
  });

  test("begins where there are no data", () => {
    expect(harnessWith("k").run("RAFT.FOLLOW BEGIN a")).toBe(
      "(error) NOTEMPTY A live import needs an empty cluster",
    );
    for (const line of ["RAFT.FOLLOW END", "RAFT.FOLLOW RUN a", "RAFT.FOLLOW BEGIN a b", "RAFT.FOLLOW X a"])
      expect(new CommandHarness().run(line)).toContain("(error) ERR");
  });

  test("runs on a shard from feature level 10 on, while no slot migrates", () => {
    const h = new CommandHarness();
    h.run("raft.shard found s1");
    h.run("raft.shard hear s2 1 1/0/127.0.0.1:1 9000-9999:0");
    h.keyspace.level = 9;
    expect(h.run("RAFT.FOLLOW BEGIN a")).toContain("a live import into a sharded cluster");
    h.keyspace.level = 10;
    expect(h.run("raft.move begin m1 s2 0-9")).toBe("(integer) 1");
    expect(h.run("RAFT.FOLLOW BEGIN a")).toContain("while slots migrate");
    h.run("raft.move cancel m1");
    h.run("raft.move end m1");
    expect(h.run("RAFT.FOLLOW BEGIN a")).toBe('""');
    expect(h.run("raft.move begin m2 s2 0-9")).toContain("during a live import");
    expect(h.run("raft.shard hear s2 2 1/0/127.0.0.1:2 9000-9999:0")).toBe("OK");
    expect(bring(h, "a", ">p1", "SET k v", "SWAPDB 0 1")).toBe('"p1"');
    expect(h.keyspace.db(1).size).toBe(1);
  });

  test("lets no slot migrate to a shard until it ends", () => {
    const h = new CommandHarness();
    h.run("raft.shard join s2 s1");
    h.run("RAFT.FOLLOW BEGIN a");
    expect(h.run("raft.move prepare m s1 0-9 2 s1")).toContain("unready");
    h.run("RAFT.FOLLOW END a");
    expect(h.run("raft.move prepare m s1 0-9 2 s1")).toContain("staging");
    expect(h.run("RAFT.FOLLOW BEGIN a")).toContain("while slots migrate");
  });

  test("is part of snapshots and digests", () => {
    const h = new CommandHarness();
    h.run("RAFT.FOLLOW BEGIN a");
    bring(h, "a", ">p1", `SET k v PXAT ${h.nowMs - 1}`);
    const copy = new Keyspace(h.keyspace.databases.length);
    const loader = snapshotLoader(copy);
    for (const chunk of keyspaceChunks(h.keyspace)) loader.load(chunk);
    loader.finish();
    expect(copy.following).toEqual({ importer: "a", position: "p1" });
    expect([stateDigest(copy), copy.nextDeadlineMs]).toEqual([stateDigest(h.keyspace), Infinity]);
    expect(copy.db(0).peek("k")).toBeDefined();
    h.run("RAFT.FOLLOW BEGIN b");
    expect(stateDigest(copy)).not.toBe(stateDigest(h.keyspace));
  });
});
