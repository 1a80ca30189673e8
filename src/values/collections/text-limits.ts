// How much one collection may hold. Replicas must refuse the same command, wherever they have put the texts that they hold: so what counts
// is the texts alone. Commands ask before they change anything; see engine/limits/collection-size.ts.

export interface TextLimits {
  /** Of texts and values with their heads. More than blocks of the first kind hold, with what is dead between: see text-blocks.ts. */
  readonly bytes: number;
  /** A result that is built separately and then stored may be this much larger, because its size is not checked in advance. */
  readonly excessBytes: number;
  readonly texts: number;
  /** So many blocks have short units. */
  readonly narrowBlocks: number;
}

/** 16 GB fitted before there were limits, and a command adds less than 1 GB, so nothing is refused that used to succeed. */
const usualLimits: TextLimits = {
  bytes: 17 * 2 ** 30,
  excessBytes: 0.8 * 2 ** 30,
  texts: 2 ** 31 - 1,
  narrowBlocks: 2 ** 20,
};

let limits = usualLimits;
let someAreLarge = false;

/** Thrown when a collection would exceed its size limit. The collection is unchanged. */
export class CollectionFullError extends Error {
  override readonly name = "CollectionFullError";
}

/** For collections that are made from now on; null for the usual. Tests need less than 16 GB by it. */
export function limitTexts(others: TextLimits | null): void {
  limits = others ?? usualLimits;
  someAreLarge = false;
}

/** For a collection that is being made. */
export function textLimits(): TextLimits {
  return limits;
}

/** Whether there was a collection that one more command might fill: until there is one, commands need no check. */
export function someCollectionsAreLarge(): boolean {
  return someAreLarge;
}

/** To be called before a text is added to a large collection. Throws a {@link CollectionFullError} if it does not fit. */
export function recordLarge(hasRoom: boolean): void {
  someAreLarge = true;
  if (!hasRoom) throw new CollectionFullError("a collection has no room for more texts");
}
