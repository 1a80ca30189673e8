// Replaces the outdated pods of the StatefulSet one at a time. Kubernetes' own rolling update is not safe for a majority: with the policy
// Parallel, it deletes a pod while one with a lower ordinal is down. OrderedReady is no alternative: it does not create the second pod
// before the first is ready, which needs the second.
//
// The updater keeps no state, so it can be restarted at any time.
//
// Images before 0.18 lack this command, so the chart has a bundle of this folder for them: test/docs/chart-updater.test.ts writes it.

import { writeFileSync } from "node:fs";
import { podPath, request, setting, statefulSetPath } from "./api.ts";
import { nextStep, type Step } from "./next-step.ts";
import type { Pod, StatefulSet } from "./objects.ts";

const busyPauseMs = 1000;
const idlePauseMs = 5000;

/** The chart runs `vlot update-pods prepare` or `vlot update-pods run`. */
export const updatePodsCommand = "update-pods";

/** It is passed in, so that the bundle needs nothing of the platform module. */
export interface UpdaterTime {
  readonly wallMs: () => number;
  readonly pause: (ms: number) => Promise<void>;
}

/** Returns the exit status. */
export async function updatePods(task: string | undefined, time: UpdaterTime): Promise<number> {
  if (task === "run") return run(time);
  if (task === "prepare") return prepare();
  console.error(`vlot: vlot ${updatePodsCommand} is only for the Helm chart`);
  return 2;
}

/**
 * Removes the settings of a rolling update from the StatefulSet, which restarts no pod. Kubernetes adds them by default and refuses the
 * strategy OnDelete while they exist, and the server-side apply of Helm 4 cannot remove a field that Helm has not set.
 */
async function prepare(): Promise<number> {
  await request("PATCH", statefulSetPath(), { spec: { updateStrategy: { rollingUpdate: null } } });
  return 0;
}

async function run(time: UpdaterTime): Promise<never> {
  // The first process of a container has no default action for this signal.
  process.on("SIGTERM", () => process.exit(0));

  for (let lastMessage = ""; ;) {
    const step = await takeStep(time).catch((error: unknown): Step => ({
      kind: "wait",
      reason: `the Kubernetes API: ${error instanceof Error ? error.message : String(error)}`,
    }));
    const message = messageOf(step);
    if (message !== lastMessage) console.log(`${new Date().toISOString()} ${message}`);
    lastMessage = message;
    await time.pause(step.kind === "done" ? idlePauseMs : busyPauseMs);
  }
}

async function takeStep(time: UpdaterTime): Promise<Step> {
  const statefulSetName = setting("STATEFUL_SET");
  const set = await request<StatefulSet>("GET", statefulSetPath());
  if (set === null) return { kind: "wait", reason: `the StatefulSet ${statefulSetName} to be created` };
  const pods = await Promise.all(
    Array.from({ length: set.spec.replicas }, (_, ordinal) =>
      request<Pod>("GET", podPath(`${statefulSetName}-${ordinal}`)),
    ),
  );
  const step = await nextStep(set, pods, time.wallMs());
  if (step.kind === "replace") await remove(step.pod);
  // The startup probe looks for this file. Helm may have started this updater before it has changed the StatefulSet.
  if (step.kind === "done" && set.metadata.annotations?.["checksum/values"] === setting("VALUES_CHECKSUM"))
    writeFileSync(setting("DONE_FILE"), "");
  return step;
}

/** An eviction is checked against the disruption budget, so it cannot coincide with one that drains a machine. */
async function remove({ metadata: { name, uid } }: Pod): Promise<void> {
  const deleteOptions = { preconditions: { uid } };
  if (setting("REMOVAL") === "delete") await request("DELETE", podPath(name), deleteOptions);
  else {
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name }, deleteOptions };
    await request("POST", `${podPath(name)}/eviction`, eviction);
  }
}

function messageOf(step: Step): string {
  if (step.kind === "wait") return `Waiting for ${step.reason}`;
  return step.kind === "done" ? "All pods are up to date and ready" : `Replacing ${step.pod.metadata.name}`;
}
