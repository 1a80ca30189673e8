// What a node tells about itself and its cluster.

import { describe, expect, test } from "bun:test";
import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { featureLevel } from "../../src/base/version.ts";
import { unheardCalls } from "../../src/engine/inner-calls.ts";
import { Config } from "../../src/config/config.ts";
import { limitBlocks } from "../../src/keyspace/records/blocks.ts";
import { ClusterNode } from "../../src/node/cluster-node.ts";
import { MemoryDisk } from "../storage/memory-disk.ts";
import { plainStation, VirtualNetwork } from "../sim/world/virtual-network.ts";
import { VirtualClock, VirtualTime } from "../sim/world/virtual-time.ts";
import { commands } from "./recording-requester.ts";
import { textOf } from "../sim/world/virtual-client.ts";
import { VirtualWorld } from "../sim/world/virtual-world.ts";
import { silentLogger } from "../support/silent-logger.ts";

function formed(seed: number): VirtualWorld {
  const world = new VirtualWorld({ seed, machines: 3 });
  world.formCluster();
  return world;
}

describe("ClusterNode", () => {
  test("shows all members, the leader first, and itself", () => {
    const world = formed(1);
    world.runUntil("the followers are linked", () =>
      world.machines.every(({ process }) => process.node.slots().every(({ connected }) => connected)),
    );
    for (const { name, process } of world.machines) {
      const views = process?.node.slots() ?? [];
      expect(views.map(({ leader }) => leader)).toEqual([true, false, false]);
      expect(views[0]?.host).toBe("n1");
      expect(views.filter(({ myself }) => myself).map(({ host }) => host)).toEqual([name]);
    }
  });

  test("shows itself first while there is no leader, and the last one is away", () => {
    const world = formed(2);
    world.machine("n1").kill();
    world.machine("n2").kill();
    world.run(1000);
    const views = world.machine("n3").process?.node.slots() ?? [];
    expect(views.map(({ host, connected, leader }) => [host, connected, leader])).toEqual([
      ["n3", true, false],
      ["n1", false, false],
      ["n2", false, false],
    ]);
  });

  test("goes on showing the last leader first while it is there", () => {
    const world = new VirtualWorld({ seed: 3, machines: 3, settings: { "response-timeout": "60000" } });
    world.formCluster();
    world.machine("n2").kill();
    // It hears no answers, so it steps down; nobody is elected.
    world.network.cut("n3", "n1");
    const first = () => world.machine("n3").process?.node.slots()[0];
    world.runUntil("nobody leads", () => first()?.leader === false);
    expect(first()).toMatchObject({ host: "n1", connected: true });
  });

  test("shows itself alone before it belongs to a cluster", () => {
    const world = new VirtualWorld({ seed: 3, machines: 1 });
    world.machine("n1").start();
    const { node } = world.machine("n1").process!;
    expect(node.slots()).toEqual([
      {
        id: 0,
        host: "n1",
        port: 6379,
        tlsPort: 0,
        peerPort: 6379,
        announced: { ipv4: "", ipv6: "", port: 0, tlsPort: 0 },
        leader: true,
        myself: true,
        connected: true,
        voting: true,
        staysLearner: false,
        connectedForMs: 0,
        queuedBytes: 0,
        matchIndex: 0,
      },
    ]);
    expect(node.raftStatus()).toMatchObject({
      state: "uninitialized",
      nodeId: 0,
      role: null,
      voting: null,
      peers: [],
    });
    expect(textOf(world.call("n1", ["GET", "k"]))).toBe("-NOCLUSTER No Raft Cluster");
  });

  test("RAFT.DEBUG EXEC reads as any read does: by this node's time, and leaving no trace", () => {
    const world = formed(6);
    world.call("n1", ["SET", "k", "v", "PX", "500000"]);
    const leftMs = (): number =>
      Number(textOf(world.call("n2", ["RAFT.DEBUG", "EXEC", "PTTL", "k"])).slice(1));
    world.run(100);
    const beforeMs = leftMs();
    world.run(300);
    expect(beforeMs - leftMs()).toBeWithin(300, 320);
    const digests = ["n1", "n2"].map((name) => world.machine(name).process?.node.diagnostics.digest());
    expect(digests[0]).toEqual(digests[1]!);
  });

  test("reads no key past its deadline, not even one that the command does not name", () => {
    const world = formed(7);
    world.call("n1", ["SADD", "s", "1"]);
    for (let lifeMs = 1; lifeMs <= 31; lifeMs += 5) {
      world.call("n1", ["SET", "w_1", "v", "PX", String(lifeMs)]);
      world.run(lifeMs);
      expect(textOf(world.call("n1", ["SORT_RO", "s", "GET", "w_*"]))).not.toContain("v");
    }
  });

  test("refuses more keys before a database has no room for them, and takes some again when others are gone", () => {
    limitBlocks(16);
    try {
      const world = new VirtualWorld({ seed: 8, machines: 1 });
      world.formCluster();
      const value = "x".repeat(2000);
      const set = (at: number): string => {
        const pairs = Array.from({ length: 500 }, (_, key) => [`${at}:${key}`, value]).flat();
        return textOf(world.call("n1", ["MSET", ...pairs]));
      };
      let batches = 0;
      while (set(batches) === "OK") batches++;
      expect(batches).toBeGreaterThan(10);
      expect(set(batches)).toBe("-OOM command not allowed when used memory > 'maxmemory'.");
      expect(textOf(world.call("n1", ["GET", `${batches - 1}:499`]))).toBe(value);
      // Nor does it take keys of others, which need no more memory; but it may give some away.
      expect(textOf(world.call("n1", ["MOVE", "0:0", "1"]))).toBe("1");
      const client = world.connect("n1");
      let answer = "";
      client.send(["SELECT", "1"], () => undefined);
      client.send(["MOVE", "0:0", "0"], (reply) => (answer = reply === null ? "lost" : textOf(reply)));
      world.runUntil("an answer", () => answer !== "");
      expect(answer).toStartWith("-OOM ");
      const moveBack = "redis.call('SELECT', 1) return redis.call('MOVE', '0:0', 0)";
      expect(textOf(world.call("n1", ["EVAL", moveBack, "0"]))).toStartWith("-OOM ");
      expect(textOf(world.call("n1", ["FLUSHALL"]))).toBe("OK");
      expect(set(0)).toBe("OK");
    } finally {
      limitBlocks(null);
    }
  });

  test("gives the numbers of INFO raft", () => {
    const world = formed(4);
    world.call("n1", ["SET", "k", "v"]);
    world.run(200);
    const status = world.machine("n1").process!.node.raftStatus();
    expect(status).toMatchObject({
      state: "up",
      role: "leader",
      voting: true,
      nodeCount: 3,
      votingNodeCount: 3,
    });
    expect(status.leaderId).toBe(status.nodeId);
    expect(status.peers.map(({ position, state, voting }) => [position, state, voting])).toEqual([
      [1, "connected", true],
      [2, "connected", true],
    ]);
    const { currentIndex, commitIndex, lastAppliedIndex, entryCount } = status.log;
    expect([commitIndex, lastAppliedIndex, entryCount]).toEqual([currentIndex, currentIndex, currentIndex]);
    expect(status.peers.every(({ matchIndex }) => matchIndex === currentIndex)).toBe(true);
    expect(
      world.machine("n2").process!.node.raftStatus().counts.appendEntriesWithEntriesReceived,
    ).toBeGreaterThan(0);
    expect(world.machine("n1").process!.node.keyspaceStatus().databases).toEqual([
      { index: 0, keys: 1, expires: 0, averageTtlMs: 0 },
    ]);
  });

  test("comes back as what it was after a restart of all, without any flag", () => {
    const world = formed(5);
    const before = world.machines.map(({ process }) => process?.node.nodeId);
    world.call("n1", ["SET", "k", "v"]);
    for (const machine of world.machines) machine.cutPower();
    world.settle();
    expect(world.machines.map(({ process }) => process?.node.nodeId)).toEqual(before);
    expect(textOf(world.call(world.leader?.name ?? "", ["GET", "k"]))).toBe("v");
  });

  test("does not let a node in again that has lost its disk and calls itself the same", () => {
    const world = formed(6);
    const { node } = world.machine("n2").process!;
    const { nodeId } = node;
    expect(textOf(world.call("n1", ["RAFT.NODE", "ADD", String(nodeId), "n2:6379"]))).toBe(
      "-ERR node id has already been used in this cluster",
    );
  });
});

