// Whatever state commands reach can be loaded from a snapshot, moved to another shard, exported and restored, and has one size.
// `SEED=7` replays one run, `SEEDS=200` makes many, `COUNT=5000` makes each longer.

import { expect, test } from "bun:test";
import { bytesOf, byteStringOf } from "../../../src/base/byte-strings.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { digestOfValue } from "../../../src/commands/debug/redis-digest.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { ArrivedKeys, pieceWith } from "../../../src/shard-entries/key-copies.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { SortedSetValue } from "../../../src/values/sorted-set/sorted-set-value.ts";
import { compareIds, idText } from "../../../src/values/stream/stream-id.ts";
import { StreamValue } from "../../../src/values/stream/stream-value.ts";
import { sizeOfKey } from "../../../src/keyspace/key-memory.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { isString } from "../../../src/values/value.ts";
import { dumpOf, isIntact, restoredValue } from "../../../src/rdb/dump.ts";
import { KeyspaceImport } from "../../../src/rdb/keyspace-import.ts";
import { writeRdb } from "../../../src/rdb/rdb-writer.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { partsOf } from "../../values/collections/parts.ts";
import { recount, recountKey } from "../../keyspace/recount.ts";
import { reloaded } from "../../keyspace/reloaded.ts";
import { startMs } from "../harness.ts";
import { ExtremeCalls, groups } from "./extreme-calls.ts";
import { long, sized } from "../../support/long-tests.ts";

const firstSeed = Number(process.env["SEED"] ?? 2);
const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 1) }, (_, at) => firstSeed + at);
/** Streams have by far the most states, and their commands are cheap. */
const countFor = (group) =>
  Number(process.env["COUNT"] ?? (group === "stream" ? sized({ quick: 1500, long: 3000 }) : 200));
const commandsPerCheck = 50;
const table = new CommandTable(allCommands);
const caller = { ...nobody, mayRunLong: true };

class Replica {
  keyspace = new Keyspace(databaseCount);
  #execution = new Execution(this.keyspace, table);
  #reply = new ReplyBuffer();

  restart() {
    this.keyspace = reloaded(this.keyspace);
    this.#execution = new Execution(this.keyspace, table);
  }

