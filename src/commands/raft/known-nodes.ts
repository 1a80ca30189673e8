// Whether whoever asks can be another node, where nodes have to prove it by a certificate, and what a node may ask.

import type { Config } from "../../config/config.ts";
import { linkEncryptionOf } from "../../config/link-encryption.ts";
import type { ClientPort } from "../context.ts";

/** What nodes ask of each other, by full name. The cluster password permits these whatever the users are. */
export const nodeCommands: ReadonlySet<string> = new Set([
  "cluster|failover",
  "cluster|meet",
  "cluster|migrateslots",
  "info",
  "raft.bootstrap",
  "raft.changes",
  "raft.halt",
  "raft.introduce",
  "raft.node",
  "raft.peer",
  "raft.relay",
  "raft.transfer_leader",
]);

/** Whether `args` are one of `nodeCommands`. */
export function isNodeCommand([name = "", subname = ""]: readonly string[]): boolean {
  return nodeCommands.has(name.toLowerCase()) || nodeCommands.has(`${name}|${subname}`.toLowerCase());
}

/** Whether a node may come on the client's connection. */
export function mayBeNode({ encryption }: ClientPort, config: Config): boolean {
  return encryption?.isCertified === true || linkEncryptionOf(config) !== "yes";
}
