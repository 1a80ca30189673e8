// How long a command is held while no node can execute it. Under `standalone yes`, a blocking command is held until its own timeout.

import { parseDouble } from "../../base/numbers/parse-double.ts";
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
  const restMs = timeoutMsOf(client, call);
  if (restMs !== null && restMs > 1) return "wait";
  if (restMs !== null && client.wait.hasBlocked) return "time out";
  return isOverdue ? "refuse" : "wait";
}

/** Whether the call is held until its own timeout. */
export function hasOwnTimeout(client: Client, call: HeldCall): boolean {
  return timeoutMsOf(client, call) !== null;
}

/** The arguments of a call that has been held for `heldMs`: a blocking command waits only for the rest of its time. */
export function argsAfterHold(client: Client, call: HeldCall, heldMs: number): readonly string[] {
  const { args, command } = call;
  const ownMs = timeoutMsOf(client, call);
  if (ownMs === null || ownMs === Infinity) return args;
  const { at, unitMs } = command.timeoutOf!(args);
  return args.with(at, String(Math.max(1, Math.ceil(ownMs - heldMs)) / unitMs));
}

/** Infinity for no timeout. Null if the call does not block, has an invalid timeout, or `standalone yes` does not apply. */
function timeoutMsOf(client: Client, { args, command }: HeldCall): number | null {
  if (command.timeoutOf === undefined || !client.hidesCluster || command.waits?.(args) !== true) return null;
  const { at, unitMs } = command.timeoutOf(args);
  const text = args[at] ?? "";
  const timeoutMs = (unitMs > 1 || /^\d+$/.test(text) ? (parseDouble(text) ?? -1) : -1) * unitMs;
  if (timeoutMs < 0 || timeoutMs > Number.MAX_SAFE_INTEGER) return null;
  return timeoutMs === 0 ? Infinity : timeoutMs;
}
