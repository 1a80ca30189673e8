// The chunks of a job as the input of another.

import type { ChunkSource } from "../../../src/keyspace/snapshots/decoded-keys.ts";

/** Without the pauses. */
export function copiesOf(chunks: Iterable<Uint8Array>): Buffer[] {
  return Array.from(chunks, (chunk) => Buffer.from(chunk)).filter(({ length }) => length > 0);
}

export function sourceOf(all: readonly Buffer[]): ChunkSource {
  let at = 0;
  return { next: () => all[at++] ?? null };
}
