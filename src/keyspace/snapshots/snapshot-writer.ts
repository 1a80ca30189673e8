// Writes a keyspace as chunks. The format is described in snapshot.ts.

import type { Sliced } from "../../base/slices.ts";
import { recordOf } from "../../values/table.ts";
import type { EncodedValue, StoredKey, WrittenKey } from "../key-entry.ts";
import { Keyspace } from "../keyspace.ts";
import { ChunkWriter } from "./snapshot-chunk.ts";
import { type Collection, skipsPerPause } from "../../values/collections/collection.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import { pageBytes } from "../../values/pages/page-sizes.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import { dataBytesOf } from "../../values/value.ts";
import { presentParts, type StatePart } from "./state-part.ts";
import { isLost } from "../records/cold-records.ts";
import { referringKey } from "./references.ts";

/** Counts up when older versions would misread a chunk of a kind that they know. */
export const formatVersion = 1;

/** Flags that are added to the form of a value. */
export const hasDeadline = 1;
export const isRawEncoded = 2;

/** A value of up to so many pages is written at once. A larger one is forked, and written between other work. */
const pagesAtOnceMax = 16;

/** The keys of one database as they are to be written. */
export interface KeySource {
  /** Number of the database. */
  readonly index: number;
  /** No key has a higher sequence. */
  readonly lastSequence: number;
  /** The next key, oldest first; undefined after the last. Null if it is not ready, and other work is to have its turn. */
  next(): WrittenKey | null | undefined;
}

/** As `KeySource.next`. A key is valid until the next one is asked for, and not across a pause. */
export type Keys = Generator<WrittenKey | null, void, void>;

type Position = Pick<StoredKey, "sequence" | "version">;

export type Chunks = Generator<Uint8Array, void, undefined>;

/** Among chunks, an empty one stands for a pause, and is not stored. */
const pause = new Uint8Array(0);

/** The kind of the chunk that follows the keys if they may have references (references.ts). */
export const keysEndKind = "keys-end";

/** As `keyspaceChunks`, with those of `parts` that are present. `rewrite` gives keys with references in place of those of a database. */
export function* chunksOfState(
  keyspace: Keyspace,
  parts: readonly StatePart[],
  rewrite: ((keys: Keys) => Keys) | null = null,
): Chunks {
  const writer = new ChunkWriter();
  const forks = keyspace.databases.map((database) => database.fork());
  const keys = (): Chunks =>
    rewrite === null
      ? plainKeyChunks(forks, writer)
      : chunksOfAll(forks.length, (index) => rewrite(keysIn(forks[index]!)), writer, true);
  try {
    yield* withEnd(contentChunks(keyspace, { databases: forks, keys }, parts, writer), writer);
  } finally {
    for (const fork of forks) fork.release();
  }
}

/** What `source` gives. */
export function* keysIn(source: KeySource): Keys {
  for (let key = source.next(); key !== undefined; key = source.next()) yield key;
}

/** Runs `steps` among keys, where a pause is null. */
export function* withNullPauses<Result>(steps: Sliced<Result>): Generator<null, Result, void> {
  try {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      yield null;
    }
  } finally {
    steps.return(undefined as Result);
  }
}

/** The keys of `count` databases. */
export function* chunksOfAll(
  count: number,
  keysOf: (index: number) => Keys,
  writer: ChunkWriter,
  hasReferences: boolean,
): Chunks {
  for (let index = 0; index < count; index++) {
    const keys = keysOf(index);
    try {
      yield* keyChunks({ index, next: () => keys.next().value as WrittenKey | null | undefined }, writer);
    } finally {
      keys.return();
    }
  }
  if (hasReferences) yield* writer.take(keysEndKind);
}

/** `chunks`, which are all others of a snapshot, and the last one. */
export function* withEnd(chunks: Chunks, writer: ChunkWriter): Chunks {
  let count = 0;
  for (const chunk of chunks) {
    if (chunk.length > 0) count += 1;
    yield chunk;
  }
  writer.number(count);
  yield* writer.take("end");
}

function* plainKeyChunks(databases: readonly KeySource[], writer: ChunkWriter): Chunks {
  for (const database of databases) yield* keyChunks(database, writer);
}

/** Writes a snapshot of only these keys, without any other state. The keys must not change meanwhile. It may have pauses. */
export function chunksOfKeys(
  keyspace: Pick<Keyspace, "clockMs" | "revision">,
  databases: readonly KeySource[],
  writer: ChunkWriter,
): Chunks {
  function* contents(): Chunks {
    yield* headChunks(keyspace, databases, writer);
    yield* plainKeyChunks(databases, writer);
  }
  return withEnd(contents(), writer);
}

