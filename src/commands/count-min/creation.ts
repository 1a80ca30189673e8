// CMS.INITBYDIM and CMS.INITBYPROB: creating a sketch.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { logarithm } from "../../base/numbers/powers.ts";
import type { DataCommand, Declaration } from "../../engine/command.ts";
import { CountMinSketch, dataBytesFor } from "../../values/count-min/count-min-sketch.ts";
import type { Grid } from "../../values/sketches/grid.ts";
import { bytesUnlessRefused, checkSketchSize, integerOf } from "../sketches/definition.ts";
import { countMinCommand, countMinErrors } from "./definition.ts";

/** RedisBloom has another error for so many counters than for too few bytes of memory. */
const countersMax = 0x8000_0000_0000_0000;
const stepsPerLogarithm = 3000;

const byDimensions = countMinCommand({
  name: "cms.initbydim",
  summary: "Creates an empty count-min sketch with the given width and depth.",
  syntax: "key width:int depth:int",
  ...creating(readDimensions, 0),
});

const byProbability = countMinCommand({
  name: "cms.initbyprob",
  summary:
    "Creates an empty count-min sketch whose estimates exceed a share of the total only with the given probability.",
  syntax: "key error:double probability:double",
  ...creating(readTolerances, stepsPerLogarithm),
});

export const countMinCreationCommands: readonly DataCommand[] = [byDimensions, byProbability];

/** `read` takes `steps`, and returns the size or the error reply. */
function creating(
  read: (args: readonly string[]) => Grid | string,
  steps: number,
): Required<Pick<Declaration<DataCommand>, "addedBytes" | "categories" | "flags" | "run">> {
  return {
    flags: ["write", "denyoom"],
    categories: ["fast"],
    addedBytes(args) {
      const grid = read(args);
      return typeof grid === "string" ? 0 : bytesUnlessRefused(dataBytesFor(grid));
    },
    run(context, args) {
      const { budget, db, reply } = context;
      if (db.find(args[1]!) !== undefined) return reply.error(countMinErrors.exists);
      budget.spend(steps);
      const grid = read(args);
      if (typeof grid === "string") return reply.error(grid);
      if (grid.depth < 1 || grid.width * grid.depth > countersMax) return reply.error(countMinErrors.badSize);
      checkSketchSize(context, countMinErrors.tooLarge, dataBytesFor(grid));
      db.set(args[1]!, new CountMinSketch(grid));
      reply.ok();
    },
  };
}

function readDimensions(args: readonly string[]): Grid | string {
  const grid = { width: integerOf(args[2]!), depth: integerOf(args[3]!) };
  if (!(grid.width >= 1)) return countMinErrors.badWidth;
  return grid.depth >= 1 ? grid : countMinErrors.badDepth;
}

/** Each row halves the probability. RedisBloom divides decimal logarithms in floats of 32 bits, which decides the depth near a power of two. */
function readTolerances(args: readonly string[]): Grid | string {
  const error = parseDouble(args[2]!) ?? 0;
  const probability = parseDouble(args[3]!) ?? 0;
  if (error <= 0 || error >= 1) return countMinErrors.badError;
  if (probability <= 0 || probability >= 1) return countMinErrors.badProbability;
  if (Math.fround(probability) === 0) return countMinErrors.badSize;
  const digits = Math.fround(-logarithm(Math.fround(probability)) / Math.LN10);
  const digitsPerRow = Math.fround(Math.LN2 / Math.LN10);
  return { width: Math.ceil(2 / error), depth: Math.ceil(Math.fround(digits / digitsPerRow)) };
}
