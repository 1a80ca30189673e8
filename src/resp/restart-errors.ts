// The error replies of RAFT.RESTART.

export const restartErrors = {
  unsupported: "ERR this process cannot restart itself",
  refused: (problem: string): string => `ERR cannot restart: ${problem}`,
  lowerLevel: (version: string, own: number, needed: number): string =>
    `ERR cannot restart: ${version} supports feature level ${own}, but the cluster has reached level ${needed}`,
  newShardWhileHeld:
    "ERR cannot restart: processes would add a shard above the held feature level. Undo that, or run vlot restart --finalize first",
  copiedOptions: (version: string, names: string): string =>
    `ERR cannot restart: ${version} does not read options that were copied from the cluster. Set these in the node's configuration: ${names}`,
  changed: "ERR cannot restart: the options for its links have changed since the check",
  otherRun: "ERR another vlot restart has taken over",
  stopping: "ERR this node is shutting down",
} as const;
