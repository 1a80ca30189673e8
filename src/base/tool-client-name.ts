// The name by which a connection shows that it belongs to a subcommand of vlot, or to an operator.

/** Such a connection is shown the addresses that nodes use instead of the announced ones, and the cluster despite `cluster-enabled no`. */
export const toolClientName = "vlot-tool";
