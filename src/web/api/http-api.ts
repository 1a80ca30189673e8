// The HTTP API on `http-port`: Upstash's REST protocol. A request is admitted and logged in before its body is read.
//
// Upstash's clients send a request again if its connection breaks, but never after a response. So every request that has begun gets a
// response, and an error of a command has status 400, on which proxies do not retry either.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { CommandTable } from "../../engine/table.ts";
import { errors } from "../../resp/errors.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";
import { isLoopback } from "../../server/client/admission.ts";
import type { HttpsOptions } from "../../tls/secure-context.ts";
import { isOwnName } from "../host-names.ts";
import { HttpListener, type HttpServer, isPathAsSent, targetOf } from "../http-listener.ts";
import { EventStream, isEventName } from "./event-stream.ts";
import { execute, findCommand, isBlocking, isForEvents, leavesNoState, mayChange } from "./execution.ts";
import { IdleClients } from "./idle-clients.ts";
import { type Encoding, errorJson, type Refusals, ReplyJson } from "./reply-json.ts";
import { type Body, bodyBytesMax, bodyMegabytesMax, readBody } from "./request-body.ts";
import { type ApiServer, type Endpoint, RequestClient } from "./request-client.ts";
import { type Query, readCommands, readQuery, type RequestCommands } from "./request-commands.ts";
import { type BodyFormat, ResponseBody } from "./response-body.ts";

/** Longer than the 60 seconds for which most load balancers keep an idle connection. */
const idleSecondsMax = 65;
/** For whom a connection waits, and for how long; 0 is for ever. The runtime can close a connection only by this limit. */
const idleSeconds = { node: 0, receiver: idleSecondsMax, nobody: 1 } as const;
const segmentsMax = 100;
/** After so long without a request, load balancers are taken to have removed a node that is shutting down. */
const quietMs = 1000;
/** How long a node that exits waits for its last responses to leave. */
const stopMsMax = 1000;

const noBody = new Uint8Array(0);
const jsonHeaders = {
  "content-type": "application/json; charset=utf-8",
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
};
/** A response copies these faster than a plain object. */
const resultHeaders = new Headers(jsonHeaders);
const lastHeaders = new Headers({ ...jsonHeaders, connection: "close" });
const eventHeaders = { ...jsonHeaders, "content-type": "text/event-stream", "x-accel-buffering": "no" };

export interface HttpApiOptions {
  readonly bind: readonly string[];
  readonly port: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly server: ApiServer;
  readonly table: CommandTable;
  /** Responses then ask their clients to use another connection. */
  readonly isShuttingDown: () => boolean;
  /** Null for plain HTTP. It is also called for each request, so that replaced certificate files are noticed. */
  readonly https: () => HttpsOptions | null;
}

/** A request whose headers have been accepted. */
interface Head {
  readonly request: Request;
  readonly http: HttpServer;
  readonly remote: Endpoint;
  readonly path: string;
  readonly query: Query;
  readonly token: string;
  /** The token is in a header, which a web page can set only with a permission that this port never gives. */
  readonly hasBearer: boolean;
  readonly encoding: Encoding;
  /** From `Content-Length`; Infinity without it. */
  readonly announcedBytes: number;
}

/** A request that has a client. */
interface Call {
  readonly head: Head;
  readonly client: RequestClient;
  /** What becomes of the client after the response. A streamed response closes it after its last chunk. */
  ending: "close" | "keep" | "stream";
}

/** Listens from its construction until `stop`. */
export class HttpApi {
  readonly listener: HttpListener;
  readonly #options: HttpApiOptions;
  readonly #idleClients: IdleClients;
  #hasWarnedOfRetries = false;
  #isStopped = false;
  #openCount = 0;
  #lastEndedAtMs = -Infinity;

  /** Throws ListenError. */
  constructor(options: HttpApiOptions) {
    this.#options = options;
    this.#idleClients = new IdleClients(options.clock);
    this.listener = new HttpListener({
      ...options,
      idleSecondsMax,
      segmentsMax,
      // The runtime's refusal has no JSON and closes the connection, so it is left for bodies far beyond the limit.
      bodyBytesMax: 4 * bodyBytesMax,
      answer: (request, http) => this.#answer(request, http),
      failure: () => failure(500, httpErrors.outcomeUnknown),
    });
  }

  /** Requests are open, or keep arriving. Streams of events do not count. */
  get isInUse(): boolean {
    return this.#openCount > 0 || this.#options.clock.monotonicMs() - this.#lastEndedAtMs < quietMs;
  }

