// The replicated state beside the keys, one row for each part. Snapshots and digests cover the parts in this order, each only
// when it is present, so that a build that does not know a part can read every state that lacks it.

import {
  countedWaitersLevel,
  crossShardLevel,
  documentsLevel,
  effectsLevel,
  guaranteesLevel,
  redis8Level,
  replicatedLimitsLevel,
  oldestLevel,
  shardsLevel,
  sharedDefinitionsLevel,
  sharedSettingsLevel,
} from "../../base/version.ts";
import { formatPins, hasPins, parsePins } from "../../shard-state/pins.ts";
import { areSameStreamSettings, defaultStreamSettings } from "../../values/stream/stream-settings.ts";
import { databaseCount } from "../database-count.ts";
import { indexKinds, wordListKinds } from "../definitions.ts";
import { readFeeds, writeFeeds } from "../feeds/feeds-part.ts";
import { areSameLimits, defaultLimits } from "../limits.ts";
import { RemovedKeys } from "../removed-keys.ts";
import { readStreamPosition, writeStreamPosition } from "../replication/replication-stream.ts";
import { readShard, writeShard } from "./shard-part.ts";
import {
  readDefinitions,
  readDefinitionVersions,
  readLiveImport,
  readLimits,
  readRefusedScripts,
  readSettings,
  readWaiterCount,
  readWaiters,
  writeDefinitions,
  writeDefinitionVersions,
  writeLiveImport,
  writeLimits,
  writeRefusedScripts,
  writeSettings,
  writeWaiterCount,
  writeWaiters,
} from "./shared-parts.ts";
import { digestStagings, readStagings, writeStagings } from "./staging-part.ts";
import type { StatePart } from "./state-part.ts";
import {
  claimingWaiters,
  readClaims,
  readStreamSettings,
  writeClaims,
  writeStreamSettings,
} from "./stream-parts.ts";
import { hasTransactions, readTransactions, writeTransactions } from "./transactions-part.ts";
import {
  anyInteger,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import type { Keyspace } from "../keyspace.ts";

export const stateParts: readonly StatePart[] = [
  {
    kind: "definitions",
    level: oldestLevel,
    isPresent: ({ definitions }) => !definitions.isEmpty,
    write: (keyspace, writer) => writeDefinitions(keyspace, writer),
    read: (reader, keyspace) => readDefinitions(reader, keyspace),
  },
  // Before `editions`, which would take the loading of a definition for a change.
  {
    kind: "feeds",
    level: effectsLevel,
    isPresent: ({ feeds }) => feeds.all.length > 0,
    write: writeFeeds,
    read: readFeeds,
  },
  {
    kind: "indexes",
    level: documentsLevel,
    isPresent: ({ definitions }) => indexKinds.some((kind) => definitions.count(kind) > 0),
    write: (keyspace, writer) => writeDefinitions(keyspace, writer, indexKinds),
    read: (reader, keyspace) => readDefinitions(reader, keyspace, indexKinds),
  },
  {
    kind: "word-lists",
    level: guaranteesLevel,
    isPresent: ({ definitions }) => wordListKinds.some((kind) => definitions.count(kind) > 0),
    write: (keyspace, writer) => writeDefinitions(keyspace, writer, wordListKinds),
    read: (reader, keyspace) => readDefinitions(reader, keyspace, wordListKinds),
  },
  {
    kind: "settings",
    level: sharedSettingsLevel,
    isPresent: ({ settings }) => settings.size > 0,
    write: writeSettings,
    read: readSettings,
  },
  {
    kind: "waiters",
    level: oldestLevel,
    isPresent: ({ waiters }) => waiters.shared().next().done !== true,
    write: writeWaiters,
    read: readWaiters,
  },
  {
    kind: "claims",
    level: redis8Level,
    isPresent: (keyspace) => claimingWaiters(keyspace).length > 0,
    write: writeClaims,
    read: readClaims,
  },
  {
    kind: "stream-settings",
    level: redis8Level,
    isPresent: ({ streamSettings }) => !areSameStreamSettings(streamSettings, defaultStreamSettings),
    write: writeStreamSettings,
    read: readStreamSettings,
  },
  {
    kind: "following",
    level: sharedSettingsLevel,
    isPresent: ({ following }) => following !== null,
    write: writeLiveImport,
    read: readLiveImport,
  },
  {
    kind: "shard",
    level: shardsLevel,
    isPresent: ({ shard }) => shard !== null,
    write: writeShard,
    read: readShard,
  },
  {
    kind: "editions",
    level: sharedDefinitionsLevel,
    isPresent: ({ editions }) => editions !== null,
    write: writeDefinitionVersions,
    read: readDefinitionVersions,
  },
  {
    kind: "limits",
    level: replicatedLimitsLevel,
    isPresent: ({ limits }) => !areSameLimits(limits, defaultLimits),
    write: writeLimits,
    read: readLimits,
  },
  {
    kind: "waiter-count",
    level: countedWaitersLevel,
    isPresent: ({ waiters }) => waiters.issuedCount > 0,
    write: writeWaiterCount,
    read: readWaiterCount,
  },
  {
    kind: "refused-scripts",
    level: replicatedLimitsLevel,
    isPresent: ({ refusedScripts }) => refusedScripts.size > 0,
    write: writeRefusedScripts,
    read: readRefusedScripts,
  },
  {
    kind: "subscribers",
    level: redis8Level,
    isPresent: ({ subscribers }) => !subscribers.isEmpty,
    write: ({ subscribers }, writer) => subscribers.write(writer),
    *read(reader, { subscribers }) {
      yield* subscribers.read(reader);
    },
  },
  {
    kind: "replication-stream",
    level: effectsLevel,
    isDispensable: () => true,
    isPresent: ({ replicationStream }) => replicationStream !== null,
    write: writeStreamPosition,
    read: readStreamPosition,
  },
  {
    kind: "transactions",
    level: crossShardLevel,
    isPresent: hasTransactions,
    write: writeTransactions,
    read: readTransactions,
  },
  {
    kind: "pins",
    level: crossShardLevel,
    // Only other shards need to know that the last pin was removed.
    isDispensable: ({ pins, editions }) => !hasPins(pins) && editions === null,
    isPresent: ({ pins }) => pins.epoch > 0,
    write: writePins,
    read: readPins,
  },
  {
    kind: "stagings",
    level: crossShardLevel,
    freezes: true,
    isPresent: ({ stagings }) => stagings.size > 0,
    write: writeStagings,
    read: readStagings,
    digest: digestStagings,
  },
  {
    kind: "held-notifications",
    level: guaranteesLevel,
    isDispensable: () => true,
    isPresent: ({ heldNotifications, shard }) => shard !== null && !heldNotifications.isEmpty,
    write: ({ heldNotifications }, writer) => heldNotifications.write(writer),
    read: (reader, { heldNotifications }) => heldNotifications.read(reader),
  },
  {
    kind: "last-messages",
    level: guaranteesLevel,
    isDispensable: () => true,
    isPresent: ({ shard }) => (shard?.lastMessages.size ?? 0) > 0,
    write: writeLastMessages,
    read: readLastMessages,
  },
  {
    kind: "remote-subscribers",
    level: guaranteesLevel,
    isDispensable: () => true,
    isPresent: ({ remoteSubscribers, shard }) => shard !== null && !remoteSubscribers.isEmpty,
    write: ({ remoteSubscribers }, writer) => remoteSubscribers.write(writer),
    read: (reader, { remoteSubscribers }) => remoteSubscribers.read(reader),
  },
  {
    kind: "removed-keys",
    level: guaranteesLevel,
    isDispensable: () => true,
    freezes: true,
    isPresent: ({ removedKeys }) => removedKeys?.isReplicated === true,
    write: ({ removedKeys }, writer) => removedKeys!.write(writer),
    read: (reader, keyspace) => (keyspace.removedKeys = new RemovedKeys(databaseCount, 0, true)).read(reader),
  },
];

/** The position of the last message from each shard. Pauses after each shard. */
function* writeLastMessages({ shard }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.number(shard!.lastMessages.size);
  for (const [source, { index, ordinal }] of shard!.lastMessages) {
    writer.text(source);
    writer.number(index);
    writer.number(ordinal);
    yield;
  }
}

/** Reads what `writeLastMessages` wrote into a keyspace that has its shard. */
function* readLastMessages(first: PartReader, { shard }: Keyspace): PartSteps<void> {
  if (shard === null) throw first.damage("positions of messages without a shard");
  let reader = first;
  for (let count = reader.integer("count of shards", 1, Number.MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const source = reader.text();
    shard.lastMessages.set(source, {
      index: anyInteger(reader, "index"),
      ordinal: anyInteger(reader, "ordinal"),
    });
  }
}

/** The pinned databases and prefixes, as one text. */
function* writePins({ pins }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.text(formatPins(pins));
  yield;
}

/** Reads what `writePins` wrote. */
function* readPins(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  const pins = parsePins(reader.text());
  if (pins === null) throw reader.damage("invalid pinned databases or prefixes");
  keyspace.pins = pins;
}
