// The state of a keyspace before an operation that may have to be rolled back. A key is kept before its first change (old-keys.ts). Any other
// change is either deferred until the savepoint is released, or registers how it is undone. The revision and the order of creation count on,
// so no version is ever given twice.

import { assert } from "../../base/assert.ts";
import type { ByteString } from "../../base/byte-range.ts";
import type { KeyEntry } from "../key-entry.ts";
import { hashOfName } from "../removed-keys.ts";
import type { KeyStore } from "../table/key-store.ts";
import type { Timeline } from "../timeline.ts";
import { KeptSizes } from "./kept-sizes.ts";
import { limitDeadBytes } from "../../values/collections/text-blocks.ts";

type Action = () => void;

/** The command that runs within the operation. */
export interface Changer {
  /** It changes no key that it only reads, so those need not be kept. */
  readonly onlyReads: boolean;
  /** Tells `sizes` what it may copy of a large value that it has found, beside what it passes to `Database.willChange`. */
  announceCopies(sizes: KeptSizes, keys: KeyStore, entry: KeyEntry): void;
  /** The savepoint has grown, before a change. It may throw BudgetError. */
  checkKept(): void;
}

/** The keys of one database when the savepoint first met them. */
interface SavedStore {
  readonly keys: KeyStore;
  /** Keys with a higher sequence were created since. */
  readonly lastSequence: number;
  /** The sequences of keys that are kept although they may be unchanged. */
  unchanged: Set<number> | null;
}

/** What a deferred action takes beside the texts that it holds, and what a deferred removal takes. */
export const deferredBytes = 128;
const removalBytes = 24;
/** A member of `SavedStore.unchanged`, while that set grows. */
const unchangedBytes = 64;
/** After so many changes, places that records have left are returned, and so many places are looked at for each change. */
const defragmentingChangesMin = 1000;
const placesPerChange = 8;

