// The options of JSON.SET, which follow its value.

import type { DataContext } from "../../engine/context.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import { type FloatType, floatTypes } from "../../values/json/float-types.ts";
import { JsonError } from "../../values/json/json.ts";

export type Condition = "nx" | "xx" | null;

export interface SetOptions {
  condition: Condition;
  /** Of FPHA. */
  floatType: FloatType | null;
}

/** Throws JsonError. */
export function optionsIn({ keyspace }: DataContext, args: readonly string[]): SetOptions {
  const options: SetOptions = { condition: null, floatType: null };
  for (let at = 4; at < args.length; at++) {
    const word = args[at]!.toLowerCase();
    if ((word === "nx" || word === "xx") && options.condition === null) options.condition = word;
    else if (word === "format" && args[at + 1] === "JSON") at++;
    else if (word === "fpha" && keyspace.rules.followsRedisJson)
      options.floatType = floatTypeOf(args[0]!, args[++at]);
    else if (word === "format" || word === "fpha")
      throw new JsonError(jsonErrors.optionNotSupported(word.toUpperCase()));
    else throw new JsonError(errors.syntax);
  }
  return options;
}

function floatTypeOf(command: string, word: string | undefined): FloatType {
  if (word === undefined) throw new JsonError(errorFor.wrongArity(command.toLowerCase()));
  const type = floatTypes.find(({ name }) => name.toLowerCase() === word.toLowerCase());
  if (type === undefined) throw new JsonError(jsonErrors.badFloatType);
  return type;
}
