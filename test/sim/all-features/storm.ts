// The faults of the plain history (faults/fault-injector.ts) strike one shard, any number at once. Unlike the tolerated faults, they may take
// its majority away and destroy a disk, so clients may notice them in every way that a restart of the whole shard allows.

import { SeededRandom } from "../../../src/base/random.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { type FaultKind, faultKinds, slowKinds } from "../faults/fault-kinds.ts";
import { machinesMax } from "../faults/membership-faults.ts";
import { WitnessBacklog } from "../faults/witness-backlog.ts";
import { beginCause, beginRestart, type FaultContext } from "./fault-context.ts";

const leftOut: readonly FaultKind[] = [
  // The history has its own forms of these, which record their causes.
  ...(["disk-full", "wall-jump", "wall-skew"] as const),
  // The history's clients know their machines by name.
  ...(["move", "foreign-node"] as const),
];
const electionTimeouts = 6;
const restLimitMs = 60_000;

/** Returns when the shard has all its nodes again. */
export function storm(context: FaultContext): void {
  const { audience, counts, plan, random, supervisors, swarm, world } = context;
  const shard = pick(random, world.shards);
  // The slow kinds and the backlog write keys of their own.
  const mayWrite = !audience.source.seesAllKeys;
  const usable = faultKinds.filter(
    (kind) => !leftOut.includes(kind) && (mayWrite || !slowKinds.includes(kind)),
  );
  const backlog = plan.hasWitness && mayWrite ? new WitnessBacklog(new SeededRandom(random.uint32())) : null;
  const percent = pick(random, [10, 30, 100]);
  const kinds = [pick(random, usable), ...usable.filter(() => chance(random, percent))];
  const faults = new ChosenFaults(shard, kinds, swarm);
  supervisors.set(shard.machines[0].name[0], faults.supervisor);
  // Machines that join later get the next names.
  const hosts = Array.from({ length: machinesMax }, (_, at) => ({
    name: `${shard.machines[0].name[0]}n${at + 1}`,
  }));
  const ends = ["server", "loss"].map((kind) => beginCause(context, kind, hosts));
  ends.push(beginRestart(context, hosts));
  if (kinds.includes("fast-ticks")) ends.push(beginCause(context, "clock", hosts));
  faults.run(electionTimeouts * swarm.electionTimeoutMs, swarm.faultPauseMsMax, backlog);
  faults.end();
  faults.recover(restLimitMs);
  for (const end of ends) end();
  for (const [kind, count] of Object.entries({ ...faults.counts, ...backlog?.counts }))
    if (count > 0) counts[kind] = (counts[kind] ?? 0) + count;
}