/** From `Keyspace.beginSavepoint`; it ends with `release` or `rollBack`. All take time by what has changed. */
export class Savepoint {
  readonly sizes: KeptSizes = new KeptSizes();
  /** Null between the commands of the operation. */
  changer: Changer | null = null;
  /** What it holds beside keys, as far as all replicas hold the same. */
  heldBytes = 0;
  lastDeferred: Action | null = null;
  /** Called first when it ends. */
  ended: Action | null = null;
  readonly #timeline: Timeline;
  /** Keys with a higher version have changed since. */
  readonly #revision: number;
  #commandRevision = 0;
  #defragmentedRevision: number;
  readonly #hadOpenCollections: boolean;
  readonly #stores: SavedStore[] = [];
  /** The key that was kept last. Most keys change before the next is found, and so need no place in `SavedStore.unchanged`. */
  #lastStore: SavedStore | null = null;
  #lastRow = 0;
  #lastSequence = 0;
  /** Actions; and for each removed key the hash of its name, and its version. */
  #deferred: (Action | number)[] | null = null;
  #undone: Action[] | null = null;
  #flushed: Set<KeyStore> | null = null;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
    this.#revision = this.#defragmentedRevision = timeline.revision;
    limitDeadBytes(true);
    this.#hadOpenCollections = timeline.openCollections.count > 0;
  }

  /** Sets `changer`, at the start of a command and at its end. */
  setChanger(changer: Changer | null): void {
    const { revision } = this.#timeline;
    if (changer === null) this.sizes.endCommand(revision !== this.#commandRevision);
    this.#commandRevision = revision;
    this.changer = changer;
    if (changer === null && revision - this.#defragmentedRevision > defragmentingChangesMin)
      this.#defragment();
  }

  /** A record that changes its size leaves a free place, which only records of that size can use. Nobody is charged for those. */
  #defragment(): void {
    const { oldKeys, revision } = this.#timeline;
    for (const { keys } of this.#stores)
      oldKeys.defragment(keys, placesPerChange * (revision - this.#defragmentedRevision));
    this.#defragmentedRevision = revision;
  }

  // ── Keys. `lastSequence` is that of their database. ─────────────────────────────────────────────────────────────

  /** To be called before a key is created. */
  creates(keys: KeyStore, lastSequence: number): void {
    this.#storeOf(keys, lastSequence);
  }

  /** To be called before anything about `entry` changes but its time of access. With `isRemoved`, the key is deleted next. */
  keep(keys: KeyStore, lastSequence: number, entry: KeyEntry, isRemoved: boolean): void {
    // The row of a removed key no longer tells whether that has changed.
    if (isRemoved && entry.sequence === this.#lastSequence && this.#lastStore?.keys === keys)
      return void (this.#lastStore = null);
    if (entry.version > this.#revision) return;
    const store = this.#storeOf(keys, lastSequence);
    if (this.#isKept(store, entry)) return;
    const last = this.#lastStore;
    if (last !== null && last.keys.rows.versionOf(this.#lastRow) <= this.#revision) {
      (last.unchanged ??= new Set()).add(this.#lastSequence);
      this.heldBytes += unchangedBytes;
    }
    this.#lastStore = isRemoved ? null : store;
    this.#lastRow = entry.row;
    this.#lastSequence = entry.sequence;
    this.sizes.add(keys, entry, isRemoved);
    const isStale = this.#hadOpenCollections && keys.records.isOpen(entry.row);
    this.#timeline.oldKeys.add(keys, entry, isStale, isRemoved);
  }

  /** A command has found a key that is kept, and may change it. Throws as `Changer.checkKept`. */
  found(keys: KeyStore, entry: KeyEntry): void {
    const { changer, sizes } = this;
    if (changer === null) return;
    if (sizes.copiedBytesOf(keys, entry) !== null) changer.announceCopies(sizes, keys, entry);
    changer.checkKept();
  }

  /** To be called after a value was changed in place. */
  changed(keys: KeyStore, lastSequence: number, entry: KeyEntry): void {
    const isOwed = entry.version <= this.#revision && !this.#isKept(this.#storeOf(keys, lastSequence), entry);
    assert(!isOwed, "a key that was kept before it changed");
    this.sizes.changed(keys, entry);
  }

  /** `keys` are about to be flushed, and `next` takes their place. Returns whether they are needed for a rollback. */
  flushes(keys: KeyStore, next: KeyStore): boolean {
    const flushed = (this.#flushed ??= new Set());
    flushed.add(next);
    if (!flushed.delete(keys)) return true;
    const at = this.#stores.findIndex((store) => store.keys === keys);
    if (at >= 0) this.#stores.splice(at, 1);
    return false;
  }

  // ── Other changes ───────────────────────────────────────────────────────────────────────────────────────────────

  /** `action` runs at the release, after those that were deferred before it. */
  defer(action: Action): void {
    (this.#deferred ??= []).push((this.lastDeferred = action));
  }

  /** As `defer`, for `RemovedKeys.add`. */
  deferRemoval(dbIndex: number, key: ByteString, version: number): void {
    (this.#deferred ??= []).push(hashOfName(dbIndex, key), version);
    this.heldBytes += removalBytes;
  }

  /** `action` runs at a rollback, after the keys are restored, and before those that were registered earlier. */
  onRollback(action: Action): void {
    (this.#undone ??= []).push(action);
  }

  /** The changes stay. */
  release(): void {
    const timeline = this.#timeline;
    const deferred = this.#deferred;
    this.#end();
    timeline.oldKeys.clear();
    for (let at = 0; deferred !== null && at < deferred.length; at++) {
      const each = deferred[at]!;
      if (typeof each === "number") timeline.removedKeys?.addHash(each, deferred[++at] as number);
      else each();
    }
  }

  /** Announces no change. */
  rollBack(): void {
    const { newAccessMs, oldKeys } = this.#timeline;
    this.#end();
    for (const { keys, lastSequence } of this.#stores) keys.removeAfter(lastSequence);
    oldKeys.restore(newAccessMs);
    oldKeys.clear();
    for (const action of this.#undone?.toReversed() ?? []) action();
  }

  #end(): void {
    this.#timeline.savepoint = null;
    limitDeadBytes(false);
    this.#timeline.savedChangeCount += this.#timeline.revision - this.#revision;
    this.ended?.();
  }

  #storeOf(keys: KeyStore, lastSequence: number): SavedStore {
    const stores = this.#stores;
    for (let at = 0; at < stores.length; at++) if (stores[at]!.keys === keys) return stores[at]!;
    const store = { keys, lastSequence, unchanged: null };
    stores.push(store);
    return store;
  }

  #isKept(store: SavedStore, { sequence }: KeyEntry): boolean {
    return (
      (store === this.#lastStore && sequence === this.#lastSequence) ||
      store.unchanged?.has(sequence) === true
    );
  }
}
