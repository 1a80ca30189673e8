// What all Top-K commands have in common: their facts and their errors.

import { sketchesLevel } from "../../base/version.ts";
import { sketchMegabytesMax } from "../../values/sketches/rows.ts";
import { kMax } from "../../values/top-k/top-k.ts";
import { sketchCommands } from "../sketches/definition.ts";

export const topKCommand = sketchCommands({ group: "topk", since: "2.0.0", level: sketchesLevel });

/** All but the last have RedisBloom's texts. */
export const topKErrors = {
  notFound: "TopK: key does not exist",
  exists: "TopK: key already exists",
  badSize: (name: string): string => `TopK: invalid ${name}`,
  badDecay: "TopK: invalid decay value. must be '<= 1' & '> 0'",
  badIncrement: `TopK: increment must be an integer greater or equal to 0${" ".repeat(28)}and smaller or equal to 100,000`,
  listArgument: "WITHCOUNT keyword expected",
  tooLarge: `ERR Insufficient memory to create topk data structure: a Top-K sketch is limited to ${sketchMegabytesMax} MB and ${kMax} items`,
} as const;
