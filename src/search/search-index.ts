// One index on one node, and the work that is left until its contents equal its database: the keys that have changed, and the rest of a build.
// Applying a command only records names here; `advance` does the work later, and a large document in several slices.
//
// A build compares the version of each key with the one that was indexed. So it can start from contents of any age, such as those of a file,
// and then takes about a microsecond for each key that is unchanged.

import { escapedBytes } from "../base/byte-strings.ts";
import { type Sliced, stoppedClock } from "../base/slices.ts";
import type { Database } from "../keyspace/database.ts";
import { leaveBytes } from "../keyspace/left-behind.ts";
import { DocumentSource } from "./document-source.ts";
import { IndexContents } from "./index-contents.ts";
import { coversKey, type Schema } from "./schema.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import { databaseOf } from "./index-names.ts";
import { CorruptValueError } from "../base/corrupt-value.ts";

/** With more changed keys, their names are dropped and a build begins: that bounds the memory of a node that cannot keep up. */
const changedKeysMax = 1_000_000;
/** A build passes so many keys that need no work in about the time that one document takes. */
const scannedAtOnce = 16;
/** The work on one document between two pauses: about half a millisecond. */
const stepsPerSlice = 100_000;
/** The keys that change while one document takes longer are treated like those that change during a build. */
const longUpdateMs = 100;

/** The work on one key. */
interface Update {
  readonly source: DocumentSource;
  readonly work: Sliced;
  readonly isOfBuild: boolean;
  /** So far. */
  tookMs: number;
}

/** It lasts as long as its definition stays the same. */
export class SearchIndex {
  /** Its stored name (index-names.ts). */
  readonly name: string;
  readonly dbIndex: number;
  readonly definition: string;
  readonly schema: Schema;
  /** Complete only while `isCurrent`. Contents that a query has retained stay as they are: they are replaced by a fork. */
  contents: IndexContents;
  /** Of `contents`, after the last work on them. */
  bytes = 0;
  /** Documents that were indexed or removed, and changes of graphs. */
  changeCount = 0;
  /** See `skippedVersionOf`. It is set before any work is done. */
  skippedVersion = 0;
  /** `strict-redis-modules`; see `setStrict`. */
  isStrict = false;
  /** Counts what keeps a TEMPORARY index from being dropped. */
  activity = 0;
  /** For a cursor, which must not keep the index in memory. */
  readonly life = { isDropped: false };
  /** Queries on this node. */
  useCount = 0;
  /** Of the queries that this node has run on it. */
  readonly usedDialects = new Set<number>();
  indexingMs = 0;
  /** A recent mean; at first that of an expensive index. */
  msPerKey = 0.5;
  /** Why this node does not keep the index, as a part of a sentence; null while it does. */
  suspension: string | null = null;
  /** The key whose corrupt value has caused the suspension, which ends when it changes; null for any other cause. */
  corruptKey: string | null = null;
  /** The node is about to call `startFrom`, and no work is done until then. */
  awaitsContents = false;
  /** The changed keys that a build or a long update has left. Half of the later work goes to them, so writes need not wait until all are done. */
  inheritedCount = 0;
  /** A document has needed more than one call of `advance`, and it or the keys that it has left are not indexed yet. */
  isDelayed = false;
  readonly #database: Database;
  readonly #changed = new Set<string>();
  /** One iterator for many keys: a new one would pass the places of all deleted entries again. */
  #oldestChanged: Iterator<string, undefined> | null = null;
  /** The documents from 1 up to this one have yet to be checked for keys that no longer exist. */
  #uncheckedDocument = 0;
  /** Null when the scan has ended. */
  #cursor: number | null = 0;
  #scanned: string[] = [];
  #scannedCount = 0;
  #buildStartMs = 0;
  #isBuildsTurn = false;
  /** It has paused, and must end before any other begins. */
  #update: Update | null = null;

  constructor(name: string, definition: string, schema: Schema, database: Database) {
    this.name = name;
    this.dbIndex = databaseOf(name);
    this.definition = definition;
    this.schema = schema;
    this.#database = database;
    this.contents = new IndexContents(schema);
  }

  get isBuilding(): boolean {
    return (
      this.#cursor !== null ||
      this.#scanned.length > 0 ||
      this.awaitsContents ||
      this.#update?.isOfBuild === true
    );
  }

  get isCurrent(): boolean {
    return !this.hasKeysToIndex && this.suspension === null;
  }

