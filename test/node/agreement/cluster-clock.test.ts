import { expect, test } from "bun:test";
import { ClusterClock } from "../../../src/node/agreement/cluster-clock.ts";

const nowMs = Date.UTC(2030, 0);
const year = 365 * 86_400_000;
const epoch = -nowMs;

function clockWith(ownErrorMs) {
  return new ClusterClock({ wallMs: () => nowMs + ownErrorMs, monotonicMs: () => nowMs });
}

test.each([
  ["its own within the tolerance", 900, [0, 0], 3, 900],
  ["not its own beyond the tolerance", 1100, [0, 0], 3, 0],
  ["the middle one if its own is ahead", year, [0, 20], 3, 20],
  ["the middle one if its own is behind", epoch, [0, 20], 3, 0],
  ["its own if another is ahead", 0, [year, 0], 3, 0],
  ["the earlier of two while the third is down", year, [0], 3, 0],
  ["its own while one is down and the other is in 1970", 0, [epoch], 3, 0],
  ["the majority's, also if that is wrong", 0, [year, year], 3, year],
  ["the third of five", year, [year, 0, 0, 0], 5, 0],
  ["its own beside older builds", year, [Infinity, Infinity], 3, year],
  ["the log's while no other voter has reported", year, [], 3, -5000],
  ["its own when it is alone", year, [], 1, year],
])("a voter's time is %s", (_, ownErrorMs, offsetsMs, voterCount, errorMs) => {
  const clock = clockWith(ownErrorMs);
  clock.setReadings({ offsetsMs, voterCount, isVoter: true, lastStampMs: nowMs - 5000 });
  expect(clock.wallMs() - nowMs).toBe(errorMs);
});

test("the nodes that are expected count until the cluster has a second voter", () => {
  const clock = clockWith(year);
  const alone = { offsetsMs: [], voterCount: 1, isVoter: true, lastStampMs: nowMs };
  clock.expectVoters([0, 0]);
  clock.setReadings(alone);
  expect([clock.wallMs() - nowMs, clock.skewMs]).toEqual([0, year]);
  clock.setReadings({ ...alone, offsetsMs: [0], voterCount: 2 });
  clock.setReadings(alone);
  expect(clock.wallMs() - nowMs).toBe(year);
});
