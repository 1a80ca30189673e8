// What a node does whose directory has belonged to a member: it bootstraps no cluster by itself, and joins again or says why it waits.

import { describe, expect, test } from "bun:test";
import { readiness } from "../../../src/web/health.ts";
import { long, sized } from "../../support/long-tests.ts";
import { doctor } from "../machines/operator-view.ts";
import { textOf } from "../world/virtual-client.ts";
import { dataPath } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { idOf, stateOf } from "./node-lives.ts";
import {
  infoField,
  letLeave,
  replacingWorld,
  setAsideOn,
  timeOut,
  untilMember,
  withWitnesses,
} from "./replacing-world.ts";
import { Talk } from "./talk.ts";

const init = { init: "yes" };

/** n1 has no cluster after some seconds, and all its reports give a cause that matches. */
async function expectWaiting(world, cause) {
  const machine = world.machine("n1");
  world.run(4000);
  expect([machine.process.node.clusterId, world.invariants.clusterIds.length]).toEqual(["", 1]);
  expect(infoField(world, machine, "raft_join_status")).toMatch(cause);
  expect(readiness(machine.process.node, "redirect")).toEqual({
    isWell: false,
    text: expect.stringMatching(cause),
  });
  expect(await doctor(world, machine)).toMatchObject([
    { severity: "down", text: expect.stringMatching(cause) },
  ]);
}

function expectSpare(world, machine = world.machine("n1")) {
  untilMember(world, machine);
  expect(world.invariants.clusterIds.length).toBe(1);
  expect(machine.process.node.raftStatus().isSpare).toBe(true);
  expect(machine.process.node.keyspace.db(0).size).toBe(1);
}

function remove(world, id) {
  world.runUntil("a leader", () => world.leader?.process.node.disposition === "serve");
  world.expectCall(world.leader.name, ["RAFT.NODE", "REMOVE", String(id)], /^OK$/);
}

