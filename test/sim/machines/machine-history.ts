// A history of a cluster that nobody watches: machine-events.ts, mixed with the faults of networks, processes and disks that pass. The nodes
// are started by their flags alone. Raft's invariants do not hold when disks go back, so the history is judged by its outcome:
//
//   - No write is lost and all reads are linearizable, unless copies that a majority needed were destroyed. Even then two histories are
//     not served in turns, and a lost write stays in the files of the leader that has acknowledged it.
//   - No key expires early while at most one clock is wrong.
//   - The cluster repairs itself, except after lost writes, a second cluster with keys, and a majority of wrong clocks.
//   - If it has not, `vlot doctor`, `vlot status` and /readyz say so, and doctor's commands repair it. If it has, they report nothing.
//
// The cluster may have a witness. With `replacesMachines`, replacements.ts takes the place of those events, and no write may be lost.

import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { randomStream } from "../random-stream.ts";
import { FaultBudget } from "../faults/fault-budget.ts";
import { FaultContext } from "../faults/fault-context.ts";
import { FaultInjector } from "../faults/fault-injector.ts";
import { networkFaultKinds, processFaultKinds } from "../faults/fault-kinds.ts";
import { describeFailure, resultWithout } from "../history.ts";
import { Operator } from "../operator.ts";
import { drawSwarm, withWitness } from "../swarm.ts";
import { Supervisor } from "../world/supervisor.ts";
import { textOf } from "../world/virtual-client.ts";
import { virtualPort } from "../world/virtual-process.ts";
import { worldStartMs } from "../world/virtual-time.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { ListLoad } from "./list-load.ts";
import { anyTimeEvents, MachineEvents, recordState, singleEvents } from "./machine-events.ts";
import { doctor, follow, isReady, isStatusHealthy } from "./operator-view.ts";
import { Replacements, replacementsMax } from "./replacements.ts";

const otherFaults = [
  ...networkFaultKinds.filter((kind) => kind !== "foreign-node"),
  ...processFaultKinds.filter((kind) => kind !== "move"),
  ...[
    "sync-error",
    "write-error",
    "slow-disk",
    "slow-snapshots",
    "end-in-compaction",
    "transfer",
    "election",
  ],
];
/** In election timeouts. */
const faultsLast = 14;
const repairMsMax = 30_000;

export async function runMachineSeed(seed, options = {}) {
  const history = new MachineHistory(seed, options);
  let failure = null;
  try {
    await history.run();
  } catch (error) {
    failure = describeFailure(error);
  }
  return { ...resultWithout(seed, failure), ...history.figures };
}

export function runWitnessMachineSeed(seed, options = {}) {
  return runMachineSeed(seed, { ...options, hasWitness: true });
}

/** Every second one has a witness. */
export function runReplacementSeed(seed, options = {}) {
  return runMachineSeed(seed, { ...options, hasWitness: seed % 2 === 0, replacesMachines: true });
}

class MachineHistory {
  #world;
  #context;
  #single;
  #load = null;
  #events = null;
  #replacements = null;
  #replacesMachines;
  #clusterId = "";
  /** Machines that may have forgotten which entries were committed. */
  #powerCut = new Set();

