// What a gateway shows on its `metrics-port`: metrics and health. The figures of the data are on the nodes' pages.

import type { Clock } from "../base/clock.ts";
import { InfoSections } from "../health/info-fields.ts";
import type { Verdict } from "./health.ts";
import { type FieldMetric, MetricText } from "./metrics/metric-text.ts";
import { addCertificateMetric, metricsType } from "./metrics/metrics-page.ts";
import { addRedisMetrics, addSlowCommands } from "./metrics/redis-metrics.ts";
import type { OperatorsOptions } from "./operators.ts";
import { verdictPage } from "./page.ts";
import { Posts } from "./posts.ts";
import { WebPort } from "./web-port.ts";

export interface GatewayPagesOptions extends Pick<
  OperatorsOptions,
  "certificateExpiresInSeconds" | "config" | "https" | "isShuttingDown" | "logger" | "server"
> {
  readonly clock: Clock;
  /** The gateway's own sections of INFO. */
  readonly info: () => string;
  readonly readiness: () => Verdict;
}

const rows: readonly FieldMetric[] = [
  ["ready", "1 while the gateway has a link to the leader of every shard."],
  ["shards", "Shards that the gateway knows."],
  ["links", "Open links to nodes."],
  ["relayed_leaders", "Leaders that the gateway reaches only through another node."],
  ["forwarded_commands_total", "Commands that were sent to a leader.", "forwarded_commands"],
  ["open_commands", "Commands that wait for a leader's reply."],
  [
    "unknown_outcomes_total",
    "Commands whose outcome no node could tell, so that their connections were closed.",
    "unknown_outcomes",
  ],
  ["memory_rss_bytes", "Resident set size of the process.", "memory_rss"],
];

/** Null when `metrics-port` says that there is to be none. Throws ListenError. */
export function openGatewayPort(options: GatewayPagesOptions): WebPort | null {
  const { clock, config, https, isShuttingDown, logger, readiness, server } = options;
  const port = config.get("metrics-port");
  if (port === 0) return null;
  return new WebPort({
    ...{ bind: config.get("bind"), port, logger, https },
    isLoopbackOnly: () => config.get("protected-mode") && !server.access.passwordRequired,
    pages: {
      "/metrics": () => ({ type: metricsType, text: metricsOf(options) }),
      "/livez": () => verdictPage({ isWell: true, text: "alive" }),
      "/readyz": () =>
        verdictPage(
          isShuttingDown()
            ? { isWell: false, text: "not ready: this gateway is shutting down" }
            : readiness(),
        ),
    },
    posts: new Posts({ clock, handlers: {}, isOpenToAll: () => false, hostNames: () => [] }),
    fileAt: () => null,
  });
}

function metricsOf({ certificateExpiresInSeconds, info: infoText, server }: GatewayPagesOptions): string {
  const text = new MetricText();
  const info = new InfoSections(infoText());
  addRedisMetrics(text, info);
  addSlowCommands(text, server.slowLog);
  addGatewayMetrics(text, info);
  addCertificateMetric(text, certificateExpiresInSeconds());
  return text.text;
}

/** Adds the metrics that only a gateway has. */
export function addGatewayMetrics(text: MetricText, info: InfoSections): void {
  text.fields("vlot_gateway_", rows, (field) => Number(info.get(`gateway_${field}`)));
}
