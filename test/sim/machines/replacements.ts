// What an autoscaler does to a cluster with `voter-count` and `dead-member-timeout`. Those are set once, and then no command is sent: a new
// machine only has `join` and its role. A machine whose node has been removed starts again, and so joins as a new node.
//
//   replace-destroyed      a voter is destroyed, and a new machine starts
//   replace-partitioned    a voter is only cut off, and a new machine starts. The voter returns later
//   split-at-replacement   just as the leader appends that voter's removal, the network splits: the voter is with a majority of the old
//                          voters, none of which has that entry, and the leader is with the new machine

import { isCurrent } from "../../../src/node/membership/copies.ts";

export const replacementsMax = 3;
/** In election timeouts. */
const partitionLastsMax = 20;
const splitLasts = 6;
const ignore = () => undefined;

export class Replacements {
  #context;
  #world;
  #destroyedIds = [];
  #count = 0;
  /** By index, the `term` of an entry and the `name` of a machine that has committed it. */
  #committed = new Map();
  /** The voter that is cut off now: its `machine` and `id`, and the function to `reconnect` it, and whether the network `splits` at its removal. */
  #partitioned = null;

  constructor(context) {
    this.#context = context;
    this.#world = context.world;
    const stepped = (machine) => this.#stepped(machine);
    this.#world.observers.push({ started: ignore, stepped, stopped: ignore, diskChanged: ignore });
    for (const machine of this.#world.machines) machine.reconfigure({ init: "no", id: "0" });
    const { electionTimeoutMs, machines } = context.swarm;
    const timeoutMs = (2 + context.random.below(4)) * electionTimeoutMs;
    const settings = ["voter-count", String(machines), "dead-member-timeout", String(timeoutMs)];
    this.#world.expectCall(this.#world.leader.name, ["CONFIG", "SET", ...settings], /^OK$/);
  }

  /** Replaces a voter if all are current: the loss of a second one would be beyond what the cluster survives. */
  strike() {
    const context = this.#context;
    const { machines } = this.#world;
    if (this.#count === replacementsMax || this.#partitioned !== null || !this.#areVotersCurrent()) return;
    const machine = context.victim();
    const { member } = machine.process.node;
    if (this.#world.leader.process.node.member.memberOf(member?.id)?.voting !== true) return;
    const name = `n${context.swarm.machines + ++this.#count}`;
    const role = machine.isWitness ? "witness" : "node";
    const successor = this.#world.newMachine({ name, settings: { role } });
    successor.diskSpeed = context.swarm.diskSpeed;
    machines.push(successor);
    successor.start();
    const kind = context.chance(40) ? "replace-destroyed" : "replace-partitioned";
    this.#world.trace.event("----", `${kind}: ${machine.name} by ${name}`);
    context.struck(kind);
    if (kind === "replace-partitioned") return this.#partition(machine, member.id);
    machine.cutPower();
    machines.splice(machines.indexOf(machine), 1);
    this.#destroyedIds.push(member.id);
  }

  /** To be called every few milliseconds. */
  poll() {
    for (const machine of this.#world.running) this.#checkCommitted(machine);
    for (const machine of this.#world.machines.filter(({ hasLeft }) => hasLeft)) {
      this.#context.struck("removed-node-exited");
      machine.start();
    }
  }

  /** Whether the leader `member` has `voter-count` voters, and no member but those on the machines. */
  isComplete({ members }) {
    const voters = members.filter(({ voting }) => voting);
    return voters.length === this.#context.swarm.machines && members.length === this.#world.machines.length;
  }

  /** Throws if this node and another one have committed different entries at one index. */
  #checkCommitted({ name, process }) {
    const raft = process.node.member?.raft;
    if (raft === undefined) return;
    const { commitIndex, firstIndex } = raft;
    for (let index = commitIndex; index >= firstIndex; index--) {
      const term = raft.termAt(index);
      const known = this.#committed.get(index);
      if (known?.term === term) return;
      if (known !== undefined)
        throw new Error(
          `two majorities: ${known.name} has committed entry ${index} of term ${known.term}, and ${name} one of term ${term}`,
        );
      this.#committed.set(index, { name, term });
    }
  }

  #areVotersCurrent() {
    const { leader, running } = this.#world;
    const process = leader?.process;
    if (process?.node.disposition !== "serve" || process.isStandingStill) return false;
    const { member } = process.node;
    const { raft } = member;
    const voters = raft.peers().filter(({ voting }) => voting);
    return (
      running.every((each) => each.process.node.currentTerm <= raft.currentTerm) &&
      raft.membershipIndex <= raft.commitIndex &&
      voters.length + 1 === this.#context.swarm.machines &&
      voters.every((peer) => !this.#destroyedIds.includes(peer.id) && isCurrent(peer, member, process))
    );
  }

  #partition(machine, id) {
    const context = this.#context;
    const mend = this.#cutOff([machine]);
    const partitioned = { machine, id, splits: context.chance(70), reconnect: mend };
    this.#partitioned = partitioned;
    context.lastingFor(
      (4 + context.random.below(partitionLastsMax)) * context.swarm.electionTimeoutMs,
      () => {
        mend();
        if (this.#partitioned === partitioned) this.#partitioned = null;
      },
    );
  }

  #stepped(stepping) {
    const context = this.#context;
    const member = stepping.process?.node.member;
    if (this.#partitioned?.splits !== true || member?.raft.role !== "leader") return;
    const { id, machine, reconnect } = this.#partitioned;
    if (member.memberOf(id) !== undefined) return;
    this.#partitioned.splits = false;
    const { committedMembership } = member.raft;
    const voterIds = committedMembership.members.filter(({ voting }) => voting).map((each) => each.id);
    const others = this.#world.running.filter(
      (each) => each !== stepping && each !== machine && voterIds.includes(each.process.node.nodeId),
    );
    const side = [machine, ...context.shuffled(others).slice(0, Math.floor(voterIds.length / 2))];
    this.#world.trace.event("----", `split-at-replacement: ${side.map(({ name }) => name).join(" ")}`);
    context.struck("split-at-replacement");
    context.lastingFor(splitLasts * context.swarm.electionTimeoutMs, this.#cutOff(side));
    reconnect();
  }

  /** Cuts `side` off from all other machines. The result undoes that, and may be called again. */
  #cutOff(side) {
    const { machines, network } = this.#world;
    const others = machines.filter((machine) => !side.includes(machine));
    const mends = side.flatMap((one) =>
      others.flatMap(({ name }) => [network.cut(one.name, name), network.cut(name, one.name)]),
    );
    return () => {
      for (const mend of mends.splice(0)) mend();
    };
  }
}
