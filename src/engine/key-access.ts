// The keys of a full command with what happens to each: COMMAND GETKEYSANDFLAGS. The access follows from the key
// specifications.

import type { CommandFacts } from "./command.ts";
import { keysOfSpec } from "./keys-of.ts";

/** A key and the flags of its access (`RO`, `access`, …). */
export interface KeyAccess {
  readonly key: string;
  /** Of the key in the arguments. */
  readonly position: number;
  readonly flags: readonly string[];
}

/** Flags that say something about the specification rather than about the access. */
const notAccess: ReadonlySet<string> = new Set(["not_key", "incomplete", "variable_flags"]);

/** The keys of `args`, in the order of the specifications. */
export function keyAccesses(command: CommandFacts, args: readonly string[]): KeyAccess[] {
  return command.keySpecs.flatMap((spec) => {
    const flags = spec.flagsOf?.(args) ?? spec.flags.filter((flag) => !notAccess.has(flag));
    return (keysOfSpec(spec, args) ?? []).map((position) => ({
      key: args[position] as string,
      position,
      flags,
    }));
  });
}
