// `auto-init yes`: the packaged configuration gives a working single node, and the same file must not make a machine bootstrap a cluster of
// its own once its options prepare it for a cluster with other machines.

import type { Config } from "./config.ts";

/** Sets `init`, unless that is given, or the node may be meant to join other nodes. */
export function applyAutoInit(config: Config): void {
  if (config.get("auto-init") && config.origin("init").kind === "default" && !expectsOtherNodes(config))
    config.load("init", "yes", config.origin("auto-init"));
}

/** Whether `applyAutoInit` has set `init`. CONFIG REWRITE must not make that unconditional. */
export function isInitImplied(config: Config): boolean {
  return config.get("init") && config.origin("init") === config.origin("auto-init");
}

/** Nodes on different machines cannot connect without a token, `cluster-password` or `protected-mode no`, so a node that waits for RAFT.CLUSTER JOIN has one. */
function expectsOtherNodes(config: Config): boolean {
  return (
    config.get("join").length > 0 ||
    config.get("bootstrap-expect") > 0 ||
    config.get("voter-count") > 1 ||
    config.get("cluster-token") !== "" ||
    config.get("cluster-password") !== "" ||
    !config.get("protected-mode") ||
    config.get("tls-cluster") !== "no" ||
    config.get("role") !== "node" ||
    !config.get("voting")
  );
}
