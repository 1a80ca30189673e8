// The rows of a cursor, on the node that its client is connected to. If the query has run there, a row is loaded and computed when its page
// is read, from the documents as they were. Any other node sends all rows at once, in an encoding that does not depend on the protocol.

import type { Budget } from "../../base/budget.ts";
import type { Random } from "../../base/random.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Remainder } from "../../engine/ports/continuation.ts";
import { eachTextIn } from "../../engine/slots/encoded-replies.ts";
import { type AggregateResult, completeRows, type PendingResult } from "../../search/aggregation/steps.ts";
import { encodeRows, Resources } from "../../search/aggregation/resources.ts";
import { decodeCells, type Value } from "../../search/aggregation/values.ts";
import type { StoredDocuments } from "../../search/stored-documents.ts";
import { type ReplyContext, writeTexts } from "./queries.ts";

export interface CursorRows extends Remainder {
  /** How many have not been taken yet. */
  readonly leftCount: number;
  /** Their memory. */
  readonly bytes: number;
  /** Takes the next rows at once, at most `count`, and returns the work that completes them. That throws SearchError or BudgetError. */
  take(count: number, budget: Budget): Sliced<AggregateResult>;
}

export interface CursorResult {
  readonly result: PendingResult;
  readonly resources: Resources;
  /** Null if the rows need no documents. */
  readonly stored: StoredDocuments | null;
}

/** The reply of FT.AGGREGATE WITHCURSOR to the client's node, for `cursorRowsOf`. Throws SearchError. */
export function* passToCursor(found: CursorResult, context: ReplyContext): Sliced {
  if (context.leave !== null) {
    context.leave(new PendingRows(found));
    return context.reply.ok();
  }
  const { rows, total } = yield* completeRows(found.result, found.resources);
  yield* writeTexts([String(total)].concat(yield* encodeRows(rows, context.budget)), context);
}

/** `reply` must not be an error. */
export function cursorRowsOf(reply: string, remainder: Remainder | null): CursorRows {
  return remainder instanceof PendingRows ? remainder : new EncodedRows(reply);
}

class PendingRows implements CursorRows {
  readonly bytes: number;
  readonly #result: PendingResult;
  readonly #random: Random;
  #stored: StoredDocuments | null;
  #takenCount = 0;

  constructor({ resources, result, stored }: CursorResult) {
    this.bytes = resources.heldBytes + 100 * result.rows.length;
    this.#result = result;
    this.#random = resources.random;
    this.#stored = stored?.retain() ?? null;
  }

  get leftCount(): number {
    return this.#result.rows.length - this.#takenCount;
  }

  take(count: number, budget: Budget): Sliced<AggregateResult> {
    const from = this.#takenCount;
    this.#takenCount += Math.min(count, this.leftCount);
    return completeRows(this.#result, new Resources(budget, this.#random), { from, to: this.#takenCount });
  }

  close(): void {
    this.#stored?.close();
    this.#stored = null;
  }
}

class EncodedRows implements CursorRows {
  readonly bytes: number;
  leftCount: number;
  readonly #texts: Iterator<string, undefined>;
  readonly #total: number;

  constructor(reply: string) {
    this.bytes = reply.length;
    this.leftCount = Number.parseInt(reply.slice(1, 20), 10) - 1;
    this.#texts = eachTextIn(reply);
    this.#total = Number(this.#texts.next().value);
  }

  take(count: number, budget: Budget): Sliced<AggregateResult> {
    const texts = Array.from({ length: Math.min(count, this.leftCount) }, () => this.#texts.next().value!);
    this.leftCount -= texts.length;
    return this.#decoded(texts, budget);
  }

  close(): void {
    this.leftCount = 0;
  }

  *#decoded(texts: readonly string[], budget: Budget): Sliced<AggregateResult> {
    const rows: Value[][] = [];
    for (const text of texts) {
      budget.spend(100 + text.length);
      rows.push(decodeCells(text) as Value[]);
      if (budget.isSliceOver) yield;
    }
    return { total: this.#total, rows };
  }
}
