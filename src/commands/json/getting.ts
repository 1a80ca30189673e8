// Commands that return values of documents: JSON.GET, MGET and RESP.

import type { Budget } from "../../base/budget.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import type { Reply } from "../../resp/reply.ts";
import {
  compact,
  formatJson,
  formatStored,
  type Layout,
  outputBytesMax,
  outputTooLarge,
} from "../../values/json/format.ts";
import { JsonObject } from "../../values/json/json-object.ts";
import { JsonValue } from "../../values/json/json-value.ts";
import { isContainer, isNumber, type Json, JsonError, JsonLimitError } from "../../values/json/json.ts";
import { selectMatches, selectValues } from "../../values/json/path-selection.ts";
import { type JsonPath, parseCommandPath, parsePathWithin } from "../../values/json/path-syntax.ts";
import { sizeOf } from "../../values/json/sizes.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { listingKeys } from "../../engine/slots/splits.ts";
import { allowForDocuments, jsonCommand, legacyRoot, readDocument, workOf } from "./definition.ts";
import {
  answerExpanded,
  answerNumber,
  expanded,
  type ReplyFormat,
  replyFormatOf,
  takesFormats,
} from "./reply-formats.ts";

const pathsMax = 1024;
const layoutOptions = ["indent", "newline", "space"] as const;

interface GetOptions {
  readonly format: ReplyFormat;
  readonly layout: Layout;
  readonly texts: readonly string[];
}

const get = jsonCommand({
  name: "json.get",
  summary: "Returns the values at one or more paths of a JSON document, as JSON.",
  since: "1.0.0",
  flags: ["readonly"],
  syntax: "key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT format] [path...]",
  run(context, args) {
    const isPlain = args.length === 3 && args[2]!.startsWith("$");
    const options: GetOptions = isPlain
      ? { format: "text", layout: compact, texts: [args[2]!] }
      : optionsIn(context, args);
    if (options.format !== "text") return getExpanded(context, args[1]!, options);
    const { layout, texts } = options;
    const { budget, reply } = context;
    // The reply has a repeated path once.
    const different = texts.length > 1 && budget.isLimited ? [...new Set(texts)] : texts;
    const paths = different.map((text) => parsePathWithin(budget, text));
    const document = readDocument(context, args[1]!);
    if (document === undefined) return reply.nil();
    if (texts.length === 1) return reply.bulk(textAt(document, paths[0]!, layout, budget));
    const isLegacy = paths.every((each) => each.isLegacy);
    const members = paths.flatMap((each, at) => [different[at]!, selected(document, each, isLegacy, budget)]);
    reply.bulk(formatJson(new JsonObject(members), layout, budget));
  },
});

/** All matches of each path, also of a legacy path. */
function getExpanded(context: DataContext, name: string, { format, layout, texts }: GetOptions): void {
  const { budget, reply } = context;
  const paths = texts.map((text) => parsePathWithin(budget, text));
  const document = readDocument(context, name);
  if (document === undefined) return reply.nil();
  answerExpanded(
    reply,
    paths.map((each) => expanded(selectValues(each, document, budget), format, layout, budget)),
  );
}

function optionsIn(context: DataContext, args: readonly string[]): GetOptions {
  let format: ReplyFormat = "text";
  const layout = { ...compact };
  const texts: string[] = [];
  for (let at = 2; at < args.length; at++) {
    const word = args[at]!.length > "noescape".length ? "" : args[at]!.toLowerCase();
    const option = layoutOptions.find((name) => name === word);
    if ((option !== undefined || word === "format") && ++at === args.length)
      throw new JsonError(errorFor.wrongArity("json.get"));
    if (option !== undefined) layout[option] = args[at]!;
    else if (word === "format")
      format = args[at] === "STRING" ? "text" : formatIn(context, args[at]!, texts.length);
    else if (word !== "noescape") texts.push(args[at]!);
  }
  if (texts.length > pathsMax) throw new JsonLimitError(`ERR JSON.GET takes at most ${pathsMax} paths`);
  const isCompact = layoutOptions.every((name) => layout[name] === "");
  return { format, layout: isCompact ? compact : layout, texts: texts.length === 0 ? [legacyRoot] : texts };
}

/** In RESP2, Redis refuses the option before the first path, and ignores it after that. */
function formatIn(context: DataContext, word: string, pathCount: number): ReplyFormat {
  const format = replyFormatOf(context, word, "STRING");
  if (takesFormats(context)) return format;
  if (pathCount === 0) throw new JsonError(jsonErrors.formatInResp2);
  return "text";
}

