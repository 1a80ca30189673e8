// The replicated state beside the keys that concerns streams, for snapshots and digests: their settings, and when waiting consumers can
// claim an entry.

import {
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import { streamSettingsOf, streamSettingValues } from "../../values/stream/stream-settings.ts";
import type { Keyspace } from "../keyspace.ts";
import type { Waiter } from "../waiters.ts";

const { MAX_SAFE_INTEGER } = Number;

/** Writes the replicated options for streams. */
export function* writeStreamSettings(
  { streamSettings }: Keyspace,
  writer: PartWriter,
): Generator<void, void, void> {
  for (const value of streamSettingValues(streamSettings)) writer.number(value);
  yield;
}

/** Reads what `writeStreamSettings` wrote. */
export function* readStreamSettings(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  const values = streamSettingValues(keyspace.streamSettings).map(() =>
    reader.integer("setting of streams", 0, MAX_SAFE_INTEGER),
  );
  const settings = streamSettingsOf(values);
  if (settings === null) throw reader.damage("a setting of streams is out of range");
  keyspace.streamSettings = settings;
}

/** The waiting calls of XREADGROUP with CLAIM. */
export function claimingWaiters({ waiters }: Keyspace): Waiter[] {
  return [...waiters.shared()].filter(({ claim }) => claim !== null);
}

/** Pauses after each waiter. */
export function* writeClaims(keyspace: Keyspace, writer: PartWriter): Generator<void, void, void> {
  const claiming = claimingWaiters(keyspace);
  writer.number(claiming.length);
  for (const { id, claim } of claiming) {
    writer.number(id);
    writer.number(claim!.idleMs);
    writer.number(claim!.atMs);
    yield;
  }
}

/** Reads what `writeClaims` wrote into a keyspace that has its waiters. */
export function* readClaims(first: PartReader, { waiters }: Keyspace): PartSteps<void> {
  let reader = first;
  for (let count = reader.integer("count of waiters", 1, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const waiter = waiters.get(reader.integer("number of a waiter", 1, MAX_SAFE_INTEGER));
    if (waiter === undefined) throw reader.damage("a claim has no waiter");
    waiters.setClaim(waiter, { idleMs: reader.double("idle time"), atMs: reader.double("time") });
  }
}
