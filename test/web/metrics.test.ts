import { expect, test } from "bun:test";
import { InfoSections } from "../../src/health/info-fields.ts";
import { MetricText } from "../../src/web/metrics/metric-text.ts";
import { addRedisMetrics } from "../../src/web/metrics/redis-metrics.ts";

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
