import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { type LedShard, nextHandover } from "../../src/shard-state/leader-places.ts";

/** `1231` is four shards on the machines m1 to m3, with their leaders on these. */
function led(leaders: string, machines = 3): LedShard[] {
  return [...leaders].map((leader, at) => {
    const hosts = Array.from({ length: machines }, (_, number) => String(number + 1));
    const leaderFirst = [leader, ...hosts.filter((host) => host !== leader)];
    const nodes = leaderFirst.map((host) => ({
      id: Number(host),
      address: `m${host}:${7000 + at}`,
      tlsPort: 0,
    }));
    return { id: `s${at}`, nodes };
  });
}

test.each([
  ["1111", "m2:7000"],
  ["1112", "m3:7000"],
  ["1123", null],
  ["1122", "m3:7000"],
  ["33322", "m1:7000"],
  ["1", null],
])("of leaders on the machines %s, %j takes over", (leaders, address) => {
  expect(nextHandover(led(leaders), () => true)?.node.address ?? null).toBe(address);
});

test("another machine is taken where the best one is not allowed", () => {
  const handover = nextHandover(led("1111"), ({ node }) => !node.address.startsWith("m2"));
  expect(handover?.node.address).toBe("m3:7000");
});

test("handovers come to an end, with leaders spread as evenly as can be", () => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 200; round++) {
    const machines = 2 + random.below(4);
    const count = 1 + random.below(8);
    let leaders = Array.from({ length: count }, () => String(1 + random.below(machines))).join("");
    for (let step = 0; ; step++) {
      const handover = nextHandover(led(leaders, machines), () => true);
      if (handover === null) break;
      expect(step).toBeLessThan(count);
      const at = Number(handover.shard.slice(1));
      leaders = leaders.slice(0, at) + String(handover.node.id) + leaders.slice(at + 1);
    }
    const counts = Array.from({ length: machines }, (_, at) => leaders.split(String(at + 1)).length - 1);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
  }
});
