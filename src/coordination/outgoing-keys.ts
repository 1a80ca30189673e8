// The keys of an outgoing slot migration, as the source sends them: first all keys, piece by piece while clients change them, and then the
// keys that have changed since, in the order of the changes. The target ends with the state at FENCE, whatever it was sent before.

import { KeyDigest } from "../keyspace/key-digest.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { pieceKeysMax, pieceOf, pieceWith } from "../shard-entries/key-copies.ts";
import { type SlotWalk, walkStart } from "../engine/slots/slot-keys.ts";
import type { OutgoingMigration } from "../shard-state/migration.ts";
import type { Work } from "../shard-state/next-step.ts";
import type { Progress } from "../shard-state/progress.ts";

export interface Piece {
  /** Null when none of the scanned keys are in the slots: there is nothing to send. */
  readonly texts: readonly string[] | null;
  /** Where the next piece starts. */
  readonly progress: Progress;
}

/** Where copying begins. */
export function firstProgress({ revision }: Keyspace): Progress {
  return { kind: "walk", revision, ...walkStart };
}

/** What is left to copy after `progress`. */
export function leftToCopy({ changes }: OutgoingMigration, progress: Progress | null): Work["left"] {
  if (progress?.kind !== "tail") return "all";
  let count = 0;
  for (const _ of changes.after(progress.revision)) if (++count > pieceKeysMax) return "much";
  return count === 0 ? "nothing" : "little";
}

/** The piece after `progress`; `walk` is this leader's walk over the slots. */
export function nextPiece(
  keyspace: Keyspace,
  outgoing: OutgoingMigration,
  progress: Progress,
  walk: SlotWalk,
): Piece {
  if (progress.kind === "walk") return pieceOfWalk(keyspace, walk, progress);
  const changes = Array.from(outgoing.changes.after(progress.revision).take(pieceKeysMax));
  const { texts, count } = pieceOf(keyspace, changes);
  return { texts, progress: { kind: "tail", revision: changes[count - 1]?.revision ?? progress.revision } };
}

function pieceOfWalk(keyspace: Keyspace, walk: SlotWalk, place: Progress & { kind: "walk" }): Piece {
  const { dbIndex, found, next } = walk.step(keyspace, place);
  const { revision } = place;
  const { texts, count } =
    found.length === 0 ? { texts: null, count: 0 } : pieceWith(keyspace, dbIndex, found);
  const rest = found[count];
  if (rest !== undefined) return { texts, progress: { ...place, dbIndex, cursor: rest.sequence } };
  if (next !== null) return { texts, progress: { kind: "walk", revision, ...next } };
  return { texts, progress: { kind: "tail", revision } };
}

/** The digest that the target must have once it has received everything. Clients wait meanwhile, so only keys of these slots are read. */
export function digestOfSlots({ databases }: Keyspace, { slots }: OutgoingMigration): string {
  const digest = new KeyDigest();
  for (const database of databases) {
    if (database.size === 0) continue;
    for (const range of slots)
      for (const { key, version } of database.bySlot().entriesIn(range))
        digest.add(database.index, key, version);
  }
  return digest.text;
}
