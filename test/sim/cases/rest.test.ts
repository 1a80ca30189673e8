// Nodes of which nothing is wanted: they hardly look at their clocks, and nobody who comes then waits any longer for that.

import { expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

/** As the world sets them. */
const electionTimeoutMs = 300;
/** Of a node that nobody wants anything of. */
const heartbeatMs = electionTimeoutMs / 3;
const periodMs = 50;
const watchedMs = 4000;

/** A cluster of three that nobody has used for so long that its nodes rest. */
function restingCluster(): { readonly world: VirtualWorld; readonly leader: VirtualMachine } {
  const world = new VirtualWorld({ seed: 5, machines: 3, settings: { "follower-proxy": "yes" } });
  world.formCluster();
  world.run(7000);
  assert(world.leader !== undefined, "a leader");
  return { world, leader: world.leader };
}

function memberOn({ process }: VirtualMachine) {
  const member = process?.node.member ?? null;
  assert(member !== null, "a member");
  return member;
}

/** How long it takes from now until `condition` holds. */
function msUntil(world: VirtualWorld, condition: () => boolean): number {
  const startMs = world.time.nowMs;
  while (!condition() && world.time.nowMs - startMs < 20_000) world.run(1);
  return world.time.nowMs - startMs;
}

/** How long a command takes that is sent to `target`, and its answer. */
function timed(world: VirtualWorld, { name }: VirtualMachine, line: string): [ms: number, answer: string] {
  let answer = "";
  world.connect(name).send(line.split(" "), (reply) => (answer = reply === null ? "lost" : textOf(reply)));
  return [msUntil(world, () => answer !== ""), answer];
}

test("at rest the leader ticks for its heartbeats, and a follower hardly ever", () => {
  const { world, leader } = restingCluster();
  const ticks = world.machines.map((machine) => {
    const { replica } = memberOn(machine);
    const tick = replica.tick.bind(replica);
    const counted = { count: 0, isLeader: machine === leader };
    replica.tick = () => {
      counted.count++;
      tick();
    };
    return counted;
  });
  world.run(watchedMs);
  for (const { count, isLeader } of ticks) {
    if (isLeader) expect(Math.abs(count - watchedMs / heartbeatMs)).toBeLessThan(5);
    else expect(count).toBeLessThan(3);
  }
});

test("a key that is set at rest expires in time, on all nodes", () => {
  const { world, leader } = restingCluster();
  expect(timed(world, leader, "SET k v PX 200")[1]).toBe("OK");
  const keys = (): number =>
    world.machines.reduce(
      (sum, { process }) => sum + (process?.node.keyspaceStatus().databases.length ?? 0),
      0,
    );
  // Followers learn by the leader's next tick what is committed.
  world.run(periodMs + 10);
  expect(keys()).toBe(3);
  expect(msUntil(world, () => keys() === 0)).toBeLessThan(200 + 3 * periodMs);
});

test("a client that comes at rest waits for a key as long as it wants to, on any node", () => {
  const { world, leader } = restingCluster();
  for (const machine of [leader, ...world.machines.filter((other) => other !== leader)]) {
    const [tookMs, answer] = timed(world, machine, "BLPOP k 0.2");
    expect(answer).toBe("(nil)");
    expect(tookMs).toBeWithin(200, 215);
    world.run(7000);
  }
});

test("the log is compacted at rest when a setting asks for that", () => {
  const { world, leader } = restingCluster();
  expect(timed(world, leader, "CONFIG SET log-max-file-size 1b")[1]).toBe("OK");
  const { compactor } = memberOn(leader);
  expect(msUntil(world, () => compactor.making !== null || compactor.created > 0)).toBeLessThan(2 * periodMs);
});

test("a leader that hangs at rest is replaced as soon as an election timeout says", () => {
  for (let pauseMs = 0; pauseMs < 10 * heartbeatMs; pauseMs += heartbeatMs) {
    const { world, leader } = restingCluster();
    world.run(pauseMs);
    const others = world.machines
      .filter((machine) => machine !== leader)
      .map((machine) => memberOn(machine).raft);
    leader.process?.standStill(10 * electionTimeoutMs);
    world.run(5);
    const dueMs = Math.min(...others.map(({ wakeAtMs }) => wakeAtMs));
    msUntil(world, () => others.some(({ role }) => role !== "follower"));
    expect(world.time.nowMs - dueMs).toBeWithin(0, 2);
    // The network delays a packet now and then.
    expect(msUntil(world, () => others.some(({ role }) => role === "leader"))).toBeLessThan(periodMs);
  }
});

test("a leader that is cut off at rest steps down as soon as an election timeout says", () => {
  const { world, leader } = restingCluster();
  const { raft } = memberOn(leader);
  for (const { name } of world.machines) if (name !== leader.name) world.network.cut(name, leader.name);
  const heardMs = Math.max(...raft.peers().map((peer) => peer.heardMs));
  msUntil(world, () => raft.role !== "leader");
  expect(world.time.nowMs - heardMs).toBeWithin(electionTimeoutMs, electionTimeoutMs + 5);
});
