// What a node does with the data that it has itself, past the log, for diagnosis.

import type { Clock } from "../base/clock.ts";
import { nobody } from "../engine/call.ts";
import type { CommandTable } from "../engine/table.ts";
import { errors } from "../resp/errors.ts";
import type { Reply } from "../resp/reply.ts";
import type { StateMachine } from "./replica/state-machine.ts";

/** As `ClusterPort.executeLocally`. */
export function executeOn(
  machine: StateMachine | undefined,
  args: readonly string[],
  reply: Reply,
  { commands, clock }: { readonly commands: CommandTable; readonly clock: Clock },
): void {
  const found = commands.lookup(args);
  if (machine === undefined || found.kind === "error" || found.command.scope !== "data")
    return reply.error(errors.debugExecFailed);
  // A read must leave no trace, or this node would differ from the others.
  const call = { command: found.command, args, dbIndex: 0, caller: nobody };
  if (found.isWrite) machine.run(call, reply);
  else machine.read(call, reply, { nowMs: clock.wallMs() });
}
