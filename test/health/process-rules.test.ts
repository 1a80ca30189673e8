// What doctor says of machines with `processes 2`, whose nodes may announce different hosts.

import { expect, test } from "bun:test";
import type { Address } from "../../src/config/option.ts";
import { ShardsPoller } from "../../src/health/shards-poller.ts";
import type { ReplyValue } from "../../src/resp/reply-parser.ts";
import { nowMs } from "./made-up-cluster.ts";

interface HostedNode extends Address {
  /** The hosts at which it answers. */
  readonly reachedAt: readonly string[];
  readonly isRemoved?: boolean;
}

const steady = { wallMs: () => nowMs, monotonicMs: () => 1000 };
const clock = { ...steady, after: () => ({ cancel: () => undefined }), endOfTurn: () => undefined };

function reply(value: unknown): ReplyValue {
  if (Array.isArray(value)) return { kind: "array", items: value.map(reply) };
  return typeof value === "number" ? { kind: "integer", value } : { kind: "bulk", text: String(value) };
}

const shardAt = (port: number): string => String(port).repeat(32);

/** The nodes on port 1 form one shard, and those on port 2 the other. */
function answerOf(
  nodes: readonly HostedNode[],
  node: HostedNode,
  [command, word]: readonly string[],
): unknown {
  const membersAt = (port: number): HostedNode[] =>
    nodes.filter((each) => each.port === port && !each.isRemoved);
  if (command === "CONFIG") return ["processes", "2", "dir", `/data/shard-${node.port}`];
  if (word === "SHARDS")
    return [1, 2].map((port) => [
      "slots",
      [8192 * (port - 1), 8192 * port - 1],
      "nodes",
      membersAt(port).map(({ host }) => ["id", `${shardAt(port)}00000000`, "port", port, "ip", host]),
    ]);
  if (command !== "INFO") return [];
  const peers = membersAt(node.port).flatMap((peer, at) =>
    peer === node ? [] : `raft_node${at}:id=${nodes.indexOf(peer) + 1},addr=${peer.host},port=${peer.port}`,
  );
  const fields = [`raft_dbid:${shardAt(node.port)}`, `raft_node_id:${nodes.indexOf(node) + 1}`];
  return ["# raft_general", "raft_state:up", ...fields, ...peers].join("\r\n");
}

/** The addresses of which doctor says that they are no members. */
async function absentAmong(...nodes: readonly HostedNode[]): Promise<string[]> {
  const poller = new ShardsPoller({
    start: nodes[0]!,
    ask: ({ host, port }, args) => {
      const node = nodes.find((each) => each.port === port && each.reachedAt.includes(host));
      return Promise.resolve(
        node === undefined
          ? { kind: "unreachable", reason: "ECONNREFUSED" }
          : reply(answerOf(nodes, node, args)),
      );
    },
    clock,
    isEncrypted: false,
    readsSettings: true,
  });
  const { findings } = (await poller.poll()).cluster;
  return findings.flatMap(({ text }) => /^(\S+) is not a member/.exec(text)?.[1] ?? []);
}

const named = { host: "m1", port: 1, reachedAt: ["m1", "10.0.0.1"] };
const numbered = { ...named, host: "10.0.0.1", port: 2 };
const [first, second] = [1, 2].map((port) => ({ host: "m2", port, reachedAt: ["m2"] })) as [
  HostedNode,
  HostedNode,
];

test("a member that announces another host than its sibling is not absent, even while it is down", async () => {
  expect(await absentAmong(named, numbered, first, second)).toEqual([]);
  expect(await absentAmong(named, { ...numbered, reachedAt: [] }, first, second)).toEqual([]);
});

test("a removed node is absent, whether it runs or not, and also while another machine's node is down", async () => {
  const removed = { ...numbered, isRemoved: true };
  expect(await absentAmong(named, removed, first, second)).toEqual(["m1:2"]);
  expect(await absentAmong(named, { ...removed, reachedAt: [] }, first, second)).toEqual(["m1:2"]);
  const third = [1, 2].map((port) => ({ host: "m3", port, reachedAt: ["m3"] }));
  expect(await absentAmong(named, removed, ...third, first, { ...second, reachedAt: [] })).toEqual(["m1:2"]);
});
