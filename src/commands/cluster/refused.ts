// What Redis Cluster has and Raft leaves no room for: slots are handed over and never given up, and membership is in the log. Each is refused
// with the reason, so that a script made for Redis Cluster says what it stumbled over.

import { errorFor } from "../../resp/errors.ts";
import type { ArgumentSpec, LocalCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { steeringFacts } from "./members.ts";

const slotsAreOwned = "a slot cannot be unassigned; migrate it with CLUSTER SETSLOT or MIGRATESLOTS";
const epochIsTerm = "the epoch is the Raft term, which only elections increase";

export const refusedClusterCommands: readonly LocalCommand[] = [
  { ...refusedCommand("bumpepoch", 2, epochIsTerm), tips: ["nondeterministic_output"] },
  refusedCommand("delslots", -3, slotsAreOwned, [slotArgument("slot")]),
  refusedCommand("delslotsrange", -4, slotsAreOwned, [slotRanges()]),
  refusedCommand("flushslots", 2, slotsAreOwned),
];

function refusedCommand(
  name: string,
  arity: number,
  why: string,
  args: readonly ArgumentSpec[] = [],
): LocalCommand {
  return {
    ...steeringFacts,
    name,
    summary: `Not supported: ${why}.`,
    arity,
    arguments: args,
    run: (context) => refuse(context, name, why),
  };
}

/** Answers that `subcommand` has no place here, and why. */
export function refuse({ reply }: LocalContext, subcommand: string, why: string): void {
  reply.error(errorFor.notInRaft(`CLUSTER ${subcommand.toUpperCase()}`, why));
}

function slotArgument(name: string): ArgumentSpec {
  return { name, type: "integer", multiple: true };
}

function slotRanges(): ArgumentSpec {
  const ends = ["start-slot", "end-slot"] as const;
  return {
    name: "range",
    type: "block",
    multiple: true,
    arguments: ends.map((name) => ({ name, type: "integer" })),
  };
}
