// What the Helm chart renders and refuses. ../integration/cluster starts nodes from it, and installs it.

import { describe, expect, test } from "bun:test";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { vlotVersion } from "../../src/base/version.ts";
import { findOption } from "../../src/config/options.ts";
import {
  chartPath,
  type ChartValues,
  environmentOf,
  expand,
  helmPath,
  type PodContainer,
  renderChart,
  runHelm,
  statefulSetIn,
} from "../support/helm.ts";
import { long, sized } from "../support/long-tests.ts";
import { root } from "./pages.ts";

const read = (name: string): string => readFileSync(join(chartPath, name), "utf8");
const containerOf = (values: ChartValues): PodContainer =>
  statefulSetIn(renderChart(values)).spec.template.spec.containers[0];
const variablesOf = (container: PodContainer): Record<string, string> =>
  environmentOf(container, "vlot-0", () => "secret");
const limit = (memory: string): ChartValues => ({ resources: { limits: { memory } } });

const everything = {
  shards: 2,
  maxmemory: "4Gi",
  tier: { enabled: true },
  tls: { enabled: true },
  http: { enabled: true },
  archive: {
    url: "s3://b/p",
    endpoint: "https://s3.example",
    credentialsSecretName: "1",
    keySecretName: "no",
  },
  serviceMonitor: { enabled: true },
  networkPolicy: { enabled: true },
};

const refusals: readonly (readonly [message: string, values: ChartValues])[] = [
  ["replicas must be at least 3", { replicas: 2 }],
  ["'replicaCount' not allowed", { replicaCount: 5 }],
  ["image.repository is required", { image: { repository: "" } }],
  ["cannot be part of a pod's host name", { fullnameOverride: "a.b" }],
  ["maxUnavailable must be at most 1", { replicas: 4, disruptionBudget: { maxUnavailable: 2 } }],
  ["must differ", { auth: { clusterPasswordKey: "password" } }],
  ["podLabels cannot set app", { podLabels: { app: "shop" } }],
  ["cannot be named vlot", { extraContainers: [{ name: "vlot", image: "a" }] }],
  ["needs service.type LoadBalancer", { service: { loadBalancerSourceRanges: ["192.0.2.0/24"] } }],
  ["does not match pattern", { service: { type: "LoadBalancer", loadBalancerSourceRanges: ["192.0.2.1"] } }],
  ["nothing would be restricted", { networkPolicy: { clients: [{ podSelector: {} }] } }],
  ["would block the clients", { networkPolicy: { enabled: true }, service: { type: "NodePort" } }],
  ["'matchLabels' not allowed", { networkPolicy: { enabled: true, clients: [{ matchLabels: {} }] } }],
  ["need tls.enabled", { tls: { secretName: "certificate" } }],
  ["choose another http.port", { shards: 2, http: { enabled: true, port: 6378 } }],
  ["choose another http.port", { shards: 2, http: { enabled: true, port: 65_535 } }],
  ["at least 256Mi for each shard", { shards: 9 }],
  ["does not match pattern", limit("2gb")],
  ["maxmemory must be at most 1269Mi", { maxmemory: "2Gi" }],
  ["cannot be 0", { maxmemory: "0Gi" }],
  ["tier.memory needs tier.enabled", { tier: { memory: "1Gi" } }],
  ["tier.enabled needs maxmemory", { tier: { enabled: true } }],
  ["tier.memory must be at most 1206Mi", { maxmemory: "9Gi", tier: { enabled: true, memory: "1.5Gi" } }],
  ["archive.url must be s3://", { archive: { url: "file:///data/archive" } }],
  ["not both", { archive: { url: "s3://b/p", claimName: "shared" } }],
  ["nothing would be archived", { archive: { keySecretName: "key" } }],
  ["needs archive.credentialsSecretName", { archive: { url: "s3://b/p" } }],
  ["cannot set dir", { options: { dir: "/tmp" } }],
  ["cannot set init", { extraEnv: [{ name: "VLOT_INIT", value: "yes" }] }],
  ["extraEnv cannot set POD", { extraEnv: [{ name: "POD", value: "vlot-9" }] }],
];

test("the chart has vlot's version", () => {
  expect(Bun.YAML.parse(read("Chart.yaml"))).toMatchObject({ version: vlotVersion, appVersion: vlotVersion });
});

