// The entries of a slot migration, in the logs of its two shards (shard-state/migration.ts has the states that they lead to).
//
//   source   RAFT.MOVE begin { id target slots } … , all or none · fence id · release id · lift id · cancel id · end id     answer 1, or 0 when void
//            RAFT.MOVE free id database key …        deletes keys that now belong to the target
//            RAFT.MOVE copied id revision            the target has all changes up to that revision
//   target   RAFT.MOVE prepare id source slots epoch cluster [stepwise] · piece id count progress text … · accept id … (accept-codec.ts)
//            RAFT.MOVE refuse id source slots epoch · forget id     answer the status: stage, count of pieces, progress
//
// An entry may arrive twice, late, or from a deposed leader. An entry that no longer fits the state is void.

import { assert } from "../base/assert.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { SnapshotFormatError } from "../keyspace/snapshots/snapshot-chunk.ts";
import { KeyDigest } from "../keyspace/key-digest.ts";
import { lookAheadMax } from "../keyspace/table/key-table.ts";
import { Staging } from "../keyspace/staging.ts";
import { errors } from "../resp/errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import type { IncomingMigration, IncomingStatus } from "../shard-state/migration.ts";
import { slotOfKey } from "../shard-state/pins.ts";
import { isRestarted, stepwise } from "../shard-state/progress.ts";
import type { Shard } from "../shard-state/shard.ts";
import { hasSlot, overlap, parseSlots, rangesOf, type SlotRange } from "../shard-state/slots.ts";
import { type Command, dataCommand } from "../engine/command.ts";
import type { DataContext } from "../engine/context.ts";
import { acceptFeeds } from "./migrating-feeds.ts";
import { decodeAccept } from "./accept-codec.ts";
import { adoptPins } from "./definition-entries.ts";
import { shardEntryFacts } from "./facts.ts";
import { ArrivedKeys } from "./key-copies.ts";
import { isPart } from "./piece-parts.ts";
import { namesInSlots } from "../engine/slots/slot-keys.ts";
import { applyPiece } from "./staged-pieces.ts";
import { followClock } from "../keyspace/reset-record.ts";

/** The subcommands in the source's log. */
export type SourceWord = "begin" | "fence" | "release" | "lift" | "cancel" | "end" | "free" | "copied";
/** The subcommands in the target's log. */
export type TargetWord = "prepare" | "piece" | "accept" | "refuse" | "forget";

export const migrationEntryCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.move",
  effects: "from-handler",
  summary: "Internal: advances a slot migration by one step.",
  complexity: "O(N) with N keys that arrive, leave or are copied",
  storesData: ([, word]) => word === "piece",
  // Keys must not arrive in a shard that is locked as a whole. Nor may they be staged: the lock may be for a change of the pins, which
  // gives keys other slots. The empty name conflicts with that lock, and with almost no other.
  footprint([, word], { pinsPrefixes }) {
    const waits = word === "accept" || (pinsPrefixes && word === "prepare");
    return { keys: waits ? [""] : [], isWhole: false };
  },
  run(context, args) {
    const { keyspace, reply } = context;
    const { shard } = keyspace;
    const word = args[1] ?? "";
    const id = args[2] ?? "";
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (word === "begin" && keyspace.following !== null)
      return reply.error(shardErrors.migrationDuringImport);
    shard.nowMs = keyspace.clockMs;
    // A takeover can end a migration without one of these entries.
    if (word === "prepare") keyspace.heldNotifications.settle();
    if (Object.hasOwn(sourceEntries, word)) {
      const entry = sourceEntries[word as SourceWord];
      reply.integer(entry(context, shard, id, args.slice(3)) ? 1 : 0);
      return settleNotifications(context, word);
    }
    if (!isTargetWord(word) || !targetEntries[word](context, shard, id, args.slice(3)))
      return reply.error(errors.syntax);
    settleNotifications(context, word);
    const status = shard.statusOf(id);
    // An unknown migration is permanently gone only after `refuse` or `forget`. After `prepare`, a retry may succeed.
    const isUnready = word === "prepare" && status.stage === "gone";
    reply.bulk(formatStatus(isUnready ? { ...status, stage: "unready" } : status));
  },
});

/** Applies an entry of the source; `rest` follows the migration's id. False if the entry is void. */
type SourceEntry = (context: DataContext, shard: Shard, id: string, rest: readonly string[]) => boolean;
/** Applies an entry of the target. False if the entry is malformed. */
type TargetEntry = (context: DataContext, shard: Shard, id: string, rest: readonly string[]) => boolean;

