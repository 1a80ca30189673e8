// Fills a keyspace from chunks. The format is described in snapshot.ts.

import { assert } from "../../base/assert.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { stringForms } from "../../values/string/record.ts";
import { collectionReaders, typeRecords } from "../../values/table.ts";
import type { SnapshotCodec } from "../../values/value-type.ts";
import type { Collection, PartSteps } from "../../values/collections/collection.ts";
import { RawValue } from "../../values/collections/raw-value.ts";
import { attachValue, type Forkable, freeValue } from "../../values/pages/forkable.ts";
import { pagedBytesMin } from "../../values/pages/page-sizes.ts";
import type { Tier } from "../tier/tier.ts";
import { databaseCount } from "../database-count.ts";
import type { StoredKey } from "../key-entry.ts";
import { type DatabaseKey, Keyspace } from "../keyspace.ts";
import { isReference, lostForm, readReference, type Reference } from "./references.ts";
import { ChunkReader, damaged, LongTexts, SnapshotFormatError } from "./snapshot-chunk.ts";
import type { Value } from "../../values/value.ts";
import { escapedBytes } from "../../base/byte-strings.ts";
import { formatVersion, hasDeadline, isRawEncoded, keysEndKind } from "./snapshot-writer.ts";
import type { StatePart } from "./state-part.ts";
import { Database } from "../database.ts";
import { lostValue } from "../records/cold-records.ts";

const { MAX_SAFE_INTEGER } = Number;
/** The bytes of a chunk become strings and buffers on their way into values. */
const copiesPerChunk = 2;

const collectionLayouts: SnapshotCodec<Value>["layouts"] = Object.assign(
  {},
  ...typeRecords.map(({ snapshot }) => snapshot.layouts),
);

/** What loading needs of a tier. */
type LoadingTier = Pick<Tier, "budgetBytes" | "makeRoom" | "pages">;

/** Receives the keys of one database. */
export interface KeyReceiver {
  readonly index: number;
  /** The highest sequence of the keys so far. */
  readonly lastSequence: number;
  /** False when the key is there already. */
  restore(key: StoredKey, accessedMs: number): boolean;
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
 * Fills an empty keyspace from the chunks, one chunk per call, so that other work can run in between. The keyspace is usable only
 * after `finish`, and never after a {@link SnapshotFormatError}.
 */
export class KeyspaceLoader {
  /** Set it before the first chunk, and values that cannot be decoded go there instead of ending the load. That is slower. */
  dropped: DroppedValue[] | null = null;
  /** Gets the pages of a large value while it is read. Null for that of the keyspace. */
  tier: LoadingTier | null = null;
  /** Set it before the first chunk of a checkpoint or a difference. It gets the keys that have a reference in place of their value. */
  referred: ((loading: LoadingKey, reference: Reference) => void) | null = null;
  /** The keys with lost values, unless `referred` gets them. Only a database keeps them; other receivers do not hear of them. */
  readonly lostKeys: DatabaseKey[] = [];
  /** Only with `referred`: the chunk after the last key has been loaded. */
  hasAllKeys = false;
  readonly #longTexts = new LongTexts();
  readonly #keyspace: Keyspace;
  readonly #parts: readonly StatePart[];
  readonly #databases: readonly KeyReceiver[];
  #head: Head | null = null;
  #partial: PartialKey | null = null;
  /** Its value so far, if the type tells. */
  #partialValue: Forkable | null = null;
  /** The part other than keys that is being read, if it continues in the next chunk. */
  #part: { readonly kind: string; readonly steps: PartSteps<void> } | null = null;
  readonly #partsRead = new Set<string>();
  #chunkCount = 0;
  #hasEnded = false;

  /** `databases` receive the keys instead of the keyspace, if given. */
  constructor(
    keyspace: Keyspace,
    parts: readonly StatePart[],
    databases: readonly KeyReceiver[] = keyspace.databases,
  ) {
    assert(keyspace.revision === 0 && keyspace.clockMs === 0, "a keyspace that nothing has happened to");
    this.#keyspace = keyspace;
    this.#parts = parts;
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
    const tier = this.tier ?? this.#keyspace.tier;
    if (tier !== null) this.#keepWithin(tier);
    recordGarbage(copiesPerChunk * chunk.length);
  }

