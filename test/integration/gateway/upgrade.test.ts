// Gateways and nodes of 0.18 and of this version, in every combination that an upgrade passes through.

import { expect } from "bun:test";
import { executableOf } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { isReady, launchGateway } from "../../support/gateway-process.ts";
import { releasedCommits } from "../../support/history.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { gatewayFlags, newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import { untilRisen, upgrade } from "../../support/upgrade-steps.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const large = "x".repeat(100_000);

/** Logs in, and reads a counter alone and between writes: by a fast read, a small one, a large one, and one that is never logged. */
async function count(client, key) {
  expect(await client.ask("AUTH", "app", "p")).toBe("OK");
  let value = Number(await client.ask("GET", key));
  const commands = [];
  const expected = [];
  const add = (args, reply) => {
    commands.push(["INCR", key], args);
    expected.push(++value, reply(String(value)));
  };
  for (let round = 0; round < 5; round++) {
    add(["GET", key], (text) => text);
    add(["GETRANGE", key, "0", "-1"], (text) => text);
    add(["MGET", key, "large"], (text) => [text, large]);
    add(["EVAL_RO", "return redis.call('get', KEYS[1])", "1", key], (text) => text);
  }
  expect(await client.askAll(commands)).toEqual(expected);
}

long(scenarioFrom(releasedCommits.level18))(
  "gateways of 0.18 and of this version read and write through an upgrade of the guide's set-up",
  async (place) => {
    const executable = executableOf(releasedCommits.level18);
    const ports = freePorts(3);
    const token = newToken();
    const flags = [
      ...["--cluster-token", token, "--standalone", "yes", "--bootstrap-expect", "3"],
      ...["--join", ports.map((port) => `127.0.0.1:${port}`).join()],
    ];
    const top = () =>
      runVlot(place, ["top", nodes[0].address, "--count", "1"], { VLOT_CLUSTER_TOKEN: token });
    const nodes = ports.map(
      (port, at) => new VlotProcess(place, { name: `n${at}`, port, executable, flags }),
    );
    await Promise.all(nodes.map((node) => node.start()));
    for (const node of nodes) await until("its vote", async () => (await node.field("is_voting")) === "yes");
    const login = await gatewayFlags(place, nodes[0], token);
    const gateways = [launchGateway(place, nodes, login, executable), launchGateway(place, nodes, login)];
    for (const gateway of gateways) await until("the gateway", () => isReady(gateway));
    const clients = await Promise.all(gateways.map((gateway) => gateway.connect()));
    await clients[0].ask("ACL", "SETUSER", "app", "on", ">p", "~*", "+@all");
    await clients[0].ask("SET", "large", large);

    const countThroughBoth = () => Promise.all(clients.map((client, at) => count(client, `counter:${at}`)));
    await countThroughBoth();
    const before = await top();
    expect(before.output).toMatch(/3 of 3 nodes answer[^]*\nGATEWAY /);
    for (const node of nodes) {
      await Promise.all([countThroughBoth(), upgrade(node)]);
      await until("its leadership", async () => {
        // A node that lacks entries cannot win, and its campaigns would keep the others from electing a leader that sends them.
        const indexes = await Promise.all([node, ...nodes].map((each) => each.field("current_index")));
        if (Number(indexes[0]) === Math.max(...indexes.map(Number))) await node.ask("RAFT.TIMEOUT_NOW");
        return (await node.field("role")) === "leader";
      });
      await countThroughBoth();
    }
    await untilRisen(nodes);
    await countThroughBoth();

    // Only the newer gateway reports its clients.
    const [older, newer] = gateways.map(({ port }) => `127.0.0.1:${port}`);
    const { output } = await top();
    expect(output).toMatch(new RegExp(`\n${older} +- +- +1 `));
    expect(output).toMatch(new RegExp(`\n${newer} +\\d+ +0 +1 `));
    expect(output).toContain(`Without the keys and clients of ${older}:`);
  },
);
