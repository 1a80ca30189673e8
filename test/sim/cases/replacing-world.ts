// Three voters and a spare, whose leader replaces a voter that is silent for `deadMs`.

import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { dataPath, type Settings } from "../world/virtual-process.ts";
import { VirtualWorld, type WorldOptions } from "../world/virtual-world.ts";
import { idOf } from "./node-lives.ts";

const deadMs = 1000;

/** n3 is a witness that votes, and n5 a spare one. */
export const withWitnesses: Partial<WorldOptions> = {
  machines: 5,
  settingsOf: (name) => (["n3", "n5"].includes(name) ? { role: "witness" } : {}),
};

/** n1 has bootstrapped the cluster, which has the key `k`. It gets the settings `later` for its restarts. */
export function replacingWorld(later: Settings = {}, options: Partial<WorldOptions> = {}): VirtualWorld {
  const settings = { "voter-count": "3", "dead-member-timeout": String(deadMs), ...options.settings };
  const world = new VirtualWorld({ seed: 5, machines: 4, ...options, settings });
  world.formCluster();
  world.expectCall("n1", ["SET", "k", "v"], /^OK$/);
  world.settle();
  world.machine("n1").reconfigure(later);
  return world;
}

/** Cuts the machine's power until the leader has removed its node, whose id is returned. */
export function timeOut(world: VirtualWorld, machine: VirtualMachine): number {
  const id = idOf(machine);
  machine.cutPower();
  world.runUntil(`node ${id} is removed`, () => {
    const members = world.leader?.process?.node.member?.raft.committedMembership.members ?? [];
    return members.filter(({ voting }) => voting).length === 3 && members.every((each) => each.id !== id);
  });
  return id;
}

/** Starts a removed node, which learns of its removal and exits. */
export function letLeave(world: VirtualWorld, machine: VirtualMachine): void {
  machine.start();
  world.runUntil(`${machine.name} has left`, () => machine.hasLeft);
}

/** Waits until the machine's node is a member of the leader's cluster, and has its data. */
export function untilMember(world: VirtualWorld, machine: VirtualMachine): void {
  world.runUntil(`${machine.name} is a member`, () => {
    const isListed = world.leader?.process?.node.member?.memberOf(idOf(machine)) !== undefined;
    return isListed && machine.process?.node.isLoading === false;
  });
}

/** The value of a field of INFO; "" if there is none. */
export function infoField(world: VirtualWorld, { name }: VirtualMachine, field: string): string {
  return new RegExp(`^${field}:(.*)$`, "m").exec(textOf(world.call(name, ["INFO", "raft"])))?.[1] ?? "";
}

/** The folders of earlier nodes on the machine's disk. */
export function setAsideOn({ disk }: VirtualMachine): string[] {
  return disk.list(dataPath).filter((name) => /^(removed|damaged|diverged|recovered|discarded)/.test(name));
}
