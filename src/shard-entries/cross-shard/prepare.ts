// RAFT.PREPARE: a participant checks its part of a transaction, locks its keys and stores the part. From then on the part cannot
// be refused. As for any command, the engine has already checked that the keys are served here and not locked.

import { assert } from "../../base/assert.ts";
import { hasChanged } from "../../engine/transactions/watch-tokens.ts";
import { shortageError } from "../../engine/limits/memory-guard.ts";
import { isOutOfMemory } from "../../keyspace/memory-limit.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { workErrorFor } from "../../resp/work-errors.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { permissionsOfCaller } from "../../engine/permissions/users.ts";
import { foundCalls, lockedNamesOf, namedKeysOf } from "../../engine/slots/footprint.ts";
import { keysTakenByCall } from "../../engine/slots/reserved-keys.ts";
import { roundOf, startMsOf, transactionAgeMsMax } from "../../shard-state/transactions.ts";
import { permitsPrepare } from "./gateway-rules.ts";
import { growthLimitOf } from "./growth-limits.ts";
import { listKeys } from "./listing.ts";
import {
  type Prepare,
  type Prepared,
  preparedTexts,
  readPrepare,
  reserveName,
  writePartCalls,
} from "./messages.ts";
import { answerTexts, entryFacts, openEntry, refusalOfOpening, runCalls, usedKeysIn } from "./parts.ts";
import { bytesOfTexts, TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { canBeRolledBack, firstExpiryOf, type PartTrial, storedPartOf, tryPart } from "./stored-parts.ts";
import { selectValues } from "./stubs.ts";
import { piecesOf, refusalOfTypes, sizeOfKeys, typesOfKeys } from "./travelling-values.ts";
import { withLinkedKeys } from "../../engine/slots/linked-keys.ts";

export const prepareCommand = dataCommand({
  ...entryFacts,
  name: "raft.prepare",
  summary: "Internal: locks keys for a cross-shard transaction.",
  runsOthers: true,
  usedKeys: (args) => ({ ...usedKeysIn(args), transactionId: args.at(-1) }),
  permitsGateway: permitsPrepare,
  carriedCalls(args) {
    const { calls, probes, sent, watched } = readPrepare(new TextReader(args, 2), args.at(-1)!);
    const reads = sent.map(({ dbIndex, key }) => ({ dbIndex, args: ["dump", key] }));
    return { calls: [...probes, ...reads, ...calls], watched };
  },
  run(context, args) {
    const { keyspace, reply } = context;
    const { shard } = keyspace;
    const reader = openEntry(context, args);
    const prepare = readPrepare(reader, args.at(-1)!);
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    const refusal = reader.isValid ? refusalOf(context, shard, prepare) : errors.syntax;
    if (refusal !== null) return reply.error(refusal);
    const clockMs = Math.ceil(keyspace.clockMs);
    const outcome = outcomeOf(context, shard, prepare);
    const probes = outcome === "prepared" ? runProbes(context, prepare) : [];
    const { replyBytesMax } = context.caller;
    // A later call may reply with the element that a probe has read.
    if (replyBytesMax !== undefined && bytesOfTexts(probes) > replyBytesMax)
      return reply.error(workErrorFor.replyNotHeld(replyBytesMax));
    const found = outcome === "prepared" ? lock(context, shard, prepare, probes) : nothingFound;
    const trial = outcome === "prepared" ? trialOf(context, shard, prepare) : notTried;
    const { failure: needs, replies, untilMs } = trial;
    const triedUntilMs = prepare.fixesPermissions === true ? untilMs : undefined;
    const replyBytes = replyBytesMax === undefined ? undefined : bytesOfTexts(replies);
    if (typeof needs !== "string")
      return answerTexts(
        reply,
        preparedTexts({ outcome, clockMs, ...found, needs, replyBytes, triedUntilMs }),
      );
    shard.transactions.end(prepare.id, false, keyspace.clockMs);
    reply.error(needs);
  },
});

type Found = Omit<Prepared, "outcome" | "clockMs">;

const nothingFound: Found = { expiryMs: 0, probes: [], sentBytes: 0, pieces: [], existing: [], owners: [] };

const notTried: PartTrial = { replies: [], failure: null };

function refusalOf(context: DataContext, shard: Shard, prepare: Prepare): string | null {
  const { keyspace, caller } = context;
  if (keyspace.following !== null) return errors.following;
  if (prepare.fixesPermissions === true && !keyspace.rules.fixesPermissions) return errors.syntax;
  const fenced = prepare.isWhole ? fencedSlotOf(shard) : null;
  if (fenced !== null) return shardErrors.slotMigrating(fenced);
  if (meetsReservation(context, shard, prepare)) return crossShardErrors.keyReserved;
  const typeRefusal = refusalOfTypes(
    typesOfKeys(keyspace, prepare.sent),
    levelOfShard(keyspace, prepare.home),
  );
  if (typeRefusal !== null && prepare.home !== shard.id) return typeRefusal;
  const isFull = caller.noMemory || isOutOfMemory(keyspace, keyspace.limits);
  return refusalOfOpening(context, prepare) ?? (prepare.needsMemory && isFull ? shortageError(caller) : null);
}

/** Blocked clients are served between the commands of a pipeline, so for those it is enough that a key may be reserved by then. */
function meetsReservation(
  { commands, keyspace }: DataContext,
  { transactions }: Shard,
  prepare: Prepare,
): boolean {
  const { reserved } = transactions;
  const reserving = keyspace.waiters.keysAwaitedBy(reserveName);
  if (reserved.isEmpty && reserving.isEmpty) return false;
  const { calls, givesWay, isPipeline, isWhole, keys } = prepare;
  if (!isPipeline)
    return givesWay === true && reserved.overlaps({ keys: keys.map(({ key }) => key), isWhole });
  return foundCalls(commands, calls)
    .map((call) => keysTakenByCall(commands, call, false))
    .some((taken) => reserved.overlaps(taken) || reserving.overlaps(taken));
}

function fencedSlotOf({ outgoingMigrations }: Shard): number | null {
  return [...outgoingMigrations.values()].find(({ stage }) => stage === "fenced")?.slots[0]?.first ?? null;
}

function outcomeOf(context: DataContext, { transactions }: Shard, prepare: Prepare): Prepared["outcome"] {
  const { id, watched } = prepare;
  const isKnown = transactions.prepared.has(id) || transactions.ended.has(id);
  if (isKnown || Math.abs(startMsOf(id) - context.keyspace.clockMs) > transactionAgeMsMax) return "stale";
  // The shard has given up the locks of the last round, so clients may have seen a later time.
  const earlier = asOfMsOf(prepare) === 0 ? null : transactions.earlierRoundOf(id);
  if (earlier !== null && transactions.prepared.get(earlier ?? "")?.isWhole !== true) return "stale";
  return watched.some((key) => hasChanged(context.keyspace, key)) ? "changed" : "prepared";
}

/** They are not the client's reads, so a missing key causes no `keymiss` notification. */
function runProbes(context: DataContext, { probes }: Prepare): readonly string[] {
  const { changes, rules } = context.keyspace;
  changes.announcesMisses = !rules.hidesProbes;
  try {
    return runCalls(context, probes, 2);
  } finally {
    changes.announcesMisses = true;
  }
}

function asOfMsOf({ stubRequest }: Prepare): number {
  return stubRequest?.asOfMs ?? 0;
}

function lock(context: DataContext, shard: Shard, prepare: Prepare, probes: readonly string[]): Found {
  const { keyspace, caller } = context;
  const { id, home, isWhole, keys, sent, stubRequest } = prepare;
  assert(!shard.transactions.ended.has(id), "a transaction that has ended not to be prepared again");
  const part = new TextWriter().text(caller.user).flag(caller.noMemory);
  const permissions = prepare.fixesPermissions === true ? [permissionsOfCaller(context)] : [];
  const texts = writePartCalls(part, prepare).texts.concat(permissions);
  const names = lockedNamesOf(keyspace.pins, withLinkedKeys(keyspace, keys));
  // A part that only publishes has a lock too, for which subscribers wait (message-waits.ts).
  if (prepare.isPipeline && names.length === 0) names.push(keyspace.rules.locksMessagesById ? id : "");
  const earlier = shard.transactions.earlierRoundOf(id);
  if (earlier !== undefined) shard.transactions.end(earlier, false, keyspace.clockMs);
  shard.transactions.prepare(id, { home, isWhole, keys: names, texts });
  const asOfMs = asOfMsOf(prepare);
  // A late round runs as of an earlier time, at which an expired key would exist again.
  for (const { dbIndex, key } of roundOf(id) === null || asOfMs !== 0
    ? []
    : stubRequest == null
      ? sent
      : keys)
    if (keyspace.db(dbIndex).peek(key, true) === undefined) keyspace.db(dbIndex).remove(key);
  if (context.reply === noReply) return nothingFound;
  const [permissionsCrc] = permissions.map((text) => Bun.hash.crc32(text));
  const report = (): Found => ({ ...reportOf(context, shard, prepare), probes, permissionsCrc });
  return asOfMs === 0 ? report() : keyspace.atTime(asOfMs, report);
}

/** What the coordinator has asked of the locked keys. */
function reportOf(context: DataContext, shard: Shard, prepare: Prepare): Omit<Found, "probes"> {
  const { keyspace, caller, commands } = context;
  const { id, home, isWhole, sent, overwritten, stubRequest } = prepare;
  const probed = foundCalls(commands, prepare.probes).flatMap(namedKeysOf);
  const sentBytes = sizeOfKeys(keyspace, sent);
  const selection =
    stubRequest == null || home === shard.id
      ? null
      : selectValues(keyspace, prepare, stubRequest, levelOfShard(keyspace, home));
  const expiries = [
    firstExpiryOf(keyspace, [...prepare.watched, ...probed, ...overwritten]),
    asOfMsOf(prepare) === 0 ? (selection?.emptyAtMs ?? 0) : 0,
  ].filter((expiryMs) => expiryMs !== 0 && Number.isSafeInteger(expiryMs));
  return {
    expiryMs: expiries.length === 0 ? 0 : Math.min(...expiries),
    sentBytes,
    pieces:
      sentBytes <= prepare.sentBytesMax ? piecesOf(keyspace, [...sent, ...(selection?.whole ?? [])]) : [],
    stubbed:
      stubRequest == null
        ? null
        : { stubs: selection?.stubs ?? [], guessedBytes: sizeOfKeys(keyspace, stubRequest.guessed) },
    existing: overwritten.filter(({ dbIndex, key }) => keyspace.db(dbIndex).peek(key) !== undefined),
    owners: isWhole ? [...new Set(shard.table.runs().map(({ owner }) => owner))] : [],
    listed: prepare.listings == null ? null : listKeys(context, home === shard.id ? [] : prepare.listings),
    isFull: caller.noMemory && roundOf(id) !== null,
    lacksDisk: caller.noDiskSpace === true || context.room.lacksDisk,
    limit: home === shard.id ? undefined : growthLimitOf(context),
  };
}

/** As `tryPart`, if the coordinator has asked for that, or a limit might stop the part when the transaction is decided already. */
function trialOf(context: DataContext, shard: Shard, prepare: Prepare): PartTrial {
  const { calls, home, id, isPipeline, trialAtMs = 0 } = prepare;
  const runsWhenDecided = home !== shard.id && !isPipeline && calls.length > 0;
  const isForLimits = runsWhenDecided && context.attempts.needsLimits && canBeRolledBack(context, calls);
  if (trialAtMs === 0 && !isForLimits) return notTried;
  const part = storedPartOf(id, shard.transactions.prepared.get(id)!, context.keyspace.level);
  const result = tryPart(context, part, trialAtMs || context.keyspace.clockMs, trialAtMs !== 0);
  if (result.failure === null) shard.transactions.reserveMemory(id, context.room.peakBytes);
  return result;
}
