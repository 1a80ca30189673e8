// The arguments of CF.RESERVE and CF.INSERT that describe a new filter. They are read as RedisBloom reads them.

import type { ByteString } from "../../base/byte-range.ts";
import { errorFor } from "../../resp/errors.ts";
import {
  bucketSizeMax,
  expansionMax,
  type Header,
  kickLimitMax,
  powerOfTwoFrom,
} from "../../values/cuckoo/header.ts";
import { integerOf, positionOfKeyword } from "../sketches/definition.ts";
import { cuckooErrors } from "./definition.ts";

/** A call that adds items. */
export interface Insertion {
  /** Of the filter that a missing key gets; null if the key must exist. */
  readonly creation: Header | null;
  readonly items: readonly ByteString[];
}

/** The defaults of RedisBloom's options cf-initial-size, cf-bucket-size, cf-max-iterations and cf-expansion-factor. */
const defaults = { capacity: 1024, bucketSize: 2, kickLimit: 20, expansion: 1 };
const capacityMax = 2 ** 30;

/** In the order in which they are checked. */
const options = [
  { name: "MAXITERATIONS", property: "kickLimit", min: 1, max: kickLimitMax },
  { name: "BUCKETSIZE", property: "bucketSize", min: 1, max: bucketSizeMax },
  { name: "EXPANSION", property: "expansion", min: 0, max: expansionMax },
] as const;

export const defaultHeader: Header = headerOf(defaults);

/** Parses CF.RESERVE, or returns the error reply. RedisBloom looks for the options in all arguments; vlot does too, so that both create the same filter. */
export function readReservation(args: readonly string[]): Header | string {
  if (args.length % 2 === 0) return errorFor.wrongArity("cf.reserve");
  const wanted = { ...defaults, capacity: integerOf(args[2]!) };
  if (Number.isNaN(wanted.capacity)) return cuckooErrors.badCapacity;
  for (const { max, min, name, property } of options) {
    const at = positionOfKeyword(args, name.toLowerCase());
    if (at < 0) continue;
    const value = integerOf(args[at + 1] ?? "");
    if (Number.isNaN(value)) return cuckooErrors.badOption(name);
    if (value < min || value > max) return cuckooErrors.optionRange(name, min, max);
    wanted[property] = value;
  }
  const { bucketSize, capacity } = wanted;
  return capacity < 2 * bucketSize || capacity > capacityMax ? cuckooErrors.capacityRange : headerOf(wanted);
}

/** Parses CF.INSERT or CF.INSERTNX, or returns the error reply. Only the first letter of an option is compared. */
export function readInsertion(args: readonly string[]): Insertion | string {
  let { capacity } = defaults;
  let mayCreate = true;
  for (let at = 2; at < args.length; at++) {
    const letter = args[at]!.slice(0, 1).toLowerCase();
    if (letter !== "i" && letter !== "n" && letter !== "c") return cuckooErrors.insertArgument;
    if (at === args.length - 1) break;
    if (letter === "i")
      return { creation: mayCreate ? headerOf({ ...defaults, capacity }) : null, items: args.slice(at + 1) };
    if (letter === "n") mayCreate = false;
    else capacity = integerOf(args[++at]!);
    if (Number.isNaN(capacity)) return cuckooErrors.badCapacity;
    if (capacity < 2 * defaults.bucketSize || capacity > capacityMax) return cuckooErrors.insertCapacityRange;
  }
  return errorFor.wrongArity(args[0]!.toLowerCase());
}

function headerOf({ bucketSize, capacity, expansion, kickLimit }: typeof defaults): Header {
  const settings = {
    bucketCount: powerOfTwoFrom(Math.floor(capacity / bucketSize)),
    bucketSize,
    kickLimit,
    expansion: expansion === 0 ? 0 : powerOfTwoFrom(expansion),
  };
  return { settings, itemCount: 0, deletionCount: 0, subFilterCount: 1 };
}