  constructor(seed, { traceLinesMax = 0, hasWitness = false, replacesMachines = false }) {
    const random = randomStream(seed, "machine-history");
    const sizes = replacesMachines ? [3, 3, 5] : [1, 2, 3, 3, 3, 3, 3, 3, 5, 5];
    const drawn = { ...drawSwarm(seed, otherFaults), machines: sizes[random.below(sizes.length)] };
    const swarm = hasWitness ? withWitness(drawn, seed) : drawn;
    const settingsOf = drawMachineSettings(swarm, random, replacesMachines);
    this.#replacesMachines = replacesMachines;
    const world = new VirtualWorld({
      ...{
        seed,
        traceLinesMax,
        machines: swarm.machines,
        tearsSectors: swarm.tearsSectors,
        // Replacements keep Raft's invariants. Most of them are judged by their outcome alone, which shows that it suffices.
        isWatched: replacesMachines && seed % 3 === 0,
      },
      settings: {
        ...swarm.settings,
        repair: "yes",
        "cluster-name": random.below(2) === 0 ? "" : "production",
      },
      settingsOf,
      failed: (machine, error) => this.#failed(machine, error),
    });

    world.observers.push({
      ...{ started: recordState, stepped: recordState, diskChanged: () => undefined },
      stopped: (machine, end) => end === "power cut" && this.#powerCut.add(machine),
    });
    const operator = new Operator(world);
    const budget = new FaultBudget(world, operator);
    const restartMsMax = 3 * swarm.electionTimeoutMs;
    const supervisor = new Supervisor({ world, operator, budget, restartMsMax, isUnattended: true });
    this.#world = world;
    this.#context = new FaultContext({ world, swarm, random, operator, supervisor, budget });
    // Restored disks have the most outcomes.
    this.#single = ["restored-disk", ...singleEvents][seed % (singleEvents.length + 1)];
  }

