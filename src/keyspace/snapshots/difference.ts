// A difference brings a follower's state up to the leader's. It is a snapshot without the values of the keys that have not changed since the
// follower's revision: versions are the same on all replicas, so the follower has those keys. It lists their sequences (references.ts), so the
// keys that it does not list are the removed ones. The follower merges it with its own keys into a whole snapshot or checkpoint.
//
// Each list has a checksum of its keys' names, versions, expiry times and values, which the follower verifies. A value that is cold as a
// whole needs no read for that, because the tier knows its checksum.

import { bytesOf } from "../../base/byte-strings.ts";
import { completed, type Sliced } from "../../base/slices.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import { dataBytesOf, forkOf } from "../../values/value.ts";
import type { WrittenKey } from "../key-entry.ts";
import type { Keyspace } from "../keyspace.ts";
import type { ObjectValue } from "../records/key-records.ts";
import type { Tier } from "../tier/tier.ts";
import { ValueEncoder } from "../tier/value-codec.ts";
import { withReferences } from "./checkpoint.ts";
import { type ChunkSource, DecodedKeys } from "./decoded-keys.ts";
import type { KeysFork } from "./keys-fork.ts";
import { stateParts } from "./part-table.ts";
import { DetachedKey, type KeyHead, type Reference, referringKey, unchangedKeysMax } from "./references.ts";
import { damaged } from "./snapshot-chunk.ts";
import { type Chunks, chunksOfState, type Keys, withNullPauses } from "./snapshot-writer.ts";
import { isLost } from "../records/cold-records.ts";

/** Between two pauses. Each key counts as some bytes. */
const hashedBytesPerStep = 256 * 1024;
const keyBytes = 256;
const textBytesPerStep = 64 * 1024;

/** As `keyspaceChunks`, for a follower that has the state of `revision`, or a later one. */
export function differenceChunks(keyspace: Keyspace, revision: number): Chunks {
  const hasher = new KeyHasher(keyspace.tier);
  return chunksOfState(keyspace, stateParts, (keys) => withoutUnchanged(keys, revision, hasher));
}

function* withoutUnchanged(keys: Keys, revision: number, hasher: KeyHasher): Keys {
  const list = new UnchangedList();
  for (const key of keys) {
    const cold = key?.cold;
    // A lost value has no checksum, and is sent like a changed one.
    if (key !== null && key.version <= revision && !isLost(cold)) {
      list.add(key);
      yield* hasher.add(key);
      if (list.count === unchangedKeysMax) yield list.take(hasher.take());
      if (hasher.isPauseDue()) yield null;
    } else if (key === null || list.count === 0) yield key;
    else {
      const changed = isLost(cold)
        ? referringKey(key, { kind: "lost", form: cold!.form })
        : new DetachedKey(key, forkOf(key.value));
      try {
        yield list.take(hasher.take());
        yield changed;
      } finally {
        freeValue(changed.value);
      }
    }
  }
  if (list.count > 0) yield list.take(hasher.take());
}

/** Collects the sequences of unchanged keys. */
class UnchangedList {
  count = 0;
  #first: KeyHead | null = null;
  #runs: number[] = [];
  #nextSequence = 0;

