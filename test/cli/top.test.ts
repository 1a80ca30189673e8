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

test("screenOf() adds the gateways to the rate, and shortens the lower tables to fit a terminal", () => {
  const load = { commandsPerSecond: 100, errorsPerSecond: 0, latencyMs: 0.5, p99Ms: 2.5 };
  const gateways = Array.from({ length: 12 }, (_, at) => ({
    id: `${at}`,
    address: `g${at}:1`,
    clients: 2,
    via: 0,
    load,
  }));
  const source = { via: "g0:1", isGateway: true, address: "127.0.0.1:5", name: "", micros: 0, bytes: 0 };
  const keys = Array.from({ length: 10 }, (_, at) => ({
    ...source,
    key: `k${at}\n`,
    database: 0,
    commands: 9,
  }));
  const activity = {
    keys,
    clients: [{ ...source, commands: 90, user: "app" }],
    slowCommands: [],
    missing: [],
  };
  const lines = screenOf(viewOf([{ ...node, gateways }], []), new Date(0), activity, 23);
  expect(lines[0]).toContain("2435 commands/s");
  expect(lines.length).toBeWithin(20, 24);
  expect(lines).toContain("g0:1     100         0         2        0.5 ms   < 2.5 ms");
  expect(lines).toContain("and 7 more, which vlot status lists");
  expect(lines).toContain("9           0.0%  0 B      gateway g0:1  127.0.0.1:5  k4\\x0a");
  expect(lines.at(-2)).toContain("BUSIEST CLIENTS");
});
