// Queries by label that run in slices. A slice of the simulator has one chunk of samples, and takes a millisecond.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const keys = ["{a}1", "{a}2", "{b}1", "{b}2"];

/** Each series has dozens of chunks. */
const filling = keys.flatMap((key, index) => [
  `TS.CREATE ${key} CHUNK_SIZE 128 DUPLICATE_POLICY LAST LABELS k v`,
  `TS.MADD ${range(600)
    .map((at) => `${key} ${10 * at} ${((at + 1) * (index + 2)) / 7}`)
    .join(" ")}`,
]);
const queries = [
  "TS.MRANGE 95 + WITHLABELS AGGREGATION twa 70 EMPTY FILTER k=v GROUPBY k REDUCE sum",
  "TS.MREVRANGE - 5003 AGGREGATION twa 400 FILTER k=v",
];

/** Of old values that running queries still need. */
const keptBytesOn = (world: VirtualWorld): number => world.leader!.process.node.keyspace.db(0).keptBytes;

test.each([{}, { "tier-memory": "4kb" }])(
  "queries see the series of their start while those change, with %j",
  (settings) => {
    const world = new VirtualWorld({ seed: 1, machines: 1, settings });
    world.formCluster();
    const writer = new Talk(world, "n1", ...filling);
    const expected = writer.ask(...queries);
    const readers = queries.map(() => new Talk(world, "n1"));
    for (const [at, reader] of readers.entries()) reader.send(queries[at]!, "EXISTS {b}2");
    world.run(5);
    writer.ask("TS.DEL {a}1 0 9000", "TS.ADD {a}2 55 1e9", "TS.ALTER {b}1 LABELS k w", "DEL {b}2");
    expect(keptBytesOn(world)).toBeGreaterThan(0);
    writer.ask("FLUSHALL");
    expect(readers.map((reader) => reader.ask())).toEqual(expected.map((reply) => [reply, "0"]));
  },
);

test("a query in slices has the reply of one in a transaction, also with LATEST", () => {
  const world = new VirtualWorld({ seed: 1, machines: 1 });
  world.formCluster();
  const talk = new Talk(
    world,
    "n1",
    ...filling,
    "TS.CREATE s",
    "TS.CREATERULE s {b}2 AGGREGATION sum 10",
    "TS.ADD s 7000 4242",
  );
  for (const query of [...queries, "TS.MRANGE 5900 + LATEST FILTER k=v", "TS.MGET LATEST FILTER k=v"]) {
    const [sliced] = talk.ask(query);
    expect(sliced!.includes("4242")).toBe(query.includes("LATEST"));
    expect(talk.ask("MULTI", query, "EXEC").at(-1)).toBe(`[${sliced}]`);
  }
});

test.each(["standalone", "proxy"])(
  "a follower in mode %s keeps the order of a pipeline with queries",
  (mode) => {
    const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "follower-mode": mode } });
    world.formCluster();
    const [expected] = new Talk(world, world.leader!.name, ...filling).ask(queries[1]!);
    const follower = new Talk(world, world.machines.find((each) => each !== world.leader)!.name);
    const replies = follower.ask(queries[1]!, `DEL ${keys.join(" ")}`, queries[1]!, "PING");
    expect(replies).toEqual([expected, "4", "[]", "PONG"]);
  },
);

test("each shard runs its part in slices", () => {
  const whole = new VirtualWorld({ seed: 1, machines: 0 });
  const settings = { "follower-mode": "standalone" };
  const shards = ["a", "b"].map(
    (prefix, seed) => new VirtualWorld({ seed, machines: 1, within: { world: whole, prefix }, settings }),
  );
  for (const shard of shards) shard.formCluster();
  const mover = new MoveMaker(shards, new SeededRandom(1), []);
  const reader = new Talk(whole, "an1", ...filling);
  const expected = reader.ask(...queries);
  mover.uniteWithFirst();
  mover.move(shards[0], shards[1], [keySlot("b")]);
  whole.runUntil("the migration has ended", () => mover.isIdle);
  whole.run(2000);
  expect(reader.ask(...queries)).toEqual(expected);
  const writer = new Talk(whole, "bn1");
  reader.send(queries[0]!);
  whole.run(10);
  writer.ask("DEL {a}2", "DEL {b}2");
  expect(shards.map((shard) => keptBytesOn(shard) > 0)).toEqual([true, true]);
  expect(reader.ask()).toEqual([expected[0]]);
  expect(shards.map(keptBytesOn)).toEqual([0, 0]);
});
