// Checkpoints on whole nodes: when they are made, what they cost, power cuts, and faults of their files.

import { expect, test } from "bun:test";
import { sized } from "../../support/long-tests.ts";
import {
  allValues,
  checkpointWorld,
  flipValue,
  keyCount,
  memberOf,
  numbers,
  overwrite,
  save,
  tierPath,
  valueOf,
} from "./checkpoint-world.ts";
import { idOf, untilWhole } from "./node-lives.ts";
import { Talk } from "./talk.ts";

const valuesOf = (round, step = 1) => numbers(keyCount).map((at) => valueOf(at, at % step === 0 ? round : 0));
const kindOf = (world, name) => memberOf(world, name).snapshots.newest.kind ?? "snapshot";
const statusOf = (world, name) => memberOf(world, name).tiering.status;
const tierBytesOf = ({ disk }) =>
  [...disk.files(tierPath).values()].reduce((sum, { length }) => sum + length, 0);

function restart(world, machine) {
  machine.cutPower();
  machine.start();
  world.settle();
}

test("a restart reads and writes no cold value, and a checkpoint after one SET writes none", () => {
  const world = checkpointWorld(1, { isWatched: false });
  const [machine] = world.machines;
  expect(kindOf(world, "n1")).toBe("checkpoint");
  restart(world, machine);
  expect(statusOf(world, "n1")).toMatchObject({ reads: 0, scanReads: 0, writtenBytes: 0 });
  new Talk(world, "n1").ask("SET small 1");
  save(world, "n1");
  expect(statusOf(world, "n1").writtenBytes).toBeLessThan(1000);
  expect(memberOf(world, "n1").snapshots.newest.sizeBytes).toBeLessThan(keyCount * 100);
  expect(allValues(world, "n1")).toEqual(valuesOf(0));
});

test("a power cut at any operation of overwrites, a compaction and a checkpoint loses nothing", () => {
  let count = 1;
  for (; ; count += sized({ quick: 7, long: 1 })) {
    const world = checkpointWorld(1, { seed: count });
    const [machine] = world.machines;
    const expected = valuesOf(0);
    const before = machine.disk.list(tierPath);
    machine.endInOperation(count, "power cut");
    const client = world.connect("n1");
    const isDone = (...args) => {
      let reply = null;
      client.send(args, (value) => (reply = value));
      world.runUntil("a reply or the end", () => reply !== null || !machine.isRunning);
      return reply?.text === "OK";
    };
    // The write during which the power goes may have happened.
    let open = [];
    for (const round of [1, 2]) {
      for (const at of numbers(keyCount).filter((each) => each % 8 > 0)) {
        if (!machine.isRunning) break;
        if (isDone("SET", `s${at}`, valueOf(at, round))) expected[at] = valueOf(at, round);
        else open = [at, valueOf(at, round)];
      }
      if (machine.isRunning) isDone("SAVE");
      world.run(100);
    }
    if (machine.isRunning) {
      expect(machine.disk.list(tierPath).filter((name) => before.includes(name)).length).toBeLessThanOrEqual(
        before.length / 2,
      );
      break;
    }
    world.settle();
    const found = allValues(world, "n1");
    if (open.length > 0 && found[open[0]] === open[1]) expected[open[0]] = open[1];
    expect(found).toEqual(expected);
  }
  expect(count).toBeGreaterThan(100);
});

test("a start deletes the files that no checkpoint names", () => {
  const world = checkpointWorld(1);
  const [machine] = world.machines;
  const before = machine.disk.list(tierPath);
  machine.kill();
  machine.disk.create(`${tierPath}/9999`, 100).close();
  world.settle();
  expect(machine.disk.list(tierPath)).toEqual(before);
});

test("files that are deleted under a running node are written again", () => {
  const world = checkpointWorld(1, { settings: { "log-max-file-size": "1mb" } });
  const [machine] = world.machines;
  overwrite(world, 1, 5);
  machine.disk.remove(tierPath);
  const talk = new Talk(world, "n1");
  expect(talk.ask("SAVE")[0]).toStartWith("-");
  world.run(10_000);
  restart(world, machine);
  expect(allValues(world, "n1")).toEqual(valuesOf(1, 5));
});

test("after FLUSHALL, the checkpoint and its segments are replaced at once", () => {
  const world = checkpointWorld(1, { settings: { "log-max-file-size": "4kb" } });
  new Talk(world, "n1").ask("FLUSHALL");
  world.run(500);
  expect(memberOf(world, "n1").snapshots.newest.sizeBytes).toBeLessThan(1000);
  expect(tierBytesOf(world.machines[0])).toBeLessThan(2000);
});

