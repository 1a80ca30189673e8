// Runs the part of a transaction that a shard has stored. A part that may reach other keys or exceed a limit is an attempt
// (engine/slots/attempt-runner.ts). The home's runs when the transaction is decided, and can still abort it. Any other is tried before that,
// under its locks; if it has scripts, with the time and the random numbers that it will have.

import type { InnerCall } from "../../engine/transactions/codec.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { DataContext } from "../../engine/context.ts";
import { definitionOf } from "../../engine/permissions/users.ts";
import { mayReachOtherKeys, type Obstacle, type PartScope } from "../../engine/slots/attempts.ts";
import { type FoundCall, foundCalls, namedKeysOf } from "../../engine/slots/footprint.ts";
import { type NamedKey, TextReader } from "../../engine/slots/text-lists.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { type PreparedPart, roundOf, saysNoMemory } from "../../shard-state/transactions.ts";
import { hasPatternKeys } from "./gathering.ts";
import { type Ending, type Needs, type PartCalls, readPartCalls } from "./messages.ts";
import { runCalls } from "./parts.ts";
import { runTriedCalls } from "./pipelined-scripts.ts";
import { runSeparately } from "./pipelines.ts";
import { removeTravelled, storeExpiry, storePieces } from "./travelling-values.ts";

export interface StoredPart extends PartCalls, PreparedPart {
  readonly id: string;
  readonly caller: Caller;
}

/** What has become of a part. */
export interface PartResult {
  readonly replies: readonly string[];
  /** If it was rolled back: what it has lacked, or the error of the transaction. */
  readonly failure: Needs | string | null;
}

/** The result of a trial. */
export interface PartTrial extends PartResult {
  /** For a trial for the limits: from this time on, a key or field of the part has expired, so that the trial no longer holds. */
  readonly untilMs?: number | undefined;
}

/** Decodes what RAFT.PREPARE has stored. */
export function storedPartOf(id: string, part: PreparedPart, level: number): StoredPart {
  const reader = new TextReader(part.texts);
  const caller = {
    user: reader.text(),
    noMemory: saysNoMemory(reader.text()),
    mayRunLong: true,
    seesOneServer: rulesAt(level).logsStandaloneClients,
  };
  const calls = readPartCalls(reader);
  return {
    ...part,
    id,
    caller: reader.isAtEnd ? caller : { ...caller, permissions: reader.text() },
    ...calls,
  };
}

/** The user for whom the part was prepared. */
export function userOfPart({ texts }: PreparedPart): string {
  return texts[0]!;
}

/** The scope in which the shard's own keys decide. `salt` tells the random numbers of one shard from those of another. */
export function scopeOf(context: DataContext, part: StoredPart, atMs: number, salt: string): PartScope {
  const { commands, keyspace, room } = context;
  const round = roundOf(part.id);
  return {
    atMs,
    // A part records that the shard was short of space, but not of which kind.
    caller: {
      ...part.caller,
      noDiskSpace: keyspace.rules.undoesOperations && room.lacksDisk,
      definition: definitionOf(context, part.caller.user),
    },
    refusalOf: null,
    isOneCommand: false,
    hasPatternKeys: hasPatternKeys(part, foundCalls(commands, part.calls)),
    ...(round !== null && { seed: [Number.parseInt(round.series.slice(0, 12), 16), Bun.hash.crc32(salt)] }),
  };
}

/** Runs a part as of the transaction's time. If it meets an obstacle, its changes stay only when the transaction `isDecided`. */
export function runPart(
  context: DataContext,
  part: StoredPart,
  ending: Ending,
  isDecided: boolean,
): PartResult {
  const { calls, isPipeline, protocol } = part;
  if (isPipeline && ending.triedCount !== undefined)
    return { replies: runTriedCalls(context, part, ending), failure: null };
  if (isPipeline) return { replies: runSeparately(context, calls, protocol, part), failure: null };
  const { attempts, keyspace } = context;
  const all = ending.runsPart ? [...calls, ...ending.calls] : ending.calls;
  const scope = scopeOf(context, part, ending.atMs, keyspace.shard!.id);
  return context.within({ ...scope, isDecided: isDecided || !canBeRolledBack(context, all) }, () => {
    storeChanges(context, part, ending);
    const isForKeys = mayReachKeys(context, part);
    if (!isForKeys && !attempts.needsLimits)
      return { replies: runCalls(context, all, protocol), failure: null };
    let replies: readonly string[] = [];
    const obstacle = attempts.run(() => void (replies = runCalls(context, all, protocol)), {
      isForKeys,
      keeps: (found) => isDecided || found === null,
    });
    return { replies, failure: isDecided ? null : failureOf(attempts.ofTransaction(obstacle)) };
  });
}