  /** Returns the reply. */
  apply(index, level, call) {
    this.#execution.beginEntry(index, startMs + index, 1);
    this.#execution.setLevel(level);
    this.#execution.run(call, this.#reply);
    return byteStringOf(this.#reply.takeAll());
  }
}

/** `levelAt` gives the feature level of each entry. */
function runHistory(group, seed, levelAt) {
  const random = new SeededRandom(seed);
  const count = countFor(group);
  // One has applied the whole log. The other restarts from its snapshots, and packs and defragments.
  const [steady, restarted] = [new Replica(), new Replica()];
  const calls = new ExtremeCalls(group, seed, () => steady.keyspace.db(0));
  for (let index = 1; index <= count; index++) {
    const args = calls.next();
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") continue;
    // The leader does not log it.
    if (found.command.level > levelAt(index)) continue;
    try {
      const call = { command: found.command, args, dbIndex: 0, caller };
      const [reply, otherReply] = [steady, restarted].map((each) => each.apply(index, levelAt(index), call));
      // Access times are each node's own.
      if (!/^object$/i.test(args[0])) expect(otherReply).toBe(reply);
      if (random.below(4) === 0) restarted.keyspace.defragment();
      expect(restarted.keyspace.dataBytes).toBe(steady.keyspace.dataBytes);
      if (random.below(commandsPerCheck) > 0 && index < count) continue;
      restarted.restart();
      expect(stateDigest(restarted.keyspace)).toBe(stateDigest(steady.keyspace));
      const bytes = recount(steady.keyspace);
      expect([steady.keyspace.dataBytes, restarted.keyspace.dataBytes]).toEqual([bytes, bytes]);
      checkValues(steady.keyspace, levelAt(1) < featureLevel);
    } catch (error) {
      throw new Error(`SEED=${seed}, command ${index}: ${JSON.stringify(args).slice(0, 400)}`, {
        cause: error,
      });
    }
  }
}

function checkValues(keyspace, hasOldValues) {
  let isExportable = true;
  for (const database of keyspace.databases) {
    for (const entry of database.listing.entries()) {
      expect(sizeOfKey(entry)).toBe(recountKey(entry));
      checkMigration(keyspace, database.index, entry);
      const { value } = entry;
      if (!hasOldValues && value instanceof StreamValue)
        expect(
          value
            .entries()
            .filter((id) => value.has(id))
            .toArray(),
        ).toHaveLength(value.size);
      // Below level 9, as in Redis, XSETID and XADD can make a stream whose very entries are out of order. RESTORE refuses that.
      if (hasOldValues && isScrambled(value)) isExportable = false;
      else checkRestore(entry);
    }
  }
  if (isExportable) checkExport(keyspace);
}

const exactly = (each) => [
  each.expireAtMs,
  digestOfValue(each),
  isString(each.value) ? null : partsOf(each.value),
];

function checkMigration(keyspace, dbIndex, entry) {
  const target = new Keyspace(databaseCount);
  const arrived = new ArrivedKeys();
  arrived.follow([pieceWith(keyspace, dbIndex, [entry]).texts]);
  arrived.moveTo(target);
  expect(exactly(target.db(dbIndex).peek(entry.key))).toEqual(exactly(entry));
  expect(target.dataBytes).toBe(sizeOfKey(entry));
}

function checkRestore({ key, value }) {
  const payload = bytesOf(dumpOf(value));
  const restored = restoredValue(payload);
  expect([key, isIntact(payload), restored !== null]).toEqual([key, true, true]);
  expect([key, contentOf(restored)]).toEqual([key, contentOf(value)]);
}

const contents = ({ databases }) =>
  databases.map((database) =>
    Array.from(database.listing.entries(), ({ key, value, expireAtMs }) => [
      key,
      contentOf(value),
      expireAtMs > 0,
    ]),
  );

function checkExport(keyspace) {
  const target = new Keyspace(databaseCount);
  const running = new KeyspaceImport(target);
  for (const chunk of writeRdb(keyspace, { nowMs: 0, usedMemoryBytes: 0 })) running.push(chunk);
  running.finish();
  expect(contents(target)).toEqual(contents(keyspace));
  expect(stateDigest(reloaded(target))).toBe(stateDigest(target));
}

/** The same for equal values in whatever encoding. */
function contentOf(value) {
  // A listpack holds the score -0 as 0.
  if (value instanceof SortedSetValue)
    return Array.from({ length: value.size }, (_, rank) => value.placeAt(rank))
      .map(({ member, score }) => `${score} ${member}`)
      .join();
  const digest = digestOfValue({ value, expireAtMs: 0 });
  if (!(value instanceof StreamValue)) return digest;
  const groupsOf = Array.from(value.groups.from(), ({ name, lastId, pending, consumers, byDelivery }) => [
    [name, lastId.ms, lastId.seq],
    Array.from(pending.from(), (each) => [
      each.ms,
      each.seq,
      each.consumer,
      each.deliveredMs,
      each.deliveryCount,
    ]),
    Array.from(consumers.from(), (each) => [each.name, each.seenMs]),
    Array.from(
      byDelivery.from().filter((each) => each.consumer === null),
      idText,
    ),
  ]);
  const { size, lastId, maxDeletedId, entriesAdded } = value;
  const counters = [size, lastId.ms, lastId.seq, maxDeletedId.ms, maxDeletedId.seq, entriesAdded];
  return [digest, counters, groupsOf, idempotencyOf(value)];
}

function idempotencyOf({ idempotency }) {
  if (idempotency === null || idempotency.isDefault) return null;
  const { seconds, recordsMax, addedCount, duplicateCount, producers } = idempotency;
  const recordsOf = ({ name }) => [
    name,
    Array.from(idempotency.recordsOf(name), (each) => [each.messageId, idText(each)]),
  ];
  return [seconds, recordsMax, addedCount, duplicateCount, Array.from(producers.from(), recordsOf)];
}

function isScrambled(value) {
  if (!(value instanceof StreamValue)) return false;
  const live = [...value.nodes()]
    .flatMap((node) => node.entries().toArray())
    .filter(({ isDeleted }) => !isDeleted);
  return live.some(
    (entry, at) => compareIds(entry, value.lastId) > 0 || (at > 0 && compareIds(live[at - 1], entry) >= 0),
  );
}

long(test.each(groups))(
  `every state of group %s is loaded, moved, exported and restored (SEED=${firstSeed})`,
  (group) => {
    for (const seed of seeds) runHistory(group, seed, () => featureLevel);
  },
);

test.each(["stream", "hash"])(
  `and so is every state of group %s that feature level 8 leaves (SEED=${firstSeed})`,
  (group) => {
    for (const seed of seeds)
      runHistory(group, seed, (index) => (index < countFor(group) * 0.8 ? 8 : featureLevel));
  },
);
