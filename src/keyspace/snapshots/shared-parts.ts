// Definitions, settings, limits, blocked commands and the live import, as numbers and texts for snapshots and digests. Each part
// is written only if it is present, so that a build that does not know a part can read every state without it.

import type { PartReader, PartSteps, PartWriter } from "../../values/collections/collection.ts";
import { anyInteger, more } from "../../values/collections/collection.ts";
import { databaseCount } from "../database-count.ts";
import { basicDefinitionKinds, type DefinitionKind } from "../definitions.ts";
import { DefinitionVersions, sharedKinds } from "../definition-versions.ts";
import type { Keyspace } from "../keyspace.ts";
import { evictionScopes } from "../limits.ts";
import { valueTypeNames } from "../../values/table.ts";
import { type Wait, Waiter } from "../waiters.ts";

const { MAX_SAFE_INTEGER } = Number;

/** Pauses after every few texts, as collections do. */
export function* writeDefinitions(
  { definitions }: Keyspace,
  writer: PartWriter,
  kinds: readonly DefinitionKind[] = basicDefinitionKinds,
): Generator<void, void, void> {
  for (const kind of kinds) {
    writer.number(definitions.count(kind));
    for (const [name, text] of definitions.entries(kind)) {
      writer.text(name);
      writer.text(text);
      yield;
    }
  }
}

/** Reads what `writeDefinitions` wrote into a keyspace without any. */
export function* readDefinitions(
  first: PartReader,
  { definitions }: Keyspace,
  kinds: readonly DefinitionKind[] = basicDefinitionKinds,
): PartSteps<void> {
  let reader = first;
  for (const kind of kinds) {
    reader = yield* more(reader);
    for (let count = reader.integer("count of definitions", 0, MAX_SAFE_INTEGER); count > 0; count--) {
      reader = yield* more(reader);
      const name = reader.text();
      definitions.set(kind, name, reader.text());
    }
  }
}

/** Pauses after each. */
export function* writeDefinitionVersions(
  { editions }: Keyspace,
  writer: PartWriter,
): Generator<void, void, void> {
  writer.number(editions?.size ?? 0);
  for (const { kind, name, atMs, shardId } of editions?.after(0) ?? []) {
    writer.number(sharedKinds.indexOf(kind));
    writer.number(atMs);
    writer.text(name);
    writer.text(shardId);
    yield;
  }
}

