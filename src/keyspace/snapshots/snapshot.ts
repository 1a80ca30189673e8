// The keyspace as the chunks of a snapshot, and back. A node that has loaded them behaves exactly like one that applied the log
// from its start: the same digest now, and the same after every entry to come. State that is not replicated
// is left out: access times are set to the snapshot's clock, and counters start over.
//
//   kind       chunks                     numbers and texts
//   keyspace   the first                  format, clock, revision, last sequence of each database
//   text       any, before their keys     a text too long for its place; see snapshot-chunk.ts
//   keys       any                        database, then for each key, oldest first:
//                                         form, sequence, version, expiry time if any, name, value
//   others     after the keys             the state beside the keys; see part-table.ts
//   end        the last                   count of chunks before it
//
// Sequences and versions are differences from the key before, so most take a byte or two; each chunk starts from zero.
// `form` is the type of the value and two flags. A collection writes and reads itself; when a chunk is full in the middle of it, the
// next one begins with the rest of it, and then names the database again. Each type's forms are in its record
// (values/table.ts). Whatever else replicas share becomes a kind. A version that does not know a kind or a form names it
// and refuses the snapshot.
//
// Measured with a million keys of 100-byte values (test/bench/snapshot.ts; seconds of CPU, as the machine was busy): saved in
// 0.26 s, loaded in 1.1 s, of which the map of names takes 0.8. TTLs add 0.05 s and up to 0.4 s, in whatever order they
// come. Chunks of 64 kB to 1 MB make no difference to that; a small one delays a serving node by half a millisecond.

import type { Keyspace } from "../keyspace.ts";
import { digestOfState } from "./digest.ts";
import { stateParts } from "./part-table.ts";
import { type KeyReceiver, KeyspaceLoader } from "./snapshot-loader.ts";
import { chunksOfState } from "./snapshot-writer.ts";

/**
 * The whole replicated state at the moment when the first chunk is requested, as chunks of bounded size to be loaded in this
 * order. The keyspace may change between two chunks. The generator must be read
 * to the end, or ended by `return`.
 */
export function* keyspaceChunks(keyspace: Keyspace): Generator<Uint8Array, void, undefined> {
  for (const chunk of pausingChunks(keyspace)) if (chunk.length > 0) yield chunk;
}

/** As `keyspaceChunks`, for a running node: an empty chunk is a pause, and is not to be stored. */
export function pausingChunks(keyspace: Keyspace): Generator<Uint8Array, void, undefined> {
  return chunksOfState(keyspace, stateParts);
}

/** Loads such chunks into an empty keyspace. `databases` receive the keys instead of the keyspace, if given. */
export function snapshotLoader(keyspace: Keyspace, databases?: readonly KeyReceiver[]): KeyspaceLoader {
  return new KeyspaceLoader(keyspace, stateParts, databases);
}

/** A hash of the whole state that replicas share; equal states give equal digests. O(all bytes). */
export function stateDigest(keyspace: Keyspace): string {
  return digestOfState(keyspace, stateParts);
}