  add({ sequence, version }: KeyHead): void {
    const gap = this.#first === null ? 0 : sequence - this.#nextSequence;
    if (this.#first === null || gap > 0) this.#runs.push(gap, 1);
    else this.#runs[this.#runs.length - 1]!++;
    this.#first ??= { key: "", expireAtMs: 0, rawEncoded: false, sequence, version };
    this.#nextSequence = sequence + 1;
    this.count++;
  }

  take(checksum: number): WrittenKey {
    const key = referringKey(this.#first!, { kind: "unchanged", runs: this.#runs, checksum });
    this.#first = null;
    this.#runs = [];
    this.count = 0;
    return key;
  }
}

/**
 * The chunks of a snapshot of the leader's state, or with `isCheckpoint` those of a checkpoint, from a difference and the keys that the keyspace
 * has when the first chunk is requested. Throws a SnapshotFormatError if those are not the keys that the leader has expected.
 */
export function* mergedChunks(difference: ChunkSource, keyspace: Keyspace, isCheckpoint: boolean): Chunks {
  const { tier } = keyspace;
  const forks = keyspace.databases.map((database) => database.fork());
  const merge = new Merge(new DecodedKeys(difference, tier), forks, new KeyHasher(tier));
  try {
    yield* merge.decoded.rewritten(
      (dbIndex) => (isCheckpoint ? withReferences(merge.keysOf(dbIndex), tier!) : merge.keysOf(dbIndex)),
      isCheckpoint,
    );
  } finally {
    for (const fork of forks) fork.release();
  }
}

class Merge {
  readonly decoded: DecodedKeys;
  readonly #forks: readonly KeysFork[];
  readonly #hasher: KeyHasher;

  constructor(decoded: DecodedKeys, forks: readonly KeysFork[], hasher: KeyHasher) {
    this.decoded = decoded;
    this.#forks = forks;
    this.#hasher = hasher;
  }

  *keysOf(dbIndex: number): Keys {
    let own: KeysFork | undefined;
    for (const key of this.decoded.of(dbIndex)) {
      if (key === null) yield null;
      else if (key.reference === null) yield new DetachedKey(key.stored, key.stored.value);
      else if (key.reference.kind === "lost") yield referringKey(key.stored, key.reference);
      else {
        const { sequence, version } = key.stored;
        // After SWAPDB, this node has the keys in another database. No two keys have the same version.
        own ??= this.#forks.find((fork) => fork.hasLive(sequence, version));
        if (own === undefined) throw mismatch();
        yield* this.#unchanged(own, sequence, key.reference);
      }
    }
  }

  *#unchanged(own: KeysFork, firstSequence: number, reference: Reference): Keys {
    if (reference.kind !== "unchanged") throw damaged("it is a checkpoint");
    const { checksum, runs } = reference;
    const hasher = this.#hasher;
    for (let at = 0, sequence = firstSequence; at < runs.length; at += 2) {
      sequence += runs[at]!;
      for (const end = sequence + runs[at + 1]!; sequence < end;) {
        if (hasher.isPauseDue()) yield null;
        const key = own.next();
        if (key === undefined || key.sequence > sequence) throw mismatch();
        if (key.sequence < sequence) hasher.countSkipped();
        else {
          sequence++;
          yield* hasher.add(key, true);
        }
      }
    }
    if (hasher.take() !== checksum) throw mismatch();
  }
}

function mismatch(): Error {
  return damaged("the keys of this node are not those that the leader has left out");
}

/** The checksum of some keys. It is the same wherever their values are. */
class KeyHasher {
  readonly #tier: Tier | null;
  readonly #encoder = new ValueEncoder();
  readonly #numbers = new Float64Array(5);
  #checksum = 0;
  /** Of what `#output` has been given. */
  #textChecksum = 0;
  #bytesSincePause = 0;
  readonly #output: TextOutput = {
    bulk: (text) => this.#addText(bytesOf(text)),
    bulkSlice: (bytes, from, to) => this.#addText(bytes.subarray(from, to)),
  };

  constructor(tier: Tier | null) {
    this.#tier = tier;
  }

  /** Pauses in a large value. With `yieldsKey`, it then yields the key, or a copy that has outlasted the pauses. */
  *add(key: WrittenKey, yieldsKey: boolean = false): Keys {
    const object = key.seenObject ?? null;
    if (object === null || dataBytesOf(object) <= hashedBytesPerStep) {
      this.#addKey(key, this.#checksumOf(key));
      if (yieldsKey) yield key;
      return;
    }
    const detached = new DetachedKey(key, object.fork());
    try {
      this.#addKey(detached, yield* withNullPauses(this.#checksumOfObject(detached.seenObject!)));
      if (yieldsKey) yield detached;
    } finally {
      freeValue(detached.value);
    }
  }

  countSkipped(): void {
    this.#bytesSincePause += keyBytes;
  }

  /** True once after enough work. */
  isPauseDue(): boolean {
    const isDue = this.#bytesSincePause >= hashedBytesPerStep;
    if (isDue) this.#bytesSincePause = 0;
    return isDue;
  }

  /** That of the keys since the last call. */
  take(): number {
    const checksum = this.#checksum;
    this.#checksum = 0;
    return checksum;
  }

  #addKey(key: WrittenKey, valueChecksum: number): void {
    this.#textChecksum = this.#checksum;
    key.writeName(this.#output);
    const numbers = this.#numbers;
    numbers[0] = key.sequence;
    numbers[1] = key.version;
    numbers[2] = key.expireAtMs;
    numbers[3] = Number(key.rawEncoded);
    numbers[4] = valueChecksum;
    this.#checksum = Bun.hash.crc32(numbers, this.#textChecksum);
    this.#bytesSincePause += keyBytes;
  }

  /** The CRC-32 of the bytes with which the tier stores the value whole; an integer stands for itself. */
  #checksumOf(key: WrittenKey): number {
    const cold = key.cold ?? null;
    if (cold?.hasPages === false && !isLost(cold)) return this.#tier!.store.checksumOf(cold.stored);
    if (key.isText) {
      this.#textChecksum = 0;
      key.writeString(this.#output);
      return this.#textChecksum;
    }
    const { value } = key;
    if (typeof value !== "object") return Number(value);
    this.#bytesSincePause += dataBytesOf(value);
    return completed(this.#checksumOfObject(value));
  }

  *#checksumOfObject(value: ObjectValue): Sliced<number> {
    if (!(value instanceof StringBuffer)) return yield* this.#encoder.checksumOf(value);
    let checksum = 0;
    for (let from = 0; from < value.length; from += textBytesPerStep) {
      checksum = Bun.hash.crc32(
        bytesOf(value.slice(from, Math.min(from + textBytesPerStep, value.length))),
        checksum,
      );
      yield;
    }
    return checksum;
  }

  #addText(bytes: Uint8Array): void {
    this.#textChecksum = Bun.hash.crc32(bytes, this.#textChecksum);
    this.#bytesSincePause += bytes.length;
  }
}
