// The backlog of a witness, in the histories that have one. Data nodes are switched off until the leader needs the witness for a
// majority, a client writes up to twice the smallest `witness-log-size`, and the leader fails just as those nodes return. The witness
// then has to pass its entries on. If it has dropped some, the cluster has to wait for a node that has them.

import { SeededRandom } from "../../../src/base/random.ts";
import { awaitedNodes } from "../../../src/node/membership/copies.ts";
import { type Procedure, runProcedure } from "../procedure.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { FaultContext } from "./fault-context.ts";
import { ask } from "./left-behind.ts";

/** One call of `strike` in so many begins. */
const strikeEvery = 40;
const valueBytes = 8 * 1024;
const writeCounts = [1, 6, 16, 16];
/** Narrower connections would be busy for longer than any fault lasts. */
const pipeBytesMin = 4096;
/** In election timeouts. */
const leaderAwayMax = 6;

export class WitnessBacklog {
  readonly counts = { "witness-backlog": 0, "witness-leads": 0, "witness-awaits-node": 0 };
  readonly #random: SeededRandom;
  #isBusy = false;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed, strikeEvery);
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
    if (leader === undefined || leader.isWitness || !budget.allowsRemoval) return;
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
    const count = swarm.network.pipeBytes < pipeBytesMin ? 1 : context.pick(writeCounts)!;
    for (let left = count; left > 0 && !context.isOver; left--)
      yield ask(leader, "SET", "backlog", "x".repeat(valueBytes));
    yield ask(leader, "DEL", "backlog");
    for (const machine of away) supervisor.release(machine);
    if (context.isOver || supervisor.isHeld(leader)) return;
    switchOff(context, leader);
    yield { kind: "pause", forMs: this.#random.below(leaderAwayMax * swarm.electionTimeoutMs) };
    supervisor.release(leader);
  }
}

function switchOff({ supervisor }: FaultContext, machine: VirtualMachine): void {
  supervisor.hold(machine);
  if (machine.isRunning) machine.cutPower();
}
