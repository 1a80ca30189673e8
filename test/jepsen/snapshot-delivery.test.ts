// Snapshots that one node has from another, or from another version of the program: in RedisRaft they took the place of
// newer data before anybody had looked at them, and whatever came in while one was being loaded could end the node.

import { expect, test } from "bun:test";
import { Packr } from "msgpackr/pack";
import { StorageError } from "../../src/storage/errors.ts";
import { SnapshotReader } from "../../src/storage/snapshots/snapshot-file.ts";
import { PeerImpostor } from "../hostile/peer-impostor.ts";
import { sendSnapshot, snapshotBytes, snapshotIdOf } from "../hostile/snapshot-bytes.ts";
import { testHistories } from "../sim/histories.ts";
import type { VirtualMachine } from "../sim/world/virtual-machine.ts";
import { snapshotsPath } from "../sim/faults/log-places.ts";
import type { VirtualWorld } from "../sim/world/virtual-world.ts";
import { ask, asksForVote, cutOff, leaderOf, othersThan, sendAll } from "./scene.ts";
import {
  appliedBy,
  clusterWithStraggler,
  compact,
  compactingCluster,
  expectAgreement,
  fill,
  meddle,
  receivedBy,
} from "./snapshot-scene.ts";
import { long, sized } from "../support/long-tests.ts";

// Log and snapshot were switched in two steps, and between them there was a gap that no start survived.
testHistories(
  "redisraft #43: a leader's snapshot takes the place of the log, wherever that ends",
  sized({ quick: 6, long: 30 }),
  (seed) => {
    const { world, straggler } = clusterWithStraggler(seed);
    let ended = 0;
    for (const end of ["killed", "power cut", "killed"] as const) {
      straggler.endInOperation(1 + world.random.below(45), end);
      straggler.start();
      for (let ms = 0; ms < 400 && straggler.isRunning; ms += 5) world.run(5);
      if (straggler.isRunning) break;
      ended++;
    }
    if (!straggler.isRunning) expect(straggler.start()).toBe(true);
    expectAgreement(world);
    return { ended, received: straggler.disk.list(snapshotsPath).length };
  },
);

// The rewriting of the log had dropped both.
test("redisraft #52: term and vote outlive the log that was compacted, or replaced by a snapshot", () => {
  const { world, straggler } = clusterWithStraggler(52);
  straggler.start();
  expectAgreement(world);
  expect(receivedBy(straggler)).toBe(1);
  for (const { name } of world.machines) if (name !== straggler.name) world.machine(name).cutPower();
  world.run(1000);
  const term = 1000 + (straggler.process?.node.currentTerm ?? 0);
  expect(asksForVote(world, straggler.name, { from: 71, term })).toBe(true);
  for (let restart = 0; restart < 3; restart++) {
    straggler.cutPower();
    expect(straggler.start()).toBe(true);
    expect(straggler.process?.node.currentTerm).toBeGreaterThanOrEqual(term);
    expect(asksForVote(world, straggler.name, { from: 72 + restart, term })).toBe(false);
  }
});

/** The newest snapshot of a node, as bytes and as what it says of itself. */
function snapshotOf({ disk }: VirtualMachine) {
  const path = `${snapshotsPath}/${disk.list(snapshotsPath).at(-1)}`;
  const { head } = new SnapshotReader(disk, path);
  return { head, bytes: disk.contents(path).slice() };
}

