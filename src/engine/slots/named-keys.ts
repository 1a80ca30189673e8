// The keys that commands name, each with its database.

import { isPinned, pinName, pinOfKey, type Pins } from "../../shard-state/pins.ts";
import type { Invocation } from "../call-refusal.ts";
import { keysOf } from "../keys-of.ts";
import type { CommandTable } from "../table.ts";
import type { InnerCall } from "../transactions/codec.ts";
import type { NamedKey } from "./text-lists.ts";

/** A data command with its database. */
export interface FoundCall extends Invocation, InnerCall {}

/** Those of `calls` that name a data command. */
export function foundCalls(commands: CommandTable, calls: readonly InnerCall[]): FoundCall[] {
  return calls.flatMap(({ args, dbIndex }) => {
    const found = args.length === 0 ? null : commands.lookup(args);
    return found?.kind === "command" && found.command.scope === "data"
      ? [{ command: found.command, args, dbIndex }]
      : [];
  });
}

/** EVAL, FCALL and their variants. */
export function isScript({ command }: Invocation): boolean {
  return command.script !== undefined;
}

/** The keys that a client's command names, each in the database where it is used. */
export function namedKeysOf({ command, args, dbIndex }: FoundCall): NamedKey[] {
  // A shard channel belongs where a key of its name would be in database 0, which is never pinned.
  if (command.group === "pubsub" && command.keySpecs.length > 0) return [{ dbIndex: 0, key: args[1]! }];
  return (
    command.keysInDatabases?.(args, dbIndex) ??
    keysOf(command, args).map((at) => ({ dbIndex, key: args[at]! }))
  );
}

/** The keys that decide where a command runs. A script belongs to its pinned database even if it declares no key. */
export function routingKeysOf(call: FoundCall, pins: Pins): NamedKey[] {
  const { dbIndex } = call;
  const keys = namedKeysOf(call);
  return keys.length === 0 && isScript(call) && isPinned(pins, dbIndex) ? [{ dbIndex, key: "" }] : keys;
}

/** As `pinOfKey`, for the pin within which a call is expected to stay when it uses keys that it does not name. */
export function pinOfCall(pins: Pins, call: FoundCall): string | null {
  const { command, dbIndex } = call;
  if (command.usesAllKeys === "shard") return null;
  if (isPinned(pins, dbIndex)) return pinName(dbIndex);
  if (pins.prefixes.length === 0 || !isScript(call)) return null;
  const [first = null, ...others] = namedKeysOf(call).map(({ key }) => pinOfKey(pins, dbIndex, key));
  return others.every((other) => other === first) ? first : null;
}
