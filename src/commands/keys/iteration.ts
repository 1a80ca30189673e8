// Finding keys without knowing their names: KEYS, SCAN, RANDOMKEY, DBSIZE.
//
// SCAN's cursor is a position in the order of creation (`Database.scan`): good on every node and for as long as one likes,
// and a scan returns each key once. Redis promises no more than that the keys there throughout are returned.

import { matchesGlob } from "../../base/glob.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { stagedCount } from "../../keyspace/staging-upkeep.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand, unlessSpanning } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { arrayReply, elementsIn, isErrorReply, isNilReply } from "../../engine/slots/encoded-replies.ts";
import { listedTextBytes, WorkingMemory } from "../../values/working-memory.ts";
import { attemptScanOf, attemptScanSteps, runAttemptScan } from "./attempt-scan.ts";
import { drawInOrder, orderingSteps } from "./ordered-names.ts";
import { mergeScans, readScan, scanArgs } from "./shard-scan.ts";
import { countInSlots } from "../../engine/slots/slot-keys.ts";
import { onEveryShard, sumOfReplies } from "../../engine/slots/splits.ts";
import { parseCursor, readScanOptions } from "../scan-arguments.ts";
import { drawsKey, matchesKeys, scansKeys } from "../costs/scans.ts";
import { plain } from "../../engine/limits/work.ts";
import { drawFromAllShards, matchingNamesInSlots, randomNameInSlots, slotsOfPart } from "./shard-counts.ts";
import { answerTexts } from "../../shard-entries/cross-shard/parts.ts";

const keys = dataCommand({
  name: "keys",
  usesAllKeys: "database",
  summary: "Returns the names of all keys that match a pattern, in the order of their creation.",
  since: "1.0.0",
  group: "generic",
  complexity: "O(N) with N keys in the database",
  flags: ["readonly"],
  work: matchesKeys,
  categories: ["keyspace", "dangerous"],
  syntax: "pattern",
  tips: ["request_policy:all_shards", "nondeterministic_output_order"],
  split: onEveryShard((replies) => replies.find(isErrorReply) ?? arrayReply(replies.flatMap(elementsIn))),
  coversOneShard: unlessSpanning,
  namesInSlots: matchingNamesInSlots,
  namePattern: (args) => args[1],
  run(context, args) {
    const pattern = args[1] ?? "";
    const view = context.part?.allShards;
    if (view !== undefined) {
      const found = matchingNames(view.namesIn(context.db), pattern, context);
      return answerTexts(context.reply, view.isOrdered ? found.sort() : found);
    }
    const covers = slotsOfPart(context);
    if (covers !== null) return answerTexts(context.reply, matchingNamesInSlots(context, args, covers));
    const { budget, db, reply } = context;
    const listed = db.listing.listAll(budget);
    if (pattern !== "*") listed.filter(({ key }) => matchesGlob(pattern, key, false, budget));
    reply.array(listed.count);
    listed.writeNames(reply);
  },
});

const scan = dataCommand({
  name: "scan",
  usesAllKeys: "database",
  summary: "Walks over all keys step by step, from the newest to the oldest.",
  since: "2.8.0",
  history: [["6.0.0", "Takes `TYPE`."]],
  group: "generic",
  complexity: "O(log N + COUNT) a step with N keys in the database",
  flags: ["readonly"],
  work: {
    ...scansKeys,
    before(call) {
      const request = attemptScanOf(call.context, call.db, call.args);
      return request === null ? scansKeys.before!(call) : attemptScanSteps(call, request);
    },
    after: orderingSteps,
  },
  syntax: "cursor:int [MATCH pattern] [COUNT count:int] [TYPE type]@6.0.0",
  tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
  split: (call, layout) => onEveryShard(mergeScans)({ ...call, args: scanArgs(call) }, layout),
  readsEachSlot: "cursor",
  coversOneShard: unlessSpanning,
  namePattern(args) {
    const request = readScan(args);
    return typeof request === "string" ? undefined : (request.pattern ?? "*");
  },
  run(context, args) {
    const request = attemptScanOf(context, context.db, args);
    if (request !== null) return runAttemptScan(context, request);
    const cursor = parseCursor(args[1] ?? "");
    if (cursor === null) return context.reply.error(errors.invalidCursor);
    const options = readScanOptions(args, 2, "keys", context.keyspace.level);
    if (typeof options === "string") return context.reply.error(options);
    const { budget, db, reply } = context;
    const { count, pattern, type } = options;
    const listed = db.listing.listStep(cursor, count, budget);
    if (pattern !== null) listed.filter(({ key }) => matchesGlob(pattern, key, false, budget));
    if (type !== null) listed.filter((entry) => hasType(context, entry, type));
    reply.array(2);
    reply.bulk(String(listed.cursor));
    reply.array(listed.count);
    listed.writeNames(reply);
  },
});

