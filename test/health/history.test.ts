// What nodes record of their work, and the moments that the charts make of it.

import { expect, test } from "bun:test";
import { WorkloadHistory } from "../../src/server/metrics/workload-history.ts";
import { gatewayMomentsIn, momentsIn } from "../../src/health/history.ts";

/** A node that runs `perSecond` commands of 2 ms and ten syncs of 5 ms a second, and is watched by INFO. */
function recorded({ seconds, perSecond, role }) {
  let now = 0;
  const used = () => [
    { name: "set", calls: now * perSecond, micros: now * perSecond * 2000 },
    { name: "info", calls: now * 7, micros: now * 9000 },
  ];
  const raftStatus = () => ({ role, log: { syncCount: now * 10, syncTotalMicros: now * 50_000 } });
  const gateways = {
    get sums() {
      return {
        commands: now * perSecond * 3,
        errors: now,
        replies: { count: now, micros: now * perSecond * 100 },
      };
    },
  };
  const history = new WorkloadHistory({ commands: { used }, gateways }, { raftStatus });
  for (; now <= seconds; now += 5) history.poll(1_000_000_000 + now * 1000);
  return new Map(history.fields);
}

test("rates are those of all nodes, times those of the leader, and an hour is kept", () => {
  const moments = momentsIn([
    recorded({ seconds: 7200, perSecond: 30, role: "follower" }),
    recorded({ seconds: 7200, perSecond: 100, role: "leader" }),
  ]);
  expect(moments).toHaveLength(360);
  expect(moments.at(-1)).toEqual({ atMs: 1_007_200_000, commandsPerSecond: 130, commandMs: 2, syncMs: 5 });
});

test("the figures of gateways are those of all nodes that have some", () => {
  const older = new Map([0, 10].map((at) => [`at_${1_000_000 + at}`, "calls=0,leader=0"]));
  const nodes = [10, 30].map((perSecond) => recorded({ seconds: 10, perSecond, role: "follower" }));
  expect(gatewayMomentsIn([older, ...nodes])).toEqual([
    { atMs: 1_000_010_000, commandsPerSecond: 120, errorsPerSecond: 2, latencyMs: 2 },
  ]);
});

test("counters that were reset leave a gap", () => {
  const samples = [100, 200, 0, 50].map((calls, at) => [`at_${at * 10}`, `calls=${calls},leader=0`]);
  expect(momentsIn([new Map(samples)]).map(({ commandsPerSecond }) => commandsPerSecond)).toEqual([10, 5]);
});
