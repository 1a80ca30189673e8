// A test of HyperLogLogs that a running node can make (PFSELFTEST): a hundred thousand elements, the same ones each time, in one
// that begins sparse and becomes dense.

import { StringBuffer } from "../string/string-buffer.ts";
import { estimateCardinality } from "./cardinality.ts";
import { indexIn, placeOf, rankIn } from "./element-hash.ts";
import { emptyHyperLogLog, registerCount } from "./layout.ts";
import { addElement, mergeRegisters } from "./registers.ts";

/** Redis takes ten million, which would hold up this node's clients for seconds. */
const elementCount = 100_000;
/** In standard errors. */
const errorMax = 6;

/** What is wrong; null if nothing is. Takes some 50 ms. */
export function testHyperLogLog(): string | null {
  const hyperLogLog = new StringBuffer(emptyHyperLogLog());
  const expected = new Uint8Array(registerCount);
  let checkpoint = 1;
  for (let count = 1; count <= elementCount; count++) {
    const element = `element ${count}`;
    const place = placeOf(element);
    const index = indexIn(place);
    addElement(hyperLogLog, element);
    expected[index] = Math.max(expected[index]!, rankIn(place));
    if (count !== checkpoint) continue;
    const registers = new Uint8Array(registerCount);
    if (!mergeRegisters(registers, hyperLogLog)) return `no ${registerCount} registers at ${count}`;
    const wrong = registers.findIndex((rank, at) => rank !== expected[at]);
    if (wrong >= 0) return `Register ${wrong} should be ${expected[wrong]} but is ${registers[wrong]}`;
    const error = Math.abs(Number(estimateCardinality(registers)) - count);
    if (error > Math.ceil((errorMax * 1.04 * count) / Math.sqrt(registerCount)))
      return `Too big error. card:${count} abserr:${error}`;
    checkpoint *= 10;
  }
  return null;
}
