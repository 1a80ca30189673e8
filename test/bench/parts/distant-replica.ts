// Write latency of three voters with a non-voting replica 100 ms away, beside three voters alone.

import { PeerNetwork, strangers } from "../../nemesis/peer-network.ts";
import { Cluster } from "../../support/cluster.ts";
import { until } from "../../support/until.ts";
import { medianLatencyMs } from "./latency.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median, ratioOf } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";

const delayMs = 100;
/** The replica shares the cores with the voters here. */
const ratioMax = 1.25;
const requestsPerSecond = 1000;
const write = ["SET", "key", "value"];

export async function distantReplica({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const network = new PeerNetwork(true);
  const options = { executable: builds[0]!.path, flags: ["--log-segment-size", "64mb"] };
  const clusters = await Promise.all(
    ["a", "b"].map((prefix) => Cluster.form(place, 3, { ...options, prefix })),
  );
  const replica = await clusters[1]!.grow();
  await replica.stop();
  const address = network.open("replica", replica.port);
  network.setRule(strangers, "replica", { kind: "delayed", delayMs });
  // In another site its syncs would not compete with the voters' for one disk.
  await replica.start([
    "--log-fsync",
    "no",
    "--addr",
    address,
    "--voting",
    "no",
    "--join",
    clusters[1]!.addresses[0]!,
  ]);
  await until("the replica has joined", async () => (await replica.field("is_promotable")) === "no");
  const times = clusters.map((): number[] => []);
  await alone(async () => {
    for (const { ports } of clusters) await medianLatencyMs(ports[0]!, write, 3 * requestsPerSecond);
    for (let round = 0; round < rounds; round++)
      for (const [at, { ports }] of clusters.entries())
        times[at]!.push(await medianLatencyMs(ports[0]!, write, seconds * requestsPerSecond));
  });
  network.close();
  await remove(place);
  const ratio = ratioOf(times[1]!, times[0]!);
  const rows = [
    ["three voters", digits(median(times[0]!)), ""],
    [`with a replica ${delayMs} ms away`, digits(median(times[1]!)), ratioText(ratio)],
  ];
  return {
    title: "Median latency of SET for one client",
    text: table(["", "ms", "times"], rows),
    figures: times,
    areKept: ratio.median <= ratioMax,
  };
}
