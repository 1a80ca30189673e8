import { expect, test } from "bun:test";
import { screenOf } from "../../src/cli/top.ts";
import type { Finding } from "../../src/health/finding.ts";
import type { NodeView } from "../../src/health/node-view.ts";
import type { WholeView } from "../../src/health/shards-poller.ts";

const node: NodeView = {
  address: "10.0.0.1:6379",
  problem: null,
  isAway: false,
  id: 1,
  role: "leader",
  priority: 0,
  version: "1.0",
  term: 3,
  index: 100,
  appliedIndex: 100,
  lag: 0,
  isDiskFull: false,
  diskFreeBytes: 5 * 1024 ** 3,
  diskTotalBytes: 10 * 1024 ** 3,
  syncMs: 0.42,
  commandsPerSecond: 1234.5,
  clients: 7,
  keys: 99,
  memoryBytes: 1024 ** 2,
  memoryMaxBytes: 0,
  clockOffMs: 0,
  uptimeSeconds: 7200,
};
const away: NodeView = {
  ...node,
  address: "10.0.0.2:6379",
  problem: "ECONNREFUSED",
  role: "unreachable",
  ...{
    lag: null,
    syncMs: null,
    commandsPerSecond: null,
    clients: null,
    memoryBytes: null,
    diskFreeBytes: null,
  },
  uptimeSeconds: null,
};

/** Of one shard. */
function viewOf(nodes: readonly NodeView[], findings: readonly Finding[]): WholeView {
  const cluster = { nodes, findings, elections: [] };
  return { cluster, shards: [{ ...cluster, id: "", slots: "0-16383" }], moves: [] };
}

test("screenOf() shows each node in its line, and what is wrong below", () => {
  const findings = [
    { severity: "risk", text: "10.0.0.2:6379 does not answer.", advice: "", command: "" },
  ] as const;
  const [head, , titles, ...rest] = screenOf(viewOf([node, away], findings), new Date(0));
  expect(head).toEndWith("1 of 2 nodes answer  term 3  1235 commands/s  99 keys");
  expect(titles).toBe("NODE           ROLE         COMMANDS/S  CLIENTS  LAG  SYNC    MEMORY   DISK FREE  UP");
  expect(rest).toEqual([
    "10.0.0.1:6379  leader       1235        7        0    0.4 ms  1.00 MB  5.00 GB    2 hours",
    "10.0.0.2:6379  unreachable  -           -        -    -       -        -          -        ECONNREFUSED",
    "",
    "RISK  10.0.0.2:6379 does not answer.",
  ]);
});
