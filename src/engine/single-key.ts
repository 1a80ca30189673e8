// A *single-key command* uses the key in its first argument and nothing else, and needs no treatment of its own on its way to the log or
// to a read. Consecutive ones of a connection travel together (node/requests/run.ts).

import type { DataCommand, RunnableCommand } from "./command.ts";
import { hasOneKeyAtMost } from "./keys-of.ts";

/**
 * The facts that such a command may declare: those that only its execution, scripts, effects and the introspection commands read. A
 * command with any other fact, also a new one, is routed by itself.
 */
const neutralFacts: ReadonlySet<string> = new Set<keyof DataCommand>([
  ...([
    "name",
    "summary",
    "since",
    "history",
    "deprecated",
    "group",
    "complexity",
    "arity",
    "flags",
  ] as const),
  ...(["categories", "keySpecs", "arguments", "tips", "level", "scope", "work", "effects", "event"] as const),
  ...(["addedBytes", "drawsRandom", "ignoresValues", "replayOn", "run", "runOnBytes"] as const),
]);

export function isSingleKey(command: RunnableCommand): boolean {
  return (
    command.scope === "data" &&
    command.keySpecs.length === 1 &&
    hasOneKeyAtMost(command) &&
    !command.flags.includes("no_multi") &&
    Math.abs(command.arity) >= 2 &&
    Object.keys(command).every((fact) => neutralFacts.has(fact))
  );
}
