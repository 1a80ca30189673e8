// The arguments of BF.RESERVE and BF.INSERT that describe a new filter. They are read as RedisBloom reads them.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { errorFor } from "../../resp/errors.ts";
import { firstShape, type Header, optionBits } from "../../values/bloom/sizing.ts";
import { integerOf } from "../sketches/definition.ts";
import { bloomErrors } from "./errors.ts";

export interface Creation {
  errorRate: number;
  capacity: number;
  expansion: number;
  isScaling: boolean;
}

/** A call that adds items. */
export interface Insertion {
  /** Null if the key must exist. */
  readonly creation: Readonly<Creation> | null;
  readonly items: readonly string[];
}

/** The defaults of RedisBloom's options bf-error-rate, bf-initial-size and bf-expansion-factor. */
export const defaults: Readonly<Creation> = { errorRate: 0.01, capacity: 100, expansion: 2, isScaling: true };

/** A higher rate is lowered to this. */
const errorRateMax = 0.25;
const capacityMax = 2 ** 30;
const expansionMax = 32_768;

/** The header of the empty filter; null if its error rate is too close to 0. */
export function headerOf({ capacity, errorRate, expansion, isScaling }: Readonly<Creation>): Header | null {
  const scaling = isScaling && expansion > 0 ? 0 : optionBits.nonScaling;
  const settings = { options: optionBits.exactSize | optionBits.wideHash | scaling, expansion };
  const shape = firstShape(capacity, Math.min(errorRate, errorRateMax), settings);
  return shape === null ? null : { ...settings, subFilters: [{ shape, count: 0 }] };
}

/** Parses BF.RESERVE, or returns the error reply. RedisBloom looks for the two options in all arguments; vlot does too, so that both create the same filter. */
export function readReservation(args: readonly string[]): Creation | string {
  if (args.length > 7) return errorFor.wrongArity("bf.reserve");
  const errorRate = parseDouble(args[2]!);
  if (errorRate === null) return bloomErrors.badErrorRate;
  if (errorRate <= 0 || errorRate >= 1) return bloomErrors.errorRateRange;
  const capacity = integerOf(args[3]!);
  if (Number.isNaN(capacity)) return bloomErrors.badCapacity;
  if (capacity < 1 || capacity > capacityMax) return bloomErrors.capacityRange;
  const isScaling = !args.some((arg) => /^nonscaling$/i.test(arg));
  const at = args.findIndex((arg) => /^expansion$/i.test(arg));
  if (at < 0) return { ...defaults, errorRate, capacity, isScaling };
  if (at === args.length - 1) return bloomErrors.noExpansion;
  const expansion = integerOf(args[at + 1]!);
  if (Number.isNaN(expansion)) return bloomErrors.badExpansion;
  if (expansion !== 0 && !isScaling) return bloomErrors.cannotExpand;
  if (expansion < 0 || expansion > expansionMax) return bloomErrors.expansionRange;
  return { errorRate, capacity, expansion, isScaling };
}

/** Parses BF.INSERT, or returns the error reply. Only the first letters of an option are compared. */
export function readInsertion(args: readonly string[]): Insertion | string {
  const creation = { ...defaults };
  let mayCreate = true;
  for (let at = 2; at < args.length; at++) {
    const [first, second, third] = args[at]!.slice(0, 3).toLowerCase();
    if (first !== "i" && first !== "n" && first !== "e" && first !== "c") return bloomErrors.insertArgument;
    if (at === args.length - 1) break;
    if (first === "i") return { creation: mayCreate ? creation : null, items: args.slice(at + 1) };
    if (first === "n" && third === "c") mayCreate = false;
    else if (first === "n") creation.isScaling = false;
    else if (first === "c") {
      creation.capacity = integerOf(args[++at]!);
      if (!(creation.capacity >= 1 && creation.capacity <= capacityMax)) return bloomErrors.insertCapacity;
    } else if (second === "r") {
      creation.errorRate = parseDouble(args[++at]!) ?? 0;
      if (creation.errorRate <= 0 || creation.errorRate >= 1) return bloomErrors.insertErrorRate;
    } else {
      creation.expansion = integerOf(args[++at]!);
      if (!(creation.expansion >= 0 && creation.expansion <= expansionMax))
        return bloomErrors.insertExpansion;
    }
  }
  return errorFor.wrongArity("bf.insert");
}
