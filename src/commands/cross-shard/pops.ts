// The arguments of commands that pop from the first of several keys that exists.

import type { Invocation } from "../call-refusal.ts";
import { keysOf } from "../keys-of.ts";
import { readPopArguments } from "../pop-arguments.ts";

export interface PopForm {
  readonly type: "list" | "zset";
  /** The position of `numkeys`; 0 where there is none. */
  readonly countAt: number;
}

/** By the command's name. */
export const popForms: ReadonlyMap<string, PopForm> = new Map<string, PopForm>([
  ["blpop", { type: "list", countAt: 0 }],
  ["brpop", { type: "list", countAt: 0 }],
  ["lmpop", { type: "list", countAt: 1 }],
  ["blmpop", { type: "list", countAt: 2 }],
  ["bzpopmin", { type: "zset", countAt: 0 }],
  ["bzpopmax", { type: "zset", countAt: 0 }],
  ["zmpop", { type: "zset", countAt: 1 }],
  ["bzmpop", { type: "zset", countAt: 2 }],
]);

/** The arguments of a pop with other keys; those of any other command as they are. */
export function popArgsWith({ command, args }: Invocation, keys: readonly string[]): readonly string[] {
  const form = popForms.get(command.name);
  const positions = keysOf(command, args);
  if (form === undefined || positions.length === 0) return args;
  const changed = [...args.slice(0, positions[0]), ...keys, ...args.slice(positions.at(-1)! + 1)];
  if (form.countAt > 0) changed[form.countAt] = String(keys.length);
  return changed;
}

/** But for its timeout. */
export function isWellFormedPop({ type, countAt }: PopForm, args: readonly string[]): boolean {
  const ends = type === "list" ? /^(left|right)$/i : /^(min|max)$/i;
  return (
    countAt === 0 || typeof readPopArguments(args, countAt, (word) => ends.test(word) || null) !== "string"
  );
}
