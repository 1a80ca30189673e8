// A cluster of 0.17 with passwords is upgraded and gets a token, and then another, by the steps of docs/reference/security.md.

import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ExactCounters } from "../../support/exact-counters.ts";
import { executableOf } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { isReady, launchGateway, startGateway } from "../../support/gateway-process.ts";
import { releasedCommits } from "../../support/history.ts";
import { longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { gatewayFlags, newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import { untilRisen, upgrade } from "../../support/upgrade-steps.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const password = "client-password";
const gatewayLogin = ["--gateway-user", "gw", "--gateway-password", "pw"];

function write(place, name, text) {
  const path = join(place.folder, name);
  writeFileSync(path, `${text}\n`, { mode: 0o600 });
  return path;
}

/** Three nodes of 0.17 with both passwords in the file vlot.conf, and a user for gateways. */
async function releasedNodes(place) {
  const executable = executableOf(releasedCommits.level17);
  const configFile = write(place, "vlot.conf", "cluster-password other");
  const ports = freePorts(3);
  const peers = ports.map((port) => `127.0.0.1:${port}`).join();
  const flags = [
    "--standalone",
    "yes",
    "--requirepass",
    password,
    "--bootstrap-expect",
    "3",
    "--join",
    peers,
  ];
  const nodes = ports.map(
    (port, at) => new VlotProcess(place, { name: `n${at}`, port, executable, configFile, flags, password }),
  );
  await Promise.all(nodes.map((node) => node.start()));
  for (const node of nodes) await until("its vote", async () => (await node.field("is_voting")) === "yes");
  expect(await nodes[0].ask("ACL", "SETUSER", "gw", "on", ">pw", "+raft.gateway")).toBe("OK");
  return nodes;
}

function countersOn(place, gateway) {
  return new ExactCounters(place, { connect: () => gateway.connect({ password }) });
}

async function restartWith(place, [node], options) {
  write(place, "vlot.conf", options);
  const flags = options.includes("cluster-password")
    ? ["--password", password]
    : ["--token-file", "cluster-token"];
  const { status, errors } = await runVlot(place, ["restart", node.address, "--timeout", "1h", ...flags]);
  expect([status, errors]).toEqual([0, ""]);
}

/** The nodes read the file one after the other. */
async function reloadTokens(place, nodes, counters, tokens) {
  write(place, "cluster-token", tokens.join());
  for (const node of nodes) {
    process.kill(node.pid, "SIGHUP");
    const ids = async () => (await node.ask("CONFIG", "GET", "cluster-token"))[1].split(",");
    await until("the new tokens", async () => (await ids()).length === tokens.length);
    await counters.more();
  }
}

const fromRelease = longest(scenarioFrom(releasedCommits.level17));

fromRelease("a gateway of 0.17 serves through the upgrade and the first step to a token", async (place) => {
  const nodes = await releasedNodes(place);
  const gateway = launchGateway(place, nodes, gatewayLogin, executableOf(releasedCommits.level17));
  await until("the gateway", () => isReady(gateway));
  const counters = countersOn(place, gateway);
  for (const node of nodes) {
    await counters.more();
    await upgrade(node);
  }
  await restartWith(place, nodes, `cluster-password other\ncluster-token ${newToken()}`);
  await counters.verify();
});

fromRelease(
  "a cluster of 0.17 moves to a token and to another, without an error for clients",
  async (place) => {
    const [first, second] = [newToken(), newToken()];
    const nodes = await releasedNodes(place);
    const gateway = await startGateway(place, nodes, gatewayLogin);
    const counters = countersOn(place, gateway);
    for (const node of nodes) {
      await counters.more();
      await upgrade(node);
    }
    await untilRisen(nodes);

    const valueFor = async (token) => (await gatewayFlags(place, nodes[0], token))[1];
    const follow = async (token) => {
      const client = await gateway.connect({ password });
      expect(await client.ask("CONFIG", "SET", "gateway-token", await valueFor(token))).toBe("OK");
      await counters.more();
    };
    const tokenOption = `cluster-token-file ${write(place, "cluster-token", first)}`;
    await restartWith(place, nodes, `cluster-password other\n${tokenOption}`);
    await follow(first);
    await restartWith(place, nodes, tokenOption);
    for (const node of nodes)
      expect(await node.ask("INFO", "server")).toContain("cluster_token_required:yes");

    // One gateway with a file follows in time, and one is forgotten until the old token has been removed.
    const withFile = async (name) =>
      startGateway(place, nodes, ["--gateway-token-file", write(place, name, await valueFor(first))]);
    const followByFile = async (name, { child }) => {
      write(place, name, await valueFor(second));
      child.kill("SIGHUP");
    };
    const [timely, late] = [await withFile("timely"), await withFile("late")];
    const timelyClient = await timely.connect({ password });
    await reloadTokens(place, nodes, counters, [second, first]);
    await follow(second);
    await followByFile("timely", timely);
    await counters.more();
    await reloadTokens(place, nodes, counters, [second]);
    expect(await timelyClient.ask("SET", "key", "1")).toBe("OK");
    await until("the reason", () => late.log().includes("has another cluster-token"));
    expect(await isReady(late)).toBeFalse();
    await followByFile("late", late);
    await until("the late gateway", () => isReady(late));
    expect(await (await late.connect({ password })).ask("GET", "key")).toBe("1");
    await counters.verify();
  },
);
