// What all commands on count-min sketches have in common: their facts and their errors.

import { sketchesLevel } from "../../base/version.ts";
import { sketchMegabytesMax } from "../../values/sketches/rows.ts";
import { sketchCommands } from "../sketches/definition.ts";

export const countMinCommand = sketchCommands({ group: "cms", since: "2.0.0", level: sketchesLevel });

/** All but the last have RedisBloom's texts. */
export const countMinErrors = {
  notFound: "CMS: key does not exist",
  exists: "CMS: key already exists",

  badWidth: "CMS: invalid width",
  badDepth: "CMS: invalid depth",
  badError: "CMS: invalid overestimation value",
  badProbability: "CMS: invalid prob value",
  badSize: "CMS: invalid init arguments",

  badIncrement: "CMS: Cannot parse number",
  negativeIncrement: "CMS: Number cannot be negative",
  incrementOverflow: "CMS: INCRBY overflow",

  badKeyCount: "CMS: invalid numkeys",
  keyCountRange: "CMS: Number of keys must be positive",
  wrongKeyCount: "CMS: wrong number of keys",
  wrongWeightCount: "CMS: wrong number of keys/weights",
  badWeight: "CMS: invalid weight value",
  otherSize: "CMS: width/depth is not equal",
  mergeOverflow: "CMS: MERGE overflow",

  tooLarge: `CMS: Insufficient memory to create the key: a count-min sketch is limited to ${sketchMegabytesMax} MB`,
} as const;