/** An empty node on a disk of its own, and why it had to end. */
function emptyNode(expectedNodes = 0): { node: ClusterNode; disk: MemoryDisk; failures: string[] } {
  const time = new VirtualTime();
  const station = plainStation("n2");
  const disk = new MemoryDisk((complete) => complete());
  const config = new Config();
  config.load("bootstrap-expect", String(expectedNodes), { kind: "flag", detail: "" });
  const failures: string[] = [];
  const clock = new VirtualClock(time, station);
  const node = new ClusterNode({
    memoryBudget: unlimitedMemory,
    featureLevel,
    config,
    clock,
    logger: silentLogger,
    random: new SeededRandom(1),
    network: new VirtualNetwork(time, new SeededRandom(2)).of(station),
    disk,
    directory: "/data",
    commands,
    advertised: () => ({ host: "n2", port: 6379 }),
    events: {
      changed: () => undefined,
      repliesWritten: () => undefined,
      published: () => 0,
      restricted: () => undefined,
      innerCalls: () => unheardCalls,
      usersChanged: () => undefined,
      left: () => undefined,
      failed: (error) => void failures.push(error.message),
    },
  });
  node.life.start((error) => {
    if (error !== null) throw error;
  });
  return { node, disk, failures };
}

describe("a disk that refuses ends the node", () => {
  test("when it founds a cluster", () => {
    const { node, disk, failures } = emptyNode();
    disk.failNextSync();
    node.life.init(undefined);
    expect(failures.length).toBe(1);
    expect(failures[0]).toMatch(/^cannot sync .*: EIO$/);
  });

  test("when it promises to join a founder", () => {
    const { node, disk, failures } = emptyNode(2);
    disk.failNextSync();
    node.life.promiseFounder("n1:6379", []);
    expect(failures).toEqual(["cannot sync /data/promise.new: EIO"]);
  });
});
