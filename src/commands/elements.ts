// What the commands of hashes, sets and sorted sets share that take elements in no order of theirs: a step of a walk (HSCAN, SSCAN,
// ZSCAN), several drawn at random (HRANDFIELD, SRANDMEMBER, ZRANDMEMBER), and some by name that go (HDEL, SREM, ZREM).

import { announceRemoval } from "./costs/elements.ts";
import type { Arguments } from "../base/argument-views.ts";
import type { ByteString } from "../base/byte-range.ts";
import { recordGarbage } from "../base/command-garbage.ts";
import { matchesGlob } from "../base/glob.ts";
import { int64Max, parseInteger } from "../base/numbers/parse-integer.ts";
import type { Collection } from "../values/collections/collection.ts";
import { errorFor, errors } from "../resp/errors.ts";
import type { Reply } from "../resp/reply.ts";
import type { DataContext } from "../engine/context.ts";
import {
  distinctPicks,
  type Positioned,
  type Positions,
  PositionSet,
  repeatedPicks,
  repeatedPicksMax,
  stepFrom,
} from "./positions.ts";
import { parseCursor, readScanOptions } from "./scan-arguments.ts";
import { findCollection, readCollection } from "./typed-entry.ts";
import { onBytes } from "../engine/command.ts";

/** What such a command takes behind the key. */
export const walkArguments = "cursor:int [MATCH pattern] [COUNT count:int]";

export interface WalkedElements<Value> {
  readonly type: new () => Value;
  /** What a pattern is compared with. */
  nameAt(value: Value, position: number): string;
  /** How many texts {@link write} answers for an element. */
  readonly width: 1 | 2;
  write(value: Value, position: number, reply: Reply): void;
}

/** The step that `args` ask for: key, cursor, options. */
export function scanElements<Value extends Collection & Positioned>(
  context: DataContext,
  args: readonly string[],
  elements: WalkedElements<Value>,
): void {
  const { reply } = context;
  const cursor = parseCursor(args[2] ?? "");
  if (cursor === null) return reply.error(errors.invalidCursor);
  const entry = readCollection(context, args[1] ?? "", elements.type);
  if (entry === null) return;
  if (entry === undefined) {
    // Redis does not look at the options then.
    reply.array(2);
    reply.bulk("0");
    return reply.array(0);
  }
  const options = readScanOptions(args, 3, "elements", context.keyspace.level);
  if (typeof options === "string") return reply.error(options);
  const { value } = entry;
  const { pattern } = options;
  const step = stepFrom(value, cursor, options.count);
  let { count, positions } = step;
  if (pattern !== null) {
    // By their places in the step.
    const matches = new PositionSet();
    let place = (count = 0);
    step.positions.forEach((at) => {
      const name = elements.nameAt(value, at);
      recordGarbage(name.length);
      if (matchesGlob(pattern, name, false, context.budget)) {
        matches.add(place);
        count++;
      }
      place++;
    });
    positions = filtered(step.positions, matches);
  }
  reply.array(2);
  reply.bulk(String(step.cursor));
  reply.array(count * (options.namesOnly ? 1 : elements.width));
  positions.forEach((at) => {
    if (options.namesOnly) reply.bulk(elements.nameAt(value, at));
    else elements.write(value, at, reply);
  });
}

function filtered(positions: Positions, places: PositionSet): Positions {
  return {
    forEach(visit) {
      let place = 0;
      positions.forEach((at) => places.has(place++) && visit(at));
    },
  };
}

export interface PickedElements<Value> {
  readonly type: new () => Value;
  writeName(value: Value, position: number, reply: Reply): void;
  /** What belongs to an element, a value or a score, and the option that asks for it, in lower case. */
  readonly rest?: {
    readonly option: string;
    write(value: Value, position: number, reply: Reply): void;
  };
}

/** The elements that `args` ask for: key, and optionally a count and the option. */
export function pickElements<Value extends Collection & Positioned>(
  context: DataContext,
  args: readonly string[],
  elements: PickedElements<Value>,
): void {
  if (args.length === 2) return pickOne(context, args[1]!, elements);
  const { reply, random } = context;
  const count = parseInteger(args[2] ?? "");
  if (count === null) return reply.error(errors.notAnInteger);
  if (BigInt(count) < -int64Max) return reply.error(errorFor.outOfRangeBetween(-int64Max, int64Max));
  const rest = args.length > 3 ? elements.rest : undefined;
  if (args.length > 4 || args[3]?.toLowerCase() !== rest?.option) return reply.error(errors.syntax);
  if (rest !== undefined && (count > int64Max / 2n || count < -int64Max / 2n))
    return reply.error(errors.outOfRange);
  if (count < -repeatedPicksMax) return context.attempts.refuseCall(errors.outOfRange);
  const entry = readCollection(context, args[1] ?? "", elements.type);
  if (entry === null) return;
  const size = entry?.value.size ?? 0;
  const picked = size === 0 ? 0 : count < 0 ? -Number(count) : Math.min(Number(count), size);
  const isInPairs = rest !== undefined && reply.protocol === 3;
  reply.array(rest !== undefined && !isInPairs ? picked * 2 : picked);
  if (entry === undefined || picked === 0) return;
  const { value } = entry;
  const positions: Positions =
    count < 0 ? repeatedPicks(value, picked, random) : distinctPicks(value, picked, random);
  positions.forEach((at) => {
    if (isInPairs) reply.array(2);
    elements.writeName(value, at, reply);
    rest?.write(value, at, reply);
  });
}

function pickOne<Value extends Collection & Positioned>(
  context: DataContext,
  key: string,
  elements: PickedElements<Value>,
): void {
  const entry = readCollection(context, key, elements.type);
  if (entry === null) return;
  if (entry === undefined) return context.reply.nil();
  const { value } = entry;
  elements.writeName(value, value.positionAt(context.random.below(value.size)), context.reply);
}

/** Deletes the elements named from `args[2]` on, and answers how many there were. */
export function deleteElements<Value extends Collection & { delete(name: ByteString): boolean }>(
  context: DataContext,
  args: Arguments,
  type: new () => Value,
): void {
  const entry = findCollection(context, args[1] ?? "", type);
  if (entry === null) return;
  let count = 0;
  if (entry !== undefined) {
    announceRemoval(context, entry, args.length - 2);
    for (let at = 2; at < args.length; at++) {
      if (!entry.value.delete(args[at] ?? "")) continue;
      count += 1;
      if (entry.value.type === "hash") context.db.details.fieldChanged(args[at]!);
    }
    if (count > 0) context.db.changed(entry);
  }
  context.reply.integer(count);
}

/** The handler of a command that answers how many elements a collection of this type has. */
export function countsElements(type: new () => Collection): ReturnType<typeof onBytes> {
  return onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", type);
    if (entry !== null) context.reply.integer(entry?.value.size ?? 0);
  });
}
