// What a shard may do with slots that are nobody's, case by case. Histories of whole sharded clusters are in random-merges.test.ts.

import { expect, test } from "bun:test";
import { Shard } from "../../src/shard-state/shard.ts";
import {
  claim,
  enter,
  forget,
  grant,
  isAlone,
  isPledged,
  leave,
  mayLeave,
  pledge,
  withdraw,
} from "../../src/shard-state/sharded-cluster.ts";

const slots = (first: number, last = first): { first: number; last: number }[] => [{ first, last }];
const gossipOf = (id: string): Parameters<Shard["hear"]>[0] => ({
  id,
  asOf: 1,
  nodes: [{ id: 1, address: `${id}:1`, tlsPort: 0 }],
  slots: [],
});

test("slots that are nobody's are taken and given all or none, and each once", () => {
  const one = Shard.bootstrap("one", slots(0, 9));
  expect(one.standingOf(0)).toBe("served");
  expect(one.standingOf(10)).toBe("elsewhere");
  expect(claim(one, slots(8, 20))).toBe(8);
  expect(one.standingOf(20)).toBe("elsewhere");
  expect(claim(one, slots(10, 20))).toBeNull();
  expect(grant(one, "two", slots(20, 30))).toBe(20);
  expect(grant(one, "two", slots(30, 40))).toBeNull();
  expect(grant(one, "two", slots(30, 40))).toBeNull();
  expect(grant(one, "three", slots(40))).toBe(40);
  expect(claim(one, slots(30))).toBe(30);
});

test("a slot that has been here and has gone is not taken again by a late word", () => {
  const two = new Shard("two", "one");
  two.hear(gossipOf("one"));
  expect(claim(two, slots(5))).toBeNull();
  two.begin("m", "one", slots(5));
  two.fence("m");
  two.release("m");
  expect(claim(two, slots(5))).toBe(5);
});

test("who is about to enter a sharded cluster keeps its slots, gets no others, and believes the founder alone", () => {
  const two = Shard.bootstrap("two", slots(5));
  expect(pledge(two, "one")).toBe(true);
  expect(pledge(two, "one")).toBe(true);
  expect(pledge(two, "three")).toBe(false);
  two.hear(gossipOf("one"));
  expect(isPledged(two)).toBe(true);
  expect(claim(two, slots(6))).toBe(6);
  expect(two.standingOf(5)).toBe("served");
  withdraw(two);
  expect(isAlone(two)).toBe(true);
  expect(claim(two, slots(6))).toBeNull();
  pledge(two, "one");
  enter(two, gossipOf("one"));
  expect(isPledged(two)).toBe(false);
  withdraw(two);
  expect(two.shardedClusterId).toBe("one");
});

test("a shard on which others depend enters no other sharded cluster", () => {
  const one = Shard.bootstrap("one", slots(0));
  one.hear(gossipOf("two"));
  expect(pledge(one, "three")).toBe(false);
  expect(pledge(Shard.bootstrap("four", []), "three")).toBe(false);
});

test("who has nothing and is not needed may leave, and gets no slot from then on", () => {
  const one = Shard.bootstrap("one", slots(0));
  one.hear(gossipOf("two"));
  expect(mayLeave(one)).toBe(false);
  one.begin("m", "two", slots(0));
  one.fence("m");
  one.release("m");
  expect(mayLeave(one)).toBe(false);
  one.end("m");
  // It still hands out the other slots.
  expect(mayLeave(one)).toBe(false);
  const two = new Shard("two", "one");
  two.prepare({ id: "m", slots: slots(0), epoch: 2, source: "one" });
  expect(mayLeave(two)).toBe(false);
  two.accept("m");
  two.forget("m");
  expect(mayLeave(two)).toBe(false);
  const three = new Shard("three", "one");
  leave(three);
  expect(three.shardedClusterId).not.toBe("one");
});

test("a shard that has left is not believed in again, and none is forgotten that may have slots", () => {
  const one = Shard.bootstrap("one", slots(0, 9));
  for (const id of ["two", "three"]) one.hear(gossipOf(id));
  grant(one, "two", slots(10));
  expect(forget(one, "two")).toBe(false);
  one.begin("m", "three", slots(0));
  one.fence("m");
  expect(forget(one, "three")).toBe(false);
  one.lift("m");
  expect(forget(one, "three")).toBe(true);
  expect(forget(one, "three")).toBe(true);
  one.hear({ ...gossipOf("three"), asOf: 99 });
  expect([...one.remoteShards.keys()]).toEqual(["two"]);
});
