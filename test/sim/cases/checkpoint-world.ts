// Nodes whose logs are compacted by checkpoints.

import { dataPath } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

export const tierPath = `${dataPath}/node/tier`;
export const keyCount = 40;
export const valueOf = (at, round = 0) => `${round}:${at}:`.padEnd(300, "x");
export const numbers = (count) => Array.from({ length: count }, (_, at) => at);
export const memberOf = (world, name) => world.machine(name).process.node.member;
/** No snapshot is made unless a client asks for it, and the log that it covers goes at once. */
export const checkpointSettings = {
  "tier-memory": "2kb",
  "log-segment-size": "4kb",
  "log-max-file-size": "0",
};

/** The strings `s0` and so on are in a checkpoint on every node that has a tier. */
export function checkpointWorld(machines, options = {}) {
  const settings = { ...checkpointSettings, ...options.settings };
  const world = new VirtualWorld({ seed: 1, machines, ...options, settings });
  world.formCluster();
  overwrite(world, 0);
  for (const { name } of world.machines) save(world, name);
  return world;
}

/** Sets every `step`-th string to its value of that round. */
export function overwrite(world, round, step = 1) {
  const keys = numbers(keyCount).filter((at) => at % step === 0);
  new Talk(world, world.leader.name).ask(...keys.map((at) => `SET s${at} ${valueOf(at, round)}`));
  world.run(100);
}

export function save(world, name) {
  world.runUntil("no snapshot is being made", () => memberOf(world, name).compactor.making === null);
  world.expectCall(name, ["SAVE"], /^OK$/);
}

/** Stops the follower of `shard`, runs `change`, and has the others drop its next entry from their logs. */
export function leaveBehind(shard, follower, change) {
  shard.settle();
  save(shard, follower.name);
  follower.kill();
  change();
  const filling = `SET {b}filling ${"x".repeat(16_000)}`;
  new Talk(shard, shard.leader.name).ask(filling);
  new Talk(shard, shard.leader.name).ask(filling, "DEL {b}filling");
  new Talk(shard, shard.leader.name).ask("DEL {b}filling");
  shard.run(100);
  for (const { name } of shard.running) save(shard, name);
}

export function allValues(world, name) {
  return new Talk(world, name).ask(...numbers(keyCount).map((at) => `GET s${at}`));
}

/** Flips a bit in the stored value of that string, and returns the path of its file. */
export function flipValue(machine, at) {
  const [name, bytes] = [...machine.disk.files(tierPath)].find(([, each]) =>
    Buffer.from(each).includes(valueOf(at)),
  );
  machine.damage((disk) =>
    disk.damage(`${tierPath}/${name}`, Buffer.from(bytes).indexOf(valueOf(at)) + 100, 1),
  );
  return `${tierPath}/${name}`;
}
