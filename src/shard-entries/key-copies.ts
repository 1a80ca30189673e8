// The keys of a slot migration in transit. The source encodes them as pieces (lists of texts), and the target keeps the pieces in
// its log and turns them into keys once it has accepted the slots. A piece holds:
//
//   emptied  the databases that were flushed, "0 3"
//   gone     the count of deleted keys, then the database and name of each
//   versions of the existing keys, "12 15", in the order of the chunks
//   chunks   the existing keys in snapshot format (keyspace/snapshots/snapshot.ts)
//
// A later piece overrides an earlier one. In the end a digest of names and versions proves that the target has exactly the
// source's keys, each in its last version.

import { byteStringOf, bytesOf } from "../base/byte-strings.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { NamedKey } from "../engine/slots/text-lists.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import { keyLoader } from "../keyspace/snapshots/snapshot-loader.ts";
import { chunksOfKeys, type KeySource } from "../keyspace/snapshots/snapshot-writer.ts";
import { freeValue } from "../values/pages/forkable.ts";
import { StringBuffer } from "../values/string/string-buffer.ts";
import type { TextOutput } from "../values/collections/listpack-entry.ts";
import type { Database } from "../keyspace/database.ts";
import { KeyDigest } from "../keyspace/key-digest.ts";
import type { EncodedValue, KeyEntry, StoredKey, WrittenKey } from "../keyspace/key-entry.ts";
import { lookAheadMax } from "../keyspace/table/key-table.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { ChunkWriter } from "../keyspace/snapshots/snapshot-chunk.ts";
import { storeKey } from "../keyspace/staging.ts";
import { recordOf } from "../values/table.ts";
import { forkOf, type Value } from "../values/value.ts";
import { isPart, joinedPiece } from "./piece-parts.ts";
import type { Change } from "../shard-state/change-record.ts";

/** The limits of a piece in keys and bytes, so that logging one does not delay other commands. */
export const pieceKeysMax = 1000;
const pieceBytesMax = 256 * 1024;

export interface Piece {
  readonly texts: readonly string[];
  /** The number of changes in the piece. */
  readonly count: number;
}

/** A piece with the current values of the changed keys. It covers only the first changes if not all fit. */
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

/** A piece with keys of one database. It covers only the first keys if not all fit. */
export function pieceWith(keyspace: Keyspace, dbIndex: number, keys: readonly KeyEntry[]): Piece {
  const piece = new PieceMaker(keyspace);
  for (const key of keys) {
    piece.add(dbIndex, key);
    if (piece.isFull) break;
  }
  return piece.made();
}

/** One key as it was at one moment. */
export interface KeyCopy {
  /** May be read while the key changes. An empty chunk is a pause, and is not to be sent. */
  readonly chunks: Iterator<Uint8Array, void>;
  /** To be called when no more chunks are wanted. */
  release(): void;
}

/** Forks the value. */
export function copyOfKey(dbIndex: number, entry: KeyEntry): KeyCopy {
  const { key, version, expireAtMs, rawEncoded } = entry;
  const value = forkOf(entry.value);
  const databases = Array.from({ length: databaseCount }, (_, index) => new CopiedKeys(index));
  databases[dbIndex]?.add({
    ...{ key, version, expireAtMs, rawEncoded, value, sequence: 1, isText: typeof value === "string" },
    writeName: (output) => output.bulk(key),
    writeString: (output) => output.bulk(value instanceof StringBuffer ? value.text : String(value)),
  });
  const chunks = chunksOfKeys({ clockMs: 0, revision: version }, databases, new ChunkWriter());
  return {
    chunks,
    release() {
      chunks.return();
      freeValue(value);
    },
  };
}

/** Prefetches the next keys from one database, because consecutive changes are mostly in the same one. */
function lookAhead(database: Database, changes: readonly Omit<Change, "revision">[], from: number): void {
  const names = changes.slice(from, from + lookAheadMax).map(({ key }) => key ?? "");
  database.lookAhead(names, names.length);
}

class PieceMaker {
  /** The number of changes in the piece. */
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
    ).filter((chunk) => chunk !== "");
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

  /** Separated by spaces. */
  get versions(): string {
    return this.#keys.map(({ version }) => version).join(" ");
  }

  add(entry: WrittenKey): void {
    this.#keys.push(new CopiedKey(entry, this.#keys.length + 1));
  }

  next(): WrittenKey | undefined {
    return this.#keys[this.#next++];
  }
}

