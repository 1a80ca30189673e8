// Error replies about the limits of scripts, from feature level 9 on.

export const scriptErrors = {
  refusedAfterStop:
    "ERR This script was stopped at script-max-steps less than a minute ago, and is refused until that minute has passed. Look for an endless loop in it",
} as const;

export const scriptErrorFor = {
  stopped: (stepsMax: number, idleStepsMax: number): string =>
    `ERR Script stopped after ${idleStepsMax} steps without a command, or ${stepsMax} in all (script-max-steps). Its writes so far remain. Split the work, or raise the limit with CONFIG SET script-max-steps`,
} as const;
