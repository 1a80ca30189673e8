// Commands that put values into documents and take them out: JSON.SET, MSET, MERGE, DEL and CLEAR.

import { Budget } from "../../base/budget.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import { Edit, innermostFirst, outermost } from "../../values/json/editing.ts";
import { type FloatType, floatTypes, roundArrays } from "../../values/json/float-types.ts";
import { formatJson } from "../../values/json/format.ts";
import { JsonObject } from "../../values/json/json-object.ts";
import { JsonValue } from "../../values/json/json-value.ts";
import {
  copyOf,
  depthOf,
  documentBytesMax,
  isNumber,
  type Json,
  JsonError,
  JsonLimitError,
  numericOf,
  tooDeep,
  tooLarge,
} from "../../values/json/json.ts";
import { type Parsed, parseWithin } from "../../values/json/parse.ts";
import type { Match } from "../../values/json/path-selection.ts";
import { type JsonPath, parseCommandPath, parsePathWithin } from "../../values/json/path-syntax.ts";
import { nameSizeOf, Size } from "../../values/json/sizes.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import {
  editOf,
  allowForDocuments,
  existing,
  findDocument,
  jsonCommand,
  keepEdit,
  legacyRoot,
  workOf,
} from "./definition.ts";

/** One value for one path of one key. */
interface Assignment extends Parsed {
  readonly name: string;
  readonly path: JsonPath;
  readonly condition: Condition;
  readonly isMerge: boolean;
}

/** Where a value goes: in the place of `matches`, or as a new member of them. */
interface Target {
  readonly matches: readonly Match[];
  readonly newMember: string | null;
}

const set = jsonCommand({
  name: "json.set",
  summary: "Sets the values at a path of a JSON document, or creates the document.",
  since: "1.0.0",
  flags: ["write", "denyoom"],
  syntax: "key path value condition=[NX | XX] [FPHA <BF16 | FP16 | FP32 | FP64>]",
  // A replica gets the rounded numbers: older releases lack FPHA, and later changes must not be rounded again.
  effects(context, args) {
    const { condition, floatType } = optionsIn(context, args);
    if (floatType === null) return context.effects.addAsCalled(context, args);
    const text = formatJson(
      rounded(assignmentOf(new Budget(), args.slice(1, 4), null, false), floatType, new Budget()).value,
    );
    context.effects.addAsCalled(context, [
      ...args.slice(0, 3),
      text,
      ...(condition === null ? [] : [condition]),
    ]);
  },
  run(context, args) {
    const { budget } = context;
    const { condition, floatType } = optionsIn(context, args);
    const assignment = assignmentOf(budget, args.slice(1, 4), condition, false);
    answerDone(
      context,
      assign(context, floatType === null ? assignment : rounded(assignment, floatType, budget)),
    );
  },
});

const merge = jsonCommand({
  name: "json.merge",
  summary: "Applies a merge patch (RFC 7396) to the values at a path of a JSON document.",
  since: "2.6.0",
  flags: ["write", "denyoom"],
  arity: -4,
  syntax: "key path value",
  run(context, args) {
    const { condition, floatType } = optionsIn(context, args);
    if (condition !== null || floatType !== null) throw new JsonError(errors.syntax);
    answerDone(context, assign(context, assignmentOf(context.budget, args.slice(1, 4), null, true)));
  },
});

const setMany = jsonCommand({
  name: "json.mset",
  summary: "Sets values in several JSON documents at once.",
  since: "2.6.0",
  flags: ["write", "denyoom"],
  keys: ["RW access update"],
  work: workOf(true, 3),
  syntax: "triplet=<key path value>...",
  effectOnKey: (args, at) => ["JSON.SET", ...args.slice(at, at + 3)],
  run(context, args) {
    if (args.length % 3 !== 1) throw new JsonError(errorFor.wrongArity("json.mset"));
    const all = Array.from({ length: (args.length - 1) / 3 }, (_, at) =>
      assignmentOf(context.budget, args.slice(1 + 3 * at, 4 + 3 * at), null, false),
    );
    answerDone(context, assignAll(context, all));
  },
});

function assignmentOf(
  budget: Budget,
  [name = "", pathText = "", text = ""]: readonly string[],
  condition: Condition,
  isMerge: boolean,
): Assignment {
  const wanted = parsePathWithin(budget, pathText);
  const parsed = parseWithin(budget, text);
  return { name, path: wanted, value: parsed.value, size: parsed.size, condition, isMerge };
}