/** Reads what `writeDefinitionVersions` wrote into a keyspace without any. */
export function* readDefinitionVersions(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const editions = new DefinitionVersions();
  let reader = first;
  for (let count = reader.integer("count of versions", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const kind = sharedKinds[reader.integer("kind of definition", 0, sharedKinds.length - 1)] ?? "user";
    const atMs = anyInteger(reader, "time");
    const name = reader.text();
    editions.take(kind, name, { atMs, shardId: reader.text() });
  }
  keyspace.editions = editions;
}

/** Pauses after every setting. */
export function* writeSettings({ settings }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.number(settings.size);
  for (const [name, text] of settings) {
    writer.text(name);
    writer.text(text);
    yield;
  }
}

/** Reads what `writeSettings` wrote into a keyspace without any. */
export function* readSettings(first: PartReader, { settings }: Keyspace): PartSteps<void> {
  let reader = first;
  for (let count = reader.integer("count of settings", 1, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const name = reader.text();
    settings.set(name, reader.text());
  }
}

/** Writes the importer and the position of a live import. */
export function* writeLiveImport({ following }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.text(following?.importer ?? "");
  writer.text(following?.position ?? "");
  yield;
}

/** Reads what `writeLiveImport` wrote into a keyspace without a live import. */
export function* readLiveImport(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  keyspace.following = { importer: reader.text(), position: reader.text() };
}

/** Writes the replicated limits. */
export function* writeLimits({ limits }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.number(limits.memoryBytes);
  writer.number(evictionScopes.indexOf(limits.evicts));
  writer.number(limits.scriptSteps);
  yield;
}

/** Reads what `writeLimits` wrote. */
export function* readLimits(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  keyspace.limits = {
    memoryBytes: reader.integer("memory limit", 0, MAX_SAFE_INTEGER),
    evicts: evictionScopes[reader.integer("eviction scope", 0, evictionScopes.length - 1)] ?? "none",
    scriptSteps: reader.integer("step limit", 0, MAX_SAFE_INTEGER),
  };
}

/** Pauses after each script. */
export function* writeRefusedScripts(
  { refusedScripts }: Keyspace,
  writer: PartWriter,
): Generator<void, void, void> {
  writer.number(refusedScripts.size);
  for (const [id, untilMs] of refusedScripts) {
    writer.text(id);
    writer.number(untilMs);
    yield;
  }
}

/** Reads what `writeRefusedScripts` wrote. */
export function* readRefusedScripts(first: PartReader, { refusedScripts }: Keyspace): PartSteps<void> {
  let reader = first;
  for (let count = reader.integer("count of scripts", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    refusedScripts.set(reader.text(), reader.double("time"));
  }
}

/** Writes how many waiter ids have been issued. */
export function* writeWaiterCount({ waiters }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.number(waiters.issuedCount);
  yield;
}

/** Reads what `writeWaiterCount` wrote. */
export function* readWaiterCount(first: PartReader, { waiters }: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  waiters.issuedCount = reader.integer("count of waiter ids", 0, MAX_SAFE_INTEGER);
}

/** Pauses after every text. */
export function* writeWaiters({ waiters }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  const shared = [...waiters.shared()];
  writer.number(waiters.term);
  writer.number(shared.length);
  for (const { id, dbIndex, caller, wait } of shared) {
    writer.number(id);
    writer.number(dbIndex);
    writer.number(caller.noMemory ? 1 : 0);
    writer.text(caller.user);
    yield;
    writer.number(valueTypeNames.indexOf(wait.type));
    writer.number(wait.group === null ? 0 : 1);
    writer.text(wait.group ?? "");
    // -1 for no timeout.
    writer.number(wait.deadlineMs === Infinity ? -1 : wait.deadlineMs);
    for (const texts of [wait.keys, wait.args]) {
      writer.number(texts.length);
      for (const text of texts) {
        writer.text(text);
        yield;
      }
    }
  }
}

/** Reads what `writeWaiters` wrote into a keyspace without blocked clients. */
export function* readWaiters(first: PartReader, { waiters }: Keyspace): PartSteps<void> {
  waiters.term = first.integer("term of a waiter", 0, MAX_SAFE_INTEGER);
  let reader = first;
  for (let count = first.integer("count of waiters", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    // Below feature level 9 ids pass 2^53 at log index 2^33, and adjacent ids are rounded to the same number.
    const id = reader.integer("number of a waiter", 1, Number.MAX_VALUE);
    const dbIndex = reader.integer("database", 0, databaseCount - 1);
    const noMemory = reader.integer("flag", 0, 1) === 1;
    const user = reader.text();
    reader = yield* more(reader);
    const type = valueTypeNames[reader.integer("type", 0, valueTypeNames.length - 1)] ?? "string";
    const hasGroup = reader.integer("flag", 0, 1) === 1;
    const groupName = reader.text();
    const group = hasGroup ? groupName : null;
    const deadlineMs = reader.integer("deadline", -1, MAX_SAFE_INTEGER);
    const keys: string[] = [];
    const args: string[] = [];
    for (const texts of [keys, args]) {
      reader = yield* more(reader);
      for (let left = reader.integer("count of texts", 1, MAX_SAFE_INTEGER); left > 0; left--) {
        reader = yield* more(reader);
        texts.push(reader.text());
      }
    }
    const wait: Wait = { type, keys, args, group, deadlineMs: deadlineMs === -1 ? Infinity : deadlineMs };
    // An id names one waiter: the last that was given it.
    const namesake = waiters.get(id);
    if (namesake !== undefined) waiters.remove(namesake);
    waiters.add(new Waiter(id, dbIndex, wait, { user, noMemory, mayRunLong: false }));
  }
}