function headChunks(
  { clockMs, revision }: Pick<Keyspace, "clockMs" | "revision">,
  databases: readonly KeySource[],
  writer: ChunkWriter,
): Generator<Uint8Array, void, undefined> {
  writer.number(formatVersion);
  writer.number(clockMs);
  writer.number(revision);
  for (const database of databases) writer.number(database.lastSequence);
  return writer.take("keyspace");
}

function* contentChunks(
  keyspace: Keyspace,
  { databases, keys }: { readonly databases: readonly KeySource[]; readonly keys: () => Chunks },
  parts: readonly StatePart[],
  writer: ChunkWriter,
): Generator<Uint8Array, void, undefined> {
  const first = [...headChunks(keyspace, databases, writer)];
  // These parts come last, but are encoded or frozen now, because their old contents are not kept when they change.
  const last: Iterable<Uint8Array>[] = [];
  const begun: Generator<void, void, void>[] = [];
  try {
    for (const part of presentParts(keyspace, parts)) {
      const steps = part.write(keyspace, writer, parts);
      begun.push(steps);
      if (part.freezes === true) steps.next();
      const chunks = partChunks(part.kind, steps, writer);
      last.push(part.freezes === true ? chunks : [...chunks]);
    }
    yield* first;
    yield* keys();
    for (const chunks of last) yield* chunks;
  } finally {
    for (const steps of begun) steps.return();
  }
}

/** What `steps` write, in chunks of `kind`. */
function* partChunks(
  kind: string,
  steps: Generator<void, void, void>,
  writer: ChunkWriter,
): Generator<Uint8Array, void, undefined> {
  for (const _ of steps) if (writer.isFull) yield* writer.take(kind);
  if (!writer.isEmpty) yield* writer.take(kind);
}

function* keyChunks(database: Pick<KeySource, "index" | "next">, writer: ChunkWriter): Chunks {
  const last = { sequence: 0, version: 0 };
  let before: Position | null = null;
  for (let entry = database.next(); entry !== undefined; entry = database.next()) {
    if (entry === null) {
      yield pause;
      continue;
    }
    const cold = entry.cold;
    if (isLost(cold)) entry = referringKey(entry, { kind: "lost", form: cold!.form });
    // A string's bytes are copied straight from its record into the chunk.
    const encoded = entry.encoded ?? null;
    const value = encoded !== null ? "" : entry.isText ? (entry.textBuffer ?? "") : entry.value;
    if (before === null) writer.number(database.index);
    writeHead(writer, entry, encoded?.form ?? recordOf(value).snapshot.formOf(value), before);
    last.sequence = entry.sequence;
    last.version = entry.version;
    before = last;
    if (typeof value === "number") writer.number(value);
    else if (typeof value === "object" && dataBytesOf(value) > pagesAtOnceMax * pageBytes) {
      if (yield* forkChunks(value.fork(), writer)) before = null;
    } else if (encoded !== null || (typeof value === "object" && !(value instanceof StringBuffer))) {
      const chunks = [...collectionChunks(encoded ?? (value as Collection), writer)];
      if (chunks.length > 0) before = null;
      yield* chunks;
    } else entry.writeString(writer);
    if (!writer.isFull) continue;
    yield* writer.take("keys");
    before = null;
  }
  if (!writer.isEmpty) yield* writer.take("keys");
}

/** Writes `fork` and frees it. Returns whether a chunk has ended. */
function* forkChunks(
  fork: Collection | StringBuffer,
  writer: ChunkWriter,
): Generator<Uint8Array, boolean, undefined> {
  try {
    writer.skipCount = 0;
    if (!(fork instanceof StringBuffer)) return yield* collectionChunks(fork, writer);
    writer.text(fork);
    yield* writer.take("keys");
    return true;
  } finally {
    writer.skipCount = null;
    freeValue(fork);
  }
}

/** Returns whether a chunk has ended. */
function* collectionChunks(
  value: Pick<EncodedValue, "write">,
  writer: ChunkWriter,
): Generator<Uint8Array, boolean, undefined> {
  let hasEnded = false;
  for (const _ of value.write(writer)) {
    const isPauseDue = writer.skipCount === skipsPerPause;
    if (isPauseDue) writer.skipCount = 0;
    if (isPauseDue && writer.isEmpty) yield pause;
    else if (isPauseDue || writer.isFull) {
      hasEnded = true;
      yield* writer.take("keys");
    }
  }
  return hasEnded;
}

/** Writes everything about a key except its value. */
function writeHead(writer: ChunkWriter, entry: WrittenKey, form: number, before: Position | null): void {
  const { expireAtMs } = entry;
  writer.number(form + (expireAtMs === 0 ? 0 : hasDeadline) + (entry.rawEncoded ? isRawEncoded : 0));
  writer.number(entry.sequence - (before === null ? 0 : before.sequence));
  writer.number(entry.version - (before === null ? 0 : before.version));
  if (expireAtMs !== 0) writer.number(expireAtMs);
  entry.writeName(writer);
}
