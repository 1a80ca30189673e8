// Disks of which every sync takes long, on several machines at once. They strike among the other faults, and in a trial of their own in
// which the cluster has to keep working meanwhile (../slow-disk-trial.ts).

import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { FaultContext } from "./fault-context.ts";

const placements = ["leader", "minority", "majority", "all"] as const;

export interface SlowDisks {
  readonly machines: readonly VirtualMachine[];
  /** The longest sync; the shortest takes a tenth less. */
  readonly syncMs: number;
  /** Makes the disks fast again. */
  readonly end: () => void;
}

/** Lengths of a sync, in election timeouts. */
const syncTimeouts = [0.6, 0.8, 1.5, 3];

/** Slows down the disks of some of `candidates`. A minority or majority has the leader only where there are too few followers. */
export function slowDown(context: FaultContext, candidates: readonly VirtualMachine[]): SlowDisks {
  const { swarm, world } = context;
  const placement = context.pick(placements) ?? "all";
  const leaders = candidates.filter((machine) => machine === world.leader);
  const followersFirst = [
    ...context.shuffled(candidates.filter((machine) => machine !== world.leader)),
    ...leaders,
  ];
  const machines = {
    leader: leaders,
    minority: followersFirst.slice(0, Math.floor((candidates.length - 1) / 2)),
    majority: followersFirst.slice(0, Math.floor(candidates.length / 2) + 1),
    all: followersFirst,
  }[placement];
  const syncMs = swarm.electionTimeoutMs * (context.pick(syncTimeouts) ?? 1);
  const speed = { ...swarm.diskSpeed, syncMsMin: 0.9 * syncMs, backgroundMsMax: syncMs, loopMsMax: syncMs };
  for (const machine of machines) machine.diskSpeed = speed;
  const names = machines.map(({ name }) => name).join(" ");
  world.trace.event("----", `syncs take ${Math.round(syncMs)} ms on ${names}`);
  const end = (): void => machines.forEach((machine) => (machine.diskSpeed = swarm.diskSpeed));
  return { machines, syncMs, end };
}
