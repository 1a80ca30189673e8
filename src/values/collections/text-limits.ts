// How much one collection may hold. Replicas must refuse the same command, wherever they have put the texts that they hold: so what counts
// is the texts alone. Commands ask before they change anything; see engine/limits/collection-size.ts.

export interface TextLimits {
  /** Of texts and values with their heads. More than blocks of the first kind hold, with what is dead between: see text-blocks.ts. */
  readonly bytes: number;
  /** What is made aside and then takes the place of a key may have so much more: nobody has asked before. */
  readonly excessBytes: number;
  readonly texts: number;
  /** So many blocks have short units. */
  readonly narrowBlocks: number;
}

/** 16 GB had room before there were limits, and a command brings less than 1 GB: nothing is refused that was not. */
const usualLimits: TextLimits = {
  bytes: 17 * 2 ** 30,
  excessBytes: 0.8 * 2 ** 30,
  texts: 2 ** 31 - 1,
  narrowBlocks: 2 ** 20,
};

let limits = usualLimits;
let someAreLarge = false;

/** Thrown by whoever would put more into a collection than there is room for. The collection is as it was. */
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

/** Whether there was a collection that one more command might fill: as long as there was none, nobody needs to ask. */
export function someCollectionsAreLarge(): boolean {
  return someAreLarge;
}

/** Told of a collection that is large when one more text is to come. Throws a {@link CollectionFullError} when there is no room. */
export function recordLarge(hasRoom: boolean): void {
  someAreLarge = true;
  if (!hasRoom) throw new CollectionFullError("a collection has no room for more texts");
}
