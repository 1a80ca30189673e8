// The error replies of RAFT.RESTART.

export const restartErrors = {
  unsupported: "ERR this process cannot restart itself",
  refused: (problem: string): string => `ERR cannot restart: ${problem}`,
  lowerLevel: (version: string, own: number, needed: number): string =>
    `ERR cannot restart: ${version} supports feature level ${own}, but the cluster has reached level ${needed}`,
  otherRun: "ERR another vlot restart has taken over",
  stopping: "ERR this node is shutting down",
} as const;
