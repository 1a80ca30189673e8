// Which pod the chart's updater replaces. ../integration/cluster/chart-update.test.ts runs it against Kubernetes' controllers.

import { afterAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nextStep } from "../../src/cli/pod-updater/next-step.ts";
import { chartPath } from "../support/helm.ts";
import { root } from "./pages.ts";

const nowMs = 1_000_000;
const nodes = Object.fromEntries(
  Object.entries({ up: 200, down: 503 }).map(([name, status]) => [
    name,
    Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("", { status }) }),
  ]),
);
afterAll(() => Promise.all(Object.values(nodes).map((node) => node.stop(true))));

/** The revision, then the state if the pod is not available, then after a colon how the node of each shard answers. */
function podOf(text, ordinal) {
  if (text === "missing") return null;
  const [facts, shards = "up"] = text.split(": ");
  const [revision, state] = facts.split(" ");
  const ports = shards
    .split(" ")
    .map((node, at) => ({ name: `operators-${at}`, containerPort: nodes[node].port }));
  const lastTransitionTime = new Date(nowMs - (state === "recent" ? 14_000 : 15_000)).toISOString();
  return {
    metadata: {
      name: `vlot-${ordinal}`,
      labels: { "controller-revision-hash": revision },
      deletionTimestamp: state === "stopping" ? lastTransitionTime : undefined,
    },
    spec: { containers: [{ name: "vlot", ports }] },
    status: {
      podIP: "127.0.0.1",
      conditions: [{ type: "Ready", status: state === "unready" ? "False" : "True", lastTransitionTime }],
    },
  };
}

async function stepFor(pods, { spec = {}, status = {} } = {}) {
  const set = {
    metadata: { name: "vlot", generation: 2 },
    spec: { replicas: pods.length, minReadySeconds: 15, updateStrategy: { type: "OnDelete" }, ...spec },
    status: { observedGeneration: 2, replicas: pods.length, updateRevision: "new", ...status },
  };
  const step = await nextStep(set, pods.map(podOf), nowMs);
  return [step.kind, step.pod?.metadata.name ?? step.reason].join(" ").trim();
}

test.each([
  [["new", "new", "new"], "done"],
  [["old", "old", "old"], "replace vlot-2"],
  [["old", "old", "new"], "replace vlot-1"],
  [["old", "old", "new recent"], "wait vlot-2 to be ready"],
  [["new", "new", "new unready"], "wait vlot-2 to be ready"],
  [["old unready: down", "old", "old"], "replace vlot-0"],
  [["new unready: down", "old", "old"], "wait vlot-0 to be ready"],
  [["old unready", "old", "new unready"], "wait vlot-0, vlot-2 to be ready"],
  [["old unready", "old unready", "old", "old", "old"], "wait vlot-0, vlot-1 to be ready"],
  [["old stopping", "old", "old"], "wait vlot-0 to be ready"],
  [["missing", "old", "old"], "wait vlot-0 to be created"],
])("with the pods %j: %s", async (pods, expected) => {
  expect(await stepFor(pods)).toStartWith(expected);
});

test.each([
  ["a failed machine whose pod still counts as ready", ["old: down", "old", "old"], /^wait .* in vlot-0/],
  ["a second shard that lacks a node", ["old: up up", "old: up down", "old: up up"], /^wait .* in vlot-1/],
  [
    "a shard that needs the pod's unready node",
    ["old: up down", "old: up up", "old: up down"],
    /^wait .* in vlot-0/,
  ],
  [
    "a shard that lacks only the pod's own node",
    ["old: up up", "old: up up", "old: up down"],
    /^replace vlot-2/,
  ],
  ["a shard that is being added", ["old", "new: up down", "new: up down"], /^replace vlot-0/],
  ["a shard that was removed", ["old: up down", "old: up down", "new"], /^replace vlot-1/],
])("the nodes are asked, with %s", async (_, pods, expected) => {
  expect(await stepFor(pods)).toMatch(expected);
});

test.each([
  [{ status: { observedGeneration: 1 } }],
  [{ status: { replicas: 4 } }],
  [{ spec: { updateStrategy: { type: "RollingUpdate" } } }],
])("no pod is replaced while the StatefulSet has %j", async (changes) => {
  expect(await stepFor(["old", "old", "old"], changes)).toStartWith("wait ");
});

test("the chart's script for images before 0.18 is the updater of the executable", () => {
  const build = [process.execPath, "build", "--target=bun", "src/cli/pod-updater/update-pods.ts"];
  const script = [
    "// Generated from src/cli/pod-updater by UPDATE_DOCS=1 npx bun test test/docs. Only images before 0.18 run it.",
    Bun.spawnSync(build, { cwd: root }).stdout.toString().replace("// @bun\n", ""),
    "process.exit(await updatePods(process.argv[2], { wallMs: Date.now, pause: Bun.sleep }));\n",
  ].join("\n");
  const path = join(chartPath, "updater", "update-pods.js");
  if (process.env["UPDATE_DOCS"] === "1") writeFileSync(path, script);
  expect(readFileSync(path, "utf8")).toBe(script);
});
