// The error replies of gateways, and of the nodes that serve them.

export const gatewayErrors = {
  onlyOnNodes: (name: string): string =>
    `ERR '${name}' is not available through a gateway: connect to a node`,
  nodeOption: (name: string): string =>
    `ERR CONFIG SET failed (possibly related to argument '${name}') - each node has its own value of this option: connect to the nodes`,
  // Manual: See [which cluster it serves](gateway.md#which-cluster-it-serves).
  otherCluster:
    "LOADING The addresses in this gateway's join do not all belong to its cluster: see its log, or /readyz",
  loginRefused: "LOADING The nodes refuse this gateway's login: see its log, or /readyz",
  tokenOutdated:
    "LOADING This gateway's gateway-token is not from the nodes' cluster-token: give it a new one from vlot token --gateway",
  clusterPassword:
    "ERR a gateway must not use the nodes' cluster-password: create a user with ACL SETUSER gateway on >password +raft.gateway",
  tooManyLinks:
    "ERR max number of gateway links reached: raise maxclients, or the node's limit on open files",
  levelTooLow: (needed: number, level: number): string =>
    `ERR gateways need feature level ${needed}, and this cluster runs at ${level}: upgrade all its nodes`,
} as const;