  /** No further chunk follows: frees the value that was being read. */
  abandon(): void {
    if (this.#partialValue !== null) freeValue(this.#partialValue);
    this.#longTexts.free();
  }

  /** To be called after the last chunk; throws a {@link SnapshotFormatError} when it was not the last. */
  finish(): void {
    if (this.#head === null || !this.#hasEnded) throw damaged("the end marker is missing");
    const { clockMs, revision, lastSequences } = this.#head;
    this.#keyspace.resume(clockMs, revision, lastSequences);
    if (this.#keyspace.shard !== null) this.#keyspace.shard.pastSinceMs = clockMs;
  }

  /** The end marker has been loaded. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  #keepWithin(tier: LoadingTier): void {
    const value = this.#partialValue;
    if (value !== null && value.pagedBytes >= pagedBytesMin) attachValue(value, tier.pages);
    tier.makeRoom();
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
        return this.#longTexts.add(reader, this.tier ?? this.#keyspace.tier);
      case "keys":
        return this.#loadKeys(reader, head);
      case keysEndKind:
        if (this.referred === null || this.#partial !== null) throw damaged("the keys end early");
        this.hasAllKeys = true;
        return;
      case "end":
        reader.integer("count of chunks", this.#chunkCount, this.#chunkCount);
        if (this.#partial !== null || this.#part !== null) throw damaged("a collection has no end");
        this.#longTexts.end();
        this.#hasEnded = true;
        return;
      default: {
        const part = this.#parts.find(({ kind }) => kind === reader.kind);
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
    const steps = begun?.steps ?? read(reader, this.#keyspace, this.#parts);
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
      if (type === stringForms.text) restoreKey(loading, reader.stringValue());
      else if (type === stringForms.integer)
        restoreKey(loading, reader.integer("value", -MAX_SAFE_INTEGER, MAX_SAFE_INTEGER));
      else if (this.referred !== null && isReference(type))
        this.referred(loading, readReference(type, reader));
      else if (type === lostForm) {
        this.lostKeys.push({ dbIndex: database.index, key: key.key });
        restoreLost(loading, reader.integer("form", 0, 0xff));
      } else if (!this.#readCollection(type, loading, reader)) return;
    }
  }

  /** Restores the key with its value; false if the value continues in the next chunk. */
  #readCollection(form: number, loading: LoadingKey, reader: ChunkReader): boolean {
    const read = collectionReaders[form];
    if (read === undefined) throw new SnapshotFormatError("newer", `value of form ${form}`);
    const steps = this.dropped === null ? read(reader) : readOrDrop(form, loading, reader, this.dropped);
    const step = namingKey(loading, () => steps.next());
    if (step.done === true) restoreKey(loading, step.value);
    else {
      this.#partial = { ...loading, steps };
      this.#partialValue = step.value ?? null;
    }
    return step.done === true;
  }

  /** Continues the value in the next chunk; false if it does not end there either. */
  #completePartial(partial: PartialKey, reader: ChunkReader): boolean {
    const step = namingKey(partial, () => partial.steps.next(reader));
    this.#partialValue = step.done === true ? null : (step.value ?? this.#partialValue);
    if (step.done !== true) return false;
    restoreKey(partial, step.value);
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

/** Reads what `chunksOfKeys` has written, and hands each key to `receive`. A whole snapshot needs its `parts`. */
export function keyLoader(
  receive: (dbIndex: number, stored: StoredKey) => void,
  parts: readonly StatePart[] = [],
): KeyspaceLoader {
  const receivers = Array.from({ length: databaseCount }, (_, index) => ({
    index,
    lastSequence: 0,
    restore(stored: StoredKey): boolean {
      this.lastSequence = stored.sequence;
      receive(index, stored);
      return true;
    },
  }));
  return new KeyspaceLoader(new Keyspace(0), parts, receivers);
}

/** A key whose value is about to be read. */
export interface LoadingKey {
  readonly database: KeyReceiver;
  readonly key: StoredKey & { value: Value };
  readonly accessedMs: number;
}

/** A key whose value is still being read. */
interface PartialKey extends LoadingKey {
  readonly steps: PartSteps<Collection | null>;
}

/** Gives the key a lost value, if its receiver is a database. */
export function restoreLost({ database, key, accessedMs }: LoadingKey, form: number): void {
  if (database instanceof Database && !database.restore(key, accessedMs, lostValue(form)))
    throw damaged("duplicate key");
}

/** Hands the key to its database, unless `value` is null. */
export function restoreKey({ database, key, accessedMs }: LoadingKey, value: Value | null): void {
  if (value === null) return;
  key.value = value;
  if (!database.restore(key, accessedMs)) throw damaged("duplicate key");
}
