// How long a command is held while no node can execute it. Under `standalone yes`, a blocking command is held until its own timeout.

import { timeoutMsOf } from "../../node/requests/call-timeout.ts";
import type { Request } from "../../node/requests/request.ts";
import type { Client } from "./client.ts";

type HeldCall = Pick<Request, "args" | "command">;

/**
 * What becomes of a held call, whose arguments have the rest of its time. `isOverdue`: it has waited for `leader-wait-timeout`. A command
 * that has found its keys empty before gets the reply of a timeout, and no error.
 */
export function verdictOnHeld(
  client: Client,
  call: HeldCall,
  isOverdue: boolean,
): "refuse" | "time out" | "wait" {
  const restMs = ownTimeoutMsOf(client, call);
  if (restMs !== null && restMs > 1) return "wait";
  if (restMs !== null && client.wait.hasBlocked) return "time out";
  return isOverdue ? "refuse" : "wait";
}

/** Whether the call is held until its own timeout. */
export function hasOwnTimeout(client: Client, call: HeldCall): boolean {
  return ownTimeoutMsOf(client, call) !== null;
}

/** The arguments of a call that has been held for `heldMs`: a blocking command waits only for the rest of its time. */
export function argsAfterHold(client: Client, call: HeldCall, heldMs: number): readonly string[] {
  const { args, command } = call;
  const ownMs = ownTimeoutMsOf(client, call);
  if (ownMs === null || ownMs === Infinity) return args;
  const { at, unitMs } = command.timeoutOf!(args);
  return args.with(at, String(Math.max(1, Math.ceil(ownMs - heldMs)) / unitMs));
}

/** As `timeoutMsOf`; null too if `standalone yes` does not apply. */
function ownTimeoutMsOf(client: Client, call: HeldCall): number | null {
  return call.command.timeoutOf !== undefined && client.hidesCluster ? timeoutMsOf(call) : null;
}
