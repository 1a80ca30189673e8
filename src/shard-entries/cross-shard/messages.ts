// The messages between the coordinator of a cross-shard transaction and its shards. A request is an internal command, and its reply
// an array of bulk strings; text-lists.ts has the encoding. Every logged request has the sender's clock as its first argument.
//
//   RAFT.PREPARE   to each participant     locks keys, and stores the part
//   RAFT.RENEW     to each participant     the coordinator is alive, and still waits for a shard
//   RAFT.TRY       to each participant     runs the part of a pipeline with scripts, and rolls it back
//   RAFT.COMMIT    to the home             the decision; runs the home's part
//   RAFT.RESOLVE   to the home             a participant asks for the decision, which is abort unless there is one
//   RAFT.FINISH    to each participant     runs or drops the part
//   RAFT.FORGET    to the home             all participants have finished
//   RAFT.READ, RAFT.VALIDATE               the two rounds of a read; not logged
//   RAFT.AWAIT                             waits until a blocking command may have something to take; not logged
//   RAFT.RESERVE, RAFT.RELEASE             the same in the log, with a place among the blocked clients
//
// The optional fields came with feature level 16, and are written last. Requests have them only if their id is that of a round, and replies only if they are set.
// Those about stubs came with level 17. They follow all others, and are left out unless they are set. So are the limits on growth, of level 20.

import type { UsedKeys } from "../../engine/shard-facts.ts";
import type { KeysOfShards } from "../../engine/slots/all-shards-view.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import type { WatchedKey } from "../../engine/transactions/watch-tokens.ts";
import type { KeyEvents } from "../../keyspace/feeds/feed.ts";
import type { ValueType } from "../../values/value.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { type NamedKey, type TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { roundOf } from "../../shard-state/transactions.ts";
import {
  readDetails,
  readExpiry,
  readKeysOfShards,
  readNeeds,
  readSizes,
  readStubs,
  writeDetails,
  writeExpiry,
  writeKeysOfShards,
  writeNeeds,
  writeSizes,
  writeStubs,
} from "./message-fields.ts";

/** The command that waits in order to reserve a key (commands/waiting/reservations.ts). */
export const reserveName = "raft.reserve";

/** Keys with their values, as pieces of a slot migration (shard-entries/key-copies.ts). */
export type Pieces = readonly (readonly string[])[];

/** What both a read and a PREPARE begin with. */
export interface Opening extends UsedKeys {
  /** The client's commands, for which the user needs permission; sent to one of the shards. */
  readonly checked: readonly InnerCall[];
  readonly watched: readonly WatchedKey[];
  readonly protocol: 2 | 3;
  /** The calls are separate commands of pipelines (pipelines.ts), whose permissions this shard checks. From feature level 15 on. */
  readonly isPipeline: boolean;
  readonly calls: readonly InnerCall[];
}

/** How a shard runs its calls. */
export type PartCalls = Pick<Opening, "calls" | "isPipeline" | "protocol">;

/** The protocol is written as 4 or 5 for a pipeline. */
export function writePartCalls(writer: TextWriter, { calls, isPipeline, protocol }: PartCalls): TextWriter {
  return writer.number(isPipeline ? protocol + 2 : protocol).calls(calls);
}

/** The inverse of `writePartCalls`. */
export function readPartCalls(reader: TextReader): PartCalls {
  const form = reader.number();
  return {
    protocol: form === 3 || form === 5 ? 3 : 2,
    isPipeline: form === 4 || form === 5,
    calls: reader.calls(),
  };
}

export interface Prepare extends Opening {
  readonly id: string;
  readonly home: ShardId;
  readonly needsMemory: boolean;
  /** Reads to run now, on whose replies the rest of the transaction depends. */
  readonly probes: readonly InnerCall[];
  /** Keys to measure, and to send if they have at most `sentBytesMax` together. */
  readonly sent: readonly NamedKey[];
  readonly sentBytesMax: number;
  /** Keys of which only the existence matters. */
  readonly overwritten: readonly NamedKey[];
  /** For a transaction that uses all keys: patterns, in the place of keys, of the names to send; else null. */
  readonly listings?: readonly NamedKey[] | null;
  /** The time at which to try the calls; 0 if they are not tried. */
  readonly trialAtMs?: number;
  /** It may take elements, and is refused while one of its keys is reserved for a blocked client. */
  readonly givesWay?: boolean;
  /** Set if the keys that are not in `sent` are wanted as stubs. */
  readonly stubRequest?: StubRequest | null;
  /** The part is to run with the permissions that its user has now. From feature level 20 on. */
  readonly fixesPermissions?: boolean;
}

