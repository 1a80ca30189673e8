// Several parts of a history draw from the same seed. Each has a stream of its own, so that their choices are not correlated, and a part
// that is added does not change what the others draw.

import { SeededRandom } from "../../src/base/random.ts";

/** The random numbers of one part of the history `seed`. `name` is a literal that no other call has. */
export function randomStream(seed: number, name: string): SeededRandom {
  return new SeededRandom(seed, Bun.hash.crc32(name));
}
