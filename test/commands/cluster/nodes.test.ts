import { beforeEach, expect, test } from "bun:test";
import { viewOf } from "../../server/fake-cluster.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const name = (id: number): string => `${cluster.clusterId}0000000${id}`;

beforeEach(() => {
  cluster.members = [
    viewOf(8, 6380, { leader: true }),
    viewOf(7, 6379, { myself: true }),
    viewOf(9, 6381, { connected: false }),
  ];
});

test.each(["REPLICAS", "slaves"])("CLUSTER %s lists the lines of the master's replicas", async (word) => {
  const lines = String(await ask("CLUSTER", "NODES")).split("\n");
  expect(await ask("CLUSTER", word, name(8))).toEqual(lines.slice(1, 3));
  expect(await ask("CLUSTER", word, name(9))).toBe("-ERR The specified node is not a master");
  expect(await ask("CLUSTER", word, "foo")).toBe("-ERR Unknown node foo");
});

test("CLUSTER COUNT-FAILURE-REPORTS counts this node's own", async () => {
  for (const [id, count] of [
    [7, 0],
    [8, 0],
    [9, 1],
  ] as const)
    expect(await ask("CLUSTER", "COUNT-FAILURE-REPORTS", name(id))).toBe(count);
  expect(await ask("CLUSTER", "COUNT-FAILURE-REPORTS", "foo")).toBe("-ERR Unknown node foo");
});

test("CLUSTER LINKS lists the nodes that are reached", async () => {
  await ask("HELLO", "3");
  const askedMs = Date.now();
  const links = (await ask("CLUSTER", "LINKS")) as Record<string, unknown>[];
  expect(links).toEqual([
    {
      direction: "to",
      node: name(8),
      "create-time": expect.any(Number),
      events: "r",
      "send-buffer-allocated": 0,
      "send-buffer-used": 0,
    },
  ]);
  // The link is half a second old.
  expect(Number(links[0]?.["create-time"]) + 500).toBeWithin(askedMs - 5, Date.now() + 5);
  cluster.members = [viewOf(7, 6379, { myself: true, leader: true })];
  expect(await ask("CLUSTER", "LINKS")).toEqual([]);
});
