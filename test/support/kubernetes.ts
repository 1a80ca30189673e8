// Kubernetes' real API server and controllers on loopback, found through the variables KUBE_APISERVER and ETCD.

import { openSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { TestAuthority } from "./certificates.ts";
import { freePorts } from "./free-ports.ts";
import { apiServerPaths } from "./helm.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";

export interface ApiServer {
  readonly kubeconfig: string;
  readonly port: number;
  /** The certificate of its authority. */
  readonly ca: string;
  /** By default GET, or POST with a body. Throws unless it succeeds. */
  readonly request: (path: string, body?: object, method?: string) => Promise<string>;
}

/** The controllers that the chart's objects need. The program is in the folder of the API server. */
export function startControllers(place: Place, { kubeconfig }: ApiServer): void {
  start(place, join(dirname(apiServerPaths!.server), "kube-controller-manager"), {
    kubeconfig,
    "bind-address": "127.0.0.1",
    "secure-port": 0,
    "leader-elect": false,
    controllers: "statefulset,disruption,deployment,replicaset,job,garbagecollector",
  });
}

export async function startApiServer(place: Place): Promise<ApiServer> {
  const [clientPort, peerPort, port] = freePorts(3);
  const [etcd, server] = [`http://127.0.0.1:${clientPort}`, `https://127.0.0.1:${port}`];
  const authority = new TestAuthority(place);
  const { cert, key } = authority.issue("server");
  const token = crypto.randomUUID();
  writeFileSync(join(place.folder, "tokens"), `${token},admin,1,system:masters\n`);
  start(place, apiServerPaths!.etcd, {
    "listen-client-urls": etcd,
    "advertise-client-urls": etcd,
    "listen-peer-urls": `http://127.0.0.1:${peerPort}`,
  });
  start(place, apiServerPaths!.server, {
    "etcd-servers": etcd,
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "endpoint-reconciler-type": "none",
    "secure-port": port,
    "tls-cert-file": cert,
    "tls-private-key-file": key,
    "authorization-mode": "RBAC",
    "token-auth-file": "tokens",
    "service-account-key-file": cert,
    "service-account-signing-key-file": key,
    "service-account-issuer": server,
    "disable-admission-plugins": "ServiceAccount",
  });
  const kubeconfig = join(place.folder, "kubeconfig");
  const settings = {
    clusters: [{ name: "test", cluster: { server, "certificate-authority": authority.ca } }],
    users: [{ name: "admin", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "admin" } }],
    "current-context": "test",
  };
  writeFileSync(kubeconfig, JSON.stringify(settings), { mode: 0o600 });
  const ca = readFileSync(authority.ca, "utf8");
  const request = async (path: string, body?: object, method = body ? "POST" : "GET"): Promise<string> => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const response = await fetch(server + path, {
      method,
      body: JSON.stringify(body),
      headers: { authorization: `Bearer ${token}`, "content-type": type },
      tls: { ca },
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.text();
  };
  await until("the API server", () => request("/readyz"));
  return { kubeconfig, port, ca, request };
}

function start(place: Place, program: string, flags: Readonly<Record<string, unknown>>): void {
  const words = Object.entries(flags).map(([name, value]) => `--${name}=${String(value)}`);
  const stderr = openSync(join(place.folder, "kubernetes.log"), "a");
  place.adopt(Bun.spawn([program, ...words], { cwd: place.folder, env: {}, stdout: "ignore", stderr }));
}
