// The error replies about nodes that have halted at a command, and about skipping it.

export const haltErrors = {
  // Manual: See [halted nodes](halted-nodes.md).
  halted: (index: number, position: number): string =>
    `CLUSTERDOWN The node has halted at log index ${index}, position ${position}, ${position === 0 ? "because its snapshot has a value that cannot be decoded" : "a command that crashed it twice"}: see vlot doctor`,
  // Manual: See [lost keys](repair.md#lost-keys).
  haltedAtCorruption: (index: number): string =>
    `CLUSTERDOWN The node has halted at log index ${index}, which needs a corrupt value: see vlot doctor`,
  metCorruptValue: (problem: string): string =>
    `TIMEOUT the outcome of the command is unknown, because ${problem}`,
  noCommandToSkip:
    "ERR the corrupt value is needed before any command of that entry: raise max-feature-level to 17, and the cluster continues by itself",
  skipped: "ERR the command was skipped by an operator",
  notHalted:
    "ERR the leader has not halted, so there is nothing to skip: halted followers take its state by themselves",
  nobodyHaltedThere: (index: number, position: number): string =>
    `ERR no node has halted at log index ${index}, position ${position}: vlot doctor names the command`,
  alreadySkipped: "ERR the log already holds a skip of this command",
  appliedBy: (node: string): string =>
    `ERR ${node} has applied this command, so it cannot be skipped: the halted nodes take that node's state by themselves`,
  appliedEarlierBy: (node: string): string =>
    `ERR ${node} applied this command before it was restarted, or has no record of that time, so the command may have been acknowledged: FORCE skips it anyway`,
  silent: (node: string): string =>
    `TRYAGAIN ${node} does not answer, and may have applied and acknowledged this command: start it, or use FORCE`,
  notThereYet: (node: string): string =>
    `TRYAGAIN ${node} has not halted yet: it is still restarting or replaying its log`,
  levelTooLow: "TRYAGAIN skipping needs feature level 9: upgrade and start all members first",
  notApplied: "TRYAGAIN this node has not applied that entry",
} as const;
