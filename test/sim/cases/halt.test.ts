// A command that crashes the nodes which apply it. They halt after the second time; then they take the state of a member that could apply
// it, or an operator skips it. No acknowledged write is lost, and the world's invariants compare all replicas with the log.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { testHistories } from "../histories.ts";
import { commandsWithPlantedSet, PlantedFailure } from "../world/planted-command.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

/** A cluster whose machines crash in a SET of a key that begins with `fatal`, as long as their names are in `weak`. */
function clusterWith(options) {
  const weak = new Set();
  const crashes = [];
  const commands = commandsWithPlantedSet((key, keyspace) => {
    const name = world.running.find(({ process }) => process.node.keyspace === keyspace)?.name;
    if (!key.startsWith("fatal") || !weak.has(name)) return;
    crashes.push(name);
    throw new PlantedFailure("planted");
  });
  const world = new VirtualWorld({ seed: 7, machines: 3, commands, ...options });
  world.formCluster();
  for (const { name } of world.machines) weak.add(name);
  return { world, weak, crashes };
}

const haltOf = ({ process }) => process?.node.raftStatus().halt ?? null;
const skipArgs = ({ index, position }) => ["RAFT.SKIP", String(index), String(position)];

/** Restarts `machines` whenever they crash, until all have halted and there is a leader. */
function restartUntilHalted(world, machines = world.machines) {
  world.runUntil("all to halt", () => {
    for (const machine of machines) if (!machine.isRunning) machine.start();
    return machines.every(
      (machine) => haltOf(machine) !== null && machine.process.node.raftStatus().leaderId !== 0,
    );
  });
  return haltOf(machines[0]);
}

function sendAll(world, target, calls) {
  const client = world.connect(target);
  for (const args of calls) client.send(args, () => undefined);
}

/** Pushes numbers through any node, now and then with a fatal command among them, and notes what was acknowledged. */
function startLoad(world, random) {
  const load = { isSending: true, fatalsLeft: 1 + random.below(2), acknowledged: [], acknowledgedFatals: [] };
  let count = 0;
  const step = () => {
    if (!load.isSending) return;
    const client = world.connect(world.machines[random.below(world.machines.length)].name);
    for (let left = 1 + random.below(3); left > 0; left--) {
      const number = String(++count);
      client.send(
        ["RPUSH", "list", number],
        (reply) => reply?.kind === "integer" && load.acknowledged.push(number),
      );
      if (count < 10 || load.fatalsLeft === 0 || world.leader?.process.node.disposition !== "serve") continue;
      const key = `fatal:${load.fatalsLeft--}`;
      client.send(
        ["SET", key, "x"],
        (reply) => reply?.kind === "simple" && load.acknowledgedFatals.push(key),
      );
    }
    world.time.after(2000, () => client.close());
    world.time.after(random.below(200), step);
  };
  step();
  return load;
}

/**
 * An operator who asks any node that has halted to skip its command, whether or not that is right. After a power cut a node cannot tell
 * what it had applied: then the operator uses FORCE, if `mayForce`.
 */
function startOperator(world, random, mayForce) {
  let force = [];
  const operator = { skips: 0, refusals: 0 };
  const step = () => {
    const machine = world.machines[random.below(world.machines.length)];
    const halt = haltOf(machine);
    const client = halt === null ? null : world.connect(machine.name);
    client?.send([...skipArgs(halt), ...force], (reply) => {
      force = mayForce && reply?.text.includes("has no record") ? ["FORCE"] : [];
      if (reply !== null) operator[reply.kind === "simple" ? "skips" : "refusals"]++;
      client.close();
    });
    world.time.after(random.below(300), step);
  };
  step();
  return operator;
}

