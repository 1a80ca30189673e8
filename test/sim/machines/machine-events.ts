// What happens to virtual machines, beside the faults of fault-injector.ts. Any history may have these:
//
//   staging-clone     copies of one, two or all disks start at new addresses, under another cluster-name, and get writes of their own
//   clock-year        one machine's clock is a year ahead, or in 1970
//   move-all, swap    all machines change their addresses; two exchange them
//
// And one of these, so that a minority loses data:
//
//   restored-disk     a disk is put back from a copy. Half of the time a third node is behind and the leader is down, so writes are lost
//   wiped-disk        a node starts on an empty disk, with its original flags
//   clone             copies start at new addresses with the same name. A copy may become the member only if the original does not answer,
//                     which is then switched off until the faults end: two that both run, and cannot reach each other, cannot know of each other
//   clocks-year       all clocks are a year ahead for a moment

import { virtualPort } from "../world/virtual-process.ts";

export const anyTimeEvents = ["staging-clone", "clock-year", "move-all", "swap"];
export const singleEvents = ["restored-disk", "wiped-disk", "clone", "clocks-year"];

const yearMs = 365 * 86_400_000;

export class MachineEvents {
  /** Copies of entries or votes that a majority needed have been destroyed. */
  isBeyondMajority = false;
  /** Machines with an older disk than they had, and the one whose disk was wiped. */
  restored = new Set();
  wiped = null;
  /** No other fault is to strike before. */
  calmUntilMs = 0;
  /** Copies that are not members. */
  clones = new Set();

  #context;
  #world;
  #load;
  /** The disks as they were a while ago. */
  #images = new Map();
  #takingOver = new Map();
  #replacedOriginals = [];
  #wrongClock = null;
  #isMoved = false;
  #cloneCount = 0;

  constructor(context, load) {
    this.#context = context;
    this.#world = context.world;
    this.#load = load;
    this.takeImages();
  }

