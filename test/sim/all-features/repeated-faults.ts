// The faults and changes that may overlap with all others. A seed draws each family by itself, and then repeats it.

import { chance, pick } from "../../differential/generator/values.ts";
import type { Steps } from "../gateways/steps.ts";
import { aWhile, beginCause, type FaultContext, recordFault, rush } from "./fault-context.ts";
import { changeDefinitions, changeVoters, limitMemory, revokeUser } from "./operator-changes.ts";

export interface Family {
  readonly name: string;
  /** Of the seeds to which it applies. */
  readonly percent: number;
  readonly applies?: (context: FaultContext) => boolean;
  readonly strike: (context: FaultContext) => Steps;
}

const megabyte = 2 ** 20;
const machineBytes = 512 * megabyte;
const fillingBytesMax = 30_000;
const fillingsMax = 40;
const stallsMs = [300, 1000, 1700, 2200];

export const repeatedFaults: readonly Family[] = [
  { name: "migration", percent: 50, applies: hasShards, strike: migrate },
  {
    name: "pins",
    percent: 20,
    applies: (context) => hasShards(context) && !context.plan.hasClusterClients,
    strike: pin,
  },
  { name: "cut between shards", percent: 20, applies: hasShards, strike: cutBetweenShards },
  { name: "definitions", percent: 20, applies: hasShards, strike: changeDefinitions },
  {
    name: "voters",
    percent: 80,
    applies: ({ plan }) => plan.nodeCount > 3 && !plan.isLasting,
    strike: changeVoters,
  },
  { name: "memory taken", percent: 30, applies: undoesOperations, strike: takeMemory },
  { name: "disk space taken", percent: 15, applies: undoesOperations, strike: takeDiskSpace },
  { name: "slow disks", percent: 15, strike: slowDisks },
  { name: "wrong clock", percent: 10, strike: setClock },
  { name: "skewed shard", percent: 10, applies: hasShards, strike: skewShard },
  { name: "leadership transfer", percent: 20, strike: transferLeadership },
  { name: "stalled gateway", percent: 50, applies: hasGateways, strike: stall },
  { name: "paused gateway", percent: 20, applies: hasGateways, strike: pauseGateway },
  { name: "pipelines of scripts", percent: 15, strike: sendScripts },
  {
    name: "maxmemory",
    percent: 100,
    applies: ({ audience }) => audience.source.meetsMaxmemory,
    strike: limitMemory,
  },
  {
    name: "revocation",
    percent: 50,
    applies: ({ plan }) => plan.features.login.length > 0,
    strike: revokeUser,
  },
];

function hasShards({ world }: FaultContext): boolean {
  return world.shards.length > 1;
}

function hasGateways({ world }: FaultContext): boolean {
  return world.gateways.length > 0;
}

function* sendScripts({ audience, random }: FaultContext): Steps {
  for (let left = 2; left > 0; left--) pick(random, audience.clients)?.sendScripts();
  yield 0;
}

function* migrate(context: FaultContext): Steps {
  const { mover, random, slots, world } = context;
  const slot = pick(random, slots);
  const owner = mover.ownerOf(slot);
  if (owner === undefined) return;
  const end = beginCause(context, "migration", [{ name: "" }]);
  const others = world.shards.filter((shard) => shard !== owner);
  if (chance(random, 30)) mover.act();
  else mover.move(owner, pick(random, others), [slot]);
  do {
    yield 1 + random.below(200);
    mover.interfere();
  } while (!mover.isIdle);
  end();
}

/** Pinning a prefix moves its keys to one shard, and unpinning it moves them back. A database changes its pin only while it is empty. */
function* pin(context: FaultContext): Steps {
  const { audience, mover, random, world } = context;
  const [kind, name] = chance(random, 40)
    ? ["DB", "1"]
    : ["PREFIX", (audience.source.readBack?.[1] ?? pick(random, audience.source.keys)).slice(0, 1)];
  const end = beginCause(context, "migration", [{ name: "" }]);
  for (const subcommand of [`PIN${kind}`, `UNPIN${kind}`]) {
    // A migration would have it refused.
    yield () => mover.isIdle;
    const { leader } = world.shards[0];
    if (leader === undefined) continue;
    recordFault(context, subcommand.toLowerCase(), [leader], JSON.stringify(name));
    const { process } = leader;
    const client = world.whole.connect(leader.name);
    client.send(["CLUSTER", subcommand, name], () => client.close());
    yield () => client.isOver || leader.process !== process;
    yield aWhile(context);
  }
  yield () => mover.isIdle;
  end();
}

