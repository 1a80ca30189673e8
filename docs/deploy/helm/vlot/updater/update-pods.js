// Generated from src/cli/pod-updater by UPDATE_DOCS=1 npx bun test test/docs. Only images before 0.18 run it.
// src/cli/pod-updater/update-pods.ts
import { writeFileSync } from "fs";

// src/cli/pod-updater/api.ts
import { readFileSync } from "fs";

// src/cli/pod-updater/address.ts
function hostAndPort(host, port) {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

// src/cli/pod-updater/api.ts
var requestTimeoutMs = 1e4;
function statefulSetPath() {
  return `/apis/apps/v1/namespaces/${setting("NAMESPACE")}/statefulsets/${setting("STATEFUL_SET")}`;
}
function podPath(name) {
  return `/api/v1/namespaces/${setting("NAMESPACE")}/pods/${name}`;
}
function setting(name) {
  const value = process.env[name];
  if (value === undefined)
    throw new Error(`The environment variable ${name} is not set`);
  return value;
}
async function request(method, path, body) {
  const credential = (name) => readFileSync(`${setting("CREDENTIALS")}/${name}`, "utf8");
  const server = hostAndPort(setting("KUBERNETES_SERVICE_HOST"), setting("KUBERNETES_SERVICE_PORT"));
  const response = await fetch(`https://${server}${path}`, {
    method,
    headers: {
      authorization: `Bearer ${credential("token")}`,
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json"
    },
    body: body === undefined ? null : JSON.stringify(body),
    tls: { ca: credential("ca.crt") },
    signal: AbortSignal.timeout(requestTimeoutMs)
  });
  const text = await response.text();
  if (response.status === 404)
    return null;
  if (!response.ok)
    throw new Error(`${method} ${path} failed with status ${response.status}: ${text.trim()}`);
  return JSON.parse(text);
}

// src/cli/restart/turns.ts
function nextTurn(pending, unready) {
  const group = pending.find((members) => unready.every((member) => members.includes(member)));
  if (group !== undefined)
    return { kind: "restart", group };
  return unready.length === 0 ? { kind: "done" } : { kind: "wait", unready };
}

// src/cli/pod-updater/next-step.ts
var probeTimeoutMs = 2000;
async function nextStep(set, pods, nowMs) {
  const { metadata, spec, status } = set;
  if (spec.updateStrategy.type !== "OnDelete")
    return wait("the StatefulSet to have the strategy OnDelete");
  if (status.observedGeneration !== metadata.generation)
    return wait("Kubernetes to process the StatefulSet");
  if (status.replicas > spec.replicas)
    return wait("the pods that were scaled away to stop");
  if (!pods.every((pod) => pod !== null))
    return wait(`${metadata.name}-${pods.indexOf(null)} to be created`);
  const readyBeforeMs = nowMs - (spec.minReadySeconds ?? 0) * 1000;
  const unavailable = pods.filter((pod) => !isAvailable(pod, readyBeforeMs));
  const outdated = pods.filter(({ metadata: { labels, deletionTimestamp } }) => labels?.["controller-revision-hash"] !== status.updateRevision && deletionTimestamp === undefined);
  const lastFirst = outdated.toReversed().map((pod) => [pod]);
  const turn = nextTurn(lastFirst, unavailable);
  if (turn.kind === "done")
    return turn;
  if (turn.kind === "wait")
    return wait(`${turn.unready.map((pod) => pod.metadata.name).join(", ")} to be ready for minReadySeconds`);
  const target = turn.group[0];
  const node = await unreadyNodeBeside(target, pods);
  return node === null ? { kind: "replace", pod: target } : wait(`${node} to be ready`);
}
function wait(reason) {
  return { kind: "wait", reason };
}
function isAvailable({ metadata, status }, readyBeforeMs) {
  const ready = status.conditions?.find(({ type }) => type === "Ready");
  if (metadata.deletionTimestamp !== undefined || ready?.status !== "True")
    return false;
  return Date.parse(ready.lastTransitionTime) <= readyBeforeMs;
}
async function unreadyNodeBeside(target, pods) {
  const shards = [...readinessUrlsOf(target).keys()].map(async (portName) => {
    const members = pods.filter((pod) => readinessUrlsOf(pod).has(portName));
    const ready = await Promise.all(members.map((pod) => isReady(readinessUrlsOf(pod).get(portName))));
    const unready = members.find((pod, at) => pod !== target && !ready[at]);
    if (unready === undefined || !ready.includes(true))
      return null;
    return `the node at ${readinessUrlsOf(unready).get(portName)} in ${unready.metadata.name}`;
  });
  return (await Promise.all(shards)).find((node) => node !== null) ?? null;
}
function readinessUrlsOf({ spec, status: { podIP } }) {
  const { ports = [], readinessProbe } = spec.containers.find(({ name }) => name === "vlot") ?? {};
  const scheme = readinessProbe?.httpGet?.scheme.toLowerCase() ?? "http";
  const urls = new Map;
  for (const { name = "", containerPort } of ports) {
    if (podIP !== undefined && name.startsWith("operators"))
      urls.set(name, `${scheme}://${hostAndPort(podIP, containerPort)}/readyz`);
  }
  return urls;
}
async function isReady(url) {
  const options = { signal: AbortSignal.timeout(probeTimeoutMs), tls: { rejectUnauthorized: false } };
  return fetch(url, { ...options, keepalive: false }).then((response) => response.ok, () => false);
}

// src/cli/pod-updater/update-pods.ts
var busyPauseMs = 1000;
var idlePauseMs = 5000;
var updatePodsCommand = "update-pods";
async function updatePods(task, time) {
  if (task === "run")
    return run(time);
  if (task === "prepare")
    return prepare();
  console.error(`vlot: vlot ${updatePodsCommand} is only for the Helm chart`);
  return 2;
}
async function prepare() {
  await request("PATCH", statefulSetPath(), { spec: { updateStrategy: { rollingUpdate: null } } });
  return 0;
}
async function run(time) {
  process.on("SIGTERM", () => process.exit(0));
  for (let lastMessage = "";; ) {
    const step = await takeStep(time).catch((error) => ({
      kind: "wait",
      reason: `the Kubernetes API: ${error instanceof Error ? error.message : String(error)}`
    }));
    const message = messageOf(step);
    if (message !== lastMessage)
      console.log(`${new Date().toISOString()} ${message}`);
    lastMessage = message;
    await time.pause(step.kind === "done" ? idlePauseMs : busyPauseMs);
  }
}
async function takeStep(time) {
  const statefulSetName = setting("STATEFUL_SET");
  const set = await request("GET", statefulSetPath());
  if (set === null)
    return { kind: "wait", reason: `the StatefulSet ${statefulSetName} to be created` };
  const pods = await Promise.all(Array.from({ length: set.spec.replicas }, (_, ordinal) => request("GET", podPath(`${statefulSetName}-${ordinal}`))));
  const step = await nextStep(set, pods, time.wallMs());
  if (step.kind === "replace")
    await remove(step.pod);
  if (step.kind === "done" && set.metadata.annotations?.["checksum/values"] === setting("VALUES_CHECKSUM"))
    writeFileSync(setting("DONE_FILE"), "");
  return step;
}
async function remove({ metadata: { name, uid } }) {
  const deleteOptions = { preconditions: { uid } };
  if (setting("REMOVAL") === "delete")
    await request("DELETE", podPath(name), deleteOptions);
  else {
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name }, deleteOptions };
    await request("POST", `${podPath(name)}/eviction`, eviction);
  }
}
function messageOf(step) {
  if (step.kind === "wait")
    return `Waiting for ${step.reason}`;
  return step.kind === "done" ? "All pods are up to date and ready" : `Replacing ${step.pod.metadata.name}`;
}
export {
  updatePods,
  updatePodsCommand
};

process.exit(await updatePods(process.argv[2], { wallMs: Date.now, pause: Bun.sleep }));
