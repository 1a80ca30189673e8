// A gateway with a directory, whose `join` no longer leads to its cluster.

import { expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { launchGateway, startGateway } from "../../support/gateway-process.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

async function readOnce(gateway) {
  const value = await (await until("the port", () => gateway.connect())).ask("GET", "key");
  gateway.child.kill("SIGKILL");
  await gateway.child.exited;
  return value;
}

long(scenario)("a gateway starts at the members that it remembers, unless join decides", async (place) => {
  const cluster = await Cluster.form(place, 1);
  const [first] = cluster.nodes;
  const flags = ["--dir", join(place.folder, "gateway/state"), "--leader-wait-timeout", "500"];
  const file = join(flags[1], "gateway-members");
  const startOtherCluster = async (name, { port }) => {
    const node = new VlotProcess(place, { name, port, flags: ["--init"] });
    await node.start();
    await until("a write", async () => (await node.ask("SET", "key", name)) === "OK");
  };
  await first.ask("SET", "key", "own");
  const running = await startGateway(place, [first], flags);
  const second = await cluster.grow();
  await second.ask("RAFT.CLUSTER", "JOIN", first.address);
  await cluster.settled();
  await until("the new member in the file", () => readFileSync(file, "utf8").includes(second.address));
  expect(await readOnce(running)).toBe("own");
  expect(await first.ask("RAFT.NODE", "REMOVE", await first.field("node_id"))).toBe("OK");
  await first.exited;

  expect(await readOnce(await startGateway(place, [first], flags))).toBe("own");
  const changed = { address: `127.0.0.1:${freePorts(1)[0]}` };
  expect(await readOnce(launchGateway(place, [changed], flags))).toStartWith("-LOADING");
  await second.kill();
  await startOtherCluster("foreign", second);
  expect(await readOnce(launchGateway(place, [first], flags))).toStartWith("-LOADING");
  await startOtherCluster("restored", first);
  expect(await readOnce(await startGateway(place, [first], flags))).toBe("restored");

  writeFileSync(file, "corrupt");
  expect(await readOnce(await startGateway(place, [first], flags))).toBe("restored");
  const unwritable = await startGateway(place, [first], ["--dir", join(file, "below-a-file")]);
  await until("the log line", () => unwritable.log().includes("Could not remember the members"));
  expect(await readOnce(unwritable)).toBe("restored");
});
