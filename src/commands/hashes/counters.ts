// Numbers in fields of a hash: HINCRBY and HINCRBYFLOAT.

import { exactSum } from "../../base/exact-sum.ts";
import {
  addLongDoubles,
  formatLongDouble,
  longDoubleFromInteger,
  parseLongDouble,
} from "../../base/numbers/long-double.ts";
import { int64Max, int64Min, parseInteger } from "../../base/numbers/parse-integer.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import { findCollection, keepCollection, valueOrNew } from "../typed-entry.ts";
import { setsFields } from "../costs/elements.ts";
import { addsFloatToField } from "../costs/strings.ts";
import { addFields } from "../../engine/effects/rewrites.ts";

const hincrby = dataCommand({
  name: "hincrby",
  summary: "Adds an integer to the one in a field of a hash; a missing field counts as 0.",
  since: "2.0.0",
  group: "hash",
  flags: ["write", "denyoom", "fast"],
  effects: "as-called",
  work: setsFields,
  keys: ["RW access update"],
  syntax: "key field increment:int",
  ...onBytes((context, args) => {
    const { reply } = context;
    const keyName = args[1]!;
    const fieldName = args[2]!;
    const amount = parseInteger(args[3]!);
    if (amount === null) return reply.error(errors.notAnInteger);
    const entry = findCollection(context, keyName, HashValue);
    if (entry === null) return;
    const hash = valueOrNew(context, entry, HashValue);
    const position = hash.positionOf(fieldName);
    const old = position < 0 ? 0 : parseInteger(hash.valueAt(position));
    if (old === null) return reply.error(errors.hashValueNotAnInteger);
    const sum = exactSum(old, amount);
    if (typeof sum === "bigint" && (sum < int64Min || sum > int64Max))
      return reply.error(errors.incrementOverflow);
    hash.setAt(position, fieldName, String(sum));
    context.db.details.fieldChanged(fieldName);
    keepCollection(context, keyName, entry, hash);
    reply.integer(sum);
  }),
});

const hincrbyfloat = dataCommand({
  name: "hincrbyfloat",
  summary: "Adds a floating-point number to the one in a field of a hash; a missing field counts as 0.",
  since: "2.6.0",
  group: "hash",
  flags: ["write", "denyoom", "fast"],
  effects: (context, args) => addFields(context, args[1]!, [args[2]!]),
  work: addsFloatToField,
  keys: ["RW access update"],
  syntax: "key field increment:double",
  run(context, args) {
    const { reply } = context;
    const [, keyName = "", fieldName = "", increment = ""] = args;
    const amount = parseLongDouble(increment);
    if (amount === null) return reply.error(errors.notAFloat);
    if (amount.infinite) return reply.error(errors.notFinite);
    const entry = findCollection(context, keyName, HashValue);
    if (entry === null) return;
    const hash = valueOrNew(context, entry, HashValue);
    const position = hash.positionOf(fieldName);
    const old = position < 0 ? longDoubleFromInteger(0) : parseLongDouble(hash.valueAt(position));
    if (old === null) return reply.error(errors.hashValueNotAFloat);
    const sum = addLongDoubles(old, amount);
    if (sum === null) return reply.error(errors.incrementNotFinite);
    const result = formatLongDouble(sum);
    hash.setAt(position, fieldName, result);
    context.db.details.fieldChanged(fieldName);
    keepCollection(context, keyName, entry, hash);
    reply.bulk(result);
  },
});

export const hashCounterCommands: readonly Command[] = [hincrby, hincrbyfloat];
