// Each alert rule by `promtool test rules`: a cluster of two shards in which none fires, and for each rule a change that makes it fire.

import { expect, test } from "bun:test";
import alerts from "../../docs/deploy/vlot-alerts.yml" with { type: "text" };
import { promtool, promtoolPath } from "../support/promtool.ts";
import { long, sized } from "../support/long-tests.ts";

const { rules } = Bun.YAML.parse(alerts).groups[0];
const instances = ["a1", "a2", "a3", "b1", "b2", "b3"];

/** A sample a minute: five minutes of `before`, then half an hour of `after`. */
const changing = (before, after) => `${before}x4 ${after === "gone" ? "stale" : `${after}x30`}`;

/** The values of a healthy node by metric, with further labels in braces. */
function metricsOf(instance) {
  const leads = instance.endsWith("1");
  return {
    up: 1,
    [`vlot_raft_info{shard="${instance[0]}"}`]: 1,
    vlot_raft_term: 3,
    vlot_raft_leader: Number(leads),
    vlot_raft_has_leader: 1,
    vlot_raft_halted: 0,
    vlot_raft_witness: 0,
    vlot_raft_awaited_nodes: 0,
    ...(leads && { vlot_raft_current_copies: 2 }),
    vlot_raft_voting_nodes: 3,
    'vlot_raft_peer_connected{address="x"}': 1,
    'vlot_raft_peer_connected{address="y"}': 1,
    ...(leads && { 'vlot_raft_peer_lag_entries{address="x"}': 50 }),
    vlot_raft_disk_full: 0,
    vlot_raft_disk_nearly_full: 0,
    vlot_raft_disk_refuses_growth: 0,
    vlot_raft_memory_nearly_full: 0,
    vlot_raft_leader_changes_total: 2,
    'vlot_raft_sync_seconds_bucket{le="0.01"}': "0+100x35",
    'vlot_raft_sync_seconds_bucket{le="1"}': "0+100x35",
    'vlot_raft_sync_seconds_bucket{le="+Inf"}': "0+100x35",
    redis_cluster_slots_assigned: 16384,
    redis_memory_used_bytes: 10,
    redis_memory_max_bytes: 100,
    redis_rdb_last_bgsave_status: 1,
    vlot_archive_interval_seconds: 1,
    vlot_archive_lag_seconds: Number(leads),
    vlot_archive_failing: 0,
    vlot_archive_gaps_total: 1,
    vlot_certificate_expires_in_seconds: 60 * 86_400,
    ...(instance === "a1" && {
      'vlot_gateways_each_commands_total{gateway="g"}': "0+60000x35",
      'vlot_gateways_each_errors_total{gateway="g"}': "0+600x35",
      'vlot_gateways_latency_seconds_bucket{le="0.01"}': "0+1000x35",
      'vlot_gateways_latency_seconds_bucket{le="1"}': "0+1000x35",
      'vlot_gateways_latency_seconds_bucket{le="+Inf"}': "0+1000x35",
      vlot_gateways_rejected_connections_total: 3,
    }),
  };
}

/** `changes` are by instance: "down", or new values by metric. */
function seriesOf(changes, job) {
  return instances.flatMap((instance) => {
    const change = changes[instance] ?? {};
    const healthy = metricsOf(instance);
    const names = Object.keys(change === "down" ? healthy : { ...healthy, ...change });
    return names.map((metric) => {
      const [name, labels] = metric.split(/[{}]/);
      const before = typeof healthy[metric] === "number" ? healthy[metric] : 0;
      const after = change === "down" ? (metric === "up" ? 0 : "gone") : (change[metric] ?? healthy[metric]);
      const values = typeof after === "string" && after !== "gone" ? after : changing(before, after);
      return { series: `${name}{job="${job}", instance="${instance}", ${labels ?? ""}}`, values };
    });
  });
}

const allDown = Object.fromEntries(instances.map((instance) => [instance, "down"]));
const nodesDown = (...down) => down.map((instance) => ["VlotNodeDown", { instance }]);

