// The log entries of one shard that can be restored only together with an entry of another shard.
//
//   COMMIT of a transaction     needs the PREPARE of each participant, whose part is then run from the decision
//   FINISH of a committed part  needs the COMMIT of the home
//   ACCEPT of slots             needs the FENCE of the source: the keys carry the results of all that the source had logged
//
// Whether a shard has the needed entry follows from its state, so the entry may also be in a snapshot.

import type { ArchivedEntry } from "../../archive/log-objects.ts";
import { readCommit } from "../../shard-entries/cross-shard/messages.ts";
import { TextReader } from "../../engine/slots/text-lists.ts";
import { forEachCommand } from "../../state-machine/batch-reader.ts";
import { finalSuccessorOf } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { startMsOf, transactionAgeMsMax } from "../../shard-state/transactions.ts";
import { bodyOf } from "../../storage/log/record.ts";

interface NeededEntry {
  /** Of the transaction or the migration. */
  readonly id: string;
  /** Whose log has the entry. */
  readonly shardId: ShardId;
  /** The entry's time is not later than this. */
  readonly latestMs: number;
}

/** A `finish` precedes a FORGET, and is not required: without it, the restore runs the part from the forgotten decision. */
export type Dependency =
  | (NeededEntry & { readonly kind: "prepare" | "commit" | "finish" })
  | (NeededEntry & { readonly kind: "fence"; readonly slot: number; readonly epoch: number });

/** A shard after some entry, and its replicated clock there. */
export interface ShardState {
  readonly shard: Shard;
  readonly clockMs: number;
}

/** Those of `entry`, which is about to be applied to `shard`. */
export function dependenciesOf(entry: ArchivedEntry, shard: Shard): readonly Dependency[] {
  if (entry.kind !== "command" || (!shard.transactions.isOpen && shard.incomingMigrations.size === 0))
    return [];
  const found: Dependency[] = [];
  forEachCommand(bodyOf(entry.record), (_, args) => {
    const name = args[0]!.toLowerCase();
    if (name === "raft.move") found.push(...migrationDependencies(args, shard));
    else if (name.startsWith("raft.")) found.push(...transactionDependencies(name, args, shard));
  });
  return found.filter(({ shardId }) => shardId !== shard.id);
}

function migrationDependencies(
  [, word, id = "", , , clock]: readonly string[],
  { incomingMigrations }: Shard,
): Dependency[] {
  const incoming = incomingMigrations.get(id);
  if (word !== "accept" || incoming?.stage !== "staging") return [];
  const { source, slots, epoch } = incoming;
  return [{ kind: "fence", id, shardId: source, latestMs: Number(clock), slot: slots[0]!.first, epoch }];
}

function transactionDependencies(name: string, args: readonly string[], shard: Shard): Dependency[] {
  const { prepared, decisions } = shard.transactions;
  const reader = new TextReader(args, 1);
  const latestMs = reader.number();
  switch (name) {
    case "raft.commit": {
      const { id, endings } = readCommit(reader);
      const participants = prepared.has(id) ? [...endings.keys()] : [];
      return participants.map((shardId) => ({ kind: "prepare", id, shardId, latestMs }));
    }
    case "raft.finish": {
      const id = reader.text();
      const home = reader.flag() ? prepared.get(id)?.home : undefined;
      return home === undefined ? [] : [{ kind: "commit", id, shardId: home, latestMs }];
    }
    case "raft.forget":
      return reader.textList().flatMap((id) =>
        Array.from(decisions.get(id)?.keys() ?? [], (participant) => ({
          kind: "finish",
          id,
          shardId: finalSuccessorOf(shard.lost, participant),
          latestMs,
        })),
      );
    default:
      return [];
  }
}

/** Whether the state of the needed shard includes the needed entry. */
export function isMet(dependency: Dependency, { shard, clockMs }: ShardState): boolean {
  const { id } = dependency;
  if (dependency.kind === "fence") {
    const epoch = shard.table.epochOf(dependency.slot);
    return (
      epoch > dependency.epoch ||
      (epoch === dependency.epoch && shard.outgoingMigrations.get(id)?.stage !== "copying")
    );
  }
  const { prepared, ended } = shard.transactions;
  if (prepared.has(id)) return dependency.kind === "prepare";
  // The shard has prepared its part at some time, and a PREPARE cannot come this late.
  return ended.has(id) || clockMs > startMsOf(id) + transactionAgeMsMax;
}
