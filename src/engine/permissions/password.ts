// Passwords of users, of which only SHA-256 hashes are ever kept.
// The hashes come from Bun, for loading node:crypto takes 5 ms of a start.

const hashPattern = /^[0-9a-f]{64}$/;

/** The hash of a password, 64 hexadecimal digits as `ACL SETUSER <name> #<hash>` takes them. Byte strings. */
export function passwordHash(password: string): string {
  return new Bun.CryptoHasher("sha256").update(password, "latin1").digest("hex");
}

/** Whether `text` has the form of such a hash. */
export function isPasswordHash(text: string): boolean {
  return hashPattern.test(text);
}

/** Whether `hash` is among `hashes`; takes the same time wherever they differ. */
export function includesHash(hashes: Iterable<string>, hash: string): boolean {
  const wanted = Buffer.from(hash, "latin1");
  let found = false;
  for (const known of hashes) if (crypto.timingSafeEqual(Buffer.from(known, "latin1"), wanted)) found = true;
  return found;
}