  get hasKeysToIndex(): boolean {
    return this.changedCount > 0 || this.isBuilding;
  }

  /** The key whose update has paused. While there is one, `contents` must not be saved. */
  get unfinishedKey(): string | null {
    return this.#update?.source.key ?? null;
  }

  /** The time that its update has taken so far; 0 without one. */
  get unfinishedMs(): number {
    return this.#update?.tookMs ?? 0;
  }

  /** The temporary memory of its update, which is not in `bytes`. */
  get unfinishedBytes(): number {
    return this.#update?.source.slices.reservedBytes ?? 0;
  }

  /** Whether it is being built, or has been working on one document for long. */
  get hasLongWork(): boolean {
    return this.isBuilding || this.unfinishedMs > longUpdateMs;
  }

  /** The progress of the scan, from 0 to 1. */
  get progress(): number {
    if (this.suspension !== null) return 0;
    return this.isBuilding ? Math.min(0.99, this.#scannedCount / Math.max(1, this.#database.size)) : 1;
  }

  /** Of its database. */
  get keyCount(): number {
    return this.#database.size;
  }

  get changedCount(): number {
    return this.#changed.size + Number(this.#update !== null);
  }

  /** An estimate of the work that is left; Infinity while none can be done. */
  get backlogMs(): number {
    if (this.suspension !== null || this.awaitsContents) return Infinity;
    const changedMs = this.changedCount * this.msPerKey + this.unfinishedMs;
    if (!this.isBuilding) return changedMs;
    return changedMs + (this.indexingMs - this.#buildStartMs) / Math.max(0.01, this.progress);
  }

  /** `key` has one of the prefixes. */
  keyChanged(key: string): void {
    if (key === this.corruptKey) this.rebuild();
    if (this.suspension !== null || this.awaitsContents) return;
    if (this.#changed.size < changedKeysMax) this.#changed.add(key);
    else this.rebuild();
  }

  /** Any key may have changed. */
  rebuild(): void {
    this.#changed.clear();
    this.#oldestChanged = null;
    this.#uncheckedDocument = this.contents.keys.idLimit - 1;
    this.#cursor = 0;
    this.#scanned = [];
    this.#scannedCount = 0;
    this.#buildStartMs = this.indexingMs;
    this.suspension = this.corruptKey = null;
  }

  /** `contents` have the same definition, and are those of an earlier state of this keyspace's log. */
  startFrom(given: IndexContents): void {
    const contents = this.#fits(given) ? given : new IndexContents(this.schema, this.isStrict);
    if (contents !== this.contents) this.#update = null;
    this.contents = contents;
    this.bytes = contents.keys.idLimit > 1 ? contents.bytes : 0;
    this.awaitsContents = false;
    this.rebuild();
  }

  /** As `startFrom`, with the contents of an index that is not used any more. */
  continueFrom(older: SearchIndex): void {
    this.startFrom(older.contents);
    if (this.contents === older.contents) this.#update = older.#update;
    older.#update = null;
  }

  /** An index on JSON is built again if it changes. */
  setStrict(isStrict: boolean): void {
    this.isStrict = isStrict;
    if (this.awaitsContents || this.#fits(this.contents)) return;
    leaveBytes(this.bytes);
    this.startFrom(this.contents);
  }

  /** Drops the contents, and does nothing until `rebuild`. */
  suspend(cause: string): void {
    leaveBytes(this.bytes);
    this.startFrom(new IndexContents(this.schema, this.isStrict));
    this.#cursor = null;
    this.isDelayed = false;
    this.suspension = cause;
  }

  /** Works until it is current, the clock shows `untilMs`, or `countMax` keys or slices are done. To be called between commands or by a read. */
  advance(monotonicMs: () => number, untilMs: number, countMax: number = Infinity): void {
    if (!this.hasKeysToIndex || this.awaitsContents) return;
    const startMs = monotonicMs();
    const { hasLongWork: hadLongWork, unfinishedMs: earlierMs } = this;
    if (this.contents.generations.isNewestRead) this.contents = this.contents.fork();
    let nowMs = startMs;
    let indexedCount = 0;
    for (
      let count = 0;
      count < countMax && this.hasKeysToIndex && (count === 0 || nowMs < untilMs);
      count++
    ) {
      const sliceStartMs = nowMs;
      if (this.#indexNext()) indexedCount++;
      nowMs = monotonicMs();
      if (this.#update !== null) this.#update.tookMs += nowMs - sliceStartMs;
    }
    this.indexingMs += nowMs - startMs;
    this.#recordChanges(indexedCount);
    const finishedMs = earlierMs + nowMs - startMs - this.unfinishedMs;
    if (indexedCount > 0) this.msPerKey += (finishedMs / indexedCount - this.msPerKey) / 4;
    const inheritedCount = hadLongWork ? Infinity : Math.max(0, this.inheritedCount - indexedCount / 2);
    this.inheritedCount = Math.min(inheritedCount, this.#changed.size);
    this.isDelayed = this.#update !== null || (this.isDelayed && this.inheritedCount > 0);
  }

  /** Changes the HNSW graphs until the clock shows `untilMs`, or `countMax` times. */
  maintainGraphs(monotonicMs: () => number, untilMs: number, countMax: number): void {
    let count = 0;
    while (count < countMax && monotonicMs() < untilMs && this.contents.maintainGraphs()) count++;
    this.#recordChanges(count);
  }

  #fits({ isStrict }: IndexContents): boolean {
    return isStrict === this.isStrict || this.schema.keyType === "HASH";
  }

  #recordChanges(count: number): void {
    this.changeCount += count;
    if (this.suspension === null && (count > 0 || this.#update !== null)) this.bytes = this.contents.bytes;
  }

  /** One slice of one key. False if the key needs more, or if it has only passed some keys that need no work. */
  #indexNext(): boolean {
    this.#update?.source.resume(this.#entryOf(this.#update.source.key));
    this.#update ??= this.#nextUpdate();
    if (this.#update === null) return false;
    const { source, work } = this.#update;
    source.slices.beginSlice(stoppedClock, Infinity, stepsPerSlice);
    try {
      if (work.next().done === true) this.#update = null;
    } catch (error) {
      const isCorrupt = error instanceof CorruptValueError;
      // A restart would index the same key again.
      this.suspend(
        isCorrupt
          ? error.of(source.key).message
          : `indexing a key has failed with ${escapedBytes(String(error), 200)}`,
      );
      if (isCorrupt) this.corruptKey = source.key;
    }
    source.slices.endSlice();
    return this.#update === null;
  }

  #nextUpdate(): Update | null {
    // In turns, so that steady writes cannot keep the build from ending.
    this.#isBuildsTurn = this.#changed.size === 0 || (this.isBuilding && !this.#isBuildsTurn);
    const key = this.#isBuildsTurn ? this.#takeOutdated() : this.#takeChanged();
    if (key === undefined) return null;
    // Expired and staged keys are indexed too, and hidden by each query: nothing tells when a staged key becomes visible.
    const source = new DocumentSource(key, this.#entryOf(key), this.schema.keyType);
    return { source, work: this.contents.update(source), isOfBuild: this.#isBuildsTurn, tookMs: 0 };
  }

  #entryOf(key: string): KeyEntry | undefined {
    const entry = this.#database.peekStored(key, true);
    return entry !== undefined && entry.version > this.skippedVersion ? entry : undefined;
  }

  #takeChanged(): string {
    this.#oldestChanged ??= this.#changed.values();
    const key = this.#oldestChanged.next().value!;
    this.#changed.delete(key);
    if (this.#changed.size === 0) this.#oldestChanged = null;
    return key;
  }

  #takeOutdated(): string | undefined {
    if (this.#scanned.length > 0) return this.#scanned.pop();
    if (this.#uncheckedDocument > 0) this.#checkDocuments();
    else if (this.#cursor !== null) this.#scanKeys(this.#cursor);
    return this.#scanned.pop();
  }

  #checkDocuments(): void {
    const { keys } = this.contents;
    for (let count = 0; count < scannedAtOnce && this.#uncheckedDocument > 0; count++) {
      const document = this.#uncheckedDocument--;
      const key = keys.has(document) ? keys.texts.get(document) : null;
      if (key !== null && this.#entryOf(key) === undefined) this.#scanned.push(key);
    }
  }

  #scanKeys(from: number): void {
    const { cursor, entries } = this.#database.listing.scan(from, scannedAtOnce, true);
    this.#cursor = cursor === 0 ? null : cursor;
    this.#scannedCount += entries.length;
    for (const { key, version } of entries)
      if (
        version > this.skippedVersion &&
        coversKey(this.schema, key) &&
        this.contents.versionOf(key) !== version
      )
        this.#scanned.push(key);
  }
}
