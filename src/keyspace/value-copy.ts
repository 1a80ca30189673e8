// A copy of a value for another key. Unlike a fork it shares nothing that a later change would have to copy, so all its memory is taken now.

import type { Collection } from "../values/collections/collection.ts";
import { keptFactor } from "./savepoint/kept-sizes.ts";
import { pagesOf } from "../values/pages/forkable.ts";
import type { Budget } from "../base/budget.ts";
import type { Page } from "../values/pages/page.ts";
import { recordOf } from "../values/table.ts";
import { forkOf, isString, pagedBytesOf, type Value } from "../values/value.ts";
import { decodePieces, decodeTables, ValueEncoder } from "./tier/value-codec.ts";

/** A smaller value is forked. Part of feature level 20, as is the charge. */
const copiedBytesMin = 64 * 1024;
/** What the encoded form takes of a collection's bytes outside pages, while its buffer grows. */
const encodedFactor = 3;

/** `residentOf` is the memory that so many bytes of pages take. Throws BudgetError. */
export function copyOfValue(value: Value, budget: Budget, residentOf: (bytes: number) => number): Value {
  const sizeBytes = isString(value) ? lengthOf(value) : value.dataBytes;
  if (sizeBytes < copiedBytesMin) return forkOf(value);
  const pagedBytes = isString(value) ? sizeBytes : value.pagedBytes;
  budget.require(residentOf(pagedBytes) + (1 + encodedFactor) * (sizeBytes - pagedBytes));
  if (typeof value !== "object") return value;
  const form = recordOf(value).snapshot.formOf(value);
  const encoder = new ValueEncoder();
  if (!isString(value) && (pagedBytesOf(value) === 0 || hasDeadBytes(value)))
    return decodePieces(form, encoder.collectionPieces(value));
  if (pagedBytesOf(value) === 0) return value.fork();
  const pages: Page[] = [];
  const tables = encoder.encodeTables(value, (page) => pages.push(page) - 1);
  return decodeTables(form, tables, ({ stored }) => pages[stored]!.share().own());
}

/** Whether the pages in memory hold much more than the value's size, so that they would exceed the charge. Replicas differ in that. */
function hasDeadBytes(value: Collection): boolean {
  let bytes = 0;
  for (const page of pagesOf(value)) if (page.pager === null) bytes += page.length;
  return bytes > value.dataBytes * keptFactor;
}

function lengthOf(value: Value): number {
  return typeof value === "number" ? 0 : (value as { readonly length: number }).length;
}
