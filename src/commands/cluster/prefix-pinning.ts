// CLUSTER PINPREFIX, UNPINPREFIX and PINNEDPREFIXES. With several shards a change is a cross-shard transaction that locks every shard that
// owns slots, and moves the keys that get another owner:
//
//   each shard     answers RAFT.PREFIXCHECK under its lock, with the keys that it may have to give up
//   coordinator    pins the prefix to a slot of the shard that has most of its data, which then need not move
//   each shard     runs the command with further arguments: the slot, and the keys that it may get

import { keySlot } from "../../base/key-slot.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { guaranteesLevel } from "../../base/version.ts";
import {
  type DataCommand,
  dataCommand,
  type Declaration,
  type LocalCommand,
  localCommand,
} from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { answerWith, type Conditional, runInstead, type Verdict } from "../../engine/slots/conditions.ts";
import { errorReply, isErrorReply, textsIn } from "../../engine/slots/encoded-replies.ts";
import { prefixBytesMax } from "../../engine/slots/missing-keys.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { Layout } from "../../engine/slots/splits.ts";
import { type NamedKey, TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { capturesStreams } from "../../keyspace/feeds/stream-names.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { pinErrors } from "../../resp/pin-errors.ts";
import { type Pieces, readPieces, writePieces } from "../../shard-entries/cross-shard/messages.ts";
import { answerTexts } from "../../shard-entries/cross-shard/parts.ts";
import { piecesOf, sizeOfKeys, storePieces } from "../../shard-entries/cross-shard/travelling-values.ts";
import { isPinned, type Pins, slotOfKey, withPrefix } from "../../shard-state/pins.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { largeSlotsOf, type SlotSize, slotsToMigrate } from "./large-slots.ts";
import { clusterFacts } from "./members.ts";
import { refusalBySlots } from "./pinning.ts";

// Every lookup of a key compares it with each prefix. Changing the count needs a feature level.
const prefixCountMax = 64;
/** The limit on the data that one change moves, summed over all shards. */
const movedMegabytesMax = 64;
const movedBytesMax = movedMegabytesMax * 1024 * 1024;
/** The migrations that an error reply proposes reduce the data to this fraction of the limit, which allows for growth meanwhile. */
const plannedShare = 0.75;
const noSlot = 0xffff;

const changeFacts = {
  since: "0.15.0",
  group: "cluster",
  complexity: "O(N) with N keys in all databases",
  flags: ["write", "admin", "noscript", "no_multi"],
  level: guaranteesLevel,
  usesAllKeys: "shard",
  syntax: "prefix",
  databases: "all",
} as const satisfies Partial<Declaration<DataCommand>>;

const pin = dataCommand({
  ...changeFacts,
  name: "cluster|pinprefix",
  effects: "none",
  summary: "Puts all keys that begin with a prefix into one slot, and so on one shard.",
  arity: -3,
  changesAllShards: true,
  conditional: movingKeys,
  run: (context, args) => change(context, args, true),
});

const unpin = dataCommand({
  ...changeFacts,
  name: "cluster|unpinprefix",
  effects: "none",
  summary: "Lets the keys of a pinned prefix spread over all slots again.",
  arity: -3,
  changesAllShards: true,
  conditional: movingKeys,
  run: (context, args) => change(context, args, false),
});

const list = localCommand({
  ...clusterFacts,
  name: "cluster|pinnedprefixes",
  since: "0.15.0",
  summary: "Returns each pinned prefix with its slot.",
  readsReplicated: () => true,
  run({ cluster, reply }) {
    if (cluster.isLoading) return reply.error(errors.loading);
    const prefixes = cluster.keyspace?.pins.prefixes ?? [];
    reply.array(prefixes.length);
    for (const { prefix, slot } of prefixes) {
      reply.array(2);
      reply.bulk(prefix);
      reply.integer(slot);
    }
  },
});

export const prefixPinningCommands: readonly (DataCommand | LocalCommand)[] = [pin, unpin, list];

/** A shard's answer to RAFT.PREFIXCHECK. */
interface Offer {
  /** One of its slots for the prefix. */
  readonly slot: number;
  /** The size of the keys that it gives up, unless the prefix is pinned to that slot. */
  readonly sizeBytes: number;
  /** Those keys; none if they are above the limit. */
  readonly pieces: Pieces;
  /** The slots that have most of those keys' bytes. */
  readonly largeSlots: readonly SlotSize[];
}

/** `RAFT.PREFIXCHECK pinprefix|unpinprefix prefix` */
export const prefixCheckCommand = dataCommand({
  ...changeFacts,
  name: "raft.prefixcheck",
  summary: "Internal: returns the keys that a shard may have to give up when a prefix is pinned or unpinned.",
  group: "raft",
  flags: ["noscript", "no_multi"],
  internal: true,
  syntax: "word prefix",
  run({ keyspace, reply }, [, word, prefix = ""]) {
    const { pins, shard } = keyspace;
    const isWanted = word === pin.name;
    const isChange = withPrefix(pins, prefix, isWanted ? 0 : null) !== pins;
    const refusal = refusalOf(keyspace, prefix, isWanted) ?? (isChange ? refusalOfMove(keyspace) : null);
    if (refusal !== null) return reply.error(refusal);
    const all = isChange ? keysOfPrefix(keyspace, prefix) : [];
    const leaving = isWanted ? all : all.filter(({ key }) => shard?.table.isOwn(keySlot(key)) === false);
    const sizeBytes = sizeOfKeys(keyspace, leaving);
    const writer = new TextWriter().number(ownSlotFrom(shard, keySlot(prefix))).number(sizeBytes);
    const mayMove = sizeBytes <= movedBytesMax && !isOnlyShard(shard);
    writePieces(writer, mayMove ? piecesOf(keyspace, leaving) : []);
    if (keyspace.rules.namesLargeSlots && isWanted)
      writer.list(largeSlotsOf(keyspace, leaving), ({ bytes, slot }) => writer.number(slot).number(bytes));
    answerTexts(reply, writer.texts);
  },
});

function readOffer(reply: string): Offer {
  const reader = new TextReader(textsIn(reply));
  return {
    slot: reader.number(),
    sizeBytes: reader.number(),
    pieces: readPieces(reader),
    largeSlots: reader.isAtEnd ? [] : reader.list(() => ({ slot: reader.number(), bytes: reader.number() })),
  };
}

function movingKeys({ command, args }: FoundCall, { owners }: Layout): Conditional {
  const check = [prefixCheckCommand.name, command.name, args[2]!];
  const decide = (replies: readonly string[]): Verdict => {
    if (args.length > 3) return answerWith(errorReply(errorFor.wrongArity(`cluster|${command.name}`)));
    const objection = replies.find(isErrorReply);
    if (objection !== undefined) return answerWith(objection);
    const offers = replies.map(readOffer);
    const best = offers.reduce((one, other) => (isBetter(other, one, args[2]!) ? other : one));
    // An unpinned key may go to any shard, which takes only those of its slots.
    const sourcesOf = (target: Offer): readonly Offer[] =>
      command === pin && target !== best ? [] : offers.filter((offer) => offer !== target);
    const movedBytes = offers.flatMap(sourcesOf).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (movedBytes > movedBytesMax) {
      const candidates = sourcesOf(best).flatMap(({ largeSlots }) => largeSlots);
      const slots = slotsToMigrate(candidates, movedBytes - movedBytesMax * plannedShare);
      return answerWith(
        errorReply(pinErrors.tooLarge(movedMegabytesMax, slots, owners[offers.indexOf(best)]!)),
      );
    }
    const steps = offers.map((offer, at) => {
      const pieces = sourcesOf(offer).flatMap((source) => source.pieces);
      const { texts } = writePieces(new TextWriter().number(best.slot), pieces);
      return { shardId: owners[at]!, dbIndex: 0, args: [...args, ...texts] };
    });
    return runInstead(...steps);
  };
  // The stored steps never run: they make each shard lock all its keys.
  const onAll = (each: readonly string[]): Conditional["steps"] =>
    owners.map((shardId) => ({ shardId, dbIndex: 0, args: each }));
  return { probes: onAll(check), steps: onAll(args.slice(0, 3)), decide };
}

/** If shards have equally much data, the slot to which the prefix itself hashes is preferred. */
function isBetter(one: Offer, other: Offer, prefix: string): boolean {
  return (
    one.sizeBytes > other.sizeBytes || (one.sizeBytes === other.sizeBytes && one.slot === keySlot(prefix))
  );
}

function change(context: DataContext, args: readonly string[], isWanted: boolean): void {
  const { keyspace, reply } = context;
  const prefix = args[2]!;
  // Neither MULTI nor a script can call it, so within another command it is a committed part.
  if (!context.mayWait) {
    const reader = new TextReader(args, 3);
    const slot = reader.number();
    movePrefix(
      context,
      prefix,
      withPrefix(keyspace.pins, prefix, isWanted ? slot : null),
      readPieces(reader),
    );
    return reply.ok();
  }
  if (args.length > 3) return reply.error(errorFor.wrongArity(`cluster|${(isWanted ? pin : unpin).name}`));
  const refusal = isOnlyShard(keyspace.shard)
    ? refusalOf(keyspace, prefix, isWanted)
    : crossShardErrors.pinsWhileShardsChange;
  if (refusal !== null) return reply.error(refusal);
  const pins = withPrefix(keyspace.pins, prefix, isWanted ? keySlot(prefix) : null);
  if (pins !== keyspace.pins) keyspace.pins = pins;
  reply.ok();
}

/** Removes the keys that are another shard's by the new pins, and stores those of `pieces` that are this shard's. */
function movePrefix(context: DataContext, prefix: string, pins: Pins, pieces: Pieces): void {
  const { effects, keyspace } = context;
  const isOwn = ({ dbIndex, key }: NamedKey): boolean =>
    keyspace.shard!.table.isOwn(slotOfKey(pins, dbIndex, key));
  const asTransaction = (move: () => void): void =>
    effects.recordResultsOf(() => keyspace.changes.withOrigin("transaction", move));
  const leaving = keysOfPrefix(keyspace, prefix).filter((key) => !isOwn(key));
  asTransaction(() => {
    for (const { dbIndex, key } of leaving) keyspace.db(dbIndex).remove(key);
  });
  // A shard that was restored while it was prepared has the new pins already.
  if (pins !== keyspace.pins) keyspace.pins = pins;
  asTransaction(() => storePieces(keyspace, pieces, isOwn));
  // Blocked commands are routed again.
  for (const { id, wait } of keyspace.waiters.all())
    if (wait.keys.some((key) => key.startsWith(prefix))) context.end(id, null);
}

function keysOfPrefix({ databases, pins }: Keyspace, prefix: string): NamedKey[] {
  const keys: NamedKey[] = [];
  for (const { index: dbIndex, listing } of databases)
    for (const { key } of isPinned(pins, dbIndex) ? [] : listing.entries())
      if (key.startsWith(prefix)) keys.push({ dbIndex, key });
  return keys;
}

/** The shard's first slot from `first` on, continuing at 0. */
function ownSlotFrom(shard: Shard | null, first: number): number {
  for (let passed = 0; passed < slotCount; passed++)
    if (shard?.table.isOwn((first + passed) % slotCount) !== false) return (first + passed) % slotCount;
  return noSlot;
}

function refusalOf(
  { feeds, pins: { prefixes } }: Keyspace,
  prefix: string,
  isWanted: boolean,
): string | null {
  if (!isWanted || prefixes.some((each) => each.prefix === prefix)) return null;
  if (prefix === "" || prefix.length > prefixBytesMax || prefix.startsWith("{"))
    return pinErrors.badPrefix(prefixBytesMax);
  const other = prefixes.find((each) => each.prefix.startsWith(prefix) || prefix.startsWith(each.prefix));
  if (other !== undefined) return pinErrors.overlaps(other.prefix);
  const feed = feeds.all.find(({ name }) => capturesStreams(prefix, name));
  if (feed !== undefined) return pinErrors.feedInPrefix(feed.name, prefix);
  return prefixes.length >= prefixCountMax ? pinErrors.tooMany(prefixCountMax) : null;
}

function refusalOfMove(keyspace: Keyspace): string | null {
  const { shard } = keyspace;
  if (shard === null || isOnlyShard(shard)) return null;
  if (!rulesAt(levelOfAllShards(keyspace)).pinsPrefixes) return pinErrors.shardTooOld;
  // The coordinator has yet to hear that this shard's last slots have left, or keys of an incoming migration are here, also of a cancelled one.
  const isChanging = ownSlotFrom(shard, 0) === noSlot || keyspace.stagings.size > 0;
  return isChanging ? crossShardErrors.pinsWhileShardsChange : refusalBySlots(shard);
}
