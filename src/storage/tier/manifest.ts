// The manifest of a checkpoint: the segments that it needs, and where its pages are in them. These are the chunks of a file in the format of
// storage/snapshots/snapshot-file.ts. The first has the segments, and the others have places by ascending number. Little endian:
//
//   first chunk   count of segments: 4, then for each   number of its file: 8   address: 8   size: 8      (doubles)
//   a place       number of the page: 4   length: 4   checksum: 4   address: 8
//
// It has all pages that were in use when it was written, also those that no key of the checkpoint needs.

import type { Place, Places } from "./places.ts";
import type { NamedSegment } from "./segments.ts";

const countBytes = 4;
const segmentBytes = 24;
const placeBytes = 20;
const numbersPerChunk = 8192;

/** Has the pages in `segments`. No page may move or be freed meanwhile. A chunk is valid until the next. */
export function* manifestChunks(
  segments: readonly NamedSegment[],
  places: Places,
): Generator<Uint8Array, void, undefined> {
  const head = Buffer.alloc(countBytes + segmentBytes * segments.length);
  let at = head.writeUInt32LE(segments.length);
  for (const { address, number, sizeBytes } of segments)
    for (const value of [number, address, sizeBytes]) at = head.writeDoubleLE(value, at);
  const end = (segments.at(-1)?.address ?? 0) + (segments.at(-1)?.sizeBytes ?? 0);
  const { numberMax } = places;
  yield head;
  const chunk = Buffer.allocUnsafeSlow(placeBytes * Math.min(numberMax, numbersPerChunk));
  for (let first = 1; first <= numberMax; first += numbersPerChunk) {
    at = 0;
    for (let number = first; number < first + numbersPerChunk && number <= numberMax; number++) {
      const place = places.usersOf(number) === 0 ? null : places.get(number);
      if (place === null || place.address >= end) continue;
      at = chunk.writeUInt32LE(place.length, chunk.writeUInt32LE(number, at));
      at = chunk.writeDoubleLE(place.address, chunk.writeUInt32LE(place.checksum, at));
    }
    yield chunk.subarray(0, at);
  }
}

/** Reads the first chunk. */
export function segmentsIn(chunk: Buffer): NamedSegment[] {
  return Array.from({ length: chunk.readUInt32LE(0) }, (_, index) => {
    const at = countBytes + segmentBytes * index;
    return {
      number: chunk.readDoubleLE(at),
      address: chunk.readDoubleLE(at + 8),
      sizeBytes: chunk.readDoubleLE(at + 16),
    };
  });
}

/** Reads any other chunk. */
export function forEachPlace(chunk: Buffer, visit: (number: number, place: Place) => void): void {
  for (let at = 0; at < chunk.length; at += placeBytes)
    visit(chunk.readUInt32LE(at), {
      length: chunk.readUInt32LE(at + 4),
      checksum: chunk.readUInt32LE(at + 8),
      address: chunk.readDoubleLE(at + 12),
    });
}
