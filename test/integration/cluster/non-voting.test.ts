// A non-voting replica and a preferred leader, as an operator sees them.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

async function vlot(node, ...args) {
  const child = Bun.spawn([node.executable, ...args], { stdout: "pipe", stderr: "pipe" });
  return (await new Response(child.stdout).text()) + (await new Response(child.stderr).text());
}

long(scenario)("a non-voting replica is shown, serves reads, and can be recovered from", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--election-timeout", "500"] });
  const [first, second] = cluster.nodes;
  const replica = await cluster.grow();
  await replica.stop();
  await replica.start(["--voting", "no", "--follower-mode", "standalone", "--join", first.address]);
  await second.ask("CONFIG", "SET", "leader-priority", "5");
  await until("the preferred node leads", async () => (await second.field("role")) === "leader");
  await until("the replica forwards a write", async () => (await replica.ask("SET", "k", "v")) === "OK");
  expect(await replica.ask("GET", "k")).toBe("v");
  const status = await vlot(first, "status", first.address);
  expect(status).toMatch(new RegExp(`${second.address} +leader \\(priority 5\\)`));
  expect(status).toMatch(new RegExp(`${replica.address} +non-voting`));
  await replica.stop();
  const findings = await vlot(first, "doctor", first.address);
  expect(findings).toContain(`The non-voting replica ${replica.address} does not answer`);
  expect(findings).not.toMatch(/4 voters|one more node fails/);
  const recovery = await vlot(first, "recover", "--dir", replica.directory, "--force-new-cluster", "--yes");
  expect(recovery).toContain("This node is a non-voting replica");
  await replica.start(["--voting", "no"]);
  await until("the recovered node serves", async () => (await replica.ask("GET", "k")) === "v");
  expect(await replica.field("role")).toBe("leader");
});
