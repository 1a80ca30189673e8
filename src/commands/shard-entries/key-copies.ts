// Keys on their way from one shard to another: pieces of texts that the source makes of them, that the target keeps in its log, and that
// become keys there once it has accepted the slots.
//
//   emptied  databases all of whose keys went, "0 3"
//   gone     count of keys that there are no more, then database and name of each
//   versions of those that there are, "12 15", in the order of the last part
//   chunks   those keys as a snapshot has them (keyspace/snapshot.ts)
//
// Later pieces count. In the end the target has what the source had, which a digest of names and versions proves: each key is there, in
// its last version, and no other.

import { byteStringOf, bytesOf } from "../../base/byte-strings.ts";
import type { TextOutput } from "../../keyspace/collections/listpack-entry.ts";
import type { Database } from "../../keyspace/database.ts";
import type { KeyEntry, StoredKey, WrittenKey } from "../../keyspace/key-entry.ts";
import { lookAheadMax } from "../../keyspace/key-table.ts";
import { databaseCount, Keyspace } from "../../keyspace/keyspace.ts";
import { ChunkWriter } from "../../keyspace/snapshot-chunk.ts";
import { chunksOfKeys, type KeyReceiver, KeyspaceLoader, type KeySource } from "../../keyspace/snapshot.ts";
import type { Value } from "../../keyspace/value.ts";
import { isPart, joinedPiece } from "./piece-parts.ts";
import type { Change } from "../../shard-state/change-record.ts";

/** A piece holds so many keys at most, and is full with so many bytes: to write one into the log must hold up nobody. */
export const pieceKeysMax = 1000;
const pieceBytesMax = 256 * 1024;

export interface Piece {
  readonly texts: readonly string[];
  /** How many changes it tells of. */
  readonly count: number;
}

/** The piece that tells of `changes`, of the first if they are many, whatever the keys hold now. */
export function pieceOf(keyspace: Keyspace, changes: readonly Omit<Change, "revision">[]): Piece {
  const piece = new PieceMaker(keyspace);
  for (const { dbIndex, key } of changes) {
    if (piece.count % lookAheadMax === 0) lookAhead(keyspace.db(dbIndex), changes, piece.count);
    const entry = key === null ? undefined : keyspace.db(dbIndex).peek(key, true);
    if (key === null) piece.addEmptied(dbIndex);
    else if (entry === undefined) piece.addGone(dbIndex, key);
    else piece.add(dbIndex, entry);
    if (piece.isFull) break;
  }
  return piece.made();
}

/** The piece with the keys of one database, with the first if they are many. */
export function pieceWith(keyspace: Keyspace, dbIndex: number, keys: readonly KeyEntry[]): Piece {
  const piece = new PieceMaker(keyspace);
  for (const key of keys) {
    piece.add(dbIndex, key);
    if (piece.isFull) break;
  }
  return piece.made();
}

/** Most changes in a row are of one database. */
function lookAhead(database: Database, changes: readonly Omit<Change, "revision">[], from: number): void {
  const names = changes.slice(from, from + lookAheadMax).map(({ key }) => key ?? "");
  database.lookAhead(names, names.length);
}

