// What the scenes with snapshots begin with: a cluster with files so small that a few writes fill several, and a disk
// that treats one of its files badly.

import { expect } from "bun:test";
import type { DiskFile } from "../../src/storage/disk/disk.ts";
import type { Settings } from "../sim/world/virtual-process.ts";
import type { VirtualMachine } from "../sim/world/virtual-machine.ts";
import type { VirtualWorld } from "../sim/world/virtual-world.ts";
import { ask, clusterOf, leaderOf, othersThan, sendAll } from "./scene.ts";

/** Nothing is compacted unless somebody asks for it. */
const onRequest: Settings = { "log-segment-size": "4kb", "log-max-file-size": "0" };

export function compactingCluster(seed: number, machines: number, settings: Settings = {}): VirtualWorld {
  return clusterOf(seed, machines, { ...onRequest, ...settings });
}

const keysPerEntry = 5;

/** Sets `count` keys, a few in each entry of the log. */
export function fill(world: VirtualWorld, name: string, count: number, sizeBytes = 300): void {
  for (let from = 0; from < count; from += keysPerEntry) {
    const keys = Array.from({ length: Math.min(keysPerEntry, count - from) }, (_, at) => from + at);
    const commands = keys.map((key) => `SET ${name}:${key} ${"v".repeat(sizeBytes)}`);
    const answers = sendAll(world, leaderOf(world), ...commands);
    world.runUntil("all are set", () => answers.length === keys.length);
    expect(new Set(answers)).toEqual(new Set(["OK"]));
  }
}

/** Has the node make a snapshot of all that it has applied, and shorten its log. */
export function compact(world: VirtualWorld, name: string): void {
  expect(ask(world, name, "RAFT.DEBUG COMPACT")).toBe("OK");
}

/** Ends all faults; then every node has the same data. */
export function expectAgreement(world: VirtualWorld): void {
  world.settle();
  const states = world.running.map(({ process }) => process?.node.diagnostics.digest());
  for (const state of states) expect(state).toEqual(states[0]);
}

/** A follower that is off, and for which the others' logs begin too late. */
export function clusterWithStraggler(seed: number): { world: VirtualWorld; straggler: VirtualMachine } {
  const world = compactingCluster(seed, 3);
  const [name = "", other = ""] = othersThan(world, leaderOf(world));
  fill(world, "old", 30);
  world.settle();
  const straggler = world.machine(name);
  straggler.kill();
  fill(world, "new", 60);
  world.runUntil("the other one has it", () => appliedBy(world, other) === appliedBy(world, leaderOf(world)));
  compact(world, other);
  compact(world, leaderOf(world));
  return { world, straggler };
}

/** Index of the last entry that the node has applied. */
export function appliedBy(world: VirtualWorld, name: string): number {
  const replica = world.machine(name).process?.node.member?.replica;
  replica?.finishEntry();
  return replica?.stateMachine.appliedIndex ?? 0;
}

/** How many snapshots the process has taken over from leaders. */
export function receivedBy({ process }: VirtualMachine): number {
  return process?.node.member?.exchange.received ?? 0;
}

/** From now on `change` stands between the machine's processes and the files whose path has `part` in it. */
export function meddle(machine: VirtualMachine, part: string, change: (file: DiskFile) => DiskFile): void {
  const { disk } = machine;
  const open = disk.open.bind(disk);
  const create = disk.create.bind(disk);
  disk.open = (path) => (path.includes(part) ? change(open(path)) : open(path));
  disk.create = (path, sizeBytes) =>
    path.includes(part) ? change(create(path, sizeBytes)) : create(path, sizeBytes);
}