function textAt(document: JsonValue, wanted: JsonPath, layout: Layout, budget: Budget): string {
  if (layout === compact && wanted.segments.length === 0)
    return document.textWithin(budget, !wanted.isLegacy);
  if (layout !== compact || wanted.steps === null)
    return formatJson(selected(document, wanted, wanted.isLegacy, budget), layout, budget);
  if (wanted.isLegacy) return formatStored(selected(document, wanted, true, budget), budget);
  const [match] = selectMatches(wanted, document, budget);
  if (match === undefined) return "[]";
  return isContainer(match.value)
    ? formatStored([match.value], budget)
    : `[${formatStored(match.value, budget)}]`;
}

/** The first value for a legacy path, and else an array of all. */
function selected(document: JsonValue, wanted: JsonPath, isLegacy: boolean, budget: Budget): Json {
  const values = selectValues(wanted, document, budget);
  if (isLegacy && values.length === 0) throw new JsonError(jsonErrors.noPath);
  return isLegacy ? values[0]! : values;
}

const getMany = jsonCommand({
  name: "json.mget",
  summary: "Returns the values at a path of several JSON documents.",
  since: "1.0.0",
  flags: ["readonly"],
  keys: ["RO access"],
  work: workOf(false, 1),
  syntax: "key... path",
  split: (call, layout) => listingKeys(call, layout, call.args.slice(-1)),
  run(context, args) {
    const { budget, db, reply } = context;
    const wanted = parseCommandPath(args.at(-1)!);
    const seen = new Set<JsonValue>();
    let [bytes, documentBytes] = [0, 0];
    const texts = args.slice(1, -1).map((name) => {
      const document = db.read(name)?.object;
      if (!(document instanceof JsonValue)) return null;
      const isRepeated = seen.size === seen.add(document).size;
      if (!isRepeated) allowForDocuments(context, (documentBytes += document.bytes));
      if (
        wanted.isLegacy &&
        wanted.segments.length > 0 &&
        selectValues(wanted, document, budget).length === 0
      )
        return null;
      const text = textAt(document, wanted, compact, budget);
      bytes += text.length;
      if (bytes > outputBytesMax) throw new JsonLimitError(outputTooLarge);
      if (isRepeated && budget.isLimited) chargeRepeated(budget, text);
      return text;
    });
    reply.array(texts.length);
    for (const text of texts) {
      if (text === null) reply.nil();
      else reply.bulk(text);
    }
  },
});

/** The size of the data bounds the reply only if each document is named once, so a repeated one is charged to the budget. */
function chargeRepeated(budget: Budget, { length }: string): void {
  budget.reserve(2 * length);
  budget.spend(4 * length);
}

const resp = jsonCommand({
  name: "json.resp",
  summary: "Returns the values at a path of a JSON document, as nested replies.",
  since: "1.0.0",
  flags: ["readonly"],
  syntax: "key [path]",
  run(context, args) {
    const { budget, reply } = context;
    if (args.length > 3) throw new JsonError(errors.syntax);
    const wanted = parseCommandPath(args[2] ?? legacyRoot);
    const document = readDocument(context, args[1]!);
    if (document === undefined) return reply.nil();
    const values = wanted.isLegacy
      ? [selected(document, wanted, true, budget)]
      : selectValues(wanted, document, budget);
    let bytes = 0;
    for (const each of values)
      if ((bytes += sizeOf(each)) > outputBytesMax) throw new JsonLimitError(outputTooLarge);
    if (values.length > 1 && budget.isLimited) {
      budget.reserve(bytes);
      budget.spend(bytes);
    }
    if (!wanted.isLegacy) reply.array(values.length);
    for (const each of values) answerNested(reply, each);
  },
});

function answerNested(reply: Reply, json: Json): void {
  if (json === null) return reply.nil();
  if (typeof json === "string") return reply.bulk(json);
  if (typeof json === "boolean") return reply.simple(String(json));
  if (isNumber(json)) return answerNumber(reply, json);
  const children = Array.isArray(json) ? json : json.members();
  reply.array(1 + children.length);
  reply.simple(Array.isArray(json) ? "[" : "{");
  for (const child of children) answerNested(reply, child);
}

export const jsonGettingCommands: readonly DataCommand[] = [get, getMany, resp];
