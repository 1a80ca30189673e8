// Whether keys are there, what they hold, and away with them: DEL, UNLINK, EXISTS, TOUCH, TYPE.

import type { Arguments } from "../../base/argument-views.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { countingKeys } from "../../engine/slots/splits.ts";
import { changesKeys } from "../costs/values.ts";
import { valueTypes } from "../../values/table.ts";
import type { ValueType } from "../../values/value.ts";
import { plain } from "../../engine/limits/work.ts";
import { commandFamily } from "../family.ts";

const removals = commandFamily(
  {
    group: "generic",
    complexity: "O(N) with N keys to delete",
    effects: "as-called",
    work: changesKeys,
    keys: ["RM delete"],
    syntax: "key...",
    tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
    split: countingKeys,
    effectOnKey: (args, at) => ["DEL", args[at]!],
    ...onBytes(removeKeys),
  },
  [
    {
      name: "del",
      summary: "Deletes keys and returns how many there were.",
      since: "1.0.0",
      flags: ["write"],
    },
    {
      name: "unlink",
      summary: "Deletes keys as DEL does; here both leave the memory to the garbage collector.",
      since: "4.0.0",
      flags: ["write", "fast"],
    },
  ],
);

const keyCounts = commandFamily(
  {
    group: "generic",
    complexity: "O(N) with N keys to look up",
    flags: ["readonly", "fast"],
    work: plain,
    ignoresValues: true,
    keys: ["RO"],
    syntax: "key...",
    tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
    split: countingKeys,
  },
  [
    {
      name: "exists",
      summary: "Returns how many of the keys exist; a key named twice counts twice.",
      since: "1.0.0",
      history: [["3.0.3", "Takes several keys."]],
      ...onBytes((context, args) => {
        let count = 0;
        for (let at = 1; at < args.length; at++)
          if (context.db.inspect(args[at] ?? "") !== undefined) count += 1;
        context.reply.integer(count);
      }),
    },
    {
      name: "touch",
      summary: "Notes an access to keys, for OBJECT IDLETIME, and returns how many exist.",
      since: "3.2.1",
      run(context, args) {
        let count = 0;
        for (let at = 1; at < args.length; at++) {
          if (context.db.touch(args[at] ?? "", context.nowMs) !== undefined) count += 1;
        }
        context.reply.integer(count);
      },
    },
  ],
);

const type = dataCommand({
  name: "type",
  summary: "Returns the type of the value that a key holds, or none.",
  since: "1.0.0",
  group: "generic",
  flags: ["readonly", "fast"],
  work: plain,
  ignoresValues: true,
  keys: ["RO"],
  syntax: "key",
  run(context, args) {
    const found = typeOfKey(context, args[1] ?? "");
    context.reply.simple(found === undefined ? "none" : (valueTypes[found].shownName ?? found));
  },
});

export const presenceCommands: readonly Command[] = [...removals, ...keyCounts, type];

/** Undefined if the key does not exist. Counts as a hit or a miss. */
export function typeOfKey({ db, dbIndex, part }: DataContext, key: string): ValueType | undefined {
  const entry = db.inspect(key);
  return entry && (part?.stubTypeOf?.({ dbIndex, key }) ?? entry.type);
}

function removeKeys(context: DataContext, args: Arguments): void {
  let count = 0;
  for (let at = 1; at < args.length; at++) if (context.db.remove(args[at] ?? "")) count += 1;
  context.reply.integer(count);
}
