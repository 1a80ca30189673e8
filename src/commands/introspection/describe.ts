// One command as COMMAND and COMMAND INFO show it.

import type { Reply } from "../../resp/reply.ts";
import { type Command, commandFlags } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { keyRangeOf, type KeySpec } from "../../engine/key-specs.ts";
import { categoriesOf } from "../../engine/permissions/categories.ts";
import { type Pairs, writeMap, writePairs } from "../pairs.ts";

/** Writes the ten elements of a command's entry. */
export function describeCommand(reply: Reply, command: Command): void {
  const range = keyRangeOf(command.keySpecs);
  const flags = commandFlags.filter((flag) => command.flags.includes(flag));
  reply.array(10);
  reply.bulk(fullName(command));
  reply.integer(command.arity);
  reply.set(flags.length);
  for (const flag of flags) reply.simple(flag);
  reply.integer(range.first);
  reply.integer(range.last);
  reply.integer(range.step);
  const categories = categoriesOf(command);
  reply.set(categories.length);
  for (const category of categories) reply.simple(`@${category}`);
  const tips = command.tips ?? [];
  reply.set(tips.length);
  for (const tip of tips) reply.bulk(tip);
  reply.set(command.keySpecs.length);
  for (const spec of command.keySpecs) describeKeySpec(reply, spec);
  const subcommands = command.scope === "container" ? command.subcommands : [];
  reply.set(subcommands.length);
  for (const subcommand of subcommands) describeCommand(reply, subcommand);
}

/** `get`, or `client|list` for a subcommand. */
export function fullName({ container, name }: Command): string {
  return container === undefined ? name : `${container}|${name}`;
}

/** All commands, each container followed by what it holds. */
export function everyCommand({ commands }: LocalContext): Command[] {
  return commands.commands.flatMap((command): Command[] =>
    command.scope === "container" ? [command, ...command.subcommands] : [command],
  );
}

function describeKeySpec(reply: Reply, spec: KeySpec): void {
  reply.map(spec.notes === undefined ? 3 : 4);
  if (spec.notes !== undefined) writePairs(reply, { notes: spec.notes });
  reply.bulk("flags");
  reply.set(spec.flags.length);
  for (const flag of spec.flags) reply.simple(flag);
  reply.bulk("begin_search");
  const begin = spec.beginSearch;
  switch (begin.kind) {
    case "index":
      writeSearch(reply, "index", { index: begin.index });
      break;
    case "keyword":
      writeSearch(reply, "keyword", { keyword: begin.keyword, startfrom: begin.startFrom });
      break;
    case "unknown":
      writeSearch(reply, "unknown", {});
  }
  reply.bulk("find_keys");
  const find = spec.findKeys;
  switch (find.kind) {
    case "range":
      writeSearch(reply, "range", { lastkey: find.lastKey, keystep: find.step, limit: find.limit });
      break;
    case "keynum":
      writeSearch(reply, "keynum", {
        keynumidx: find.keyNumberIndex,
        firstkey: find.firstKey,
        keystep: find.step,
      });
      break;
    case "unknown":
      writeSearch(reply, "unknown", {});
  }
}

function writeSearch(reply: Reply, type: string, fields: Pairs): void {
  reply.map(2);
  reply.bulk("type");
  reply.bulk(type);
  reply.bulk("spec");
  writeMap(reply, fields);
}