/** What happens, the changes, all alerts that fire 30 minutes later with their labels, and the job's name. */
const cases = [
  ["nothing", {}, []],
  ["all nodes are down", allDown, [["VlotAllNodesDown", {}]]],
  ["the same under another name", allDown, [["VlotAllNodesDown", {}]], "cache"],
  [
    "a shard is down",
    { b1: "down", b2: "down", b3: "down" },
    [["VlotShardDown", { shard: "b" }], ...nodesDown("b1", "b2", "b3")],
  ],
  ["one shard has no leader", { b1: { vlot_raft_leader: 0 } }, [["VlotNoLeader", { shard: "b" }]]],
  [
    "a follower is down",
    { b3: "down", b1: { 'vlot_raft_peer_connected{address="y"}': 0 } },
    [...nodesDown("b3"), ["VlotMajorityAtRisk", { instance: "b1" }]],
  ],
  [
    "a spare does not count as a voter",
    {
      b1: {
        'vlot_raft_peer_connected{address="y"}': 0,
        'vlot_raft_peer_connected{address="z"}': 1,
        'vlot_raft_peer_voting{address="z"}': 0,
      },
    },
    [["VlotMajorityAtRisk", { instance: "b1" }]],
  ],
  [
    "a witness has no slots, and needs no maxmemory",
    { a3: { vlot_raft_witness: 1, redis_cluster_slots_assigned: 0, redis_memory_used_bytes: 95 } },
    [],
  ],
  [
    "one copy is current",
    { a1: { vlot_raft_current_copies: 1 } },
    [["VlotOneCurrentCopy", { instance: "a1" }]],
  ],
  ["a single node has one copy", { a1: { vlot_raft_current_copies: 1, vlot_raft_voting_nodes: 1 } }, []],
  [
    "a witness waits for a data node",
    {
      b1: "down",
      b3: { vlot_raft_witness: 1, vlot_raft_awaited_nodes: 1, 'vlot_raft_problem{problem="stalled"}': 1 },
    },
    [["VlotWaitingForDataNode", { shard: "b" }], ...nodesDown("b1")],
  ],
  ["slots have no owner", { a1: { redis_cluster_slots_assigned: 8192 } }, [["VlotSlotsNotServed", {}]]],
  ["a node has halted", { a2: { vlot_raft_halted: 1 } }, [["VlotHalted", { instance: "a2" }]]],
  [
    "a node has diverged",
    { a2: { 'vlot_raft_problem{problem="diverged"}': 1 } },
    [["VlotNodeCannotServe", { instance: "a2", problem: "diverged" }]],
  ],
  [
    "a clock is wrong",
    { a2: { 'vlot_raft_problem{problem="wrong-clock"}': 1 } },
    [["VlotWrongClock", { instance: "a2", problem: "wrong-clock" }]],
  ],
  ["a key is corrupt", { a2: { vlot_tier_corrupt_keys: 1 } }, [["VlotCorruptValues", { instance: "a2" }]]],
  [
    "a disk is nearly full",
    { a2: { vlot_raft_disk_nearly_full: 1 } },
    [["VlotDiskNearlyFull", { instance: "a2" }]],
  ],
  [
    "a leader refuses growth",
    { a1: { vlot_raft_disk_refuses_growth: 1 } },
    [["VlotGrowthRefused", { instance: "a1" }]],
  ],
  [
    "a machine has no memory left",
    { a2: { vlot_raft_memory_nearly_full: 1 } },
    [["VlotOutOfMemory", { instance: "a2" }]],
  ],
  ["a disk is full", { a2: { vlot_raft_disk_full: 1 } }, [["VlotDiskFull", { instance: "a2" }]]],
  [
    "a disk is slow",
    { a2: { 'vlot_raft_sync_seconds_bucket{le="0.01"}': "0+10x35" } },
    [["VlotSlowDisk", { instance: "a2" }]],
  ],
  [
    "a follower lags",
    { a1: { 'vlot_raft_peer_lag_entries{address="x"}': 50_000 } },
    [["VlotFollowerBehind", { instance: "a1", address: "x" }]],
  ],
  [
    "leaders keep changing",
    { b2: { vlot_raft_leader_changes_total: "0+1x35" } },
    [["VlotManyElections", {}]],
  ],
  [
    "memory is nearly full",
    { a1: { redis_memory_used_bytes: 95 } },
    [["VlotMemoryNearlyFull", { instance: "a1" }]],
  ],
  [
    "a cache is full",
    { a1: { redis_memory_used_bytes: 100, 'redis_instance_info{maxmemory_policy="allkeys-lru"}': 1 } },
    [],
  ],
  [
    "snapshots fail",
    { a1: { redis_rdb_last_bgsave_status: 0 } },
    [["VlotSnapshotFails", { instance: "a1" }]],
  ],
  [
    "the archive is behind",
    { a1: { vlot_archive_lag_seconds: 90 } },
    [["VlotArchiveBehind", { instance: "a1" }]],
  ],
  [
    "the archive has a long interval",
    { a1: { vlot_archive_lag_seconds: 900, vlot_archive_interval_seconds: 600 } },
    [],
  ],
  [
    "a follower cannot reach the store",
    { b2: { vlot_archive_failing: 1 } },
    [["VlotArchiveFailing", { instance: "b2" }]],
  ],
  [
    "the archive has a new gap",
    { b1: { vlot_archive_gaps_total: 2 } },
    [["VlotArchiveGap", { instance: "b1" }]],
  ],
  [
    "a cross-shard transaction keeps its locks",
    { b1: { vlot_cross_shard_oldest_seconds: 45 } },
    [["VlotTransactionUnresolved", { instance: "b1" }]],
  ],
  [
    "a gateway's commands fail",
    { a1: { 'vlot_gateways_each_errors_total{gateway="g"}': "0+3000x35" } },
    [["VlotGatewayErrors", { gateway: "g" }]],
  ],
  [
    "a gateway refuses all commands",
    { a1: { 'vlot_gateways_each_commands_total{gateway="g"}': "0+0x35" } },
    [["VlotGatewayErrors", { gateway: "g" }]],
  ],
  [
    "the clients of gateways wait",
    { a1: { 'vlot_gateways_latency_seconds_bucket{le="0.01"}': "0+900x35" } },
    [["VlotGatewayClientsSlow", {}]],
  ],
  [
    "a gateway refuses connections",
    { a1: { vlot_gateways_rejected_connections_total: "0+1x35" } },
    [["VlotGatewayRefusesClients", {}]],
  ],
  [
    "a certificate expires",
    { a1: { vlot_certificate_expires_in_seconds: 86_400 } },
    [["VlotCertificateExpires", { instance: "a1" }]],
  ],
];

