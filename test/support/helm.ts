// The chart in docs/deploy, rendered by Helm, which is found through the variable HELM.

import { devNull, tmpdir } from "node:os";
import { join } from "node:path";

/** Null where it is missing. */
export const helmPath: string | null = Bun.which(process.env["HELM"] ?? "helm");
const server = Bun.which(process.env["KUBE_APISERVER"] ?? "kube-apiserver");
const etcd = Bun.which(process.env["ETCD"] ?? "etcd");
/** Of Kubernetes' API server and its store; null where one is missing. */
export const apiServerPaths: { readonly server: string; readonly etcd: string } | null =
  server === null || etcd === null ? null : { server, etcd };

export const chartPath: string = join(import.meta.dir, "../../docs/deploy/helm/vlot");
export const chartNamespace = "shop";

export type ChartValues = Readonly<Record<string, unknown>>;

export interface EnvVariable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly secretKeyRef?: { readonly name: string; readonly key: string; readonly optional?: true };
  };
}

export interface PodContainer {
  readonly command: readonly string[];
  readonly args?: readonly string[];
  readonly env: readonly EnvVariable[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly startupProbe?: { readonly exec: { readonly command: readonly string[] } };
  readonly readinessProbe: HttpProbe;
  readonly livenessProbe: HttpProbe;
}

export interface HttpProbe {
  readonly httpGet: { readonly path: string; readonly port: string; readonly scheme: string };
}

export interface PodSpec {
  readonly containers: readonly [PodContainer];
  readonly volumes: readonly {
    readonly name: string;
    readonly secret?: { readonly secretName: string };
    readonly persistentVolumeClaim?: { readonly claimName: string };
  }[];
}

export interface ChartObject {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: Readonly<Record<string, unknown>>;
}

export interface StatefulSet extends ChartObject {
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: { readonly spec: PodSpec };
  };
}

/** The output of Helm for these values and an image; throws its error message. Helm knows no cluster but that of `kubeconfig`. */
export function runHelm(args: readonly string[], values: ChartValues = {}, kubeconfig = devNull): string {
  const run = Bun.spawnSync(helmCall(args, values, kubeconfig));
  if (!run.success) throw new Error(`${run.stdout.toString()}${run.stderr.toString()}`);
  return run.stdout.toString();
}

/** As `runHelm`, for a command that waits for something which this process must do meanwhile. */
export async function awaitHelm(
  args: readonly string[],
  values: ChartValues | null,
  kubeconfig: string,
): Promise<void> {
  const run = Bun.spawn({ ...helmCall(args, values, kubeconfig), stdout: "ignore", stderr: "pipe" });
  const errors = await run.stderr.text();
  if ((await run.exited) !== 0) throw new Error(errors);
}

/** `values` is null for a command that takes none. */
function helmCall(args: readonly string[], values: ChartValues | null, kubeconfig: string) {
  if (helmPath === null) throw new Error("there is no Helm: set HELM");
  return {
    cmd: [helmPath, ...args, "--namespace", chartNamespace, ...(values === null ? [] : ["--values", "-"])],
    env: { KUBECONFIG: kubeconfig, HOME: join(tmpdir(), "vlot-test-helm") },
    stdin: Buffer.from(JSON.stringify({ image: { repository: "registry.example/vlot" }, ...values })),
  };
}

export function renderChart(values: ChartValues = {}, release = "vlot"): readonly ChartObject[] {
  return Bun.YAML.parse(runHelm(["template", release, chartPath], values)) as readonly ChartObject[];
}

export function statefulSetIn(objects: readonly ChartObject[]): StatefulSet {
  return objects.find(({ kind }) => kind === "StatefulSet") as StatefulSet;
}

/** As Kubernetes expands commands and variables: `$(NAME)` is an earlier variable, and `$$` is `$`. */
export function expand(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replaceAll(/\$\$|\$\((\w+)\)/g, (all, name?: string) =>
    name === undefined ? "$" : (variables[name] ?? all),
  );
}

/** The variables that Kubernetes gives to a pod's container. */
export function environmentOf(
  container: PodContainer,
  pod: string,
  secretOf: (name: string, key: string) => string | undefined,
): Record<string, string> {
  const fields: Record<string, string> = { "metadata.name": pod, "metadata.namespace": chartNamespace };
  const env: Record<string, string> = {};
  for (const { name, value = "", valueFrom: { fieldRef, secretKeyRef } = {} } of container.env) {
    const plain = fieldRef === undefined ? expand(value, env) : (fields[fieldRef.fieldPath] ?? "");
    const text = secretKeyRef === undefined ? plain : secretOf(secretKeyRef.name, secretKeyRef.key);
    if (text !== undefined) env[name] = text;
    else if (secretKeyRef?.optional !== true) throw new Error(`the Secret has no entry for ${name}`);
  }
  return env;
}
