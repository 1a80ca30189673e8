// The page that Prometheus reads. It shows what is there and waits for nothing. It is made a few times a second at most, however
// many requests there are.

import type { Clock } from "../../base/clock.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { ServerPort } from "../../engine/ports/server-port.ts";
import type { StatusSource } from "../../node/status/status.ts";
import { InfoSections } from "../../health/info-fields.ts";
import { addGatewayClientMetrics } from "./gateway-client-metrics.ts";
import { MetricText } from "./metric-text.ts";
import { addRaftMetrics } from "./raft-metrics.ts";
import { addClusterMetrics, addRedisMetrics, addSlowCommands } from "./redis-metrics.ts";
import { addArchiveMetrics, addCrossShardMetrics, addTierMetrics } from "./section-metrics.ts";

export interface MetricSources {
  readonly clock: Clock;
  readonly server: Pick<ServerPort, "info" | "slowLog">;
  readonly status: Pick<StatusSource, "raftStatus"> & ClusterPort;
  /** Of the node's certificate; null without one. */
  readonly certificateExpiresInSeconds: () => number | null;
}

/** Prometheus' text format. */
export const metricsType = "text/plain; version=0.0.4; charset=utf-8";

/** A text up to this age is served again. */
const goodForMs = 200;

/** One for each node. */
export class MetricsPage {
  readonly #sources: MetricSources;
  #text = "";
  #madeAtMs = -Infinity;

  constructor(sources: MetricSources) {
    this.#sources = sources;
  }

  text(): string {
    const { clock } = this.#sources;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#madeAtMs >= goodForMs) {
      this.#text = textOf(this.#sources);
      this.#madeAtMs = nowMs;
    }
    return this.#text;
  }
}

function textOf({ clock, server, status, certificateExpiresInSeconds }: MetricSources): string {
  const text = new MetricText();
  const info = new InfoSections(server.info(["everything", "archive", "gateways", "gateway_clients"]));
  addRedisMetrics(text, info);
  addSlowCommands(text, server.slowLog);
  addRaftMetrics(text, status.raftStatus(), Math.floor(clock.wallMs() / 1000));
  addClusterMetrics(text, status);
  addArchiveMetrics(text, info.section("Archive"));
  addTierMetrics(text, info.section("Tier"));
  addCrossShardMetrics(text, info.section("Crossshard"));
  addGatewayClientMetrics(text, info);
  addCertificateMetric(text, certificateExpiresInSeconds());
  return text.text;
}

/** Nothing without a certificate. */
export function addCertificateMetric(text: MetricText, expiresInSeconds: number | null): void {
  const help = "Seconds until the certificate of this node expires.";
  if (expiresInSeconds !== null) text.single("vlot_certificate_expires_in_seconds", help, expiresInSeconds);
}