export interface StubRequest {
  /** Keys whose values may be needed, the most likely first. They are sent as far as they fit into `guessedBytesMax`. */
  readonly guessed: readonly NamedKey[];
  readonly guessedBytesMax: number;
  /** If not 0, the whole shard has been locked since this time, and reports its keys as they were then. */
  readonly asOfMs: number;
}

/** A key with its expiry time; 0 for none. */
export interface KeyExpiry extends NamedKey {
  readonly expireAtMs: number;
}

/** An existing key without its value (stubs.ts). */
export interface Stub extends KeyExpiry {
  readonly type: ValueType;
  /** As MEMORY USAGE counts. It is sent only behind a limit on growth, and 0 means unknown. */
  readonly sizeBytes?: number;
}

/** What a round has lacked. It was rolled back, and has kept its locks. */
export interface Needs {
  /** The undeclared keys that it has used, in the order of their first use. */
  readonly keys: readonly NamedKey[];
  /** How many of `keys` were used before the round's first guess. */
  readonly certainCount: number;
  /** It uses all keys, and needs the names that match `listings`. */
  readonly isWhole: boolean;
  readonly listings: readonly NamedKey[];
  /** From a round with stubs. Its `listings` are all that it has used, and not only those that it has lacked. */
  readonly details?: NeedsDetails | null;
}

/** "Certain" is what a round has used before it went on with guesses. */
export interface NeedsDetails {
  /** The keys, declared or not, whose stored values it has needed, in the order of their first use. */
  readonly reads: readonly NamedKey[];
  readonly certainReadCount: number;
  readonly certainListingCount: number;
  readonly isWholeCertain: boolean;
}

/** For the home of a transaction that uses all keys. */
export interface AllKeys extends KeysOfShards {
  readonly listings: readonly NamedKey[];
}

export interface Prepared {
  /**
   * `stale`: the id is too old or too new by this shard's clock, or has ended. `changed`: a watched key has changed. Neither locks
   * anything.
   */
  readonly outcome: "prepared" | "stale" | "changed";
  readonly clockMs: number;
  /** From this time on, a watched, probed or overwritten key may have expired; 0 for never. */
  readonly expiryMs: number;
  readonly probes: readonly string[];
  readonly sentBytes: number;
  readonly pieces: Pieces;
  /** Those of `overwritten` that exist. */
  readonly existing: readonly NamedKey[];
  /** For a lock on the whole shard: all owners of slots that it knows. */
  readonly owners: readonly ShardId[];
  /** For `Prepare.listings`; null if there are too many names. */
  readonly listed?: KeysOfShards | null;
  /** What the calls have lacked when they were tried. */
  readonly needs?: Needs | null;
  /** The shard is out of memory. */
  readonly isFull?: boolean;
  /** For `Prepare.stubRequest`. `guessedBytes` is the size of all guessed values, sent or not. */
  readonly stubbed?: { readonly stubs: readonly Stub[]; readonly guessedBytes: number } | null;
  /** The shard is short of disk space, and not of memory. Only with `stubbed`. */
  readonly lacksDisk?: boolean;
  /** Only with `stubbed`, and only if the shard is short of space. */
  readonly limit?: GrowthLimit | undefined;
  /** The size of the replies when the calls were tried. It is written first, and only for a request with a reply limit. */
  readonly replyBytes?: number | undefined;
  /** For `Prepare.fixesPermissions`: the part's trial holds from `clockMs` until this time. It is written behind `permissionsCrc`. */
  readonly triedUntilMs?: number | undefined;
  /** For `Prepare.fixesPermissions`: the CRC-32 of those permissions. It is written behind `replyBytes`. */
  readonly permissionsCrc?: number | undefined;
}

