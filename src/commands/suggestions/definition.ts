// What all suggestion commands have in common: their facts, and their charge in scripts.

import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand, Declaration } from "../../engine/command.ts";
import { plainWith } from "../../engine/limits/work.ts";
import { SuggestionDictionary } from "../../values/suggestions/dictionary.ts";

/** Only the text is decoded and folded; a payload is copied. */
const foldedBytesMax = 512;
const stepsPerFoldedByte = 12;

export const suggestionFacts = {
  group: "suggestion",
  since: "1.0.0",
  level: guaranteesLevel,
  work: plainWith({
    perCall: 300,
    before(call) {
      const value = call.collectionAt(1);
      if (value instanceof SuggestionDictionary) call.countVisits(value);
      return Math.min(call.views[2]?.length ?? 0, foldedBytesMax) * stepsPerFoldedByte;
    },
    after: (call) => call.context.budget.spentSteps,
  }),
} as const satisfies Partial<Declaration<DataCommand>>;
