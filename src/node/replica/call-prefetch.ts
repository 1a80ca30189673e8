// Starts to read the cold values that a command will need. That only saves time: a command reads whatever is missing when it runs.

import type { DataCommand } from "../../engine/command.ts";
import { keyAccesses } from "../../engine/key-access.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { FetchWait } from "../../keyspace/tier/tier-store.ts";
import type { Request } from "../requests/request.ts";

export type PrefetchedCall = Pick<Request, "args" | "command" | "dbIndex" | "soleKey">;

/** The keyspace must have a tier. */
export function prefetchCall(
  keyspace: Keyspace,
  commands: CommandTable,
  call: PrefetchedCall,
  wait: FetchWait,
): void {
  const { command, dbIndex, soleKey } = call;
  const tier = keyspace.tier!;
  const db = keyspace.db(dbIndex);
  if (command.ignoresValues === true) return;
  if (soleKey !== null) {
    const cold = db.coldOf(soleKey);
    const spec = command.keySpecs[0]!;
    if (cold !== null && needsValue(spec.flagsOf?.(call.args) ?? spec.flags)) tier.store.prefetch(cold, wait);
    return;
  }
  const { args } = call;
  if (command.isTransaction === true)
    for (const inner of transactionOf(args)?.calls ?? []) {
      const known = dataCommandOf(commands, inner.args);
      if (known !== null) prefetchCall(keyspace, commands, { ...inner, command: known, soleKey: null }, wait);
    }
  else if (command.usedKeys !== undefined)
    for (const used of command.usedKeys(args).keys) tier.prefetch(used.dbIndex, used.key, wait);
  else if (keysOf(command, args).some((at) => db.coldOf(args[at]!) !== null))
    for (const { flags, key } of keyAccesses(command, args))
      if (needsValue(flags)) tier.prefetch(dbIndex, key, wait);
}

/** By the flags of a key specification: not if the key is only overwritten or removed. */
function needsValue(flags: readonly string[]): boolean {
  return flags.includes("access") || !(flags.includes("OW") || flags.includes("RM"));
}

function dataCommandOf(commands: CommandTable, args: readonly string[]): DataCommand | null {
  const found = commands.lookup(args);
  const isData = found.kind === "command" && found.command.scope === "data";
  return isData && found.command.isTransaction !== true ? found.command : null;
}
