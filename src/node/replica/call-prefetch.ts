// Starts to read the cold values that a command will need. That only saves time: a command reads whatever is missing when it runs.

import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import type { ByteString } from "../../base/byte-range.ts";
import type { DataCommand } from "../../engine/command.ts";
import { keysOfSpec } from "../../engine/keys-of.ts";
import { namedArguments } from "../../engine/named-arguments.ts";
import type { SlottedCall } from "../../engine/slots/ownership.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { FetchWait } from "../../keyspace/tier/tier-store.ts";
import { type NamedArguments, prefetchValue } from "../../keyspace/tier/value-prefetch.ts";
import { anyCommand, anyWrite } from "../../values/pages/forkable.ts";
import { needsValue, valueFlagsOf } from "../../engine/needed-values.ts";

/** Each key of a call is offered all its arguments, until so many have been offered. Further keys get what any command needs. */
const offeredArgumentsMax = 1024;

/** The keyspace must have a tier. */
export function prefetchCall(
  keyspace: Keyspace,
  commands: CommandTable,
  call: SlottedCall,
  wait: FetchWait,
): void {
  const { command, dbIndex } = call;
  if (command.ignoresValues === true) return;
  const offered = { count: 0 };
  const named = (): NamedArguments => argumentsFor(call, offered);
  const prefetchKey = (index: number, key: ByteString): void => {
    prefetchValue(keyspace.tier!, { database: keyspace.db(index), key, namedArguments: named }, wait);
  };
  if (command.isTransaction === true)
    for (const inner of transactionOf(call.args)?.calls ?? []) {
      const known = dataCommandOf(commands, inner.args);
      if (known !== null) prefetchCall(keyspace, commands, { ...inner, command: known }, wait);
    }
  else if (command.usedKeys !== undefined)
    for (const used of command.usedKeys(call.args).keys) prefetchKey(used.dbIndex, used.key);
  else
    for (const spec of command.keySpecs)
      for (const at of keysOfSpec(spec, givenIn(call)) ?? []) {
        const key = argumentsOf(givenIn(call))[at]!;
        if (keyspace.db(dbIndex).tieredValueOf(key) === null) continue;
        if (needsValue(valueFlagsOf(spec, call.args))) prefetchKey(dbIndex, key);
      }
}

function argumentsFor({ args, command }: SlottedCall, offered: { count: number }): NamedArguments {
  const all = offered.count < offeredArgumentsMax ? namedArguments(command, args) : [];
  offered.count += all.length;
  all.push([anyCommand, ""]);
  if (command.flags.includes("write")) all.push([anyWrite, ""]);
  return all;
}

function dataCommandOf(commands: CommandTable, args: readonly string[]): DataCommand | null {
  const found = commands.lookup(args);
  const isData = found.kind === "command" && found.command.scope === "data";
  return isData && found.command.isTransaction !== true ? found.command : null;
}
