import { beforeEach, describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { encodeFrame, FrameParser, frameType } from "../../../src/peer/frame.ts";
import { encodeProgress } from "../../../src/peer/snapshots/snapshot-codec.ts";
import type { TransportOptions } from "../../../src/peer/transport-options.ts";
import { heartbeat } from "../messages.ts";
import { TestSnapshot } from "./snapshot-shelf.ts";
import { TestWorld } from "../test-world.ts";
import type { TestNode } from "../test-world.ts";

let world = new TestWorld();

beforeEach(() => {
  world = new TestWorld();
});

const chunkBytes = 1000;

/** Node 1, which leads in term 1, linked to node 2. Snapshots go in pieces of 1000 bytes, four at a time. */
function leaderAndFollower(options: Partial<TransportOptions> = {}): { a: TestNode; b: TestNode } {
  const pair = world.pair({ snapshotChunksMax: 4, snapshotChunkBytesMax: chunkBytes, ...options });
  pair.a.snapshots.leadsIn = 1;
  return pair;
}

/** What the Raft core of a leader asks for with every heartbeat. */
function deliver(from: TestNode, snapshot: TestSnapshot): void {
  from.transport.snapshotSender.deliver(2, from.snapshots.leadsIn!, () => snapshot);
}

function expectArrived(at: TestNode, snapshot: TestSnapshot): void {
  const sink = at.snapshots.sinks.at(-1);
  expect(sink?.discarded).toBeFalse();
  expect(sink?.bytes.equals(snapshot.bytes)).toBeTrue();
}

describe("a delivery", () => {
  test("brings all bytes in order through a network that takes and gives a few at a time", () => {
    const { a, b } = leaderAndFollower();
    world.network.bufferBytes = 373;
    world.network.chunkBytesMax = 111;
    const snapshot = new TestSnapshot(50, 20_500);
    deliver(a, snapshot);
    deliver(a, new TestSnapshot(60, 10));
    world.clock.advance(3000);
    expectArrived(b, snapshot);
    expect(snapshot.readBytes).toBe(20_500);
    expect(b.snapshots.sinks[0]!.writes).toBe(21);
    expect(b.snapshots.events).toEqual(["complete 50 from 1 in term 1"]);
    expect(snapshot.open).toBeTrue();
    b.transport.snapshotReceiver.installed();
    expect(b.transport.snapshotReceiver.status).toBeNull();
    world.clock.advance(10);
    expect(snapshot.open).toBeFalse();
    expect(a.transport.snapshotSender.deliveries).toEqual([]);
  });

  test("has no more under way than the window of now", () => {
    const { a, b } = leaderAndFollower({ responseTimeoutMs: 1_000_000 });
    const bulk = world.connectionOf("bulk");
    const snapshot = new TestSnapshot(50, 200_000);
    let largest = 0;
    const write = bulk.write.bind(bulk);
    bulk.write = (bytes) => {
      const { receivedBytes } = b.transport.snapshotReceiver.status ?? { receivedBytes: 0 };
      largest = Math.max(largest, snapshot.readBytes - receivedBytes);
      return write(bytes);
    };
    deliver(a, snapshot);
    world.clock.advance(20);
    expect(largest).toBe(4 * chunkBytes);
    a.options.snapshotChunksMax = 2;
    a.options.snapshotChunkBytesMax = 3000;
    world.clock.advance(20);
    largest = 0;
    world.clock.advance(20);
    expect(largest).toBe(2 * 3000);
    world.network.clogged.add(bulk.other!);
    world.clock.advance(1000);
    const { readBytes } = snapshot;
    world.clock.advance(100_000);
    expect(snapshot.readBytes).toBe(readBytes);
    expect(a.transport.statistics(2)!.queuedBytes).toBeLessThan(2 * 3000 + 200);
    world.network.clogged.clear();
    bulk.other!.scheduleDelivery();
    world.clock.advance(1000);
    expectArrived(b, snapshot);
  });

  test("does not hold up heartbeats, nor queue more than the bulk link may", () => {
    const { a, b } = leaderAndFollower({ snapshotChunksMax: 1000, bulkQueueBytesMax: 20_000 });
    world.network.bufferBytes = 500;
    const snapshot = new TestSnapshot(50, 400_000);
    deliver(a, snapshot);
    world.clock.advance(100);
    expect(a.transport.statistics(2)!.queuedBytes).toBeWithin(15_000, 20_001);
    a.transport.send(heartbeat(1, 2));
    world.clock.advance(2);
    expect(b.listener.messages).toHaveLength(1);
  });

  test("cut at each chunk goes on from there as soon as the link is back", () => {
    const { a, b } = leaderAndFollower({ reconnectIntervalMs: 1, responseTimeoutMs: 1_000_000 });
    const snapshot = new TestSnapshot(50, 12_300);
    deliver(a, snapshot);
    let cuts = 0;
    for (let steps = 0; b.snapshots.events.length === 0 && steps < 5000; steps++) {
      world.clock.advance(1);
      if ((b.snapshots.sinks[0]?.writes ?? 0) <= cuts) continue;
      cuts++;
      for (const end of world.network.openConnections) end.cut();
    }
    expect(cuts).toBeGreaterThan(3);
    expect(b.snapshots.sinks).toHaveLength(1);
    expectArrived(b, snapshot);
    expect(snapshot.readBytes).toBeLessThan(12_300 + cuts * 4 * chunkBytes);
  });

  test("bears answers that come twice and in another order", () => {
    const { a, b } = leaderAndFollower();
    const random = new SeededRandom(3);
    const far = world.connectionOf("bulk").other!;
    const write = far.write.bind(far);
    const held: Buffer[] = [];
    far.write = (bytes) => {
      held.push(Buffer.from(bytes), Buffer.from(bytes));
      while (held.length > 3) write(held.splice(random.below(held.length), 1)[0]!);
      return bytes.length;
    };
    const snapshot = new TestSnapshot(50, 100_000);
    deliver(a, snapshot);
    for (let deliveredBytes = 0; b.snapshots.events.length === 0;) {
      world.clock.advance(1);
      const [delivery] = a.transport.snapshotSender.deliveries;
      expect(delivery!.deliveredBytes).toBeGreaterThanOrEqual(deliveredBytes);
      deliveredBytes = delivery!.deliveredBytes;
    }
    expectArrived(b, snapshot);
  });

  test("sends nothing twice when answers take longer than the time-out", () => {
    const { a, b } = leaderAndFollower();
    const far = world.connectionOf("bulk").other!;
    const write = far.write.bind(far);
    far.write = (bytes) => {
      const copy = Buffer.from(bytes);
      world.clock.after(1500, () => write(copy));
      return bytes.length;
    };
    const snapshot = new TestSnapshot(50, 30_000);
    deliver(a, snapshot);
    world.clock.advance(60_000);
    expectArrived(b, snapshot);
    expect(snapshot.readBytes).toBe(30_000);
  });

  test("finds out by the time-out that chunks were lost", () => {
    const { a, b } = leaderAndFollower();
    const bulk = world.connectionOf("bulk");
    const write = bulk.write.bind(bulk);
    let frames = 0;
    bulk.write = (bytes) => {
      frames++;
      return frames === 5 || frames === 6 ? bytes.length : write(bytes);
    };
    const snapshot = new TestSnapshot(50, 30_000);
    deliver(a, snapshot);
    world.clock.advance(900);
    expect(b.transport.snapshotReceiver.status!.receivedBytes).toBe(3000);
    world.clock.advance(1000);
    expectArrived(b, snapshot);
    expect(a.listener.events).toEqual([]);
  });

  test("survives that the queue of its link is emptied", () => {
    const { a, b } = leaderAndFollower({ reconnectIntervalMs: 1 });
    world.network.bufferBytes = 1500;
    const snapshot = new TestSnapshot(50, 60_000);
    deliver(a, snapshot);
    for (let round = 0; round < 5; round++) {
      world.clock.advance(7);
      a.transport.dropQueuedEntries();
    }
    world.clock.advance(5000);
    expectArrived(b, snapshot);
  });

  test("waits as long as the node loads, and sends nothing again", () => {
    const { a, b } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 10_000);
    deliver(a, snapshot);
    world.clock.advance(30_000);
    for (const end of world.network.openConnections) end.cut();
    b.snapshots.wanted = false;
    world.clock.advance(30_000);
    expect(a.transport.snapshotSender.deliveries).toMatchObject([
      { to: 2, id: snapshot.id, deliveredBytes: 10_000 },
    ]);
    expect(snapshot.readBytes).toBe(10_000);
    expect(b.snapshots.events).toEqual(["complete 50 from 1 in term 1"]);
    b.transport.stop();
    expect(b.snapshots.sinks[0]!.discarded).toBeFalse();
  });

  test("goes to several followers at once", () => {
    const { a, b } = leaderAndFollower();
    const c = world.node({ id: 3 });
    a.transport.setMembers([a.member, b.member, c.member]);
    world.clock.advance(50);
    const [toB, toC] = [new TestSnapshot(50, 30_000), new TestSnapshot(50, 30_000)];
    a.transport.snapshotSender.deliver(2, 1, () => toB);
    a.transport.snapshotSender.deliver(3, 1, () => toC);
    world.clock.advance(6);
    expect(a.transport.snapshotSender.deliveries.map(({ to }) => to)).toEqual([2, 3]);
    for (const { deliveredBytes } of a.transport.snapshotSender.deliveries) {
      expect(deliveredBytes).toBeWithin(1000, 30_000);
    }
    world.clock.advance(1000);
    expectArrived(b, toB);
    expectArrived(c, toC);
  });
});

