// How a node tells tools and operators from applications: by the name of a connection, and by its commands.

/** Such a connection is shown the addresses that nodes use instead of the announced ones, and the cluster despite `cluster-enabled no`. */
export const toolClientName = "vlot-tool";

const names =
  /^(?:auth|hello|ping|info|cluster\|(?:shards|getslotmigrations)|(?:acl|client|command|config|slowlog|hotkeys|latency|raft\..*)\b.*)$/;

/**
 * Whether the command is one by which operators, tools and other nodes inspect a node. Those do not count as its workload. `fullName` is in
 * lower case, with a subcommand after `|`.
 */
export function isObserving(fullName: string): boolean {
  return names.test(fullName);
}
