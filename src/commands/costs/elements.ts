// The work of commands on single elements and ranges of hashes, sets and sorted sets. A large collection finds an element by its hash or in
// a tree; a small one is a listpack, which is searched from its beginning.

import { copiedPageBytes } from "../../keyspace/savepoint/kept-sizes.ts";
import type { Collection } from "../../values/collections/collection.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { bytesOfArguments, plainWith, type ReplySize, type Work } from "../../engine/limits/work.ts";
import { movedByte, scannedByte } from "../../base/step-costs.ts";
import { tablesBytesOf } from "../../engine/limits/written-elements.ts";
import type { DataContext } from "../../engine/context.ts";
import type { TypedEntry } from "../typed-entry.ts";
import { isPacked, packedSearchSteps } from "../../values/collections/costs.ts";
import { orderSteps, treeSteps } from "../../values/sorted-set/costs.ts";

/** No listpack of these types has more elements. */
const packedElementsMax = 512;
/** For adding an element to a table, and a member to a sorted set. */
export const stepsPerInsertion = 25;
export const stepsPerScoredInsertion = 60;
/** For a byte of a member, which is compared at each level of the tree with those of the same score. */
const orderedByte = 4 * scannedByte;
/** For a score in a reply. */
const stepsPerFormattedValue = 15;

/** What a removal changes: the element's text, its row and its place in the index, and those of the element that takes its row. */
const removedPages = 4;
/** A removal may move so many other texts out of sparse blocks (string-table.ts). */
const movedTexts = 16;

/** To be called before `count` elements are removed from a hash, set or sorted set. Throws as `Database.willChange`. */
export function announceRemoval(
  { db, keyspace }: DataContext,
  entry: TypedEntry<Collection>,
  count: number,
): void {
  if (keyspace.savepoint === null) return;
  const { value } = entry;
  const bytesMax = removedPages * copiedPageBytes;
  if (value instanceof HashValue && value.deadlines !== null) return db.willChange(entry, count * bytesMax);
  const { dataBytes, size } = value;
  const tables = { bytes: count * (bytesMax - copiedPageBytes), bytesMax: tablesBytesOf(value) };
  const movedBytes = Math.min(bytesMax, (movedTexts * dataBytes) / Math.max(1, size));
  db.willChange(entry, count * Math.max(copiedPageBytes, movedBytes), tables);
}

/** Every `stride` arguments after the key name an element. */
function searches(stride: number, terms: Partial<Work> = {}): Work {
  return plainWith({ before: (call) => searchSteps(call, call.collectionAt(1), stride), ...terms });
}

/** As {@link searches}, and the elements may be added, which may turn a listpack into a table. */
function insertions(stride: number, terms: Partial<Work> = {}): Work {
  return plainWith({
    perCall: 100,
    elementStride: stride,
    before(call) {
      const value = call.collectionAt(1);
      if (value !== undefined && isPacked(value)) call.saved = value.size;
      const count = Math.ceil((call.views.length - 2) / stride);
      // Each also searches those that were added before it.
      const amongNew =
        count > packedElementsMax || (value !== undefined && !isPacked(value)) ? 0 : (count * count) / 2;
      return searchSteps(call, value, stride) + amongNew + count * orderSteps(value);
    },
    after: (call) => unpackingSteps(call, 1),
    ...terms,
  });
}

/** Each argument after the key names an element to find. */
export const findsElements = searches(1, { perArgument: 15 });

/** The same, with a score or a position in the reply for each. */
export const findsScores = searches(1, { perReplyValue: stepsPerFormattedValue });
export const findsPositions = searches(1, { perReplyValue: 150 });

/** Each argument after the key names an element to delete, or to give or take an expiry time. */
export const changesElements = plainWith({
  perCall: 60,
  perArgument: 40,
  copiedPages: removedPages,
  before(call) {
    const value = call.collectionAt(1);
    return (
      searchSteps(call, value, 1) + (value?.type === "zset" ? (call.views.length - 2) * treeSteps(value) : 0)
    );
  },
});

