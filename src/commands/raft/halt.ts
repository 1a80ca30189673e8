// RAFT.SKIP, by which an operator has all replicas leave out a command that crashes them, and RAFT.HALT, by which nodes ask each other
// about such a command (node/repair/halt-recovery.ts).

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { ApplyState, SkipRequest } from "../../engine/ports/halt-port.ts";
import { errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { outcomeLater } from "../outcome-later.ts";
import { raftFacts } from "./facts.ts";

const skip = localCommand({
  ...raftFacts,
  name: "raft.skip",
  summary: "Makes all nodes skip the logged command at which they have halted.",
  complexity: "O(N) with N nodes",
  syntax: "index:int position:int [FORCE]",
  run({ client, cluster, reply }, args) {
    const request = skipRequestOf(args.slice(1));
    if (request === null) return reply.error(errors.syntax);
    if (cluster.halts === null) return reply.error(errors.noCluster);
    cluster.halts.skip(request, true, outcomeLater(client));
  },
});

const halt = localCommand({
  ...raftFacts,
  name: "raft.halt",
  summary: "Internal: reports how far this node has applied the log, or helps a halted node recover.",
  syntax: "operation=<STATE | SKIP <index:int position:int [FORCE]> | SNAPSHOT <node-id:int index:int>>",
  isAllowedForNodes: true,
  run({ client, cluster: { halts }, reply }, args) {
    if (halts === null) return reply.error(errors.noCluster);
    const word = args[1]?.toUpperCase();
    if (word === "STATE" && args.length === 2) {
      reply.array(stateFields.length);
      for (const field of stateFields) reply.integer(halts.state[field]);
      return;
    }
    const request = word === "SKIP" ? skipRequestOf(args.slice(2)) : null;
    if (request !== null) return halts.skip(request, false, outcomeLater(client));
    const [nodeId = null, index = null] = args.slice(2).map((text) => parseSafeInteger(text));
    if (word !== "SNAPSHOT" || args.length !== 4 || nodeId === null || index === null)
      return reply.error(errors.syntax);
    const error = halts.sendSnapshot(nodeId, index);
    if (error === null) reply.ok();
    else reply.error(error);
  },
});

/** In the order of the reply to RAFT.HALT STATE. */
const stateFields = [
  "nodeId",
  "appliedIndex",
  "answeredIndex",
  "haltIndex",
  "haltPosition",
  "answeredPosition",
  "revision",
  "corruptCount",
] as const;

/** The state in a reply to RAFT.HALT STATE. A field that an older build does not send is 0, as are all for any other reply. */
export function applyStateOf(reply: ReplyValue | null): ApplyState {
  const items = reply?.kind === "array" ? reply.items : [];
  const state = {} as Record<(typeof stateFields)[number], number>;
  for (const [at, field] of stateFields.entries()) {
    const item = items[at];
    state[field] = item?.kind === "integer" ? Number(item.value) : 0;
  }
  return state;
}

/** The arguments that follow RAFT.SKIP or RAFT.HALT SKIP. */
export function skipArgs({ index, position, isForced }: SkipRequest): string[] {
  return [String(index), String(position), ...(isForced ? ["FORCE"] : [])];
}

function skipRequestOf([
  indexText = "",
  positionText = "",
  force,
  ...rest
]: readonly string[]): SkipRequest | null {
  const index = parseSafeInteger(indexText) ?? 0;
  const position = parseSafeInteger(positionText) ?? -1;
  const isForced = force?.toUpperCase() === "FORCE";
  if (index < 1 || position < 0 || (force !== undefined && !isForced) || rest.length > 0) return null;
  return { index, position, isForced };
}

export const haltCommands: readonly LocalCommand[] = [halt, skip];
