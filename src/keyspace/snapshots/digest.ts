// The digest by which nodes compare their state at the same position of the log. It covers all that a client could ever
// observe: clock, revision, and per database the order, names, values, encodings, deadlines and versions of its keys and
// the next sequence. It leaves out what is a node's own (access times).
//
// The bytes hashed name every length before its text, so that two different states never spell the same bytes:
//   "vlot keyspace 1 " clock " " revision " " databases "\n"
//   per database: "db " index " " lastSequence " " size "\n"
//   per key: sequence " " version " " deadline " " encoding " " keyLength " " valueLength " " key value "\n"
//   then each part of the state beside the keys that is present (part-table.ts): kind " " content
//   with a collection for value, valueLength is "-", and the value is what it writes: number " " and length ":" text

import { recordGarbage } from "../../base/command-garbage.ts";
import type { PartWriter } from "../../values/collections/collection.ts";
import type { KeyEntry } from "../key-entry.ts";
import type { Keyspace } from "../keyspace.ts";
import { lengthOf, sliceOf } from "../../values/string/string-value.ts";
import { encodingOf, isString, valueType } from "../../values/value.ts";
import { presentParts, type StatePart } from "./state-part.ts";

/** 40 hex digits, as DEBUG DIGEST of Redis. Throws CorruptValueError, but not for a lost value. */
export function digestOfState(keyspace: Keyspace, parts: readonly StatePart[]): string {
  const writer = new DigestWriter();
  writer.raw(`vlot keyspace 1 ${keyspace.clockMs} ${keyspace.revision} ${keyspace.databases.length}\n`);
  for (const database of keyspace.databases) {
    writer.raw(`db ${database.index} ${database.lastSequence} ${database.size}\n`);
    for (const entry of database.listing.storedEntries()) addEntry(writer, entry);
  }
  for (const part of presentParts(keyspace, parts)) {
    writer.raw(`${part.kind} `);
    if (part.digest !== undefined) part.digest(keyspace, writer, parts);
    else for (const _ of part.write(keyspace, writer, parts));
  }
  return writer.end();
}

function addEntry(writer: DigestWriter, entry: KeyEntry): void {
  if (entry.isLost)
    return writer.raw(
      `${entry.sequence} ${entry.version} ${entry.expireAtMs} ${entry.type}-lost ${entry.key.length} - ${entry.key}\n`,
    );
  const { value, rawEncoded } = entry;
  const kind = `${valueType(value)}-${encodingOf({ value, rawEncoded })}`;
  const head = `${entry.sequence} ${entry.version} ${entry.expireAtMs} ${kind} ${entry.key.length}`;
  if (isString(value)) {
    const length = lengthOf(value);
    writer.raw(`${head} ${length} ${entry.key}`);
    for (let at = 0; at < length; at += pieceLength) writer.raw(sliceOf(value, at, at + pieceLength));
    return writer.raw("\n");
  }
  writer.raw(`${head} - ${entry.key}`);
  for (const _ of value.write(writer));
  writer.raw("\n");
}

const pieceLength = 16 * 1024;
/** A piece is made of many strings, of which those of numbers are very short. */
const garbagePerByte = 4;
const garbagePerText = 128;

/** Gathers texts, as a call of the hasher costs as much as hashing hundreds of bytes. */
class DigestWriter implements PartWriter {
  readonly #hasher = new Bun.CryptoHasher("sha1");
  #piece = "";
  #textCount = 0;

  raw(text: string): void {
    this.#piece += text;
    this.#textCount++;
    if (this.#piece.length >= pieceLength) this.#flush();
  }

  number(value: number): void {
    this.raw(`${Object.is(value, -0) ? "-0" : value} `);
  }

  text(text: string): void {
    this.raw(`${text.length}:${text}`);
  }

  bulk(text: string): void {
    this.text(text);
  }

  bulkSlice(bytes: Buffer, from: number, to: number): void {
    this.text(bytes.latin1Slice(from, to));
  }

  end(): string {
    this.#flush();
    return this.#hasher.digest("hex");
  }

  #flush(): void {
    this.#hasher.update(this.#piece, "latin1");
    recordGarbage(garbagePerByte * this.#piece.length + garbagePerText * this.#textCount);
    this.#textCount = 0;
    this.#piece = "";
  }
}
