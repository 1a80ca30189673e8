// The memory that a document keeps after elements were removed. It depends on the runtime, which an update may change.

import { fullGC } from "bun:jsc";
import { expect, test } from "bun:test";
import { Budget } from "../../../src/base/budget.ts";
import { Edit } from "../../../src/values/json/editing.ts";
import { JsonValue } from "../../../src/values/json/json-value.ts";
import { parseJson } from "../../../src/values/json/parse.ts";
import { Size } from "../../../src/values/json/sizes.ts";

test.each([
  [3, 2, 20_000],
  [200, 2, 5000],
  [200, 140, 5000],
])("arrays that are cut from %d to %d elements take no more than is counted", (length, kept, count) => {
  const text = JSON.stringify(Array.from({ length: count }, () => Array.from({ length }, () => 1)));
  const heapBytes = fullGC();
  const root = parseJson(text);
  const edit = new Edit(JsonValue.of(root, Size.of(root)), new Budget());
  for (const array of edit.root) edit.splice(array, kept, length);
  expect(fullGC() - heapBytes).toBeLessThan(1.5 * edit.bytes);
  expect(edit.root.at(-1)).toHaveLength(kept);
});
