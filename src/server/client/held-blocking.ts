// How long a command is held while no node can execute it. Under `standalone yes`, a blocking command is held until its own timeout.

import { argsWithTimeout, timeoutMsOf } from "../../engine/requests/call-timeout.ts";
import type { Request } from "../../engine/requests/request.ts";
import { BlockingCall } from "./blocking-call.ts";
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

/** The record that `beginBlocking` has made for the call; null for any other call. */
export function blockingOf(client: Client, call: HeldCall): BlockingCall | null {
  return mayBlock(call) ? client.wait.blocking : null;
}

/** The record of a blocking call, whose own timeout begins at the first dispatch; null for any other call. */
export function beginBlocking(client: Client, call: HeldCall, nowMs: number): BlockingCall | null {
  if (!mayBlock(call)) return null;
  return (client.wait.blocking ??= new BlockingCall(nowMs + (ownTimeoutMsOf(client, call) ?? Infinity)));
}

/** The arguments of a call that has been held or returned: a blocking command waits only for the rest of its time. */
export function argsWithRest(client: Client, call: HeldCall, nowMs: number): readonly string[] {
  const restMs = (blockingOf(client, call)?.deadlineMs ?? Infinity) - nowMs;
  return restMs === Infinity ? call.args : argsWithTimeout(call, restMs);
}

function mayBlock(call: HeldCall): boolean {
  return call.command.timeoutOf !== undefined && timeoutMsOf(call) !== null;
}

/** As `timeoutMsOf`; null too if `standalone yes` does not apply. */
function ownTimeoutMsOf(client: Client, call: HeldCall): number | null {
  return call.command.timeoutOf !== undefined && client.hidesCluster ? timeoutMsOf(call) : null;
}
