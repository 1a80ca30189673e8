// A node keeps the role with which it has joined. A witness that was started as a data node would serve an empty keyspace, and a data
// node that was started as a witness would drop its data.

import type { Config } from "../../config/config.ts";
import { isWitness } from "../../config/witness-role.ts";
import type { Member } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { StorageError } from "../../storage/errors.ts";

interface StartedNode {
  readonly config: Config;
  readonly files: Pick<NodeFiles, "identity" | "log" | "snapshots">;
}

/** The error to exit with if `role` contradicts the node's entry among `members`, or its snapshot; otherwise null. */
export function roleProblem({ config, files }: StartedNode, members: readonly Member[]): StorageError | null {
  const { identity, log, snapshots } = files;
  const own = members.find(({ id }) => id === identity.nodeId);
  const recorded = [
    ...(own === undefined ? [] : [own.isWitness === true]),
    ...(snapshots.newest === null ? [] : [snapshots.newest.kind === "witness"]),
  ];
  if (recorded.every((each) => each === isWitness(config))) return null;
  const finding = isWitness(config)
    ? "a data node: start it without --role witness"
    : "a witness: start it with --role witness";
  return new StorageError(
    "FOREIGN_FILE",
    log.directory,
    `node ${identity.nodeId} in this directory is ${finding}. To change its role, start it with an empty directory and --join.`,
  );
}
