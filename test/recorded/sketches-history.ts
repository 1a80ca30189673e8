// A history of cuckoo filters, count-min sketches, Top-K sketches and t-digests, with the random choices and the rounding that all replicas
// must agree on.

import { SeededRandom } from "../../src/base/random.ts";
import { sketchCall, sketchGroups } from "../differential/generator/sketch-calls.ts";
import { VirtualWorld } from "../sim/world/virtual-world.ts";
import { callsIn, logged } from "./workload.ts";

/** `ended` gets the world at the end. */
export function sketchesHistory(ended) {
  const world = new VirtualWorld({ seed: 16, machines: 1 });
  world.formCluster();
  const client = world.connect("n1");
  const random = new SeededRandom(16);
  const calls = [
    ["CONFIG", "SET", "notify-keyspace-events", "KEA"],
    ...["CF.", "CMS.", "TOPK.", "TDIGEST."].flatMap((prefix) =>
      callsIn("sketch-replies.txt", prefix).flatMap(({ pipeline }) => pipeline),
    ),
    ...[0, 1, 2].map((at) => ["TOPK.RESERVE", `topk${at}`, "5"]),
    ...sketchGroups.flatMap((group) => Array.from({ length: 100 }, () => logged(sketchCall(group, random)))),
  ];
  for (let at = 0; at < calls.length; at += 8) {
    for (const args of calls.slice(at, at + 8)) client.send(args, () => undefined);
    world.runUntil("all replies", () => client.openCount === 0);
  }
  ended(world);
  return {};
}