class PieceMaker {
  /** How many changes it tells of. */
  count = 0;
  readonly #keyspace: Keyspace;
  readonly #copied: readonly CopiedKeys[];
  readonly #emptied: number[] = [];
  readonly #gone: string[] = [];
  #bytes = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#copied = keyspace.databases.map(({ index }) => new CopiedKeys(index));
  }

  get isFull(): boolean {
    return this.count >= pieceKeysMax || this.#bytes >= pieceBytesMax;
  }

  add(dbIndex: number, entry: KeyEntry): void {
    this.count++;
    this.#copied[dbIndex]?.add(entry);
    this.#bytes += entry.recordBytes;
  }

  addGone(dbIndex: number, key: string): void {
    this.count++;
    this.#gone.push(String(dbIndex), key);
  }

  addEmptied(dbIndex: number): void {
    this.count++;
    this.#emptied.push(dbIndex);
  }

  made(): Piece {
    const versions = this.#copied.map((keys) => keys.versions).filter((text) => text !== "");
    const chunks = Array.from(chunksOfKeys(this.#keyspace, this.#copied, new ChunkWriter()), (chunk) =>
      byteStringOf(chunk),
    );
    const gone = [String(this.#gone.length / 2), ...this.#gone];
    const texts = [this.#emptied.join(" "), ...gone, versions.join(" "), ...chunks];
    return { texts, count: this.count };
  }
}

/** Keys of one database that go into a piece, as if they had been created in this order. */
class CopiedKeys implements KeySource {
  readonly index: number;
  readonly #keys: CopiedKey[] = [];
  #next = 0;

  constructor(index: number) {
    this.index = index;
  }

  get lastSequence(): number {
    return this.#keys.length;
  }

  /** Apart by spaces. */
  get versions(): string {
    return this.#keys.map(({ version }) => version).join(" ");
  }

  add(entry: KeyEntry): void {
    this.#keys.push(new CopiedKey(entry, this.#keys.length + 1));
  }

  next(): WrittenKey | undefined {
    return this.#keys[this.#next++];
  }

  hold(): void {}
}

class CopiedKey implements WrittenKey {
  readonly sequence: number;
  readonly #entry: KeyEntry;

  constructor(entry: KeyEntry, sequence: number) {
    this.#entry = entry;
    this.sequence = sequence;
  }

  get key(): string {
    return this.#entry.key;
  }

  get value(): Value {
    return this.#entry.value;
  }

  get expireAtMs(): number {
    return this.#entry.expireAtMs;
  }

  get version(): number {
    return this.#entry.version;
  }

  get rawEncoded(): boolean {
    return this.#entry.rawEncoded;
  }

  get isText(): boolean {
    return this.#entry.isText;
  }

  writeName(output: TextOutput): void {
    this.#entry.writeName(output);
  }

  writeString(output: TextOutput): void {
    this.#entry.writeString(output);
  }
}

interface ArrivedKey {
  readonly stored: StoredKey;
  /** That which it has at its source. */
  readonly version: number;
}

/** What has arrived in pieces. */
export class ArrivedKeys {
  /** By database, then by name. */
  readonly #databases = Array.from({ length: databaseCount }, () => new Map<string, ArrivedKey>());
  readonly #digest = new KeyDigest();
  #pieceCount = 0;

  get digest(): string {
    return this.#digest.text;
  }

  /** Takes the pieces that have come since the last call. Throws a SnapshotFormatError when one is none that `pieceOf` has made. */
  follow(pieces: readonly (readonly string[])[]): void {
    for (; this.#pieceCount < pieces.length; this.#pieceCount++) {
      const staged = pieces[this.#pieceCount] ?? [];
      const piece = isPart(staged) ? joinedPiece(pieces, this.#pieceCount) : staged;
      if (piece !== null) this.#add(piece);
    }
  }

  /** Makes them keys of `keyspace`, which has none of their names. Those whose deadline has come there are gone. */
  moveTo(keyspace: Keyspace): void {
    for (const [dbIndex, copies] of this.#databases.entries()) {
      const database = keyspace.db(dbIndex);
      for (const { stored } of copies.values()) {
        const { key, value, rawEncoded, expireAtMs } = stored;
        const entry = database.set(key, value);
        if (rawEncoded) entry.rawEncoded = true;
        if (expireAtMs !== 0) database.setExpiry(entry, expireAtMs);
      }
    }
  }

  #add([emptied = "", goneCount = "0", ...rest]: readonly string[]): void {
    const goneEnd = 2 * Number(goneCount);
    for (const dbIndex of numbersOf(emptied))
      for (const key of [...(this.#databases[dbIndex]?.keys() ?? [])]) this.#delete(dbIndex, key);
    for (let at = 0; at < goneEnd; at += 2) this.#delete(Number(rest[at]), rest[at + 1] ?? "");
    const versions = numbersOf(rest[goneEnd] ?? "");
    let at = 0;
    const receivers = this.#databases.map((_, index): KeyReceiver & { lastSequence: number } => ({
      index,
      lastSequence: 0,
      restore(stored) {
        this.lastSequence = stored.sequence;
        put(index, { stored, version: versions[at++] ?? 0 });
        return true;
      },
    }));
    const put = (dbIndex: number, arrived: ArrivedKey): void => {
      const { key } = arrived.stored;
      this.#delete(dbIndex, key);
      this.#databases[dbIndex]?.set(key, arrived);
      this.#digest.add(dbIndex, key, arrived.version);
    };
    const loader = new KeyspaceLoader(new Keyspace(0), receivers);
    for (const chunk of rest.slice(goneEnd + 1)) loader.load(bytesOf(chunk));
    loader.finish();
  }

  #delete(dbIndex: number, key: string): void {
    const copies = this.#databases[dbIndex];
    const copy = copies?.get(key);
    if (copies === undefined || copy === undefined) return;
    copies.delete(key);
    this.#digest.remove(dbIndex, key, copy.version);
  }
}

const sumMax = 2 ** 48;

/** Tells whether two sides have the same versions of the same keys, in whatever order. */
export class KeyDigest {
  #count = 0;
  #sum = 0;

  add(dbIndex: number, key: string, version: number): void {
    this.#count++;
    this.#sum = (this.#sum + hashOf(dbIndex, key, version)) % sumMax;
  }

  remove(dbIndex: number, key: string, version: number): void {
    this.#count--;
    this.#sum = (this.#sum + sumMax - hashOf(dbIndex, key, version)) % sumMax;
  }

  get text(): string {
    return `${this.#count} ${this.#sum}`;
  }
}

function hashOf(dbIndex: number, key: string, version: number): number {
  return Bun.hash.xxHash32(`${dbIndex} ${version} ${key}`);
}

function numbersOf(text: string): readonly number[] {
  return text === "" ? [] : text.split(" ").map(Number);
}