  /** To be called when the server has closed its clients. Calls `done` when their responses have left. */
  stop(done: () => void): void {
    this.#isStopped = true;
    const late = new Promise<void>((resolve) => this.#options.clock.after(stopMsMax, resolve));
    void Promise.race([this.listener.stop(false), late]).then(done);
  }

  #answer(request: Request, http: HttpServer): Response | Promise<Response> {
    const { headers, method } = request;
    this.#options.https();
    if (method !== "POST" && method !== "GET" && method !== "PUT" && method !== "HEAD")
      return failure(405, httpErrors.method, { allow: "GET, HEAD, POST, PUT" });
    const target = targetOf(request.url);
    const query = readQuery(target.query);
    if (query === null) return failure(400, httpErrors.percentEncoding);
    const bearer = bearerIn(headers.get("authorization"));
    const token = bearer ?? query.token;
    if (token === null) return failure(401, httpErrors.noToken, { "www-authenticate": "Bearer" });
    const encoding = headers.get("upstash-encoding")?.toLowerCase() ?? "utf-8";
    if (encoding !== "utf-8" && encoding !== "base64") return failure(400, httpErrors.encoding);
    if ((headers.get("upstash-response-format")?.toLowerCase() ?? "json") !== "json")
      return failure(400, httpErrors.responseFormat);
    const announcedBytes = Number(headers.get("content-length") ?? Infinity);
    if (announcedBytes > bodyBytesMax && announcedBytes !== Infinity)
      return failure(413, httpErrors.bodyTooLarge(bodyMegabytesMax));
    const remote = http.requestIP(request);
    if (remote === null) return failure(503, httpErrors.notSent);
    const hasBearer = bearer !== null;
    return this.#serve({
      request,
      http,
      remote,
      path: target.path,
      query,
      token,
      hasBearer,
      encoding,
      announcedBytes,
    });
  }

  async #serve(head: Head): Promise<Response> {
    let client = this.#idleClients.take(head.remote, head.token);
    let call: Call | null = null;
    this.#openCount++;
    try {
      const isLoggedIn = client?.confirmLogin() ?? false;
      if (client === null || !(typeof isLoggedIn === "boolean" ? isLoggedIn : await isLoggedIn)) {
        client?.close();
        const local = { address: head.http.hostname ?? "", port: this.listener.port };
        client = new RequestClient(this.#options.server, head.remote, local);
        const refusal = await this.#logIn(client, head.token);
        if (refusal !== null) return refusal;
      }
      if (client.hasNoPassword) {
        const isLocal = isLoopback(client.remoteAddress) && isOwnName(head.request.headers.get("host"));
        if (!isLocal || !head.hasBearer) return failure(403, httpErrors.noPassword);
      }
      call = { head, client, ending: "close" };
      return await this.#readAndRun(call);
    } finally {
      this.#requestEnded();
      if (call?.ending === "keep") this.#idleClients.keep(call.client);
      else if (call?.ending !== "stream") client?.close();
    }
  }

  #requestEnded(): void {
    this.#openCount--;
    this.#lastEndedAtMs = this.#options.clock.monotonicMs();
  }

  /** Connects a new client and logs it in; or returns the response that refuses the request. */
  async #logIn(client: RequestClient, token: string): Promise<Response | null> {
    const refusal = this.#isStopped ? httpErrors.notSent : client.connect();
    if (refusal === errors.protectedMode) return failure(403, httpErrors.protectedMode);
    if (refusal !== null) return failure(503, refusal);
    const denial = await client.logIn(token);
    if (client.isEnded) return failure(503, httpErrors.notSent);
    if (denial === errors.loading) return failure(503, denial);
    return denial === null ? null : failure(401, denial, { "www-authenticate": "Bearer" });
  }

  /** Not an async function, whose variables would keep the body and the commands for as long as they wait. */
  #readAndRun(call: Call): Response | Promise<Response> {
    const { announcedBytes, request } = call.head;
    if (request.method !== "POST" && request.method !== "PUT") return this.#runBody(call, noBody, false);
    return readBody(request, call.client, announcedBytes).then((body) => this.#runBody(call, body, true));
  }

  #runBody(call: Call, body: Body, hasBody: boolean): Response | Promise<Response> {
    const { path, query, request } = call.head;
    if (call.client.isEnded) return failure(503, httpErrors.notSent);
    if (body === "incomplete") return failure(400, httpErrors.bodyIncomplete);
    if (body === "too-large") return failure(413, httpErrors.bodyTooLarge(bodyMegabytesMax));
    if (path !== "/" && !isPathAsSent(request, path)) return failure(400, httpErrors.pathForm(segmentsMax));
    const commands = readCommands({ path, query, body }, (args) => {
      const found = findCommand(this.#options.table, args);
      // An empty body is a value only where one is missing. @upstash/redis sends the body `[]` with a subscription.
      return body.length === 0 ? hasBody && found === null : !isForEvents(found);
    });
    return typeof commands === "string" ? failure(400, commands) : this.#run(call, commands);
  }

  #run(call: Call, commands: RequestCommands): Response | Promise<Response> {
    const { client } = call;
    const { request } = call.head;
    const { table } = this.#options;
    const found = commands.commands.map((command) => findCommand(table, command));
    const [first = ""] = commands.commands;
    if (commands.kind === "single" && typeof first !== "string" && isForEvents(found[0] ?? null)) {
      if (request.method === "HEAD")
        return failure(405, httpErrors.methodForEvents, { allow: "GET, POST, PUT" });
      if (!first.every(isEventName)) return failure(400, httpErrors.channelName);
      client.send(encodeRequest(first));
      return this.#respondWithEvents(call);
    }
    // An element that arrives after the HTTP client has gone must stay in its key.
    if (found.some(isBlocking)) onAbort(request, () => client.close());
    if (found.every(leavesNoState)) call.ending = "keep";
    if (!this.#hasWarnedOfRetries && found.some(mayChange)) this.#warnOfUnmarkedRetries(call.head);
    const isRetry = request.headers.has("upstash-telemetry-retry");
    const isArray = commands.kind !== "single";
    return afterNode(call.head, execute(commands, { client, found, isRetry }), (refusals) =>
      this.#respondWithJson(call, refusals, isArray),
    );
  }

  /**
   * Warns once of a client that sends requests again without saying so: @upstash/redis with its telemetry turned off, which is also what
   * importing @vercel/kv does. Whether the client has `retry: false` cannot be seen.
   */
  #warnOfUnmarkedRetries({ remote, request: { headers } }: Head): void {
    if (!headers.has("upstash-sync-token") || headers.has("upstash-telemetry-sdk")) return;
    this.#hasWarnedOfRetries = true;
    this.#options.logger.warning(
      `The HTTP client at ${remote.address} is @vercel/kv, or @upstash/redis with telemetry turned off. It does not mark its retries, so a write can be executed twice if a connection breaks. ` +
        "Create the client with enableTelemetry: true, or with retry: false. If it has retry: false already, ignore this. Further such clients are not logged",
    );
  }

  #respondWithJson(call: Call, refusals: Refusals | string, isArray: boolean): Response | Promise<Response> {
    if (typeof refusals === "string") return failure(refusals === httpErrors.notSent ? 503 : 400, refusals);
    const json = new ReplyJson(refusals, call.head.encoding, isArray);
    const body = this.#bodyOf(call, json);
    return afterNode(call.head, body.begin(), () => {
      const whole = body.takeWhole();
      const headers = this.#options.isShuttingDown() ? lastHeaders : resultHeaders;
      const status = json.isError && !isArray ? 400 : 200;
      if (whole !== null) return new Response(whole, { status, headers });
      this.#openCount++;
      const chunks = streamOf(call, body, () => this.#requestEnded());
      return new Response(chunks, { status, headers });
    });
  }

  #respondWithEvents(call: Call): Response | Promise<Response> {
    const events = new EventStream();
    const body = this.#bodyOf(call, events);
    return afterNode(call.head, body.begin(), () => {
      if (events.refusal !== null) return failure(400, events.refusal);
      events.keepOpen(body, this.#options.clock);
      return new Response(streamOf(call, body), { headers: eventHeaders });
    });
  }

  #bodyOf({ client, head }: Call, format: BodyFormat): ResponseBody {
    const { clock } = this.#options;
    return new ResponseBody({
      client,
      format,
      clock,
      waitsFor: (whom) => head.http.timeout(head.request, idleSeconds[whom]),
    });
  }
}

