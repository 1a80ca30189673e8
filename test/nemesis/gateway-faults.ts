// Faults of a gateway, and of its links to the nodes. Its clients still reach it.

import { type Fault, type Faults, pick, someMember } from "./fault.ts";
import { open } from "./network-rule.ts";
import type { PeerNetwork } from "./peer-network.ts";
import { kill, pause } from "./process-faults.ts";

export const gatewayFaults: Faults = {
  "reset a gateway's link": oneLink((network, gateway, node) => network.reset(gateway, node)),
  "tear a frame of a gateway's link": oneLink((network, gateway, node) => network.tear(gateway, node)),
  "lose a gateway's requests": oneLink((network, gateway, node) => network.cut(gateway, node)),
  "lose a gateway's replies": oneLink((network, gateway, node) => network.cut(node, gateway)),
  "stall a gateway's link": oneLink((network, gateway, node) => network.cutBoth(gateway, node), true),
  // These excuse most deviations of the gateway's clients, so they are rare.
  "kill or pause a gateway": async ({ fleet, random }) =>
    pick(random, [kill, pause, null, null])?.([pick(random, fleet.gateways)]) ?? null,
};

/** Afterwards the link is reset, unless what was held up `arrivesLate`. */
function oneLink(
  work: (network: PeerNetwork, gateway: string, node: string) => void,
  arrivesLate = false,
): Fault {
  return async (context) => {
    const { gateways, network } = context.fleet;
    const gateway = pick(context.random, gateways);
    const node = gateway && (await someMember(context));
    if (node === undefined) return null;
    const name = network.nameOf(gateway.process.port);
    work(network, name, node.name);
    return () => {
      if (!arrivesLate) network.reset(name, node.name);
      network.setRule(name, node.name, open);
      network.setRule(node.name, name, open);
    };
  };
}
