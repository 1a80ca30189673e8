// Queries by label on a machine that has nothing but time series, where finding their keys alone takes most of the margin.

import { expect } from "bun:test";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { FilledCluster } from "./filled-cluster.ts";
import { RestorableCluster } from "./restorable-cluster.ts";

const script = ["EVAL", "redis.call('DEL', 'none') return #redis.call(unpack(ARGV))", "0"];
const queries = ["TS.MRANGE - + FILTER a=b", "TS.QUERYINDEX a=(b,c)", "TS.MGET FILTER a=b"];

if (canLimitMemory())
  longest(scenario)("a node that is full of time series survives queries of all", async (place) => {
    const options = {
      kind: "tsdb-type",
      isLarge: false,
      megabytes: 256,
      occupiedMegabytes: 0,
      machineCount: 1,
    };
    const cluster = await RestorableCluster.start(place, { ...options, flags: ["--maxmemory", "1gb"] });
    const filled = new FilledCluster(cluster, options);
    for (const args of queries.map((query) => query.split(" ")))
      for (const call of [[...script, ...args], args]) {
        // The collection after a query may leave room for more.
        await filled.fill(1);
        const [reply] = await filled.send([call]);
        expect(reply.kind === "error" ? reply.text : "answered").toMatch(/^(OOM|answered)/);
      }
    expect(cluster.lost).toEqual([]);
  });
