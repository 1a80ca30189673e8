// A history with lasting faults (lasting-faults.ts) in a cluster that a script has started, with spares and perhaps a witness. Before the
// faults, its machines are rebooted, stopped, wiped, restored and replaced (member-events.ts).

import type { SeededRandom } from "../../../src/base/random.ts";
import { randomStream } from "../random-stream.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import type { HistoryOptions, SeedResult } from "../history.ts";
import { LastingFaults } from "./lasting-faults.ts";
import { electionMs, ProgressCheck, resultOf, timeouts } from "./progress-check.ts";
import { deadMs, MemberEvents, witnessLogSize } from "./member-events.ts";

export function runMemberLivenessSeed(
  seed: number,
  { traceLinesMax = 0 }: HistoryOptions = {},
): Promise<SeedResult> {
  const random = randomStream(seed, "member-history");
  const voterCount = random.below(4) === 0 ? 5 : 3;
  const machines = voterCount + [0, 1, 2, 2][random.below(4)]!;
  const hasWitness = random.below(2) === 0;
  const settings = {
    ...{ ...timeouts, "election-timeout": String(electionMs), standalone: "yes" },
    ...{ "voter-count": String(voterCount), "dead-member-timeout": String(deadMs) },
    ...{ "witness-log-size": witnessLogSize, "log-segment-size": "64kb" },
    "leave-on-shutdown": random.below(2) === 0 ? "yes" : "no",
  };
  // Raft's invariants do not hold across wiped and restored disks.
  const world = new GatewayWorld({ seed, machines, settings, traceLinesMax, isWatched: false });
  const check = new ProgressCheck(world, random, ["x"]);
  return resultOf(seed, check, () => live(check, random, { hasWitness, voterCount }));
}

async function live(check: ProgressCheck, random: SeededRandom, { hasWitness, voterCount }): Promise<void> {
  const { counts, world } = check;
  const shard = world.shards[0]!;
  const join = shard.machines.map(({ name }) => `${name}:6379`).join();
  for (const [at, machine] of shard.machines.entries()) {
    machine.reconfigure(
      at === 0 ? { init: "yes" } : { join, ...(hasWitness && at === voterCount - 1 && { role: "witness" }) },
    );
    machine.start();
    shard.runUntil(`${machine.name} is a member`, () => machine.process!.node.clusterId !== "");
  }
  const events = new MemberEvents(shard, random, counts, voterCount);
  events.run();
  for (let left = 1 + random.below(2); left > 0; left--) world.addGateway({ settings: timeouts });
  check.writeLargeValues();
  const isStaggered = voterCount === 3 && random.below(2) === 0;
  const faults = new LastingFaults(world, events.voters, { random, counts, hasDataCore: isStaggered });
  const [first, second] = random.below(2) === 0 ? faults.core : faults.core.toReversed();
  const startSecond = isStaggered ? events.stagger(first!, second!) : null;
  if (startSecond === null) check.startProbes([]);
  check.strike([faults], () => faults.stopped.forEach((machine) => events.off.add(machine)));
  if (startSecond !== null) {
    startSecond();
    check.startProbes([]);
  }
  check.observe();
  events.check("g1");
  await check.checkDoctor(faults, shard.machines, events.off);
}
