// The chart against a real API server on loopback, found through the variables KUBE_APISERVER and ETCD. No controller runs, so the
// test creates the pod that the chart compares its values with.

import { describe, expect } from "bun:test";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestAuthority } from "../../support/certificates.ts";
import { freePorts } from "../../support/free-ports.ts";
import {
  apiServerPaths,
  chartNamespace,
  chartPath,
  type ChartValues,
  helmPath,
  runHelm,
  type StatefulSet,
} from "../../support/helm.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

interface ApiServer {
  readonly kubeconfig: string;
  /** GET, or POST with a body. Throws unless it succeeds. */
  readonly request: (path: string, body?: object) => Promise<string>;
}

const serviceMonitors = {
  metadata: { name: "servicemonitors.monitoring.coreos.com" },
  spec: {
    group: "monitoring.coreos.com",
    scope: "Namespaced",
    names: { plural: "servicemonitors", kind: "ServiceMonitor" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
};

describe.skipIf(helmPath === null || apiServerPaths === null)("with an API server", () => {
  long(scenario)("the chart installs, and refuses upgrades that would harm its pods", 90, async (place) => {
    const { kubeconfig, request } = await startApiServer(place);
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await request("/api/v1/namespaces", { metadata: { name: chartNamespace, labels } });
    await request("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", serviceMonitors);
    const monitors = `/apis/monitoring.coreos.com/v1/namespaces/${chartNamespace}/servicemonitors`;
    await until("the new resource", () => request(monitors));
    const apply = (values: ChartValues): string =>
      runHelm(["upgrade", "--install", "vlot", chartPath], values, kubeconfig);
    const statefulSet = async (): Promise<StatefulSet> =>
      JSON.parse(await request(`/apis/apps/v1/namespaces/${chartNamespace}/statefulsets/vlot`));

    apply({});
    const { spec } = (await statefulSet()).spec.template;
    const volumes = [...spec.volumes, { name: "data", persistentVolumeClaim: { claimName: "data-vlot-0" } }];
    const pod = { metadata: { name: "vlot-0" }, spec: { ...spec, volumes } };
    await request(`/api/v1/namespaces/${chartNamespace}/pods`, pod);

    expect(() => apply({ tls: { enabled: true } })).toThrow("tls.enabled differs from the running pods");
    expect(() => apply({ shards: 2 })).toThrow("more shards would change maxmemory");
    const notes = apply({
      replicas: 5,
      shards: 2,
      resources: { limits: { memory: "4Gi" } },
      http: { enabled: true },
      archive: { claimName: "shared", keySecretName: "key" },
      spread: { machines: "preferred", zones: "required" },
      serviceMonitor: { enabled: true },
    });
    expect(notes).toContain("a pod can need 18Gi of disk");
    expect((await statefulSet()).spec.replicas).toBe(5);
    expect(await request(`${monitors}/vlot`)).toContain("operators-2");
  });
});

async function startApiServer(place: Place): Promise<ApiServer> {
  const [clientPort, peerPort, port] = freePorts(3);
  const [etcd, server] = [`http://127.0.0.1:${clientPort}`, `https://127.0.0.1:${port}`];
  const authority = new TestAuthority(place);
  const { cert, key } = authority.issue("server");
  const token = crypto.randomUUID();
  writeFileSync(join(place.folder, "tokens"), `${token},admin,1,system:masters\n`);
  const start = (program: string, flags: Readonly<Record<string, unknown>>): void => {
    const words = Object.entries(flags).map(([name, value]) => `--${name}=${String(value)}`);
    const stderr = openSync(join(place.folder, "kubernetes.log"), "a");
    place.adopt(Bun.spawn([program, ...words], { cwd: place.folder, env: {}, stdout: "ignore", stderr }));
  };
  start(apiServerPaths!.etcd, {
    "listen-client-urls": etcd,
    "advertise-client-urls": etcd,
    "listen-peer-urls": `http://127.0.0.1:${peerPort}`,
  });
  start(apiServerPaths!.server, {
    "etcd-servers": etcd,
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "endpoint-reconciler-type": "none",
    "secure-port": port,
    "tls-cert-file": cert,
    "tls-private-key-file": key,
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
  const request = async (path: string, body?: object): Promise<string> => {
    const response = await fetch(server + path, {
      ...(body === undefined ? {} : { method: "POST", body: JSON.stringify(body) }),
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      tls: { ca: readFileSync(authority.ca, "utf8") },
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.text();
  };
  await until("the API server", () => request("/readyz"), 60_000);
  return { kubeconfig, request };
}