const sourceEntries: Readonly<Record<SourceWord, SourceEntry>> = {
  begin(_context, shard, first, rest) {
    const words = [first, ...rest];
    for (let at = 0; at < words.length; at += 3) {
      const [id = "", target = "", text = ""] = words.slice(at, at + 3);
      const slots = parseSlots(text);
      if (slots !== null && shard.begin(id, target, slots)) continue;
      for (let before = 0; before < at; before += 3) shard.withdraw(words[before] ?? "");
      return false;
    }
    return true;
  },
  fence(context, shard, id) {
    const { slots = [], stage } = shard.outgoingMigrations.get(id) ?? {};
    if (stage === "copying" && !shard.hasLocksIn(slots)) context.feedWriter.markFenced(slots);
    if (!shard.fence(id)) return false;
    assert(!servesAnyRange(shard, slots), "the source not to serve a slot after FENCE");
    // Clients blocked on keys of these slots retry their commands, and are then redirected to the new owner.
    for (const waiter of context.keyspace.waiters.all())
      if (
        waiter.wait.keys.some((key) => hasSlot(slots, slotOfKey(context.keyspace.pins, waiter.dbIndex, key)))
      )
        context.end(waiter.id, null);
    return true;
  },
  release: (_context, shard, id) => shard.release(id),
  lift: (_context, shard, id) => shard.lift(id),
  cancel: (_context, shard, id) => shard.cancel(id),
  end: (_context, shard, id) => shard.end(id),
  free({ keyspace, effects }, shard, id, [dbText = "", ...keys]) {
    const database = keyspace.databases[parseSafeInteger(dbText) ?? -1];
    if (shard.outgoingMigrations.get(id)?.stage !== "released" || database === undefined) return false;
    for (let from = 0; from < keys.length; from += lookAheadMax) {
      const some = keys.slice(from, from + lookAheadMax);
      database.lookAhead(some, some.length);
      const freed = some.filter(
        (key) =>
          shard.standingOf(slotOfKey(keyspace.pins, database.index, key)) === "elsewhere" &&
          database.remove(key, ""),
      );
      if (effects.isOn && freed.length > 0) effects.addToStep(database.index, ["DEL", ...freed]);
    }
    return true;
  },
  copied(_context, shard, id, [revision = ""]) {
    shard.outgoingMigrations.get(id)?.changes.forget(parseSafeInteger(revision) ?? 0);
    return true;
  },
};

const targetEntries: Readonly<Record<TargetWord, TargetEntry>> = {
  prepare(context, shard, id, [source = "", text = "", epochText = "", shardedClusterId = "", way]) {
    const { keyspace } = context;
    const slots = parseSlots(text);
    const epoch = parseSafeInteger(epochText);
    if (slots === null || epoch === null || shardedClusterId !== shard.shardedClusterId) return false;
    if (keyspace.following !== null || shard.incomingMigrations.has(id)) return true;
    if (keyspace.rules.pinsPrefixes && mayHaveMissedPins(shard)) return true;
    const isStepwise = way === stepwise && keyspace.rules.migratesStepwise;
    if (!shard.prepare({ id, source, slots, epoch })) return true;
    // An earlier migration of these slots has left keys, which are being removed.
    if ([...keyspace.stagings.values()].some((other) => overlap(other.slots, slots))) {
      shard.incomingMigrations.delete(id);
      return true;
    }
    if (keyspace.rules.removesLeftKeys) removeLeftKeys(context, slots);
    if (isStepwise) {
      keyspace.stagings.set(id, new Staging(slots));
      (shard.incomingMigrations.get(id) as IncomingMigration).progress = stepwise;
    }
    return true;
  },
  piece(context, shard, id, [countText = "", progress = "", ...texts]) {
    const count = parseSafeInteger(countText);
    if (count === null || progress === "" || texts.length === 0) return false;
    const incoming = shard.incomingMigrations.get(id);
    const staging = context.keyspace.stagings.get(id);
    if (staging !== undefined) {
      if (incoming?.stage !== "staging" || incoming.pieces.length !== count) return true;
      context.keyspace.changes.withOrigin("migration", () => {
        // The piece is only counted.
        if (applyPiece(context, staging, texts)) shard.stage(id, count, { progress, texts: [""] });
      });
      return true;
    }
    shard.stage(id, count, { progress, texts });
    // Decode now, because decoding all pieces in `accept` would stall the node.
    if (incoming?.stage === "staging") arrivedKeys(incoming);
    return true;
  },
  accept({ keyspace }, shard, id, words) {
    const accept = decodeAccept(words, keyspace.level);
    if (accept === null) return false;
    const { clockMs, digest, feeds, notifications, pieceCount, pins } = accept;
    const incoming = shard.incomingMigrations.get(id);
    if (incoming?.stage !== "staging" || incoming.pieces.length !== pieceCount) return true;
    const isReadable = keyspace.rules.takesPieceParts || !incoming.pieces.some(isPart);
    const keys = keyspace.stagings.get(id) ?? (isReadable ? arrivedKeys(incoming) : null);
    // A flush has taken the place of the piece that came with this entry.
    if (keys?.digest !== digest && keyspace.rules.acceptsWithSteps && isRestarted(incoming.progress))
      return true;
    // Keys that differ from the source's must never be served.
    if (keys?.digest !== digest || (keys instanceof ArrivedKeys && keys.neededLevel > keyspace.level))
      shard.refuse(incoming);
    else {
      if (feeds !== null) acceptFeeds(keyspace, keyspace.stagings.get(id), clockMs, feeds);
      if (keys instanceof Staging) keyspace.heldNotifications.dropOutdated(keys);
      // Advance the clock, so that a key that was seen expired at the source is expired here too.
      followClock(keyspace, clockMs);
      adoptPins(keyspace, pins);
      shard.accept(id);
      assert(
        incoming.slots.every(({ first }) => shard.table.settledEpochOf(first) >= incoming.epoch),
        "an accepted migration to be decided for good, so that old messages are void",
      );
      keyspace.endStaging(id);
      // Redis replicas get the keys by a full sync.
      if (digest !== new KeyDigest().text) keyspace.replicationStream = null;
      keyspace.changes.withOrigin("accept", () => keys.moveTo(keyspace));
      keyspace.heldNotifications.accepted(incoming.slots, notifications);
    }
    return true;
  },
  refuse(_context, shard, id, [source = "", text = "", epochText = ""]) {
    const slots = parseSlots(text);
    const epoch = parseSafeInteger(epochText);
    if (slots === null || epoch === null) return false;
    shard.refuse({ id, source, slots, epoch });
    return true;
  },
  forget(_context, shard, id) {
    shard.forget(id);
    return true;
  },
};

