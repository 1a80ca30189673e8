// What the requests of a cross-shard transaction may contain when a gateway sends them for a restricted user (../gateway-rights.ts). A shard
// runs their calls, sends values and stores values without asking whose they are. The arguments are those of `ShardFacts.permitsGateway`.

import type { GatewayRights } from "../../engine/shard-facts.ts";
import { idOfKey } from "../../engine/slots/footprint.ts";
import { type NamedKey, TextReader } from "../../engine/slots/text-lists.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import { readPiece } from "../key-copies.ts";
import { isPart } from "../piece-parts.ts";
import {
  type Commit,
  type Ending,
  type KeyExpiry,
  type Pieces,
  type Prepare,
  readCommit,
  readLastEnding,
  readOpening,
  readPrepare,
  readUsedKeys,
  withReadOnlyKeys,
} from "./messages.ts";
import { userOfPart } from "./stored-parts.ts";

/** For a request that begins with the keys that it waits for, which it looks up in its own database. */
export function permitsUsedKeys(args: readonly string[], rights: GatewayRights, dbIndex: number): boolean {
  const reader = new TextReader(args, 2);
  const { keys } = readUsedKeys(reader);
  return reader.isValid && rights.hasUser && keys.every(({ key }) => rights.mayName({ dbIndex, key }));
}

/** For RAFT.READ. */
export function permitsRead(args: readonly string[], rights: GatewayRights): boolean {
  const reader = new TextReader(args, 2);
  const { calls } = readOpening(reader);
  return reader.isValid && calls.every((call) => rights.mayCarry(call));
}

/** For RAFT.PREPARE. */
export function permitsPrepare(args: readonly string[], rights: GatewayRights): boolean {
  const reader = new TextReader(args, 2);
  const prepare = readPrepare(reader, args.at(-1)!);
  const { calls, listings, probes, sent, sentBytesMax, trialAtMs = 0 } = prepare;
  return (
    reader.isValid &&
    reader.isAtEnd &&
    rights.hasUser &&
    Math.max(trialAtMs, prepare.stubRequest?.asOfMs ?? 0) <= rights.clockMsMax &&
    [...calls, ...probes].every((call) => rights.mayCarry(call)) &&
    (sentBytesMax === 0 || sent.every((key) => rights.mayRead(key))) &&
    (listings ?? []).every(({ dbIndex }) => rights.mayListNames(dbIndex)) &&
    permitsStubs(prepare, rights)
  );
}

/** The home sends no stubs. A hash whose fields have all expired is sent with its value (stubs.ts). */
function permitsStubs({ home, keys, stubRequest }: Prepare, rights: GatewayRights): boolean {
  const { keyspace } = rights;
  if (stubRequest == null || home === keyspace.shard?.id) return true;
  const mayBeStub = (named: NamedKey): boolean =>
    rights.mayRead(named) ||
    (mayGather(named, rights) && keyspace.db(named.dbIndex).fieldExpiryAt(named.key, 0) === null);
  const guessed = stubRequest.guessedBytesMax === 0 ? [] : stubRequest.guessed;
  return keys.every(mayBeStub) && guessed.every((key) => rights.mayRead(key));
}

/** A script without keys in a pinned database is routed by the empty key. */
function mayGather(named: NamedKey, rights: GatewayRights): boolean {
  return named.key === "" || rights.mayName(named);
}

/** For RAFT.COMMIT. */
export function permitsCommit(args: readonly string[], rights: GatewayRights): boolean {
  const reader = new TextReader(args, 2);
  const commit = readCommit(reader);
  if (!reader.isValid || commit.readOnly !== null) return false;
  if (isOver(commit.id, rights)) return true;
  return (
    mayDecide(commit.id, rights) &&
    commit.endings.values().every((ending) => permitsEnding(ending, rights)) &&
    permitsGathered(commit, rights)
  );
}

/**
 * The values of gathered keys are what the gateway says, and the home sends a key back to its shard if that has changed. So it is told which
 * keys must not change: reading a stream as a group changes it, and so does a write to a linked time series.
 */
