// What all JSON commands have in common: their facts, their charge in scripts, the lookup of a document, and errors.

import { documentsLevel } from "../../base/version.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { errors } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import { Edit } from "../../values/json/editing.ts";
import { JsonValue, packedBytesMax } from "../../values/json/json-value.ts";
import { JsonError, JsonLimitError } from "../../values/json/json.ts";
import { type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { plainWith, type Work } from "../../engine/limits/work.ts";
import { holds, type TypedEntry } from "../typed-entry.ts";
import { copiedByte, scannedByte } from "../../base/step-costs.ts";

/** The default path. */
export const legacyRoot = ".";

/** For parsing or formatting, by the length of the text. */
const stepsPerTextByte = 2;
/** Low enough that the largest document stays below the work limit of a command. */
const stepsPerDocumentByte = 1.5;

/** The facts that each JSON command declares for itself. */
export type JsonCommand = Pick<Declaration<DataCommand>, "name" | "run" | "since" | "summary"> &
  Partial<Declaration<DataCommand>> & {
    /** It may visit all of a large document even when its path is simple and its reply short. */
    readonly walksDocument?: true;
  };

/** Declares a JSON command. `run` may throw JsonError or BudgetError until it has changed something or begun its reply. */
export function jsonCommand({ run, walksDocument, ...facts }: JsonCommand): DataCommand {
  const isWrite = facts.flags?.includes("write");
  return dataCommand({
    group: "json",
    level: documentsLevel,
    complexity:
      "O(M) with M bytes of selected values; a path with a filter or `..` may visit the whole document",
    keys: [isWrite ? "RW access update" : "RO access"],
    work: workOf(walksDocument === true),
    ...(isWrite && { effects: "as-called" }),
    ...facts,
    run(context, args) {
      context.budget.allowDocuments();
      try {
        run(context, args);
      } catch (error) {
        if (!(error instanceof JsonError)) throw error;
        const text = context.keyspace.rules.followsRedisJson ? error.laterMessage : error.message;
        if (error instanceof JsonLimitError) context.attempts.refuseCall(text);
        else context.reply.error(text);
      }
    },
  });
}

/** A small document is charged as if it had to be unpacked. Values that come or go are charged by how much the data's size changes. */
export function workOf(walksDocument: boolean, keyStep: number = Infinity): Work {
  return plainWith({
    perCall: 150,
    copiedPages: 0,
    perArgumentByte: stepsPerTextByte,
    perReplyValue: 10,
    perReplyByte: stepsPerTextByte,
    before(call: WorkMeter): number {
      call.saved = call.db.dataBytes;
      let steps = 0;
      for (let at = 1; at < call.args.length; at += keyStep) {
        const bytes = call.collectionAt(at)?.dataBytes ?? 0;
        steps += Math.min(bytes, packedBytesMax) * scannedByte + (walksDocument ? bytes * copiedByte : 0);
      }
      return steps;
    },
    after: (call) => call.context.budget.spentSteps + Math.abs(call.db.dataBytes - call.saved) * scannedByte,
  });
}

/** The key's entry, for a write; undefined if the key does not exist. Throws JsonError for another type. */
export function findDocument({ db }: DataContext, name: string): TypedEntry<JsonValue> | undefined {
  return typed(db.find(name));
}

/** The same for a command that only reads. */
export function readDocument({ db }: DataContext, name: string): JsonValue | undefined {
  return typed(db.read(name))?.value;
}

/** Throws JsonError for a key that does not exist. */
export function existing<Found>(found: Found | undefined): Found {
  if (found === undefined) throw new JsonError(jsonErrors.noKey);
  return found;
}

/** For a command on several documents, which may search each of them once or twice. `bytes` is the size of the different ones so far. */
export function allowForDocuments({ budget }: DataContext, bytes: number): void {
  budget.allowSteps(bytes * stepsPerDocumentByte);
}

/** To be called after the document of `entry` was changed. */
export function keepEdit({ db }: DataContext, entry: KeyEntry, edit: Edit): void {
  edit.end();
  db.changed(entry);
}

function typed(entry: KeyEntry | undefined): TypedEntry<JsonValue> | undefined {
  if (entry === undefined || holds(entry, JsonValue)) return entry;
  throw new JsonError(errors.wrongType, jsonErrors.wrongType);
}

/** Begins to change the document of a key. Its changes may throw BudgetError if they have a savepoint. */
export function editOf({ budget, db, keyspace }: DataContext, entry: TypedEntry<JsonValue>): Edit {
  const isKept = keyspace.savepoint !== null && entry.value.bytes > packedBytesMax;
  return new Edit(entry.value, budget, isKept ? (bytes) => db.willChange(entry, bytes) : null);
}
