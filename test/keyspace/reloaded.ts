// A keyspace as a node has it after a restart from a snapshot.

import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader } from "../../src/keyspace/snapshots/snapshot.ts";

export function reloaded(keyspace: Keyspace): Keyspace {
  const copy = new Keyspace(keyspace.databases.length);
  const loader = snapshotLoader(copy);
  for (const chunk of keyspaceChunks(keyspace)) loader.load(chunk);
  loader.finish();
  copy.level = keyspace.level;
  return copy;
}