// It was loaded first, and its index and term were looked at then.
test("redisraft #52: a snapshot older than a node's state changes nothing, and is not even stored", () => {
  const world = compactingCluster(53, 3);
  const leader = world.machine(leaderOf(world));
  fill(world, "old", 30);
  compact(world, leader.name);
  const { head, bytes } = snapshotOf(leader);
  fill(world, "new", 30);
  world.settle();
  const [name = ""] = othersThan(world, leader.name);
  const machine = world.machine(name);
  const before = machine.process?.node.diagnostics.digest();
  const impostor = new PeerImpostor(world, "evil");
  const made: string[] = [];
  meddle(machine, snapshotsPath, (file) => (made.push(file.path), file));
  const link = impostor.link(name, "bulk", leader.process?.node.nodeId ?? 0);
  const term = leader.process?.node.currentTerm ?? 0;
  sendSnapshot(link, { term, id: snapshotIdOf(head.point, bytes), bytes });
  world.run(500);
  expect(made).toEqual([]);
  expect(machine.process?.node.diagnostics.digest()).toEqual(
    before as { appliedIndex: number; digest: string },
  );
  // Nor does it when it goes by another name.
  const id = snapshotIdOf({ index: 10_000, term }, bytes);
  sendSnapshot(impostor.link(name, "bulk", leader.process?.node.nodeId ?? 0), { term, id, bytes });
  world.run(500);
  expect(made.length).toBeGreaterThan(0);
  expect(machine.disk.list(snapshotsPath)).toEqual([]);
  expect(machine.process?.node.diagnostics.digest()).toEqual(
    before as { appliedIndex: number; digest: string },
  );
  impostor.closeAll();
  expectAgreement(world);
});

/** From now on each read of the snapshot that is there takes so long. */
function readSlowly(machine: VirtualMachine, readMs: number): void {
  const [name = ""] = machine.disk.list(snapshotsPath);
  meddle(machine, name, (file) => ({
    ...file,
    read: (into, offset) => {
      machine.process?.delay(readMs);
      return file.read(into, offset);
    },
  }));
}

/** A follower that is off, and that will take some seconds to load its snapshot. */
function clusterWithSlowLoader(seed: number, settings = {}): { world: VirtualWorld; loader: VirtualMachine } {
  const world = compactingCluster(seed, 3, settings);
  const loader = world.machine(othersThan(world, leaderOf(world))[0] ?? "");
  fill(world, "large", 40, 70_000);
  world.settle();
  compact(world, loader.name);
  loader.kill();
  readSlowly(loader, 50);
  return { world, loader };
}

long(test)(
  "redisraft #449, #519: entries, votes and commands come in while a node loads its snapshot",
  () => {
    const { world, loader } = clusterWithSlowLoader(449);
    loader.start();
    for (let round = 0; round < 8; round++) {
      if (round === 4) {
        const before = leaderOf(world);
        world.machine(before).process?.standStill(1000);
        world.runUntil("another leads", () => !["", before].includes(leaderOf(world)));
      }
      const answers = sendAll(world, loader.name, "SAVE", "RAFT.DEBUG COMPACT", "GET large:1");
      world.runUntil("answers", () => answers.length === 3);
      for (const answer of answers.slice(0, 2)) expect(answer).toStartWith("-LOADING");
      world.runUntil("a leader", () => leaderOf(world) !== "");
      fill(world, "meanwhile", 5);
    }
    expect(loader.process?.node.state).toBe("loading");
    expectAgreement(world);
  },
);

// The one that is being loaded is of no use any more, and must not take the place of the newer one in the end.
// From feature level 16 on, the leader normally waits until the node has loaded.
for (const level of [15, 0])
  long(test)(
    `redisraft #449, #519: the leader's snapshot comes in while a node loads its own, with max-feature-level ${level}`,
    () => {
      const { world, loader } = clusterWithSlowLoader(519, { "max-feature-level": String(level) });
      fill(world, "large", 40, 300);
      for (const { name } of world.running) compact(world, name);
      loader.start();
      world.runUntil("the leader's snapshot", () => receivedBy(loader) === 1);
      const { appliedIndex } = loader.process!.node.diagnostics.digest();
      for (let ms = 0; ms < 3000; ms += 50) {
        world.run(50);
        expect(appliedBy(world, loader.name)).toBeGreaterThanOrEqual(appliedIndex);
      }
      fill(world, "behind", 10);
      expectAgreement(world);
      expect(ask(world, loader.name, "RAFT.DEBUG COMPACT")).toBe("OK");
    },
  );

