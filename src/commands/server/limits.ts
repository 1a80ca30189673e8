// RAFT.LIMITS: the leader puts its limits on memory and work into the replicated state, where every replica checks them.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { replicatedLimitsLevel } from "../../base/version.ts";
import { evictionScopes, type Limits } from "../../keyspace/limits.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";

/** `RAFT.LIMITS memory-bytes eviction-scope script-steps`. */
export const limitsCommand = dataCommand({
  name: "raft.limits",
  summary: "Sets the limits under which all nodes apply commands.",
  since: "0.1.0",
  group: "raft",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  level: replicatedLimitsLevel,
  syntax: "memory-bytes:int eviction-scope script-steps:int",
  run({ keyspace, reply }, args) {
    const memoryBytes = parseSafeInteger(args[1] ?? "") ?? -1;
    const evicts = evictionScopes.find((scope) => scope === args[2]);
    const scriptSteps = parseSafeInteger(args[3] ?? "") ?? -1;
    if (memoryBytes < 0 || evicts === undefined || scriptSteps < 0) return reply.error(errors.syntax);
    if (scriptSteps !== keyspace.limits.scriptSteps) keyspace.refusedScripts.clear();
    keyspace.limits = { memoryBytes, evicts, scriptSteps };
    reply.ok();
  },
});

/** The write that sets `limits`. */
export function limitsArgs({ memoryBytes, evicts, scriptSteps }: Limits): readonly string[] {
  return [limitsCommand.name, String(memoryBytes), evicts, String(scriptSteps)];
}

export const limitsCommands: readonly Command[] = [limitsCommand];
