// Error replies about commands that are too large to carry out or to answer.

export const workErrors = {
  tooMuchWork:
    "ERR This command, or its transaction, would keep all nodes busy for minutes, and was not run. Split the work, or raise the limit with CONFIG SET script-max-steps",
  replyTooLarge:
    "ERR The command was run, but its reply exceeds 4 GB and was dropped. Ask for less at a time",
} as const;
