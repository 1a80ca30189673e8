// The record that describes a value type to the code that handles all types alike. `table.ts` has one for each type.

import type { Collection, PartReader, PartSteps } from "./collections/collection.ts";
import type { RawValue } from "./collections/raw-value.ts";
import type { Value } from "./value.ts";
import type { Writer } from "./rdb/opcodes.ts";
import type { Chunks, RdbOutput } from "./rdb/rdb-output.ts";
import type { ValueFormats } from "./rdb/value-format.ts";
import type { RedisDigest } from "./redis-digest.ts";

/** The value itself knows its size, its encoding and how to copy itself: see `Collection`. */
export interface TypeRecord<Typed extends Value = Value> {
  /** The first feature level at which a key may hold this type. */
  readonly level: number;
  /** As TYPE spells it, if that is not in lower case. */
  readonly shownName?: string;
  /** The `group` of its commands. */
  readonly commandGroup: string;
  /** The ACL category of those commands, without `@`. */
  readonly aclCategory: string;
  /** The letter of its events in notify-keyspace-events. */
  readonly eventClass: string;
  readonly snapshot: SnapshotCodec<Typed>;
  readonly rdb: RdbCodec<Typed>;
  readonly digest: DigestCodec<Typed>;
}

/** A form is the number that precedes a value in a snapshot: a multiple of 4 that no other type uses. `Collection.write` writes the value. */
export interface SnapshotCodec<Typed> {
  formOf(value: Typed): number;
  /** By form. */
  readonly readers: Readonly<Record<number, (reader: PartReader) => PartSteps<Collection>>>;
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