/** What the home may make of a shard's keys, in bytes as MEMORY USAGE counts them. */
export interface GrowthLimit {
  readonly growthBytesMax: number;
  /** The size of the keys that change, which are sent back whole. */
  readonly changedBytesMax: number;
}

/** A message is published before the stored call at `at`. With `isOwn`, that call publishes it. */
export interface MessagePlace {
  readonly at: number;
  readonly isOwn: boolean;
}

/** How a participant finishes a committed transaction. */
export interface Ending {
  /** The time at which all parts run. */
  readonly atMs: number;
  /** Whether it runs the calls that it has stored. */
  readonly runsPart: boolean;
  /** For a part that was tried by RAFT.TRY: how many of those calls it runs. Written in the place of `runsPart`, as 2 or more. */
  readonly triedCount?: number | undefined;
  /** Calls to run after the stored ones. For a tried part, the messages that the scripts of all shards publish. */
  readonly calls: readonly InnerCall[];
  /** Where each of those messages belongs. Encoded after `removed`, if a tried part has any. */
  readonly messagePlaces?: readonly MessagePlace[];
  /** The participant's keys that the home has changed, and those that it has removed. */
  readonly pieces: Pieces;
  readonly removed: readonly NamedKey[];
  /** The events of those keys, for change feeds. They are encoded only in a decision, at its end, and only if there are any. */
  readonly events?: readonly KeyEvents[];
  /** The commands that have flushed databases, which run first. Encoded after the events. */
  readonly flushes?: readonly InnerCall[];
  /** The stubs whose expiry times the home has changed. Encoded after the flushes. */
  readonly expiries?: readonly KeyExpiry[];
}

/** The keys of one other shard, for a home that runs the whole transaction. */
export interface Gathered {
  readonly shardId: ShardId;
  readonly keys: readonly NamedKey[];
  readonly pieces: Pieces;
  readonly existing: readonly NamedKey[];
}

export interface Commit {
  readonly id: string;
  /** Of all participants, the home included. */
  readonly endings: ReadonlyMap<ShardId, Ending>;
  readonly gathered: readonly Gathered[];
  /** The home runs the whole transaction, even if no other shard has keys of it. */
  readonly isGathered?: boolean;
  readonly allKeys?: AllKeys | null;
  /** A participant is out of memory, so the home's scripts run as if it were too. */
  readonly isFull?: boolean;
  /** Those of all other shards, for a round with stubs. */
  readonly stubs?: readonly Stub[] | null;
  /** `Prepared.limit` of the other shards that have one. Only with `stubs`. */
  readonly growthLimits?: ReadonlyMap<ShardId, GrowthLimit>;
  /** Gathered keys that must not change. The home's leader adds them to a gateway's request, from feature level 18 on. */
  readonly readOnly?: readonly NamedKey[] | null;
}

/** The reply to RENEW, COMMIT, RESOLVE and FINISH. */
export interface Outcome {
  /** `unknown`: the shard does not remember the transaction. */
  readonly outcome: "committed" | "aborted" | "unknown";
  readonly clockMs: number;
  /** The replies of the part's calls, encoded for the client; null if they are no longer known. */
  readonly replies: readonly string[] | null;
  /** Encoded endings that the receiver cannot know by itself. */
  readonly endings: ReadonlyMap<ShardId, readonly string[]>;
  /** Why the COMMIT has aborted its round. */
  readonly needs?: Needs | null;
}

/** Begins a request. */
export function requestWriter(name: string, clockMs: number, used?: UsedKeys): TextWriter {
  const writer = new TextWriter().text(name).number(clockMs);
  return used === undefined ? writer : writer.flag(used.isWhole).keys(used.keys);
}

/** Reads the keys with which a request begins. */
export function readUsedKeys(reader: TextReader): UsedKeys {
  return { isWhole: reader.flag(), keys: reader.keys() };
}

/** Begins a RAFT.PREPARE or RAFT.READ. */
export function openingWriter(name: string, clockMs: number, opening: Opening): TextWriter {
  const writer = requestWriter(name, clockMs, opening).calls(opening.checked);
  writer.list(opening.watched, ({ dbIndex, key, token }) => writer.number(dbIndex).text(key).text(token));
  return writePartCalls(writer, opening);
}

