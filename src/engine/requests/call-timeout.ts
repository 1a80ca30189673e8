// The timeout in the arguments of a blocking command, for a node that has to end the wait without executing the command.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import type { Request } from "./request.ts";

/** Whether the element that the call takes can always be requeued. Others can take a moved one from its destination first. */
export function isUndoablePop({ command }: Pick<Request, "command">): boolean {
  return command.requeue !== undefined && command.movedEnds === undefined;
}

/** Infinity for no timeout. Null if the call does not block, or has an invalid timeout. */
export function timeoutMsOf({ args, command }: Pick<Request, "args" | "command">): number | null {
  if (command.timeoutOf === undefined || command.waits?.(args) !== true) return null;
  const { at, unitMs } = command.timeoutOf(args);
  const text = args[at] ?? "";
  const timeoutMs = (unitMs > 1 || /^\d+$/.test(text) ? (parseDouble(text) ?? -1) : -1) * unitMs;
  if (timeoutMs < 0 || timeoutMs > Number.MAX_SAFE_INTEGER) return null;
  return timeoutMs === 0 ? Infinity : timeoutMs;
}

/** The arguments of a blocking call with another timeout, of at least a millisecond. */
export function argsWithTimeout(
  { args, command }: Pick<Request, "args" | "command">,
  timeoutMs: number,
): readonly string[] {
  const { at, unitMs } = command.timeoutOf!(args);
  return args.with(at, String(Math.max(1, Math.ceil(timeoutMs)) / unitMs));
}
