// Error replies about the limit on the work of logged commands, from feature level 9 on.

export const workErrors = {
  tooMuchWork:
    "ERR This command, or its transaction, would keep all nodes busy for minutes, and was not run. Split the work, or raise the limit with CONFIG SET script-max-steps",
} as const;