describe("progress that cannot be", () => {
  test("is refused beyond the end of the snapshot, and passed over from another run or term", () => {
    const { a } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 10_000);
    deliver(a, snapshot);
    const say = (term: number, run: number, offset: number): string | null => {
      const parser = new FrameParser(1000);
      const head = encodeProgress({ term, run, state: "receiving", offset });
      parser.push(Buffer.concat(encodeFrame(frameType.snapshotProgress, head, [])));
      return a.transport.snapshotSender.frame(2, parser.next()!);
    };
    expect(say(1, 1, 10_001)).toBe("snapshot progress beyond the end");
    expect(say(2, 1, 5000)).toBeNull();
    expect(say(1, 2, 5000)).toBeNull();
    expect(snapshot.readBytes).toBe(0);
    expect(say(1, 1, 5000)).toBeNull();
    expect(snapshot.readBytes).toBe(4000);
  });
});

describe("a delivery ends", () => {
  test("with the leadership or the membership, and does not begin without a link", () => {
    const { a, b } = leaderAndFollower();
    const first = new TestSnapshot(50, 1_000_000);
    deliver(a, first);
    world.clock.advance(10);
    a.snapshots.leadsIn = null;
    world.clock.advance(10);
    expect(first.open).toBeFalse();
    a.snapshots.leadsIn = 3;
    const second = new TestSnapshot(50, 1_000_000);
    deliver(a, second);
    world.network.clogged.add(world.connectionOf("bulk").other!);
    world.clock.advance(10);
    a.snapshots.leadsIn = 4;
    world.clock.advance(500);
    expect(second.open).toBeFalse();
    const third = new TestSnapshot(50, 1_000_000);
    deliver(a, third);
    expect(third.open).toBeTrue();
    a.transport.setMembers([a.member]);
    expect(third.open).toBeFalse();
    a.transport.snapshotSender.deliver(2, 4, () => {
      throw new Error("opened for nobody");
    });
    expect(b.snapshots.events).toEqual([]);
  });

  test("with the transport, at both ends", () => {
    const { a, b } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 1_000_000);
    deliver(a, snapshot);
    world.clock.advance(10);
    a.transport.stop();
    b.transport.stop();
    expect(snapshot.open).toBeFalse();
    expect(b.snapshots.sinks[0]!.discarded).toBeTrue();
  });

  test("when the follower stays away, for an open file holds on to its space", () => {
    const { a } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 1_000_000);
    deliver(a, snapshot);
    world.network.refuse("10.0.0.1", 2);
    for (const end of world.network.openConnections) end.cut();
    world.clock.advance(55_000);
    expect(snapshot.open).toBeTrue();
    world.clock.advance(10_000);
    expect(snapshot.open).toBeFalse();
  });

  test("when the follower does not want it, which is asked again after a moment only", () => {
    const { a, b } = leaderAndFollower();
    b.snapshots.wanted = false;
    const first = new TestSnapshot(50, 10_000);
    deliver(a, first);
    world.clock.advance(10);
    expect(first).toMatchObject({ open: false, readBytes: 0 });
    const second = new TestSnapshot(50, 10_000);
    b.snapshots.wanted = true;
    deliver(a, second);
    expect(a.transport.snapshotSender.deliveries).toEqual([]);
    world.clock.advance(1000);
    deliver(a, second);
    world.clock.advance(100);
    expectArrived(b, second);
  });

  test("when it is of no use any more, and nothing of it is left", () => {
    const { a, b } = leaderAndFollower();
    deliver(a, new TestSnapshot(50, 1_000_000));
    world.clock.advance(10);
    world.network.refuse("10.0.0.1", 2);
    for (const end of world.network.openConnections) end.cut();
    world.clock.advance(1000);
    expect(b.snapshots.sinks[0]!.discarded).toBeFalse();
    b.snapshots.wanted = false;
    world.clock.advance(1000);
    expect(b.snapshots.sinks[0]!.discarded).toBeTrue();
  });

  test("when the leader cannot read its file", () => {
    const { a } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 100_000);
    deliver(a, snapshot);
    world.clock.advance(8);
    snapshot.error = new Error("EIO");
    world.clock.advance(10);
    expect(snapshot.open).toBeFalse();
    expect(a.snapshots.events).toEqual(["failed: EIO", "doubted"]);
    expect(a.listener.events).toEqual([]);
  });
});

