// A table of commands in which SET of chosen keys does something more on a node: fails, or takes long.

import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";

/** Stands for a bug in a command, and for a process that is killed in one. Any other exception fails the test. */
export class PlantedFailure extends Error {}

/** `before(key, keyspace)` is called whenever a SET is about to be applied. */
export function commandsWithPlantedSet(before) {
  const planted = new CommandTable(allCommands).commands.map((command) => {
    if (command.name !== "set") return command;
    const run = (context, args) => {
      before(args[1], context.keyspace);
      command.run(context, args);
    };
    return Object.assign({}, command, { run, runOnBytes: undefined });
  });
  return new CommandTable(planted);
}
