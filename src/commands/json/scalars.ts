// Commands that change numbers, booleans and strings inside documents.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { errorFor } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import { formatNumber } from "../../values/json/format.ts";
import {
  floatOf,
  integerOf,
  isInteger,
  isNumber,
  type Json,
  JsonError,
  type JsonNumber,
  numericOf,
} from "../../values/json/json.ts";
import { parseWithin } from "../../values/json/parse.ts";
import { Size } from "../../values/json/sizes.ts";
import type { DataCommand } from "../../engine/command.ts";
import { jsonCommand, key, legacyRoot, optionalPath, path, value } from "./definition.ts";
import { answerNumber } from "./getting.ts";
import { answerEach, changeValues } from "./selected-values.ts";
import { leaveBytes } from "../../keyspace/left-behind.ts";

/** An operation on two integers, and on two floats. */
interface Arithmetic {
  readonly exact: (one: bigint, other: bigint) => bigint;
  readonly rounded: (one: number, other: number) => number;
}

function arithmeticCommand(name: string, summary: string, arithmetic: Arithmetic): DataCommand {
  return jsonCommand({
    name,
    summary,
    since: "1.0.0",
    arity: 4,
    flags: ["write"],
    arguments: [key, path, { name: "value", type: "double" }],
    run(context, args) {
      const { reply } = context;
      const operand = parseWithin(context.budget, args[3]!).value;
      if (!isNumber(operand)) throw new JsonError(jsonErrors.badNumber);
      const { isLegacy, results } = changeValues<JsonNumber, JsonNumber>(context, args[1]!, args[2]!, {
        accepts: isNumber,
        problem: "does not contains a number",
        check: (_, matches) => matches.forEach((match) => calculate(arithmetic, match.value, operand)),
        apply(edit, match) {
          const result = calculate(arithmetic, match.value, operand);
          edit.replace(match, result);
          return result;
        },
      });
      if (reply.protocol === 2) {
        const texts = results.map((result) => (result === null ? "null" : formatNumber(result)));
        return reply.bulk(isLegacy ? texts[0]! : `[${texts.join(",")}]`);
      }
      reply.array(results.length);
      for (const result of results) {
        if (result === null) reply.nil();
        else answerNumber(reply, result);
      }
    },
  });
}

/** Two integers give an integer. Throws JsonError when the result is out of range. */
function calculate({ exact, rounded }: Arithmetic, one: JsonNumber, other: JsonNumber): JsonNumber {
  if (isInteger(one) && isInteger(other)) {
    const integer = exact(BigInt(one), BigInt(other));
    if (integer !== BigInt.asIntN(64, integer)) throw new JsonError(jsonErrors.overflow);
    return integerOf(integer);
  }
  const float = rounded(Number(numericOf(one)), Number(numericOf(other)));
  if (!Number.isFinite(float)) throw new JsonError(jsonErrors.notANumber);
  return floatOf(float);
}

const toggle = jsonCommand({
  name: "json.toggle",
  summary: "Negates the booleans at a path of a JSON document.",
  since: "2.0.0",
  arity: 3,
  flags: ["write"],
  arguments: [key, path],
  run(context, args) {
    const outcome = changeValues(context, args[1]!, args[2]!, {
      accepts: (json: Json): json is boolean => typeof json === "boolean",
      problem: "not a bool",
      apply(edit, match) {
        edit.replace(match, !match.value);
        return match.value ? 0 : 1;
      },
    });
    if (outcome.isLegacy) context.reply.bulk(String(outcome.results[0] === 1));
    else answerEach(context.reply, outcome);
  },
});

const appendText = jsonCommand({
  name: "json.strappend",
  summary: "Appends a JSON string to the strings at a path of a JSON document.",
  since: "1.0.0",
  arity: -3,
  flags: ["write", "denyoom"],
  arguments: [key, optionalPath, value],
  run(context, args) {
    if (args.length > 4) throw new JsonError(errorFor.wrongArity("json.strappend"));
    const suffix = parseWithin(context.budget, args.at(-1)!).value;
    if (typeof suffix !== "string") throw new JsonError(jsonErrors.wrongValue("string"));
    const outcome = changeValues(context, args[1]!, args.length === 4 ? args[2]! : legacyRoot, {
      accepts: (json: Json): json is string => typeof json === "string",
      problem: "not a string",
      check(edit, matches) {
        edit.admit(matches.length * suffix.length, 0, matches);
        edit.admitCopies(new Size(suffix.length), matches.length);
        edit.admitMoves(matches, (match) => match.value.length >>> 4);
      },
      apply(edit, match) {
        edit.replace(match, appended(match.value, suffix));
        return match.value.length + suffix.length;
      },
    });
    answerEach(context.reply, outcome);
  },
});

/** A concatenation takes 80 bytes until it is copied. So the whole is copied each time it has grown by a 512th, which takes amortized O(suffix). */
function appended(text: string, suffix: string): string {
  if (suffix === "") return text;
  const whole = text + suffix;
  const shift = Math.max(0, 23 - Math.clz32(whole.length));
  if (whole.length >>> shift === text.length >>> shift) return whole;
  leaveBytes(text.length);
  return flatCopyOf(whole);
}

export const jsonScalarCommands: readonly DataCommand[] = [
  arithmeticCommand("json.numincrby", "Adds a number to the numbers at a path of a JSON document.", {
    exact: (one, other) => one + other,
    rounded: (one, other) => one + other,
  }),
  arithmeticCommand("json.nummultby", "Multiplies the numbers at a path of a JSON document.", {
    exact: (one, other) => one * other,
    rounded: (one, other) => one * other,
  }),
  toggle,
  appendText,
];
