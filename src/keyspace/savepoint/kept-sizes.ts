// The memory that a savepoint takes for the keys that it keeps. Replicas differ in how they store a value, and so in the pages that they copy.
// Therefore this is an estimate from replicated sizes, and from what each command says that it may change. Its numbers decide the results of
// log entries: changing one needs a feature level.

import type { ValueType } from "../../values/value.ts";
import type { KeyEntry } from "../key-entry.ts";
import type { KeyStore } from "../table/key-store.ts";

/** A page, as the estimates count it. */
export const copiedPageBytes: number = 8 * 1024;
/** What the removal of a field and its expiry time copies. */
export const expiredFieldBytes: number = 8 * copiedPageBytes;
/** A value up to this size counts as copied whole. */
const smallBytesMax = 8 * copiedPageBytes;
/** From this size on it may consist of objects and pages with spare capacity, whose copies take so many times its size. */
const objectBytesMin = 512;
const objectFactor = 1.3125;
/** Measured copies of these have at most 1.13 and 1.04 times their size. */
const factorByType: Partial<Record<ValueType, number>> = { hash: 1.125, "rejson-rl": 1.0625 };
/** A longer string is only held until it changes, which takes so much. */
const smallTextBytesMax = copiedPageBytes;
const heldTextBytes = 256;
/** One of up to `smallBytesMax` is then copied whole, into a buffer with room to grow. */
const editedTextFactor = 2;
/** For the pages at the ends of a large value, and the tops of its tables. */
const firstCopyBytes = 4 * copiedPageBytes;
const listedValuesMax = 8;
/** So many changed elements of a value are remembered. */
const rememberedElementsMax = 1024;
/** The place of a key in the list of old keys. */
const listedBytes = 40;
/** Of a key's counted size, so much is its row and its place in the table, which a savepoint does not keep. */
const unkeptBytes = 56;
/** The memory for a byte of a large value that is copied, or of any data that take the place of retained ones. */
export const keptFactor = 1.125;

/** A large value that was there before, and whose old state is kept. */
interface LargeValue {
  /** Of its key. */
  keys: KeyStore;
  sequence: number;
  readonly oldBytes: number;
  /** After its last change. */
  sizeBytes: number;
  copiedBytes: number;
  retainedBytes: number;
  /** What `copies` has counted for its tables. */
  tableBytes: number;
  /** Hashes of the elements that `isFirstChange` has been asked about. */
  changedElements: Set<number> | null;
}

/** What one call of `copies` has added. */
interface Announced {
  readonly value: LargeValue;
  readonly copiedBytes: number;
  readonly tableBytes: number;
}

/** One for each savepoint. */
export class KeptSizes {
  /** For the keys themselves, which never leave the memory. */
  keyBytes = 0;
  /** Copies of values and pages. */
  copiedBytes = 0;
  /** What has left the data, but is not free. */
  retainedBytes = 0;
  /** The first ones are in a list, because making a map takes longer than a short operation. The others are by their keys' sequences. */
  #listed: LargeValue[] | null = null;
  #mapped: Map<KeyStore, Map<number, LargeValue>> | null = null;
  /** Of the running command. */
  #announced: Announced[] | null = null;

  /** The key is kept from now on. With `isRemoved` its record stays where it is. */
  add(keys: KeyStore, entry: KeyEntry, isRemoved: boolean): void {
    const oldBytes = sizeOf(entry);
    const isText = oldBytes > smallTextBytesMax && entry.type === "string";
    this.keyBytes += listedBytes;
    if (isRemoved) this.retainedBytes += oldBytes - unkeptBytes;
    else if (oldBytes <= smallBytesMax && !isText) this.copiedBytes += copyBytesOf(entry, oldBytes);
    else {
      const value = {
        keys,
        sequence: entry.sequence,
        oldBytes,
        sizeBytes: oldBytes,
        copiedBytes: 0,
        retainedBytes: 0,
        tableBytes: 0,
        changedElements: null,
      };
      this.#remember(value);
      this.#update(value, isText ? heldTextBytes : firstCopyBytes, 0);
    }
  }

  /** What counts as copied of the key's value so far; null unless it is large, so that changes copy parts of it. */
  copiedBytesOf(keys: KeyStore, entry: KeyEntry): number | null {
    return this.#find(keys, entry)?.copiedBytes ?? null;
  }

