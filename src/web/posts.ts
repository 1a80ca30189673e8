// Requests that may change something. A browser sends them for whatever page it shows, so each has to come from a page of this port, with
// JSON: no form and no other site can do both. What they take is bounded: a few kB, some seconds, so many at a time.

import type { Clock } from "../base/clock.ts";
import type { Address } from "../config/option.ts";
import { hostNameIn, isOwnName } from "./host-names.ts";
import { type Page, plain } from "./page.ts";

export const bodyBytesMax = 4096;
const bodyMsMax = 5000;
const countMax = 64;
/** Of a session; see console/sessions.ts. */
export const tokenHeader = "x-vlot-session";

/** A POST request that has passed all checks. */
export interface Post {
  readonly body: Readonly<Record<string, unknown>>;
  /** "" without one. */
  readonly token: string;
  readonly from: Address;
}

/** Their handlers, by path. */
export type PostHandlers = Readonly<Record<string, (post: Post) => Promise<Page>>>;

export interface PostsOptions {
  readonly clock: Clock;
  readonly handlers: PostHandlers;
  /** No password is required, so a host name that a third party can point at this node is refused. */
  readonly isOpenToAll: () => boolean;
  /** Names by which this cluster is known. */
  readonly hostNames: () => readonly string[];
}

export class Posts {
  readonly #options: PostsOptions;
  /** The number of requests whose bodies are being received. */
  #count = 0;

  constructor(options: PostsOptions) {
    this.#options = options;
  }

  has(path: string): boolean {
    return Object.hasOwn(this.#options.handlers, path);
  }

  /** `path` must be one of them. `begun` is called when the request has come, and the work on it begins. */
  async answer(
    request: Request,
    path: string,
    { from, begun }: { readonly from: Address; readonly begun: () => void },
  ): Promise<Page> {
    const refusal = this.#refusalOf(request.headers);
    if (refusal !== null) return { status: 403, type: plain, text: `${refusal}\n` };
    if (!request.headers.get("content-type")?.startsWith("application/json"))
      return { status: 415, type: plain, text: "the request body must be JSON\n" };
    if (this.#count >= countMax) return { status: 503, type: plain, text: "too many requests at a time\n" };
    this.#count++;
    const body = await this.#bodyOf(request).finally(() => this.#count--);
    if (body === null)
      return { status: 400, type: plain, text: "the request body is not a JSON object, or timed out\n" };
    const handler = this.#options.handlers[path];
    if (handler === undefined) return { status: 404, type: plain, text: "no such page\n" };
    begun();
    return handler({ body, token: request.headers.get(tokenHeader) ?? "", from });
  }

  #refusalOf(headers: Headers): string | null {
    const host = headers.get("host");
    const origin = headers.get("origin");
    const site = headers.get("sec-fetch-site");
    const isSameSite = site === null || site === "same-origin";
    if (!isSameSite || (origin !== null && origin.replace(/^https?:\/\//, "") !== host))
      return "cross-origin requests are not allowed";
    const { isOpenToAll, hostNames } = this.#options;
    if (
      !isOpenToAll() ||
      isOwnName(host) ||
      hostNames().some((name) => name.toLowerCase() === hostNameIn(host ?? "").toLowerCase())
    )
      return null;
    return "while no password is set, open this port by IP address, as localhost, or by a node's host name";
  }

  /** Null when it is no object, or does not come in time. */
  async #bodyOf(request: Request): Promise<Readonly<Record<string, unknown>> | null> {
    const late = Promise.withResolvers<string>();
    const timer = this.#options.clock.after(bodyMsMax, () => late.resolve(""));
    try {
      const body: unknown = JSON.parse(await Promise.race([request.text(), late.promise]));
      return typeof body === "object" && body !== null && !Array.isArray(body) ? { ...body } : null;
    } catch (error) {
      // It is no JSON, too long, or its sender has gone.
      return error instanceof Error ? null : Promise.reject(error);
    } finally {
      timer.cancel();
    }
  }
}
