// Requeues elements that were popped for a blocked client after it disconnected. That happens if the entry that unblocks the client comes
// after the push in the log. The client's node sends this command with the undelivered reply. Other clients may have changed the key
// meanwhile; elements that it can no longer hold are dropped.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { sharedSettingsLevel } from "../../base/version.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import { keysOf } from "../../engine/keys-of.ts";

/** `RAFT.GIVEBACK count text … command argument …`: `count` strings of the undelivered reply, then the command that popped them. */
export const requeueCommand = dataCommand({
  name: "raft.giveback",
  summary: "Internal: requeues elements that were popped for a client that had disconnected.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(N) with N elements; O(N log M) for a sorted set of M members",
  flags: ["write", "noscript", "no_multi"],
  effects: "from-handler",
  internal: true,
  level: sharedSettingsLevel,
  arity: -4,
  syntax: "count:int text... command argument...",
  innerCall: requeuedCall,
  permitsGateway(args, rights, dbIndex) {
    const call = requeuedCall(args);
    const command = rights.commands.match(call)?.command;
    if (command?.scope !== "data" || command.requeue === undefined || !rights.mayRun({ args: call, dbIndex }))
      return false;
    // The reply of a pop begins with the key to which the elements return. A move takes its keys from the call.
    return command.pop === undefined || keysOf(command, call).some((at) => call[at] === args[2]);
  },
  run(context, args) {
    const { reply } = context;
    const call = requeuedCall(args);
    const found = call.length > 0 ? context.commands.lookup(call) : null;
    if (found?.kind !== "command" || found.command.scope !== "data" || found.command.requeue === undefined)
      return reply.error(errors.syntax);
    found.command.requeue(context, call, args.slice(2, args.length - call.length));
    reply.ok();
  },
});

/** The original call whose popped elements these arguments requeue. */
function requeuedCall(args: readonly string[]): readonly string[] {
  return args.slice(2 + Number(parseInteger(args[1] ?? "") ?? 0));
}

/** The command that requeues the elements that `args` has popped; `taken` is its reply. */
export function requeueArgs(args: readonly string[], taken: readonly string[]): readonly string[] {
  return [requeueCommand.name, String(taken.length), ...taken, ...args];
}

export const requeueCommands: readonly Command[] = [requeueCommand];
