// The call that repeats, on a copy of one collection alone, what a command has done to that collection.

import type { Value } from "../../values/value.ts";
import type { DataCommand } from "../command.ts";
import { keysOf } from "../keys-of.ts";
import { collectionTypeOfGroup } from "../../values/table.ts";

/** Whether the command's effect follows from its keys, its arguments, the time and the random numbers. */
export function isReplayable({ group, flags }: DataCommand): boolean {
  return collectionTypeOfGroup(group) !== undefined && flags.includes("write");
}

/** `value` is what `key` holds after the command. Null when the change depends on other keys. */
export function replayedCall(
  command: DataCommand,
  args: readonly string[],
  key: string,
  value: Value,
): readonly string[] | null {
  const places = keysOf(command, args);
  if (places.length > 0 && places.every((at) => args[at] === key)) return args;
  return command.replayOn?.({ command, args }, key, value) ?? null;
}
