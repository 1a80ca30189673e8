// The page that Prometheus reads. It shows what is there and waits for nothing. However many ask for it, it is made a few times a
// second at most.

import type { Clock } from "../../base/clock.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { ServerPort } from "../../engine/ports/server-port.ts";
import type { StatusSource } from "../../node/status.ts";
import { InfoSections } from "../../health/info-fields.ts";
import { addArchiveMetrics } from "./archive-metrics.ts";
import { addCrossShardMetrics } from "./cross-shard-metrics.ts";
import { addClusterMetrics } from "./cluster-metrics.ts";
import { MetricText } from "./metric-text.ts";
import { addCertificateMetrics, addRaftMetrics } from "./raft-metrics.ts";
import { addRedisMetrics } from "./redis-metrics.ts";
import { addSlowCommands } from "./slow-metrics.ts";
import { addTierMetrics } from "./tier-metrics.ts";

export interface MetricSources {
  readonly clock: Clock;
  readonly server: Pick<ServerPort, "info" | "slowLog">;
  readonly status: Pick<StatusSource, "raftStatus"> & ClusterPort;
  /** Of the node's certificate; null without one. */
  readonly certificateExpiresInSeconds: () => number | null;
}

/** A text of this age is good for the next one who asks. */
const goodForMs = 200;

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
  const info = new InfoSections(server.info(["everything", "archive"]));
  addRedisMetrics(text, info);
  addSlowCommands(text, server.slowLog);
  addRaftMetrics(text, status.raftStatus(), Math.floor(clock.wallMs() / 1000));
  addClusterMetrics(text, status);
  addArchiveMetrics(text, info.section("Archive"));
  addTierMetrics(text, info.section("Tier"));
  addCrossShardMetrics(text, info.section("Crossshard"));
  addCertificateMetrics(text, { expiresInSeconds: certificateExpiresInSeconds() });
  return text.text;
}