testHistories(
  "halted nodes serve again and lose no acknowledged write, whatever else fails",
  sized({ quick: 1, long: 5 }),
  (seed) => {
    const random = new SeededRandom(seed);
    const settings = { "follower-mode": "proxy", "log-segment-size": "16kb", "log-max-file-size": "2kb" };
    const { world, weak } = clusterWith({ seed, machines: [3, 3, 3, 5, 1][seed % 5], settings });
    // In every third history one machine has enough memory.
    if (seed % 3 === 0 && weak.size > 1) weak.delete(`n${1 + random.below(3)}`);
    const load = startLoad(world, random);
    const operator = startOperator(world, random, weak.size === world.machines.length);
    const faults = new ChosenFaults(world, ["kill", "power-cut", "transfer"]);
    faults.run(5000, 2000);
    load.isSending = false;
    faults.end();
    // Until the last connections have been made, or closed.
    world.run(2000);
    world.runUntil(
      "all to serve",
      () => {
        for (const machine of world.machines) if (!machine.isRunning) machine.start();
        return world.running.length === world.machines.length && world.isAtRest;
      },
      60_000,
    );
    world.settle();
    const { name } = world.leader;
    const stored = world.call(name, ["LRANGE", "list", "0", "-1"]).items.map(textOf);
    expect(load.acknowledged.filter((number) => !stored.includes(number))).toEqual([]);
    expect(new Set(stored).size).toBe(stored.length);
    for (const key of load.acknowledgedFatals) world.expectCall(name, ["GET", key], /^x$/);
    return { skips: operator.skips, refusals: operator.refusals };
  },
);

