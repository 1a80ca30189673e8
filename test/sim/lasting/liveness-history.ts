// A history whose faults are never repaired (lasting-faults.ts), so that a command cannot pass by waiting for the repair. It has one to
// three shards, half of the time with witnesses. Every third seed has one of path-faults.ts. progress-check.ts says what must hold.

import { SeededRandom } from "../../../src/base/random.ts";
import { randomStream } from "../random-stream.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import type { HistoryOptions, SeedResult } from "../history.ts";
import { LastingFaults } from "./lasting-faults.ts";
import { numberMachines, type PathFault, pathFaults } from "./path-faults.ts";
import { electionMs, ProgressCheck, resultOf, timeouts } from "./progress-check.ts";

const serverModes = [{ "follower-mode": "standalone" }, { standalone: "yes" }];

export function runLivenessSeed(
  seed: number,
  { traceLinesMax = 0 }: HistoryOptions = {},
): Promise<SeedResult> {
  const random = randomStream(seed, "liveness-history");
  const kind = seed % 3 === 0 ? pathFaults[(seed / 3 - 1) % pathFaults.length] : undefined;
  const shards = [1, 1, 2, 3][kind === undefined ? seed % 4 : random.below(4)]!;
  const machines = shards === 1 && random.below(3) === 0 ? 5 : 3;
  const settings = {
    ...timeouts,
    "election-timeout": String(electionMs),
    ...serverModes[random.below(serverModes.length)],
    ...(kind === "new-addresses" && { "protected-mode": "no" }),
  };
  const hasWitness = random.below(2) === 0;
  const world = new GatewayWorld({ seed, shards, machines, hasWitness, settings, traceLinesMax });
  const check = new ProgressCheck(world, random, ["x", "y", "z"].slice(0, shards));
  return resultOf(seed, check, () => live(check, random, kind));
}

async function live(check: ProgressCheck, random: SeededRandom, kind?: PathFault): Promise<void> {
  const { counts, tags, world } = check;
  if (kind === "new-addresses") numberMachines(world);
  const { shards } = world.form();
  if (shards.length > 1) for (const [at, tag] of tags.entries()) world.migrate(tag, at);
  check.addGateways();
  const faults = shards.map(
    ({ machines }, at) =>
      new LastingFaults(world, machines, {
        random: new SeededRandom(random.uint32()),
        counts,
        path: kind && { kind, tag: tags[at]! },
      }),
  );
  const nodes = faults[0]!.core.filter(({ isWitness }) => !isWitness);
  const node = nodes[random.below(nodes.length)]!;
  check.startProbes([node]);
  check.strike(faults);
  // A gateway always has a path to the leader, through the core. A node needs a link of its own.
  check.observe((target) => target !== node.name || faults[0]!.areLinked(node, shards[0]!.leader ?? node));
  for (const [at, { machines }] of shards.entries()) await check.checkDoctor(faults[at]!, machines);
}