const randomkey = dataCommand({
  name: "randomkey",
  usesAllKeys: "database",
  summary: "Returns the name of a key drawn at random.",
  since: "1.0.0",
  group: "generic",
  flags: ["readonly"],
  work: {
    ...drawsKey,
    before: (call) => (call.context.part?.allShards?.isOrdered === true ? 0 : drawsKey.before!(call)),
    after: orderingSteps,
  },
  tips: ["request_policy:all_shards", "response_policy:special", "nondeterministic_output"],
  split: onEveryShard((replies) => replies.find((reply) => !isNilReply(reply)) ?? replies[0]!),
  readsEachSlot: "draw",
  coversOneShard: unlessSpanning,
  namesInSlots: randomNameInSlots,
  namePattern: () => "*",
  run(context, args) {
    const { db, keyspace, part } = context;
    const covers = slotsOfPart(context);
    const view = part?.allShards;
    const drawn = view && (view.isOrdered ? drawInOrder : drawFromAllShards)(context, view);
    const [name] = drawn ?? (covers === null ? [null] : randomNameInSlots(context, args, covers));
    if (name !== null) return name === undefined ? context.reply.nil() : context.reply.bulk(name);
    const isAllStaged = db.size > 0 && stagedCount(keyspace, db) === db.size;
    const entry = isAllStaged ? undefined : db.listing.randomEntry(context.random);
    if (entry === undefined) context.reply.nil();
    else context.reply.bulk(entry.key);
  },
});

const dbsize = dataCommand({
  name: "dbsize",
  usesAllKeys: "database",
  summary: "Returns how many keys the selected database holds.",
  since: "1.0.0",
  group: "server",
  flags: ["readonly", "fast"],
  work: plain,
  categories: ["keyspace"],
  tips: ["request_policy:all_shards", "response_policy:agg_sum"],
  split: onEveryShard(sumOfReplies),
  readsEachSlot: "count",
  coversOneShard: unlessSpanning,
  run(context) {
    const { db, keyspace, part, reply } = context;
    if (part?.allShards !== undefined) return reply.integer(part.allShards.sizeOf(db));
    const covers = slotsOfPart(context);
    reply.integer(covers === null ? db.size - stagedCount(keyspace, db) : countInSlots(db, covers));
  },
});

export const iterationCommands: readonly Command[] = [keys, scan, randomkey, dbsize];

function matchingNames(names: Iterable<string>, pattern: string, context: DataContext): string[] {
  const { budget, keyspace } = context;
  // As in Redis, no other pattern that has a star matches the empty name.
  const matchesAll = pattern === "*" && keyspace.rules.listsEmptyName;
  const memory = new WorkingMemory(budget);
  const found: string[] = [];
  for (const name of names) {
    memory.leave(listedTextBytes + name.length);
    if (!matchesAll && !matchesGlob(pattern, name, false, budget)) continue;
    memory.add(listedTextBytes + name.length);
    found.push(name);
  }
  return found;
}

/** Looks the key up, as in Redis: it counts as a hit. */
function hasType({ db }: DataContext, { key }: KeyEntry, type: string): boolean {
  const entry = db.inspect(key);
  return entry !== undefined && entry.type === type;
}
