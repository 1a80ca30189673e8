// The keyspace as the chunks of a snapshot, and back. A node that has loaded them goes on exactly as one that applied the log
// from its start: the same digest now, and the same after every entry to come. What is a node's own stays behind: access
// times become the clock's, counters begin anew.
//
//   kind       chunks                     numbers and texts
//   keyspace   the first                  format, clock, revision, last sequence of each database
//   text       any, before their keys     a text too long for its place; see snapshot-chunk.ts
//   keys       any                        database, then for each key, oldest first:
//                                         form, sequence, version, deadline if any, name, value
//   others     after the keys             the state beside the keys; see part-table.ts
//   end        the last                   count of chunks before it
//
// Sequences and versions are differences from the key before, so most take a byte or two; each chunk starts from zero.
// `form` is the type of the value and two flags. A collection writes and reads itself; when a chunk is full in its midst, the
// next one begins with the rest of it, and then names the database anew. Each type's forms are in its record
// (values/table.ts). Whatever else replicas share becomes a kind. A version that does not know a kind or a form names it
// and refuses the snapshot.
//
// Measured with a million keys of 100-byte values (test/bench/snapshot.ts; seconds of CPU, as the machine was busy): saved in
// 0.26 s, loaded in 1.1 s, of which the map of names takes 0.8. Deadlines add 0.05 s and up to 0.4 s, in whatever order they
// come. Chunks of 64 kB to 1 MB make no difference to that; a small one keeps a node that serves for half a millisecond.

import { assert } from "../base/assert.ts";
import { stringForms } from "../values/string/record.ts";
import { recordOf, typeRecords } from "../values/table.ts";
import type { SnapshotCodec } from "../values/value-type.ts";
import type { Collection, PartSteps } from "./collections/collection.ts";
import { RawValue } from "./collections/raw-value.ts";
import type { StoredKey, WrittenKey } from "./key-entry.ts";
import { databaseCount, Keyspace } from "./keyspace.ts";
import { ChunkReader, ChunkWriter, damaged, LongTexts, SnapshotFormatError } from "./snapshot-chunk.ts";
import { presentParts, type StatePart, stateParts } from "./part-table.ts";
import { isString, type Value } from "./value.ts";
import { escapedBytes } from "../base/byte-strings.ts";

/** Counts up when older versions would misread a chunk of a kind that they know. */
const formatVersion = 1;

/** Flags that are added to the form of a value. */
const hasDeadline = 1;
const isRawEncoded = 2;

/** By form. */
const collectionReaders: SnapshotCodec<Value>["readers"] = Object.assign(
  {},
  ...typeRecords.map(({ snapshot }) => snapshot.readers),
);

const collectionLayouts: SnapshotCodec<Value>["layouts"] = Object.assign(
  {},
  ...typeRecords.map(({ snapshot }) => snapshot.layouts),
);

const { MAX_SAFE_INTEGER } = Number;

/** A collection of at most about so many chunks is written at once, and may change as soon as they are read. */
const chunksAtOnceMax = 32;

/** The keys of one database as they are to be written. */
export interface KeySource {
  /** Number of the database. */
  readonly index: number;
  /** No key has a higher sequence. */
  readonly lastSequence: number;
  /** Its values never change between chunks, so none needs to be written at once. */
  readonly isStable?: true;
  /** The next key, oldest first; undefined after the last. */
  next(): WrittenKey | undefined;
  /** The value of `key`, which came last, is written in several steps; null when it has been. */
  hold(key: StoredKey | null): void;
}

/** Who gets the keys of one database. */
export interface KeyReceiver {
  readonly index: number;
  /** Of the keys so far. */
  readonly lastSequence: number;
  /** False when the key is there already. */
  restore(key: StoredKey, accessedMs: number): boolean;
}

/**
 * The whole state that replicas share, as it is when the first chunk is asked for, as chunks of bounded size to be loaded in this
 * order. The keyspace may change between two chunks; throws a {@link MomentLostError} when it changes too much. To be read to
 * the end or ended by `return`.
 */
