// Stands in for the machines of a Kubernetes cluster. The pods of the nodes only get a status, and are ready while a majority of them
// runs. The pods of the updater and its hook run as processes, with their rendered command, scripts and service account.

import { existsSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { executableOf, vlotExecutable } from "./executable.ts";
import { releasedCommits } from "./history.ts";
import { chartNamespace } from "./helm.ts";
import type { ApiServer } from "./kubernetes.ts";
import type { Place } from "./scenario.ts";

const namespacePath = `/api/v1/namespaces/${chartNamespace}`;
const credentialsPath = "/var/run/secrets/kubernetes.io/serviceaccount";
const pauseMs = 100;

export class Kubelet {
  /** The nodes' pods that do not run, even when they are replaced. */
  readonly broken = new Set<string>();
  /** The nodes' pods that were stopped, each with the others that were not ready then: `vlot-2`, or `vlot-2 without vlot-0`. */
  readonly stops: string[] = [];
  /** The names of the nodes' pods that are ready. */
  ready: string[] = [];
  readonly #place: Place;
  readonly #api: ApiServer;
  /** By the pod's uid. */
  readonly #processes = new Map<string, Bun.Subprocess>();

  constructor(place: Place, api: ApiServer) {
    this.#place = place;
    this.#api = api;
    const ending = new AbortController();
    const running = (async () => {
      for (; !ending.signal.aborted; await Bun.sleep(pauseMs)) await this.#sync();
    })();
    place.atEnd(() => {
      ending.abort();
      return running;
    });
  }

  /** What all updaters have printed. */
  get updaterLog(): string {
    return existsSync(this.#logPath) ? readFileSync(this.#logPath, "utf8") : "";
  }

  get #logPath(): string {
    return join(this.#place.folder, "updater.log");
  }

  async #sync(): Promise<void> {
    const { items } = JSON.parse(await this.#api.request(`${namespacePath}/pods`));
    const nodes = items.filter(({ metadata }) => metadata.labels.app === "vlot");
    const running = nodes
      .filter(({ metadata }) => !metadata.deletionTimestamp && !this.broken.has(metadata.name))
      .map(({ metadata }) => metadata.name);
    this.ready = nodes.filter(isReady).map(({ metadata }) => metadata.name);
    for (const pod of items) {
      const { name, uid, deletionTimestamp } = pod.metadata;
      if (deletionTimestamp) {
        if (nodes.includes(pod)) this.#recordStop(name);
        this.#processes.get(uid)?.kill();
        await this.#processes.get(uid)?.exited;
        await this.#change(name, { gracePeriodSeconds: 0, preconditions: { uid } }, "DELETE");
      } else if (!pod.spec.nodeName)
        await this.#change(`${name}/binding`, { metadata: { name }, target: { name: "machine" } }, "POST");
      else if (nodes.includes(pod))
        await this.#report(pod, "Running", running.length >= 2 && running.includes(name));
      else await this.#run(pod);
    }
  }

  #recordStop(name: string): void {
    const down = ["vlot-0", "vlot-1", "vlot-2"].filter(
      (other) => other !== name && !this.ready.includes(other),
    );
    this.stops.push(down.length === 0 ? name : `${name} without ${down.join(", ")}`);
  }

  async #run(pod): Promise<void> {
    const { uid } = pod.metadata;
    const root = join(this.#place.folder, uid);
    const inRoot = (word) => (word.startsWith("/") ? root + word : word);
    const [{ command, env, image, startupProbe }] = pod.spec.containers;
    if (!this.#processes.has(uid)) {
      await this.#mount(pod, root);
      const isReleased = image.endsWith(":0.17.0");
      symlinkSync(isReleased ? executableOf(releasedCommits.level17) : vlotExecutable(), join(root, "vlot"));
      const variables = Object.fromEntries(env.map(({ name, value }) => [name, inRoot(value)]));
      const log = openSync(this.#logPath, "a");
      const child = Bun.spawn(command.map(inRoot), {
        env: {
          ...variables,
          PATH: `${root}:${process.env["PATH"]}`,
          KUBERNETES_SERVICE_HOST: "127.0.0.1",
          KUBERNETES_SERVICE_PORT: String(this.#api.port),
        },
        cwd: root,
        stdout: log,
        stderr: log,
      });
      this.#processes.set(uid, this.#place.adopt(child));
    }
    const { exitCode } = this.#processes.get(uid)!;
    if (exitCode !== null) return this.#report(pod, exitCode === 0 ? "Succeeded" : "Failed", false);
    await this.#report(
      pod,
      "Running",
      !startupProbe || Bun.spawnSync(startupProbe.exec.command.map(inRoot)).success,
    );
  }

  async #mount({ spec }, root: string): Promise<void> {
    const { request, ca } = this.#api;
    const { status } = JSON.parse(
      await request(`${namespacePath}/serviceaccounts/${spec.serviceAccountName}/token`, { spec: {} }),
    );
    const folders = { [credentialsPath]: { token: status.token, "ca.crt": ca } };
    for (const { name, mountPath } of spec.containers[0].volumeMounts) {
      const { configMap } = spec.volumes.find((volume) => volume.name === name);
      folders[mountPath] = configMap
        ? JSON.parse(await request(`${namespacePath}/configmaps/${configMap.name}`)).data
        : {};
    }
    for (const [folder, files] of Object.entries(folders)) {
      mkdirSync(root + folder, { recursive: true });
      for (const [name, text] of Object.entries(files)) writeFileSync(join(root, folder, name), text);
    }
  }

  async #report(pod, phase: string, ready: boolean): Promise<void> {
    if (pod.status.phase === phase && isReady(pod) === ready) return;
    const conditions = [
      { type: "Ready", status: ready ? "True" : "False", lastTransitionTime: new Date().toISOString() },
    ];
    await this.#change(`${pod.metadata.name}/status`, { status: { phase, conditions } }, "PATCH");
  }

  /** A controller may have deleted or changed the pod since it was listed. The next round sees that. */
  async #change(path: string, body: object, method: string): Promise<void> {
    await this.#api.request(`${namespacePath}/pods/${path}`, body, method).catch((error) => {
      if (!/"code": ?40[49]/.test(error.message)) throw error;
    });
  }
}

function isReady({ metadata, status }): boolean {
  return (
    !metadata.deletionTimestamp && status.conditions?.find(({ type }) => type === "Ready")?.status === "True"
  );
}
