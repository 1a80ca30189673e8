// The chart against a real API server on loopback, found through the variables KUBE_APISERVER and ETCD. No controller runs, so the
// test creates the pod that the chart compares its values with.

import { describe, expect } from "bun:test";
import {
  apiServerPaths,
  chartNamespace,
  chartPath,
  type ChartValues,
  helmPath,
  runHelm,
  type StatefulSet,
} from "../../support/helm.ts";
import { startApiServer } from "../../support/kubernetes.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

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
  long(scenario)("the chart installs, and refuses upgrades that would harm its pods", async (place) => {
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
      service: { type: "LoadBalancer", loadBalancerSourceRanges: ["192.0.2.0/24"] },
      networkPolicy: { enabled: true, clients: [{ ipBlock: { cidr: "192.0.2.0/24" } }] },
      extraContainers: [{ name: "agent", image: "registry.example/agent" }],
      openShift: true,
    });
    expect(notes).toContain("a pod can need 18Gi of disk");
    expect((await statefulSet()).spec.replicas).toBe(5);
    expect(await request(`${monitors}/vlot`)).toContain("operators-2");
  });
});
