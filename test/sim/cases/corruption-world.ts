// Clusters in which no majority can replace a node, with keys in checkpoints whose bits a case flips.

import { filesOf } from "../../../src/node/tier/tiering.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { Settings } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { checkpointSettings, memberOf, overwrite, save, tierPath } from "./checkpoint-world.ts";
import { Talk } from "./talk.ts";

/** Only the values that are to be corrupted have this text. */
export const mark = "~".repeat(100);

export const corruptReply = (key: string): string =>
  `-ERR the value of key "${key}" is corrupt: delete or overwrite the key, or restore it from a backup with vlot restore --keys --replace`;

/** `voting` has that option of each node. The `lines` and the strings of `checkpointWorld` are in a checkpoint. An exit throws. */
export function corruptionWorld(
  voting: readonly string[],
  lines: readonly string[] = [],
  settings: Settings = {},
): VirtualWorld {
  const world = new VirtualWorld({
    seed: 1,
    machines: voting.length,
    settings: {
      ...checkpointSettings,
      "follower-proxy": "yes",
      "tier-memory": "1",
      "tier-scrub-interval": "0",
      ...settings,
    },
    settingsOf: (name) => ({ voting: voting[Number(name.slice(1)) - 1] ?? "no" }),
  });
  world.formCluster();
  const failed = new Talk(world, "n1").ask(...lines).find((reply) => reply.startsWith("-"));
  if (failed !== undefined) throw new Error(failed);
  overwrite(world, 0);
  for (const { name } of world.machines) save(world, name);
  return world;
}

/** Flips a bit in every stored copy of `mark`. */
export function flipMarks(machine: VirtualMachine): void {
  machine.damage((disk) => {
    for (const [name, bytes] of disk.files(tierPath))
      for (const { index } of Buffer.from(bytes)
        .latin1Slice()
        .matchAll(/~{50,}/g))
        disk.damage(`${tierPath}/${name}`, index + 10, 1);
  });
}

/** Flips a bit in the frame that the record of a cold key refers to: the whole value, or the tables of its pages. */
export function flipStored(world: VirtualWorld, name: string, key: string): void {
  const { keyspace } = memberOf(world, name).replica.stateMachine;
  const { pages } = filesOf(keyspace.tier!);
  const { address } = pages.places.get(keyspace.db(0).peek(key, true)!.cold!.stored);
  const segment = pages.segmentOf(address);
  world.machine(name).damage((disk) => disk.damage(segment.path, address - segment.address + 10, 1));
}

/** The corrupt and the lost keys of that node, by INFO. */
export function reportedKeys(world: VirtualWorld, name: string): string[] {
  world.run(200);
  const [info] = new Talk(world, name).ask("INFO tier");
  return Array.from(info!.matchAll(/tier_corrupt_key_\d+:.*key=(\S+)/g), ([, key]) => key!).toSorted();
}

export function restart(world: VirtualWorld, name: string): void {
  world.machine(name).kill();
  world.machine(name).start();
  world.runUntil("the start", () => world.machine(name).process?.node.member?.isLoading === false);
  world.run(500);
}
