// What Redis Cluster has and Raft leaves no room for: slots are handed over and never given up, and membership is in the log. Each is refused
// with the reason, so that a script made for Redis Cluster says what it stumbled over.

import { errorFor } from "../../resp/errors.ts";
import { type Declaration, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { steeringFacts } from "./members.ts";

const slotsAreOwned = "a slot cannot be unassigned; migrate it with CLUSTER SETSLOT or MIGRATESLOTS";
const epochIsTerm = "the epoch is the Raft term, which only elections increase";

export const refusedClusterCommands: readonly LocalCommand[] = [
  refusedCommand("bumpepoch", epochIsTerm, { tips: ["nondeterministic_output"] }),
  refusedCommand("delslots", slotsAreOwned, { syntax: "slot:int..." }),
  refusedCommand("delslotsrange", slotsAreOwned, { syntax: "range=<start-slot:int end-slot:int>..." }),
  refusedCommand("flushslots", slotsAreOwned),
];

function refusedCommand(
  name: string,
  why: string,
  facts: Partial<Declaration<LocalCommand>> = {},
): LocalCommand {
  return localCommand({
    ...steeringFacts,
    ...facts,
    name: `cluster|${name}`,
    summary: `Not supported: ${why}.`,
    run: (context) => refuse(context, name, why),
  });
}

/** Answers that `subcommand` has no place here, and why. */
export function refuse({ reply }: LocalContext, subcommand: string, why: string): void {
  reply.error(errorFor.notInRaft(`CLUSTER ${subcommand.toUpperCase()}`, why));
}
