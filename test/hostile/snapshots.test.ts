// Snapshots from a member that lies. What a true leader says counts, and so whoever passes for one may put a false state in
// the place of a true one; that is Raft. But no snapshot ends a node or hangs it, none takes back what the node knows as
// committed, and none leaves anything on its disk that does not count.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { frameType } from "../../src/peer/frame.ts";
import { encodeChunk } from "../../src/peer/snapshots/snapshot-codec.ts";
import { snapshotBytesMax } from "../../src/peer/snapshots/snapshot-file.ts";
import { logIndexMax } from "../../src/raft/types.ts";
import { type Counts, testHistories } from "../sim/histories.ts";
import { snapshotsPath } from "../sim/faults/log-places.ts";
import { VirtualWorld } from "../sim/world/virtual-world.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks } from "../../src/keyspace/snapshots/snapshot.ts";
import { leaderOf, othersThan } from "../jepsen/scene.ts";
import { appliedBy, clusterWithStraggler, expectAgreement, receivedBy } from "../jepsen/snapshot-scene.ts";
import { CommittedStates } from "./committed-states.ts";
import { LyingMember, startWithoutLiar } from "./lying-member.ts";
import { PeerImpostor } from "./peer-impostor.ts";
import { sendSnapshot, snapshotBytes, snapshotIdOf } from "./snapshot-bytes.ts";
import { SnapshotForgery } from "./snapshot-forgery.ts";
import { long, sized } from "../support/long-tests.ts";

const rounds = 120;
const settings = { "log-segment-size": "4kb", "log-max-file-size": "4kb" };

function worldWithLiar(seed: number) {
  const world = new VirtualWorld({ seed, machines: 3, settings, isWatched: false });
  world.formCluster();
  const random = new SeededRandom(world.random.uint32());
  const liar = new LyingMember({ world, random, acknowledges: seed % 2 === 0 });
  liar.join();
  return { world, random, liar };
}

function falseSnapshots(seed: number): Counts {
  const { world, random, liar } = worldWithLiar(seed);
  const states = new CommittedStates();
  const counts = { sent: 0, installed: 0 };
  const received = new Map<object, number>();
  for (let round = 0; round < rounds; round++) {
    const target = `n${1 + random.below(3)}`;
    const { node } = world.machine(target).process ?? {};
    if (node === undefined) continue;
    liar.answers = random.below(3) > 0;
    // In his own name, or in that of whoever leads.
    const leaderId = node.raftStatus().leaderId;
    const from = leaderId > 0 && leaderId !== node.nodeId && random.below(2) === 0 ? leaderId : liar.id;
    const forgery = new SnapshotForgery({
      random,
      forgery: liar.forgeryFor(target, from),
      clusterId: node.clusterId,
      membership: liar.membership,
    });
    const link = liar.peer.ownLink(target, "bulk", from);
    for (const { type, fields, body } of forgery.delivery()) link.say(type, fields, body);
    const { type, fields } = forgery.progress();
    liar.peer.linkFrom(target, "bulk")?.say(type, fields);
    counts.sent++;
    const client = world.connect(`n${1 + random.below(3)}`);
    client.send(["SET", `w${round}`, "v".repeat(300)], () => client.close());
    world.time.runUntil(world.time.nowMs + random.below(30));
    states.look(world);
    for (const machine of world.running) {
      // The one in force, one that comes in, and one that is made; and a difference for each of the other members.
      const names = machine.disk.list(snapshotsPath);
      const differenceCount = names.filter((name) => name.startsWith("difference-")).length;
      expect([names.length - differenceCount <= 3, differenceCount <= 3]).toEqual([true, true]);
      if (machine.process !== null) received.set(machine.process, receivedBy(machine));
    }
  }
  for (const count of received.values()) counts.installed += count;
  const started = startWithoutLiar(world, liar, states);
  return { ...counts, started, compared: states.compared };
}

long(testHistories)(
  "no snapshot ends a node, whatever it says, or takes back what the node knew",
  sized({ quick: 3, long: 16 }),
  falseSnapshots,
);

