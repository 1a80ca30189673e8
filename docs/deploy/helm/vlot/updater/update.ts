// Replaces the outdated pods of the StatefulSet one at a time. Kubernetes' own rolling update is not safe for a majority: with the policy
// Parallel, it deletes a pod while one with a lower ordinal is down. OrderedReady is no alternative: it does not create the second pod
// before the first is ready, which needs the second.
//
// The updater keeps no state, so it can be restarted at any time.

import { writeFileSync } from "node:fs";
import { podsPath, request, setting, statefulSetName, statefulSetPath } from "./api.ts";
import { nextStep, type Step } from "./next-step.ts";
import type { Pod, StatefulSet } from "./objects.ts";

const busyPauseMs = 1000;
const idlePauseMs = 5000;

// The first process of a container has no default action for this signal.
process.on("SIGTERM", () => process.exit(0));

for (let lastMessage = ""; ;) {
  const step = await takeStep().catch((error: unknown): Step => ({
    kind: "wait",
    reason: `the Kubernetes API: ${error instanceof Error ? error.message : String(error)}`,
  }));
  const message = messageOf(step);
  if (message !== lastMessage) console.log(`${new Date().toISOString()} ${message}`);
  lastMessage = message;
  await Bun.sleep(step.kind === "done" ? idlePauseMs : busyPauseMs);
}

async function takeStep(): Promise<Step> {
  const set = await request<StatefulSet>("GET", statefulSetPath);
  if (set === null) return { kind: "wait", reason: `the StatefulSet ${statefulSetName} to be created` };
  const pods = await Promise.all(
    Array.from({ length: set.spec.replicas }, (_, ordinal) =>
      request<Pod>("GET", `${podsPath}/${statefulSetName}-${ordinal}`),
    ),
  );
  const step = await nextStep(set, pods, Date.now());
  if (step.kind === "replace") await remove(step.pod);
  // The startup probe looks for this file. Helm may have started this updater before it has changed the StatefulSet.
  if (step.kind === "done" && set.metadata.annotations?.["checksum/values"] === setting("VALUES_CHECKSUM"))
    writeFileSync(setting("DONE_FILE"), "");
  return step;
}

/** An eviction is checked against the disruption budget, so it cannot coincide with one that drains a machine. */
async function remove({ metadata: { name, uid } }: Pod): Promise<void> {
  const deleteOptions = { preconditions: { uid } };
  if (setting("REMOVAL") === "delete") await request("DELETE", `${podsPath}/${name}`, deleteOptions);
  else {
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name }, deleteOptions };
    await request("POST", `${podsPath}/${name}/eviction`, eviction);
  }
}

function messageOf(step: Step): string {
  if (step.kind === "wait") return `Waiting for ${step.reason}`;
  return step.kind === "done" ? "All pods are up to date and ready" : `Replacing ${step.pod.metadata.name}`;
}
