// A node that computes for longer than an election timeout is busy, not gone: it keeps its office and its links. The others can tell
// only by the heartbeats of its second thread.

import { expect } from "bun:test";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

/** Computes for 0.4 s at the least. */
const longScript = "for i = 1, 1e8 do end return 'done'";

const flags = ["--election-timeout", "250", "--request-timeout", "50", "--response-timeout", "100"];

/** None of the nodes may notice that they are busy. */
async function work(place: Place, cluster: Cluster, scriptCount: number): Promise<void> {
  const leader = await cluster.leader();
  const term = await leader.field("current_term");
  const client = await place.connect(leader.port);
  await client.call("SET", "k", "v");
  for (let count = 0; count < scriptCount; count++) {
    expect(await client.ask("EVAL", longScript, "0")).toBe("done");
  }
  expect(await cluster.settled()).toBe(leader);
  for (const node of cluster.nodes) {
    expect(await node.field("current_term")).toBe(term);
    expect(node.log).not.toContain("lost: nothing heard");
  }
}

scenario("work longer than an election timeout costs neither the leader nor a link", async (place) => {
  await work(place, await Cluster.form(place, 3, { flags }), 2);
});

scenario("nor does it where links are encrypted", async (place) => {
  const encrypted = [...new TestAuthority(place).flags(), "--tls-cluster", "yes", "--loglevel", "verbose"];
  const cluster = await Cluster.form(place, 3, { flags: [...flags, ...encrypted] });
  const accepted = /Link from node \d+ \(.*, heartbeats\) accepted/g;
  await until("links of the second threads", () =>
    cluster.nodes.every(({ log }) => (log.match(accepted) ?? []).length >= 2),
  );
  await work(place, cluster, 1);
});