  /** Whether this may be the first call for an element of a large value, by a hash of its name. */
  isFirstChange(keys: KeyStore, entry: KeyEntry, hash: number): boolean {
    const elements = (this.#find(keys, entry)!.changedElements ??= new Set());
    if (elements.has(hash)) return false;
    if (elements.size < rememberedElementsMax) elements.add(hash);
    return true;
  }

  /** A change of the value is about to copy up to `bytes`, and so much of a collection's `tables`, which together have `bytesMax` now. */
  copies(keys: KeyStore, entry: KeyEntry, bytes: number, tables?: { bytes: number; bytesMax: number }): void {
    const value = this.#find(keys, entry);
    if (value === undefined) return;
    const tableBytes =
      tables === undefined ? 0 : Math.max(0, Math.min(tables.bytes, tables.bytesMax - value.tableBytes));
    value.tableBytes += tableBytes;
    const { copiedBytes, oldBytes } = value;
    this.#update(
      value,
      oldBytes <= smallBytesMax ? oldBytes : copiedBytes + bytes + tableBytes,
      value.retainedBytes,
    );
    (this.#announced ??= []).push({ value, copiedBytes: value.copiedBytes - copiedBytes, tableBytes });
  }

  /** A command that has changed nothing has copied nothing. */
  endCommand(hasChanged: boolean): void {
    const announced = this.#announced;
    this.#announced = null;
    if (hasChanged || announced === null) return;
    for (const { copiedBytes, tableBytes, value } of announced) {
      value.tableBytes -= tableBytes;
      // Its elements may be among them.
      if (copiedBytes > 0) value.changedElements = null;
      this.#update(value, value.copiedBytes - copiedBytes, value.retainedBytes);
    }
  }

  /** The value has been changed in place. */
  changed(keys: KeyStore, entry: KeyEntry): void {
    const value = this.#find(keys, entry);
    if (value === undefined) return;
    const sizeBytes = sizeOf(entry);
    this.#update(value, value.copiedBytes, value.retainedBytes + Math.max(0, value.sizeBytes - sizeBytes));
    value.sizeBytes = sizeBytes;
  }

  /** The key is about to lose its value, and with it the copies. */
  dropped(keys: KeyStore, entry: KeyEntry): void {
    const value = this.#find(keys, entry);
    if (value === undefined) return;
    this.#update(value, 0, value.oldBytes);
    this.#forget(value);
  }

  /** The value of one key has become that of another, and the first is about to be removed. */
  moved(keys: KeyStore, entry: KeyEntry, toKeys: KeyStore, to: KeyEntry): void {
    const value = this.#find(keys, entry);
    if (value === undefined) return;
    this.#forget(value);
    value.keys = toKeys;
    value.sequence = to.sequence;
    this.#remember(value);
  }

  #find(keys: KeyStore, entry: KeyEntry): LargeValue | undefined {
    const listed = this.#listed;
    if (listed === null) return undefined;
    const { sequence } = entry;
    for (let at = 0; at < listed.length; at++)
      if (listed[at]!.sequence === sequence && listed[at]!.keys === keys) return listed[at];
    return this.#mapped?.get(keys)?.get(sequence);
  }

  #remember(value: LargeValue): void {
    if (this.#listed === null) this.#listed = [value];
    else if (this.#listed.length < listedValuesMax) this.#listed.push(value);
    else
      (this.#mapped ??= new Map())
        .getOrInsertComputed(value.keys, () => new Map())
        .set(value.sequence, value);
  }

  #forget(value: LargeValue): void {
    const at = this.#listed!.indexOf(value);
    if (at >= 0) this.#listed!.splice(at, 1);
    else this.#mapped!.get(value.keys)!.delete(value.sequence);
  }

  /** Together they are never more than the old value. */
  #update(value: LargeValue, copiedBytes: number, retainedBytes: number): void {
    const retained = Math.min(retainedBytes, value.oldBytes);
    const copied = Math.min(copiedBytes, value.oldBytes - retained);
    this.retainedBytes += retained - value.retainedBytes;
    this.copiedBytes +=
      (copied - value.copiedBytes) * (value.oldBytes <= smallBytesMax ? editedTextFactor : keptFactor);
    value.retainedBytes = retained;
    value.copiedBytes = copied;
  }
}

/** For a small value. */
function copyBytesOf(entry: KeyEntry, sizeBytes: number): number {
  const mayHaveObjects = sizeBytes > objectBytesMin && entry.type !== "string";
  return mayHaveObjects ? sizeBytes * (factorByType[entry.type] ?? objectFactor) : sizeBytes - unkeptBytes;
}

function sizeOf(entry: KeyEntry): number {
  return entry.recordBytes + entry.overheadBytes;
}
