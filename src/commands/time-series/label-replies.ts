// Labels in replies, and the options that choose them.

import type { Budget } from "../../base/budget.ts";
import { scannedByte } from "../../base/step-costs.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Labels } from "../../values/collections/collection.ts";
import { refuse, seriesErrors } from "./errors.ts";
import type { Words } from "./words.ts";

/** The names of the labels that a reply shows, or all. */
export type LabelSelection = readonly string[] | "all";

/** A selected label that a series lacks has no value. */
export type ShownLabels = readonly (readonly [name: string, value: string | null])[];

export const labelSyntax = "labels=[WITHLABELS | SELECTED_LABELS label...]";

const selectedMax = 50;
const stepsPerLabel = 30;
/** The words that end the names after SELECTED_LABELS. */
const endWords: ReadonlySet<string> = new Set(
  "withlabels aggregation limit groupby reduce filter filter_by_value filter_by_ts count".split(" "),
);

/** Throws the error reply for a bad option. */
export function readLabelSelection(words: Words): LabelSelection {
  const from = words.find("selected_labels") + 1;
  if (from === 0) return words.has("withlabels") ? "all" : [];
  if (words.has("withlabels")) refuse(seriesErrors.bothLabelOptions);
  const to = words.lower.findIndex((word, at) => at >= from && endWords.has(word));
  const names = words.args.slice(from, to < 0 ? undefined : to);
  if (names.length > selectedMax) refuse(seriesErrors.tooManySelected);
  return names.length > 0 ? names : refuse(seriesErrors.noneSelected);
}

/** Names are selected in any case. Throws BudgetError. */
export function selectedLabels(labels: Labels, selection: LabelSelection, budget: Budget): ShownLabels {
  if (selection !== "all" && selection.length === 0) return [];
  drawForLabels(budget, labels);
  if (selection === "all") return labels;
  const byName = new Map(labels.toReversed().map((label) => [lowerCase(label[0]), label]));
  drawForLabels(
    budget,
    selection.map((name) => [name, null]),
  );
  const shown: ShownLabels = selection.map((name) => byName.get(lowerCase(name)) ?? [name, null]);
  drawForLabels(budget, shown);
  return shown;
}

/** To be called before labels are written. Throws BudgetError. */
export function drawForLabels(budget: Budget, labels: ShownLabels): void {
  const bytes = labels.reduce((sum, [name, value]) => sum + name.length + (value?.length ?? 0), 0);
  budget.spend(labels.length * stepsPerLabel + bytes * scannedByte);
  budget.reserve(labels.length * stepsPerLabel + bytes);
}

/** A map in RESP3, and an array of pairs in RESP2. */
export function writeLabels(reply: Reply, labels: ShownLabels): void {
  if (reply.protocol === 3) reply.map(labels.length);
  else reply.array(labels.length);
  for (const [name, value] of labels) {
    if (reply.protocol === 2) reply.array(2);
    reply.bulk(name);
    if (value === null) reply.nil();
    else reply.bulk(value);
  }
}

function lowerCase(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}
