// The sizes in which blocks give out memory: multiples of 16 bytes, from 256 on in steps of an eighth. What a record does not need of
// its place is 6 % on average.

/** Memory is counted in units of so many bytes. */
export const unitBytes = 16;
/** The largest place that there is. */
export const placeBytesMax = 4096;

const fineBytesMax = 256;
const stepsPerDoubling = 8;

/** In units, ascending. */
export const classUnits: readonly number[] = allClasses();

/** By the number of units that are needed. */
const classByUnits = Uint8Array.from({ length: placeBytesMax / unitBytes + 1 }, (_, units) =>
  classUnits.findIndex((size) => size >= units),
);

/** The class of a place for `bytes`, which are at most {@link placeBytesMax}. */
export function classFor(bytes: number): number {
  return classByUnits[(bytes + unitBytes - 1) >>> 4]!;
}

function allClasses(): number[] {
  const sizes: number[] = [];
  for (let bytes = unitBytes; bytes <= fineBytesMax; bytes += unitBytes) sizes.push(bytes / unitBytes);
  for (let from = fineBytesMax; from < placeBytesMax; from *= 2)
    for (let step = 1; step <= stepsPerDoubling; step++)
      sizes.push((from + (from * step) / stepsPerDoubling) / unitBytes);
  return sizes;
}
