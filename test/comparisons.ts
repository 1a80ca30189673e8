// Programs that vlot is compared with or driven by in tests, and what is left out where one is missing.

import { realServers, type RealServer } from "./differential/targets/real-servers.ts";
import { redisServerPath } from "./differential/targets/redis-server.ts";
import { chromiumPath } from "./support/browser.ts";
import { goWithRedis } from "./support/go-redis.ts";
import { haproxyPath } from "./support/haproxy.ts";
import { apiServerPaths, helmPath } from "./support/helm.ts";
import { sized } from "./support/long-tests.ts";
import { opensslPath } from "./support/openssl.ts";
import { otherPlatforms } from "./support/platforms.ts";
import { promtoolPath } from "./support/promtool.ts";
import { redisCliPath } from "./support/redis-cli.ts";
import { pythonWithRedis } from "./support/redis-py.ts";
import { minioPath } from "./support/s3-server.ts";

export interface OtherProgram {
  readonly name: string;
  /** Null where it is missing. */
  readonly path: string | null;
  /** Which has it, in Debian and Ubuntu. */
  readonly package: string;
  /** What cannot be done without it. */
  readonly comparisons: string;
}

export const otherPrograms: readonly OtherProgram[] = [
  {
    name: "redis-server",
    path: redisServerPath,
    package: "redis-server",
    comparisons: "replies, messages and data files beside those of the real Redis",
  },
  {
    name: "redis-cli",
    path: redisCliPath,
    package: "redis-tools",
    comparisons: "the examples of the documentation, and operating a cluster as people do",
  },
  {
    name: "redis-py",
    path: pythonWithRedis,
    package: "python3-redis",
    comparisons: "Python's clients for one node and for clusters",
  },
  {
    name: "go-redis",
    path: goWithRedis,
    package: "golang-go golang-gopkg-redis.v5-dev",
    comparisons: "Go's cluster client",
  },
  { name: "haproxy", path: haproxyPath, package: "haproxy", comparisons: "the example for a load balancer" },
  { name: "openssl", path: opensslPath, package: "openssl", comparisons: "certificates from another tool" },
  {
    name: "promtool",
    path: promtoolPath,
    package: "prometheus",
    comparisons: "what Prometheus makes of metrics, alerts and the dashboard's queries",
  },
  {
    name: "chromium",
    path: chromiumPath,
    package: "chromium",
    comparisons: "the console as people use it",
  },
];

/** What is left out for want of a program, a line each, and how to get them; nothing when all are there. */
export function leftOut(programs: readonly OtherProgram[]): string[] {
  const missing = programs.filter(({ path }) => path === null);
  if (missing.length === 0) return [];
  const packages = missing.map((program) => program.package).join(" ");
  return [
    ...missing.map(({ name, comparisons }) => `LEFT OUT, there is no ${name}: ${comparisons}`),
    `To have this tested as well: apt-get install ${packages}`,
  ];
}

/** The same for the releases of Redis and Valkey whose exact replies the tests compare with. */
export function releasesLeftOut(servers: readonly RealServer[] = Object.values(realServers)): string[] {
  return servers
    .filter(({ path }) => path === null)
    .map(
      (server) =>
        `LEFT OUT, there is no ${server.package}: the comparisons that need this version. Install it from conda-forge and set ${server.variable} to its path`,
    );
}

/** The same for the S3 server. */
export function s3LeftOut(): string[] {
  if (minioPath !== null) return [];
  return [
    "LEFT OUT, there is no minio-server: s3:// against a real server; file:// and a mock of S3 are tested. Install it from conda-forge and set MINIO_SERVER to its path",
  ];
}

/** The same for Helm, and for the API server that only the long run uses. */
export function helmLeftOut(): string[] {
  if (helmPath === null)
    return [
      "LEFT OUT, there is no kubernetes-helm: the chart, and nodes that are started from it. Install it from conda-forge and set HELM to its path",
    ];
  if (apiServerPaths !== null) return [];
  const line =
    "LEFT OUT, there is no kubernetes-server or no etcd: installing and upgrading the chart. Install them from conda-forge, and set KUBE_APISERVER and ETCD to the paths of kube-apiserver and etcd";
  return sized({ quick: [], long: [line] });
}

/** The same for the builds of other platforms, which only the long run starts. */
export function platformsLeftOut(): string[] {
  const lines = otherPlatforms
    .filter(({ isAvailable }) => !isAvailable)
    .map(
      ({ packages, target }) =>
        `LEFT OUT: the build for ${target}. It needs Linux on x64, and: apt-get install ${packages}`,
    );
  return sized({ quick: [], long: lines });
}
