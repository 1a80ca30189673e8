// An HTTP or HTTPS port on the addresses of `bind`. The runtime limits a request's headers to 16 kB.

import type { Server } from "bun";
import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import { listenOnAll } from "../server/bound-addresses.ts";
import type { HttpsOptions } from "../tls/secure-context.ts";

export type HttpServer = Server<undefined>;

export interface HttpListenerOptions {
  readonly bind: readonly string[];
  readonly port: number;
  readonly logger: Logger;
  /** Null for plain HTTP. */
  readonly https: () => HttpsOptions | null;
  /** Seconds without a byte after which a connection is closed; at most 255. */
  readonly idleSecondsMax: number;
  /** A longer body gets status 413 from the runtime. */
  readonly bodyBytesMax: number;
  /** Paths of up to so many segments are checked by `isPathAsSent`. */
  readonly segmentsMax?: number;
  readonly answer: (request: Request, server: HttpServer) => Response | Promise<Response>;
  /** The response if `answer` fails. */
  readonly failure: () => Response;
}

/** Listens from its construction until `stop`. */
export class HttpListener {
  /** The actual port, also if the system has chosen it. */
  readonly port: number;
  readonly #options: HttpListenerOptions;
  #servers: readonly HttpServer[];
  /** Servers that were replaced after a change of the TLS settings, and still have open requests. */
  readonly #replaced = new Set<HttpServer>();

  /** Throws ListenError. */
  constructor(options: HttpListenerOptions) {
    this.#options = options;
    this.#servers = this.#open(options.port);
    this.port = this.#servers[0]?.port ?? 0;
  }

  get protocol(): "http" | "https" {
    return this.#options.https() === null ? "http" : "https";
  }

  /** The TLS settings have changed: new connections get them, and open ones are closed after their requests. Throws ListenError. */
  renew(): void {
    if (this.protocol === "http") return;
    for (const server of this.#servers) {
      this.#replaced.add(server);
      void server.stop(false).then(() => this.#replaced.delete(server));
    }
    this.#servers = this.#open(this.port);
  }

  /** Accepts no more connections. Without `closesAll`, the promise is resolved when all requests have been answered. */
  async stop(closesAll: boolean): Promise<void> {
    await Promise.all([...this.#servers, ...this.#replaced].map((server) => server.stop(closesAll)));
  }

  #open(port: number): readonly HttpServer[] {
    const { answer, bind, bodyBytesMax, failure, https, idleSecondsMax, logger } = this.#options;
    const tls = https();
    const names = Array.from({ length: this.#options.segmentsMax ?? 0 }, (_, at) => `/:p${at}`);
    const routes = Object.fromEntries(names.map((_, at) => [names.slice(0, at + 1).join(""), answer]));
    const open = (hostname: string, openPort: number): HttpServer =>
      Bun.serve({
        ...(tls === null ? {} : { tls }),
        hostname,
        port: openPort,
        ipv6Only: true,
        idleTimeout: idleSecondsMax,
        maxRequestBodySize: bodyBytesMax,
        development: false,
        routes,
        fetch: answer,
        error: (error) => {
          logger.warning(`Could not serve an HTTP request on port ${this.port}: ${messageOf(error)}`);
          return failure();
        },
      });
    return [...listenOnAll({ bind, port, logger, open }).values()];
  }
}

/**
 * Whether `path`, from the request's URL, has the segments that were sent. The runtime resolves `.` and `..` in a URL, and takes `\` for `/`;
 * only its routes see the path as it came. False too for a path with an empty segment, or with more than `segmentsMax`.
 */
export function isPathAsSent(request: Request & { readonly params?: object }, path: string): boolean {
  const sent = Object.values(request.params ?? {});
  return sent.length === path.split("/").length - 1 && !sent.some((each) => each === "." || each === "..");
}

/** The path and the query of a request's URL, without the `?`. A request of HTTP/1.0 may name no host. */
export function targetOf(url: string): { readonly path: string; readonly query: string } {
  const [, path = "", query = ""] = /^(?:https?:\/\/[^/?]*)?([^?#]*)\??([^#]*)/.exec(url) ?? [];
  return { path: path === "" ? "/" : path, query };
}
