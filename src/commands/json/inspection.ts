// Commands that describe values inside documents: types, lengths, member names, positions and sizes.

import { documentsLevel } from "../../base/version.ts";
import { errorFor } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { outputBytesMax, outputTooLarge } from "../../values/json/format.ts";
import { JsonObject } from "../../values/json/json-object.ts";
import { areEqual, type Json, JsonError, JsonLimitError, typeNameOf } from "../../values/json/json.ts";
import { parseWithin } from "../../values/json/parse.ts";
import { budgetStepsPerStep, selectValues } from "../../values/json/path-selection.ts";
import { parseCommandPath } from "../../values/json/path-syntax.ts";
import { nameSizeOf, sizeOf } from "../../values/json/sizes.ts";
import { type Command, containerCommand, type DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import { nearestIn } from "./arrays.ts";
import { existing, jsonCommand, legacyRoot, readDocument, workOf } from "./definition.ts";
import { answerEach, indexArgument } from "./selected-values.ts";

interface Selected {
  readonly isLegacy: boolean;
  /** At most the first for a legacy path; undefined without the key. */
  readonly values: readonly Json[] | undefined;
}

/** A script is charged one step for this many bytes of visited values. */
const bytesPerStep = 64;

const ofPath = { since: "1.0.0", flags: ["readonly"], syntax: "key [path]" } as const;

/** The key is `args[at]`, and the path follows it. */
function selectedBy(context: DataContext, args: readonly string[], at = 1): Selected {
  if (args.length > at + 2) throw new JsonError(errorFor.wrongArity(args[0]!.toLowerCase()));
  const wanted = parseCommandPath(args[at + 1] ?? legacyRoot);
  const document = readDocument(context, args[at]!);
  const values = document === undefined ? undefined : selectValues(wanted, document, context.budget);
  return { isLegacy: wanted.isLegacy, values: wanted.isLegacy ? values?.slice(0, 1) : values };
}

/** Throws JsonError if the values are larger than any reply may be; a path can select a large value many times. */
function limited({ budget }: DataContext, values: readonly Json[]): readonly Json[] {
  let bytes = 0;
  if (values.length > 1)
    for (const each of values)
      if ((bytes += sizeOf(each)) > outputBytesMax) throw new JsonLimitError(outputTooLarge);
  budget.spend(Math.floor(bytes / bytesPerStep) * budgetStepsPerStep);
  return values;
}

const type = jsonCommand({
  ...ofPath,
  name: "json.type",
  summary: "Returns the types of the values at a path of a JSON document.",
  run(context, args) {
    const { isLegacy, values } = selectedBy(context, args);
    if (context.reply.protocol === 3) context.reply.array(1);
    if (values === undefined || (isLegacy && values.length === 0)) context.reply.nil();
    else answerEach(context.reply, { isLegacy, results: values.map(typeNameOf) });
  },
});

interface Length {
  /** Null for a value of another type. */
  readonly of: (json: Json) => number | null;
  /** The error for a legacy path that selects such a value. */
  readonly wrongType: string;
  /** A legacy path that selects nothing gets nil, and no error. */
  readonly mayBeMissing?: true;
  /** The error for a JSONPath without the key, if Redis has a special one. */
  readonly noKey?: string;
}

function lengthCommand(name: string, what: string, length: Length): DataCommand {
  return jsonCommand({
    ...ofPath,
    name,
    summary: `Returns the lengths of the ${what} at a path of a JSON document.`,
    run(context, args) {
      // Redis ignores further arguments.
      const used = context.keyspace.rules.followsRedisJson ? args.slice(0, 3) : args;
      const { isLegacy, values } = selectedBy(context, used);
      if (isLegacy && (values === undefined || (values.length === 0 && length.mayBeMissing === true)))
        return context.reply.nil();
      if (values === undefined && length.noKey !== undefined)
        throw new JsonError(jsonErrors.noKey, length.noKey);
      const results = existing(values).map(length.of);
      if (isLegacy && results.length === 0) throw new JsonError(jsonErrors.noPath);
      if (isLegacy && results[0] === null) throw new JsonError(length.wrongType);
      answerEach(context.reply, { isLegacy, results });
    },
  });
}

const memberNames = jsonCommand({
  ...ofPath,
  name: "json.objkeys",
  summary: "Returns the member names of the objects at a path of a JSON document.",
  run(context, args) {
    const { reply } = context;
    const { isLegacy, values } = selectedBy(context, args);
    if (isLegacy && (values === undefined || values.length === 0)) return reply.nil();
    const objects = limited(context, existing(values));
    if (isLegacy && !(objects[0] instanceof JsonObject))
      throw new JsonError(jsonErrors.noPathOr("not an object"));
    for (const object of objects.length > 1 ? objects : [])
      if (object instanceof JsonObject) object.forEach((_, name) => context.budget.reserve(nameSizeOf(name)));
    if (!isLegacy) reply.array(objects.length);
    for (const object of objects) answerNames(reply, object);
  },
});

function answerNames(reply: Reply, object: Json): void {
  if (!(object instanceof JsonObject)) return reply.nil();
  reply.array(object.size);
  object.forEach((_, name) => reply.bulk(name));
}

const position = jsonCommand({
  name: "json.arrindex",
  summary: "Returns the first position of a value in each array at a path of a JSON document, or -1.",
  since: "1.0.0",
  flags: ["readonly"],
  walksDocument: true,
  syntax: "key path value range=[start:int [stop:int]]",
  run(context, args) {
    if (args.length > 6) throw new JsonError(errorFor.wrongArity("json.arrindex"));
    const [start, stop] = [indexArgument(args[4] ?? "0"), indexArgument(args[5] ?? "0")];
    const wanted = parseWithin(context.budget, args[3]!).value;
    const { isLegacy, values } = selectedBy(context, args.slice(0, 3));
    if (values === undefined || (isLegacy && values.length === 0)) throw new JsonError(jsonErrors.noPath);
    if (isLegacy && !Array.isArray(values[0])) throw new JsonError(jsonErrors.wrongValue("array"));
    const tellsFloats = context.keyspace.rules.followsRedisJson;
    const takesEqualNumbers = findsEqualNumbers(context);
    const results = limited(context, values).map((array) => {
      if (!Array.isArray(array)) return null;
      const end = stop > 0 ? Math.min(stop, array.length) : array.length + stop;
      let firstEqual = -1;
      for (let at = nearestIn(array, start); at < end; at++) {
        if (!areEqual(array[at]!, wanted)) continue;
        if (!tellsFloats || areEqual(array[at]!, wanted, true)) return at;
        if (takesEqualNumbers && firstEqual < 0) firstEqual = at;
      }
      return firstEqual;
    });
    answerEach(context.reply, { isLegacy, results });
  },
});

/** A node's own flag must not decide the result of a log entry. */
function findsEqualNumbers({ isLogged, keyspace, queryDefaults }: DataContext): boolean {
  if (!isLogged) return !queryDefaults.isStrict;
  return keyspace.rules.findsEqualNumbers && keyspace.settings.get("strict-redis-modules") !== "yes";
}

const memory = jsonCommand({
  name: "json.debug|memory",
  summary: "Returns the sizes of the values at a path of a JSON document, in bytes.",
  since: "1.0.0",
  flags: ["readonly"],
  keys: ["RO"],
  work: workOf(true, 1),
  syntax: "key [path]",
  run(context, args) {
    const { isLegacy, values = isLegacy ? undefined : [] } = selectedBy(context, args, 2);
    if (values === undefined) return context.reply.integer(0);
    if (isLegacy && values.length === 0) throw new JsonError(jsonErrors.noPath);
    answerEach(context.reply, { isLegacy, results: limited(context, values).map(sizeOf) });
  },
});

const debug = containerCommand({
  name: "json.debug",
  summary: "Inspects how JSON documents are stored.",
  since: "1.0.0",
  group: "json",
  level: documentsLevel,
  subcommands: [memory, helpSubcommand({ container: "json.debug", group: "json" })],
});

export const jsonInspectionCommands: readonly Command[] = [
  type,
  lengthCommand("json.strlen", "strings", {
    of: (json) => (typeof json === "string" ? json.length : null),
    wrongType: jsonErrors.wrongValue("string"),
  }),
  lengthCommand("json.arrlen", "arrays", {
    of: (json) => (Array.isArray(json) ? json.length : null),
    wrongType: jsonErrors.noPathOr("not an array"),
  }),
  lengthCommand("json.objlen", "objects", {
    of: (json) => (json instanceof JsonObject ? json.size : null),
    wrongType: jsonErrors.wrongValue("object"),
    mayBeMissing: true,
    noKey: jsonErrors.noPathOr("not an object"),
  }),
  memberNames,
  position,
  debug,
];
