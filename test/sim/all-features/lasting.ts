// Faults that are not repaired until the shards have shown that they serve under them, so that a command cannot pass by waiting for the
// repair. lasting/progress-check.ts says what must hold. The history's clients are active when the faults begin, and judged as ever.

import { SeededRandom } from "../../../src/base/random.ts";
import { pick } from "../../differential/generator/values.ts";
import { LastingFaults } from "../lasting/lasting-faults.ts";
import { electionMs, ProgressCheck } from "../lasting/progress-check.ts";
import { beginCause, type FaultContext, isUp, rush } from "./fault-context.ts";

/** A hash tag for each shard. */
const allTags = ["x", "y", "z"];
const activeElectionTimeouts = 4;
const restLimitMs = 60_000;

export async function outlastFaults(context: FaultContext): Promise<void> {
  const { audience, counts, plan, random, world } = context;
  const { shards, whole } = world;
  const tags = allTags.slice(0, shards.length);
  const check = new ProgressCheck(world, random, tags);
  const endMigration = beginCause(context, "migration", [{ name: "" }]);
  audience.isPaused = true;
  // The nodes have to notice that an earlier shortage is over.
  whole.run(context.causes.aftermathMs);
  if (shards.length > 1) for (const [at, tag] of tags.entries()) world.migrate(tag, at);
  endMigration();
  whole.runUntil("each shard has a leader", () => shards.every(({ leader }) => leader?.isWitness === false));
  check.writeLargeValues();
  const faults = shards.map(
    ({ machines }, at) =>
      new LastingFaults(world, machines, {
        random: new SeededRandom(random.uint32()),
        counts: check.counts,
        path: plan.pathFault && { kind: plan.pathFault, tag: tags[at] },
      }),
  );
  const outside = whole.machines.filter((machine) => faults.every(({ core }) => !core.includes(machine)));
  const node = pick(
    random,
    faults[0].core.filter(({ isWitness }) => !isWitness),
  );
  const ends = [beginCause(context, "server", whole.machines), beginCause(context, "loss", outside)];
  check.startProbes([node]);
  audience.isPaused = false;
  check.strike(faults, () => rush(context));
  whole.time.after(activeElectionTimeouts * electionMs, () => (audience.isPaused = true));
  // A gateway always has a path to the leader, through the core. A node needs a link of its own.
  check.observe((target) => target !== node.name || faults[0].areLinked(node, shards[0].leader ?? node));
  for (const [at, { machines }] of shards.entries()) await check.checkDoctor(faults[at], machines);
  Object.assign(counts, check.counts);
  for (const probes of check.probes) probes.close();
  whole.network.heal();
  for (const machine of faults.flatMap(({ stopped }) => Array.from(stopped))) {
    if (machine.isRunning) machine.kill();
    machine.start();
  }
  whole.runUntil("the nodes are back", () => whole.machines.every(isUp), restLimitMs);
  for (const end of ends) end();
}
