// The backlog of a witness, in the histories that have one. Data nodes are switched off until the leader needs the witness for a
// majority, a client writes up to twice the smallest `witness-log-size`, and the leader fails just as those nodes return. If the fault
// budget allows it, the leader may lose its disk. The witness then has to pass its entries on. If it has dropped some, the cluster has
// to wait for a node that has them.

import type { SeededRandom } from "../../../src/base/random.ts";
import { awaitedNodes } from "../../../src/node/membership/copies.ts";
import { type Procedure, runProcedure } from "../procedure.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { wipeDisk } from "./disk-faults.ts";
import type { FaultContext } from "./fault-context.ts";
import { ask, found } from "./left-behind.ts";

/** One call of `strike` in so many begins. */
const strikeEvery = 40;
const valueBytes = 8 * 1024;
const writeCounts = [1, 3, 6];
const overflowingCount = 16;
/** Narrower connections would be busy for longer than any fault lasts. */
const pipeBytesMin = 4096;
/** In election timeouts. */
const leaderAway = 4;

export class WitnessBacklog {
  readonly counts = {
    "witness-backlog": 0,
    "witness-backlog-wipe": 0,
    "witness-leads": 0,
    "witness-awaits-node": 0,
  };
  readonly #random: SeededRandom;
  #isBusy = false;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** The faults should not end yet. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** To be called every few milliseconds while faults strike. */
  strike(context: FaultContext): void {
    const { budget, world } = context;
    for (const { process } of world.running) {
      const member = process!.node.member;
      if (member?.witness == null || member.raft.role !== "leader") continue;
      this.counts["witness-leads"] = 1;
      if (awaitedNodes(member, process!).length > 0) this.counts["witness-awaits-node"] = 1;
    }
    if (this.counts["witness-backlog"] > 0 || this.#random.below(strikeEvery) > 0) return;
    const { leader } = world;
    if (leader?.process?.node.disposition !== "serve" || !budget.allowsRemoval) return;
    this.counts["witness-backlog"]++;
    this.#isBusy = true;
    runProcedure(world, this.#build(context, leader), () => (this.#isBusy = false));
  }

  *#build(context: FaultContext, leader: VirtualMachine): Procedure {
    const { supervisor, swarm, world } = context;
    const followers = world.running.filter(
      (machine) => machine !== leader && !machine.isWitness && machine.process!.node.state === "up",
    );
    const away = context.shuffled(followers).slice(0, Math.ceil(followers.length / 2));
    for (const machine of away) switchOff(context, machine);
    const canOverflow = leader.process!.config.get("witness-log-size") < overflowingCount * valueBytes;
    const wanted = canOverflow && context.chance(70) ? overflowingCount : context.pick(writeCounts)!;
    const count = swarm.network.pipeBytes < pipeBytesMin ? 1 : wanted;
    for (let left = count; left > 0 && !context.isOver; left--)
      yield ask(leader, "SET", "backlog", "x".repeat(valueBytes));
    yield ask(leader, "DEL", "backlog");
    for (const machine of away) supervisor.release(machine);
    yield* found(context, () => away.some(({ process }) => process?.node.state === "up") || null);
    if (context.isOver || supervisor.isHeld(leader)) return;
    if (
      context.chance(90) &&
      leader === world.leader &&
      context.budget.allowsRemoval &&
      wipeDisk(context, leader)
    )
      return void this.counts["witness-backlog-wipe"]++;
    switchOff(context, leader);
    yield { kind: "pause", forMs: leaderAway * swarm.electionTimeoutMs };
    supervisor.release(leader);
  }
}

function switchOff({ supervisor }: FaultContext, machine: VirtualMachine): void {
  supervisor.hold(machine);
  if (machine.isRunning) machine.cutPower();
}