/** Reads what `openingWriter` wrote after the clock. */
export function readOpening(reader: TextReader): Opening {
  const { isWhole, keys } = readUsedKeys(reader);
  const checked = reader.calls();
  const watched = reader.list(() => ({ ...reader.key(), token: reader.text() }));
  return { isWhole, keys, checked, watched, ...readPartCalls(reader) };
}

const permissionsWord = "permissions";

/** The id is the last argument. */
export function prepareArgs(clockMs: number, prepare: Prepare): readonly string[] {
  const writer = openingWriter("raft.prepare", clockMs, prepare);
  if (prepare.fixesPermissions === true) writer.text(permissionsWord);
  writer.text(prepare.home).flag(prepare.needsMemory);
  writer.calls(prepare.probes).keys(prepare.sent).number(prepare.sentBytesMax).keys(prepare.overwritten);
  if (roundOf(prepare.id) !== null)
    writer
      .optional(prepare.listings, (listings) => writer.keys(listings))
      .number(prepare.trialAtMs ?? 0)
      .flag(prepare.givesWay === true);
  const { stubRequest } = prepare;
  if (stubRequest != null)
    writer.keys(stubRequest.guessed).number(stubRequest.guessedBytesMax).number(stubRequest.asOfMs);
  return writer.text(prepare.id).texts;
}

/** Reads a RAFT.PREPARE with this id after its clock. */
export function readPrepare(reader: TextReader, id: string): Prepare {
  return {
    ...readOpening(reader),
    fixesPermissions: reader.skips(permissionsWord),
    home: reader.text(),
    needsMemory: reader.flag(),
    probes: reader.calls(),
    sent: reader.keys(),
    sentBytesMax: reader.number(),
    overwritten: reader.keys(),
    ...(roundOf(id) !== null && {
      listings: reader.optional(() => reader.keys()),
      trialAtMs: reader.number(),
      givesWay: reader.flag(),
      stubRequest:
        reader.leftCount > 1
          ? { guessed: reader.keys(), guessedBytesMax: reader.number(), asOfMs: reader.number() }
          : null,
    }),
    id: reader.text(),
  };
}

const replyBytesWord = "reply-bytes";
const triedUntilWord = "tried-until";
const lacksDiskWord = "lacks-disk";
const noStubs: Prepared["stubbed"] = { stubs: [], guessedBytes: 0 };

/** The reply of RAFT.PREPARE. */
export function preparedTexts(prepared: Prepared): readonly string[] {
  const writer = new TextWriter();
  if (prepared.replyBytes !== undefined) writer.text(replyBytesWord).number(prepared.replyBytes);
  if (prepared.permissionsCrc !== undefined) writer.text(permissionsWord).number(prepared.permissionsCrc);
  if (prepared.triedUntilMs !== undefined) writer.text(triedUntilWord).number(prepared.triedUntilMs);
  writer.text(prepared.outcome).number(prepared.clockMs).number(prepared.expiryMs);
  writePieces(writer.textList(prepared.probes).number(prepared.sentBytes), prepared.pieces);
  writer.keys(prepared.existing).textList(prepared.owners);
  const { isFull, lacksDisk, limit, listed, needs } = prepared;
  // The kind of a shortage has its place behind the stubs.
  const stubbed = prepared.stubbed ?? (isFull === true && lacksDisk === true ? noStubs : null);
  if (listed == null && needs == null && isFull !== true && stubbed == null) return writer.texts;
  writer.optional(listed, (keys) => writeKeysOfShards(writer, keys));
  writeNeeds(writer, needs).flag(isFull === true);
  if (stubbed == null) return writer.texts;
  writeStubs(writer, stubbed.stubs).number(stubbed.guessedBytes);
  if (lacksDisk === true) writer.text(lacksDiskWord);
  if (limit !== undefined) writeSizes(writeLimit(writer, limit), stubbed.stubs);
  return writer.texts;
}

