// For how long a command waits, as its argument says, and what it does when it must not wait at all.

import type { DataCommand } from "../../engine/command.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { errors } from "../../resp/errors.ts";
import type { Wait } from "../../keyspace/waiters.ts";
import type { DataContext } from "../../engine/context.ts";

/** Redis counts milliseconds in 64 bits. */
const millisecondsMax = 2 ** 63;

/** When the waiting ends that `text` gives in seconds: milliseconds since 1970, Infinity for 0; or the text of an error. */
export function readDeadline(text: string, nowMs: number): number | string {
  const seconds = parseDouble(text);
  if (seconds === null) return errors.timeoutNotAFloat;
  const milliseconds = Math.ceil(seconds * 1000);
  if (milliseconds > millisecondsMax) return errors.timeoutOutOfRange;
  if (milliseconds < 0) return errors.timeoutNegative;
  if (milliseconds > millisecondsMax - nowMs) return errors.timeoutOutOfRange;
  return deadlineAfter(milliseconds, nowMs);
}

/** When a wait of so many milliseconds ends; 0 is for ever, and so is what no clock will ever show. */
export function deadlineAfter(milliseconds: number, nowMs: number): number {
  const deadlineMs = nowMs + milliseconds;
  return milliseconds === 0 || !Number.isSafeInteger(deadlineMs) ? Infinity : deadlineMs;
}

/** Has the command wait for its keys, whose timeout is in seconds; where it must not, answers null at once. */
export function waitOrAnswerNull(
  context: DataContext,
  wait: Pick<Wait, "type" | "keys" | "deadlineMs" | "args">,
  timeoutAt = wait.args.length - 1,
): void {
  if (context.mayWait) context.waitFor({ ...wait, timeout: { at: timeoutAt, unitMs: 1000 }, group: null });
  else context.reply.nilArray();
}

/** The declarations of a command that always may block, and has its timeout in seconds at `at`; -1 is the last argument. */
export function blocksForSeconds(at: number): Pick<DataCommand, "timeoutOf" | "waits"> {
  return { waits: always, timeoutOf: ({ length }) => ({ at: at < 0 ? length + at : at, unitMs: 1000 }) };
}

/** For `DataCommand.waits`: whatever the arguments are. */
export function always(): boolean {
  return true;
}
