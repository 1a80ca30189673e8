// Nodes that have halted at a command which crashed them twice or needs a corrupt value, and what is to be done about it.

import type { Finding } from "./finding.ts";
import type { HaltView, NodeView } from "./node-view.ts";

/**
 * The command that has to be skipped in a shard with these nodes: the last one at which any has halted, if no node has applied it.
 * Nodes that have halted earlier take the state of one that got further.
 */
export function commandToSkip(nodes: readonly NodeView[]): HaltView | null {
  const halts = nodes.flatMap(({ halt }) => halt ?? []);
  const last = halts.sort((a, b) => a.index - b.index || a.position - b.position).at(-1);
  // A witness advances its applied index without executing commands.
  const dataNodes = nodes.filter(({ isWitness }) => !isWitness);
  return last === undefined || dataNodes.some(({ appliedIndex }) => (appliedIndex ?? 0) >= last.index)
    ? null
    : last;
}

/** One finding for each node that has halted. */
export function haltedNodes(nodes: readonly NodeView[]): readonly Finding[] {
  const toSkip = commandToSkip(nodes);
  const halted = nodes.filter(({ halt }) => halt !== null);
  if (toSkip === null)
    return halted.map(({ address, halt }) => ({
      // Manual: `has halted: it` The node has [halted](halted-nodes.md), and another member has applied the command.
      severity: "risk",
      text: `${address} has halted: it ${causeOf(halt!)}.`,
      advice:
        halt!.corruptKey !== undefined
          ? "Another node has applied that entry, and the halted node will copy its state automatically. If that node has corrupt keys too, delete or overwrite those."
          : halt!.position === 0
            ? "Another node has the data, and the halted node will copy its state automatically. If that fails on the same key, save the key with DUMP, delete it, and run BGSAVE on the leader."
            : "Another node has applied that command, and the halted node will copy its state automatically. See the halted node's log for the cause of the crash: it may have too little memory.",
      command: "",
    }));
  const there = halted.filter(({ halt }) => halt?.index === toSkip.index).map(({ address }) => address);
  if (toSkip.corruptKey !== undefined)
    return [
      {
        // Manual: `If none has the value, the leader declares the key lost` A logged write needs [a corrupt value](repair.md#lost-keys).
        severity: "down",
        text: `Reads and writes fail: ${there.join(", ")} ${causeOf(toSkip)}, and no node that answers has applied it.`,
        advice:
          "Start all members. If none has the value, the leader declares the key lost and continues by itself. Below feature level 17 it cannot do that for a command that may have been acknowledged: remove max-feature-level, and finish the upgrade.",
        command: "",
      },
    ];
  const isValue = toSkip.position === 0;
  return [
    {
      // Manual: `and no node that answers has` All nodes have halted: [skip the command](halted-nodes.md#skip-the-command).
      severity: "down",
      text: `Reads and writes fail: ${there.join(", ")} ${causeOf(toSkip)}, and no node that answers has ${isValue ? "the data" : "applied it"}.`,
      advice: isValue
        ? "Drop the key, with the password and TLS flags that vlot doctor needs. Its bytes are kept in a file. The node's log names any further such keys, which are dropped with it."
        : "Stop the client that sends this command, then skip the command, with the password and TLS flags that vlot doctor needs. The skip is refused if the command may have been acknowledged.",
      command: `vlot skip ${there[0]}`,
    },
  ];
}

function causeOf({ corruptKey, position, text }: HaltView): string {
  if (corruptKey !== undefined) return `needs the corrupt value of key ${corruptKey} for ${text}`;
  return position === 0 ? `cannot decode ${text}` : `crashed twice while applying ${text}`;
}