test("each node crashes twice, and the skip holds for restarts and for a node that joins later", () => {
  const { world, weak, crashes } = clusterWith({});
  world.expectCall("n1", ["ACL", "SETUSER", "ann", "on", "nopass", "~*", "+@all"], /^OK$/);
  sendAll(world, "n1", [
    ["AUTH", "ann", ""],
    ["SET", "a", "1"],
    ["SET", "fatal", "x"],
    ["SET", "b", "2"],
  ]);
  const halt = restartUntilHalted(world);
  expect(crashes.toSorted()).toEqual(["n1", "n1", "n2", "n2", "n3", "n3"]);
  expect(halt).toMatchObject({ position: 2, name: "SET", key: "fatal", user: "ann" });
  world.expectCall(world.leader.name, ["SET", "c", "3"], /^-CLUSTERDOWN The node has halted/);

  world.machine("n3").kill();
  world.run(2000);
  world.expectCall("n1", skipArgs(halt), /^-TRYAGAIN node \d+ at n3:6379 does not answer/);
  restartUntilHalted(world);
  world.expectCall("n3", skipArgs(halt), /^OK$/);
  world.expectCall("n3", skipArgs(halt), /^-ERR the log already holds a skip/);
  world.settle();
  for (const machine of world.machines) machine.cutPower();
  world.settle();
  const joining = world.addMachine();
  weak.add(joining.name);
  joining.start();
  world.expectCall(joining.name, ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
  world.settle();
  expect(world.call(world.leader.name, ["MGET", "a", "fatal", "b"]).items.map(({ text }) => text)).toEqual([
    "1",
    undefined,
    "2",
  ]);
  expect(crashes).toHaveLength(6);
});

test.each(["n1", "n3"])(
  "if %s can apply the command it is not skipped, and the others take that node's state",
  (strong) => {
    const { world, weak, crashes } = clusterWith({});
    weak.delete(strong);
    sendAll(world, "n1", [["SET", "fatal", "x"]]);
    const halt = restartUntilHalted(
      world,
      world.machines.filter(({ name }) => name !== strong),
    );
    world.expectCall(
      strong,
      [...skipArgs(halt), "FORCE"],
      /^-ERR node \d+ at n\d:6379 has applied this command/,
    );
    world.settle();
    for (const machine of world.machines) machine.kill();
    world.settle();
    world.expectCall(world.leader.name, ["GET", "fatal"], /^x$/);
    expect(crashes).toHaveLength(4);
  },
);

test.each(["kill", "cutPower"])(
  "a command that was acknowledged just before all nodes ended (%s) and crashed in its replay is skipped by force only",
  (end) => {
    const { world, weak } = clusterWith({});
    weak.clear();
    world.expectCall("n1", ["SET", "fatal", "x"], /^OK$/);
    for (const machine of world.machines) {
      machine[end]();
      weak.add(machine.name);
    }
    const halt = restartUntilHalted(world);
    world.expectCall(
      "n1",
      skipArgs(halt),
      /^-ERR node \d+ at n\d:6379 applied this command before it was restarted/,
    );
    world.expectCall("n1", [...skipArgs(halt), "FORCE"], /^OK$/);
    world.settle();
  },
);

test.each([
  ["fatal:slow", /^-ERR node \d+ at n1:6379 applied this command/],
  ["fatal:last", /^OK$/],
])("of an entry that was answered in part, the skip of %s gives %p", (fatalAtReplay, expected) => {
  let fatal = "fatal:last";
  const commands = commandsWithPlantedSet((key) => {
    if (key === fatal) throw new PlantedFailure("planted");
    if (key === "fatal:slow") world.machines[0].process.delay(100);
  });
  const world = new VirtualWorld({ seed: 7, machines: 1, commands });
  world.formCluster();
  sendAll(world, "n1", [
    ["SET", "fatal:slow", "x"],
    ["SET", "fatal:last", "x"],
  ]);
  world.runUntil("the crash", () => world.running.length === 0);
  fatal = fatalAtReplay;
  const halt = restartUntilHalted(world);
  expect(halt).toMatchObject({ key: fatalAtReplay, position: fatalAtReplay === "fatal:slow" ? 1 : 2 });
  world.expectCall("n1", skipArgs(halt), expected);
});

test("a member that had applied a command which was skipped by force has itself replaced", () => {
  const exits = [];
  const { world, weak } = clusterWith({ isWatched: false, failed: (_, { code }) => exits.push(code) });
  weak.delete("n1");
  const [absent, ...others] = world.machines;
  const idBefore = absent.process.node.nodeId;
  world.expectCall("n1", ["SET", "fatal", "x"], /^OK$/);
  world.expectCall("n1", ["SAVE"], /^OK$/);
  absent.kill();
  const halt = restartUntilHalted(world, others);
  world.runUntil("another leader", () => world.leader?.process.node.member.raft.canServe === true);
  world.expectCall(world.leader.name, [...skipArgs(halt), "FORCE"], /^OK$/);
  absent.start();
  world.runUntil("it to notice", () => !absent.isRunning);
  expect(exits).toEqual(["STATE_DIVERGED"]);
  absent.start();
  world.runUntil("its replacement", () => ![0, idBefore].includes(absent.process.node.nodeId));
  world.settle();
  expect(new Set(world.machines.map(({ process }) => process.node.diagnostics.digest().digest)).size).toBe(1);
  expect(absent.process.node.keyspace.db(0).size).toBe(0);
});

test("kills between commands halt nobody, and a slow command is followed by a snapshot", () => {
  const commands = commandsWithPlantedSet((key, keyspace) => {
    if (key === "slow")
      world.running.find(({ process }) => process.node.keyspace === keyspace)?.process.delay(1200);
  });
  const world = new VirtualWorld({ seed: 7, machines: 1, commands });
  const [machine] = world.machines;
  world.formCluster();
  for (let count = 0; count < 5; count++) {
    world.expectCall("n1", ["SET", "quick", "x"], /^OK$/);
    machine.kill();
    world.settle();
  }
  const status = () => machine.process.node.raftStatus();
  expect(status().snapshot.lastIndex).toBe(0);
  world.expectCall("n1", ["SET", "slow", "x"], /^OK$/);
  world.run(500);
  expect(status().snapshot.lastIndex).toBe(status().log.lastAppliedIndex);
});