/** With some ways left, what is sent later may arrive earlier. */
function* cutBetweenShards(context: FaultContext): Steps {
  const { random, world } = context;
  const one = pick(random, world.shards);
  const other = pick(
    random,
    world.shards.filter((shard) => shard !== one),
  );
  const others = chance(random, 50) ? other.machines : [pick(random, other.machines)];
  const [isMutual, percent] = [chance(random, 60), others.length === 1 ? 100 : pick(random, [50, 100])];
  recordFault(context, "cut-between-shards", [one.machines[0], others[0]]);
  const end = beginCause(context, "server", one.machines);
  const heals = one.machines.flatMap((from) =>
    others
      .filter(() => chance(random, percent))
      .map((to) => (isMutual ? world.cut(from, [to]) : world.whole.network.cut(from.name, to.name))),
  );
  yield aWhile(context);
  for (const heal of heals) heal();
  end();
}

function* pauseGateway(context: FaultContext): Steps {
  const { causes, random, world } = context;
  const gateway = pick(random, world.gateways);
  const { time } = world.whole;
  recordFault(context, "gateway-paused", [gateway]);
  const loss = causes.begin("loss", gateway.name, time.nowMs);
  const end = beginCause(context, "server", [gateway]);
  gateway.freeze();
  yield aWhile(context) / pick(random, [1, 4]);
  gateway.resume();
  end();
  Object.assign(loss, { toMs: time.nowMs, hasContinued: true });
}

/** At the previous feature level, a limit leaves half of an operation. */
export function undoesOperations({ audience }: FaultContext): boolean {
  return !audience.source.isForUpgrade;
}

function* takeMemory(context: FaultContext): Steps {
  const end = beginShortage(context, someHosts(context, context.world.gateways), [20, 30, 45, 60, 70]);
  yield aWhile(context);
  end();
}

/** Another program leaves so little memory that data, or also requests and replies, are refused. The returned function ends that. */
export function beginShortage(context: FaultContext, hosts, leftMegabytes: readonly number[]): () => void {
  const leftBytes = pick(context.random, leftMegabytes) * megabyte;
  recordFault(context, "memory-taken", hosts, `(${leftBytes / megabyte} MB left)`);
  const end = beginCause(context, "memory", hosts);
  for (const { memory } of hosts)
    Object.assign(memory, { limitBytes: machineBytes, otherBytes: machineBytes - leftBytes });
  return () => {
    for (const { memory } of hosts) memory.otherBytes = 0;
    end();
  };
}

function* takeDiskSpace(context: FaultContext): Steps {
  const machines = someHosts(context, []).filter(
    (machine) => context.supervisors.get(machine.name[0])?.budget.allowsFilling(machine) ?? true,
  );
  if (machines.length === 0) return;
  const leftBytes = pick(context.random, [0, 0, 10_000, 100_000, megabyte]);
  recordFault(context, "disk-space-taken", machines, `(${leftBytes} bytes left)`);
  const ends = [beginCause(context, "disk", machines), beginCause(context, "server", machines)];
  // With nothing left, the other program also takes what a node frees, including its reserve.
  for (const { disk } of machines) disk.capacityBytes = leftBytes === 0 ? 0 : disk.usedBytes + leftBytes;
  if (leftBytes < megabyte) yield* fillLog(context, machines[0]);
  yield aWhile(context);
  for (const { disk } of machines) disk.capacityBytes = Infinity;
  for (const end of ends) end();
}

