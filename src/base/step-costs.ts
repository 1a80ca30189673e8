// The cost of basic operations, in steps of the script engine. Charges of work are built from them (engine/limits/work.ts), so changing
// one needs a new feature level.

/** Steps for a byte that is copied to memory in use, copied to new memory, and hashed, compared or parsed by a loop of ours. */
export const movedByte = 1 / 64;
export const copiedByte = 1 / 10;
export const scannedByte = 1 / 4;

/** Steps for finding a key or an element by its hash. */
export const lookup = 15;

/** The depth of a binary search among `count`. Integer arithmetic: `Math.log2` may differ between machines. */
export function depthOf(count: number): number {
  return 32 - Math.clz32(count);
}