/** The inverse of `preparedTexts`. */
export function readPrepared(reader: TextReader): Prepared {
  const replyBytes = reader.skips(replyBytesWord) ? reader.number() : undefined;
  const permissionsCrc = reader.skips(permissionsWord) ? reader.number() : undefined;
  const triedUntilMs = reader.skips(triedUntilWord) ? reader.number() : undefined;
  const outcome = reader.text();
  const prepared: Prepared = {
    ...(triedUntilMs !== undefined && { triedUntilMs }),
    ...(replyBytes !== undefined && { replyBytes }),
    ...(permissionsCrc !== undefined && { permissionsCrc }),
    outcome: outcome === "prepared" || outcome === "changed" ? outcome : "stale",
    clockMs: reader.number(),
    expiryMs: reader.number(),
    probes: reader.textList(),
    sentBytes: reader.number(),
    pieces: readPieces(reader),
    existing: reader.keys(),
    owners: reader.textList(),
    listed: reader.optional(() => readKeysOfShards(reader)),
    needs: readNeeds(reader),
    isFull: !reader.isAtEnd && reader.flag(),
    stubbed: reader.isAtEnd ? null : { stubs: readStubs(reader), guessedBytes: reader.number() },
    ...(reader.skips(lacksDiskWord) && { lacksDisk: true }),
    limit: reader.isAtEnd ? undefined : readLimit(reader),
  };
  const { stubbed } = prepared;
  if (stubbed == null || reader.isAtEnd) return prepared;
  return { ...prepared, stubbed: { ...stubbed, stubs: readSizes(reader, stubbed.stubs) } };
}

function writeLimit(writer: TextWriter, { changedBytesMax, growthBytesMax }: GrowthLimit): TextWriter {
  return writer.number(growthBytesMax).number(changedBytesMax);
}

function readLimit(reader: TextReader): GrowthLimit {
  return { growthBytesMax: reader.number(), changedBytesMax: reader.number() };
}

/** As a home stores it in a decision, and RAFT.FINISH carries it. */
export function endingTexts({
  atMs,
  runsPart,
  triedCount,
  calls,
  messagePlaces = [],
  pieces,
  removed,
  events = [],
  flushes = [],
  expiries = [],
}: Ending): readonly string[] {
  const form = triedCount === undefined ? Number(runsPart) : triedCount + 2;
  const writer = writePieces(new TextWriter().number(atMs).number(form).calls(calls), pieces).keys(removed);
  for (const { at, isOwn } of messagePlaces) writer.number(at).flag(isOwn);
  if (events.length + flushes.length + expiries.length > 0) writer.keyEvents(events);
  if (flushes.length + expiries.length > 0) writer.calls(flushes);
  return (expiries.length > 0 ? writer.list(expiries, (each) => writeExpiry(writer, each)) : writer).texts;
}

/** The inverse of `endingTexts`, up to the events. */
export function readEnding(reader: TextReader): Ending {
  const [atMs, form] = [reader.number(), reader.number()];
  const calls = reader.calls();
  const ending = { atMs, runsPart: form > 0, calls, pieces: readPieces(reader), removed: reader.keys() };
  if (form <= 1) return ending;
  const messagePlaces = calls.map(() => ({ at: reader.number(), isOwn: reader.flag() }));
  return { ...ending, triedCount: form - 2, messagePlaces };
}

/** The inverse of `endingTexts`, for the last texts of a request. */
export function readLastEnding(reader: TextReader): Ending {
  return {
    ...readEnding(reader),
    events: reader.keyEvents(),
    flushes: reader.isAtEnd ? [] : reader.calls(),
    expiries: reader.isAtEnd ? [] : reader.list(() => readExpiry(reader)),
  };
}

/** The RAFT.COMMIT for the home. */
export function commitArgs(clockMs: number, commit: Commit): readonly string[] {
  const { id, endings, gathered } = commit;
  const writer = requestWriter("raft.commit", clockMs).text(id);
  writer.list([...endings], ([shardId, ending]) => {
    writer.text(shardId);
    for (const text of endingTexts(ending)) writer.text(text);
  });
  writer.list(gathered, ({ shardId, keys, pieces, existing }) =>
    writePieces(writer.text(shardId).keys(keys), pieces).keys(existing),
  );
  if (roundOf(id) === null) return writer.texts;
  writer.flag(commit.isGathered === true).flag(commit.isFull === true);
  writer.optional(commit.allKeys, (all) => writeKeysOfShards(writer, all).keys(all.listings));
  if (commit.stubs == null) return writer.texts;
  writeStubs(writer, commit.stubs);
  const limits = [...(commit.growthLimits ?? [])];
  if (limits.length === 0) return writer.texts;
  writer.list(limits, ([shardId, limit]) => writeLimit(writer.text(shardId), limit));
  return writeSizes(writer, commit.stubs).texts;
}

