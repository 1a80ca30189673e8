// Where the time of writes goes, on three nodes whose disks and network take as long as the simulated world makes them.

import { expect, test } from "bun:test";
import { textOf } from "../../sim/world/virtual-client.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";

/** The median of each row of a trace, in microseconds. */
function mediansIn(lines: readonly string[]): Map<string, number> {
  const rows = lines.map((line) => /^(.*?) {2,}\d+ +(\d+) +\d+$/.exec(line));
  return new Map(rows.flatMap((row) => (row === null ? [] : [[row[1] ?? "", Number(row[2])]])));
}

function linesOf(world: VirtualWorld, machine: string): readonly string[] {
  return world.machine(machine).process?.node.diagnostics.writeTrace() ?? [];
}

test("a trace tells of each stage when a write has got there, on the leader and on the followers", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  for (const name of ["n1", "n2", "n3"])
    expect(textOf(world.call(name, ["RAFT.DEBUG", "TRACE", "100"]))).toBe("OK");
  for (let i = 0; i < 20; i++) expect(textOf(world.call("n1", ["SET", "k", String(i)]))).toBe("OK");

  const leader = linesOf(world, "n1");
  expect(leader[0]).toStartWith("leader: ");
  expect(leader[0]).toEndWith("; 20 entries");
  const medians = mediansIn(leader);
  const order = ["parsed", "proposed", "written", "sent", "answered", "committed", "applied", "replied"];
  const times = order.map((stage) => medians.get(stage) ?? Number.NaN);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect(medians.get("answered")).toBeGreaterThan(medians.get("sent") ?? Number.NaN);
  expect(medians.get("waited for the disk")).toBeGreaterThan(0);

  const follower = mediansIn(linesOf(world, "n2"));
  expect([...follower.keys()]).toEqual(["written", "syncing", "synced", "answered", "waited for the disk"]);
  // What the answer took beyond that was the network.
  expect(medians.get("waited for the first follower")).toBeGreaterThan(
    follower.get("answered") ?? Number.NaN,
  );
});

test("a trace keeps the newest entries, and none when it is off", () => {
  const world = new VirtualWorld({ seed: 2, machines: 1 });
  world.formCluster();
  expect(linesOf(world, "n1")).toEqual(["off"]);
  world.call("n1", ["RAFT.DEBUG", "TRACE", "5"]);
  for (let i = 0; i < 20; i++) world.call("n1", ["SET", "k", String(i)]);
  expect(linesOf(world, "n1")[0]).toEndWith("; 5 entries");
  world.call("n1", ["RAFT.DEBUG", "TRACE", "0"]);
  expect(linesOf(world, "n1")).toEqual(["off"]);
});
