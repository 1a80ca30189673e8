// Three nodes without maxmemory, each in a cgroup with a memory limit. It needs a system on which this process may create cgroups.

import { expect } from "bun:test";
import { errors } from "../../../src/resp/errors.ts";
import { Cluster } from "../../support/cluster.ts";
import { longest, sized } from "../../support/long-tests.ts";
import { canLimitMemory, limitMemory } from "../../support/memory-cgroup.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

/** In 512 MB, 0.17 is killed after 43,900 values. `behindCount` values take more than half of the memory. */
const { megabytes, countMin, behindCount } = sized({
  quick: { megabytes: 256, countMin: 12_000, behindCount: 9000 },
  long: { megabytes: 512, countMin: 0.8 * 43_900, behindCount: 24_000 },
});
const outOfMemory = `-${errors.outOfMemory}`;
const value = "x".repeat(10_000);

/** Sets the keys from `from` on until one is refused, or up to `to`. Returns the first key that is not set. */
async function fill(client, from, to = Infinity) {
  for (let at = from; ; at += 100) {
    if (at >= to) return at;
    const replies = await client.askAll(Array.from({ length: 100 }, (_, i) => ["SET", `k${at + i}`, value]));
    const refusedAt = replies.findIndex((reply) => reply !== "OK");
    if (refusedAt < 0) continue;
    expect(replies[refusedAt]).toBe(outOfMemory);
    return at + refusedAt;
  }
}

if (canLimitMemory())
  longest(scenario)(
    "writes get OOM before a node runs out of memory, and work again after deletions",
    async (place) => {
      const flags = ["--standalone", "yes", "--election-timeout", "4000"];
      const cluster = await Cluster.start(place, 3, { flags });
      const [first, second, third] = cluster.nodes;
      for (const node of cluster.nodes) {
        await node.kill();
        limitMemory(place, node, megabytes * 1024 * 1024);
      }
      await first.start(["--init"]);
      for (const node of [second, third]) await node.start(["--join", first.address]);
      await cluster.settled();
      const client = await second.connect(60_000);

      // The third node needs a snapshot later, which does not fit beside what it has by then.
      await fill(client, 0, behindCount);
      await cluster.caughtUp();
      await third.kill();
      const count = await fill(client, behindCount);
      expect(count).toBeGreaterThan(countMin);
      for (const node of [first, second]) await node.ask("RAFT.DEBUG", "COMPACT");
      await third.start();
      await until(
        "the third node has the data",
        async () => (await third.field("snapshots_received")) === "1",
      );
      expect(third.log).toContain("does not fit in memory beside this node's data");

      const end = await fill(client, count);
      expect(await client.ask("GET", "k1")).toBe(value);
      expect((await runVlot(place, ["doctor", first.address])).output).toContain(
        "is nearly full: its machine or cgroup",
      );
      const deleted = Array.from({ length: 4000 }, (_, at) => `k${2 * at}`);
      expect(await client.ask("DEL", ...deleted)).toBe(deleted.length);
      await until("writes work again", async () => (await client.ask("SET", "again", value)) === "OK");
      expect(await fill(client, end + 100)).toBeGreaterThan(end + 1000);
      await cluster.settled();
      expect(cluster.nodes.map((node) => node.ending)).toEqual([null, null, null]);
    },
  );
