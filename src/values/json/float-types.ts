// The option FPHA of JSON.SET: the numbers in arrays are rounded to a float type. Redis stores such an array in that type, and prints the
// fewest digits that read back as the same float. Here each number becomes the double with those digits.

import type { Budget } from "../../base/budget.ts";
import { JsonObject } from "./json-object.ts";
import { floatOf, isNumber, type Json, JsonError, numericOf } from "./json.ts";

export interface FloatType {
  readonly name: string;
  readonly fractionBits: number;
  readonly exponentMax: number;
  /** Where the search for the fewest digits begins: so many always survive the rounding, except next to 0. */
  readonly digitsMin: number;
}

export const floatTypes: readonly FloatType[] = [
  { name: "BF16", fractionBits: 7, exponentMax: 127, digitsMin: 1 },
  { name: "FP16", fractionBits: 10, exponentMax: 15, digitsMin: 1 },
  { name: "FP32", fractionBits: 23, exponentMax: 127, digitsMin: 6 },
  { name: "FP64", fractionBits: 52, exponentMax: 1023, digitsMin: 15 },
];

const doubleFractionBits = 52;
const doubleBias = 1023;
const stepsPerNumber = 100;
const view = new DataView(new ArrayBuffer(8));

/** Rounds, in place, the numbers with which each array in `value` begins. Throws JsonError or BudgetError. */
export function roundArrays(value: Json, type: FloatType, budget: Budget): void {
  if (value instanceof JsonObject) return value.forEach((member) => roundArrays(member, type, budget));
  if (!Array.isArray(value)) return;
  let isTyped = true;
  for (const [at, element] of value.entries()) {
    if (!isNumber(element)) {
      isTyped = false;
      roundArrays(element, type, budget);
    } else if (isTyped) {
      budget.spend(stepsPerNumber);
      value[at] = floatOf(printed(Number(numericOf(element)), type));
    }
  }
}

function printed(number: number, type: FloatType): number {
  if (type.fractionBits === doubleFractionBits) return number;
  const float = rounded(number, type);
  if (!Number.isFinite(float)) throw new JsonError(`ERR value out of range for ${type.name}`);
  // Redis prints all digits of a whole float of 16 bits.
  if (float === 0 || (type.digitsMin === 1 && Number.isInteger(float))) return float;
  for (let digits = type.digitsMin; ; digits++) {
    const short = Number(float.toPrecision(digits));
    if (rounded(short, type) === float) return short;
  }
}

/** To the nearest float, with ties to even; Infinity beyond the largest. */
function rounded(number: number, { exponentMax, fractionBits }: FloatType): number {
  if (exponentOf(number) > exponentMax) return Infinity;
  // A sum with this has no bits below the float's last one.
  const exponent = Math.max(exponentOf(number), 1 - exponentMax) + doubleFractionBits - fractionBits;
  view.setUint32(0, (exponent + doubleBias) << 20);
  view.setUint32(4, 0);
  const large = view.getFloat64(0);
  const magnitude = Math.abs(number) + large - large;
  return exponentOf(magnitude) > exponentMax
    ? Infinity
    : number < 0 || Object.is(number, -0)
      ? -magnitude
      : magnitude;
}

function exponentOf(number: number): number {
  view.setFloat64(0, number);
  return ((view.getUint16(0) >> 4) & 0x7ff) - doubleBias;
}