/** HGETEX and HGETDEL. HGETEX may name one long value thousands of times. */
export const readsAndChangesFields = plainWith({
  ...changesElements,
  before(call) {
    const hash = call.collectionAt(1);
    if (!(hash instanceof HashValue)) return 0;
    let bytes = 0;
    if (!isPacked(hash))
      for (let at = 4; at < call.args.length && bytes * movedByte <= call.stepsLeft; at++)
        bytes += hash.get(call.args[at]!)?.length ?? 0;
    return 2 * searchSteps(call, hash, 1) + bytes * movedByte;
  },
  multiplies: true,
});

/** HDEL and SREM; ZREM. They call `announceRemoval`. */
export const removesElements = plainWith({ ...changesElements, copiedPages: 0 });
export const removesMembers = plainWith({ ...removesElements, perArgumentByte: orderedByte });

/** SADD; HSET and its variants; ZADD and ZINCRBY; GEOADD. */
export const addsMembers = insertions(1);
export const setsFields = insertions(2);
export const setsExpiringFields = insertions(2, {
  perArgument: 40,
  copiedPages: removedPages,
  elementStride: 0,
});
export const setsScores = insertions(2, { perArgument: 30, perArgumentByte: orderedByte, copiedPages: 2 });
export const setsPositions = insertions(3, { perArgumentByte: orderedByte });

/** SMOVE. */
export const movesMember = plainWith({
  perCall: 200,
  perArgumentByte: 2 * scannedByte,
  copiedPages: 2 * removedPages,
  before(call) {
    const target = call.collectionAt(2);
    if (target !== undefined && isPacked(target)) call.saved = target.size;
    const { length } = call.args[3]!;
    return packedSearchSteps(call.collectionAt(1), length) + packedSearchSteps(target, length);
  },
  after: (call) => unpackingSteps(call, 2),
});

/** Elements at random. A listpack is walked up to each of a few, or once for many. */
export const picksElements = plainWith({
  perReplyValue: 35,
  copiedPages: 0,
  before(call) {
    const value = call.collectionAt(1);
    if (value !== undefined && isPacked(value)) call.saved = value.size;
    return 0;
  },
  after: ({ saved: size }, { valueCount }) => (valueCount * 8 < size ? valueCount / 2 : 2) * size,
});

/** Ranks and ranges of the sorted set in `args[1]`. */
export const findsRange = plainWith({
  perCall: 100,
  perArgumentByte: orderedByte,
  perReplyValue: 8,
  before: (call) => 2 * orderSteps(call.collectionAt(1)),
});

/** As {@link findsRange}, for ranks that arguments give. */
export const popsMembers = plainWith({
  perCall: 100,
  perReplyValue: 25,
  perReplyByte: scannedByte,
  copiedPages: 0,
});

/** ZREMRANGEBYSCORE, ZREMRANGEBYRANK and ZREMRANGEBYLEX. */
export const removesRange = plainWith({ ...findsRange, perCounted: 20 });

/** ZRANGESTORE. */
export const storesRange = plainWith({
  perCall: 200,
  before: (call) => 2 * orderSteps(call.collectionAt(2)),
  after: storedSteps,
});

/** After a command that answers how many elements it has stored in `args[1]`: the charge for building that collection. */
export function storedSteps(call: WorkMeter, { lastInteger: count }: ReplySize): number {
  const stored = count > 0 ? call.collectionAt(1) : undefined;
  if (stored === undefined) return 0;
  const isSorted = stored.type === "zset";
  const perElement = isSorted ? stepsPerScoredInsertion : stepsPerInsertion;
  return count * perElement + stored.dataBytes * (isSorted ? 2 * scannedByte : scannedByte);
}

function searchSteps({ views: args }: WorkMeter, value: Collection | undefined, stride: number): number {
  if (value === undefined || !isPacked(value) || value.encoding === "intset" || args.length < 3) return 0;
  const given = args.length - 2;
  return Math.ceil(given / stride) * packedSearchSteps(value, bytesOfArguments(args, 2) / given);
}

/** `call.saved` is the size of the collection in `args[at]` before the call, if it was packed then. */
function unpackingSteps(call: WorkMeter, at: number): number {
  const value = call.saved === 0 ? undefined : call.collectionAt(at);
  return value === undefined || isPacked(value) ? 0 : call.saved * stepsPerScoredInsertion;
}
