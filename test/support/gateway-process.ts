// A gateway of the built executable, in front of some nodes.

import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { vlotExecutable } from "./executable.ts";
import { freePorts } from "./free-ports.ts";
import type { RespClient, RespClientOptions } from "./resp-client.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";

export interface GatewayProcess {
  readonly port: number;
  /** Of `/metrics` and `/readyz`. */
  readonly metricsUrl: string;
  readonly child: Bun.Subprocess;
  log(): string;
  /** A connection that ends with the test. */
  connect(options?: RespClientOptions): Promise<RespClient>;
}

/** Starts a gateway that joins these nodes, and waits until it is ready. */
export async function startGateway(
  place: Place,
  nodes: readonly { readonly address: string }[],
  flags: readonly string[] = [],
): Promise<GatewayProcess> {
  const gateway = launchGateway(place, nodes, flags);
  await until(
    "the gateway is ready or has exited",
    async () => gateway.child.exitCode !== null || isReady(gateway),
  );
  if (gateway.child.exitCode !== null) throw new Error(`the gateway has exited:\n${gateway.log()}`);
  return gateway;
}

/** As `startGateway`, without waiting. */
export function launchGateway(
  place: Place,
  nodes: readonly { readonly address: string }[],
  flags: readonly string[] = [],
  executable: string = vlotExecutable(),
): GatewayProcess {
  const [port = 0, metricsPort = 0] = freePorts(2);
  const logPath = join(place.folder, `gateway-${port}.log`);
  const output = openSync(logPath, "a");
  const role = ["--role", "gateway", "--join", nodes.map(({ address }) => address).join(",")];
  const ports = ["--bind", "127.0.0.1", "--port", String(port), "--metrics-port", String(metricsPort)];
  const child = Bun.spawn([executable, ...role, ...ports, ...flags], {
    cwd: place.folder,
    env: { VLOT_SHUTDOWN_DRAIN_TIMEOUT: "200", ...process.env },
    stdin: "ignore",
    stdout: output,
    stderr: output,
  });
  closeSync(output);
  return {
    port,
    metricsUrl: `http://127.0.0.1:${metricsPort}`,
    child: place.adopt(child),
    log: () => readFileSync(logPath, "utf8"),
    connect: (options) => place.connect(port, options),
  };
}

/** What `/readyz` says. Throws if nothing listens. */
export async function isReady({ metricsUrl }: GatewayProcess): Promise<boolean> {
  const response = await fetch(`${metricsUrl}/readyz`);
  await response.text();
  return response.ok;
}
