// What a new node needs: a directory for its files, an id, and the command by which it asks to join a cluster.

import type { Random } from "../../base/random.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { isWitness } from "../../config/witness-role.ts";
import { type NodeId, noNode } from "../../raft/types.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { StorageError } from "../../storage/errors.ts";
import { nearbyData } from "../../storage/nearby-data.ts";
import { drawNodeId } from "./administration.ts";
import type { JoinRequest } from "./join.ts";

interface Place {
  readonly config: Config;
  readonly disk: Disk;
  readonly directory: string;
}

/** Sent as the cluster id by a node that replaces another and does not know the id. */
const anyCluster = "";

/** The reason not to create a node in this empty directory, if its data seem to be in a nearby one; otherwise null. */
export function placeProblem({ config, disk, directory }: Place): StorageError | null {
  return config.get("new-beside-data") ? null : nearbyData(disk, directory);
}

/** The configured id, or a random one. */
export function newNodeId({ config, random }: { readonly config: Config; readonly random: Random }): NodeId {
  const configured = config.get("id");
  return configured === 0 ? drawNodeId(random) : configured;
}

/** The command that adds `nodeId` with the address `self`, in place of `replacedId` unless that is `noNode`. */
export function placeRequest(
  config: Config,
  nodeId: NodeId,
  self: Address,
  { replacedId, clusterId = anyCluster, formerId }: Omit<JoinRequest, "addresses" | "failed">,
): string[] {
  const place = [String(nodeId), formatAddress(self)];
  const suffix = isWitness(config) ? "-WITNESS" : config.get("voting") ? "" : "-NONVOTING";
  if (formerId !== undefined) return ["RAFT.NODE", `REJOIN${suffix}`, String(formerId), ...place, clusterId];
  return replacedId === noNode
    ? ["RAFT.NODE", `ADD${suffix}`, ...place, config.get("cluster-name")]
    : ["RAFT.NODE", `REPLACE${suffix}`, String(replacedId), ...place, clusterId];
}