/** It follows the id, where older builds expect a number. */
const readOnlyWord = "read-only";

/** Adds `Commit.readOnly` to a RAFT.COMMIT. */
export function withReadOnlyKeys(args: readonly string[], keys: readonly NamedKey[]): readonly string[] {
  return args.slice(0, 3).concat(new TextWriter().text(readOnlyWord).keys(keys).texts, args.slice(3));
}

/** Reads a RAFT.COMMIT after its clock. */
export function readCommit(reader: TextReader): Commit {
  const commit: Commit = {
    id: reader.text(),
    readOnly: reader.skips(readOnlyWord) ? reader.keys() : null,
    endings: new Map(reader.list(() => [reader.text(), readEnding(reader)] as const)),
    gathered: reader.list(() => ({
      shardId: reader.text(),
      keys: reader.keys(),
      pieces: readPieces(reader),
      existing: reader.keys(),
    })),
    isGathered: !reader.isAtEnd && reader.flag(),
    isFull: !reader.isAtEnd && reader.flag(),
    allKeys: reader.optional(() => ({ ...readKeysOfShards(reader), listings: reader.keys() })),
    stubs: reader.isAtEnd ? null : readStubs(reader),
    growthLimits: new Map(
      reader.isAtEnd ? [] : reader.list(() => [reader.text(), readLimit(reader)] as const),
    ),
  };
  return commit.stubs == null || reader.isAtEnd
    ? commit
    : { ...commit, stubs: readSizes(reader, commit.stubs) };
}

/** The RAFT.RENEW for a participant. Nothing is ordered after it, so it has no time. */
export function renewArgs(id: string): readonly string[] {
  return requestWriter("raft.renew", 0).text(id).texts;
}

/** The RAFT.RESOLVE by which a participant asks the home. */
export function resolveArgs(clockMs: number, id: string, participant: ShardId): readonly string[] {
  return requestWriter("raft.resolve", clockMs).text(id).text(participant).texts;
}

/** `ending` is encoded; null to abort. */
export function finishArgs(clockMs: number, id: string, ending: readonly string[] | null): readonly string[] {
  return [
    ...requestWriter("raft.finish", clockMs)
      .text(id)
      .flag(ending !== null).texts,
    ...(ending ?? []),
  ];
}

/** The RAFT.FORGET for the home of `ids`. */
export function forgetArgs(clockMs: number, ids: readonly string[]): readonly string[] {
  return requestWriter("raft.forget", clockMs).textList(ids).texts;
}

/** Encodes an `Outcome`. */
export function outcomeTexts({ outcome, clockMs, replies, endings, needs }: Outcome): readonly string[] {
  const writer = new TextWriter()
    .text(outcome)
    .number(clockMs)
    .flag(replies !== null);
  writer.textList(replies ?? []);
  writer.list([...endings], ([shardId, texts]) => writer.text(shardId).textList(texts));
  if (needs != null) writeNeeds(writer, needs);
  return (needs?.details == null ? writer : writeDetails(writer, needs.details)).texts;
}

/** The inverse of `outcomeTexts`. */
export function readOutcome(reader: TextReader): Outcome {
  const outcome = reader.text();
  const clockMs = reader.number();
  const hasReplies = reader.flag();
  const replies = reader.textList();
  const endings = new Map(reader.list(() => [reader.text(), reader.textList()] as const));
  const needs = readNeeds(reader);
  return {
    outcome: outcome === "committed" || outcome === "aborted" ? outcome : "unknown",
    clockMs,
    replies: hasReplies ? replies : null,
    endings,
    needs: needs === null || reader.isAtEnd ? needs : { ...needs, details: readDetails(reader) },
  };
}

/** The inverse of `readPieces`. */
export function writePieces(writer: TextWriter, pieces: Pieces): TextWriter {
  return writer.list(pieces, (texts) => writer.textList(texts));
}

/** The inverse of `writePieces`. */
export function readPieces(reader: TextReader): Pieces {
  return reader.list(() => reader.textList());
}
