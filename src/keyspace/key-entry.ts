// One key of a database: its name, its value and what the database keeps about it. An entry holds nothing of that but the name: it knows where
// the rest stands, and is made anew whenever somebody asks for the key. It is good as long as the key is there, and for the command that runs.

import { asString, type ByteRange, type ByteString } from "../base/byte-range.ts";
import type { TextOutput } from "../values/collections/listpack-entry.ts";
import type { ColdValue } from "./records/cold-records.ts";
import type { ObjectValue } from "./records/key-records.ts";
import type { KeyStore } from "./table/key-store.ts";
import type { Value, ValueType } from "../values/value.ts";
import { StringBuffer } from "../values/string/string-buffer.ts";
import type { PartWriter } from "../values/collections/collection.ts";
import type { LongText } from "./snapshots/snapshot-chunk.ts";

/** What replicas share of a key. */
export interface StoredKey {
  readonly key: string;
  readonly value: Value;
  /** The deadline, milliseconds since 1970; 0 = never. Beyond 2^53 (in 285,000 years) to the nearest double. */
  readonly expireAtMs: number;
  /** The keyspace's revision at the last change of value, expiry or existence. */
  readonly version: number;
  /** Position in the order of creation within the database, from 1; SCAN's cursor. Kept when the value is replaced. */
  readonly sequence: number;
  /** The value is a string that was changed in place (APPEND, SETRANGE), which Redis reports as encoding `raw`. */
  readonly rawEncoded: boolean;
}

/** A collection that can be written to a snapshot without being decoded. */
export interface EncodedValue {
  readonly form: number;
  /** As `Collection.write`. */
  write(writer: PartWriter & { text(text: LongText): void }): Generator<void, void, void>;
}

/** A key that can be written without making strings of its bytes. */
export interface WrittenKey extends StoredKey {
  /** The value is a string, and no integer. */
  readonly isText: boolean;
  /** The value if it is a cold collection. Each use reads it from the tier. */
  readonly encoded?: EncodedValue | null | undefined;
  /** The value if it is a string that changes in place. */
  readonly textBuffer?: StringBuffer | null | undefined;
  readonly cold?: ColdValue | null | undefined;
  /** The value if it is stored as an object; not to be changed. */
  readonly seenObject?: ObjectValue | null | undefined;
  writeName(output: TextOutput): void;
  /** Writes the bytes of the value, which is a string. */
  writeString(output: TextOutput): void;
}

/** All but `accessedMs` and `rawEncoded` change through `Database`, which keeps its indexes and versions true. */
export class KeyEntry implements WrittenKey {
  row: number;
  /** Where the rest stands. Private names would make each entry take twice as long to create. */
  private readonly store: KeyStore;
  private readonly isSeenOnly: boolean;
  /** Null until somebody asks for it. */
  private knownName: ByteString | null;

  /** `name` is null when it is not at hand. `isSeenOnly`: whoever walks over many keys only looks at their values, so that packed collections stay packed. */
  constructor(store: KeyStore, row: number, name: string | null, isSeenOnly = false) {
    this.knownName = name;
    this.row = row;
    this.store = store;
    this.isSeenOnly = isSeenOnly;
  }

  get key(): string {
    return (this.knownName = asString(this.name));
  }

  /** As `key`, without making a string of a range. */
  get name(): ByteString {
    return (this.knownName ??= this.store.records.nameOf(this.row));
  }

  /** Only for `KeyStore.entryFor`. */
  moveTo(row: number, name: ByteRange): this {
    this.row = row;
    this.knownName = name;
    return this;
  }

  /** An entry for the same key that is never reused. */
  copy(): KeyEntry {
    return new KeyEntry(this.store, this.row, this.key, this.isSeenOnly);
  }

  /** A string is made anew each time; a collection is the same for all who find the key during a command. */
  get value(): Value {
    const { records } = this.store;
    return this.isSeenOnly ? records.seenValueOf(this.row) : records.valueOf(this.row);
  }

  /** The value if it is an object, as for {@link value}; null for any other. */
  get object(): ObjectValue | null {
    return this.store.records.objectOf(this.row);
  }

  /** See `KeyRecords.longTextOf`. */
  get longText(): ByteRange | null {
    return this.store.records.longTextOf(this.row);
  }

  /** As TYPE names it. */
  get type(): ValueType {
    return this.store.records.typeOf(this.row);
  }

  get expireAtMs(): number {
    return this.store.deadlines.deadlineOf(this.row);
  }

  get version(): number {
    return this.store.rows.versionOf(this.row);
  }

  get sequence(): number {
    return this.store.rows.sequenceOf(this.row);
  }

  /**
   * Last access, milliseconds since 1970; the fraction is for `AccessFrequency`. Of this node alone: reads leave no trace in the log,
   * so no digest covers it.
   */
  get accessedMs(): number {
    return this.store.rows.accessedMsOf(this.row);
  }

  set accessedMs(accessedMs: number) {
    this.store.rows.setAccessedMs(this.row, accessedMs);
  }

  get rawEncoded(): boolean {
    return this.store.records.isRaw(this.row);
  }

  set rawEncoded(isRaw: boolean) {
    this.store.records.setRaw(this.row, isRaw);
  }

  /** Tells the key apart from all others of its keyspace until it changes: no two changes have the same revision. */
  get id(): number {
    return this.version;
  }

  /** How many bytes the value has, which is a string. */
  get stringLength(): number {
    return this.store.records.stringLengthOf(this.row);
  }

  get isText(): boolean {
    return this.store.records.isText(this.row);
  }

  writeName(output: TextOutput): void {
    this.store.records.writeName(this.row, output);
  }

  writeString(output: TextOutput): void {
    this.store.records.writeString(this.row, output, this.isSeenOnly);
  }

  get encoded(): EncodedValue | null {
    return this.isLost ? null : (this.store.tiered?.encodedOf(this.row) ?? null);
  }

  get textBuffer(): StringBuffer | null {
    const object = this.seenObject;
    return object instanceof StringBuffer ? object : null;
  }

  get seenObject(): ObjectValue | null {
    return this.store.records.seenObjectOf(this.row);
  }

  get cold(): ColdValue | null {
    return this.store.records.cold.of(this.row);
  }

  get isCold(): boolean {
    return this.cold !== null;
  }

  /** See cold-records.ts. */
  get isLost(): boolean {
    return this.store.records.cold.lostRows.has(this.row);
  }

  /** Gives this key the value of `other`, which is cold, without reading it. Announces nothing. */
  shareColdValue(other: KeyEntry): void {
    const { records, tiered } = other.store;
    const cold = records.cold.of(other.row)!;
    if (!other.isLost) tiered!.tier.keysOf(this.store).addUser(cold);
    this.store.records.setCold(this.row, cold);
  }

  /** See `KeyRecords.packText`: for a command that has just stored the value, and is charged for its length. */
  packText(): void {
    this.store.records.packText(this.row);
  }

  /** See `sizeOfKey`; without the expiry time. */
  get recordBytes(): number {
    return this.store.records.dataBytesOf(this.row);
  }

  /** See `Collection.overheadBytes`. */
  get overheadBytes(): number {
    return this.store.records.overheadBytesOf(this.row);
  }

  /** Whether both stand for the same key. */
  is(other: KeyEntry): boolean {
    return this.row === other.row && this.store === other.store;
  }
}

export interface ScanStep {
  /** Where the next step continues; 0 = the scan is complete. */
  readonly cursor: number;
  readonly entries: readonly KeyEntry[];
}
