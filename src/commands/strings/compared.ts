// Deleting a key depending on the string that it holds (DELEX, and Valkey's DELIFEQ), and the digest to compare with (DIGEST).

import { redis8Level } from "../../base/version.ts";
import { errorFor } from "../../resp/errors.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { deletesIfEqual, digestsString } from "../costs/strings.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { comparisonArguments, digestOf, isComparisonKind, meets } from "./comparison.ts";
import { findString, isStringEntry, readString } from "./string-value.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };

const delex = {
  name: "delex",
  scope: "data",
  summary:
    "Deletes a key, optionally only if its string or the digest of it equals, or differs from, a given one.",
  since: "8.4.0",
  group: "string",
  complexity: "O(N) with N bytes of the string for a comparison, otherwise O(1)",
  arity: -2,
  flags: ["write", "fast"],
  effects: "result",
  work: deletesIfEqual,
  level: redis8Level,
  keySpecs: [
    {
      ...oneKey(1, "RW", "delete", "variable_flags"),
      notes: "Without a condition the value is not used.",
      flagsOf: (args) =>
        args.slice(2).some((arg) => isComparisonKind(arg.toLowerCase())) ? null : ["RM", "delete"],
    },
  ],
  arguments: [key, { name: "condition", type: "oneof", optional: true, arguments: comparisonArguments }],
  run: deleteIf,
} as const satisfies DataCommand;

const delifeq = {
  name: "delifeq",
  scope: "data",
  summary: "Deletes a key if it holds the given string.",
  since: "9.0.0",
  group: "string",
  complexity: "O(N) with N bytes of the given string",
  arity: 3,
  flags: ["write", "fast"],
  effects: "result",
  work: deletesIfEqual,
  level: redis8Level,
  keySpecs: [oneKey(1, "RM", "delete")],
  arguments: [key, { name: "value", type: "string" }],
  run(context, args) {
    const entry = findString(context, args[1] ?? "");
    if (entry === null) return;
    const isEqual = meets(entry?.value, { kind: "ifeq", other: args[2] ?? "" }) === true;
    if (isEqual) context.db.remove(args[1] ?? "");
    context.reply.integer(isEqual ? 1 : 0);
  },
} as const satisfies DataCommand;

const digest = {
  name: "digest",
  scope: "data",
  summary: "Returns the XXH3 hash of the string that a key holds, in hexadecimal.",
  since: "8.4.0",
  group: "string",
  complexity: "O(N) with N bytes of the string",
  arity: 2,
  flags: ["readonly", "fast"],
  work: digestsString,
  level: redis8Level,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key],
  run(context, args) {
    const entry = readString(context, args[1] ?? "");
    if (entry === undefined) context.reply.nil();
    else if (entry !== null) context.reply.bulk(digestOf(entry.value));
  },
} as const satisfies DataCommand;

export const comparedStringCommands: readonly Command[] = [delex, delifeq, digest];

function deleteIf({ db, reply }: DataContext, args: readonly string[]): void {
  const name = args[1] ?? "";
  if (args.length === 2) return reply.integer(db.remove(name) ? 1 : 0);
  if (args.length !== 4) return reply.error(errorFor.wrongArity("delex"));
  const entry = db.read(name);
  if (entry === undefined) return reply.integer(0);
  if (!isStringEntry(entry)) return reply.error(valueErrors.comparisonNeedsString);
  const kind = (args[2] ?? "").toLowerCase();
  if (!isComparisonKind(kind)) return reply.error(valueErrors.comparisonUnknown);
  const isMet = meets(entry.value, { kind, other: args[3] ?? "" });
  if (isMet === null) return reply.error(valueErrors.digestLength);
  if (isMet) db.remove(name);
  reply.integer(isMet ? 1 : 0);
}