describe("a node that has timed out", () => {
  long(
    test.each([
      ["init", init],
      ["bootstrap-expect 1", { "bootstrap-expect": "1" }],
      ["no option", {}],
      ["a join that names only itself", { join: "n1:6379", "bootstrap-expect": "1" }],
      ["join and a used id", { join: "n2:6379" }],
    ]),
  )("as a voter, and then as a spare, joins again with %s", (name, settings) => {
    const world = replacingWorld(settings);
    const machine = world.machine("n1");
    if (name.endsWith("used id")) machine.reconfigure({ id: String(idOf(machine)) });
    for (let round = 0; round < 2; round++) {
      timeOut(world, machine);
      letLeave(world, machine);
      machine.start();
      expectSpare(world);
    }
  });

  test("keeps its role", () => {
    const world = replacingWorld({}, withWitnesses);
    const witness = world.machine("n3");
    timeOut(world, witness);
    letLeave(world, witness);
    witness.start();
    untilMember(world, witness);
    expect(world.leader.process.node.member.memberOf(idOf(witness))).toMatchObject({
      isSpare: true,
      isWitness: true,
    });
  });

  test("waits for members that are down or have no majority, and says so", async () => {
    const world = replacingWorld(init);
    const [first, ...others] = world.machines;
    timeOut(world, first);
    letLeave(world, first);
    for (const machine of others) machine.kill();
    first.start();
    await expectWaiting(
      world,
      /bootstraps no new one, and asks n2:6379, n3:6379, n4:6379: no member .* answers/,
    );
    others[0].start();
    await expectWaiting(world, /n2:6379: CLUSTERDOWN/);
    others[1].start();
    untilMember(world, first);
  });

  test("obeys RAFT.CLUSTER INIT while it asks a cluster without a majority", () => {
    const world = replacingWorld(init);
    const [first, ...others] = world.machines;
    timeOut(world, first);
    letLeave(world, first);
    for (const machine of others.slice(1)) machine.kill();
    world.run(2000);
    first.start();
    world.runUntil("it asks", () => stateOf(first) === "joining");
    world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /^OK /);
    world.settle();
    world.expectCall("n1", ["DBSIZE"], /^0$/);
  });

  test("joins no other cluster at the addresses that it knew", () => {
    const world = replacingWorld(init, { isWatched: false });
    const [first, second, ...others] = world.machines;
    timeOut(world, first);
    letLeave(world, first);
    for (const machine of [second, ...others]) machine.kill();
    second.wipe();
    second.start();
    world.expectCall("n2", ["RAFT.CLUSTER", "INIT"], /^OK /);
    first.start();
    world.run(3000);
    expect([idOf(first), second.process.node.raftStatus().nodeCount]).toEqual([0, 1]);
  });

  test("does not return to its cluster if join has been changed", async () => {
    const world = replacingWorld();
    const machine = world.machine("n1");
    timeOut(world, machine);
    letLeave(world, machine);
    machine.reconfigure({ join: "elsewhere:6379" });
    machine.start();
    await expectWaiting(world, /asks elsewhere:6379: no member/);
  });

  test("joins again although its files are corrupt", () => {
    const world = replacingWorld(init);
    const machine = world.machine("n1");
    timeOut(world, machine);
    machine.damage((disk) => disk.remove(`${dataPath}/node/hard-state`));
    letLeave(world, machine);
    machine.start();
    expectSpare(world);
  });

  test.each(sized({ quick: ["power cut"], long: ["killed", "power cut"] }))(
    "bootstraps nothing if it is %s at any step of leaving",
    (end) => {
      const world = replacingWorld(init, { isWatched: false });
      const machine = world.machine("n1");
      const id = timeOut(world, machine);
      const image = machine.disk.copy();
      let hasLeft = false;
      for (let step = 1; !hasLeft; step++) {
        machine.putBack(image);
        machine.start();
        world.run(250);
        machine.endInOperation(step, end);
        world.runUntil("its exit", () => !machine.isRunning);
        ({ hasLeft } = machine);
        machine.start();
        world.runUntil(
          "it has left, or has a new id",
          () => machine.hasLeft || ![0, id].includes(idOf(machine)),
        );
        if (machine.isRunning)
          expect(machine.process.node.clusterId).toBe(world.machine("n2").process.node.clusterId);
        if (machine.isRunning) machine.kill();
      }
    },
  );

  test("waits if the cluster is below feature level 18, which records no cause", async () => {
    const world = replacingWorld(init, { settings: { "max-feature-level": "17" } });
    timeOut(world, world.machine("n1"));
    letLeave(world, world.machine("n1"));
    world.machine("n1").start();
    await expectWaiting(world, /has not recorded why it was removed. Send it RAFT.CLUSTER JOIN n2:6379/);
  });

  test.each(["missing, as 0.17 leaves it", "corrupt"])(
    "waits if its file former-member is %s",
    async (how) => {
      const world = replacingWorld(init);
      const machine = world.machine("n1");
      timeOut(world, machine);
      letLeave(world, machine);
      if (how === "corrupt") machine.disk.damage(`${dataPath}/former-member`, 20, 1);
      else machine.disk.remove(`${dataPath}/former-member`);
      machine.start();
      await expectWaiting(world, /bootstraps no new one. Send it RAFT.CLUSTER JOIN host:port/);
      world.expectCall("n1", ["RAFT.CLUSTER", "JOIN", "n2:6379"], /^OK$/);
      expectSpare(world);
    },
  );

  test("bootstraps nothing after its old files have been deleted, and takes its place if it loses the new ones", () => {
    const world = replacingWorld({ join: "n2:6379" }, { isWatched: false });
    const machine = world.machine("n1");
    timeOut(world, machine);
    letLeave(world, machine);
    machine.disk.remove(`${dataPath}/former-member`);
    machine.start();
    world.runUntil("the deletion", () => setAsideOn(machine).length === 0);
    for (const each of world.machines) each.kill();
    machine.disk.remove(`${dataPath}/node`);
    machine.reconfigure({ ...init, join: "" });
    machine.start();
    world.run(2000);
    expect(idOf(machine)).toBe(0);
    world.expectCall("n1", ["CLUSTER", "ADDSLOTS", "1"], /was a member/);
    for (const each of world.machines.slice(1)) each.start();
    untilMember(world, machine);
  });
});

