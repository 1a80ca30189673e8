// Lasting faults under which nodes still hear something of each other, so that a timeout alone does not get around them. A history has one
// kind. The core (lasting-faults.ts) can serve under each.

import type { Random } from "../../../src/base/random.ts";
import type { GatewayWorld } from "../gateways/gateway-world.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";

export const pathFaults = [
  "small-packets",
  "gateway-small-packets",
  "new-addresses",
  "stalled-connection",
] as const;
export type PathFault = (typeof pathFaults)[number];

const packetBytesMax = 1400;
const largeValue = "x".repeat(5000);

export interface PathFaultScene {
  readonly world: GatewayWorld;
  readonly random: Random;
  readonly voters: readonly VirtualMachine[];
  /** Without the leader. */
  readonly core: readonly VirtualMachine[];
  /** A hash tag on the shard. */
  readonly tag: string;
  readonly record: (name: string, detail?: string) => void;
}

/** Gives each machine an IP address, before the nodes start. */
export function numberMachines({ whole }: GatewayWorld): void {
  for (const [at, { name }] of whole.machines.entries()) whole.network.renumber(name, `10.1.0.${at + 1}`);
}

/** The faults to strike, one after the other. */
export function drawPathFaults(kind: PathFault, scene: PathFaultScene): (() => void)[] {
  const { core, random, record, voters, world } = scene;
  const { network } = world.whole;
  const leader = voters.find(({ process }) => process!.node.leading)!;
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)]!;
  switch (kind) {
    case "small-packets":
      return [() => limit(scene, leader, core, "both")];
    case "gateway-small-packets":
      return world.gateways.map(
        (gateway) => () => limit(scene, gateway, [leader], pick(["to", "from", "both"])),
      );
    case "new-addresses": {
      const kept = pick(voters);
      return voters.flatMap(({ name }) => {
        const address = network.addressOf(name).replace("10.1.0.", "10.1.0.1") + "0";
        const strike = (): void => {
          record(name, ` (${address})`);
          network.renumber(name, address);
        };
        return name === kept.name ? [] : strike;
      });
    }
    case "stalled-connection":
      return Array.from({ length: 4 }, () => () => {
        const one = pick(voters);
        const other = pick([...voters.filter((each) => each !== one), ...world.gateways]);
        if (network.stallOne(one.name, other.name)) record(one.name, ` (with ${other.name})`);
      });
  }
}

/** The fault shows with the first large packet, so a client of `one` sends and reads a large value at once. */
function limit(
  { record, tag, world }: PathFaultScene,
  one: { readonly name: string },
  others: readonly VirtualMachine[],
  way: string,
): void {
  const { network } = world.whole;
  for (const { name } of others) {
    record(one.name, ` (${way} ${name})`);
    if (way !== "from") network.limitPackets(one.name, name, packetBytesMax);
    if (way !== "to") network.limitPackets(name, one.name, packetBytesMax);
  }
  const client = world.whole.connect(one.name);
  client.send(["SET", `{${tag}}packet`, largeValue], () => undefined);
  client.send(["GET", `{${tag}}packet`], () => undefined);
}
