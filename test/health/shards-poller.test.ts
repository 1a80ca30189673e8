// Clusters of several shards that are nothing but what their nodes answer: what is seen of them, and the lines that show it.

import { expect, test } from "bun:test";
import { shardLines } from "../../src/cli/status.ts";
import { headlineOf, shardSummaries } from "../../src/health/summaries.ts";
import type { ReplyValue } from "../../src/resp/reply-parser.ts";
import { ShardsPoller, type WholeView } from "../../src/health/shards-poller.ts";
import { textOf } from "../../src/web/console/page/dom.ts";
import { shardTable } from "../../src/web/console/page/shard-table.ts";
import { nowMs } from "./made-up-cluster.ts";

const steady = { wallMs: () => nowMs, monotonicMs: () => 1000 };
const clock = { ...steady, after: () => ({ cancel: () => undefined }), endOfTurn: () => undefined };
const name = (shard: string, port: number): string => shard.repeat(32) + String(port).padStart(8, "0");

interface MadeUpShard {
  /** One character. */
  readonly id: string;
  readonly slots: readonly number[];
  /** The first leads if a majority of them is there. */
  readonly ports: readonly number[];
  /** The port of its witness, which knows no other shards. */
  readonly witness?: number;
  readonly away?: readonly number[];
  readonly processes?: number;
  /** What it says of its own slots, if the others know it otherwise. */
  readonly claimed?: readonly number[];
  /** State, target and slots of moves that it began at one time. */
  readonly moves?: readonly (readonly [state: string, target: string, slots: string])[];
}

function reply(value: string | number | readonly unknown[]): ReplyValue {
  if (typeof value === "string") return { kind: "bulk", text: value };
  if (typeof value === "number") return { kind: "integer", value };
  return { kind: "array", items: value.map((item) => reply(item as string)) };
}

function answerOf(shards: readonly MadeUpShard[], port: number, args: readonly string[]): ReplyValue {
  const own = shards.find(({ ports }) => ports.includes(port))!;
  if (args[0] === "CONFIG") return reply(["processes", String(own.processes)]);
  if (args[1] === "SHARDS")
    return reply(
      (port === own.witness ? [own] : shards).map(({ id, slots: known, claimed, ports, witness }) => {
        const slots = (id === own.id && claimed) || known;
        const nodes = ports
          .filter((at) => at !== witness)
          .map((at) => ["id", name(id, at), "port", at, "ip", "10.0.0.1"]);
        return ["slots", slots, "nodes", nodes];
      }),
    );
  if (args[1] === "GETSLOTMIGRATIONS")
    return reply(
      (own.moves ?? []).map(([state, target, slots]) => [
        "operation",
        "EXPORT",
        "slot_ranges",
        slots,
        "target_node",
        name(target, 1),
        "state",
        state,
        "create_time",
        7,
      ]),
    );
  const leads = port === own.ports[0] && (own.away?.length ?? 0) * 2 < own.ports.length;
  const peers = own.ports.map(
    (at, nth) =>
      `raft_node${nth}:id=${at},addr=10.0.0.1,port=${at}${at === own.witness ? ",witness=yes" : ""}`,
  );
  const fields = [
    `raft_state:up\r\nraft_node_id:${port}\r\nraft_role:${leads ? "leader" : "follower"}\r\nraft_is_voting:yes`,
    `raft_is_witness:${port === own.witness ? "yes" : "no"}`,
    `raft_current_index:${leads ? 100 : 90}\r\nused_memory:1048576`,
  ];
  return reply(
    ["# Other", ...fields, "# raft_general", ...peers, "# Keyspace", `db0:keys=${port}`].join("\r\n"),
  );
}

function look(shards: readonly MadeUpShard[]): Promise<WholeView> {
  return watchOf(shards).poll();
}

function watchOf(shards: readonly MadeUpShard[]): ShardsPoller {
  const away = shards.flatMap((shard) => shard.away ?? []);
  return new ShardsPoller({
    start: { host: "10.0.0.1", port: shards[0]!.ports[0]! },
    ask: ({ port }, args) =>
      Promise.resolve(
        away.includes(port) ? { kind: "unreachable", reason: "ECONNREFUSED" } : answerOf(shards, port, args),
      ),
    clock,
    isEncrypted: false,
    readsSettings: shards[0]!.processes !== undefined,
  });
}

test("each shard has a line, and so have slots on their way", async () => {
  const moves = [
    ["success", "b", "0-99"],
    ["failover-paused", "b", "100-199"],
    ["snapshotting", "b", "200-300"],
  ] as const;
  const view = await look([
    { id: "b", slots: [0, 99, 9000, 16383], ports: [7001, 7011] },
    { id: "a", slots: [100, 8999], ports: [7010, 7000], moves },
  ]);
  expect(shardLines(view)).toEqual([
    "SHARD  SLOTS            KEYS  MEMORY   LEADER         OTHERS",
    "1      100-8999         7010  1.00 MB  10.0.0.1:7010  10.0.0.1:7000 (lag 10)",
    "2      0-99,9000-16383  7001  1.00 MB  10.0.0.1:7001  10.0.0.1:7011 (lag 10)",
    "201 slots are migrating from shard 1 to shard 2, 1 of 3 parts done: 100-300",
  ]);
  expect(view.cluster.findings.map(({ text }) => text)).toEqual([
    "Slots 100-8999: There are two voters: if either fails, reads and writes stop.",
    "Slots 0-99,9000-16383: There are two voters: if either fails, reads and writes stop.",
  ]);
});

