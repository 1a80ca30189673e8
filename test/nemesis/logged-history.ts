// Judges the replies of real nodes with the simulator's checker. A node's log gives the order of the writes, but not the moments at which
// they were committed. A write has taken effect after its entry's stamp, and before the first reply that needs a later state. All processes
// read the same wall clock.

import { join } from "node:path";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { nodeName } from "../../src/storage/data-directory.ts";
import { ReadOnlyDisk } from "../../src/storage/disk/read-only-disk.ts";
import { bodyOf, chainStart } from "../../src/storage/log/record.ts";
import { storedEntries } from "../../src/storage/log/stored-entries.ts";
import { readIdentity } from "../../src/storage/notes/identity.ts";
import { type CheckedRun, Checker } from "../sim/all-features/checker.ts";
import { LogReplay } from "../sim/all-features/executions.ts";
import { writesOf } from "../sim/all-features/write-order.ts";

export interface LoggedHistory extends Pick<CheckedRun, "causes" | "connections" | "endMs"> {
  /** The data directory of a node that has never compacted its log. */
  readonly directory: string;
  /** Each node's applied index and digest at the end, as `Fleet.digests` gives them. */
  readonly digests: readonly string[];
}

/** Returns the number of writes. Throws at the first thing that is wrong. */
export function judge({ causes, connections, digests, directory, endMs }: LoggedHistory): number {
  // A request and its entry may have the same millisecond, and the request is the earlier one.
  for (const operation of connections.flatMap(({ operations }) => operations))
    operation.arrivedMs = operation.sentMs -= 0.5;
  const entries = entriesIn(directory, Number.parseInt(digests[0]));
  const replay = new LogReplay(new Map(), new Map());
  const stamps = new Map(entries.entries().map(([index, { stampMs }]) => [index, stampMs]));
  const writes = writesOf(replay.replay(entries, stamps), connections);
  for (const write of writes) write.latestMs = Infinity;
  // Each pass places the replies in the earliest states that fit. That can end a state earlier, and so move other replies in the next pass.
  const reachedMs = writes.map(() => Infinity).concat(Infinity);
  const placed = ({ answeredMs }, state: number) =>
    (reachedMs[state] = Math.min(reachedMs[state], answeredMs));
  for (let hasChanged = true; hasChanged;) {
    for (const deviation of Object.keys(causes.accepted)) delete causes.accepted[deviation];
    new Checker({
      causes,
      connections,
      endMs,
      keyspaces: [replay.keyspace],
      placed,
      revocations: [],
      writes,
    }).check();
    hasChanged = false;
    for (let at = writes.length - 1, latestMs = Infinity; at >= 0; at--) {
      latestMs = Math.min(latestMs, reachedMs[at + 1]);
      hasChanged ||= writes[at].latestMs !== latestMs;
      writes[at].latestMs = latestMs;
    }
  }
  const expected = `${entries.size} ${stateDigest(replay.keyspace)}`;
  if (digests.some((digest) => digest !== expected))
    throw new Error(`the log gives the state ${expected}, but the nodes have ${digests.join(", ")}`);
  return writes.length;
}

function entriesIn(dataDirectory: string, toIndex: number) {
  const disk = new ReadOnlyDisk();
  const path = join(dataDirectory, nodeName);
  const owner = readIdentity(disk, path);
  const stored = storedEntries({ disk, directory: join(path, "log"), owner, after: chainStart, toIndex });
  return new Map(
    stored.map(({ entry: { index, kind, membership, record, stampMs, term } }) => [
      index,
      { body: kind === "command" ? bodyOf(record) : null, membership, stampMs, term },
    ]),
  );
}
