// The gateways of a cluster, from what its nodes list: how they are merged, judged and shown.

import { expect, test } from "bun:test";
import { gatewayTable, nodeStatuses } from "../../src/cli/status.ts";
import {
  gatewayFindings,
  gatewayLines,
  gatewayUserFindings,
  gatewayViews,
} from "../../src/health/gateway-view.ts";
import type { NodeView } from "../../src/health/node-view.ts";
import { textOf } from "../../src/web/console/page/dom.ts";
import { gatewaysView } from "../../src/web/console/page/lists.ts";
import { type MadeUpNode, seen, well } from "./made-up-cluster.ts";

function link(id: string, { via = 0, seconds = 93 } = {}): string {
  return `id=${id},addr=10.0.0.7:6379,version=0.17.0,user=gateway,clients=12,via=${via},connected_seconds=${seconds}`;
}

const linked = (...gateways: string[]): MadeUpNode => ({ gateways });

async function nodesOf(...nodes: MadeUpNode[]): Promise<readonly NodeView[]> {
  return (await seen(nodes)).nodes;
}

async function warningsOf(...nodes: MadeUpNode[]): Promise<string[]> {
  return gatewayFindings(await nodesOf(...nodes)).map(({ severity, text }) => `${severity}: ${text}`);
}

test("gatewayViews() merges links by id, also when gateways have the same address", async () => {
  const nodes = await nodesOf(linked(link("b"), link("a", { seconds: 7 })), linked(link("a")), linked());
  const views = gatewayViews(nodes);
  expect(views).toMatchObject([
    { id: "a", clients: 12, connectedSeconds: 93, nodes: ["10.0.0.1:1", "10.0.0.1:2"], missingLeaders: [] },
    { id: "b", address: "10.0.0.7:6379", version: "0.17.0", user: "gateway", nodes: ["10.0.0.1:1"] },
  ]);
  expect(gatewayLines(views)).toEqual([
    "Gateways: 2 connected, with 24 clients: 10.0.0.7:6379 (a), 10.0.0.7:6379 (b).",
  ]);
  expect(gatewayFindings(nodes)).toEqual([]);
});

test("a relayed and a missing link to the leader are risks", async () => {
  const follower = linked(link("a"), link("b"), link("c"));
  expect(await warningsOf(linked(link("a", { via: 2 })), follower, follower)).toEqual([
    expect.stringContaining(
      "risk: The gateways 10.0.0.7:6379 (b), 10.0.0.7:6379 (c) have no link to the leader 10.0.0.1:1.",
    ),
    expect.stringContaining(
      "risk: The gateway 10.0.0.7:6379 (a) has no direct link to the leader 10.0.0.1:1.",
    ),
  ]);
});

test("there is no warning while a link may still be opening, or for a leader that does not list gateways", async () => {
  const follower = linked(link("a"));
  expect(await warningsOf(linked(), linked(link("a", { seconds: 1 })), linked())).toEqual([]);
  expect(await warningsOf({ gateways: [], info: { uptime_in_seconds: 1 } }, follower, follower)).toEqual([]);
  expect(await warningsOf(linked(link("a", { via: 2 }), link("a")), follower, follower)).toEqual([]);
  expect(await warningsOf(well, follower, follower)).toEqual([]);
});

const hintsOf = async (required, ...gateways) =>
  gatewayUserFindings(await nodesOf({ gateways, info: { password_required: required } })).map(
    ({ severity, text }) => `${severity}: ${text}`,
  );

test("a gateway that logs in as default gets a hint if the cluster has passwords", async () => {
  const asDefault = link("b").replace("user=gateway", "user=default");
  expect(await hintsOf("yes", link("a"), asDefault)).toEqual([
    expect.stringContaining("hint: The gateway 10.0.0.7:6379 (b) logs in as the user default"),
  ]);
  expect([await hintsOf("yes", link("a")), await hintsOf("no", asDefault)]).toEqual([[], []]);
});

test("a gateway needs a link to the leader of every shard", async () => {
  const [first] = await nodesOf(linked(link("a")));
  const nodes = [first!, { ...first!, address: "10.0.0.2:1", gateways: [] }];
  expect(gatewayViews(nodes)).toMatchObject([{ missingLeaders: ["10.0.0.2:1"], relayedLeaders: [] }]);
  expect(gatewayFindings(nodes)).toHaveLength(1);
});

function tableFor(more: Record<string, string>): readonly string[] {
  const fields = new Map(Object.entries({ raft_state: "up", raft_role: "leader", ...more }));
  return gatewayTable(
    gatewayViews(nodeStatuses([{ address: { host: "m1", port: 1 }, problem: null, fields }])),
  );
}

test("vlot status has a row for each gateway, and no table without any", () => {
  expect(tableFor({})).toEqual([]);
  expect(tableFor({ connected_gateways: "1", gateway0: link("3fa1b2c4", { via: 2 }) })).toEqual([
    "",
    "GATEWAY   ADDRESS        VERSION  USER     CLIENTS  LINKS  CONNECTED",
    "3fa1b2c4  10.0.0.7:6379  0.17.0   gateway  12       1      2 minutes  relayed to the leader m1:1",
  ]);
});

test("the console lists a gateway with a problem first, and says how many it leaves out", () => {
  const gateways = Array.from({ length: 30 }, (_, at) => ({
    ...{ id: `g${at}`, address: `app${at}:6379`, version: "0.17.0", clients: 1, connectedSeconds: 60 },
    load: null,
    problem: at === 29 ? "no link to the leader m1:1" : "",
  }));
  expect(gatewaysView({ gateways: [] })).toBeNull();
  expect(textOf(gatewaysView({ gateways })!)).toStartWith(
    "Gateways 20 of 30 are shown; vlot status lists all. 1 client app29:6379: no link to the leader m1:1 id g29",
  );
});
