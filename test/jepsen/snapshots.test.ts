// A node's own snapshots. In RedisRaft a snapshot and the log behind it were switched in two steps, made by a process that
// read what the other one changed, and forgot who belonged to the cluster: most of what Jepsen found had to do with that.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { nobody } from "../../src/engine/call.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { BatchBuilder } from "../../src/state-machine/batch.ts";
import { bodyOf, chainStart } from "../../src/storage/log/record.ts";
import { storedEntries } from "../../src/storage/log/stored-entries.ts";
import { StateMachine } from "../../src/state-machine/state-machine.ts";
import { Entry } from "../../src/raft/types.ts";
import { recordHeaderBytes } from "../../src/storage/log/record.ts";
import { testHistories } from "../sim/histories.ts";
import { loadedFrom } from "../sim/invariants/snapshot-watch.ts";
import { snapshotsPath } from "../sim/faults/log-places.ts";
import { logDirectory, logOptions, newLog } from "../storage/log-fixture.ts";
import { MemoryDisk } from "../storage/memory-disk.ts";
import { ask, leaderOf, othersThan, sendAll } from "./scene.ts";
import { compact, compactingCluster, expectAgreement, fill, meddle } from "./snapshot-scene.ts";
import { sized } from "../support/long-tests.ts";

// Every operation on the disk is once the last: of the snapshot's making, of putting it in force, of shortening the log.
for (const end of ["killed", "power cut"] as const) {
  test(`redisraft #42, #654: ${end} at any step of a compaction, a node starts with all it had`, () => {
    const world = compactingCluster(42, 3);
    const [name = ""] = othersThan(world, leaderOf(world));
    const machine = world.machine(name);
    let ended = 0;
    for (let step = 1, isDone = false; !isDone; step++) {
      fill(world, `round${step}`, 20);
      world.settle();
      machine.endInOperation(step, end);
      const answers = sendAll(world, name, "RAFT.DEBUG COMPACT");
      world.runUntil("its end", () => answers.length > 0 || !machine.isRunning);
      isDone = answers[0] === "OK";
      if (!isDone) ended++;
      expect(machine.isRunning).toBe(isDone);
      if (!isDone) expect(machine.start()).toBe(true);
      expectAgreement(world);
    }
    expect(ended).toBeGreaterThan(8);
    expect(machine.disk.list(snapshotsPath)).toHaveLength(1);
  });
}

// The configuration came with the snapshot that was loaded, and no entry behind that repeats it.
test("redisraft #44: a snapshot made from a snapshot knows who belongs to the cluster, and who did", () => {
  const world = compactingCluster(44, 4);
  const removed = world.machine(othersThan(world, leaderOf(world))[0] ?? "");
  const id = removed.process?.node.nodeId ?? 0;
  expect(ask(world, leaderOf(world), `RAFT.NODE REMOVE ${id}`)).toBe("OK");
  world.runUntil("it has left", () => removed.hasLeft);
  const members = world.running.map(({ name }) => name);
  for (let generation = 1; generation <= 3; generation++) {
    fill(world, `generation${generation}`, 40);
    world.settle();
    for (const name of members) compact(world, name);
    for (const name of members) world.machine(name).cutPower();
    for (const name of members) expect(world.machine(name).start()).toBe(true);
    expectAgreement(world);
    for (const name of members) {
      const node = world.machine(name).process?.node;
      expect(node?.member?.replica.log.memberships()).toEqual([]);
      expect(
        node
          ?.slots()
          .map(({ host }) => host)
          .sort(),
      ).toEqual(members);
      expect(node?.membership.usedNodeIds()).toContain(id);
    }
  }
});

const commands = new CommandTable(allCommands);

function appendCommand(index: number, term: number): Entry {
  const batch = new BatchBuilder(recordHeaderBytes);
  batch.add({ dbIndex: 0, args: ["APPEND", "list", `${index}@${term},`], caller: nobody });
  return new Entry(index, term, "command", index, null, batch.record());
}

// Between any two steps of the maker the node at work appends, overwrites what is not committed, makes files and drops
// them. What is committed at the beginning is what the snapshot has.
testHistories(
  "redisraft #49, #54: a snapshot is made while the log changes, and has none of it",
  sized({ quick: 15, long: 40 }),
  (seed) => {
    const random = new SeededRandom(seed);
    const disk = new MemoryDisk();
    const log = newLog(disk);
    let term = 1;
    const grow = (count: number): void => {
      for (; count > 0; count--) log.append([appendCommand(log.lastIndex + 1, term)]);
    };
    grow(300 + random.below(200));
    log.sync();
    const toIndex = log.lastIndex - random.below(40);
    const replayed = new StateMachine(commands);
    for (let index = 1; index <= toIndex; index++) {
      replayed.beginEntry(log.entry(index));
      replayed.runBody(log.body(index));
    }
    const { clusterId, nodeId } = logOptions(disk);
    const owner = { clusterId, nodeId };
    const machine = new StateMachine(commands);
    let point = chainStart;
    let changes = 0;
    for (const stored of storedEntries({
      disk,
      directory: logDirectory,
      owner,
      after: chainStart,
      toIndex,
    })) {
      machine.beginEntry(stored.entry);
      machine.runBody(bodyOf(stored.entry.record));
      point = stored.point;
      if (point.index % 256 !== 0) continue;
      if (random.below(2) === 0) {
        term++;
        const from = toIndex + 1 + random.below(log.lastIndex - toIndex + 1);
        log.append([appendCommand(from, term)]);
      }
      grow(random.below(40));
      while (random.below(3) > 0 && log.prepareAhead()) disk.completeSyncs();
      changes++;
    }
    const { keyspace } = machine;
    expect([point.index, point.crc]).toEqual([toIndex, log.crcAt(toIndex)]);
    expect(stateDigest(keyspace)).toBe(stateDigest(replayed.keyspace));
    return { changes };
  },
);

// The disk may lie: what counts is what reads back.
test("redisraft #49, #54: a snapshot that was not made, or not as it says, leaves everything as it was", () => {
  const world = compactingCluster(54, 3);
  const [name = ""] = othersThan(world, leaderOf(world));
  const machine = world.machine(name);
  fill(world, "first", 40);
  world.settle();
  compact(world, name);
  const [inForce = ""] = machine.disk.list(snapshotsPath);
  fill(world, "second", 40);
  world.settle();
  const firstIndex = machine.process?.node.member?.replica.log.firstIndex;
  let spoilt = 0;
  meddle(machine, "/making-", (file) => ({
    ...file,
    write: (bytes, offset) => {
      const written = Uint8Array.from(bytes);
      written[written.length >> 1]! ^= 1;
      spoilt++;
      file.write(written, offset);
    },
  }));
  expect(ask(world, name, "RAFT.DEBUG COMPACT")).toStartWith("-ERR");
  expect(spoilt).toBe(1);
  expect(machine.disk.list(snapshotsPath)).toEqual([inForce]);
  expect(machine.process?.node.member?.replica.log.firstIndex).toBe(firstIndex as number);
  machine.cutPower();
  expect(machine.start()).toBe(true);
  expectAgreement(world);
});