function testOf([name, changes, firing, job = "vlot"]) {
  const samples = firing.map(([alertname, own]) => {
    const { severity } = rules.find(({ alert }) => alert === alertname).labels;
    const labels = Object.entries({ alertname, alertstate: "firing", severity, job, ...own });
    return {
      labels: `ALERTS{${labels.map(([label, value]) => `${label}="${value}"`).join(", ")}}`,
      value: 1,
    };
  });
  const expr = 'ALERTS{alertstate="firing"}';
  return {
    name,
    interval: "1m",
    input_series: seriesOf(changes, job),
    promql_expr_test: [{ expr, eval_time: "33m", exp_samples: samples }],
  };
}

test("there is a case for every rule", () => {
  const fired = new Set(cases.flatMap(([, , firing]) => firing.map(([name]) => name)));
  expect(rules.map(({ alert }) => alert).filter((name) => !fired.has(name))).toEqual([]);
});

long(test.skipIf(promtoolPath === null))("in each case exactly the expected alerts fire", () => {
  const interval = sized({ quick: "3m", long: "1m" });
  const scenario = { rule_files: ["alerts.yml"], evaluation_interval: interval, tests: cases.map(testOf) };
  const files = { "alerts.yml": alerts, "scenario.yml": JSON.stringify(scenario) };
  expect(promtool(["test", "rules", "scenario.yml"], files)).toContain("SUCCESS");
});