export function* keyspaceChunks(keyspace: Keyspace): Generator<Uint8Array, void, undefined> {
  const writer = new ChunkWriter();
  const { moment, databases } = keyspace.freeze();
  try {
    let count = 0;
    for (const chunk of contentChunks(keyspace, databases, writer)) {
      count += 1;
      yield chunk;
      moment.resume();
    }
    writer.number(count);
    yield* writer.take("end");
  } finally {
    keyspace.thaw();
  }
}

/** Keys of a keyspace as if there were no others, and nothing beside them. It must not change meanwhile. */
export function* chunksOfKeys(
  keyspace: Pick<Keyspace, "clockMs" | "revision">,
  databases: readonly KeySource[],
  writer: ChunkWriter,
): Generator<Uint8Array, void, undefined> {
  let count = 1;
  yield* headChunks(keyspace, databases, writer);
  for (const database of databases) {
    for (const chunk of keyChunks(database, writer)) {
      count += 1;
      yield chunk;
    }
  }
  writer.number(count);
  yield* writer.take("end");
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
  databases: readonly KeySource[],
  writer: ChunkWriter,
): Generator<Uint8Array, void, undefined> {
  const first = [...headChunks(keyspace, databases, writer)];
  // These go last, but they are not kept when they change.
  const last: Iterable<Uint8Array>[] = [];
  const begun: Generator<void, void, void>[] = [];
  try {
    for (const part of presentParts(keyspace)) {
      const steps = part.write(keyspace, writer);
      begun.push(steps);
      if (part.freezes === true) steps.next();
      const chunks = partChunks(part.kind, steps, writer);
      last.push(part.freezes === true ? chunks : [...chunks]);
    }
    yield* first;
    for (const database of databases) yield* keyChunks(database, writer);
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

function* keyChunks(database: KeySource, writer: ChunkWriter): Generator<Uint8Array, void, undefined> {
  let before: StoredKey | null = null;
  for (let entry = database.next(); entry !== undefined; entry = database.next()) {
    // The bytes of a text go from where they lie into the chunk.
    const value = entry.isText ? "" : entry.value;
    if (before === null) writer.number(database.index);
    writeHead(writer, entry, value, before);
    before = entry;
    if (typeof value === "number") writer.number(value);
    else if (isString(value)) entry.writeString(writer);
    else {
      const ready: Uint8Array[] = [];
      for (const _ of value.write(writer)) {
        if (!writer.isFull) continue;
        ready.push(...writer.take("keys"));
        before = null;
        if (ready.length < chunksAtOnceMax && database.isStable !== true) continue;
        database.hold(entry);
        yield* ready.splice(0);
      }
      database.hold(null);
      yield* ready;
    }
    if (!writer.isFull) continue;
    yield* writer.take("keys");
    before = null;
  }
  if (!writer.isEmpty) yield* writer.take("keys");
}

/** All but the value. */
function writeHead(writer: ChunkWriter, entry: WrittenKey, value: Value, before: StoredKey | null): void {
  const { expireAtMs } = entry;
  const form = recordOf(value).snapshot.formOf(value);
  writer.number(form + (expireAtMs === 0 ? 0 : hasDeadline) + (entry.rawEncoded ? isRawEncoded : 0));
  writer.number(entry.sequence - (before === null ? 0 : before.sequence));
  writer.number(entry.version - (before === null ? 0 : before.version));
  if (expireAtMs !== 0) writer.number(expireAtMs);
  entry.writeName(writer);
}

/** A key that was left out because its value cannot be decoded. */
export interface DroppedValue {
  readonly dbIndex: number;
  readonly key: string;
  readonly form: number;
  readonly items: RawValue["items"];
  /** For people; names the key. */
  readonly problem: string;
}

/** What the first chunk says of the keyspace. */
interface Head {
  readonly clockMs: number;
  readonly revision: number;
  readonly lastSequences: readonly number[];
}

/**
 * Fills an empty keyspace from the chunks, one call a chunk so that other work can go on between them. The keyspace is of
 * use after `finish` and not before; after a {@link SnapshotFormatError}, never.
 */
export class KeyspaceLoader {
  /** Set it before the first chunk, and values that cannot be decoded go there instead of ending the load. That is slower. */
  dropped: DroppedValue[] | null = null;
  readonly #keyspace: Keyspace;
  readonly #databases: readonly KeyReceiver[];
  readonly #longTexts = new LongTexts();
  #head: Head | null = null;
  #partial: PartialKey | null = null;
  /** What is being read beside the keys, if its chunks go on. */
  #part: { readonly kind: string; readonly steps: PartSteps<void> } | null = null;
  readonly #partsRead = new Set<string>();
  #chunkCount = 0;
  #hasEnded = false;

  /** `databases` get the keys, if it is not the keyspace that wants them. */
  constructor(keyspace: Keyspace, databases: readonly KeyReceiver[] = keyspace.databases) {
    assert(keyspace.revision === 0 && keyspace.clockMs === 0, "a keyspace that nothing has happened to");
    this.#keyspace = keyspace;
    this.#databases = databases;
  }

  /** Keeps nothing of `chunk`. Throws a {@link SnapshotFormatError}. */
  load(chunk: Uint8Array): void {
    const reader = new ChunkReader(chunk, this.#longTexts);
    if (this.#hasEnded) throw damaged(`"${reader.kind}" after the end`);
    if (this.#head === null) this.#head = this.#readHead(reader);
    else this.#loadContent(reader, this.#head);
    reader.end();
    this.#chunkCount += 1;
  }

  /** To be called after the last chunk; throws a {@link SnapshotFormatError} when it was not the last. */
  finish(): void {
    if (this.#head === null || !this.#hasEnded) throw damaged("the end marker is missing");
    const { clockMs, revision, lastSequences } = this.#head;
    this.#keyspace.resume(clockMs, revision, lastSequences);
    if (this.#keyspace.shard !== null) this.#keyspace.shard.pastSinceMs = clockMs;
  }

  #readHead(reader: ChunkReader): Head {
    if (reader.kind !== "keyspace") throw damaged(`it begins with "${reader.kind}"`);
    const version = reader.integer("format", 1, MAX_SAFE_INTEGER);
    if (version > formatVersion)
      throw new SnapshotFormatError("newer", `format ${version}, known up to ${formatVersion}`);
    const clockMs = reader.integer("clock", 0, MAX_SAFE_INTEGER);
    const revision = reader.integer("revision", 0, MAX_SAFE_INTEGER);
    const lastSequences = this.#databases.map(() => reader.integer("last sequence", 0, MAX_SAFE_INTEGER));
    return { clockMs, revision, lastSequences };
  }

  #loadContent(reader: ChunkReader, head: Head): void {
    switch (reader.kind) {
      case "text":
        return this.#longTexts.add(reader);
      case "keys":
        return this.#loadKeys(reader, head);
      case "end":
        reader.integer("count of chunks", this.#chunkCount, this.#chunkCount);
        if (this.#partial !== null || this.#part !== null) throw damaged("a collection has no end");
        this.#longTexts.end();
        this.#hasEnded = true;
        return;
      default: {
        const part = stateParts.find(({ kind }) => kind === reader.kind);
        if (part === undefined) throw new SnapshotFormatError("newer", `chunk of kind "${reader.kind}"`);
        this.#loadPart(part, reader);
      }
    }
  }

  #loadPart({ kind, read }: StatePart, reader: ChunkReader): void {
    const begun = this.#part;
    if (begun === null && this.#partsRead.has(kind)) throw damaged(`"${kind}" appears twice`);
    if (begun !== null && begun.kind !== kind) throw damaged(`"${begun.kind}" has no end`);
    this.#partsRead.add(kind);
    const steps = begun?.steps ?? read(reader, this.#keyspace);
    const isDone = (begun === null ? steps.next() : steps.next(reader)).done === true;
    this.#part = isDone ? null : { kind, steps };
  }

  #loadKeys(reader: ChunkReader, head: Head): void {
    if (this.#partial !== null && !this.#completePartial(this.#partial, reader)) return;
    if (reader.isAtEnd) return;
    const database = this.#databases[reader.integer("database", 0, this.#databases.length - 1)]!;
    const lastSequence = head.lastSequences[database.index] ?? 0;
    let sequence = 0;
    let version = 0;
    while (!reader.isAtEnd) {
      const form = reader.integer("form of a key", 0, 0x7fff_ffff);
      sequence += reader.integer("sequence", database.lastSequence + 1 - sequence, lastSequence - sequence);
      version += reader.integer("version", 1 - version, head.revision - version);
      const expireAtMs = (form & hasDeadline) === 0 ? 0 : reader.integer("deadline", 1, Number.MAX_VALUE);
      const rawEncoded = (form & isRawEncoded) !== 0;
      const key = { key: reader.text(), value: 0, expireAtMs, version, sequence, rawEncoded };
      const loading: LoadingKey = { database, key, accessedMs: head.clockMs };
      const type = form & ~(hasDeadline | isRawEncoded);
      if (type === stringForms.text) restore(loading, reader.text());
      else if (type === stringForms.integer)
        restore(loading, reader.integer("value", -MAX_SAFE_INTEGER, MAX_SAFE_INTEGER));
      else if (!this.#readCollection(type, loading, reader)) return;
    }
  }

  /** Restores the key with its value; false when the chunk ends in its midst. */
  #readCollection(form: number, loading: LoadingKey, reader: ChunkReader): boolean {
    const read = collectionReaders[form];
    if (read === undefined) throw new SnapshotFormatError("newer", `value of form ${form}`);
    const steps = this.dropped === null ? read(reader) : readOrDrop(form, loading, reader, this.dropped);
    const step = namingKey(loading, () => steps.next());
    if (step.done === true) restore(loading, step.value);
    else this.#partial = { ...loading, steps };
    return step.done === true;
  }

  /** Reads on in the next chunk; false when that ends in the midst of the collection as well. */
  #completePartial(partial: PartialKey, reader: ChunkReader): boolean {
    const step = namingKey(partial, () => partial.steps.next(reader));
    if (step.done !== true) return false;
    restore(partial, step.value);
    this.#partial = null;
    return true;
  }
}

/** Null for a value that cannot be decoded, which is added to `dropped`. */
function* readOrDrop(
  form: number,
  loading: LoadingKey,
  reader: ChunkReader,
  dropped: DroppedValue[],
): PartSteps<Collection | null> {
  const raw = new RawValue(reader);
  yield* collectionLayouts[form]!(raw);
  try {
    const step = namingKey(loading, () => collectionReaders[form]!(raw).next());
    assert(step.done === true && raw.isAtEnd, "a layout that agrees with the reader of its form");
    return step.value;
  } catch (error) {
    if (!(error instanceof SnapshotFormatError)) throw error;
    const { database, key } = loading;
    dropped.push({ dbIndex: database.index, key: key.key, form, items: raw.items, problem: error.message });
    return null;
  }
}

/** Adds the key to the error of a value that cannot be decoded. */
function namingKey<T>({ database, key }: LoadingKey, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof SnapshotFormatError)) throw error;
    error.message += ` (key "${escapedBytes(key.key, 128)}" of database ${database.index})`;
    error.isOfValue = true;
    throw error;
  }
}

/** Reads what `chunksOfKeys` has written, and hands each key to `receive`. */
export function keyLoader(receive: (dbIndex: number, stored: StoredKey) => void): KeyspaceLoader {
  const receivers = Array.from({ length: databaseCount }, (_, index) => ({
    index,
    lastSequence: 0,
    restore(stored: StoredKey): boolean {
      this.lastSequence = stored.sequence;
      receive(index, stored);
      return true;
    },
  }));
  return new KeyspaceLoader(new Keyspace(0), receivers);
}

interface LoadingKey {
  readonly database: KeyReceiver;
  readonly key: StoredKey & { value: Value };
  readonly accessedMs: number;
}

/** A key whose value is still being read. */
interface PartialKey extends LoadingKey {
  readonly steps: PartSteps<Collection | null>;
}

function restore({ database, key, accessedMs }: LoadingKey, value: Value | null): void {
  if (value === null) return;
  key.value = value;
  if (!database.restore(key, accessedMs)) throw damaged("duplicate key");
}