test("a node starts from a checkpoint without the option, and can turn its tier on again", () => {
  const world = checkpointWorld(1, { settings: { "log-max-file-size": "4kb", "tier-memory": "0" } });
  const [machine] = world.machines;
  const turnOn = () => (
    new Talk(world, "n1").ask("CONFIG SET tier-memory 2kb"),
    world.run(100),
    save(world, "n1")
  );
  expect(kindOf(world, "n1")).toBe("snapshot");
  for (const round of [1, 2]) {
    overwrite(world, round);
    turnOn();
    overwrite(world, round, keyCount);
    save(world, "n1");
    expect(kindOf(world, "n1")).toBe("checkpoint");
    restart(world, machine);
    world.run(500);
    expect([kindOf(world, "n1"), tierBytesOf(machine)]).toEqual(["snapshot", 0]);
    expect(allValues(world, "n1")).toEqual(valuesOf(round));
  }
});

test("a cluster that is held at level 15 writes snapshots", () => {
  const world = checkpointWorld(3, { settings: { "max-feature-level": "15" } });
  expect(world.machines.map(({ name }) => kindOf(world, name))).toEqual(["snapshot", "snapshot", "snapshot"]);
});

test("with a full disk the last checkpoint stays in force, and the next follows when there is space", () => {
  const world = checkpointWorld(1, { settings: { "log-segment-size": "64kb" } });
  const [machine] = world.machines;
  const { manifest } = memberOf(world, "n1").snapshots.newest;
  machine.disk.freeBytes = 0;
  overwrite(world, 1, 2);
  for (const freeBytes of [0, 3000, 3000]) {
    machine.disk.freeBytes = freeBytes;
    expect(new Talk(world, "n1").ask("SAVE")[0]).toStartWith("-");
  }
  expect(memberOf(world, "n1").snapshots.newest.manifest).toBe(manifest);
  expect(allValues(world, "n1")).toEqual(valuesOf(1, 2));
  machine.disk.mend();
  world.run(100);
  save(world, "n1");
  restart(world, machine);
  expect(allValues(world, "n1")).toEqual(valuesOf(1, 2));
});

test.each([
  ["the scrub finds a flipped bit", (world, machine) => (flipValue(machine, 3), world.run(3000))],
  [
    "a segment is missing at its start",
    (_, machine) => (machine.kill(), machine.disk.remove(flipValue(machine, 3)), machine.start()),
  ],
])("a member rejoins when %s", (_, harm) => {
  const world = checkpointWorld(3, { settings: { "tier-scrub-interval": "1" }, failed: () => undefined });
  const machine = world.machine("n2");
  const oldId = idOf(machine);
  harm(world, machine);
  world.run(500);
  untilWhole(world);
  expect(idOf(machine)).not.toBe(oldId);
});

test("a single node names a corrupt key, serves the others, and is whole once that key is overwritten", () => {
  const world = checkpointWorld(1, { settings: { "tier-scrub-interval": "1" }, traceLinesMax: 10_000 });
  const [machine] = world.machines;
  flipValue(machine, 3);
  world.run(3000);
  expect(world.trace.lines.join("\n")).toContain('The keys are "s3" in database 0.');
  expect(statusOf(world, "n1").corruptPageCount).toBe(1);
  expect(new Talk(world, "n1").ask("GET s4", `SET s3 ${valueOf(3)}`)).toEqual([valueOf(4), "OK"]);
  save(world, "n1");
  restart(world, machine);
  world.run(3000);
  expect(statusOf(world, "n1").corruptPageCount).toBe(0);
  expect(allValues(world, "n1")).toEqual(valuesOf(0));
});

test("a single node answers with an error for a corrupt value, and does not start without a segment", () => {
  const failures = [];
  const world = checkpointWorld(1, { failed: (_, error) => failures.push(error) });
  const [machine] = world.machines;
  const path = flipValue(machine, 3);
  expect(new Talk(world, "n1").ask("GET s3")[0]).toStartWith('-ERR the value of key "s3" is corrupt');
  machine.kill();
  machine.disk.remove(path);
  machine.start();
  world.run(500);
  expect([machine.isRunning, ...failures.map(({ code }) => code)]).toEqual([false, "SNAPSHOT_DAMAGED"]);
  for (const { message } of failures) expect(message).toContain(path);
});
