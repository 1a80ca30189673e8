// Chance, drawn from the machine once: the seed is one that no other process draws.

import { type Random, SeededRandom } from "../base/random.ts";

/** A generator of its own for the caller. */
export function systemRandom(): Random {
  const [high = 0, low = 0] = crypto.getRandomValues(new Uint32Array(2));
  return new SeededRandom((high >>> 11) * 0x1_0000_0000 + low);
}

/** Fills `bytes` from the system's cryptographic generator. */
export function fillRandom(bytes: Uint8Array): void {
  crypto.getRandomValues(bytes);
}
