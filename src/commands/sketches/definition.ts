// What the commands of all probabilistic types ("sketches") have in common: their facts, their charge in scripts, and how they find and
// size a sketch.

import { BudgetError } from "../../base/budget.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { copiedByte, scannedByte } from "../../base/step-costs.ts";
import { type CommandFacts, type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { checkMemoryFor } from "../../engine/limits/memory-guard.ts";
import { plainWith, type Work } from "../../engine/limits/work.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Collection } from "../../values/collections/collection.ts";
import { sketchBytesMax } from "../../values/sketches/rows.ts";
import type { TypedEntry } from "../typed-entry.ts";

/** The facts that each command declares for itself. */
type OwnFacts = Pick<Declaration<DataCommand>, "name" | "run" | "summary"> &
  Partial<Declaration<DataCommand>>;

/** For the objects of a new sketch or sub-filter. */
const stepsPerAllocation = 800;

/** An item is hashed, and what it visits is counted by the budget. New bytes are charged as if they were allocated at once. */
const work: Work = plainWith({
  perCall: 200,
  perArgument: 20,
  copiedPages: 32,
  perArgumentByte: 2 * scannedByte,
  // BF.INFO has more values in RESP3, and the charge in a transaction must be the same.
  perReplyValue: 0,
  perReplyByte: 2 * copiedByte,
  before(call) {
    call.saved = call.db.dataBytes;
    return 0;
  },
  after: (call) => call.context.budget.spentSteps + Math.max(0, call.db.dataBytes - call.saved) * copiedByte,
});

/** For a command that may change all of a sketch. */
export const rewritesSketch: Work = { ...work, copiedPages: Infinity };

/**
 * Returns the function that declares the commands of one type. Writes are replicated as called unless they say otherwise: one that exceeds
 * vlot's own limits is refused before it changes anything.
 */
export function sketchCommands(
  family: Required<Pick<CommandFacts, "group" | "level" | "since">>,
): (facts: OwnFacts) => DataCommand {
  return (facts) => {
    const isWrite = facts.flags?.includes("write");
    return dataCommand({
      ...family,
      keys: [isWrite ? "RW insert" : "RO access"],
      work,
      ...(isWrite && { effects: "as-called" }),
      ...facts,
    });
  };
}

/** `found` is from `findCollection` or `readCollection`. Replies with `missingError` if there is no key. Null after any error. */
export function existing<Sketch extends Collection>(
  reply: Reply,
  found: TypedEntry<Sketch> | undefined | null,
  missingError: string,
): TypedEntry<Sketch> | null {
  if (found === undefined) reply.error(missingError);
  return found ?? null;
}

/** To be called before an allocation, which it charges. Throws BudgetError unless a sketch of `dataBytes` is within the limit, and the `addedBytes` of them that are new fit into maxmemory. */
export function checkSketchSize(
  context: DataContext,
  tooLargeError: string,
  dataBytes: number,
  addedBytes: number = dataBytes,
): void {
  if (dataBytes > sketchBytesMax) throw new BudgetError(tooLargeError);
  checkMemoryFor(context, addedBytes, dataBytes);
  context.budget.spend(stepsPerAllocation);
}

/** For `ShardFacts.addedBytes`. A sketch beyond the limit adds nothing, because its command refuses it. */
export function bytesUnlessRefused(dataBytes: number): number {
  return dataBytes > sketchBytesMax ? 0 : dataBytes;
}

/** NaN if the text is not a 64-bit integer. */
export function integerOf(text: ByteString): number {
  return Number(parseInteger(text) ?? NaN);
}

/** The position of the first argument from `from` on that is `keyword` in any case; -1 if there is none. `keyword` is in lower case. */
export function positionOfKeyword(args: readonly string[], keyword: string, from: number = 0): number {
  return args.findIndex(
    (arg, at) => at >= from && arg.length === keyword.length && arg.toLowerCase() === keyword,
  );
}

/** The reply of an INFO command. */
export function writeFigures(reply: Reply, figures: Readonly<Record<string, number | bigint>>): void {
  const entries = Object.entries(figures);
  reply.map(entries.length);
  for (const [name, figure] of entries) {
    reply.simple(name);
    reply.integer(figure);
  }
}
