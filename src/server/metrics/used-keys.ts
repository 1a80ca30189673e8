// The keys of a command that has been answered, for HOTKEYS and RAFT.ACTIVITY.

import { argumentsOf, givenIn, type WithArguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import { shortened } from "../../base/byte-strings.ts";
import type { RunnableCommand } from "../../engine/command.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { callsIn } from "../../engine/needed-values.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { CommandTable } from "../../engine/table.ts";

/** A command that has been answered, and what it has cost. */
export interface MeasuredCall {
  readonly call: WithArguments & { readonly command: RunnableCommand };
  readonly dbIndex: number;
  readonly micros: number;
  /** Of the request and the reply. */
  readonly bytes: number;
}

/** Longer names are cut, so that a table of keys has a bounded size. */
const keyBytesMax = 1024;

/** The keys that the call names; for a transaction, those of its commands. A key occurs as often as it is named. */
export function usedKeysOf(commands: CommandTable, { call, dbIndex }: MeasuredCall): readonly NamedKey[] {
  const { command } = call;
  if (command.scope === "data" && (command.isTransaction === true || command.carriedCalls !== undefined))
    return callsIn(commands, { command, args: call.args, dbIndex }).flatMap((inner) =>
      keysOf(inner.command, inner.args).map((at) => ({ dbIndex: inner.dbIndex, key: inner.args[at]! })),
    );
  const given = givenIn(call);
  const args = argumentsOf(given);
  return keysOf(command, given).map((at) => ({ dbIndex, key: asString(args[at]!) }));
}

/** The name under which a key is counted and shown. */
export function shownKey(key: string): string {
  return shortened(key, keyBytesMax);
}
