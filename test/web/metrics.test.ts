import { expect, test } from "bun:test";
import { InfoSections } from "../../src/health/info-fields.ts";
import { MetricText } from "../../src/web/metrics/metric-text.ts";
import { addRaftMetrics } from "../../src/web/metrics/raft-metrics.ts";
import { addRedisMetrics } from "../../src/web/metrics/redis-metrics.ts";
import { FakeCluster } from "../server/fake-cluster.ts";

test("MetricText keeps what users write within its label", () => {
  const text = new MetricText();
  text.single("a", "One\nline\\.", Infinity, { who: 'x"} 7\n# HELP \\' });
  expect(text.text).toBe('# HELP a One\\nline\\\\.\n# TYPE a gauge\na{who="x\\"} 7\\n# HELP \\\\"} +Inf\n');
});

test("addRedisMetrics() shows what INFO has under the names of redis_exporter, and no more", () => {
  const info = [
    "# Server\r\nuptime_in_seconds:60\r\nserver_time_usec:1700000060000000\r\n",
    "# Persistence\r\nrdb_last_bgsave_status:err\r\n",
    "# Replication\r\nrole:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\nmaster_link_status:down\r\n",
    "# Commandstats\r\ncmdstat_get:calls=4,usec=10,usec_per_call=2.50,rejected_calls=1,failed_calls=2\r\n",
    "# Latencystats\r\nlatency_percentiles_usec_get:p50=1.007,p99.9=4.015\r\n",
    "# Keyspace\r\ndb3:keys=7,expires=1,avg_ttl=1500\r\n",
  ].join("\r\n");
  const text = new MetricText();
  addRedisMetrics(text, new InfoSections(info));
  const samples = text.text.split("\n").filter((line) => !line.startsWith("#"));
  expect(samples).toContain("redis_uptime_in_seconds 60");
  expect(samples).toContain("redis_start_time_seconds 1700000000");
  expect(samples).toContain("redis_rdb_last_bgsave_status 0");
  expect(samples).toContain('redis_master_link_up{master_host="10.0.0.1",master_port="6379"} 0');
  expect(samples).toContain('redis_commands_duration_seconds_total{cmd="get"} 0.00001');
  expect(samples).toContain('redis_latency_percentiles_usec{cmd="get",quantile="0.999"} 4.015');
  expect(samples).toContain('redis_db_avg_ttl_seconds{db="db3"} 1.5');
  expect(text.text).not.toContain("connected_clients");
  expect(text.text).not.toContain("NaN");
});

function raftSamples(changes) {
  const text = new MetricText();
  const usual = { isWitness: false, isSpare: false, witnessCount: 1, currentCopies: null, awaitedIds: [] };
  const status = new FakeCluster().raftStatus();
  addRaftMetrics(
    text,
    { ...status, log: { ...status.log, syncSteps: [] }, role: "leader", ...usual, ...changes },
    0,
  );
  return text.text.split("\n");
}

test("addRaftMetrics() shows the current copies, and does not count a witness as the leader", () => {
  expect(raftSamples({ currentCopies: 1 })).toEqual(
    expect.arrayContaining(["vlot_raft_leader 1", "vlot_raft_current_copies 1", "vlot_raft_witnesses 1"]),
  );
  const ofWitness = raftSamples({ isWitness: true, awaitedIds: [4, 5] });
  expect(ofWitness).toEqual(
    expect.arrayContaining(["vlot_raft_leader 0", "vlot_raft_witness 1", "vlot_raft_awaited_nodes 2"]),
  );
  expect(ofWitness.join()).not.toContain("current_copies");
  expect(raftSamples({ role: "follower", isSpare: true })).toContain("vlot_raft_spare 1");
});

const following = (isWitness) => ({ role: "follower", leaderId: 7, peers: [{ id: 7, isWitness }] });

test("addRaftMetrics() shows no leader while a witness leads, and the nodes for which a witness has dropped entries", () => {
  expect(raftSamples(following(false))).toContain("vlot_raft_has_leader 1");
  expect(raftSamples(following(true))).toContain("vlot_raft_has_leader 0");
  expect(raftSamples({ leaderId: 1 })).toContain("vlot_raft_has_leader 1");
  expect(raftSamples({ leaderId: 1, isWitness: true })).toContain("vlot_raft_has_leader 0");
  expect(raftSamples({ isWitness: true, droppedForIds: [4] })).toContain("vlot_raft_dropped_for_nodes 1");
});
