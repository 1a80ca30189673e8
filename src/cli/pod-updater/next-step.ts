// Decides which pod an update may replace now: one with an old revision, and only while all other pods serve.

import { nextTurn } from "../restart/turns.ts";
import { hostAndPort } from "./address.ts";
import type { Pod, StatefulSet } from "./objects.ts";

export type Step =
  | { readonly kind: "done" }
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "replace"; readonly pod: Pod };

const probeTimeoutMs = 2000;

/** `pods` has the pod of each ordinal, or null for one that does not exist. */
export async function nextStep(
  set: StatefulSet,
  pods: readonly (Pod | null)[],
  nowMs: number,
): Promise<Step> {
  const { metadata, spec, status } = set;
  if (spec.updateStrategy.type !== "OnDelete") return wait("the StatefulSet to have the strategy OnDelete");
  if (status.observedGeneration !== metadata.generation) return wait("Kubernetes to process the StatefulSet");
  if (status.replicas > spec.replicas) return wait("the pods that were scaled away to stop");
  if (!pods.every((pod) => pod !== null)) return wait(`${metadata.name}-${pods.indexOf(null)} to be created`);

  const readyBeforeMs = nowMs - (spec.minReadySeconds ?? 0) * 1000;
  const unavailable = pods.filter((pod) => !isAvailable(pod, readyBeforeMs));
  const outdated = pods.filter(
    ({ metadata: { labels, deletionTimestamp } }) =>
      labels?.["controller-revision-hash"] !== status.updateRevision && deletionTimestamp === undefined,
  );
  const lastFirst = outdated.toReversed().map((pod) => [pod]);
  const turn = nextTurn(lastFirst, unavailable);
  if (turn.kind === "done") return turn;
  if (turn.kind === "wait")
    return wait(`${turn.unready.map((pod) => pod.metadata.name).join(", ")} to be ready for minReadySeconds`);
  const target = turn.group[0]!;
  const node = await unreadyNodeBeside(target, pods);
  return node === null ? { kind: "replace", pod: target } : wait(`${node} to be ready`);
}

function wait(reason: string): Step {
  return { kind: "wait", reason };
}

function isAvailable({ metadata, status }: Pod, readyBeforeMs: number): boolean {
  const ready = status.conditions?.find(({ type }) => type === "Ready");
  if (metadata.deletionTimestamp !== undefined || ready?.status !== "True") return false;
  return Date.parse(ready.lastTransitionTime) <= readyBeforeMs;
}

/**
 * Names a node in another pod that is not ready and shares a shard with `target`. A pod's status covers only its first shard, and stays
 * ready for most of a minute after its machine has failed, so the nodes are asked. A shard without any ready node is skipped: it is being
 * added or removed, or has no majority to lose.
 */
async function unreadyNodeBeside(target: Pod, pods: readonly Pod[]): Promise<string | null> {
  const shards = [...readinessUrlsOf(target).keys()].map(async (portName) => {
    const members = pods.filter((pod) => readinessUrlsOf(pod).has(portName));
    const ready = await Promise.all(members.map((pod) => isReady(readinessUrlsOf(pod).get(portName)!)));
    const unready = members.find((pod, at) => pod !== target && !ready[at]);
    if (unready === undefined || !ready.includes(true)) return null;
    return `the node at ${readinessUrlsOf(unready).get(portName)} in ${unready.metadata.name}`;
  });
  return (await Promise.all(shards)).find((node) => node !== null) ?? null;
}

/** Of each shard's node, by the name of its port. */
function readinessUrlsOf({ spec, status: { podIP } }: Pod): Map<string, string> {
  const { ports = [], readinessProbe } = spec.containers.find(({ name }) => name === "vlot") ?? {};
  const scheme = readinessProbe?.httpGet?.scheme.toLowerCase() ?? "http";
  const urls = new Map<string, string>();
  for (const { name = "", containerPort } of ports) {
    if (podIP !== undefined && name.startsWith("operators"))
      urls.set(name, `${scheme}://${hostAndPort(podIP, containerPort)}/readyz`);
  }
  return urls;
}

/** Like the kubelet's probes, this sends no secret and does not verify the certificate, which does not name the pod's IP address. */
async function isReady(url: string): Promise<boolean> {
  const options = { signal: AbortSignal.timeout(probeTimeoutMs), tls: { rejectUnauthorized: false } };
  return fetch(url, { ...options, keepalive: false }).then(
    (response) => response.ok,
    () => false,
  );
}
