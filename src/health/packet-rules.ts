// Paths that deliver small packets and drop large ones, as the nodes have found between each other, or this tool on its way to a node.

import { shellWord } from "../base/quoting.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import type { NodeAnswer } from "./node-view.ts";

const advice =
  "The nodes run, so do not replace them. Lower the MTU of the machines' interfaces to that of the tunnel or VPN between them, or let the ICMP messages of path MTU discovery pass. " +
  "This ping fails for as long as packets of 1,500 bytes do:";

/** One finding for each path. */
export function droppedPackets(answers: readonly NodeAnswer[]): readonly Finding[] {
  return answers.flatMap(({ address, answersPing, info, peers }) => {
    if (answersPing === true) return finding("this machine", address, "");
    return peers.flatMap((peer) => {
      if (!peer.dropsLargePackets) return [];
      // A node that is asked on its own machine has a loopback address here.
      const listed = answers
        .flatMap((each) => each.peers)
        .find(({ id }) => String(id) === info.get("raft_node_id"));
      const effect = " Neither can replicate large writes to the other.";
      return finding(formatAddress(listed?.address ?? address), peer.address, effect);
    });
  });
}

function finding(one: string, other: Address, effect: string): Finding {
  return {
    // Manual: `but large ones do not` The path has [a smaller MTU](guarantees.md#lost-large-packets) than the machines assume.
    severity: "risk",
    text: `Small packets pass between ${one} and ${formatAddress(other)}, but large ones do not.${effect}`,
    advice,
    command: `ping -M do -s 1472 ${shellWord(other.host)}`,
  };
}
