// What a node shows to its operators, put together.

import type { Logger } from "../base/logger.ts";
import type { ClusterPort } from "../engine/ports/cluster-port.ts";
import type { Config } from "../config/config.ts";
import type { ServerPort } from "../engine/ports/server-port.ts";
import type { StatusSource } from "../node/status/status.ts";
import type { HttpsOptions } from "../tls/secure-context.ts";
import { leadership, readiness, shuttingDown } from "./health.ts";
import { MetricsPage, metricsType } from "./metrics/metrics-page.ts";
import { Console, type ConsoleOptions } from "./console/console.ts";
import { type Page, verdictPage } from "./page.ts";
import { Posts } from "./posts.ts";
import { type Pages, WebPort } from "./web-port.ts";
import { pageText } from "./console/page-texts.ts";

export interface OperatorsOptions extends Omit<ConsoleOptions, "access"> {
  readonly config: Config;
  readonly logger: Logger;
  readonly server: Pick<ServerPort, "info" | "slowLog"> & { readonly access: ConsoleOptions["access"] };
  readonly node: ClusterPort & Pick<StatusSource, "raftStatus">;
  /** Of a node whose clients all come by TLS; null for others. */
  readonly https: () => HttpsOptions | null;
  readonly isShuttingDown: () => boolean;
  /** Of the node's certificate; null without one. */
  readonly certificateExpiresInSeconds: () => number | null;
}

/** Null when `metrics-port` says that there is to be none. Throws ListenError. */
export function openWebPort(options: OperatorsOptions): WebPort | null {
  const { config, logger, clock, server, node, https } = options;
  const port = config.get("metrics-port");
  if (port === 0) return null;
  const console = new Console({ ...options, access: server.access });
  return new WebPort({
    bind: config.get("bind"),
    port,
    logger,
    https,
    isLoopbackOnly: () => config.get("protected-mode") && !server.access.passwordRequired,
    pages: { ...pagesOf(options), ...consolePages },
    posts: new Posts({
      clock,
      handlers: console.posts,
      isOpenToAll: () => console.isOpenToAll,
      hostNames: () => node.slots().map(({ host }) => host),
    }),
    fileAt: (path) => console.fileAt(path),
  });
}

function pagesOf(options: OperatorsOptions): Pages {
  const { config, clock, server, node, certificateExpiresInSeconds, isShuttingDown } = options;
  const metrics = new MetricsPage({ clock, server, status: node, certificateExpiresInSeconds });
  return {
    "/metrics": () => ({ type: metricsType, text: metrics.text() }),
    "/livez": () => verdictPage({ isWell: true, text: "alive" }),
    "/readyz": () =>
      verdictPage(isShuttingDown() ? shuttingDown : readiness(node, config.get("follower-mode"))),
    "/leader": () => verdictPage(leadership(node)),
  };
}

const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join("; ");

/** The console's files by path. The page loads nothing from elsewhere, and its policy keeps text from being run as code. */
const consolePages: Readonly<Record<string, () => Page>> = {
  "/": () => ({
    type: "text/html; charset=utf-8",
    text: pageText("page.html"),
    headers: { "content-security-policy": policy, "referrer-policy": "no-referrer" },
  }),
  "/console.css": () => ({ type: "text/css; charset=utf-8", text: pageText("page.css") }),
  "/console.js": () => ({ type: "text/javascript; charset=utf-8", text: pageText("main.ts") }),
  "/icon.svg": () => ({ type: "image/svg+xml", text: pageText("icon.svg") }),
};
