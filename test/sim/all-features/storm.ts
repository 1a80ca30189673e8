// The faults of the plain history (faults/fault-injector.ts) strike one shard, any number at once. Unlike the tolerated faults, they may take
// its majority away and destroy a disk, so clients may notice them in every way that a restart of the whole shard allows.

import { chance, pick } from "../../differential/generator/values.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { type FaultKind, faultKinds, slowKinds } from "../faults/fault-kinds.ts";
import { beginCause, beginRestart, type FaultContext } from "./fault-context.ts";

const leftOut: readonly FaultKind[] = [
  // These write keys that the specification does not have.
  ...slowKinds,
  // The history has its own forms of these, which record their causes.
  ...(["disk-full", "wall-jump", "wall-skew"] as const),
  // A fast clock ends a blocked command early.
  "fast-ticks",
  // The history's clients and gateways know a fixed set of machines and addresses.
  ...(["join", "remove", "remove-leader", "move", "foreign-node", "ring"] as const),
];
const electionTimeouts = 6;
const restLimitMs = 60_000;

/** Returns when the shard has all its nodes again. */
export function storm(context: FaultContext): void {
  const { counts, random, supervisors, swarm, world } = context;
  const shard = pick(random, world.shards);
  const usable = faultKinds.filter((kind) => !leftOut.includes(kind));
  const percent = pick(random, [10, 30, 100]);
  const kinds = [pick(random, usable), ...usable.filter(() => chance(random, percent))];
  const faults = new ChosenFaults(shard, kinds, swarm);
  for (const machine of shard.machines) supervisors.set(machine, faults.supervisor);
  const ends = ["server", "loss"].map((kind) => beginCause(context, kind, shard.machines));
  ends.push(beginRestart(context, shard.machines));
  faults.run(electionTimeouts * swarm.electionTimeoutMs, swarm.faultPauseMsMax);
  faults.end();
  faults.recover(restLimitMs);
  for (const end of ends) end();
  for (const [kind, count] of Object.entries(faults.counts))
    if (count > 0) counts[kind] = (counts[kind] ?? 0) + count;
}