class CopiedKey implements WrittenKey {
  readonly sequence: number;
  readonly #entry: WrittenKey;

  constructor(entry: WrittenKey, sequence: number) {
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

  get encoded(): EncodedValue | null | undefined {
    return this.#entry.encoded;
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

/**
 * The feature level that the target of a migration needs for the value. Below it, some of its replicas may run a build that cannot decode
 * the value, and all must refuse the slots as that build does. Types before level 15 were released without this check.
 */
export function levelToAccept(value: Value): number {
  const { level } = recordOf(value);
  return rulesAt(level).checksMigratedTypes ? level : 0;
}

interface ArrivedKey {
  readonly stored: StoredKey;
  /** The key's version at the source. */
  readonly version: number;
}

/** The keys that the target has decoded from the pieces so far. */
export class ArrivedKeys {
  /** By database, then by name. */
  readonly #databases = Array.from({ length: databaseCount }, () => new Map<string, ArrivedKey>());
  readonly #digest = new KeyDigest();
  #pieceCount = 0;
  /** The highest `levelToAccept` of any value in the pieces. */
  neededLevel = 0;

  get digest(): string {
    return this.#digest.text;
  }

  /** Decodes the pieces that were added since the last call. Throws a SnapshotFormatError for a malformed piece. */
  follow(pieces: readonly (readonly string[])[]): void {
    for (; this.#pieceCount < pieces.length; this.#pieceCount++) {
      const staged = pieces[this.#pieceCount] ?? [];
      const piece = isPart(staged) ? joinedPiece(pieces, this.#pieceCount) : staged;
      if (piece !== null) this.#add(piece);
    }
  }

  /** Stores the keys in `keyspace`, which has none of their names. Keys that have expired by its clock are dropped. */
  moveTo(keyspace: Keyspace, isWanted?: (key: NamedKey) => boolean): void {
    for (const [dbIndex, copies] of this.#databases.entries()) {
      const database = keyspace.db(dbIndex);
      for (const { stored } of copies.values())
        if (isWanted?.({ dbIndex, key: stored.key }) !== false) storeKey(database, stored);
    }
  }

  #add(piece: readonly string[]): void {
    readPiece(piece, {
      emptied: (dbIndex) => {
        for (const key of [...(this.#databases[dbIndex]?.keys() ?? [])]) this.#delete(dbIndex, key);
      },
      gone: (dbIndex, key) => this.#delete(dbIndex, key),
      put: (dbIndex, stored, version) => {
        this.neededLevel = Math.max(this.neededLevel, levelToAccept(stored.value));
        this.#delete(dbIndex, stored.key);
        this.#databases[dbIndex]?.set(stored.key, { stored, version });
        this.#digest.add(dbIndex, stored.key, version);
      },
    });
  }

  #delete(dbIndex: number, key: string): void {
    const copies = this.#databases[dbIndex];
    const copy = copies?.get(key);
    if (copies === undefined || copy === undefined) return;
    copies.delete(key);
    this.#digest.remove(dbIndex, key, copy.version);
  }
}

/** Receives the contents of a piece. */
export interface PieceReceiver {
  emptied(dbIndex: number): void;
  gone(dbIndex: number, key: string): void;
  /** `version` is the key's version at the source. */
  put(dbIndex: number, stored: StoredKey, version: number): void;
}

/** Throws a SnapshotFormatError for a malformed piece. */
export function readPiece(piece: readonly string[], receiver: PieceReceiver): void {
  const [emptied = "", goneCount = "0", ...rest] = piece;
  const goneEnd = 2 * Number(goneCount);
  for (const dbIndex of numbersOf(emptied)) receiver.emptied(dbIndex);
  for (let at = 0; at < goneEnd; at += 2) receiver.gone(Number(rest[at]), rest[at + 1] ?? "");
  const versions = numbersOf(rest[goneEnd] ?? "");
  let at = 0;
  const loader = keyLoader((dbIndex, stored) => receiver.put(dbIndex, stored, versions[at++] ?? 0));
  for (const chunk of rest.slice(goneEnd + 1)) loader.load(bytesOf(chunk));
  loader.finish();
}

function numbersOf(text: string): readonly number[] {
  return text === "" ? [] : text.split(" ").map(Number);
}