/** The clients alone seldom use up the space that a log has reserved. Deletions are logged after other writes are refused. */
function* fillLog({ supervisors, swarm, world }: FaultContext, machine): Steps {
  const { time } = world.whole;
  const untilMs = time.nowMs + 3 * swarm.electionTimeoutMs;
  const shard = world.shards.find(({ machines }) => machines.includes(machine));
  const bytes = Math.min(fillingBytesMax, 10 * swarm.network.pipeBytes);
  for (let left = fillingsMax; left > 0 && time.nowMs < untilMs; left--) {
    if (supervisors.get(machine.name[0])?.budget.allowsLargeWrites === false) return;
    const client = world.whole.connect((shard.leader ?? machine).name);
    client.send(["DEL", `{x}filling ${left}`.padEnd(bytes, ".")], () => client.close());
    yield () => client.isOver || time.nowMs >= untilMs;
    client.close();
    yield 10;
  }
}

function* slowDisks(context: FaultContext): Steps {
  const { diskSpeed, electionTimeoutMs } = context.swarm;
  const machines = someHosts(context, []);
  const syncMs = electionTimeoutMs * pick(context.random, [0.2, 0.8, 1.5]);
  recordFault(context, "slow-disks", machines, `(${Math.round(syncMs)} ms)`);
  const end = beginCause(context, "server", machines);
  for (const machine of machines)
    machine.diskSpeed = { ...diskSpeed, syncMsMin: 0.9 * syncMs, backgroundMsMax: syncMs, loopMsMax: syncMs };
  yield aWhile(context);
  for (const machine of machines) machine.diskSpeed = diskSpeed;
  yield Math.max(
    0,
    ...machines.map(({ diskBusyUntilMs }) => diskBusyUntilMs - context.world.whole.time.nowMs),
  );
  end();
}

function* setClock(context: FaultContext): Steps {
  const { random, world } = context;
  const machine = pick(random, world.whole.machines);
  const offsetMs = pick(random, [700, 60_000, 86_400_000]) * (chance(random, 50) ? 1 : -1);
  yield* shiftClocks(context, [machine], offsetMs, aWhile(context));
  // The nodes compare their clocks from time to time, so another one that is wrong soon would make it two.
  yield 10 * context.swarm.electionTimeoutMs;
}

/** The nodes of a shard agree on a time that is a little ahead of that of the other shards. */
function* skewShard(context: FaultContext): Steps {
  const { random, world } = context;
  const { machines } = pick(random, world.shards);
  yield* shiftClocks(context, [...machines], pick(random, [100, 300]), 3 * aWhile(context));
}

function* shiftClocks(context: FaultContext, machines, offsetMs: number, forMs: number): Steps {
  recordFault(context, "wrong-clock", machines, `(${offsetMs} ms)`);
  const end = beginCause(context, "clock", machines);
  for (const machine of machines) machine.wallOffsetMs += offsetMs;
  yield forMs;
  for (const machine of machines) machine.wallOffsetMs -= offsetMs;
  end();
}

function* transferLeadership(context: FaultContext): Steps {
  const { random, swarm, world } = context;
  const { leader } = pick(random, world.shards);
  if (leader === undefined) return;
  recordFault(context, "leadership-transfer", [leader]);
  const end = beginCause(context, "server", [leader]);
  const client = world.whole.connect(leader.name);
  client.send(["RAFT.TRANSFER_LEADER"], () => undefined);
  yield swarm.electionTimeoutMs;
  client.close();
  end();
}

/** The links of a gateway to all shards, or to one, stall in one direction or in both, and then deliver what was sent. */
function* stall(context: FaultContext): Steps {
  const { random, world } = context;
  const gateway = pick(random, world.gateways);
  const { network } = world.whole;
  const { machines } = hasShards(context) && chance(random, 60) ? pick(random, world.shards) : world.whole;
  const ways = pick(random, [["in"], ["out"], ["in", "out"]]);
  recordFault(context, "gateway-stalled", [gateway], `(${ways}; ${machines.map(({ name }) => name)})`);
  const end = beginCause(context, "server", [gateway]);
  const heals = machines.flatMap(({ name }) =>
    ways.map((way) => (way === "in" ? network.cut(name, gateway.name) : network.cut(gateway.name, name))),
  );
  rush(context);
  yield pick(random, stallsMs);
  for (const heal of heals) heal();
  end();
}

/** The machines of one shard, all machines, or one of them and `others`. */
function someHosts({ random, world: { shards, whole } }: FaultContext, others) {
  const one = pick(random, [...whole.machines, ...others]);
  return pick(random, [pick(random, shards).machines, whole.machines, [one]]);
}