export function restrictedCommit(args: readonly string[], rights: GatewayRights): readonly string[] {
  if (!rights.keyspace.rules.guardsGatheredKeys) return args;
  const { gathered } = readCommit(new TextReader(args, 2));
  const readOnly = gathered.flatMap(({ keys }) => keys).filter((key) => !rights.mayWrite(key));
  return readOnly.length === 0 ? args : withReadOnlyKeys(args, readOnly);
}

/**
 * For one shard after the other, the home sets aside what it has under the names in `Gathered.keys`, and then stores that shard's values. It
 * restores only what it has set aside, so each name may occur once, and each value must come with its name. A read changes a key that has
 * expired, so a key that the user may not write must not have expired.
 */
function permitsGathered({ endings, gathered, stubs }: Commit, rights: GatewayRights): boolean {
  const keys = gathered.flatMap((each) => each.keys);
  const allIds = new Set(keys.map(idOfKey));
  const atMs = endings.values().reduce((latestMs, ending) => Math.max(latestMs, ending.atMs), 0);
  const mayStore = (ids: ReadonlySet<string>, stored: KeyExpiry): boolean =>
    ids.has(idOfKey(stored)) &&
    (stored.expireAtMs === 0 || stored.expireAtMs > atMs || rights.mayWrite(stored));
  return (
    allIds.size === keys.length &&
    keys.every((key) => mayGather(key, rights)) &&
    (stubs ?? []).every((stub) => mayStore(allIds, stub)) &&
    gathered.every(({ existing, keys: own, pieces }) => {
      const ids = new Set(own.map(idOfKey));
      return (
        existing.every((key) => ids.has(idOfKey(key))) && everyKeyIn(pieces, (key) => mayStore(ids, key))
      );
    })
  );
}

/** For RAFT.FINISH. The gateway itself may abort. */
export function permitsFinish(args: readonly string[], rights: GatewayRights): boolean {
  const reader = new TextReader(args, 3);
  const ending = reader.flag() ? readLastEnding(reader) : null;
  if (!reader.isValid) return false;
  if (ending === null || isOver(args[2]!, rights)) return true;
  return mayDecide(args[2]!, rights) && permitsEnding(ending, rights);
}

/**
 * The id cannot be prepared again, so an entry for it only repeats the outcome. If the user loses a permission during the commit, the
 * shards end the transaction themselves, and the gateway learns the outcome that way.
 */
function isOver(id: string, { keyspace: { shard } }: GatewayRights): boolean {
  return shard?.transactions.ended.has(id) === true && !shard.transactions.prepared.has(id);
}

/** The calls of an ending run as the user of the part, which counts for scripts. */
function mayDecide(id: string, { hasUser, keyspace, userName }: GatewayRights): boolean {
  const part = keyspace.shard?.transactions.prepared.get(id);
  return hasUser && (part === undefined || userNameOf(userOfPart(part)) === userName);
}

function permitsEnding(ending: Ending, rights: GatewayRights): boolean {
  const { atMs, calls, events = [], expiries = [], flushes = [], pieces, removed } = ending;
  const mayWrite = (key: NamedKey): boolean => rights.mayWrite(key);
  return (
    atMs <= rights.clockMsMax &&
    [...calls, ...flushes].every((call) => rights.mayCarry(call)) &&
    [...removed, ...expiries, ...events].every(mayWrite) &&
    everyKeyIn(pieces, mayWrite)
  );
}

/** Each key comes with the earliest expiry time of itself and its fields. Throws for a malformed piece. */
function everyKeyIn(pieces: Pieces, isPermitted: (key: KeyExpiry) => boolean): boolean {
  // Only a slot migration divides a piece into parts, or has pieces that delete keys.
  let areAllPermitted = !pieces.some(isPart);
  const refuse = (): void => void (areAllPermitted = false);
  for (const piece of areAllPermitted ? pieces : [])
    readPiece(piece, {
      emptied: refuse,
      gone: refuse,
      put(dbIndex, { expireAtMs, key, value }) {
        const fieldMs = value instanceof HashValue ? value.deadlines?.earliestMs : undefined;
        const firstMs = Math.min(expireAtMs || Infinity, fieldMs ?? Infinity);
        freeValue(value);
        if (!isPermitted({ dbIndex, key, expireAtMs: firstMs })) refuse();
      },
    });
  return areAllPermitted;
}
