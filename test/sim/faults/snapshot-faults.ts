// What goes wrong while a snapshot is made or on its way. Both take a while and may never come about by themselves, so most
// of these bring about what they strike, step by step, and tell when they do.

import type { FaultContext } from "./fault-context.ts";
import type { SnapshotFaultKind, Strike } from "./fault-kinds.ts";
import { ask, found, leftBehind } from "./left-behind.ts";
import { type Procedure, runProcedure } from "../procedure.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";

/** While a snapshot is made and put in force, or comes in, there are about so many operations of the disk. */
const operationsMax = 40;
/** And about so many once all of it is there. */
const installationOperations = 14;

export function snapshotFaults(context: FaultContext): Readonly<Record<SnapshotFaultKind, Strike>> {
  /** The fault tells itself when it strikes. */
  const begin = (procedure: Procedure): boolean => {
    runProcedure(context.world, procedure, () => undefined);
    return false;
  };
  return {
    "slow-snapshots": () => slowDown(context),
    "end-in-compaction": () => begin(endInCompaction(context)),
    "end-in-installation": () => begin(endInInstallation(context)),
    "leave-behind": () => begin(leaveOneBehind(context)),
    "strike-delivery": () => begin(strikeDelivery(context)),
    "slow-loading": () => begin(loadSlowly(context)),
  };
}

function slowDown(context: FaultContext): boolean {
  const { random, swarm } = context;
  const machine = context.victim();
  if (machine === undefined) return false;
  const snapshotStepMsMax = 20 + random.below(2 * swarm.electionTimeoutMs);
  machine.diskSpeed = { ...machine.diskSpeed, snapshotStepMsMax };
  context.lasting(() => (machine.diskSpeed = swarm.diskSpeed));
  return true;
}

/** Restarts a node that reads its files slowly, and stops the leader meanwhile, as a hasty rolling restart does. */
function* loadSlowly(context: FaultContext): Procedure {
  const { random, swarm, world } = context;
  const victim = context.victim();
  if (victim === undefined) return;
  const readMsMax = swarm.electionTimeoutMs;
  victim.loadingReadMs = {
    log: context.chance(50) ? random.below(readMsMax) : 0,
    snapshot: random.below(readMsMax),
  };
  context.lastingFor(5 * readMsMax, () => (victim.loadingReadMs = { log: 0, snapshot: 0 }));
  victim.kill();
  victim.start();
  context.struck("slow-loading");
  const isLoading = yield* found(context, () => victim.process?.node.member?.isReplaying || null);
  if (isLoading !== null && context.chance(50)) world.leader?.process?.terminate();
}

function* endInCompaction(context: FaultContext): Procedure {
  const victim = context.victim();
  if (victim === undefined) return;
  yield ask(victim, "RAFT.DEBUG", "COMPACT", "1");
  const making = yield* found(context, () => victim.process?.node.member?.compactor.making ?? null);
  if (making === null) return;
  context.struck("end-in-compaction");
  endInOperation(context, victim, operationsMax);
}

function* endInInstallation(context: FaultContext): Procedure {
  const follower = yield* leftBehind(context);
  if (follower === null) return;
  const receipt = yield* found(context, () => {
    const status = follower.process?.node.member?.transport.snapshotReceiver.status ?? null;
    return status !== null && status.receivedBytes === status.id.sizeBytes ? status : null;
  });
  if (receipt === null) return;
  context.struck("end-in-installation");
  endInOperation(context, follower, installationOperations);
}

function* leaveOneBehind(context: FaultContext): Procedure {
  if ((yield* leftBehind(context)) !== null) context.struck("leave-behind");
}

function* strikeDelivery(context: FaultContext): Procedure {
  const follower = yield* leftBehind(context);
  if (follower === null) return;
  const leader = yield* found(context, () => senderTo(context, follower));
  yield { kind: "pause", forMs: context.random.below(5) };
  if (leader === null || context.isOver) return;
  context.struck("strike-delivery");
  context.pick(blows(context, leader, follower))?.();
}

/** What may happen to `leader` and `follower` while the one sends the other a snapshot. */
function blows(context: FaultContext, leader: VirtualMachine, follower: VirtualMachine): (() => void)[] {
  const { network } = context.world;
  const both = new Set([leader.name, follower.name]);
  const tell = (...args: string[]): void => {
    const client = context.world.connect(leader.name);
    client.send(args, () => client.close());
  };
  return [
    () => endInOperation(context, follower, operationsMax),
    () => context.lasting(network.cut(leader.name, follower.name)),
    () => context.lasting(network.cut(follower.name, leader.name)),
    () => void network.tearOne(both),
    () => void network.breakOne(both),
    () => leader.kill(),
    () => leader.cutPower(),
    () => tell("RAFT.TRANSFER_LEADER"),
    // The file that is being sent makes way for another.
    () => tell("RAFT.DEBUG", "COMPACT"),
    () => leader.process?.standStill(context.someMs()),
    () => follower.process?.standStill(context.someMs()),
  ];
}

function endInOperation(context: FaultContext, victim: VirtualMachine, operations: number): void {
  const count = 1 + context.random.below(operations);
  victim.endInOperation(count, context.chance(50) ? "killed" : "power cut");
}

/** Who sends `follower` a snapshot now. */
function senderTo({ world }: FaultContext, follower: VirtualMachine): VirtualMachine | null {
  const id = follower.process?.node.nodeId;
  const isSender = ({ process }: VirtualMachine): boolean =>
    process?.node.member?.transport.snapshotSender.deliveries.some(({ to }) => to === id) === true;
  return world.running.find(isSender) ?? null;
}
