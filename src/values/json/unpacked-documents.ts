// The small documents that are trees because they were used lately. When they take too much memory together, the oldest are packed. The
// list refers to them weakly, so it does not keep a document whose key is gone.

export interface Packable {
  pack(): void;
}

/** A document's place in the list. */
export interface Unpacked {
  readonly document: WeakRef<Packable>;
  bytes: number;
  newer: Unpacked | null;
}

const totalBytesMax = 32 * 1024 * 1024;
/** A place itself takes memory, and the garbage collector's time. */
const placeBytesMin = 1024;

let oldest: Unpacked | null = null;
let newest: Unpacked | null = null;
let totalBytes = 0;

/** `document.pack` will be called once, during a later call of a function of this file. */
export function addUnpacked(document: Packable, bytes: number): Unpacked {
  const place: Unpacked = { document: new WeakRef(document), bytes: 0, newer: null };
  if (newest === null) oldest = place;
  else newest.newer = place;
  newest = place;
  resizeUnpacked(place, bytes);
  return place;
}

/** It may pack any other document that is older. */
export function resizeUnpacked(place: Unpacked, bytes: number): void {
  const counted = Math.max(bytes, placeBytesMin);
  totalBytes += counted - place.bytes;
  place.bytes = counted;
  while (totalBytes > totalBytesMax && oldest !== place) packOldest();
}

function packOldest(): void {
  const place = oldest!;
  oldest = place.newer;
  totalBytes -= place.bytes;
  place.document.deref()?.pack();
}
