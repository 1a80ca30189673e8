// Commands that change booleans and strings inside documents.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { errorFor } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import { type Json, JsonError } from "../../values/json/json.ts";
import { parseWithin } from "../../values/json/parse.ts";
import { Size } from "../../values/json/sizes.ts";
import type { DataCommand } from "../../engine/command.ts";
import { jsonCommand, legacyRoot } from "./definition.ts";
import { answerEach, changeValues } from "./selected-values.ts";
import { leaveBytes } from "../../keyspace/left-behind.ts";

const toggle = jsonCommand({
  name: "json.toggle",
  summary: "Negates the booleans at a path of a JSON document.",
  since: "2.0.0",
  flags: ["write"],
  syntax: "key path",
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
  flags: ["write", "denyoom"],
  syntax: "key [path] value",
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

export const jsonScalarCommands: readonly DataCommand[] = [toggle, appendText];
