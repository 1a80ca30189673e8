// The format of every object in an archive. Integers are little endian.
//
//   offset  size
//        0     8  "vlotarch"
//        8     4  format version (1)
//       12     4  length of the contents
//       16     8  id of the key; zeros without encryption
//       24    12  nonce; zeros without encryption
//       36     4  CRC-32 of the object's name, and then of all its other bytes
//       40        the contents, compressed with Zstandard; with a key, then encrypted with AES-256-GCM and followed by the tag
//
// The checksum tells corruption from a wrong key, and needs no key. The tag covers the name and the first 36 bytes too, so an
// object cannot take the place of another.

import type * as NodeCrypto from "node:crypto";
import { bytesOf } from "../base/byte-strings.ts";
import { textOf } from "../base/byte-strings.ts";
import { ArchiveError } from "./archive-error.ts";

const magic = bytesOf("vlotarch");
const formatVersion = 1;
const keyIdOffset = 16;
const nonceOffset = 24;
const crcOffset = 36;
const headerBytes = 40;
const tagBytes = 16;
const cipherName = "aes-256-gcm";

/** What goes into an envelope. */
export interface Compressed {
  readonly bytes: Uint8Array;
  /** Before compression. */
  readonly sizeBytes: number;
}

/** The object to store under `name`. `fillRandom` gives the nonce. */
export function seal(
  name: string,
  contents: Compressed,
  key: ArchiveKey,
  fillRandom: (bytes: Uint8Array) => void,
): Uint8Array {
  const header = Buffer.alloc(headerBytes);
  header.set(magic);
  header.writeUInt32LE(formatVersion, 8);
  header.writeUInt32LE(contents.sizeBytes, 12);
  header.write(key.id, keyIdOffset, "hex");
  let body = [contents.bytes];
  if (key.secret !== null) {
    const nonce = header.subarray(nonceOffset, crcOffset);
    fillRandom(nonce);
    const cipher = crypto().createCipheriv(cipherName, key.secret, nonce);
    cipher.setAAD(associatedData(name, header));
    body = [cipher.update(contents.bytes), cipher.final(), cipher.getAuthTag()];
  }
  const object = Buffer.concat([header, ...body]);
  object.writeUInt32LE(checksumOf(name, object), crcOffset);
  return object;
}

/** The contents of the object that is stored under `name`; `where` names it in messages. Throws ArchiveError. */
export function unseal(name: string, stored: Uint8Array, keys: KeyRing, where: string): Uint8Array {
  const object = Buffer.from(stored.buffer, stored.byteOffset, stored.length);
  const corrupt = (finding: string): ArchiveError =>
    new ArchiveError("CORRUPT", `${where} is corrupt: ${finding}`);
  if (object.length < headerBytes || !magic.equals(object.subarray(0, magic.length)))
    throw corrupt("it does not begin with an archive header");
  if (object.readUInt32LE(crcOffset) !== checksumOf(name, object)) throw corrupt("its checksum is wrong");
  if (object.readUInt32LE(8) !== formatVersion)
    throw new ArchiveError("NEWER_FORMAT", `${where} was written by a newer vlot: use that version`);
  const { secret } = keyFor(object.toString("hex", keyIdOffset, nonceOffset), keys, where);
  try {
    const body = secret === null ? object.subarray(headerBytes) : decrypted(name, object, secret);
    const contents = Bun.zstdDecompressSync(body);
    if (contents.length === object.readUInt32LE(12)) return contents;
  } catch {
    throw corrupt(secret === null ? "it cannot be decompressed" : "it fails authentication");
  }
  throw corrupt("its contents have the wrong length");
}

function keyFor(id: string, keys: KeyRing, where: string): ArchiveKey {
  const key = keys.find((candidate) => candidate.id === id);
  if (key !== undefined) return key;
  const given = keys.flatMap((candidate) => (candidate === noKey ? [] : [candidate.id])).join(", ");
  const finding =
    id === noKey.id
      ? "is not encrypted, but a key was given. If that is expected, add the line `none` to the key file"
      : given === ""
        ? `is encrypted with key ${id}: give the key with --archive-key-file`
        : `is encrypted with key ${id}, but the key file has only ${given}`;
  throw new ArchiveError("WRONG_KEY", `${where} ${finding}`);
}

function decrypted(name: string, object: Buffer, secret: Uint8Array): Uint8Array {
  const nonce = object.subarray(nonceOffset, crcOffset);
  const decipher = crypto().createDecipheriv(cipherName, secret, nonce, { authTagLength: tagBytes });
  decipher.setAAD(associatedData(name, object));
  decipher.setAuthTag(object.subarray(-tagBytes));
  const body = decipher.update(object.subarray(headerBytes, -tagBytes));
  decipher.final();
  return body;
}

function associatedData(name: string, header: Uint8Array): Uint8Array {
  return Buffer.concat([bytesOf(name), header.subarray(0, crcOffset)]);
}

function checksumOf(name: string, object: Uint8Array): number {
  return Bun.hash.crc32(object.subarray(headerBytes), Bun.hash.crc32(associatedData(name, object)));
}

/** Loaded on first use, because it would slow down the start of every node. */
function crypto(): typeof NodeCrypto {
  return process.getBuiltinModule("node:crypto");
}

// The keys in `archive-key-file`: one per line, as 64 hex digits. The first encrypts and all decrypt, so that keys can be rotated. The line
// `none` stands for no encryption. Without it, an unencrypted object is refused, or anybody who can write to the store could forge one.

interface ArchiveKey {
  /** 16 hex digits that name the key and reveal nothing of it. */
  readonly id: string;
  /** Null for no encryption. */
  readonly secret: Uint8Array | null;
}

/** The first key encrypts. */
export type KeyRing = readonly [ArchiveKey, ...ArchiveKey[]];

export const noKey: ArchiveKey = { id: "0".repeat(16), secret: null };

/** The keys in `text`, the contents of the file at `path`. Throws ArchiveError, which never quotes the file. */
export function parseKeyRing(text: string, path: string): KeyRing {
  const keys = text.split("\n").flatMap((raw, at) => {
    // Trimming decoded text also removes a byte order mark.
    const line = textOf(raw).trim();
    if (line === "" || line.startsWith("#")) return [];
    if (line === "none") return [noKey];
    if (!/^[0-9a-f]{64}$/i.test(line)) throw badKeyFile(`line ${at + 1} of ${path} is not a key`);
    const secret = Buffer.from(line, "hex");
    const id = new Bun.CryptoHasher("sha256", secret).update("vlot archive key id").digest("hex");
    return [{ id: id.slice(0, noKey.id.length), secret }];
  });
  const [first, ...others] = keys;
  if (first === undefined) throw badKeyFile(`${path} contains no key`);
  return [first, ...others];
}

function badKeyFile(finding: string): ArchiveError {
  return new ArchiveError(
    "WRONG_KEY",
    `${finding}. A key is 64 hex digits; create one with: openssl rand -hex 32`,
  );
}
