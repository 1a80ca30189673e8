// What slow writes waited for: seen from outside on three nodes with slow disks and networks, and for processors by what a leader hears.

import { expect, test } from "bun:test";
import { Config } from "../../../src/config/config.ts";
import { LongWaits } from "../../../src/node/requests/long-waits.ts";
import { busyResponse } from "../../../src/peer/heartbeats/busy-messages.ts";
import type { AppendEntriesResponse } from "../../../src/raft/types.ts";
import { textOf } from "../../sim/world/virtual-client.ts";
import { usualNetwork } from "../../sim/world/virtual-network.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";
import { RecordingRequester } from "../recording-requester.ts";
import { sized } from "../../support/long-tests.ts";

/** Followers sync it beside their other work, as a leader does all. */
const large = "x".repeat(5000);

/** What the slow log says of the writes that waited, once there are such. */
function waitsIn(world: VirtualWorld, writeCount: number): readonly string[] {
  for (let count = 0; count < writeCount; count++)
    expect(textOf(world.call("n1", ["SET", "k", large]))).toBe("OK");
  const log = world.call("n1", ["SLOWLOG", "GET", "-1"]);
  const calls = log.kind === "array" ? log.items : [];
  return calls.map((call) => JSON.stringify(call)).filter((call) => call.includes("(waited"));
}

// Two of the three disks commit a write, so it waits for the second fastest.
test.each([
  ["its own disk", "n1", [150, 1, 190]],
  ["a follower's disk", "n2", [1, 150, 190]],
] as const)("the slow log tells of writes for which the leader waited for %s", (_, awaited, syncMs) => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  // The usual network delays one packet in 200 by up to 40 ms, which the slow log rightly counts as network time.
  world.network.character = { ...usualNetwork, slowEvery: 0 };
  expect(waitsIn(world, sized({ quick: 8, long: 30 }))).toEqual([]);
  for (const [at, machine] of world.machines.entries())
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: syncMs[at]!, backgroundMsMax: syncMs[at]! + 1 };
  const waits = waitsIn(world, sized({ quick: 16, long: 30 }));
  expect(waits.length).toBeGreaterThan(2);
  for (const wait of waits)
    expect(wait).toMatch(
      new RegExp(`waited 15\\d ms for ${awaited}:6379: disk 15\\d, network \\d, CPU \\d\\)`),
    );
});

test("the slow log tells of writes that waited for the network", () => {
  const world = new VirtualWorld({ seed: 2, machines: 3 });
  world.formCluster();
  world.network.character = { ...usualNetwork, delayMsMax: 120 };
  const waits = waitsIn(world, 30);
  expect(waits.length).toBeGreaterThan(2);
  for (const wait of waits)
    expect(wait).toMatch(/waited (\d+) ms for n[23]:6379: disk 0, network \1, CPU 0\)/);
});

/** A leader, node 1, with an entry on its way since time 0. */
class WaitingLeader {
  nowMs = 0;
  processorMs = 0;
  commitIndex = 4;
  readonly waits = new LongWaits({
    clock: {
      monotonicMs: () => this.nowMs,
      processorTime: () => ({ usedMs: this.processorMs, waitedMs: 0 }),
    },
    config: new Config(),
    id: 1,
    commitIndex: () => this.commitIndex,
    mayTell: () => true,
  });

  constructor() {
    this.nowMs = 1000;
    this.waits.proposed(5);
  }

  /** Node 2 has stored the entry, and with that it is committed; tells what its write waited for. */
  stored(answer: Partial<AppendEntriesResponse> = {}): unknown {
    this.commitIndex = 5;
    const standing = { term: 1, leaderId: 1, isFull: false };
    this.waits.heard({ ...busyResponse(2, 1, standing), matchIndex: 5, round: 1, ...answer });
    const request = new RecordingRequester().request("SET k v");
    this.waits.tell([request], 5);
    return request.longWait;
  }
}

test("what this node computes meanwhile is time of a processor, and so is what another one does while its second thread speaks", () => {
  const computing = new WaitingLeader();
  computing.nowMs += 300;
  computing.processorMs += 280;
  expect(computing.stored({ diskMs: 20 })).toEqual({
    totalMs: 300,
    diskMs: 20,
    networkMs: 0,
    processorMs: 280,
    nodeId: 2,
  });

  // It had time to see an answer.
  const serving = new WaitingLeader();
  serving.nowMs += 300;
  serving.processorMs += 200;
  expect(serving.stored()).toMatchObject({ networkMs: 300, processorMs: 0 });

  const waiting = new WaitingLeader();
  waiting.nowMs += 200;
  waiting.waits.heard(busyResponse(2, 1, { term: 1, leaderId: 1, isFull: false }));
  waiting.nowMs += 200;
  expect(waiting.stored()).toEqual({ totalMs: 400, diskMs: 0, networkMs: 0, processorMs: 400, nodeId: 2 });
});

test("a sync that ends while this node computes is not the disk's fault", () => {
  const leader = new WaitingLeader();
  leader.nowMs += 300;
  leader.processorMs += 290;
  leader.commitIndex = 5;
  leader.waits.synced(300);
  const request = new RecordingRequester().request("SET k v");
  leader.waits.tell([request], 5);
  expect(request.longWait).toEqual({ totalMs: 300, diskMs: 10, networkMs: 0, processorMs: 290, nodeId: 1 });
});

test("a write that did not wait for long is not told of it", () => {
  const leader = new WaitingLeader();
  leader.nowMs += 99;
  expect(leader.stored()).toBeNull();
});