function rounded(assignment: Assignment, type: FloatType, budget: Budget): Assignment {
  roundArrays(assignment.value, type, budget);
  return { ...assignment, size: Size.of(assignment.value) };
}

function answerDone({ reply }: DataContext, isDone: boolean): void {
  if (isDone) reply.ok();
  else reply.nil();
}

/** False if the condition or the path left nothing to do. */
function assign(context: DataContext, assignment: Assignment): boolean {
  const entry = findDocument(context, assignment.name);
  if (entry === undefined) {
    if (assignment.condition === "xx") return false;
    context.db.set(assignment.name, newDocument(assignment));
    return true;
  }
  const edit = editOf(context, entry);
  const isChanged = apply(edit, targetUnlessTooDeep(context, edit, assignment), assignment);
  if (isChanged) keepEdit(context, entry, edit);
  return isChanged;
}

/** Redis answers nil for a value that would be nested too deeply. */
function targetUnlessTooDeep({ keyspace }: DataContext, edit: Edit, assignment: Assignment): Target {
  try {
    return targetIn(edit, assignment);
  } catch (error) {
    const isTooDeep = error instanceof JsonError && error.message === tooDeep;
    if (isTooDeep && keyspace.rules.followsRedisJson) return { matches: [], newMember: null };
    throw error;
  }
}

/** All or none of them. False if a path left nothing to do. */
function assignAll(context: DataContext, all: readonly Assignment[]): boolean {
  const { budget, db } = context;
  const edits: Edit[] = [];
  /** The assignments that have changed something, with the document if they create it. */
  const done = new Map<Assignment, JsonValue | null>();
  let documentBytes = 0;
  try {
    for (const [name, own] of Map.groupBy(all, (assignment) => assignment.name)) {
      const entry = findDocument(context, name);
      let document = entry?.value;
      if (document === undefined) done.set(own[0]!, (document = newDocument(own.shift()!)));
      if (own.length === 0) continue;
      allowForDocuments(context, (documentBytes += document.bytes));
      const edit = entry === undefined ? new Edit(document, budget) : editOf(context, entry);
      edit.allowUndo();
      edits.push(edit);
      for (const assignment of own)
        if (apply(edit, targetIn(edit, assignment), assignment)) done.set(assignment, null);
    }
  } catch (error) {
    for (const edit of edits) edit.undo();
    throw error;
  }
  for (const edit of edits) edit.end();
  for (const assignment of all) {
    const created = done.get(assignment);
    if (created === null) db.changed(findDocument(context, assignment.name)!);
    else if (created !== undefined) db.set(assignment.name, created);
  }
  // Below feature level 15 a script is charged for selecting each path twice.
  if (!budget.isLimited) budget.spend(budget.spentSteps);
  return done.size === all.length;
}

function newDocument({ path: { segments }, size, value: root }: Assignment): JsonValue {
  if (segments.length > 0) throw new JsonError(jsonErrors.notAtRoot);
  if (size.bytes > documentBytesMax) throw new JsonLimitError(tooLarge);
  return JsonValue.of(root, size);
}

/** Throws JsonError when the value cannot go there. */
function targetIn(edit: Edit, assignment: Assignment): Target {
  const { condition, isMerge } = assignment;
  const found = edit.select(assignment.path);
  const { bytes } = assignment.size;
  const depth = depthOf(assignment.value);
  if (found.length > 0 ? condition === "nx" : condition === "xx") return { matches: [], newMember: null };
  if (found.length > 0) {
    const matches = isMerge ? innermostFirst(found) : outermost(found);
    edit.admit(matches.length * bytes, depth, matches, isMerge ? [] : matches);
    edit.admitCopies(assignment.size, matches.length);
    return { matches, newMember: null };
  }
  const { segments, steps } = assignment.path;
  const newMember = steps?.at(-1);
  if (steps === null) throw new JsonError(jsonErrors.notStatic);
  if (typeof newMember !== "string") throw new JsonError(jsonErrors.indexOutOfRange);
  const parentPath = { ...assignment.path, segments: segments.slice(0, -1), steps: steps.slice(0, -1) };
  const matches = edit.select(parentPath).filter((match) => match.value instanceof JsonObject);
  edit.admit(matches.length * (bytes + nameSizeOf(newMember)), depth + 1, matches);
  return { matches, newMember };
}

