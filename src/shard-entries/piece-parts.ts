// A piece of a slot migration (key-copies.ts) that is too long for one log entry, because one of its values is, is sent in parts. The target
// stages each part like a piece, and joins them when it reads them.
//
//   "part"   "0"   ""   "checksum index count"   texts of the piece …
//
// A target below feature level 9 takes the fourth text for a corrupt chunk, and refuses the migration.

/**
 * A larger piece is split, because a command has at most 1,024 MB including framing. Smaller pieces are sent whole, which every
 * version can read.
 */
const wholeBytesMax = 1000 * 1024 * 1024;
/** A part is full at this size. */
const partBytes = 16 * 1024 * 1024;

const head = ["part", "0", ""];

/** What to send for a piece, in this order: the piece itself, or its parts. */
export function partsOfPiece(
  texts: readonly string[],
  limits = { wholeBytesMax, partBytes },
): readonly (readonly string[])[] {
  if (texts.reduce((bytes, { length }) => bytes + length, 0) <= limits.wholeBytesMax) return [texts];
  const parts: string[][] = [];
  let checksum = 0n;
  let bytes = Infinity;
  for (const text of texts) {
    if (bytes >= limits.partBytes) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)!.push(text);
    bytes += text.length;
    checksum = Bun.hash.xxHash64(text, checksum);
  }
  return parts.map((part, index) => head.concat(`${checksum} ${index} ${parts.length}`, part));
}

/** Whether the staged texts are a part rather than a whole piece. */
export function isPart(texts: readonly string[]): boolean {
  return texts[0] === head[0];
}

/**
 * The piece whose last part is staged at `at`. Null when more parts are to come, or when something else is among them, as after a change of
 * the source's leader: the next leader sends the keys again, and the digest of the keys shows if any is missing in the end.
 */
export function joinedPiece(staged: readonly (readonly string[])[], at: number): readonly string[] | null {
  const [checksum, index, count] = (staged[at]?.[head.length] ?? "").split(" ");
  const first = at - Number(index);
  if (Number(index) !== Number(count) - 1 || first < 0) return null;
  const parts = staged.slice(first, at + 1);
  const isWhole = parts.every(
    (part, place) => isPart(part) && part[head.length] === `${checksum} ${place} ${count}`,
  );
  return isWhole ? parts.flatMap((part) => part.slice(head.length + 1)) : null;
}
