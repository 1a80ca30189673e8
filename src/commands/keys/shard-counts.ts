// One shard's share of DBSIZE, KEYS and RANDOMKEY. The shard names the slots that its answer covers, so that the coordinator can count each
// slot once while slots migrate. Keys that have migrated away and are not freed yet are left out.

import { matchesKeyPattern } from "../../base/glob.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { formatSlots, parseSlots, rangesOf, slotCount, type SlotRange } from "../../shard-state/slots.ts";
import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { AllShardsView } from "../../engine/slots/all-shards-view.ts";
import { countInSlots } from "../../engine/slots/slot-keys.ts";
import { textsIn } from "../../engine/slots/encoded-replies.ts";
import {
  type WantedSlots,
  wantedSlotsArgs,
  wantedSlotsIn,
} from "../../shard-entries/cross-shard/wanted-slots.ts";
import { answerTexts, denialOf, readFacts } from "../../shard-entries/cross-shard/parts.ts";
import { listedTextBytes, WorkingMemory } from "../../values/working-memory.ts";
import { writeTexts } from "../search/queries.ts";
import { answerInSlices, slicedRead } from "../sliced-read.ts";

export interface KeysResult {
  readonly slots: readonly SlotRange[];
  /** Of all keys in these slots. */
  readonly count: number;
  /** Those that match for KEYS; one or none for RANDOMKEY. */
  readonly names: readonly string[];
}

const drawsMax = 100;

/** The request for a shard that stands for a client's command `args` on the `wanted` slots. */
export function keysArgs(wanted: WantedSlots, args: InnerCall["args"]): readonly string[] {
  return [keysCommand.name, ...wantedSlotsArgs(wanted), ...args];
}

/** Decodes a shard's reply, which is no error. */
export function keysResultOf(reply: string): KeysResult {
  const texts = textsIn(reply);
  return { slots: parseSlots(texts[0] ?? "") ?? [], count: Number(texts[1]), names: texts.slice(2) };
}

export const keysCommand = dataCommand({
  ...readFacts,
  name: "raft.keys",
  summary:
    "Internal: runs DBSIZE, KEYS, RANDOMKEY or a query by label on those of the given slots that the shard serves.",
  arity: -4,
  complexity: "As the command in it.",
  followsEviction: true,
  runsOthers: true,
  usedKeys: () => ({ keys: [], isWhole: true }),
  // A gateway counts keys without a user to find the owners of slots.
  permitsGateway: ([, , , ...args], rights, dbIndex) =>
    (args.length === 1 && args[0] === "dbsize") || rights.mayRun({ args, dbIndex }),
  ...slicedRead,
  run(context, [, pins = "", slots = "", ...args]) {
    const { db, dbIndex, keyspace, reply } = context;
    const { shard } = keyspace;
    const wanted = wantedSlotsIn(keyspace, pins, slots);
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (wanted === null) return reply.error(errors.syntax);
    const denial = denialOf(context, [{ args, dbIndex }]);
    if (denial !== null) return reply.error(denial);
    const isWanted = new Uint8Array(slotCount);
    for (const { first, last } of wanted) isWanted.fill(1, first, last + 1);
    const covers = (slot: number): boolean => isWanted[slot] === 1 && shard.standingOf(slot) === "served";
    const count = countInSlots(db, covers);
    const found = context.commands.find(args[0] ?? "");
    const command = count > 0 && found?.scope === "data" ? found : null;
    const head = [formatSlots(rangesOf(covers)), String(count)];
    if (command?.textsInSlots === undefined)
      return answerTexts(reply, [...head, ...(command?.namesInSlots?.(context, args, covers) ?? [])]);
    answerInSlices(context, function* (written, budget) {
      const texts = yield* command.textsInSlots!(context, args, covers, budget);
      yield* writeTexts(head.concat(texts), { budget, reply: written });
    });
  },
});

/**
 * Within a cross-shard transaction, while keys that have migrated away are not freed yet: the slots whose keys count here. Otherwise null,
 * and all keys count.
 */
export function slotsOfPart({ keyspace, part }: DataContext): ((slot: number) => boolean) | null {
  const { level, shard } = keyspace;
  if (
    part === null ||
    shard === null ||
    shard.outgoingMigrations.size === 0 ||
    !rulesAt(level).countsOwnSlots
  )
    return null;
  return (slot) => shard.table.isOwn(slot);
}

/** What KEYS finds in the slots. */
export function matchingNamesInSlots(
  { budget, db, dbIndex, keyspace }: DataContext,
  [, pattern = ""]: readonly string[],
  coversSlot: (slot: number) => boolean,
): readonly string[] {
  const memory = new WorkingMemory(budget);
  const names: string[] = [];
  for (const { key } of db.listing.entries()) {
    memory.leave(listedTextBytes + key.length);
    const isMatch = matchesKeyPattern(pattern, key, budget);
    if (!isMatch || !coversSlot(slotOfKey(keyspace.pins, dbIndex, key))) continue;
    memory.add(listedTextBytes + key.length);
    names.push(key);
  }
  return names;
}

/** What RANDOMKEY finds in the slots: one name, or none. */
export function randomNameInSlots(
  { db, dbIndex, keyspace, random }: DataContext,
  _args: readonly string[],
  coversSlot: (slot: number) => boolean,
): readonly string[] {
  const covers = (key: string): boolean => coversSlot(slotOfKey(keyspace.pins, dbIndex, key));
  for (let draws = 0; draws < drawsMax; draws++) {
    const key = db.listing.randomEntry(random)?.key;
    if (key === undefined) return [];
    if (covers(key)) return [key];
  }
  for (const { key } of db.listing.entries()) if (covers(key)) return [key];
  return [];
}

/** What RANDOMKEY finds on all shards at feature level 16: one name, or none. */
export function drawFromAllShards({ db, random }: DataContext, view: AllShardsView): readonly string[] {
  const others = view.otherNamesIn(db);
  for (let draws = 0; draws < drawsMax && db.size + others.length > 0; draws++) {
    const other = others[random.below(db.size + others.length)];
    if (other !== undefined) return [other];
    const key = db.listing.randomEntry(random)?.key;
    if (key !== undefined && view.includes(db, key)) return [key];
  }
  return [...view.namesIn(db).take(1)];
}