function apply(edit: Edit, { matches, newMember }: Target, assignment: Assignment): boolean {
  if (newMember !== null || assignment.isMerge) edit.ownValues(matches);
  else edit.ownPlaces(matches);
  for (let at = 0; at < matches.length; at++) {
    const match = matches[at]!;
    if (newMember !== null && match.value instanceof JsonObject)
      edit.setMember(match.value, newMember, assignment.value);
    else if (assignment.isMerge) edit.merge(match, assignment.value);
    else edit.replace(match, at === 0 ? assignment.value : copyOf(assignment.value), assignment.size);
  }
  return matches.length > 0;
}

const remove = {
  name: "json.del",
  summary:
    "Deletes the values at a path of a JSON document, and the key with the last member or element of its root.",
  since: "1.0.0",
  flags: ["write"],
  event: "json.del",
  walksDocument: true,
  syntax: "key [path]",
  run(context: DataContext, args: readonly string[]): void {
    const { db, reply } = context;
    // Redis ignores further arguments.
    if (args.length > 3 && !context.keyspace.rules.followsRedisJson)
      throw new JsonError(errorFor.wrongArity(args[0]!.toLowerCase()));
    const wanted = parseCommandPath(args[2] ?? legacyRoot);
    const entry = findDocument(context, args[1]!);
    if (entry === undefined) return reply.integer(0);
    if (wanted.segments.length === 0) return reply.integer(Number(db.remove(entry.key, "json.del")));
    const edit = editOf(context, entry);
    const matches = outermost(edit.select(wanted));
    if (matches.length > 0) {
      edit.remove(matches);
      if (countOf(edit.root) > 0) keepEdit(context, entry, edit);
      else {
        edit.end();
        db.remove(entry.key, "json.del");
      }
    }
    reply.integer(matches.length);
  },
} as const;

const clear = jsonCommand({
  name: "json.clear",
  summary: "Empties the arrays and objects at a path of a JSON document, and sets the numbers there to 0.",
  since: "2.0.0",
  flags: ["write"],
  syntax: "key [path]",
  run(context, args) {
    if (args.length > 3) throw new JsonError(errorFor.wrongArity("json.clear"));
    const entry = existing(findDocument(context, args[1]!));
    const edit = editOf(context, entry);
    const found = edit.select(parseCommandPath(args[2] ?? legacyRoot));
    const matches = outermost(found.filter((match) => countOf(match.value) !== 0));
    edit.ownPlaces(matches);
    for (const match of matches)
      edit.replace(match, isNumber(match.value) ? 0 : Array.isArray(match.value) ? [] : new JsonObject());
    if (matches.length > 0) keepEdit(context, entry, edit);
    context.reply.integer(matches.length);
  },
});

/** The length of a container, the value of a number, and else 0. */
function countOf(json: Json): number {
  if (isNumber(json)) return Number(numericOf(json));
  return Array.isArray(json) ? json.length : json instanceof JsonObject ? json.size : 0;
}

export const jsonSettingCommands: readonly DataCommand[] = [
  set,
  merge,
  setMany,
  jsonCommand(remove),
  jsonCommand({ ...remove, name: "json.forget" }),
  clear,
];

type Condition = "nx" | "xx" | null;

interface SetOptions {
  condition: Condition;
  /** Of FPHA. */
  floatType: FloatType | null;
}

/** The options of JSON.SET, which follow its value. Throws JsonError. */
function optionsIn({ keyspace }: DataContext, args: readonly string[]): SetOptions {
  const options: SetOptions = { condition: null, floatType: null };
  for (let at = 4; at < args.length; at++) {
    const word = args[at]!.toLowerCase();
    if ((word === "nx" || word === "xx") && options.condition === null) options.condition = word;
    else if (word === "format" && args[at + 1] === "JSON") at++;
    else if (word === "fpha" && keyspace.rules.followsRedisJson)
      options.floatType = floatTypeOf(args[0]!, args[++at]);
    else if (word === "format" && args[at + 1] === "BSON")
      throw new JsonLimitError(jsonErrors.optionNotSupported("FORMAT"));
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
