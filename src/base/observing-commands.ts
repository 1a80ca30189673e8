// The commands by which people, tools and other nodes look at a node. They do not count as its workload.

const names = /^(?:auth|hello|ping|info|(?:acl|client|command|config|slowlog|latency|raft\..*)\b.*)$/;

/** `fullName` is in lower case, with a subcommand after `|`. */
export function isObserving(fullName: string): boolean {
  return names.test(fullName);
}
