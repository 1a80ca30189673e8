// The last versions of recently removed keys. A missing key has no version, so this record tells whether it may have existed since some
// revision: it did only if it was created after that revision, and then its last version is higher. The removal of an older key
// therefore never affects the answer.
//
// It is a set-associative table of name hashes, 1.5 MB at most. A full bucket drops its lowest version, and then answers "may have existed"
// for every revision below all its versions. That happens to fewer than 1.5 % of the names until 50,000 other keys were both created and removed.
//
// It also has the keys whose latest changes WATCH ignores: the version before those under the key's name, and the newest under another hash.
//
// The hash function and the constants decide the results of log entries: changing one needs a feature level.

import { byteAt, type ByteString } from "../base/byte-range.ts";
import { more, type PartReader, type PartSteps, type PartWriter } from "../values/collections/collection.ts";

const ways = 8;
const bucketCountMin = 4;
const bucketCountMax = 16_384;
/** A flush records this many of the newest keys by name. */
export const flushedKeysMax = 256;

const { MAX_SAFE_INTEGER } = Number;

/** `add` and `mayHaveExistedAfter` take time by the length of the name. */
export class RemovedKeys {
  /** Below feature level 15, each node keeps its own record, for reads. */
  readonly isReplicated: boolean;
  /** By database: keys that were created up to this revision may have been removed without being recorded. */
  readonly #unknownUpTo: Float64Array;
  /** By database: the revision of its last SWAPDB. */
  readonly #swappedAt: Float64Array;
  #hashes = new Int32Array(bucketCountMin * ways);
  /** 0 for a free place. The free places of a bucket are its last ones. */
  #versions = new Float64Array(bucketCountMin * ways);

  /** Nothing is known of the time up to `revision`. */
  constructor(databaseCount: number, revision: number, isReplicated: boolean) {
    this.isReplicated = isReplicated;
    this.#unknownUpTo = new Float64Array(databaseCount).fill(revision);
    this.#swappedAt = new Float64Array(databaseCount).fill(revision);
  }

  /** About the most that it takes in a snapshot. */
  get storedBytesMax(): number {
    return this.#hashes.byteLength + this.#versions.byteLength;
  }

  /** The key was removed, and `version` was its last. */
  add(dbIndex: number, key: ByteString, version: number): void {
    this.#put(hashOfName(dbIndex, key), version);
  }

  /** As `add`, by `hashOfName`. */
  addHash(hash: number, version: number): void {
    this.#put(hash, version);
  }

  /** Keys of the database that were created up to `revision` have been removed without being recorded. */
  addUnknown(dbIndex: number, revision: number): void {
    this.#unknownUpTo[dbIndex] = Math.max(this.#unknownUpTo[dbIndex]!, revision);
  }

