// Importing time series from a real Redis. It needs REDISTIMESERIES_MODULE, as test/differential/time-series.test.ts does.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { startRedis } from "../../support/live-import.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const library = process.env["REDISTIMESERIES_MODULE"];
const callsOf = (...lines) => lines.map((line) => line.split(" "));
const creations = callsOf(
  "TS.CREATE s LABELS a b",
  "TS.CREATE d LABELS a b",
  "TS.CREATERULE s d AGGREGATION avg 70",
);
const samples = (from) =>
  Array.from({ length: 2000 }, (_, at) => ["TS.ADD", "s", `${3 * (from + at)}`, `${at / 7}`]);
const reads = callsOf("TS.MRANGE - + LATEST WITHLABELS FILTER a=b");
const askAll = async (node, calls) => (await node.connect()).askAll(calls);

if (library !== undefined)
  scenario(
    "time series are imported from a file and live, and what cannot be copied is reported",
    async (place) => {
      const port = await startRedis(place, ["--dir", place.folder, "--loadmodule", library], "redis-8.8");
      const redis = await place.connect(port);
      await redis.askAll([...creations, ...samples(0), ["SAVE"]]);
      const imported = await foundedNode(place, "imported", ["import", "dump.rdb"]);
      expect(await askAll(imported, reads)).toEqual(await redis.askAll(reads));

      // The two keys are in different thirds of the slots.
      const split = await runVlot(place, ["import", "dump.rdb", "--dir", "split", "--shard", "3/3"]);
      expect(split.output).toContain("different shards, such as 'd' and 's'");

      const [node] = (await Cluster.form(place, 1)).nodes;
      const following = ["import", "--follow", `redis://127.0.0.1:${port}`, "--into", node.address];
      const promotion = [...following, "--promote", "--pause-source"];
      const running = runVlot(place, following);
      await until("the keys are there", async () => (await node.ask("DBSIZE")) === 2);
      await redis.askAll([...samples(2000), ...callsOf("TS.DEL s 100 900", "TS.INCRBY s 1 TIMESTAMP 20000")]);
      const refused = await runVlot(place, promotion);
      expect([refused.status, refused.errors]).toEqual([1, expect.stringContaining("use TS.INCRBY")]);
      await redis.ask("CONFIG", "RESETSTAT");
      expect((await runVlot(place, promotion)).status).toBe(0);
      await running;
      await redis.ask("CLIENT", "UNPAUSE");
      expect(await askAll(node, reads)).toEqual(await redis.askAll(reads));

      await redis.ask("ACL", "SETUSER", "default", "-psync", "-sync");
      const { errors, output } = await runVlot(place, [
        "import",
        `redis://127.0.0.1:${port}`,
        "--dir",
        "scanned",
      ]);
      expect(output + errors).toContain("leaves out the compaction rules");
    },
  );
