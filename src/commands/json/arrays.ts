// Commands that change arrays inside documents.

import { chargeReply } from "../../engine/limits/reply-charge.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import { compact, formatJson } from "../../values/json/format.ts";
import { depthOf, type Json, JsonError } from "../../values/json/json.ts";
import { parseWithin } from "../../values/json/parse.ts";
import type { Match } from "../../values/json/path-selection.ts";
import { parseCommandPath } from "../../values/json/path-syntax.ts";
import { Size } from "../../values/json/sizes.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { jsonCommand, legacyRoot } from "./definition.ts";
import { answerExpanded, isAnsweredAsText, replyFormatOf, takesFormats } from "./reply-formats.ts";
import { answerEach, changeValues, indexArgument } from "./selected-values.ts";

const ofArrays = {
  accepts: (json: Json): json is Json[] => Array.isArray(json),
  problem: "not an array",
} as const;

const append = jsonCommand({
  name: "json.arrappend",
  summary: "Appends values to the arrays at a path of a JSON document.",
  since: "1.0.0",
  flags: ["write", "denyoom"],
  syntax: "key path value...",
  run: (context, args) => insertValues(context, args, null),
});

const insert = jsonCommand({
  name: "json.arrinsert",
  summary: "Inserts values before an index of the arrays at a path of a JSON document.",
  since: "1.0.0",
  flags: ["write", "denyoom"],
  walksDocument: true,
  syntax: "key path index:int value...",
  run: (context, args) => insertValues(context, args, indexArgument(args[3]!)),
});

/** At the end if `at` is null. */
function insertValues(context: DataContext, args: readonly string[], at: number | null): void {
  const values = args.slice(at === null ? 3 : 4).map((text) => parseWithin(context.budget, text).value);
  const placeIn = ({ length }: readonly Json[]): number => (at === null ? length : at < 0 ? length + at : at);
  const outcome = changeValues(context, args[1]!, args[2]!, {
    ...ofArrays,
    check(edit, matches) {
      if (matches.some((match) => placeIn(match.value) < 0 || placeIn(match.value) > match.value.length))
        throw new JsonError(jsonErrors.indexOutOfBounds);
      const size = Size.of(values);
      edit.admit(matches.length * size.bytes, depthOf(values), matches);
      edit.admitCopies(size, matches.length);
      // An array that is selected many times grows meanwhile.
      const grownLength = at === null ? 0 : repeatCountOf(matches) * values.length;
      edit.admitMoves(matches, (match) => 2 * (match.value.length + grownLength - placeIn(match.value)));
    },
    apply(edit, match) {
      edit.splice(match.value, placeIn(match.value), 0, values);
      return match.value.length;
    },
  });
  answerEach(context.reply, outcome);
}

function repeatCountOf(matches: readonly Match[]): number {
  return matches.length < 2 ? 0 : matches.length - new Set(matches.map((match) => match.value)).size;
}

const pop = jsonCommand({
  name: "json.arrpop",
  summary: "Removes and returns one element of each array at a path of a JSON document, by default the last.",
  since: "1.0.0",
  flags: ["write"],
  walksDocument: true,
  syntax: "key [FORMAT format] path=[path [index:int]]",
  run(context, args) {
    const { budget, keyspace, reply } = context;
    const hasFormat = args.length > 3 && args[2]!.toLowerCase() === "format";
    const format = hasFormat ? replyFormatOf(context, args[3]!, "STRINGS") : "text";
    if (hasFormat && !takesFormats(context)) throw new JsonError(jsonErrors.formatInResp2);
    const [pathText = legacyRoot, indexText = "-1", ...rest] = args.slice(hasFormat ? 4 : 2);
    if (rest.length > 0) throw new JsonError(errorFor.wrongArity("json.arrpop"));
    if (format !== "text" && parseCommandPath(pathText).isLegacy)
      throw new JsonError(jsonErrors.legacyFormat);
    // Redis treats an index that is not an integer as -1.
    const wanted = keyspace.rules.followsRedisJson
      ? Number(parseInteger(indexText) ?? -1)
      : indexArgument(indexText);
    const { isLegacy, results } = changeValues<Json[], readonly [Json]>(context, args[1]!, pathText, {
      ...ofArrays,
      // The reply must not turn out to be too long after the first change.
      check(edit, matches) {
        edit.admitMoves(matches, ({ value: array }) => array.length - nearestIn(array, wanted));
        for (const { value: array } of matches)
          if (array.length > 0)
            chargeReply(
              context,
              formatJson(array[nearestIn(array, wanted)]!, compact, matches.length > 1 ? budget : null)
                .length,
            );
      },
      apply(edit, { value: array }) {
        if (array.length === 0) return null;
        const at = nearestIn(array, wanted);
        const element = array[at]!;
        edit.splice(array, at, 1);
        return [isAnsweredAsText(element, format) ? formatJson(element) : element];
      },
    });
    const elements = results.map((result) => result?.[0] ?? null);
    answerExpanded(reply, isLegacy ? elements[0]! : elements);
  },
});

const trim = jsonCommand({
  name: "json.arrtrim",
  summary: "Keeps only a range of each array at a path of a JSON document.",
  since: "1.0.0",
  flags: ["write"],
  walksDocument: true,
  syntax: "key path start:int stop:int",
  run(context, args) {
    const [start, stop] = [indexArgument(args[3]!), indexArgument(args[4]!)];
    const outcome = changeValues(context, args[1]!, args[2]!, {
      ...ofArrays,
      check: (edit, matches) => edit.admitMoves(matches, (match) => (start === 0 ? 0 : match.value.length)),
      apply(edit, { value: array }) {
        const first = start >= array.length ? array.length : nearestIn(array, start);
        edit.splice(array, nearestIn(array, stop) + 1, array.length);
        edit.splice(array, 0, first);
        return array.length;
      },
    });
    answerEach(context.reply, outcome);
  },
});

/** The index of the element that is nearest to `at`, which counts from the end if it is negative; 0 without elements. */
export function nearestIn({ length }: readonly Json[], at: number): number {
  return Math.max(0, at < 0 ? length + at : Math.min(at, length - 1));
}

export const jsonArrayCommands: readonly DataCommand[] = [append, insert, pop, trim];
