// The error replies to PSYNC and SYNC. After NOMASTERLINK a Redis tries PSYNC again a second later; after other codes it falls back to SYNC.

export const replicationErrors = {
  levelTooLow: "NOMASTERLINK Redis replicas need feature level 13: upgrade and start all members first",
  invalidAddress: "ERR REPLCONF ip-address takes an IP address or a host name of at most 255 characters",
  cannotSync: (reason: string): string => `NOMASTERLINK this node cannot serve a replica now: ${reason}`,
} as const;
