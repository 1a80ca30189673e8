// metrics-port on the built executable: what Prometheus and load balancers see of a cluster whose leader is killed.

import { expect } from "bun:test";
import dashboard from "../../../docs/deploy/vlot-dashboard.json";
import alerts from "../../../docs/deploy/vlot-alerts.yml" with { type: "text" };
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { promtool, promtoolPath } from "../../support/promtool.ts";
import { type RunResult, runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

scenario("metrics and health say who leads, before and after the leader is killed", async (place) => {
  const ports = new Map<string, number>();
  const envOf = (name: string): Record<string, string> => {
    if (!ports.has(name)) ports.set(name, freePorts(1)[0]!);
    return { VLOT_METRICS_PORT: String(ports.get(name)), VLOT_ARCHIVE_URL: `file://${place.folder}/archive` };
  };
  const cluster = await Cluster.form(place, 3, { envOf });
  const page = (node: VlotProcess, path: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${ports.get(node.name)}${path}`);
  const leader = await cluster.leader();
  const [follower, other] = cluster.others(leader) as [VlotProcess, VlotProcess];
  expect(await leader.ask("SET", "key", "value")).toBe("OK");
  // The metric of errors appears with the first one.
  await leader.ask("INCR", "key");

  for (const node of cluster.nodes) {
    expect((await page(node, "/livez")).status).toBe(200);
    expect((await page(node, "/readyz")).status).toBe(200);
    expect((await page(node, "/leader")).status).toBe(node === leader ? 200 : 503);
  }
  const text = await (await page(leader, "/metrics")).text();
  if (promtoolPath !== null) promtool(["check", "metrics"], {}, text);
  expect(text).toContain('redis_db_keys{db="db0"} 1\n');
  expect(text).toContain("\nvlot_raft_nodes 3\n");
  expect(text).toMatch(/^vlot_raft_sync_seconds_bucket\{le="\+Inf"\} [1-9]/m);
  const theirs = await (await page(follower, "/metrics")).text();
  const queries = [alerts, ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))];
  const asked = new Set(queries.join("\n").match(/\b(?:vlot|redis)_\w+/g));
  // Only who has a certificate knows when it expires.
  asked.delete("vlot_certificate_expires_in_seconds");
  // Only a node with a tier has it.
  asked.delete("vlot_tier_corrupt_keys");
  // Only a cluster of several shards has it; ../cross-shard/transactions.test.ts reads it there.
  asked.delete("vlot_cross_shard_oldest_seconds");
  // These need a gateway; gateway-clients.test.ts reads them.
  for (const name of asked)
    if (/^vlot_gateways_(each|errors|commands_duration)/.test(name)) asked.delete(name);
  for (const name of asked) expect(text + theirs).toContain(`\n${name}`);

  const doctor = (at: VlotProcess): Promise<RunResult> => runVlot(place, ["doctor", at.address]);
  const archiveLine = /^Archive: up to date; oldest restorable time 20[\d-]+T[\d:]+Z\.$/m;
  await until("the write is archived", async () =>
    /archive_state:archiving.*archive_lag_entries:0/s.test(String(await leader.ask("INFO"))),
  );
  const [healthy, status] = await Promise.all([doctor(follower), runVlot(place, ["status", other.address])]);
  expect(healthy.output).toStartWith(`3 of 3 nodes answer, ${leader.address} is the leader.`);
  expect(healthy.output).toMatch(archiveLine);
  expect(status.output).toMatch(archiveLine);
  const top = await runVlot(place, ["top", follower.address, "--count", "1"]);
  expect(top.output).toMatch(new RegExp(`\n${leader.address}\\s+leader`));

  await leader.kill();
  const isNext = async (node: VlotProcess): Promise<boolean> => (await page(node, "/leader")).status === 200;
  const next = await until("another leader", async () =>
    (await isNext(follower)) ? follower : (await isNext(other)) ? other : null,
  );
  const last = next === follower ? other : follower;
  await last.kill();
  await until("it says that it cannot serve", async () => (await page(next, "/readyz")).status === 503);
  expect(await (await page(next, "/readyz")).text()).toContain("CLUSTERDOWN");
  expect((await page(next, "/livez")).status).toBe(200);
  const report = await doctor(next);
  expect(report.status).toBe(1);
  expect(report.output).toContain("DOWN  There is no majority: 1 of 3 nodes answer, and 2 are needed.");
  expect(report.output).toContain(leader.address);
});