test("a shard without a majority is told from the others, and so are slots that nobody owns", async () => {
  const view = await look([
    { id: "a", slots: [0, 8000], ports: [1, 2, 3] },
    { id: "b", slots: [8002, 16383], ports: [4, 5, 6], away: [4, 5] },
  ]);
  expect(shardLines(view)[2]).toBe(
    "2      8002-16383  -     -        NO MAJORITY (1 of 3)  10.0.0.1:4 (ECONNREFUSED), 10.0.0.1:5 (ECONNREFUSED), 10.0.0.1:6",
  );
  expect(view.cluster.findings.map(({ severity, text }) => `${severity}: ${text}`)).toEqual([
    "down: No shard owns the slots 8001: commands with their keys fail.",
    "down: Slots 8002-16383: There is no majority: 1 of 3 nodes answer, and 2 are needed. Reads and writes fail.",
  ]);
  expect(view.cluster.findings[1]?.advice).toEndWith("--rejoin 10.0.0.1:1");
  expect(view.cluster.findings[1]?.advice).not.toContain("vlot recover");
});

test("a machine that is the last of all its shards is to be recovered", async () => {
  const { cluster } = await look([
    { id: "a", slots: [0, 8000], ports: [1, 3, 5], away: [3, 5], processes: 2 },
    { id: "b", slots: [8001, 16383], ports: [2, 4, 6], away: [4, 6], processes: 2 },
  ]);
  const commands = cluster.findings.flatMap(({ advice }) => advice.match(/vlot recover|--rejoin/g) ?? []);
  expect(commands).toEqual(["vlot recover", "vlot recover"]);
});

test("the console has a row for each shard, and says that others can be written to", async () => {
  const { cluster, shards } = await look([
    { id: "a", slots: [0, 8000], ports: [1, 2, 3] },
    { id: "b", slots: [8001, 16383], ports: [4, 5, 6], away: [4, 5] },
  ]);
  const table = textOf(
    shardTable({ shards: shardSummaries(shards), shardNumber: 1, ownShardNumber: 1 }, () => undefined),
  );
  expect(table).toContain("0-8000 (this node's) 10.0.0.1:1 3 of 3 1 1.0 MB");
  expect(table).toContain("8001-16383 no majority 1 of 3");
  const { text, detail } = headlineOf(cluster.nodes, cluster.findings, shards.length);
  expect([text, detail]).toEqual(["Some writes fail", "1 of 2 shards have a leader, 4 of 6 nodes answer."]);
});

test("one shard is looked at as a cluster", async () => {
  const view = await look([{ id: "a", slots: [0, 16383], ports: [1, 2, 3] }]);
  expect(view.shards.map(({ slots }) => slots)).toEqual(["0-16383"]);
  expect(view.cluster.nodes.map(({ role }) => role)).toEqual(["leader", "follower", "follower"]);
});

test("two shards that claim one slot are found at the second look, and a shard without slots at once", async () => {
  const watch = watchOf([
    { id: "a", slots: [0, 8000], ports: [1] },
    { id: "b", slots: [8001, 16383], claimed: [0, 16383], ports: [2] },
    { id: "c", slots: [], ports: [3] },
  ]);
  const texts = async () => (await watch.poll()).cluster.findings.map(({ text }) => text);
  const idle = "The shard of 10.0.0.1:3 owns no slots, so it holds no data.";
  expect(await texts()).toEqual([idle]);
  expect(await texts()).toEqual([
    "The shards of 10.0.0.1:1 and 10.0.0.1:2 both claim the slots 0-8000: a key can have two values.",
    idle,
  ]);
});

test("a witness is found although CLUSTER SHARDS leaves it out and the shard's first node is down", async () => {
  const { shards } = await look([
    { id: "a", slots: [0, 8191], ports: [1] },
    { id: "b", slots: [8192, 16_383], ports: [4, 5, 6], witness: 6, away: [4] },
  ]);
  expect(shards[1]!.nodes.map(({ role }) => role)).toEqual(["unreachable", "follower", "witness"]);
});

test("all shards are found from a witness", async () => {
  const { shards } = await look([
    { id: "a", slots: [0, 8191], ports: [1, 2, 3], witness: 1 },
    { id: "b", slots: [8192, 16_383], ports: [4] },
  ]);
  expect(shards.map(({ nodes }) => nodes.length)).toEqual([3, 1]);
});
