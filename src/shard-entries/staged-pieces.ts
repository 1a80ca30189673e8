// The pieces of a stepwise slot migration, which the target applies to its staging (keyspace/staging.ts) on arrival. A
// piece is a list of sections. Each section has its kind, the count of its texts, and the texts:
//
//   keys      a piece of key-copies.ts: small keys, and deleted keys
//   chunks    how many came before, 1 if these are the last, chunks of a snapshot with one large key
//   replay    key, "database fromVersion toVersion size dataBytes expireAtMs", "level streamSettings… [duplicatePolicy]", then changes
//             (key-journal.ts)
//   emptied   database
//
// A section that does not fit is not applied, or removes its key. The digest then differs, and the target refuses the migration.

import { recordGarbage } from "../base/command-garbage.ts";
import type { RandomState } from "../base/random.ts";
import { isReplayable } from "../engine/slots/key-journal.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { SnapshotFormatError } from "../keyspace/snapshots/snapshot-chunk.ts";
import { IncomingKey } from "../keyspace/incoming-key.ts";
import { leaveBytes } from "../keyspace/left-behind.ts";
import type { Staging } from "../keyspace/staging.ts";
import { isString } from "../values/value.ts";
import { noReply } from "../resp/no-reply.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { streamSettingsOf, streamSettingValues } from "../values/stream/stream-settings.ts";
import { duplicatePolicies } from "../values/time-series/settings.ts";
import type { DataContext } from "../engine/context.ts";
import { nobody } from "../engine/call.ts";
import { Execution } from "../engine/execution.ts";
import { levelToAccept, readPiece } from "./key-copies.ts";
import { defaultLimits, type Limits } from "../keyspace/limits.ts";

export type SectionKind = "keys" | "chunks" | "replay" | "emptied";

/** Changing it needs a feature level. */
const emptiedPerPieceMax = 2000;
const copiesOfPiece = 3;

const replayLimits: Limits = { ...defaultLimits, scriptSteps: Number.MAX_SAFE_INTEGER };

/** False when the piece has more work left: it must be sent again. */
export function applyPiece(context: DataContext, staging: Staging, piece: readonly string[]): boolean {
  const { keyspace } = context;
  for (let at = 0; at < piece.length;) {
    const kind = piece[at];
    const end = at + 2 + (Number(piece[at + 1]) >>> 0);
    const texts = piece.slice(at + 2, end);
    at = end;
    if (kind === "keys") applyKeys(keyspace, staging, texts);
    else if (kind === "chunks") applyChunks(keyspace, staging, texts);
    else if (kind === "replay") applyReplay(context, staging, texts);
    else if (kind === "emptied") {
      const database = keyspace.databases[Number(texts[0])];
      if (database !== undefined && !staging.removeSome(database, emptiedPerPieceMax)) return false;
    }
  }
  staging.store.packCollections();
  recordPieceGarbage(piece);
  return true;
}

/** For the source and the target. Both keep a piece until the target has committed it, so its copies may outlive a young collection. */
export function recordPieceGarbage(piece: readonly string[]): void {
  const bytes = copiesOfPiece * piece.reduce((sum, { length }) => sum + length, 0);
  leaveBytes(bytes);
  recordGarbage(bytes);
}

function applyKeys(keyspace: Keyspace, staging: Staging, texts: readonly string[]): void {
  let isReadable = true;
  try {
    readPiece(texts, {
      // A flush has a section of its own.
      emptied: () => undefined,
      gone: (dbIndex, key) => {
        const database = keyspace.databases[dbIndex];
        if (database !== undefined && staging.versionOf(dbIndex, key) !== 0) staging.remove(database, key);
        keyspace.heldNotifications.forget(dbIndex, key);
      },
      put(dbIndex, stored, version) {
        isReadable &&= levelToAccept(stored.value) <= keyspace.level;
        if (isReadable) staging.putSmall(keyspace.db(dbIndex), { ...stored, version });
      },
    });
  } catch (error) {
    if (!(error instanceof SnapshotFormatError)) throw error;
  }
}