test("a snapshot that cannot fit costs no space, and one that runs out of space gives it back", () => {
  const { world, liar } = worldWithLiar(3);
  const machine = world.machine(world.leader?.name === "n2" ? "n3" : "n2");
  const node = machine.process!.node;
  const link = liar.peer.ownLink(machine.name, "bulk", liar.id);
  const id = { index: 1000, term: node.currentTerm, sizeBytes: snapshotBytesMax, checksum: 1 };
  const body = new Uint8Array(32 * 1024);
  machine.disk.freeBytes = snapshotBytesMax / 2;
  link.say(frameType.snapshotChunk, encodeChunk({ term: node.currentTerm, run: 1, id, offset: 0 }), [body]);
  world.run(50);
  expect(machine.disk.list(snapshotsPath).filter((file) => file.startsWith("received-"))).toEqual([]);
  machine.disk.mend();
  world.run(300);
  let mostBytes = 0;
  for (let piece = 0; piece < 30; piece++) {
    if (piece === 1) machine.disk.freeBytes = 19.5 * body.length;
    const fields = encodeChunk({ term: node.currentTerm, run: 1, id, offset: piece * body.length });
    link.say(frameType.snapshotChunk, fields, [body]);
    world.run(50);
    const [name = "none"] = machine.disk.list(snapshotsPath).filter((file) => file.startsWith("received-"));
    mostBytes = Math.max(mostBytes, machine.disk.sizeOf(`${snapshotsPath}/${name}`));
  }
  expect(mostBytes).toBe(20 * body.length);
  expect(machine.disk.list(snapshotsPath).filter((file) => file.startsWith("received-"))).toEqual([]);
  machine.disk.mend();
  expect(machine.isRunning).toBe(true);
  world.expectCall(world.leader?.name ?? "", ["SET", "k", "v"], /^OK$/);
});

test("a snapshot of a member that does not lead changes nothing, and is not in the leader's way", () => {
  const { world, straggler } = clusterWithStraggler(5);
  const leader = leaderOf(world);
  const [other = ""] = othersThan(world, leader).filter((name) => name !== straggler.name);
  const otherId = world.machine(other).process?.node.nodeId ?? 0;
  const term = world.machine(leader).process?.node.currentTerm ?? 0;
  const impostor = new PeerImpostor(world, "evil");
  straggler.start();
  const link = impostor.link(straggler.name, "bulk", otherId);
  const endless = { index: 10_000, term, sizeBytes: snapshotBytesMax, checksum: 1 };
  // Its beginning again and again, until the leader's has come all the same.
  world.runUntil("the leader's snapshot", () => {
    const fields = encodeChunk({ term, run: 1, id: endless, offset: 0 });
    link.say(frameType.snapshotChunk, fields, [new Uint8Array(100)]);
    return receivedBy(straggler) === 1;
  });
  expectAgreement(world);
  const keyspace = new Keyspace(databaseCount);
  const point = { index: 10_000, term, stampMs: world.time.nowMs, crc: 1 };
  const { clusterId = "", member } = straggler.process?.node ?? {};
  const membership = { index: 1, membership: member!.raft.membership };
  const head = { point, membership, owner: { clusterId, nodeId: otherId } };
  const bytes = snapshotBytes(head, keyspaceChunks(keyspace));
  sendSnapshot(link, { term, id: snapshotIdOf(point, bytes), bytes });
  world.run(500);
  expect([receivedBy(straggler), appliedBy(world, straggler.name) < 10_000]).toEqual([1, true]);
  impostor.closeAll();
  expectAgreement(world);
});

test("a snapshot that would use up the indexes is not installed", () => {
  const { world, liar } = worldWithLiar(3);
  const machine = world.machine(othersThan(world, leaderOf(world))[0]);
  const { clusterId, currentTerm, member } = machine.process.node;
  const term = currentTerm + 1;
  const point = { index: logIndexMax - 1, term, stampMs: world.time.nowMs, crc: 1 };
  const membership = { index: 1, membership: member.raft.membership };
  const head = { point, membership, owner: { clusterId, nodeId: liar.id } };
  const bytes = snapshotBytes(head, keyspaceChunks(new Keyspace(databaseCount)));
  sendSnapshot(liar.peer.ownLink(machine.name, "bulk", liar.id), {
    term,
    id: snapshotIdOf(point, bytes),
    bytes,
  });
  world.run(500);
  expect(appliedBy(world, machine.name)).toBeLessThan(1000);
});