  get figures() {
    const { time, trace } = this.#world;
    return {
      ...{ hash: trace.hash, lines: trace.lines, virtualMs: time.nowMs, events: time.eventCount },
      machines: this.#context.swarm.machines,
      faults: Object.fromEntries(this.#context.counts),
      exits: Object.fromEntries(this.#context.supervisor.exits),
      ...(this.#load === null ? {} : { workload: this.#load.counts }),
    };
  }

  async run() {
    const world = this.#world;
    const { random, swarm } = this.#context;
    for (const machine of world.machines) machine.start();
    world.runUntil("a cluster", () => world.leader !== undefined);
    this.#clusterId = world.leader.process.node.clusterId;
    world.runUntil("all are members", () => this.#unwell().length === 0, repairMsMax);
    this.#load = new ListLoad(world, random, 1 + swarm.clients);
    world.network.character = swarm.network;
    for (const machine of world.machines) machine.diskSpeed = swarm.diskSpeed;
    this.#events = new MachineEvents(this.#context, this.#load);
    if (this.#replacesMachines) this.#replaceMachines();
    else this.#letFaultsStrike();

    this.#runUntilWell();
    // So long after their calls and reports have changed, the nodes have their verdicts.
    this.#runFor(6000 + 5 * swarm.electionTimeoutMs);
    this.#load.stop();
    this.#runFor(3000);
    if (this.#unwell().length > 0) await this.#repairByHand();
    await this.#expectNoFindings();
    this.#checkData();
  }

  #letFaultsStrike() {
    const context = this.#context;
    const events = this.#events;
    const { time } = this.#world;
    const { electionTimeoutMs, faultPauseMsMax } = context.swarm;
    const injector = new FaultInjector(context);
    const kinds = anyTimeEvents.filter(
      (kind) => context.chance(40) && !(kind === "clock-year" && this.#single === "clocks-year"),
    );
    const pause = (timeouts) => {
      for (const untilMs = time.nowMs + timeouts * electionTimeoutMs; time.nowMs < untilMs;) {
        this.#runFor(1 + context.random.below(2 * faultPauseMsMax));
        if (time.nowMs < events.calmUntilMs) continue;
        if (kinds.length > 0 && context.chance(25)) events.strike(context.pick(kinds));
        else injector.strike();
      }
    };
    pause(1);
    if (context.chance(80)) events.takeImages();
    pause(context.random.below(3));
    events.strike(this.#single);
    pause(faultsLast);
    injector.end();
    context.supervisor.hurry();
    const originals = events.end();
    if (originals.length > 0) this.#runUntilWell();
    if (this.#unwell().length === 0) for (const original of originals) original.start();
    this.#runFor(originals.length === 0 ? 0 : 5000);
    const stayed = originals.find(({ process }) => process?.node.member != null);
    if (stayed !== undefined) throw new Error(`${stayed.name} runs beside the copy that has taken its place`);
  }

  #replaceMachines() {
    const context = this.#context;
    const { time } = this.#world;
    const { electionTimeoutMs } = context.swarm;
    const injector = new FaultInjector(context);
    this.#replacements = new Replacements(context);
    for (const untilMs = time.nowMs + 2 * faultsLast * electionTimeoutMs; time.nowMs < untilMs;) {
      this.#runFor(1 + context.random.below(2 * electionTimeoutMs));
      this.#replacements.strike();
      if (context.chance(50)) injector.strike();
    }
    injector.end();
    context.supervisor.hurry();
  }

  #failed(machine, error) {
    if (this.#events?.clones.has(machine) === true && error.code === "NODE_COPIED")
      this.#context.struck("copy-exited");
    else this.#context.supervisor.failed(machine, error);
  }

  #runFor(forMs) {
    const { time } = this.#world;
    for (const untilMs = time.nowMs + forMs; time.nowMs < untilMs;) {
      this.#context.supervisor.look();
      this.#world.run(Math.min(5, untilMs - time.nowMs + 0.001));
      this.#events.poll();
      this.#replacements?.poll();
      const events = this.#events;
      const isSuspect = (machine) => events.restored.has(machine) || events.isBeyondMajority;
      const wrong = this.#world.running.find(
        (machine) => ["replacing", "diverged"].includes(machine.process.node.state) && !isSuspect(machine),
      );
      if (wrong !== undefined) throw new Error(`${wrong.name} is ${wrong.process.node.state} for no reason`);
    }
  }

  #runUntilWell() {
    const untilMs = this.#world.time.nowMs + repairMsMax;
    const isSettled = (machine) => machine.process?.node.state === "diverged" || this.#isTimeAhead(machine);
    while (!this.#unwell().every(isSettled) && this.#world.time.nowMs < untilMs) this.#runFor(100);
  }

  /** The machines that are not voters or spares of the one cluster, with its leader's entries and a right time. */
  #unwell() {
    const leader = this.#leader;
    if (leader !== undefined && this.#replacements?.isComplete(leader.process.node.member) === false)
      return this.#world.machines;
    const commitIndex = leader?.process.node.member.raft.commitIndex - 3;
    return this.#world.machines.filter((machine) => {
      const member = machine.process?.node.member;
      if (member == null || machine.process.node.clusterId !== this.#clusterId) return true;
      const { isSpare, voting } = leader?.process.node.member.memberOf(member.id) ?? {};
      const follows = member.raft.leaderId === leader?.process.node.nodeId;
      return (
        !(voting || isSpare) ||
        !follows ||
        member.raft.appliedIndex < commitIndex ||
        this.#isTimeAhead(machine)
      );
    });
  }

  get #leader() {
    return this.#world.running.find(
      ({ process }) => process.node.clusterId === this.#clusterId && process.node.disposition === "serve",
    );
  }

  #isTimeAhead({ process }) {
    return process?.node.keyspace?.clockMs > worldStartMs + this.#world.time.nowMs + 3_600_000;
  }

  async #repairByHand() {
    const world = this.#world;
    const unwell = this.#unwell();
    const names = `${unwell.map(({ name }) => name).join(", ")} cannot serve`;
    const isExcused = (machine) =>
      this.#events.isBeyondMajority ||
      (this.#load.strays.has(machine) && machine.process?.node.keyspace?.db(0).size > 0) ||
      (this.#load.isTimeWrong && this.#isTimeAhead(machine));
    if (!unwell.every(isExcused)) throw new Error(`${names}, and needs an operator; ${world.describe()}`);
    this.#context.struck("needed-an-operator");
    const findings = [];
    for (const machine of world.machines) {
      const found = await doctor(world, machine);
      if (found.length === 0) throw new Error(`${names}, but doctor finds nothing on ${machine.name}`);
      if (isStatusHealthy(world, machine))
        throw new Error(`${names}, but status on ${machine.name} is healthy`);
      if (unwell.includes(machine) && isReady(machine))
        throw new Error(`${names}, but ${machine.name} is ready`);
      findings.push(...found);
    }
    for (const finding of new Map(findings.map((each) => [each.command, each])).values())
      follow(world, finding);
    for (let waitedMs = 0; waitedMs < repairMsMax && this.#unwell().length > 0; waitedMs += 100)
      this.#runFor(100);
    if (this.#unwell().length > 0)
      throw new Error(
        `doctor's commands have not helped: ${findings.map(({ text }) => text).join(" ")} ${world.describe()}`,
      );
    this.#runFor(6000);
  }

  async #expectNoFindings() {
    const world = this.#world;
    for (const machine of world.machines) {
      const [finding] = await doctor(world, machine);
      if (finding !== undefined) throw new Error(`all is well, but doctor says: ${finding.text}`);
      if (!isStatusHealthy(world, machine) || !isReady(machine))
        throw new Error(`all is well, but ${machine.name} does not look healthy`);
    }
  }

  #checkData() {
    const world = this.#world;
    const load = this.#load;
    const list = world.call(this.#leader.name, ["LRANGE", "list", "0", "-1"]).items.map(textOf);
    if (list.includes("staging")) throw new Error("a write to a clone is in the cluster");
    const { witnesses = [], nodes } = Object.groupBy(world.machines, ({ isWitness }) =>
      isWitness ? "witnesses" : "nodes",
    );
    const keeper = witnesses.find(({ process }) => process.node.keyspace.db(0).size > 0);
    if (keeper !== undefined) throw new Error(`${keeper.name} is a witness and has keys`);
    const digests = () => new Set(nodes.map(({ process }) => stateDigest(process.node.keyspace)));
    world.runUntil("equal replicas", () => world.run(50) ?? digests().size === 1, 3000);
    if (!this.#events.isBeyondMajority) {
      if (load.earlyExpiry !== undefined) throw new Error(load.earlyExpiry);
      return load.checkOneHistory(list);
    }
    load.checkNoTwoHistories(list);
    const lost = load.lostWrites(list);
    if (lost.length > 0) this.#context.struck("lost-writes");
    const isIntact = (machine) =>
      world.machines.includes(machine) && !this.#events.restored.has(machine) && !this.#powerCut.has(machine);
    const gone = lost.find(({ id, leader }) => isIntact(leader) && !keeps(leader, id));
    if (gone !== undefined)
      throw new Error(`${gone.leader.name} has acknowledged ${gone.id}, and not kept it`);
  }
}

/** Returns the flags of each machine, by its name. */
function drawMachineSettings(swarm, random, replacesMachines) {
  const names = namesUpTo(swarm.machines);
  const hosts = replacesMachines
    ? namesUpTo(swarm.machines + replacementsMax)
    : [...names, ...names.map((name) => `${name}b`)];
  const join = hosts.map((name) => `${name}:${virtualPort}`).join(",");
  const hasIds = random.below(3) === 0;
  return (name) => ({
    // With `init`, a node uses `join` only after a move.
    ...{ init: name === "n1" ? "yes" : "no", join },
    ...(hasIds && names.includes(name) ? { id: name.slice(1) } : {}),
    ...(name === swarm.witness && { role: "witness" }),
    "follower-proxy": swarm.proxies.has(name) ? "yes" : "no",
  });
}

function namesUpTo(length) {
  return Array.from({ length }, (_, at) => `n${at + 1}`);
}

/** Whether the files that a diverged node has kept have this text. */
function keeps({ disk }, text) {
  const kept = [...disk.files("/data")].filter(([path]) => path.startsWith("diverged-"));
  return kept.some(([, bytes]) => Buffer.from(bytes).includes(text));
}