describe("a follower that cannot store a snapshot", () => {
  const causes: readonly [string, (b: TestNode) => void, string[]][] = [
    ["create", (b) => (b.snapshots.error = new Error("ENOSPC")), ["failed: ENOSPC"]],
    ["write", (b) => (b.snapshots.sinks[0]!.error = new Error("ENOSPC")), ["failed: ENOSPC"]],
  ];

  test.each(causes)("discards it at %s, and is left alone for a while", (where, breakDisk, events) => {
    const { a, b } = leaderAndFollower();
    if (where === "create") breakDisk(b);
    const snapshot = new TestSnapshot(50, 100_000);
    deliver(a, snapshot);
    world.clock.advance(10);
    if (where === "write") breakDisk(b);
    world.clock.advance(10);
    expect([a.snapshots.events, b.snapshots.events]).toEqual([["doubted"], events]);
    expect(b.snapshots.sinks.map(({ discarded }) => discarded)).toEqual(where === "write" ? [true] : []);
    expect(b.transport.snapshotReceiver.status).toBeNull();
    expect(snapshot.open).toBeFalse();
    const again = new TestSnapshot(50, 100_000);
    b.snapshots.error = null;
    for (let beat = 0; beat < 8; beat++) {
      deliver(a, again);
      world.clock.advance(10);
    }
    expect(again.readBytes).toBe(0);
    world.clock.advance(20);
    deliver(a, again);
    world.clock.advance(1000);
    expectArrived(b, again);
  });

  test("is left alone for twice as long each time, up to ten seconds", () => {
    const { a, b } = leaderAndFollower();
    b.snapshots.error = new Error("ENOSPC");
    const atMs: number[] = [];
    for (let ms = 0; ms < 40_000; ms += 10) {
      deliver(a, new TestSnapshot(50, 100));
      world.clock.advance(10);
      while (atMs.length < b.snapshots.events.length) atMs.push(ms);
    }
    const pauses = atMs.slice(1).map((ms, at) => Math.round((ms - (atMs[at] ?? 0)) / 100) * 100);
    expect(pauses).toEqual([100, 200, 400, 800, 1600, 3200, 6400, 10_000, 10_000]);
  });

  test("or not load it, gets it again from the beginning, later", () => {
    const { a, b } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 10_000);
    deliver(a, snapshot);
    world.clock.advance(100);
    b.transport.snapshotReceiver.failed();
    world.clock.advance(10);
    expect(snapshot.open).toBeFalse();
    expect(a.logger.notices.at(-1)).toContain("could not install");
    world.clock.advance(5000);
    const again = new TestSnapshot(50, 10_000);
    deliver(a, again);
    world.clock.advance(100);
    expect(again.readBytes).toBe(10_000);
    expect(b.snapshots.events).toHaveLength(2);
  });

  test("because its leader's file is damaged, says so and keeps nothing", () => {
    const { a, b } = leaderAndFollower();
    const snapshot = new TestSnapshot(50, 10_000);
    snapshot.bytes[7777]! ^= 1;
    deliver(a, snapshot);
    world.clock.advance(100);
    expect(b.snapshots.events).toEqual([]);
    expect(b.snapshots.sinks[0]!.discarded).toBeTrue();
    expect(b.logger.notices.at(-1)).toContain("wrong checksum");
    expect(snapshot.open).toBeFalse();
  });
});

