// What a query by label has found in one series, and the texts in which a shard sends that to the client's node:
//
//   key, "labels width", a name and a value for each label, the times and the values as doubles

import type { Budget } from "../../base/budget.ts";
import { bytesOf, byteStringOf } from "../../base/byte-strings.ts";
import { mapInSlices, type Sliced } from "../../base/slices.ts";
import type { Labels } from "../../values/collections/collection.ts";
import type { Rows } from "./rows.ts";

export interface FoundSeries {
  readonly key: string;
  /** Empty if the reply needs none. */
  readonly labels: Labels;
  readonly rows: Rows;
}

/** The texts of one shard. */
export function* encodeFound(found: readonly FoundSeries[], budget: Budget): Sliced<readonly string[]> {
  const texts = yield* mapInSlices(found, budget, ({ key, labels, rows }) => {
    budget.pace(stepsOf(rows));
    return [
      key,
      `${labels.length} ${rows.width}`,
      ...labels.flat(),
      textOfDoubles(rows.times),
      textOfDoubles(rows.values),
    ];
  });
  return texts.flat();
}

/** Reads the texts of any number of shards. The result is sorted by key. */
export function* decodeFound(texts: readonly string[], budget: Budget): Sliced<readonly FoundSeries[]> {
  const found: FoundSeries[] = [];
  for (let at = 0; at < texts.length;) {
    const key = texts[at++]!;
    const [labelCount = 0, width = 1] = texts[at++]!.split(" ").map(Number);
    const labels = Array.from({ length: labelCount }, () => [texts[at++]!, texts[at++]!] as const);
    found.push({
      key,
      labels,
      rows: { width, times: doublesIn(texts[at++]!), values: doublesIn(texts[at++]!) },
    });
    if (budget.pace(stepsOf(found.at(-1)!.rows))) yield;
  }
  return found.sort((one, other) => (one.key < other.key ? -1 : 1));
}

/** For copying them. */
function stepsOf({ times, values }: Rows): number {
  return 100 + 2 * (times.length + values.length);
}

function textOfDoubles(numbers: readonly number[]): string {
  return byteStringOf(new Uint8Array(Float64Array.from(numbers).buffer));
}

function doublesIn(text: string): number[] {
  return Array.from(new Float64Array(new Uint8Array(bytesOf(text)).buffer));
}
