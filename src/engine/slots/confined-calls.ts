// Whether a write is confined to the keys that it names.

import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import { hasHiddenKeys, keysOf } from "../keys-of.ts";
import type { CommandTable } from "../table.ts";
import { transactionOf } from "../transactions/codec.ts";
import { foundCalls } from "./named-keys.ts";
import { usesNamedKeysOnly } from "./ownership.ts";

/** The names of the keys that a call or a transaction uses. Null if it may use others, or change users, slots, settings or databases. */
export function allKeysOf(commands: CommandTable, call: Invocation): readonly string[] | null {
  if (call.command.isTransaction !== true) return isConfined(call.command) ? namesIn(call) : null;
  const calls = foundCalls(commands, transactionOf(call.args)?.calls ?? []);
  return calls.every(({ command }) => isConfined(command)) ? calls.flatMap(namesIn) : null;
}

function isConfined(command: DataCommand): boolean {
  const { changesUnnamedKeys, group, keySpecs, runsOthers } = command;
  if (!usesNamedKeysOnly(command) || changesUnnamedKeys !== undefined || runsOthers === true) return false;
  return group === "pubsub" || (keySpecs.length > 0 && !hasHiddenKeys(command));
}

function namesIn(call: Invocation): string[] {
  const args = givenIn(call);
  return keysOf(call.command, args).map((at) => asString(argumentsOf(args)[at]!));
}