  /** The key has gone from one version to the next by a change that WATCH ignores. */
  addIgnored(dbIndex: number, key: string, fromVersion: number, version: number): void {
    if (!this.#isIgnored(dbIndex, key, fromVersion)) this.add(dbIndex, key, fromVersion);
    this.#put(hashOfName(~dbIndex, key), version);
  }

  /** Whether the key, which has `version` now, has surely had only such changes after `revision`. */
  hasOnlyIgnoredAfter(dbIndex: number, key: string, version: number, revision: number): boolean {
    return this.#isIgnored(dbIndex, key, version) && !this.mayHaveExistedAfter(dbIndex, key, revision);
  }

  #isIgnored(dbIndex: number, key: string, version: number): boolean {
    const hash = hashOfName(~dbIndex, key);
    const first = this.#firstPlaceOf(hash);
    for (let place = first; place < first + ways; place++)
      if (this.#hashes[place] === hash && this.#versions[place] === version) return true;
    return false;
  }

  swapped(dbIndex: number, revision: number): void {
    this.#swappedAt[dbIndex] = revision;
  }

  /** Whether the database may have had other contents since `revision`. */
  mayBeSwappedAfter(dbIndex: number, revision: number): boolean {
    return this.#swappedAt[dbIndex]! > revision;
  }

  /** For a key that was missing at `revision`: false if it has surely not been created and removed since. */
  mayHaveExistedAfter(dbIndex: number, key: string, revision: number): boolean {
    if (this.#unknownUpTo[dbIndex]! > revision) return true;
    const hash = hashOfName(dbIndex, key);
    const first = this.#firstPlaceOf(hash);
    let newerCount = 0;
    for (let place = first; place < first + ways; place++) {
      if (this.#versions[place]! <= revision) continue;
      if (this.#hashes[place] === hash) return true;
      newerCount++;
    }
    return newerCount === ways;
  }

  /** Pauses first, and the record may change from then on. */
  *write(writer: PartWriter): Generator<void, void, void> {
    const revisions = [...this.#unknownUpTo, ...this.#swappedAt];
    const hashes = this.#hashes.slice();
    const versions = this.#versions.slice();
    yield;
    for (const revision of revisions) writer.number(revision);
    writer.number(versions.length / ways);
    for (let place = 0; place < versions.length; place++) {
      writer.number(versions[place]!);
      if (versions[place] !== 0) writer.number(hashes[place]!);
      if (place % ways === ways - 1) yield;
    }
  }

  /** Reads what `write` wrote into a new record. */
  *read(first: PartReader): PartSteps<void> {
    let reader = first;
    for (const revisions of [this.#unknownUpTo, this.#swappedAt])
      for (let at = 0; at < revisions.length; at++)
        revisions[at] = reader.integer("revision", 0, MAX_SAFE_INTEGER);
    const bucketCount = reader.integer("count of buckets", bucketCountMin, bucketCountMax);
    if ((bucketCount & (bucketCount - 1)) !== 0) throw reader.damage("invalid count of buckets");
    this.#allocate(bucketCount * ways);
    for (let place = 0; place < this.#versions.length; place++) {
      if (place % ways === 0) reader = yield* more(reader);
      this.#versions[place] = reader.integer("version", 0, MAX_SAFE_INTEGER);
      if (this.#versions[place] !== 0) this.#hashes[place] = reader.integer("hash", -(2 ** 31), 2 ** 31 - 1);
    }
  }

  #put(hash: number, version: number): void {
    const hashes = this.#hashes;
    const versions = this.#versions;
    const first = this.#firstPlaceOf(hash);
    let chosen = first;
    for (let place = first; place < first + ways; place++) {
      if (versions[place] === 0 || hashes[place] === hash) {
        chosen = place;
        break;
      }
      if (versions[place]! < versions[chosen]!) chosen = place;
    }
    if (versions[chosen] !== 0 && hashes[chosen] !== hash && versions.length < bucketCountMax * ways) {
      this.#grow();
      return this.#put(hash, version);
    }
    if (version <= versions[chosen]!) return;
    hashes[chosen] = hash;
    versions[chosen] = version;
  }

  #grow(): void {
    const hashes = this.#hashes;
    const versions = this.#versions;
    this.#allocate(2 * versions.length);
    for (let place = 0; place < versions.length; place++)
      if (versions[place] !== 0) this.#put(hashes[place]!, versions[place]!);
  }

  #allocate(placeCount: number): void {
    this.#hashes = new Int32Array(placeCount);
    this.#versions = new Float64Array(placeCount);
  }

  #firstPlaceOf(hash: number): number {
    return (hash & (this.#versions.length / ways - 1)) * ways;
  }
}

/** FNV-1a with the finalizer of MurmurHash3. It has no seed, because all replicas must agree. */
export function hashOfName(dbIndex: number, key: ByteString): number {
  let hash = Math.imul(0x811c_9dc5 ^ dbIndex, 0x0100_0193);
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ byteAt(key, at), 0x0100_0193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return hash ^ (hash >>> 16);
}
