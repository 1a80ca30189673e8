// The record that describes a value type to the code that handles all types alike. `table.ts` has one for each type.

import type { Collection, Labels, PartReader, PartSteps } from "./collections/collection.ts";
import type { RawValue } from "./collections/raw-value.ts";
import type { TableReader } from "./pages/forkable.ts";
import type { Value } from "./value.ts";
import type { Writer } from "./rdb/opcodes.ts";
import type { RdbInput, Steps } from "./rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "./rdb/rdb-output.ts";
import type { ValueFormats } from "./rdb/value-format.ts";
import type { RedisDigest } from "./redis-digest.ts";
import type { Args } from "./command-text.ts";

/** The value itself knows its size, its encoding and how to fork itself: see `Collection`. */
export interface TypeRecord<Typed extends Value = Value> {
  /** The first feature level at which a key may hold this type. */
  readonly level: number;
  /** As TYPE spells it, if that is not in lower case. */
  readonly shownName?: string;
  /** What error replies call a value. Required of a type that some shard may not have. */
  readonly noun?: string;
  /** For a type that is a module's in Redis; `moduleValueFacts` derives `rdb` from it. */
  readonly module?: ModuleCodec<Typed>;
  /** The groups of the commands that work on it, each with its ACL category without `@`. */
  readonly commandGroups: Readonly<Record<string, string>>;
  /** The letter of its events in notify-keyspace-events. */
  readonly eventClass: string;
  /** Events of that class that are not caused by a command of its groups, or that remove a key. */
  readonly otherEvents?: readonly string[];
  readonly snapshot: SnapshotCodec<Typed>;
  readonly rdb: RdbCodec<Typed>;
  readonly digest: DigestCodec<Typed>;
}

/** The record of every type but strings. */
export interface CollectionRecord<Typed extends Collection = Collection> extends TypeRecord<Typed> {
  readonly costs: CollectionCosts<Typed>;
  /**
   * Commands of Redis 7.2 that build the value element by element, in a key that does not exist. Left out if every value fits into a
   * DUMP payload that Redis 7.2 can restore.
   */
  elementCommands?(key: string, value: Typed, level: number, dumpOf: Dump): Iterable<Args>;
  /** Whether `count` more texts with `bytes` in all stay within the size limit (collections/text-limits.ts). Left out if the type has none. */
  canGrowBy?(value: Typed, count: number, bytes: number): boolean;
  /** For a type whose keys are in their database's index of labels. The result never changes; a command that replaces it tells the index. */
  labelsOf?(value: Typed): Labels;
  /** For a type whose values name other keys of their database. */
  readonly links?: Links<Typed>;
}

/** See engine/slots/linked-keys.ts. */
export interface Links<Typed> {
  of(value: Typed): readonly string[];
  /** The key `from` has the name `to` now; with null the link is dropped. */
  replace(value: Typed, from: string, to: string | null): void;
  /** For a copy, which no other value names. */
  clear(value: Typed): void;
}

/** Returns the DUMP payload of a value at a feature level, or null if it would be too long. */
export type Dump = (value: Value, level: number) => string | null;

/** What a script is charged for commands on a whole value, in steps (base/step-costs.ts). Changing a result needs a new feature level. */
export interface CollectionCosts<Typed> {
  /** COPY, for the parts that are objects of their own. Bytes are charged alike for all types. */
  copyObjects?(value: Typed): number;
  /** RENAME and MOVE, for a type with labels or links. */
  rename?(value: Typed): number;
  /** DUMP, without the bytes of the payload. */
  dump(value: Typed): number;
  restore(value: Typed): number;
}

/** A form is the number that precedes a value in a snapshot: a multiple of 4 that no other type uses. `Collection.write` writes the value. */
export interface SnapshotCodec<Typed> {
  formOf(value: Typed): number;
  /** By form. */
  readonly readers: Readonly<Record<number, (reader: PartReader) => PartSteps<Collection>>>;
  /** Reads what `Forkable.writeTables` wrote. Left out if the type has no pages. */
  readTables?(reader: TableReader): Typed;
  /** Completes the result of `readTables` with what `Forkable.writeUnpaged` wrote. */
  readUnpaged?(reader: PartReader, value: Typed): PartSteps<unknown>;
  /** By form: collects the numbers and texts that the reader would read, without checking them. */
  readonly layouts: Readonly<Record<number, (value: RawValue) => PartSteps<unknown>>>;
}

/** A format is the number that precedes a value in an RDB file or a DUMP payload. */
export interface RdbCodec<Typed> {
  /** The oldest format that holds all of the value. */
  formatOf(value: Typed): number;
  /** The RDB version that this format needs. */
  versionOf(value: Typed): number;
  write(output: RdbOutput, value: Typed): Chunks;
  readers(source: RdbSource): ValueFormats;
}

/** The parts of a value between its module's id and the end mark (rdb/module-parts.ts). */
export interface ModuleCodec<Typed> {
  /** The nine chars in the id, as TYPE spells them. */
  readonly name: string;
  /** Of the module's format. */
  readonly versions: { readonly oldest: number; readonly written: number; readonly newest: number };
  /** Redis refuses COPY of such a value, so a Redis replica is sent the copy. */
  readonly lacksCopy?: true;
  write(output: RdbOutput, value: Typed): Chunks;
  /** Null for a value that is malformed or beyond the limits. It may stop after any part. */
  read(input: RdbInput, version: number): Steps<Typed | null>;
  /**
   * What a live import compares with its source, since Redis' digest ignores the contents: the DUMP payload, or these texts. Left out
   * where the same commands need not give the same value.
   */
  readonly compared?: "payload" | { textsOf(value: Typed): Iterable<string> };
}

/** Where a value is read from. Replicas must read the same from a payload, so accepting another format there needs a feature level. */
export interface RdbSource {
  /** An "old-payload" is one that RESTORE reads below feature level 10. */
  readonly kind: "file" | "old-payload" | "payload";
  readonly writer: Writer;
}

/** DEBUG DIGEST, as Redis computes it. */
export interface DigestCodec<Typed> {
  /** Redis' number of the type. */
  readonly typeNumber: number;
  add(digest: RedisDigest, value: Typed): void;
}

/** The RDB version of Redis 5. */
export const oldestRdbVersion = 9;
