// Generates the tables of docs/reference/metrics.md: from the page of a made-up node that has every metric, and from the alerts.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { InfoSections } from "../../src/health/info-fields.ts";
import { addGatewayMetrics } from "../../src/web/gateway-pages.ts";
import { MetricText } from "../../src/web/metrics/metric-text.ts";
import { MetricsPage } from "../../src/web/metrics/metrics-page.ts";
import { FakeCluster } from "../server/fake-cluster.ts";
import { describedFields } from "./info-table.ts";
import { tableOf } from "./markdown.ts";
import { root } from "./pages.ts";

/** The headings of the page, each with the prefix of its metrics. A metric belongs to the first that matches. */
const groups = [
  ["Raft", "vlot_raft_"],
  ["The archive", "vlot_archive_"],
  ["The tier", "vlot_tier_"],
  ["Cross-shard commands", "vlot_cross_shard_"],
  ["The clients of gateways, on nodes", "vlot_gateways_"],
  ["Gateways", "vlot_gateway_"],
  ["TLS", "vlot_"],
  ["As in redis_exporter", "redis_"],
] as const;

/** Every field of INFO has the value 1 in every section. The fields with a variable name occur once. */
function fullInfo(): string {
  const plain = describedFields.filter((name) => !name.includes("<")).map((name) => `${name}:1`);
  return [
    ...["Server", "Archive", "Tier", "Crossshard", "Replication"].map(
      (title) => `# ${title}\r\n${plain.join("\r\n")}`,
    ),
    "slave0:ip=a,port=1,state=online,offset=1",
    ...["# Gateways", "connected_gateways:1", "gateway0:id=1,addr=a,commands=1"],
    ...["# gateway_clients", "gateways_cmdstat_get:calls=1", "gateways_errorstat_ERR:count=1"],
    ...["# Keyspace", "db0:keys=1", "# Errorstats", "errorstat_ERR:count=1"],
    ...["# Commandstats", "cmdstat_get:calls=1", "# Latencystats", "latency_percentiles_usec_get:p50=1"],
  ].join("\r\n");
}

/** In Prometheus' text format. */
export function allMetrics(): string {
  const cluster = new FakeCluster();
  const status = cluster.raftStatus();
  cluster.raftStatus = () => ({
    ...status,
    currentCopies: 1,
    memory: { ...status.memory, slackBytes: 1 },
    log: { ...status.log, syncSteps: [] },
    snapshot: { ...status.snapshot, madeAtSeconds: 1 },
  });
  const page = new MetricsPage({
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    server: { info: fullInfo, slowLog: { length: 1, newest: () => [{ id: 1, micros: 1 }] } },
    status: cluster,
    certificateExpiresInSeconds: () => 1,
  });
  const gateway = new MetricText();
  addGatewayMetrics(gateway, new InfoSections(fullInfo()));
  return page.text() + gateway.text;
}

/** A heading and a table for each group, in Markdown. */
export function metricTables(): string {
  const families = allMetrics().split("# HELP ").slice(1);
  const byGroup = Map.groupBy(families, (family) => groups.find(([, prefix]) => family.startsWith(prefix)));
  const parts = groups.map((group) => {
    const rows = (byGroup.get(group) ?? []).map(rowOf);
    return `## ${group[0]}\n\n${tableOf(["metric", "type", "meaning"], rows)}`;
  });
  return parts.join("\n");
}

function rowOf(family: string): readonly string[] {
  const [, name = "", help = "", kind = "", sample = ""] =
    /^(\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)/.exec(family) ?? [];
  const labels = [...sample.matchAll(/(\w+)="/g)].map(([, label]) => label).filter((label) => label !== "le");
  return [`\`${name}${labels.length === 0 ? "" : `{${labels.join(", ")}}`}\``, kind, help];
}

/** The table of docs/deploy/vlot-alerts.yml, in Markdown. */
export function alertTable(): string {
  const { groups: ruleGroups } = Bun.YAML.parse(
    readFileSync(join(root, "docs/deploy/vlot-alerts.yml"), "utf8"),
  );
  const rows = ruleGroups
    .flatMap(({ rules }) => rules)
    .map(({ alert, labels, for: after = "", annotations }) => [
      `\`${alert}\``,
      labels.severity,
      after,
      annotations.summary.replace(/\{\{ with .*?\{\{ end \}\}/g, "").replace(/\{\{.*?\}\}/g, "…"),
    ]);
  return tableOf(["alert", "severity", "after", "summary"], rows);
}
