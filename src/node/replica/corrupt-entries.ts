// Finds the commands that may need a value which this node knows to be corrupt: in a write before it enters the log, and in an entry before
// it is applied. The arguments do not name every key that a command needs, so applying may still fail.

import { corruptValueText, repairPendingReply } from "../../base/corrupt-value.ts";
import { neededKeyAmong, type UnreadableKeys } from "../../engine/needed-values.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { DatabaseKey, Keyspace } from "../../keyspace/keyspace.ts";
import type { LogIndex } from "../../raft/types.ts";
import { errorFor } from "../../resp/errors.ts";
import { bodyStartOf } from "../../state-machine/batch-reader.ts";
import type { CorruptionHalt } from "./apply-guard.ts";
import { CallInEntry } from "../../state-machine/call-in-entry.ts";
import { type NamedCommand, namedCommand, withCorruptKey } from "../../state-machine/command-failure.ts";
import type { EntryPlan } from "../../state-machine/state-machine.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";

/** False if no command can need a value that is known to be corrupt. O(1). */
export function hasCorruptPages({ tier }: Keyspace): boolean {
  return tier !== null && tier.store.corrupt.size > 0;
}

/** The error reply to a write that may need a corrupt value; null for others. */
export function corruptionRefusalOf(
  keyspace: Keyspace,
  commands: CommandTable,
  call: FoundCall,
): string | null {
  const needed = hasCorruptPages(keyspace)
    ? neededKeyAmong({ keyspace, commands }, call, corruptKeysOf(keyspace, []))
    : null;
  if (needed === null) return null;
  if (keyspace.tier!.corruptKeys.isRepairExpected()) return repairPendingReply(needed.key);
  const error = `ERR ${corruptValueText(needed.key)}`;
  return call.command.isTransaction === true ? errorFor.transactionDiscarded(error) : error;
}

/** The halt before the next entry, which has commands; null if it can be applied as `plan` says. */
export function haltBefore(
  keyspace: Keyspace,
  commands: CommandTable,
  { body, index }: { readonly body: Uint8Array; readonly index: LogIndex },
  plan: EntryPlan | null,
): CorruptionHalt | null {
  const lost = plan?.losses.flatMap(({ keys }) => keys) ?? [];
  const corrupt = corruptKeysOf(keyspace, lost);
  const keys: DatabaseKey[] = [];
  const call = new CallInEntry();
  let command: NamedCommand | null = null;
  for (let at = bodyStartOf(body), position = 1; at < body.length; at = call.item.end, position++) {
    call.read(body, at, commands);
    const needed =
      plan?.skipped.includes(position) === true
        ? null
        : neededKeyAmong({ keyspace, commands }, call, corrupt);
    if (needed === null || keys.some(({ dbIndex, key }) => dbIndex === needed.dbIndex && key === needed.key))
      continue;
    keys.push(needed);
    command ??= withCorruptKey(namedCommand({ index, position }, call, commands, keyspace.level), needed.key);
  }
  return command === null ? null : { command, keys, page: 0 };
}

function corruptKeysOf(keyspace: Keyspace, lost: readonly DatabaseKey[]): UnreadableKeys {
  const { corruptKeys } = keyspace.tier!;
  const isLost = (entry: KeyEntry): boolean =>
    lost.some(({ dbIndex, key }) => keyspace.db(dbIndex).peek(key, true)?.is(entry) === true);
  return {
    has: (entry) => corruptKeys.has(entry) && !isLost(entry),
    entriesIn: (dbIndex) =>
      Array.from(corruptKeys.candidates).flatMap((key) => keyspace.db(dbIndex).peek(key, true) ?? []),
  };
}