  takeImages() {
    for (const machine of this.#world.machines) this.#images.set(machine, imageOf(machine));
  }

  strike(kind) {
    const strikes = {
      "staging-clone": () => this.#stagingClone(),
      "clock-year": () => this.#clockYear(),
      "move-all": () => this.#move(this.#world.machines, (_, name) => `${name}b`),
      swap: () => this.#swap(),
      "restored-disk": () => this.#restore(),
      "wiped-disk": () => this.#wipe(),
      clone: () => this.#clone(),
      "clocks-year": () => this.#clocksYear(),
    };
    this.#world.trace.event("----", kind);
    if (strikes[kind]() !== false) this.#context.struck(kind);
  }

  /** To be called every few milliseconds. */
  poll() {
    for (const [clone, watched] of this.#takingOver) {
      const isMember = clone.process?.node.member != null || clone.process?.node.state === "replacing";
      if (isMember || !clone.isRunning) this.#takingOver.delete(clone);
      if (isMember) this.#takeOver(clone, watched);
    }
  }

  /** The clocks are right again. An original whose copy has become the member returns, and has to exit. */
  end() {
    for (const machine of this.#world.machines) machine.wallOffsetMs = 0;
    return this.#replacedOriginals.length * 2 < this.#world.machines.length ? this.#replacedOriginals : [];
  }

  #startClones(originals, settings) {
    const { network } = this.#world;
    const names = originals.map(() => `copy${++this.#cloneCount}`);
    // Copies for another cluster are told only of each other.
    const members = this.#world.machines.flatMap((_, at) => [`n${at + 1}`, `n${at + 1}b`]);
    const join = [...names, ...("cluster-name" in settings ? [] : members)]
      .map((name) => `${name}:${virtualPort}`)
      .join(",");
    return originals.map((original, at) => {
      const role = original.isWitness ? "witness" : "node";
      const clone = this.#world.newMachine({
        name: names[at],
        settings: { init: "no", join, role, ...settings },
      });
      clone.putBack(original.disk);
      this.clones.add(clone);
      // Then only the other members can tell it that the original runs.
      if (this.#context.chance(40) && this.#world.machines.length > originals.length) {
        const mend = network.cut(clone.name, original.name);
        this.#context.lastingFor(5 * this.#context.swarm.electionTimeoutMs, mend);
      }
      clone.start();
      return clone;
    });
  }

  #someMachines() {
    const { machines } = this.#world;
    return this.#context.shuffled(machines).slice(0, this.#context.pick([1, 2, machines.length]));
  }

  #stagingClone() {
    const world = this.#world;
    if (this.#cloneCount > 6) return false;
    const originals = this.#someMachines();
    if (originals.some((machine) => machine === this.wiped)) return false;
    const clones = this.#startClones(originals, { "cluster-name": "staging", "follower-proxy": "yes" });
    // The copies form a cluster of their own while they reach nobody else.
    if (this.#context.chance(50))
      for (const clone of clones)
        for (const { name } of world.machines)
          this.#context.lastingFor(
            6 * this.#context.swarm.electionTimeoutMs,
            world.network.cut(clone.name, name),
          );
    const write = () => {
      const clone = this.#context.pick(clones.filter(({ isRunning }) => isRunning));
      if (clone === undefined || this.#context.isOver) return;
      const client = world.connect(clone.name);
      client.send(["RPUSH", "list", "staging"], () => client.close());
      world.time.after(200, write);
    };
    write();
  }

  #clone() {
    const { supervisor, swarm } = this.#context;
    const originals = this.#someMachines();
    const isCalm = (this.#isMoved || this.#context.chance(50)) && this.#calmDown();
    // A node whose move has not been recorded could not find the copies.
    if (this.#isMoved && !isCalm) return false;
    if (!isCalm && this.#context.chance(50)) this.#switchOff(originals[0], 6 * swarm.electionTimeoutMs);
    const images = originals.map(imageOf);
    for (const [at, clone] of this.#startClones(originals, {}).entries()) {
      const original = originals[at];
      const mustExit = isCalm && original.process?.node.member != null && !supervisor.isHeld(original);
      this.#takingOver.set(clone, { original, image: images[at], mustExit });
    }
  }

  #takeOver(clone, { original, image, mustExit }) {
    const { machines } = this.#world;
    if (mustExit) throw new Error(`${clone.name} runs as the node of ${original.name}, which answers`);
    this.#lose(original, image);
    if (original.isRunning) original.cutPower();
    machines[machines.indexOf(original)] = clone;
    this.clones.delete(clone);
    this.clones.add(original);
    this.restored.add(clone);
    this.#replacedOriginals.push(original);
    this.#context.struck("clone-became-member");
  }

  /** Ends the other faults, and lets the cluster recover. False if it does not. */
  #calmDown() {
    const { swarm, supervisor } = this.#context;
    const world = this.#world;
    const isWell = () =>
      world.leader?.process.node.disposition === "serve" &&
      world.network.character === swarm.network &&
      world.machines.every(
        (machine) =>
          machine.process?.node.member?.leader !== undefined &&
          !machine.process.isTerminating &&
          !machine.process.isStandingStill &&
          machine.process.node.raftStatus().peers.every(({ state }) => state === "connected"),
      );
    for (let waitedMs = 0; waitedMs < 8 * swarm.electionTimeoutMs || !isWell(); waitedMs += 10) {
      if (waitedMs > 20 * swarm.electionTimeoutMs) return false;
      supervisor.look();
      world.run(10);
    }
    for (const { disk } of world.machines) disk.mend();
    this.calmUntilMs = world.time.nowMs + 5 * swarm.electionTimeoutMs;
    return swarm.network.lossEvery === 0;
  }

  #switchOff(machine, forMs) {
    const { supervisor } = this.#context;
    if (machine.isRunning) machine.kill();
    supervisor.hold(machine);
    this.#context.lastingFor(forMs, () => supervisor.release(machine));
  }

  #restore() {
    const context = this.#context;
    const world = this.#world;
    const { electionTimeoutMs } = context.swarm;
    const { leader } = world;
    const [follower, ...others] = context.shuffled(world.machines.filter((machine) => machine !== leader));
    const losesWrites = leader !== undefined && others.length > 0 && context.chance(50);
    const machine = losesWrites ? follower : context.pick(world.machines);
    if (losesWrites) {
      const behind = others.slice(0, Math.floor(world.machines.length / 2));
      for (const each of behind) this.#switchOff(each, 4 * electionTimeoutMs);
      world.run(2.5 * electionTimeoutMs);
      this.#switchOff(leader, (4 + context.random.below(8)) * electionTimeoutMs);
    }
    const before = stateOf(machine);
    // Its lease grants end meanwhile.
    this.#switchOff(machine, 1.5 * electionTimeoutMs + 10);
    world.run(1.4 * electionTimeoutMs);
    if (machine.isRunning) machine.kill();
    const image = this.#images.get(machine);
    this.#lose(machine, image, before);
    machine.putBack(image.disk);
    this.restored.add(machine);
  }

  /** `machine` goes back to `image`. */
  #lose(machine, image, { index, term } = stateOf(machine)) {
    const { machines } = this.#world;
    const keeping = machines.filter((each) => {
      const state = each === machine ? image : stateOf(each);
      const isIntact = each === machine || !this.restored.has(each);
      return isIntact && state.securedIndex >= index && state.term >= term;
    });
    if (keeping.length * 2 <= machines.length) this.isBeyondMajority = true;
  }

  #wipe() {
    const { machines } = this.#world;
    if (machines.length < 3 || this.#isMoved) return false;
    const machine = this.#context.chance(70) ? machines[0] : this.#context.pick(machines);
    const isCalm = this.#context.chance(50) && this.#calmDown();
    this.#switchOff(machine, isCalm ? this.#context.swarm.electionTimeoutMs : this.#context.someMs());
    machine.wipe();
    this.wiped = machine;
    // A member calls it in time, unless a fault is in the way.
    if (!isCalm) this.#load.strays.add(machine);
  }

  #clockYear() {
    const machine = (this.#wrongClock ??= this.#context.victim());
    if (machine === undefined || this.#world.machines.length < 3) return false;
    machine.wallOffsetMs = this.#context.pick([
      yearMs,
      yearMs,
      -machine.clocks.wallAt(0) + machine.wallOffsetMs,
      0,
    ]);
  }

  #clocksYear() {
    this.#load.isTimeWrong = true;
    for (const machine of this.#world.machines) machine.wallOffsetMs = yearMs;
    this.#context.lasting(() => {
      for (const machine of this.#world.machines) machine.wallOffsetMs = 0;
    });
  }

  #swap() {
    const pair = this.#context.shuffled(this.#world.machines).slice(0, 2);
    const addresses = pair.map(({ name }) => this.#world.network.addressOf(name));
    return pair.length === 2 && this.#move(pair, (at) => addresses[1 - at]);
  }

  #move(machines, addressOf) {
    const { network } = this.#world;
    // A node finds the others by its option `join`, which has their first addresses and those with a "b".
    if (this.#isMoved || this.wiped !== null || this.clones.size + this.restored.size > 0) return false;
    this.#isMoved = true;
    for (const [at, machine] of machines.entries()) {
      if (machine.isRunning) machine.kill();
      network.move(machine.name, addressOf(at, machine.name));
    }
  }
}

/** What each machine's node had when it was last seen running. */
const lastStates = new WeakMap();

/** To be called after each step of a machine. */
export function recordState(machine) {
  const raft = machine.process?.node.member?.raft;
  if (raft === undefined) return;
  const securedIndex = Math.min(raft.commitIndex, raft.stableIndex);
  lastStates.set(machine, { index: raft.lastIndex, term: raft.currentTerm, securedIndex });
}

function stateOf(machine) {
  return lastStates.get(machine) ?? { index: 0, term: 0, securedIndex: 0 };
}

function imageOf(machine) {
  return { ...stateOf(machine), disk: machine.disk.copy() };
}
