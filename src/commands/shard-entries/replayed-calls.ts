// The call that repeats, on a copy of one collection alone, what a command has done to that collection.

import { ListValue } from "../../values/list/list-value.ts";
import type { Value } from "../../values/value.ts";
import type { DataCommand } from "../command.ts";
import { keysOf } from "../keys-of.ts";

const groups: ReadonlySet<string> = new Set(["hash", "set", "sorted-set", "geo", "list", "stream", "json"]);

/** Whether the command's effect follows from its keys, its arguments, the time and the random numbers. */
export function isReplayable({ group, flags }: DataCommand): boolean {
  return groups.has(group) && flags.includes("write");
}

/** `value` is what `key` holds after the command. Null when the change depends on other keys. */
export function replayedCall(
  command: DataCommand,
  args: readonly string[],
  key: string,
  value: Value,
): readonly string[] | null {
  const places = keysOf(command, args);
  const { name } = command;
  if (places.length > 0 && places.every((at) => args[at] === key)) return args;
  const isSource = args[1] === key;
  switch (name) {
    case "smove":
      return [isSource ? "srem" : "sadd", key, args[3] ?? ""];
    case "lmove":
    case "blmove":
      return listMove(key, value, isSource, args[isSource ? 3 : 4]?.toLowerCase() === "left");
    case "rpoplpush":
    case "brpoplpush":
      return listMove(key, value, isSource, !isSource);
    case "blpop":
    case "brpop":
    case "bzpopmin":
    case "bzpopmax":
      return [name, key, "0"];
    case "lmpop":
    case "zmpop":
    case "blmpop":
    case "bzmpop":
      return [name.replace(/^b/, ""), "1", key, ...args.slice((places.at(-1) ?? 0) + 1)];
    case "xreadgroup":
      return readOfOneStream(args, places, key);
    default:
      return null;
  }
}

function listMove(key: string, list: Value, isSource: boolean, isLeft: boolean): readonly string[] | null {
  if (isSource) return [isLeft ? "lpop" : "rpop", key];
  if (!(list instanceof ListValue)) return null;
  return [isLeft ? "lpush" : "rpush", key, list.placeAt(isLeft ? 0 : list.size - 1).text];
}

function readOfOneStream(args: readonly string[], places: readonly number[], key: string): string[] | null {
  const options = args.slice(0, places[0]);
  const idOf = (at: number): string => args[at + places.length] ?? "";
  // What CLAIM does to a stream depends on the IDs that are given for the streams before it.
  if (options.some((word) => word.toLowerCase() === "claim") && places.some((at) => idOf(at) !== ">"))
    return null;
  const own = places.filter((at) => args[at] === key);
  return [...options, ...own.map(() => key), ...own.map(idOf)];
}