function applyChunks(keyspace: Keyspace, staging: Staging, texts: readonly string[]): void {
  const [countBefore, isLast, ...chunks] = texts;
  if (countBefore === "0") staging.receive(new IncomingKey());
  const { incoming } = staging;
  if (incoming === null || String(incoming.chunkCount) !== countBefore) return;
  for (const chunk of chunks) incoming.add(chunk, keyspace.tier);
  if (isLast !== "1") return;
  const read = incoming.finish();
  if (read !== null && levelToAccept(read.stored.value) <= keyspace.level)
    staging.putLarge(keyspace.db(read.dbIndex), read.stored);
  staging.receive(null);
}

function applyReplay({ keyspace, commands }: DataContext, staging: Staging, texts: readonly string[]): void {
  const [key = "", facts = "", rules = ""] = texts;
  const [dbIndex = -1, fromVersion, toVersion = 0, size, dataBytes, expireAtMs = 0] = numbersIn(facts);
  const [level = 0, ...settings] = numbersIn(rules);
  const database = keyspace.databases[dbIndex];
  if (database === undefined || staging.versionOf(dbIndex, key) !== fromVersion) return;
  const large = staging.largeKeys(dbIndex);
  const before = large.find(key);
  const streamSettings = streamSettingsOf(settings);
  if (before === undefined || streamSettings === null) return;
  // The key was alive during each of the calls, even if it has expired since.
  large.clearExpiry(before);
  const { store } = staging;
  const own = { level: store.level, streamSettings: store.streamSettings };
  Object.assign(store, { level, streamSettings });
  const policy = duplicatePolicies[settings[streamSettingValues(streamSettings).length] ?? -1];
  if (policy !== undefined) store.settings.set("ts-duplicate-policy", policy);
  // The source has run these calls, perhaps with a raised limit on their work.
  store.limits = store.rules.budgetsWrites ? replayLimits : defaultLimits;
  const execution = new Execution(store, commands);
  for (let at = 3; at < texts.length;) {
    const head = numbersIn(texts[at] ?? "");
    const end = at + 1 + ((head[0] ?? 0) >>> 0);
    replayChange(execution, { dbIndex, key }, head, texts.slice(at + 1, end));
    at = end;
  }
  Object.assign(store, own);
  store.settings.delete("ts-duplicate-policy");
  const entry = large.peek(key);
  const value = entry?.value ?? "";
  if (entry === undefined || isString(value) || value.size !== size || value.dataBytes !== dataBytes)
    return staging.remove(database, key);
  if (expireAtMs > 0) large.setExpiry(entry, expireAtMs);
  staging.setVersion(dbIndex, key, toVersion);
}

function replayChange(
  execution: Execution,
  { dbIndex, key }: { readonly dbIndex: number; readonly key: string },
  [, atMs = 0, isFieldExpiry, ...random]: readonly number[],
  args: readonly string[],
): void {
  if (isFieldExpiry === 1) {
    const large = execution.keyspace.db(databaseCount + dbIndex);
    const entry = large.find(key);
    const hash = entry?.object;
    if (entry === undefined || !(hash instanceof HashValue) || !hash.deadlines?.size) return;
    hash.delete(hash.deadlines.earliestField);
    return large.changed(entry);
  }
  const found = args.length === 0 ? null : execution.commands.lookup(args);
  if (found?.kind !== "command" || found.command.scope !== "data" || !isReplayable(found.command)) return;
  const { command } = found;
  if (random.length === 4) execution.random.state = random as readonly number[] as RandomState;
  execution.within(
    { atMs, caller: nobody, refusalOf: null, isOneCommand: false, hasPatternKeys: false, isReplay: true },
    () => execution.execute(command, args, databaseCount + dbIndex, noReply),
  );
}

function numbersIn(text: string): readonly number[] {
  return text.split(" ").map((word) => Number(word) || 0);
}
