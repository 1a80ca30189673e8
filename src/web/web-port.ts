// The port for operators: HTTP, on the addresses of `bind`. The runtime bounds what a request may take: 16 kB of headers, some seconds
// for each part of it. What GET and HEAD show changes nothing; what may (posts.ts) comes from pages of this port only.

import type { Server } from "bun";
import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import { listenOnAll } from "../server/bound-addresses.ts";
import { isLoopback } from "../server/client/admission.ts";
import { isOwnName } from "./host-names.ts";
import { type Page, plain } from "./page.ts";
import { bodyBytesMax, type Posts } from "./posts.ts";

/** The same for who fetches a file. */
const fetchSecondsMax = 120;

/** PEM, and the password of the key; "" without one. */
export interface WebCertificate {
  readonly chain: string;
  readonly key: string;
  readonly password: string;
}

export interface WebPortOptions {
  readonly bind: readonly string[];
  readonly port: number;
  /** Seconds without a byte after which a connection is closed. */
  readonly idleSecondsMax?: number;
  readonly logger: Logger;
  /** Protected mode is on and there is no password: nobody else may come in. */
  readonly isLoopbackOnly: () => boolean;
  readonly pages: Pages;
  /** With one, nothing but HTTPS is spoken. */
  readonly certificate: () => WebCertificate | null;
  readonly posts: Posts;
  /** The download at a secret path; null for any other path. */
  readonly fileAt: (path: string) => Response | null;
}

/** What there is to see, by its path. */
export type Pages = Readonly<Record<string, () => Page>>;

/** Listens from its construction until `stop`. */
export class WebPort {
  /** Where it listens, also when the system picked one. */
  readonly port: number;
  readonly #options: WebPortOptions;
  readonly #idleSecondsMax: number;
  #servers: readonly Server<undefined>[];

  /** Throws ListenError. */
  constructor(options: WebPortOptions) {
    this.#options = options;
    this.#idleSecondsMax = options.idleSecondsMax ?? 10;
    this.#servers = this.#open(options.port);
    this.port = this.#servers[0]?.port ?? 0;
  }

  /** `https` or `http`. */
  get protocol(): string {
    return this.#options.certificate() === null ? "http" : "https";
  }

  /** There is another certificate: new connections get that, and what is under way ends as it began. Throws ListenError. */
  renew(): void {
    for (const server of this.#servers) void server.stop(false);
    this.#servers = this.#open(this.port);
  }

  stop(): void {
    for (const server of this.#servers) void server.stop(true);
  }

  #open(port: number): readonly Server<undefined>[] {
    const { bind, logger, certificate } = this.#options;
    const shown = certificate();
    const tls = shown === null ? {} : { tls: { cert: shown.chain, key: shown.key } };
    const servers = listenOnAll({
      ...{ bind, port, logger },
      open: (hostname, openPort) =>
        Bun.serve({
          ...tls,
          hostname,
          port: openPort,
          ipv6Only: true,
          idleTimeout: this.#idleSecondsMax,
          maxRequestBodySize: bodyBytesMax,
          development: false,
          fetch: (request, server) => this.#answer(request, server),
          error: (error) => {
            logger.warning(`Could not serve an HTTP request on metrics-port: ${messageOf(error)}`);
            return responseTo({ method: "GET" }, { status: 500, type: plain, text: "error\n" });
          },
        }),
    });
    return [...servers.values()];
  }

  #answer(request: Request, server: Server<undefined>): Response | Promise<Response> {
    const { address = "", port = 0 } = server.requestIP(request) ?? {};
    const { isLoopbackOnly, pages, posts, fileAt } = this.#options;
    if (isLoopbackOnly() && !(isLoopback(address) && isOwnName(request.headers.get("host"))))
      return responseTo(request, {
        status: 403,
        type: plain,
        text: "protected-mode is on and no password is set: connect from this machine, by IP address or as localhost\n",
      });
    const path = pathOf(request.url);
    if (request.method === "POST" && posts.has(path)) {
      // What is asked for may take a while, and what asks for it may not.
      const begun = (): void => server.timeout(request, 0);
      return posts
        .answer(request, path, { from: { host: address, port }, begun })
        .then((page) => responseTo(request, page))
        .finally(() => server.timeout(request, this.#idleSecondsMax));
    }
    if (request.method !== "GET" && request.method !== "HEAD")
      return responseTo(request, { status: 405, type: plain, text: "only GET and HEAD are allowed\n" });
    const file = request.method === "GET" ? fileAt(path) : null;
    if (file !== null) {
      server.timeout(request, fetchSecondsMax);
      return file;
    }
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    return responseTo(request, page?.() ?? { status: 404, type: plain, text: "no such page\n" });
  }
}

function responseTo({ method }: Pick<Request, "method">, page: Page): Response {
  const { status = 200, type, text } = page;
  const headers: Record<string, string> = {
    ...page.headers,
    "content-type": type,
    "cache-control": "no-store",
    "x-content-type-options": "nosniff",
  };
  if (status === 405) headers["allow"] = "GET, HEAD";
  return new Response(method === "HEAD" ? null : text, { status, headers });
}

/** Without the query. A request of HTTP/1.0 may name no host: then that is all there is. */
function pathOf(url: string): string {
  const path = /^(?:https?:\/\/[^/?]*)?([^?#]*)/.exec(url)?.[1] ?? "";
  return path === "" ? "/" : path;
}
