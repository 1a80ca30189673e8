// The queries of the Grafana dashboard, evaluated by `promtool test rules`.

import { expect, test } from "bun:test";
import dashboard from "../../docs/deploy/vlot-dashboard.json";
import { promtool, promtoolPath } from "../support/promtool.ts";

/** A second: the node's own clients send 1 command, which fails, and those of the gateway 10, of which 2 fail. */
const ofNode = {
  vlot_raft_term: "3x9",
  redis_commands_processed_total: "0+10x9",
  'redis_errors_total{err="ERR"}': "0+10x9",
  'redis_commands_duration_seconds_total{cmd="get"}': "0+10x9",
  redis_connected_clients: "1x9",
  vlot_gateways_commands_processed_total: "0+100x9",
  'vlot_gateways_errors_total{err="ERR"}': "0+20x9",
  'vlot_gateways_commands_duration_seconds_total{cmd="get"}': "0+30x9",
  vlot_gateways_connected_clients: "30x9",
};
const ofGateway = {
  redis_commands_processed_total: "0+100x9",
  'redis_errors_total{err="ERR"}': "0+20x9",
  'redis_commands_duration_seconds_total{cmd="get"}': "0+30x9",
  redis_connected_clients: "30x9",
};
const sums = {
  "Commands per second": 11,
  "Commands by node": 11,
  Errors: 3,
  "Top commands by CPU time": 4,
  Clients: 31,
};

function seriesOf(instance, metrics) {
  return Object.entries(metrics).map(([metric, values]) => {
    const [name, labels = ""] = metric.split(/[{}]/);
    return { series: `${name}{job="vlot", instance="${instance}", ${labels}}`, values };
  });
}

test.skipIf(promtoolPath === null)(
  "the clients of a gateway count once, whether or not it is scraped",
  () => {
    const promql_expr_test = Object.entries(sums).map(([title, value]) => ({
      expr: dashboard.panels
        .find((panel) => panel.title === title)
        .targets.map(({ expr }) => `round(sum(${expr.replaceAll("$job", "vlot")}))`)
        .join(" + "),
      eval_time: "1m",
      exp_samples: [{ labels: "{}", value }],
    }));
    const tests = [[], seriesOf("gateway", ofGateway)].map((more) => ({
      interval: "10s",
      input_series: [...seriesOf("node", ofNode), ...more],
      promql_expr_test,
    }));
    const files = { "scenario.yml": JSON.stringify({ tests }) };
    expect(promtool(["test", "rules", "scenario.yml"], files)).toContain("SUCCESS");
  },
);
