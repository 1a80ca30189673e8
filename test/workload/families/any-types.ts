// Random commands on all types of data. No model judges their answers, which test/differential compares with redis-server;
// here they fill the replicas with everything that these must agree on, whatever happens to them.

import type { CommandGroup } from "../../../src/engine/command.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { unjudged } from "../conversation.ts";
import type { LoadFamily } from "../family.ts";

/** Those that keep to keys of their own; generic ones could remove what the other families work on. */
const groups: ReadonlySet<CommandGroup> = new Set([
  ...(["list", "set", "hash", "sorted-set", "stream"] as const),
  ...(["geo", "bitmap", "hyperloglog", "bf", "suggestion"] as const),
]);
/** Whoever waits for a key may do so for ever. */
const commands = allCommands.filter(
  (command) => groups.has(command.group) && !(command.scope === "data" && command.waits !== undefined),
);

/** `seed` decides on all commands. */
export function anyTypes(seed: number): LoadFamily {
  const generator = new CommandGenerator(commands, seed);
  return {
    name: "any types",
    objects: 1,
    plan: () => unjudged(...generator.next().args),
    read: () => unjudged("DBSIZE"),
    check: () => ({ kind: "linearizable" }),
    history: () => [],
    converse: () => null,
    relieve: () => null,
  };
}