describe("a node that an operator has removed", () => {
  const ways = {
    "RAFT.NODE REMOVE": (world, machine) => {
      remove(world, idOf(machine));
      world.runUntil("it has left", () => machine.hasLeft);
    },
    "RAFT.NODE REMOVE while it was down": (world, machine) => {
      const id = idOf(machine);
      world.expectCall("n1", ["CONFIG", "SET", "dead-member-timeout", "600000"], /^OK$/);
      machine.kill();
      remove(world, id);
      letLeave(world, machine);
    },
    "leave-on-shutdown": (world, machine) => {
      world.expectCall("n1", ["CONFIG", "SET", "leave-on-shutdown", "yes"], /^OK$/);
      machine.process.terminate();
      world.runUntil("its exit", () => !machine.isRunning);
    },
    "CLUSTER RESET": (world, machine) => {
      world.expectCall("n1", ["CLUSTER", "RESET"], /^OK$/);
      machine.kill();
    },
  };

  test.each(Object.keys(ways))(
    "by %s neither bootstraps nor joins with init, and joins with join",
    async (way) => {
      const world = replacingWorld(init);
      const machine = world.machine("n1");
      ways[way](world, machine);
      machine.start();
      await expectWaiting(world, /bootstraps no new one.*Send it RAFT.CLUSTER JOIN/);
      machine.kill();
      machine.reconfigure({ init: "no", join: "n2:6379" });
      machine.start();
      expectSpare(world);
    },
  );

  test("stays out although it had timed out once before", async () => {
    const world = replacingWorld(init);
    const machine = world.machine("n1");
    timeOut(world, machine);
    letLeave(world, machine);
    machine.start();
    expectSpare(world);
    ways["RAFT.NODE REMOVE"](world, machine);
    machine.start();
    await expectWaiting(world, /an operator has removed that node/);
  });

  test.each([
    ["CLUSTER ADDSLOTSRANGE 0 100", ["CLUSTER", "ADDSLOTSRANGE", "0", "100"], "n1"],
    ["FUNCTION RESTORE", ["FUNCTION", "RESTORE", "payload"], "n1"],
    ["CLUSTER MEET", ["CLUSTER", "MEET", "n2", "6379"], "n1"],
    ["another node's CLUSTER MEET", ["CLUSTER", "MEET", "n1", "6379"], "n2"],
  ])("bootstraps for %s only after CLUSTER RESET", (_, args, to) => {
    const world = replacingWorld();
    const machine = world.machine("n1");
    ways["RAFT.NODE REMOVE"](world, machine);
    machine.start();
    world.run(500);
    expect(textOf(world.call(to, args))).toMatch(/^-(NOCLUSTER|ERR this node was a member)/);
    expect(idOf(machine)).toBe(0);
    world.expectCall("n1", ["CLUSTER", "RESET"], /^OK$/);
    machine.kill();
    machine.start();
    world.call(to, args);
    expect(idOf(machine)).not.toBe(0);
  });

  test("is reset by the CLUSTER RESET that redis-cli sends after CLUSTER FORGET", () => {
    for (const delayMs of [50, 1000]) {
      const world = replacingWorld();
      const tool = new Talk(world, "n2");
      const [name] = tool.ask("CLUSTER MYID", "CLUSTER NODES");
      world.expectCall("n1", ["CLUSTER", "FORGET", name], /^OK$/);
      world.run(delayMs);
      expect(tool.ask("CLUSTER RESET SOFT")).toEqual(["OK"]);
      world.runUntil("it has left", () => world.machine("n2").hasLeft);
      world.machine("n2").start();
      world.expectCall("n2", ["CLUSTER", "ADDSLOTS", "1"], /^OK$/);
    }
  });
});

test("former members do not count for bootstrap-expect", async () => {
  const world = new VirtualWorld({ seed: 3, machines: 5 });
  world.formCluster();
  const listed = world.machines.slice(0, 3);
  for (const machine of listed) {
    remove(world, idOf(machine));
    world.runUntil("it has left", () => machine.hasLeft);
  }
  listed[0].wipe();
  for (const machine of listed) {
    machine.reconfigure({ join: "n1:6379,n2:6379,n3:6379", "bootstrap-expect": "3" });
    machine.start();
  }
  await expectWaiting(world, /1 of 3 expected nodes are reachable, not counting 2 that had a cluster/);
  world.expectCall("n2", ["RAFT.BOOTSTRAP", "PROMISE", "n1:6379"], /^-ERR/);
});

describe("a removed node of processes", () => {
  const hosted = { settings: { processes: "2" } };

  test.each([{}, { join: "n2:6379" }])(
    "joins again without an exit if it has timed out, with %j",
    (settings) => {
      const world = replacingWorld(settings, hosted);
      const machine = world.machine("n1");
      const id = timeOut(world, machine);
      machine.start();
      world.runUntil("another id", () => ![0, id].includes(idOf(machine)) || !machine.isRunning);
      expectSpare(world);
    },
  );

  test("does so after a partition", () => {
    const world = replacingWorld({}, hosted);
    const id = idOf(world.machine("n2"));
    for (const name of ["n1", "n3", "n4"]) world.network.cut("n2", name);
    world.runUntil("its removal", () => world.leader?.process.node.member.memberOf(id) === undefined);
    world.run(2000);
    world.network.heal();
    expectSpare(world, world.machine("n2"));
  });

  test.each(["running", "down"])(
    "exits despite join if an operator has removed it while it was %s",
    (state) => {
      const world = replacingWorld({ join: "n2:6379" }, hosted);
      const machine = world.machine("n1");
      const id = idOf(machine);
      world.expectCall("n1", ["CONFIG", "SET", "dead-member-timeout", "600000"], /^OK$/);
      machine.kill();
      if (state === "running") machine.start();
      remove(world, id);
      if (state === "down") machine.start();
      world.runUntil("it has left", () => machine.hasLeft);
      expect(world.leader.process.node.raftStatus().nodeCount).toBe(3);
    },
  );
});
