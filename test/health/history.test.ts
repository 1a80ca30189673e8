// What nodes record of their work, and the moments that the charts make of it.

import { expect, test } from "bun:test";
import { WorkloadHistory } from "../../src/server/metrics/workload-history.ts";
import { momentsIn } from "../../src/health/history.ts";

/** A node that runs `perSecond` commands of 2 ms and ten syncs of 5 ms a second, and is watched by INFO. */
function recorded({ seconds, perSecond, role }) {
  let now = 0;
  const used = () => [
    { name: "set", calls: now * perSecond, micros: now * perSecond * 2000 },
    { name: "info", calls: now * 7, micros: now * 9000 },
  ];
  const raftStatus = () => ({ role, log: { syncCount: now * 10, syncTotalMicros: now * 50_000 } });
  const history = new WorkloadHistory({ used }, { raftStatus });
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

test("counters that were reset leave a gap", () => {
  const samples = [100, 200, 0, 50].map((calls, at) => [`at_${at * 10}`, `calls=${calls},leader=0`]);
  expect(momentsIn([new Map(samples)]).map(({ commandsPerSecond }) => commandsPerSecond)).toEqual([10, 5]);
});
