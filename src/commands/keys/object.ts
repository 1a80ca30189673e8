// OBJECT: what a key's value is made of. Encodings and reference counts are told as Redis would have them; idle times and access
// frequencies, of which there is one or the other, are those of the node that answers.

import { encodingOf, referenceCount } from "../../values/value.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { errors } from "../../resp/errors.ts";
import type { ArgumentSpec, Command, ContainerCommand, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { plain } from "../../engine/limits/work.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };

const encoding = {
  name: "encoding",
  scope: "data",
  summary: "Returns the encoding that Redis would give the value of a key.",
  since: "2.2.3",
  group: "generic",
  complexity: "O(1)",
  arity: 3,
  flags: ["readonly"],
  work: plain,
  keySpecs: [oneKey(2, "RO")],
  arguments: [key],
  tips: ["nondeterministic_output"],
  run(context, args) {
    const entry = lookUp(context, args);
    if (entry !== undefined) context.reply.bulk(encodingOf(entry));
  },
} as const satisfies DataCommand;

const freq = {
  name: "freq",
  scope: "data",
  summary: "Returns how often a key is accessed on the node that answers, on a logarithmic scale to 255.",
  since: "4.0.0",
  group: "generic",
  complexity: "O(1)",
  arity: 3,
  flags: ["readonly"],
  work: plain,
  ignoresValues: true,
  keySpecs: [oneKey(2, "RO")],
  arguments: [key],
  tips: ["nondeterministic_output"],
  // Each node knows only of its own reads.
  differsBetweenNodes: () => true,
  run(context, args) {
    const { frequency } = context.keyspace;
    const entry = lookUp(context, args);
    if (entry === undefined) return;
    if (frequency === null) context.reply.error(errors.objectNoFrequency);
    else context.reply.integer(frequency.at(entry.accessedMs, context.nowMs));
  },
} as const satisfies DataCommand;

const idletime = {
  name: "idletime",
  scope: "data",
  summary: "Returns the seconds since a key was last accessed on the node that answers.",
  since: "2.2.3",
  group: "generic",
  complexity: "O(1)",
  arity: 3,
  flags: ["readonly"],
  work: plain,
  ignoresValues: true,
  keySpecs: [oneKey(2, "RO")],
  arguments: [key],
  tips: ["nondeterministic_output"],
  // Each node knows only of its own reads.
  differsBetweenNodes: () => true,
  run(context, args) {
    const entry = lookUp(context, args);
    if (entry === undefined) return;
    if (context.keyspace.frequency !== null) return context.reply.error(errors.objectNoIdleTime);
    context.reply.integer(Math.max(0, Math.floor((context.nowMs - entry.accessedMs) / 1000)));
  },
} as const satisfies DataCommand;

const refcount = {
  name: "refcount",
  scope: "data",
  summary: "Returns the reference count that Redis would give the value of a key.",
  since: "2.2.3",
  group: "generic",
  complexity: "O(1)",
  arity: 3,
  flags: ["readonly"],
  work: plain,
  keySpecs: [oneKey(2, "RO")],
  arguments: [key],
  tips: ["nondeterministic_output"],
  run(context, args) {
    const entry = lookUp(context, args);
    if (entry !== undefined) context.reply.integer(referenceCount(entry));
  },
} as const satisfies DataCommand;

const help = helpSubcommand({
  container: "object",
  group: "generic",
  categories: ["keyspace"],
  since: "6.2.0",
});

const object = {
  name: "object",
  scope: "container",
  summary: "Tells what the value of a key is made of.",
  since: "2.2.3",
  group: "generic",
  complexity: "See each subcommand.",
  arity: -2,
  flags: [],
  keySpecs: [],
  arguments: [],
  subcommands: [encoding, freq, idletime, refcount, help],
} as const satisfies ContainerCommand;

export const objectCommands: readonly Command[] = [object];

/** The entry of the key asked for, whose access is not noted; without it, nil has been answered. */
function lookUp(context: DataContext, args: readonly string[]): KeyEntry | undefined {
  const entry = context.db.inspect(args[2] ?? "", false);
  if (entry === undefined) context.reply.nil();
  return entry;
}