/** Runs a part as of `atMs` and rolls it back; unless it `isForKeys`, only for the limits. */
export function tryPart(context: DataContext, part: StoredPart, atMs: number, isForKeys: boolean): PartTrial {
  const { attempts, keyspace } = context;
  return context.within(scopeOf(context, part, atMs, keyspace.shard!.id), () => {
    let replies: readonly string[] = [];
    let untilMs = Number.MAX_SAFE_INTEGER;
    // A call may remove a TTL, and may set one that is due by the time of the real run.
    const watch = (call: FoundCall): void => {
      untilMs = Math.min(untilMs, firstExpiryOf(keyspace, namedKeysOf(call)));
    };
    const obstacle = attempts.run(
      () => void (replies = runCalls(context, part.calls, part.protocol, isForKeys ? undefined : watch)),
      { isForKeys, keeps: () => false },
    );
    return {
      replies,
      failure: failureOf(attempts.ofTransaction(obstacle)),
      untilMs: isForKeys ? undefined : untilMs,
    };
  });
}

/** The earliest expiry time of the keys and their fields; Infinity if none has a TTL. */
export function firstExpiryOf(keyspace: Keyspace, keys: readonly NamedKey[]): number {
  let firstMs = Infinity;
  for (const { dbIndex, key } of keys) {
    const database = keyspace.db(dbIndex);
    const entry = database.peek(key, true);
    if (entry !== undefined)
      firstMs = Math.min(
        firstMs,
        entry.expireAtMs || Infinity,
        database.fieldExpiryAt(key, 0)?.atMs ?? Infinity,
      );
  }
  return firstMs;
}

/** A savepoint does not cover the commands that no client's transaction may have, such as those on pins. They have checked the shards in advance. */
export function canBeRolledBack({ commands }: DataContext, calls: readonly InnerCall[]): boolean {
  return foundCalls(commands, calls).every(({ command }) => !command.flags.includes("no_multi"));
}

function mayReachKeys({ commands }: DataContext, { calls, id }: StoredPart): boolean {
  return roundOf(id) !== null && foundCalls(commands, calls).some(mayReachOtherKeys);
}

function failureOf(obstacle: Obstacle | null): Needs | string | null {
  if (obstacle === null || typeof obstacle === "string") return obstacle;
  const keys = typeof obstacle === "symbol" ? [] : [{ dbIndex: obstacle.dbIndex, key: obstacle.key }];
  return { keys, certainCount: keys.length, listings: [], isWhole: false };
}

/** Repeats here what the home has done to this shard's keys. */
function storeChanges(context: DataContext, part: StoredPart, ending: Ending): void {
  const { keyspace } = context;
  runCalls(context, ending.flushes ?? [], 2);
  if (ending.pieces.length > 0) context.feedWriter.keepEntriesOf(part.keys);
  for (const events of ending.events ?? []) keyspace.feeds.add(events);
  const changed = [...ending.removed, ...(ending.expiries ?? [])];
  // The home has sent the notifications for these keys; clients that cache them here have yet to be told.
  context.effects.recordResultsOf(() =>
    keyspace.changes.withOrigin("transaction", () => {
      for (const key of ending.removed) removeTravelled(keyspace, key);
      storePieces(keyspace, ending.pieces, (key) => changed.push(key) > 0);
      for (const expiry of ending.expiries ?? []) storeExpiry(keyspace, expiry);
    }),
  );
  for (const { key } of changed) keyspace.db(0).notice(key, "");
}
