// The keys in `archive-key-file`: one per line, as 64 hex digits. The first encrypts and all decrypt, so that keys can be rotated. The line
// `none` stands for no encryption. Without it, an unencrypted object is refused, or anybody who can write to the store could forge one.

import { ArchiveError } from "./archive-error.ts";

export interface ArchiveKey {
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
    const line = raw.trim();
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
