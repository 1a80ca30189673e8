// The Kubernetes API, as the pod's service account.

import { readFileSync } from "node:fs";
import { hostAndPort } from "./address.ts";

const requestTimeoutMs = 10_000;

/** The path of the release's StatefulSet in the API. */
export function statefulSetPath(): string {
  return `/apis/apps/v1/namespaces/${setting("NAMESPACE")}/statefulsets/${setting("STATEFUL_SET")}`;
}

/** The path of a pod in the release's namespace. */
export function podPath(name: string): string {
  return `/api/v1/namespaces/${setting("NAMESPACE")}/pods/${name}`;
}

/** An environment variable that the chart or Kubernetes sets. */
export function setting(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`The environment variable ${name} is not set`);
  return value;
}

/** Null if the object does not exist. Throws on any other failure. */
export async function request<Reply>(method: string, path: string, body?: object): Promise<Reply | null> {
  // Kubernetes renews these files while the pod runs.
  const credential = (name: string): string => readFileSync(`${setting("CREDENTIALS")}/${name}`, "utf8");
  const server = hostAndPort(setting("KUBERNETES_SERVICE_HOST"), setting("KUBERNETES_SERVICE_PORT"));
  const response = await fetch(`https://${server}${path}`, {
    method,
    headers: {
      authorization: `Bearer ${credential("token")}`,
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
    },
    body: body === undefined ? null : JSON.stringify(body),
    tls: { ca: credential("ca.crt") },
    signal: AbortSignal.timeout(requestTimeoutMs),
  });
  const text = await response.text();
  if (response.status === 404) return null;
  if (!response.ok)
    throw new Error(`${method} ${path} failed with status ${response.status}: ${text.trim()}`);
  return JSON.parse(text) as Reply;
}