describe("a new leader", () => {
  /** Node 1 has begun to deliver to node 2; then node 3 leads in term 2, and node 1 does not know yet. */
  function change(): { a: TestNode; b: TestNode; c: TestNode; first: TestSnapshot } {
    const { a, b } = leaderAndFollower();
    const c = world.node({ id: 3, options: { snapshotChunksMax: 4, snapshotChunkBytesMax: chunkBytes } });
    c.transport.setMembers([b.member, c.member]);
    const first = new TestSnapshot(50, 50_000);
    deliver(a, first);
    world.clock.advance(20);
    expect(b.transport.snapshotReceiver.status!.receivedBytes).toBeWithin(5000, 40_000);
    c.snapshots.leadsIn = 2;
    b.snapshots.term = 2;
    return { a, b, c, first };
  }

  test("goes on with the same snapshot where the last one was", () => {
    const { b, c, first } = change();
    const { receivedBytes } = b.transport.snapshotReceiver.status!;
    const same = new TestSnapshot(50, 50_000);
    deliver(c, same);
    world.clock.advance(1000);
    expectArrived(b, same);
    expect(b.snapshots.sinks).toHaveLength(1);
    expect(same.readBytes).toBe(50_000 - receivedBytes);
    expect(b.snapshots.events).toEqual(["complete 50 from 3 in term 2"]);
    expect(first.open).toBeFalse();
    b.transport.snapshotReceiver.installed();
    world.clock.advance(10);
    expect(c.logger.notices.at(-1)).toContain("has installed");
  });

  test("with another snapshot starts anew, and the old leader cannot go on with its own", () => {
    const { b, c, first } = change();
    const newer = new TestSnapshot(70, 30_000);
    deliver(c, newer);
    world.clock.advance(1000);
    expectArrived(b, newer);
    expect(b.snapshots.sinks.map(({ discarded }) => discarded)).toEqual([true, false]);
    expect(b.snapshots.events).toEqual(["complete 70 from 3 in term 2"]);
    expect(first.open).toBeFalse();
  });

  test("that comes while the node loads is told to wait, and then what became of it", () => {
    const { a, b, c, first } = change();
    b.snapshots.term = 1;
    world.clock.advance(500);
    expect(b.snapshots.events).toEqual(["complete 50 from 1 in term 1"]);
    b.snapshots.term = 2;
    const same = new TestSnapshot(50, 50_000);
    deliver(c, same);
    world.clock.advance(3000);
    expect(same.readBytes).toBe(0);
    expect(b.transport.snapshotReceiver.status).toMatchObject({ from: 3, term: 2 });
    expect(first.open).toBeFalse();
    b.transport.snapshotReceiver.installed();
    world.clock.advance(10);
    expect(same.open).toBeFalse();
    expect(c.logger.notices.at(-1)).toContain("has installed");
    expect(a.logger.notices.join()).not.toContain("has installed");
  });

  test("with another snapshot waits until the node has loaded the last one", () => {
    const { b, c } = change();
    b.snapshots.term = 1;
    world.clock.advance(500);
    b.snapshots.term = 2;
    const newer = new TestSnapshot(70, 30_000);
    deliver(c, newer);
    world.clock.advance(3000);
    expect(newer.readBytes).toBe(0);
    b.transport.snapshotReceiver.installed();
    world.clock.advance(3000);
    expectArrived(b, newer);
    expect(newer.readBytes).toBe(30_000);
  });
});
