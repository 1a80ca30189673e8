// OBJECT: what a key's value is made of. Encodings and reference counts are told as Redis would have them; idle times and access
// frequencies, of which there is one or the other, are those of the node that answers.

import { encodingOf, referenceCount } from "../../values/value.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, containerCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import { plain } from "../../engine/limits/work.ts";
import { commandFamily } from "../family.ts";

const inspections = commandFamily(
  {
    group: "generic",
    flags: ["readonly"],
    work: plain,
    keys: ["RO"],
    syntax: "key",
    tips: ["nondeterministic_output"],
  },
  [
    {
      name: "object|encoding",
      summary: "Returns the encoding that Redis would give the value of a key.",
      since: "2.2.3",
      run(context, args) {
        const entry = lookUp(context, args);
        if (entry !== undefined) context.reply.bulk(encodingOf(entry));
      },
    },
    {
      name: "object|freq",
      summary: "Returns how often a key is accessed on the node that answers, on a logarithmic scale to 255.",
      since: "4.0.0",
      ignoresValues: true,
      // Each node knows only of its own reads.
      differsBetweenNodes: () => true,
      run(context, args) {
        const { frequency } = context.keyspace;
        const entry = lookUp(context, args);
        if (entry === undefined) return;
        if (frequency === null) context.reply.error(errors.objectNoFrequency);
        else context.reply.integer(frequency.at(entry.accessedMs, context.nowMs));
      },
    },
    {
      name: "object|idletime",
      summary: "Returns the seconds since a key was last accessed on the node that answers.",
      since: "2.2.3",
      ignoresValues: true,
      // Each node knows only of its own reads.
      differsBetweenNodes: () => true,
      run(context, args) {
        const entry = lookUp(context, args);
        if (entry === undefined) return;
        if (context.keyspace.frequency !== null) return context.reply.error(errors.objectNoIdleTime);
        context.reply.integer(Math.max(0, Math.floor((context.nowMs - entry.accessedMs) / 1000)));
      },
    },
    {
      name: "object|refcount",
      summary: "Returns the reference count that Redis would give the value of a key.",
      since: "2.2.3",
      run(context, args) {
        const entry = lookUp(context, args);
        if (entry !== undefined) context.reply.integer(referenceCount(entry));
      },
    },
  ],
);

const help = helpSubcommand({
  container: "object",
  group: "generic",
  categories: ["keyspace"],
  since: "6.2.0",
});

const object = containerCommand({
  name: "object",
  summary: "Tells what the value of a key is made of.",
  since: "2.2.3",
  group: "generic",
  subcommands: [...inspections, help],
});

export const objectCommands: readonly Command[] = [object];

/** The entry of the key asked for, whose access is not noted; without it, nil has been answered. */
function lookUp(context: DataContext, args: readonly string[]): KeyEntry | undefined {
  const entry = context.db.inspect(args[2] ?? "", false);
  if (entry === undefined) context.reply.nil();
  return entry;
}
