// The encodings of the fields that several messages of cross-shard transactions have (messages.ts).

import type { KeysOfShards } from "../../engine/slots/all-shards-view.ts";
import type { TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { valueTypes } from "../../values/table.ts";
import type { ValueType } from "../../values/value.ts";
import type { KeyExpiry, Needs, NeedsDetails, Stub } from "./messages.ts";

/** Writes what a round has lacked, without its details. */
export function writeNeeds(writer: TextWriter, needs: Needs | null | undefined): TextWriter {
  return writer.optional(needs, ({ certainCount, isWhole, keys, listings }) =>
    writer.keys(keys).number(certainCount).flag(isWhole).keys(listings),
  );
}

/** The inverse of `writeNeeds`. */
export function readNeeds(reader: TextReader): Needs | null {
  return reader.optional(() => ({
    keys: reader.keys(),
    certainCount: reader.number(),
    isWhole: reader.flag(),
    listings: reader.keys(),
  }));
}

/** Writes the details of what a round has lacked. */
export function writeDetails(writer: TextWriter, details: NeedsDetails): TextWriter {
  const { certainListingCount, certainReadCount, isWholeCertain, reads } = details;
  return writer.keys(reads).number(certainReadCount).number(certainListingCount).flag(isWholeCertain);
}

/** The inverse of `writeDetails`. */
export function readDetails(reader: TextReader): NeedsDetails {
  return {
    reads: reader.keys(),
    certainReadCount: reader.number(),
    certainListingCount: reader.number(),
    isWholeCertain: reader.flag(),
  };
}

/** An expiry time may be beyond the safe integers. */
export function writeExpiry(writer: TextWriter, { dbIndex, key, expireAtMs }: KeyExpiry): TextWriter {
  return writer.number(dbIndex).text(key).text(String(expireAtMs));
}

/** The inverse of `writeExpiry`. */
export function readExpiry(reader: TextReader): KeyExpiry {
  const expiry = { ...reader.key(), expireAtMs: Number(reader.text()) };
  reader.isValid &&= Number.isInteger(expiry.expireAtMs);
  return expiry;
}

/** Writes stubs without their sizes. */
export function writeStubs(writer: TextWriter, stubs: readonly Stub[]): TextWriter {
  return writer.list(stubs, (stub) => writeExpiry(writer, stub).text(stub.type));
}

/** The inverse of `writeStubs`. */
export function readStubs(reader: TextReader): readonly Stub[] {
  return reader.list(() => {
    const expiry = readExpiry(reader);
    const type = reader.text();
    reader.isValid &&= Object.hasOwn(valueTypes, type);
    return { ...expiry, type: type as ValueType };
  });
}

/** Writes the sizes of stubs that have been written before. */
export function writeSizes(writer: TextWriter, stubs: readonly Stub[]): TextWriter {
  return writer.list(stubs, ({ sizeBytes }) => writer.number(sizeBytes ?? 0));
}

/** The inverse of `writeSizes`. */
export function readSizes(reader: TextReader, stubs: readonly Stub[]): readonly Stub[] {
  const sizes = reader.list(() => reader.number());
  return stubs.map((stub, at) => ({ ...stub, sizeBytes: sizes[at] ?? 0 }));
}

/** Writes the counts and names of other shards' keys. */
export function writeKeysOfShards(writer: TextWriter, { counts, names }: KeysOfShards): TextWriter {
  return writer.keys(names).list(counts, (count) => writer.number(count));
}

/** The inverse of `writeKeysOfShards`. */
export function readKeysOfShards(reader: TextReader): KeysOfShards {
  return { names: reader.keys(), counts: reader.list(() => reader.number()) };
}
