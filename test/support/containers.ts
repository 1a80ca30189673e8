// Runs the containers of the chart or the compose file as processes. Host names, ports and mount points are replaced by loopback ports
// and folders; commands and variables are otherwise as the files give them.

import { closeSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { vlotExecutable } from "./executable.ts";
import { freePortRow } from "./free-ports.ts";
import { chartNamespace, environmentOf, expand, type StatefulSet } from "./helm.ts";
import type { Place } from "./scenario.ts";

export interface Container {
  /** By which the others reach it. */
  readonly host: string;
  readonly command: readonly string[];
  /** A command that checks the container; empty for none. */
  readonly probe: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The folder for each mount point. */
  readonly mounts: Readonly<Record<string, string>>;
}

/** The entries of each Secret. */
export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** For clients, metrics and the HTTP API; each further shard has the next. */
const firstPorts = [6379, 9121, 8080];
const shardsMax = 2;

export class Containers {
  readonly #place: Place;
  readonly #containers: readonly Container[];
  /** The first of each container's ports on this machine. */
  readonly #rows: readonly number[];
  readonly #bin: string;

  constructor(place: Place, containers: readonly Container[], earlier?: Containers) {
    this.#place = place;
    this.#containers = containers;
    this.#bin = join(place.folder, "bin");
    const rows = earlier === undefined ? [] : earlier.#rows;
    this.#rows = containers.map((_, at) => rows[at] ?? freePortRow(firstPorts.length * shardsMax));
    if (earlier !== undefined) return;
    mkdirSync(this.#bin);
    symlinkSync(vlotExecutable(), join(this.#bin, "vlot"));
  }

  /** The port on this machine for `port` of container `at`. */
  port(at: number, port = 6379): number {
    const first = firstPorts.find((one) => port >= one && port < one + shardsMax);
    if (first === undefined) return port;
    return this.#rows[at]! + firstPorts.indexOf(first) * shardsMax + port - first;
  }

  start(at: number): Bun.Subprocess {
    return this.exec(at, this.#containers[at]!.command);
  }

  /** The exit status of the container's probe. */
  probe(at: number): Promise<number> {
    return this.exec(at, this.#containers[at]!.probe).exited;
  }

  /** Runs a command in the container. Its output goes to the container's log. */
  exec(at: number, command: readonly string[]): Bun.Subprocess {
    const given = Object.entries({ VLOT_PORT: "6379", ...this.#containers[at]!.env });
    const env = {
      // The gate's settings for the runtime.
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => /^(BUN|MIMALLOC)_/.test(name))),
      ...Object.fromEntries(given.map(([name, value]) => [name, this.#translate(at, value)])),
      PATH: `${this.#bin}:${process.env["PATH"]}`,
      VLOT_BIND: "127.0.0.1",
      VLOT_LOG_SEGMENT_SIZE: "1mb",
    };
    const log = openSync(join(this.#place.folder, `container-${at}.log`), "a");
    const words = command.map((word) => this.#translate(at, word));
    const child = this.#place.adopt(Bun.spawn(words, { env, stdout: log, stderr: log }));
    closeSync(log);
    return child;
  }

  #translate(at: number, text: string): string {
    if (/^\d+$/.test(text)) return String(this.port(at, Number(text)));
    for (const [path, folder] of Object.entries(this.#containers[at]!.mounts)) {
      const [, scheme = "", rest] = new RegExp(`^(file://)?${path}(/.*|)$`).exec(text) ?? [];
      if (rest !== undefined) return `${scheme}${folder}${rest}`;
    }
    return text.replaceAll(/([\w.-]+):(\d+)/g, (all, host: string, port: string) => {
      const owner = host === "127.0.0.1" ? at : this.#containers.findIndex((one) => one.host === host);
      return owner < 0 ? all : `127.0.0.1:${this.port(owner, Number(port))}`;
    });
  }
}

/** The pods that Kubernetes would make of `set`. A pod of the same name has the same volumes. */
export function podsOf(place: Place, set: StatefulSet, secrets: Secrets): Container[] {
  const { containers, volumes } = set.spec.template.spec;
  const [container] = containers;
  return Array.from({ length: set.spec.replicas }, (_, at) => {
    const pod = `${set.metadata.name}-${at}`;
    const env = environmentOf(container, pod, (name, key) => secrets[name]![key]!);
    const mounts = container.volumeMounts.map(({ name, mountPath }) => {
      const { secret, persistentVolumeClaim } = volumes.find((volume) => volume.name === name) ?? {};
      const files = secret === undefined ? {} : secrets[secret.secretName]!;
      return [mountPath, folderWith(place, persistentVolumeClaim?.claimName ?? `${name}-${pod}`, files)];
    });
    return {
      host: `${pod}.${set.spec.serviceName}.${chartNamespace}`,
      command: [...container.command, ...(container.args ?? [])].map((word) => expand(word, env)),
      probe: container.startupProbe?.exec.command ?? [],
      env,
      mounts: Object.fromEntries(mounts),
    };
  });
}

interface ComposeService {
  readonly entrypoint: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly healthcheck: { readonly test: readonly string[] };
  readonly volumes: readonly string[];
}

/** The services of compose.yml, in the image of the Containerfile. `variables` are interpolated, and added to each environment. */
export function composeServices(place: Place, variables: Readonly<Record<string, string>>): Container[] {
  const text = read("compose.yml").replaceAll(
    /\$\{(\w+):[?-][^}]*\}/g,
    (_, name: string) => variables[name] ?? '""',
  );
  const { services } = Bun.YAML.parse(text) as { services: Record<string, ComposeService> };
  const image = [...read("Containerfile").matchAll(/ ([A-Z_]+)=(\S+)/g)].map(([, ...variable]) => variable);
  return Object.entries(services).map(([host, { entrypoint, environment, healthcheck, volumes }]) => {
    const mounts = volumes.map((volume) => volume.split(":"));
    return {
      host,
      command: entrypoint.map((word) => word.replaceAll("$$", "$")),
      probe: healthcheck.test.slice(1),
      env: { ...Object.fromEntries(image), ...environment, ...variables },
      mounts: Object.fromEntries(mounts.map(([name = "", path]) => [path, folderWith(place, name, {})])),
    };
  });
}

function read(name: string): string {
  return readFileSync(join(import.meta.dir, "../../docs/deploy", name), "utf8");
}

function folderWith(place: Place, name: string, files: Readonly<Record<string, string>>): string {
  const folder = join(place.folder, name);
  mkdirSync(folder, { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return folder;
}
