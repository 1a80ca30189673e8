// What a node needs to begin its life: a place for its files, an id, and if it joins others the command that asks them to take it in.

import type { Random } from "../../base/random.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { type NodeId, noNode } from "../../raft/types.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { StorageError } from "../../storage/errors.ts";
import { nearbyData } from "../../storage/nearby-data.ts";
import { drawNodeId } from "./administration.ts";

interface Place {
  readonly config: Config;
  readonly disk: Disk;
  readonly directory: string;
}

/** In the place of a cluster's id, for a node that takes another's place and knows none. */
const anyCluster = "";

/** Why none is to begin in that directory, which has no node: its data seem to be elsewhere. Null when one may. */
export function placeProblem({ config, disk, directory }: Place): StorageError | null {
  return config.get("new-beside-data") ? null : nearbyData(disk, directory);
}

/** The configured id, or one that is drawn. */
export function newNodeId({ config, random }: { readonly config: Config; readonly random: Random }): NodeId {
  const configured = config.get("id");
  return configured === 0 ? drawNodeId(random) : configured;
}

/** Asks for a place for `nodeId`, which is reached at `self`: a new one, or that of `replacedId` unless that is `noNode`. */
export function placeRequest(config: Config, nodeId: NodeId, self: Address, replacedId: NodeId): string[] {
  const place = [String(nodeId), formatAddress(self)];
  const suffix = config.get("voting") ? "" : "-NONVOTING";
  return replacedId === noNode
    ? ["RAFT.NODE", `ADD${suffix}`, ...place, config.get("cluster-name")]
    : ["RAFT.NODE", `REPLACE${suffix}`, String(replacedId), ...place, anyCluster];
}