test("docs/reference/kubernetes.md names every value", () => {
  const page = readFileSync(join(root, "docs", "reference", "kubernetes.md"), "utf8");
  const values = Bun.YAML.parse(read("values.yaml")) as Record<string, object>;
  const names = Object.entries(values).flatMap(([name, value]) => {
    const isGroup = typeof value === "object" && !page.includes(`| \`${name}\` |`);
    const inner = isGroup ? Object.keys(value).map((key) => `${name}.${key}`) : [];
    return inner.length > 0 ? inner : [name];
  });
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

describe.skipIf(helmPath === null)("with Helm", () => {
  test("helm lint finds nothing with all features on", () => {
    expect(runHelm(["lint", "--strict", chartPath], everything)).toContain(" 0 chart(s) failed");
  });

  test("the release vlot keeps the names on which volumes and members depend", () => {
    const objects = renderChart();
    expect(objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`).sort()).toEqual([
      "ConfigMap vlot-updater",
      "Deployment vlot-updater",
      "PodDisruptionBudget vlot",
      "Role vlot-updater",
      "RoleBinding vlot-updater",
      "Service vlot",
      "Service vlot-nodes",
      "ServiceAccount vlot-updater",
      "StatefulSet vlot",
    ]);
    const set = statefulSetIn(objects);
    expect(set.spec).toHaveProperty("selector", { matchLabels: { app: "vlot" } });
    expect(set.spec).toHaveProperty("volumeClaimTemplates.0.metadata", { name: "data" });
    expect(set.spec).toMatchObject({ podManagementPolicy: "Parallel", updateStrategy: { type: "OnDelete" } });
    expect(variablesOf(set.spec.template.spec.containers[0])).toMatchObject({
      VLOT_ADDR: "vlot-0.vlot-nodes.shop:6379",
      VLOT_DIR: "/data/node",
      VLOT_MAXMEMORY: String(2 ** 30),
      VLOT_FOLLOWER_MODE: "standalone",
      VLOT_AUTO_STANDALONE: "yes",
      VLOT_CLUSTER_ENABLED: "no",
    });
  });

  test("every variable is an option, and values reach vlot as they were written", () => {
    const text = `a "b" 'c' $(POD) $$ \`id\` \\ # {{ d }}: é\n---\nkind: e\n`;
    const options = { "cluster-name": text, "log-max-file-size": 128_000_000, repair: false };
    const archive = { ...everything.archive, url: `s3://b/${text}` };
    const container = containerOf({ ...everything, archive, options });
    const variables = variablesOf(container);
    expect(variables["VLOT_ARCHIVE_URL"]).toBe(archive.url);
    expect(container.args?.map((word) => expand(word, variables))).toEqual([
      `--cluster-name=${text}`,
      "--log-max-file-size=128000000",
      "--repair=no",
    ]);
    const names = Object.keys(variables)
      .filter((name) => name.startsWith("VLOT_"))
      .map((name) => name.slice("VLOT_".length).toLowerCase().replaceAll("_", "-"));
    expect(names.filter((name) => findOption(name) === undefined)).toEqual([]);
  });

  test("the values for the platform reach the pods, the Service and the network policy", () => {
    const [ownRule, nodeAffinity] = [
      { topologyKey: "rack" },
      { preferredDuringSchedulingIgnoredDuringExecution: [] },
    ];
    const [agent, setup] = ["agent", "setup"].map((name) => ({ name, image: `registry.example/${name}` }));
    const clients = [{ ipBlock: { cidr: "192.0.2.0/24" } }];
    const objects = renderChart({
      shards: 2,
      http: { enabled: true },
      openShift: true,
      affinity: {
        nodeAffinity,
        podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [ownRule] },
      },
      extraContainers: [agent],
      extraInitContainers: [setup],
      preStopSeconds: 20,
      service: { type: "LoadBalancer", loadBalancerSourceRanges: ["192.0.2.0/24"] },
      networkPolicy: { enabled: true, clients },
    });
    const specOf = (kind) => objects.find((object) => object.kind === kind).spec;
    const pod = specOf("StatefulSet").template.spec;
    expect(pod).toMatchObject({
      terminationGracePeriodSeconds: 80,
      initContainers: [setup],
      containers: [{ name: "vlot", lifecycle: { preStop: { exec: { command: ["sleep", "20"] } } } }, agent],
      affinity: {
        nodeAffinity,
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: "kubernetes.io/hostname" },
            ownRule,
          ],
        },
      },
    });
    expect(variablesOf(pod.containers[0])["VLOT_SEARCH_MAX_MEMORY"]).toBe(String(384 * 2 ** 20));
    for (const { securityContext } of [pod, specOf("Deployment").template.spec])
      expect(Object.keys(securityContext)).toEqual(["fsGroupChangePolicy", "runAsNonRoot", "seccompProfile"]);
    expect(specOf("Service")["loadBalancerSourceRanges"]).toEqual(["192.0.2.0/24"]);
    expect(specOf("NetworkPolicy")["ingress"]).toEqual([
      { from: ["vlot", "vlot-updater"].map((app) => ({ podSelector: { matchLabels: { app } } })) },
      { from: clients, ports: [6379, 8080, 6380, 8081].map((port) => ({ port })) },
      { from: [{ podSelector: {} }], ports: [{ port: 9121 }, { port: 9122 }] },
    ]);
  });

  long(test)("a parent chart can remove the fixed user and group", () => {
    const parent = mkdtempSync(join(tmpdir(), "vlot-parent-"));
    cpSync(chartPath, join(parent, "charts", "vlot"), { recursive: true });
    writeFileSync(join(parent, "Chart.yaml"), "{ apiVersion: v2, name: shop, version: 1.0.0 }");
    writeFileSync(join(parent, "values.yaml"), "vlot: { openShift: true }");
    const manifests = runHelm(["template", "shop", parent]);
    rmSync(parent, { recursive: true });
    expect(manifests).toContain("runAsNonRoot: true");
    expect(manifests).not.toContain("10001");
  });

  long(test)("search-max-memory is derived only for several shards, and only if it is not set", () => {
    const extraEnv = [{ name: "VLOT_SEARCH_MAX_MEMORY", value: "1gb" }];
    const cases = [
      {},
      { shards: 2, options: { "search-max-memory": "1gb" } },
      { shards: 2, extraEnv },
      { shards: 2, maxmemory: "9Gi", tier: { enabled: true, memory: "256Mi" } },
      { shards: 8, maxmemory: "75Mi" },
    ];
    const given = cases.map((values) =>
      containerOf(values).env.flatMap(({ name, value }) => (name === extraEnv[0].name ? [value] : [])),
    );
    expect(given).toEqual([[], [], ["1gb"], [String(640 * 2 ** 20)], [String(53 * 2 ** 20)]]);
  });

  long(test)("the updater and the preStop delay can be turned off", () => {
    const objects = renderChart({ updater: { enabled: false }, preStopSeconds: 0 });
    expect(objects.filter(({ metadata }) => metadata.name === "vlot-updater")).toEqual([]);
    const { spec } = statefulSetIn(objects);
    expect(spec).not.toHaveProperty("updateStrategy");
    expect(spec.template.spec.containers[0]).not.toHaveProperty("lifecycle");
  });

  for (const [message, values] of sized({ quick: refusals.slice(0, 2), long: refusals })) {
    test(`refuses ${JSON.stringify(values)}`, () => {
      expect(() => renderChart(values)).toThrow(message);
    });
  }

  long(test)("maxmemory is half of a node's share, and less where the process would not fit", () => {
    const cases = [limit("1.5Gi"), { ...limit("64G"), shards: 4 }, limit("300M")];
    expect(cases.map((values) => variablesOf(containerOf(values))["VLOT_MAXMEMORY"])).toEqual([
      String(768 * 2 ** 20),
      "8000000000",
      "100000000",
    ]);
  });

  long(test)("another follower mode keeps CLUSTER", () => {
    expect(variablesOf(containerOf({ options: { "follower-mode": "auto" } }))).toMatchObject({
      VLOT_FOLLOWER_MODE: "auto",
      VLOT_CLUSTER_ENABLED: "yes",
    });
  });

  long(test)("scaling leaves the pod template as it is, so that it restarts no pod", () => {
    const [three, five] = [3, 5].map((replicas) => statefulSetIn(renderChart({ replicas })).spec.template);
    expect(five).toEqual(three);
  });

  long(test)("the ServiceMonitor scrapes the metrics port of every shard", () => {
    const objects = renderChart(everything, "cache");
    expect(objects.find(({ kind }) => kind === "ServiceMonitor")?.spec["endpoints"]).toMatchObject([
      { port: "operators", scheme: "https", tlsConfig: { serverName: "cache-vlot-0.cache-vlot-nodes.shop" } },
      { port: "operators-2", scheme: "https" },
    ]);
    const nodes = objects.find(({ metadata }) => metadata.name === "cache-vlot-nodes");
    expect(nodes?.spec["ports"]).toContainEqual({ name: "operators-2", port: 9122 });
  });
});
