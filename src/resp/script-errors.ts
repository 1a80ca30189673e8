// Error replies about the limits of scripts, from feature level 9 on.

import { humanBytes } from "../base/numbers/human-bytes.ts";

export const scriptErrors = {
  refusedAfterStop:
    "ERR This script was stopped at script-max-steps less than a minute ago, and is refused until that minute has passed. Look for an endless loop in it",
  // Manual: A table that contains itself gets this error too.
  nestedTooDeeply:
    "ERR reached lua stack limit: the tables that a script returns may be nested 100 deep. The script has changed nothing",
} as const;

export const scriptErrorFor = {
  stopped: (stepsMax: number, idleStepsMax: number): string =>
    `ERR Script stopped after ${idleStepsMax} steps without a command, or ${stepsMax} in all (script-max-steps). It has changed nothing. Split the work, or raise the limit with CONFIG SET script-max-steps`,
  // Manual: Only below feature level 20.
  stoppedHalfWay: (stepsMax: number, idleStepsMax: number): string =>
    `ERR Script stopped after ${idleStepsMax} steps without a command, or ${stepsMax} in all (script-max-steps). Its writes so far remain. Split the work, or raise the limit with CONFIG SET script-max-steps`,
  // Manual: See [the memory of one operation](memory.md#the-memory-of-one-operation).
  lackedMemory: (leftBytes: number): string =>
    `OOM Script stopped: it needs more than the ${humanBytes(Math.floor(leftBytes))} of memory that are left. Split the work, delete keys, or add memory`,
} as const;
