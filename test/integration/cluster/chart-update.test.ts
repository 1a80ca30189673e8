// Updates of the chart under Kubernetes' real controllers, with the real updater. No node runs: a stand-in for the kubelet sets the
// status of their pods.

import { describe, expect } from "bun:test";
import { join } from "node:path";
import { apiServerPaths, awaitHelm, chartNamespace, chartPath, helmPath } from "../../support/helm.ts";
import { hasCommit, releasedCommits } from "../../support/history.ts";
import { Kubelet } from "../../support/kubelet.ts";
import { startApiServer, startControllers } from "../../support/kubernetes.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const pods = `/api/v1/namespaces/${chartNamespace}/pods`;
const statefulSet = `/apis/apps/v1/namespaces/${chartNamespace}/statefulsets/vlot`;
const lastFirst = ["vlot-2", "vlot-1", "vlot-0"];
const quick = { minReadySeconds: 2 };
const round = (name) => ({ ...quick, podAnnotations: { round: name } });

async function startCluster(place) {
  const api = await startApiServer(place);
  const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
  await api.request("/api/v1/namespaces", { metadata: { name: chartNamespace, labels } });
  startControllers(place, api);
  const kubelet = new Kubelet(place, api);
  const helm = (args, values) => awaitHelm(args, values, api.kubeconfig);
  return {
    kubelet,
    helm,
    request: api.request,
    upgrade: (values, ...flags) => helm(["upgrade", "--install", "vlot", chartPath, ...flags], values),
    readyPods: (count) => until(`${count} ready pods`, () => kubelet.ready.length === count),
    /** Waits until the updater prints `text` from now on. */
    printed: (text, from = kubelet.updaterLog.length) =>
      until(text, () => kubelet.updaterLog.includes(text, from)),
    stopped: (count) => until(`${count} stopped pods`, () => kubelet.stops.length >= count),
  };
}

/** Returns the path of an archive with the chart of `commit`. */
function chartOf(place, commit) {
  const path = join(place.folder, "vlot.tgz");
  const archive = ["archive", "--prefix=vlot/", "-o", path, `${commit}:docs/deploy/helm/vlot`];
  expect(Bun.spawnSync(["git", ...archive], { cwd: join(import.meta.dir, "../../..") }).success).toBe(true);
  return path;
}

describe.skipIf(helmPath === null || apiServerPaths === null)("with Kubernetes' controllers", () => {
  long(scenario)("an update stops a pod only while all others are ready", async (place) => {
    const { kubelet, request, upgrade, readyPods, printed, stopped } = await startCluster(place);
    await upgrade(quick, "--wait");
    expect(kubelet.ready).toHaveLength(3);
    await upgrade(round("a"), "--wait");
    expect(kubelet.stops.splice(0)).toEqual(lastFirst);

    // A pod fails during an update that kubectl has started.
    await request(
      statefulSet,
      { spec: { template: { metadata: { annotations: { restart: "1" } } } } },
      "PATCH",
    );
    await stopped(1);
    kubelet.broken.add("vlot-0");
    await stopped(2);
    await printed("Waiting for vlot-0 to be ready");
    expect(kubelet.stops).toEqual(["vlot-2", "vlot-0"]);
    kubelet.broken.clear();
    await printed("All pods are up to date");
    expect(kubelet.stops.splice(0)).toEqual(["vlot-2", "vlot-0", "vlot-1"]);

    // New values keep the first pod from starting, and the next ones repair it. A budget of 0 forbids only evictions.
    kubelet.broken.add("vlot-2");
    await expect(upgrade(round("b"), "--wait", "--timeout=8s")).rejects.toThrow("UPGRADE FAILED");
    expect(kubelet.stops.splice(0)).toEqual(["vlot-2"]);
    const repair = upgrade({ ...round("c"), disruptionBudget: { maxUnavailable: 0 } }, "--wait");
    await stopped(1);
    kubelet.broken.clear();
    await repair;
    expect(kubelet.stops.splice(0)).toEqual(lastFirst);

    // All pods restart at once, and the first one does not come back.
    kubelet.broken.add("vlot-0");
    await Promise.all(lastFirst.map((name) => request(`${pods}/${name}`, {}, "DELETE")));
    await stopped(3);
    await readyPods(2);
    expect(kubelet.ready).toEqual(["vlot-1", "vlot-2"]);
  });

  describe.skipIf(!hasCommit(releasedCommits.level17))("a release of 0.17", () => {
    long(scenario)("gets the new chart, then the new image, and can be rolled back", async (place) => {
      const { kubelet, helm, upgrade } = await startCluster(place);
      await helm(["install", "vlot", chartOf(place, releasedCommits.level17), "--wait"], quick);
      await upgrade({ ...quick, image: { repository: "registry.example/vlot", tag: "0.17.0" } }, "--wait");
      expect(kubelet.stops.splice(0)).toEqual(lastFirst);
      await upgrade(quick, "--wait");
      expect(kubelet.stops.splice(0)).toEqual(lastFirst);
      await helm(["rollback", "vlot", "1", "--wait"], null);
      expect(kubelet.stops.splice(0)).toEqual(lastFirst);
    });
  });

  describe.skipIf(!hasCommit(releasedCommits.level15))("a release of 0.15", () => {
    long(scenario)("is upgraded safely while a pod is down, and can be rolled back", async (place) => {
      const { kubelet, helm, request, upgrade, readyPods, printed, stopped } = await startCluster(place);
      await helm(["install", "vlot", chartOf(place, releasedCommits.level15), "--wait"], quick);
      const { uid } = JSON.parse(await request(statefulSet)).metadata;
      kubelet.broken.add("vlot-0");
      await readyPods(2);

      // The values of 0.15 lack all newer ones.
      await upgrade({}, "--reuse-values");
      await stopped(1);
      expect(kubelet.stops).toEqual(["vlot-0"]);
      await printed("Waiting for vlot-0 to be ready", 0);
      kubelet.broken.clear();
      await printed("All pods are up to date");
      expect(kubelet.stops.splice(0)).toEqual(["vlot-0", "vlot-2", "vlot-1"]);
      expect(JSON.parse(await request(statefulSet)).metadata.uid).toBe(uid);

      await helm(["rollback", "vlot", "1", "--wait"], null);
      await stopped(3);
      await readyPods(3);
      expect(kubelet.stops.splice(0)).toEqual(lastFirst);
      await upgrade(quick, "--wait");
      expect(kubelet.stops.splice(0)).toEqual(lastFirst);
    });
  });
});