/** Continues at once if the node has answered already. A command may wait for longer than a connection may be idle. */
function afterNode<Value>(
  { http, request }: Head,
  value: Value | Promise<Value>,
  respond: (value: Value) => Response | Promise<Response>,
): Response | Promise<Response> {
  if (!(value instanceof Promise)) return respond(value);
  http.timeout(request, idleSeconds.node);
  return value.then((each) => {
    http.timeout(request, idleSecondsMax);
    return respond(each);
  });
}

function streamOf(call: Call, body: ResponseBody, done?: () => void): ReadableStream<Uint8Array> {
  call.ending = "stream";
  const chunks = body.stream(() => {
    call.client.close();
    done?.();
  });
  onAbort(call.head.request, () => body.cancel());
  return chunks;
}

function failure(status: number, error: string, headers: Readonly<Record<string, string>> = {}): Response {
  return new Response(errorJson(error), { status, headers: { ...jsonHeaders, ...headers } });
}

function onAbort({ signal }: Request, callback: () => void): void {
  if (signal.aborted) callback();
  else signal.addEventListener("abort", callback);
}

/** The token in an `Authorization` header, as a byte string; null if it has none. */
function bearerIn(authorization: string | null): string | null {
  const match = authorization === null ? null : /^bearer(?: +|$)/i.exec(authorization);
  return match === null ? null : match.input.slice(match[0].length);
}
