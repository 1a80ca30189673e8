// Nodes with an `http-port`.

import { freePorts } from "./free-ports.ts";

export interface HttpAnswer {
  readonly status: number;
  readonly body: unknown;
}

/** Gives each node of a cluster its own port: pass `envOf` among the cluster's options. */
export class HttpPorts {
  readonly #ports = new Map<string, number>();

  readonly envOf = (name: string): Record<string, string> => {
    const [port = 0] = freePorts(1);
    this.#ports.set(name, port);
    return { VLOT_HTTP_PORT: String(port) };
  };

  portOf({ name }: { readonly name: string }): number {
    return this.#ports.get(name) ?? 0;
  }

  urlOf(node: { readonly name: string }): string {
    return `http://127.0.0.1:${this.portOf(node)}`;
  }
}

/** Sends `body` as JSON by POST, unless it is a string or bytes already; without one it is a GET. */
export async function askByHttp(
  url: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<HttpAnswer> {
  const isEncoded = typeof body === "string" || body instanceof Uint8Array;
  const response = await fetch(url, {
    headers: { authorization: "Bearer any", ...headers },
    ...(body === undefined ? {} : { method: "POST", body: isEncoded ? body : JSON.stringify(body) }),
  });
  return { status: response.status, body: await response.json() };
}