/** The entries that are left out are frequent, and give no slot an owner. */
function settleNotifications({ keyspace }: DataContext, word: string): void {
  if (!["prepare", "piece", "copied", "free"].includes(word)) keyspace.heldNotifications.settle();
}

/** Checks the ends of each range. */
function servesAnyRange(shard: Shard, slots: readonly SlotRange[]): boolean {
  return slots.some(({ first, last }) => [first, last].some((slot) => shard.standingOf(slot) === "served"));
}

/** A shard that serves no slot takes no part in changes of the pins. It must free its old keys, by the old pins, before ACCEPT brings new ones. */
function mayHaveMissedPins(shard: Shard): boolean {
  return shard.mayHaveMigratedKeys && rangesOf((slot) => shard.standingOf(slot) === "served").length === 0;
}

/** Versions before 0.15 could miss a key when they freed a slot that had migrated away. It must not come back with the slot. */
function removeLeftKeys({ effects, keyspace }: DataContext, slots: readonly SlotRange[]): void {
  for (const database of keyspace.databases) {
    const names = namesInSlots(database, slots);
    for (const name of names) database.remove(name, "");
    if (effects.isOn && names.length > 0) effects.addToStep(database.index, ["DEL", ...names]);
  }
}

/** Whether `word` is a subcommand of the target's log, which another shard may request. */
export function isTargetWord(word: string): word is TargetWord {
  return Object.hasOwn(targetEntries, word);
}

/** The keys that this node has decoded from each migration's pieces so far. */
const arrived = new WeakMap<IncomingMigration, ArrivedKeys>();

/** The keys that a migration has delivered; null if a piece is malformed. */
function arrivedKeys(incoming: IncomingMigration): ArrivedKeys | null {
  const keys = arrived.get(incoming) ?? new ArrivedKeys();
  arrived.set(incoming, keys);
  try {
    keys.follow(incoming.pieces);
    return keys;
  } catch (error) {
    if (!(error instanceof SnapshotFormatError)) throw error;
    return null;
  }
}

/** Encodes the target's answer. */
function formatStatus({ stage, pieceCount, progress }: IncomingStatus): string {
  return `${stage} ${pieceCount} ${progress}`;
}

/** Parses the target's answer; null if it is malformed. */
export function parseStatus(text: string): IncomingStatus | null {
  const [, stage, count, progress = ""] =
    /^(staging|accepted|refused|unready|gone) (\d+) (.*)$/.exec(text) ?? [];
  if (stage === undefined) return null;
  return { stage: stage as IncomingStatus["stage"], pieceCount: Number(count), progress };
}

export const migrationEntryCommands: readonly Command[] = [migrationEntryCommand];
