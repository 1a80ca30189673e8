// The port for operators: HTTP, on the addresses of `bind`. The runtime bounds what a request may take: 16 kB of headers, some seconds
// for each part of it. What GET and HEAD show changes nothing; what may (posts.ts) comes from pages of this port only.

import type { Logger } from "../base/logger.ts";
import { isLoopback } from "../server/client/admission.ts";
import type { HttpsOptions } from "../tls/secure-context.ts";
import { isOwnName } from "./host-names.ts";
import { HttpListener, type HttpServer, targetOf } from "./http-listener.ts";
import { type Page, plain } from "./page.ts";
import { bodyBytesMax, type Posts } from "./posts.ts";

/** The same for the download of a file. */
const fetchSecondsMax = 120;

export interface WebPortOptions {
  readonly bind: readonly string[];
  readonly port: number;
  /** Seconds without a byte after which a connection is closed. */
  readonly idleSecondsMax?: number;
  readonly logger: Logger;
  /** Protected mode is on and there is no password: only local clients are served. */
  readonly isLoopbackOnly: () => boolean;
  readonly pages: Pages;
  /** Null for plain HTTP. */
  readonly https: () => HttpsOptions | null;
  readonly posts: Posts;
  /** The download at a secret path; null for any other path. */
  readonly fileAt: (path: string) => Response | null;
}

/** The pages that GET serves, by path. */
export type Pages = Readonly<Record<string, () => Page>>;

/** Listens from its construction until `stop`. */
export class WebPort {
  readonly listener: HttpListener;
  readonly #options: WebPortOptions;
  readonly #idleSecondsMax: number;

  /** Throws ListenError. */
  constructor(options: WebPortOptions) {
    this.#options = options;
    this.#idleSecondsMax = options.idleSecondsMax ?? 10;
    this.listener = new HttpListener({
      ...options,
      idleSecondsMax: this.#idleSecondsMax,
      bodyBytesMax,
      answer: (request, server) => this.#answer(request, server),
      failure: () => responseTo({ method: "GET" }, { status: 500, type: plain, text: "error\n" }),
    });
  }

  /** The actual port, also if the system has chosen it. */
  get port(): number {
    return this.listener.port;
  }

  stop(): void {
    void this.listener.stop(true);
  }

  #answer(request: Request, server: HttpServer): Response | Promise<Response> {
    const { address = "", port = 0 } = server.requestIP(request) ?? {};
    const { isLoopbackOnly, pages, posts, fileAt } = this.#options;
    if (isLoopbackOnly() && !(isLoopback(address) && isOwnName(request.headers.get("host"))))
      return responseTo(request, {
        status: 403,
        type: plain,
        text: "protected-mode is on and no password is set: connect from this machine, by IP address or as localhost\n",
      });
    const { path } = targetOf(request.url);
    if (request.method === "POST" && posts.has(path)) {
      // The idle timeout applies while the request arrives, but not while its action runs, which may take long.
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
