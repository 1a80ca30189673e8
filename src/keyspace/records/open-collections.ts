// The small collections that the running command uses. Between commands they are bytes in their records. A command gets one as a reused
// object over a reused buffer, into which the record's bytes are copied; when the command ends, the bytes go back to the record. So
// nothing is allocated for a small collection, and nothing but its record is kept.
//
// Beyond `slotCount` collections in one command, and outside commands, a collection is unpacked into an object of its own. `close` packs
// those too, and frees the values that have lost their keys. No collection may be used after that.

import type { PackedForm } from "../../values/collections/collection.ts";
import { workspaceBytes } from "../../values/collections/listpack.ts";
import type { Packable, PackableClass } from "../../values/collections/packed-collection.ts";
import { type Forkable, freeValue } from "../../values/pages/forkable.ts";
import type { Value } from "../../values/value.ts";

/** Enough for the scripts of job queues; each lookup of a collection searches the slots in use. */
const slotCount = 16;
/** A long script or transaction packs its collections after so many commands. */
const unpackedCommandsMax = 1024;

/** The records of one database. */
export interface CollectionStore {
  /** Writes an open collection back to its row. False if it has become too large for that, and is stored as an object. */
  writeBack(row: number, value: Packable): boolean;
  /** Packs the collections that it holds as objects, as far as they are small. */
  packObjects(): void;
}

/** One open collection, with the buffer in which it is changed. */
export class Slot {
  readonly bytes = Buffer.allocUnsafeSlow(workspaceBytes);
  value!: Packable;
  /** Where the value is stored; null while it is no key's. */
  store: CollectionStore | null = null;
  row = 0;
  /** The record of the value has this many bytes of it. */
  #packedBytes = 0;
  /** One object of each class that the slot has been used for. */
  readonly #objects = new Map<PackableClass, Packable>();

  load<Type extends Packable>(type: PackableClass<Type>, length: number, form: PackedForm): Type {
    let value = this.#objects.get(type) as Type | undefined;
    if (value === undefined) this.#objects.set(type, (value = new type()));
    value.load(this.bytes, length, form);
    this.value = value;
    return value;
  }

  /** By how much the value is larger than its record. */
  get grownBytes(): number {
    return this.value.dataBytes - this.#packedBytes;
  }

  attach(store: CollectionStore, row: number, packedBytes: number): void {
    this.store = store;
    this.row = row;
    this.#packedBytes = packedBytes;
  }

  /** The key is removed, or gets another value. */
  detach(): void {
    this.store = null;
  }

  /** The object of the value is not to be reused: a key keeps it, or it will be freed. */
  giveUpObject(): void {
    this.#objects.delete(this.value.constructor as PackableClass);
  }

  close(mayHaveChanged: boolean): void {
    const { row, store, value } = this;
    this.store = null;
    // A value that has lost its key may have another one by now, as after RENAME.
    const isFree = store === null ? value.isSpent : !mayHaveChanged || store.writeBack(row, value);
    if (isFree) return;
    value.unload(this.bytes);
    this.giveUpObject();
  }
}

/** One for all databases of a keyspace. */
export class OpenCollections {
  readonly #slots: Slot[] = [];
  #usedCount = 0;
  /** Commands that have begun and not ended: one may run others. */
  #depth = 0;
  #mayHaveChanged = false;
  readonly #withObjects: CollectionStore[] = [];
  /** The inner commands since a store began to hold objects. */
  #unpackedCommands = 0;
  #dropped: Forkable[] = [];

  /** How many collections are open. */
  get count(): number {
    return this.#usedCount;
  }

  get isInCommand(): boolean {
    return this.#depth > 0;
  }

  get isInWrite(): boolean {
    return this.#mayHaveChanged;
  }

  beginCommand(isRead: boolean): void {
    this.#depth++;
    if (!isRead) this.#mayHaveChanged = true;
  }

  endCommand(): void {
    if (--this.#depth > 0) return;
    if (this.#usedCount + this.#withObjects.length + this.#dropped.length > 0) this.close();
    this.#mayHaveChanged = false;
  }

  close(): void {
    for (let at = 0; at < this.#usedCount; at++) this.#slots[at]!.close(this.#mayHaveChanged);
    this.#usedCount = this.#unpackedCommands = 0;
    while (this.#withObjects.length > 0) this.#withObjects.pop()!.packObjects();
    this.freeDropped();
  }

  /** Closes for good. `successor` frees the values that are dropped later. */
  closeInto(successor: OpenCollections): void {
    this.close();
    this.#dropped = successor.#dropped;
  }

  /** A key no longer has `value`. The running command may still use it, or give it to another key. */
  drop(value: Forkable): void {
    if (--value.holders > 0) return;
    this.#dropped.push(value);
    this.#slotOf(value)?.giveUpObject();
  }

  /** To be called before each command within another. A small collection takes several times its counted size until it is packed. */
  beginInnerCommand(): void {
    if (this.#withObjects.length === 0 || ++this.#unpackedCommands < unpackedCommandsMax)
      return this.freeDropped();
    this.close();
  }

  /** To be called between commands, which may be those of a script. */
  freeDropped(): void {
    const dropped = this.#dropped;
    for (let at = dropped.length - 1; at >= 0; at--) {
      const value = dropped[at]!;
      // Another key has it as an open collection.
      if (this.#slotOf(value)?.store != null) continue;
      dropped[at] = dropped.at(-1)!;
      dropped.pop();
      if (value.holders === 0) freeValue(value);
    }
  }

  /** A slot for the caller to load; null when there is none. */
  take(): Slot | null {
    if (this.#depth === 0 || this.#usedCount === slotCount) return null;
    return (this.#slots[this.#usedCount++] ??= new Slot());
  }

  /** An empty collection, for a key that is about to be created. */
  create<Type extends Packable>(type: PackableClass<Type>): Type {
    return this.take()?.load(type, 0, 0) ?? new type();
  }

  slotOfRow(store: CollectionStore, row: number): Slot | null {
    for (let at = 0; at < this.#usedCount; at++) {
      const slot = this.#slots[at]!;
      if (slot.row === row && slot.store === store) return slot;
    }
    return null;
  }

  /** The slot of a value that is open and no key's. */
  unstoredSlotOf(value: Value): Slot | null {
    const slot = this.#slotOf(value);
    return slot?.store === null ? slot : null;
  }

  #slotOf(value: Forkable | Value): Slot | null {
    for (let at = 0; at < this.#usedCount; at++)
      if (this.#slots[at]!.value === value) return this.#slots[at]!;
    return null;
  }

  /** By how much the open collections of `store` are larger than their records. */
  grownBytesOf(store: CollectionStore): number {
    let bytes = 0;
    for (let at = 0; at < this.#usedCount; at++) {
      const slot = this.#slots[at]!;
      if (slot.store === store) bytes += slot.grownBytes;
    }
    return bytes;
  }

  /** `store` has begun to hold objects that can perhaps be packed. */
  holdsObjects(store: CollectionStore): void {
    this.#withObjects.push(store);
  }
}
