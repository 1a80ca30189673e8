// Writes to all the data of full nodes while these write a snapshot, for which they would have to keep the old values.

import { expect } from "bun:test";
import { range } from "../../commands/growth/stored.ts";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { FilledCluster } from "./filled-cluster.ts";
import { RestorableCluster } from "./restorable-cluster.ts";

const overwrite =
  "for at = ARGV[1], ARGV[1] + 499 do redis.call('SETRANGE', 'key', at * 4000, 'y') end return 1";
const writes = {
  // The members that stay move to new pages once half are gone.
  set: (size) => [["SPOP", "key", `${Math.floor(0.6 * size)}`]],
  // One script would be refused, because its savepoint keeps the old pages too.
  string: (size) =>
    range(Math.floor((size * 0.03) / 500), (at) => [
      "EVAL",
      `redis.call('DEL', 'none') ${overwrite}`,
      "0",
      `${500 * at}`,
    ]),
};

for (const kind of canLimitMemory() ? Object.keys(writes) : [])
  longest(scenario)(`a full node gives up its snapshot for a write to all of a ${kind}`, async (place) => {
    const options = { kind, isLarge: true, megabytes: 512, occupiedMegabytes: 290, machineCount: 1 };
    const cluster = await RestorableCluster.start(place, { ...options, flags: ["--log-max-file-size", "0"] });
    const filled = new FilledCluster(cluster, options);
    const [node] = cluster.site.nodes;
    await filled.fill(1);
    await filled.save();
    await filled.restore();
    const replies = await filled.send([["DEL", "other"], ["BGSAVE"], ...writes[kind](filled.size)]);
    expect(cluster.lost).toEqual([]);
    expect(replies.filter((reply) => reply.kind === "error")).toEqual([]);
    await until("the warning", () => node.log.includes("there is no memory for the old values"));
    expect(await node.ask("SAVE")).toBe("OK");
    const digest = await node.ask("DEBUG", "DIGEST");
    await node.kill();
    await node.start();
    await node.untilLoaded();
    expect(await node.ask("DEBUG", "DIGEST")).toBe(digest);
  });