// Its own is given up then; what it was to cover is covered.
long(test)(
  "redisraft #449, #519: the leader's snapshot comes in while a node makes its own, for which somebody waits",
  () => {
    const world = compactingCluster(451, 3);
    const [name = ""] = othersThan(world, leaderOf(world));
    const keys = sized({ quick: 40, long: 100 });
    fill(world, "large", keys, 70_000);
    world.settle();
    compact(world, name);
    fill(world, "large", 1);
    world.settle();
    cutOff(world, name);
    world.run(1000);
    fill(world, "large", keys);
    for (const other of othersThan(world, name)) compact(world, other);
    world.network.heal();
    // Its own snapshot never reaches the disk, so the leader's comes first.
    meddle(world.machine(name), "making", (file) => ({ ...file, syncInBackground: () => undefined }));
    const answers = sendAll(world, name, "RAFT.DEBUG COMPACT");
    const { node } = world.machine(name).process!;
    while (!node.snapshots.isSaving && answers.length === 0) world.run(1);
    expect([node.snapshots.isSaving, receivedBy(world.machine(name))]).toEqual([true, 0]);
    world.runUntil("the leader's snapshot", () => receivedBy(world.machine(name)) === 1);
    world.runUntil("an answer", () => answers.length > 0);
    expect(answers).toEqual(["OK"]);
    expectAgreement(world);
    expect(world.machine(name).disk.list(snapshotsPath)).toHaveLength(1);
  },
);

/** The machine's snapshot as a later version of the program could have written it. */
function asOfNewerVersion(machine: VirtualMachine): Uint8Array {
  const { head } = snapshotOf(machine);
  const packr = new Packr({ useRecords: false });
  return snapshotBytes(head, [packr.pack(["keyspace", [2, 0, 0, "and more"], Buffer.alloc(0)])]);
}

// The nodes of a cluster were upgraded one after the other, and then a snapshot ended all of them.
test("redisraft #487: a snapshot of a newer version is not taken for a damaged one, at a start", () => {
  const world = compactingCluster(487, 3);
  const [name = ""] = othersThan(world, leaderOf(world));
  const machine = world.machine(name);
  fill(world, "k", 30);
  world.settle();
  compact(world, name);
  const newer = asOfNewerVersion(machine);
  machine.kill();
  const path = `${snapshotsPath}/${machine.disk.list(snapshotsPath)[0]}`;
  const original = machine.disk.contents(path).slice();
  machine.damage((disk) => disk.replace(path, newer));
  const before = machine.disk.list("/data");
  let error: unknown = null;
  try {
    machine.start();
    world.run(1000);
  } catch (thrown) {
    error = thrown;
  }
  expect(error).toBeInstanceOf(StorageError);
  expect((error as StorageError).code).toBe("NEWER_FORMAT");
  // Nothing was given up: the version that wrote it goes on from there.
  expect(machine.disk.list("/data")).toEqual(before);
  machine.damage((disk) => disk.replace(path, original));
  expect(machine.start()).toBe(true);
  expectAgreement(world);
});

test("redisraft #487: nor does one end a node to which it is sent", () => {
  const { world, straggler } = clusterWithStraggler(488);
  const leader = world.machine(leaderOf(world));
  const newer = asOfNewerVersion(leader);
  const { head } = snapshotOf(leader);
  const term = leader.process?.node.currentTerm ?? 0;
  const impostor = new PeerImpostor(world, "evil");
  for (const other of othersThan(world, straggler.name)) world.network.cut(other, straggler.name);
  expect(straggler.start()).toBe(true);
  world.run(50);
  const before = straggler.process?.node.diagnostics.digest();
  const link = impostor.link(straggler.name, "bulk", leader.process?.node.nodeId ?? 0);
  sendSnapshot(link, { term, id: snapshotIdOf(head.point, newer), bytes: newer });
  world.run(500);
  expect(straggler.isRunning).toBe(true);
  expect(straggler.process?.node.diagnostics.digest()).toEqual(
    before as { appliedIndex: number; digest: string },
  );
  expect(straggler.disk.list(snapshotsPath)).toEqual([]);
  impostor.closeAll();
  expectAgreement(world);
});
