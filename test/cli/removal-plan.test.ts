import { expect, test } from "bun:test";
import {
  endsFaultTolerance,
  machinesDown,
  refusalOf,
  removalsOf,
} from "../../src/cli/remove/removal-plan.ts";

/** A member for each letter: `v` votes, `d` is down, `o` has the only copy, `w` is a witness, `s` a spare. */
function shardOf(letters, portOffset = 0, hostOf = (at) => `10.0.0.${at + 1}`) {
  const members = [...letters].map((letter, at) => ({
    id: 10 * portOffset + at + 1,
    address: { host: hostOf(at), port: 7000 + 10 * at + portOffset },
    hosts: [hostOf(at)],
    isUp: letter !== "d",
    isVoter: letter !== "s",
    isSpare: letter === "s",
    isWitness: letter === "w",
    hasOnlyCopy: letter === "o",
  }));
  return { members, portOffset };
}

const idsOf = (removals) => removals.map(({ member }) => member.id);
const host = (name, hosts = [name], port = null) => ({ kind: "host", host: name, hosts, port });

test("a name, an address or an id means the machine's member of each shard, and the named one goes last", () => {
  const shards = [shardOf("vvd"), shardOf("vvd", 1)];
  expect(idsOf(removalsOf(shards, host("m3", ["10.0.0.3"])))).toEqual([13, 3]);
  expect(idsOf(removalsOf(shards, host("10.0.0.3", [], 7020)))).toEqual([13, 3]);
  expect(idsOf(removalsOf(shards, { kind: "id", id: 13 }))).toEqual([3, 13]);
  expect(idsOf(machinesDown(shards))).toEqual([3]);
  shards[1].portOffset = null;
  expect(idsOf(removalsOf(shards, { kind: "id", id: 13 }))).toEqual([13]);
});

test("a member that is listed by name is not mistaken for the new owner of that name", () => {
  const shards = [shardOf("vvdv", 0, (at) => (at === 2 ? "m3" : `10.0.0.${at + 1}`))];
  expect(idsOf(removalsOf(shards, host("m3", ["10.0.0.4"])))).toEqual([3]);
  expect(() => removalsOf(shards, host("all", ["10.0.0.1", "10.0.0.2"]))).toThrow("several members");
});

test.each([
  ["dvv", "free"],
  ["vvvv", "free"],
  ["vvvs", "free"],
  ["sv", "free"],
  ["vvv", "asks"],
  ["vvvvd", "asks"],
  ["vvw", "asks"],
  ["vvd", "no majority"],
  ["v", "only voter"],
  ["vws", "only voter"],
  ["ovw", "only current copy"],
  ["vvww", "witnesses"],
])("the removal of the first of %s: %s", (letters, verdict) => {
  const [removal] = removalsOf([shardOf(letters)], { kind: "id", id: 1 });
  expect(refusalOf(removal) ?? (endsFaultTolerance(removal) ? "asks" : "free")).toContain(verdict);
});
