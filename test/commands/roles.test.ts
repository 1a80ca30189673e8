import { beforeEach, expect, test } from "bun:test";
import { viewOf } from "../server/fake-cluster.ts";
import { serveTests } from "./serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;

beforeEach(() => {
  cluster.leading = true;
  cluster.outcome = { error: null };
  cluster.asked.length = 0;
  cluster.members = [
    viewOf(7, 6379, { leader: true, myself: true }),
    viewOf(8, 6381),
    viewOf(9, 6382, { connected: false }),
  ];
});

function follow(): void {
  cluster.leading = false;
  cluster.members = [viewOf(8, 6381, { leader: true }), viewOf(7, 6379, { myself: true })];
}

test("ROLE of the leader lists the nodes that it reaches, that of a follower names its leader", async () => {
  expect(await ask("ROLE")).toEqual(["master", 10, [["127.0.0.1", "6381", "10"]]]);
  follow();
  expect(await ask("ROLE")).toEqual(["slave", "127.0.0.1", 6381, "connected", 10]);
  cluster.members = [viewOf(8, 6381, { leader: true, connected: false }), viewOf(7, 6379, { myself: true })];
  expect(await ask("ROLE")).toEqual(["slave", "127.0.0.1", 6381, "connect", 10]);
  cluster.members = [viewOf(7, 6379, { leader: true, myself: true })];
  expect(await ask("ROLE")).toEqual(["slave", "", 0, "connect", 10]);
});

test("REPLICAOF is fine with what is so, and else says how nodes change", async () => {
  expect(await ask("REPLICAOF", "no", "ONE")).toBe("OK");
  expect(await ask("SLAVEOF", "127.0.0.1", "6381")).toContain(
    "not allowed in cluster mode: use RAFT.CLUSTER JOIN",
  );
  follow();
  expect(await ask("SLAVEOF", "NO", "ONE")).toContain("FAILOVER on the master");
  expect(await ask("REPLICAOF", "127.0.0.1", "6381")).toBe("OK Already connected to specified master");
  expect(await ask("REPLICAOF", "127.0.0.1", "6382")).toContain(
    "not allowed in cluster mode: use RAFT.CLUSTER JOIN",
  );
});

test("FAILOVER hands leadership on, to the node that is named or to any", async () => {
  expect(await ask("FAILOVER")).toBe("OK");
  expect(await ask("FAILOVER", "TO", "127.0.0.1", "6381", "FORCE", "TIMEOUT", "100")).toBe("OK");
  expect(cluster.asked).toEqual(["transfer 0", "transfer 8"]);
  cluster.outcome = { error: "ERR transfer timed out" };
  expect(await ask("FAILOVER")).toBe("-ERR transfer timed out");
});

test.each([
  [["TO", "127.0.0.1"], "-ERR syntax error"],
  [["TO", "127.0.0.1", "x"], "-ERR value is not an integer or out of range"],
  [["TO", "127.0.0.1", "1"], "-ERR FAILOVER target HOST and PORT is not a replica."],
  [["TO", "127.0.0.1", "6382"], "-ERR FAILOVER target replica is not online."],
  [["TIMEOUT", "0"], "-ERR FAILOVER timeout must be greater than 0"],
  [["FORCE"], "-ERR FAILOVER with force option requires both a timeout and target HOST and IP."],
  [["ABORT"], "-ERR FAILOVER cannot be aborted: it ends by itself within an election timeout"],
  [["ABORT", "TIMEOUT", "1"], "-ERR syntax error"],
])("FAILOVER %j is refused", async (args, expected) => {
  expect(await ask("FAILOVER", ...args)).toBe(expected);
  expect(cluster.asked).toEqual([]);
});

test("FAILOVER needs a leader that reaches somebody", async () => {
  cluster.members = [viewOf(7, 6379, { leader: true, myself: true }), viewOf(9, 6382, { connected: false })];
  expect(await ask("FAILOVER")).toBe("-ERR FAILOVER requires connected replicas.");
  follow();
  expect(await ask("FAILOVER")).toBe("-ERR FAILOVER is not valid when server is a replica.");
});

test("MODULE says what there is instead", async () => {
  expect(await ask("MODULE", "LIST")).toEqual([
    ["name", "search", "ver", 21_000, "path", "", "args", []],
    ["name", "ReJSON", "ver", 20_800, "path", "", "args", []],
    ["name", "bf", "ver", 20_800, "path", "", "args", []],
    ["name", "timeseries", "ver", 11_200, "path", "", "args", []],
  ]);
  for (const args of [
    ["LOAD", "/x.so"],
    ["LOADEX", "/x.so"],
    ["UNLOAD", "x"],
  ])
    expect(await ask("MODULE", ...args)).toStartWith("-ERR vlot loads no modules");
});

test("LOLWUT draws the same for the same numbers, and ends as clients expect", async () => {
  const drawn = String(await ask("LOLWUT", "VERSION", "5", "40", "7"));
  expect(drawn).toEndWith("2 of 3 logs hold together. Redis ver. 7.4.0\n");
  expect(await ask("LOLWUT", "40", "7")).toBe(drawn);
  expect(await ask("LOLWUT", "40", "8")).not.toBe(drawn);
  const raft = drawn.split("\n").filter((line) => line.includes("(====)"));
  expect([raft.length, raft[0]?.includes("(====)(====)")]).toEqual([2, true]);
  for (const columns of ["-5", "0", "24", "200", "100000"]) {
    const lines = String(await ask("LOLWUT", columns)).split("\n");
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(200);
  }
  expect(await ask("LOLWUT", "VERSION", "x")).toBe("-ERR value is not an integer or out of range");
});
