// The error replies of a node with `follower-mode standalone`.

export const standaloneErrors = {
  oneShard: (name: string): string =>
    `ERR '${name}' would cover only one of the cluster's shards, so follower-mode standalone refuses it: ${/^p?sync$/.test(name) ? "use vlot backup" : "it needs feature level 12 on all shards"}`,
  otherShardChannel:
    "ERR the shard channel belongs to another shard, and follower-mode standalone cannot subscribe to it: use SUBSCRIBE and PUBLISH",
  otherShardKey: "ERR the key belongs to another shard, and DEBUG shows only the data of this node",
  notForwarded: "TRYAGAIN The command was not executed: this node cannot forward it at the moment",
} as const;

/** The error for a client in `standalone` mode in place of `error`, which may send it to another node. */
export function withoutRedirection(error: string): string {
  return error.startsWith("MOVED ") || error.startsWith("READONLY This replica")
    ? standaloneErrors.notForwarded
    : error;
}
