// JSON.NUMINCRBY, NUMMULTBY and NUMPOWBY.

import type { Budget } from "../../base/budget.ts";
import { power } from "../../base/numbers/powers.ts";
import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { replySteps, type Work } from "../../engine/limits/work.ts";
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
import type { Match } from "../../values/json/path-selection.ts";
import { jsonCommand, workOf } from "./definition.ts";
import { answerExpanded } from "./reply-formats.ts";
import { changeValues, type TypedMatch } from "./selected-values.ts";

/** An operation on two integers, and on two floats. */
interface Arithmetic {
  readonly exact: (one: bigint, other: bigint) => bigint;
  readonly rounded: (one: number, other: number, budget: Budget) => number;
}

const stepsPerPower = 5000;
const stepsPerReply = 20;
const baseWork = workOf(false);

/** The reply differs between RESP2 and RESP3, and the charge in a transaction must not. */
const work: Work = {
  ...baseWork,
  after: (call, reply) =>
    baseWork.after!(call, reply) +
    (call.context.keyspace.rules.followsRedisJson ? stepsPerReply - replySteps(baseWork, reply) : 0),
};

function arithmeticCommand(name: string, summary: string, arithmetic: Arithmetic): DataCommand {
  return jsonCommand({
    name,
    summary,
    since: "1.0.0",
    flags: ["write"],
    work,
    syntax: "key path value:double",
    run(context, args) {
      const { reply } = context;
      const operand = parseWithin(context.budget, args[3]!).value;
      if (!isNumber(operand)) throw new JsonError(jsonErrors.badNumber);
      const calculation = new Calculation(context, arithmetic, operand);
      const calculated = new Map<Match, JsonNumber>();
      const { isLegacy, results } = changeValues<JsonNumber, JsonNumber>(context, args[1]!, args[2]!, {
        accepts: isNumber,
        problem: "does not contains a number",
        check: (_, matches) =>
          matches.forEach((match) => calculated.set(match, calculation.resultFor(match))),
        apply(edit, match) {
          edit.replace(match, calculated.get(match)!);
          return calculated.get(match)!;
        },
      });
      if (reply.protocol === 3) return answerExpanded(reply, [...results]);
      const texts = results.map((result) => (result === null ? "null" : formatNumber(result)));
      reply.bulk(isLegacy ? texts[0]! : `[${texts.join(",")}]`);
    },
  });
}

/** Two integers give an integer. Beyond 2^63, Redis' result depends on whether the number is in an array of integers alone. */
class Calculation {
  readonly #context: DataContext;
  readonly #arithmetic: Arithmetic;
  readonly #operand: JsonNumber;
  /** By array: whether all its elements are numbers of one kind. */
  #uniform: Map<Json, boolean> | null = null;

  constructor(context: DataContext, arithmetic: Arithmetic, operand: JsonNumber) {
    this.#context = context;
    this.#arithmetic = arithmetic;
    this.#operand = operand;
  }

  /** Throws JsonError when the result is out of range. */
  resultFor(match: TypedMatch<JsonNumber>): JsonNumber {
    const { budget, keyspace } = this.#context;
    const { value } = match;
    const operand = this.#operand;
    if (isInteger(value) && isInteger(operand)) {
      const isSigned = !keyspace.rules.followsRedisJson || (value < 2n ** 63n && operand < 2n ** 63n);
      if (isSigned || this.#isInUniformArray(match)) {
        const integer = this.#arithmetic.exact(BigInt(value), BigInt(operand));
        if (integer === BigInt.asIntN(64, integer)) return integerOf(integer);
        if (integer === BigInt.asUintN(64, integer) && this.#isInUniformArray(match)) return integer;
        throw new JsonError(jsonErrors.overflow);
      }
    }
    const float = this.#arithmetic.rounded(Number(numericOf(value)), Number(numericOf(operand)), budget);
    if (Number.isFinite(float)) return floatOf(float);
    const isOverflow = !isInteger(value) && this.#isInUniformArray(match);
    throw new JsonError(isOverflow ? jsonErrors.overflow : jsonErrors.notANumber);
  }

  #isInUniformArray({ parent, value }: Match): boolean {
    const { budget, keyspace } = this.#context;
    const array = parent?.value;
    if (!Array.isArray(array) || !keyspace.rules.followsRedisJson) return false;
    this.#uniform ??= new Map();
    if (!this.#uniform.has(array)) {
      budget.spend(array.length);
      this.#uniform.set(
        array,
        array.every((each) => isNumber(each) && isInteger(each) === isInteger(value)),
      );
    }
    return this.#uniform.get(array)!;
  }
}

/** Redis takes exponents of 32 bits without a sign. */
function integerPower(base: bigint, exponent: bigint): bigint {
  const grows = base > 1n || base < -1n;
  if (exponent < 0n || exponent >= (grows ? 64n : 2n ** 32n)) throw new JsonError(jsonErrors.overflow);
  return base ** (grows || exponent === 0n ? exponent : 2n + (exponent & 1n));
}

export const jsonArithmeticCommands: readonly DataCommand[] = [
  arithmeticCommand("json.numincrby", "Adds a number to the numbers at a path of a JSON document.", {
    exact: (one, other) => one + other,
    rounded: (one, other) => one + other,
  }),
  arithmeticCommand("json.nummultby", "Multiplies the numbers at a path of a JSON document.", {
    exact: (one, other) => one * other,
    rounded: (one, other) => one * other,
  }),
  {
    ...arithmeticCommand("json.numpowby", "Raises the numbers at a path of a JSON document to a power.", {
      exact: integerPower,
      rounded(base, exponent, budget) {
        budget.spend(stepsPerPower);
        return power(base, exponent);
      },
    }),
    level: guaranteesLevel,
  },
];
