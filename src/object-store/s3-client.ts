// Signed requests to one S3 bucket, with retries. Every text that leaves this file has had the credentials removed, because S3's
// error replies can quote them.

import type { Environment } from "../base/environment.ts";
import { messageOf } from "../base/message-of.ts";
import { systemClock } from "../platform/system-clock.ts";
import { systemRandom } from "../platform/system-random.ts";
import { type AwsCredentials, type AwsSettings, isRegion, readAwsSettings } from "./aws-settings.ts";
import { StoreDeniedError } from "./bulk-store.ts";
import { exchange, type HttpResponse } from "./http-exchange.ts";
import { offlineAdvice, StoreError, StoreOfflineError } from "./object-store.ts";
import { type Fields, requestUrl, signedHeaders } from "./s3-signature.ts";

export interface S3Timing {
  /** The longest pause before the first retry; it doubles with each retry. */
  readonly backoffMs: number;
  /** A connection that is silent for this long has failed. */
  readonly silenceMsMax: number;
  /** The AWS files are read again when what was read is older than this. */
  readonly settingsAgeMsMax: number;
}

/** The pauses of all retries add up to at most 3.1 s. */
export const defaultS3Timing: S3Timing = { backoffMs: 100, silenceMsMax: 10_000, settingsAgeMsMax: 5000 };

export interface S3ClientOptions {
  readonly bucket: string;
  readonly endpoint: string;
  readonly env: Environment;
  readonly fallback?: AwsSettings | null | undefined;
  readonly timing: S3Timing;
}

export interface S3Request {
  /** For messages, such as `write s3://bucket/key`. */
  readonly purpose: string;
  readonly method: "GET" | "HEAD" | "PUT" | "POST" | "DELETE";
  /** With the store's prefix; "" for the bucket. */
  readonly key: string;
  readonly query?: Fields;
  readonly headers?: Fields;
  readonly body?: Uint8Array;
  /** Whether a refusal is a result for the caller, and not a failure. */
  readonly expects?: (reply: S3Reply) => boolean;
  /** What is wrong with a successful reply, which is then retried; null if nothing is. */
  readonly faultIn?: (reply: S3Reply) => string | null;
}

export interface S3Reply extends HttpResponse {
  /** S3's error code, such as NoSuchKey; "" on success. */
  readonly code: string;
  /** S3's error message; "" on success. */
  readonly message: string;
}

const attemptsMax = 6;
const messageCharsMax = 300;
const temporaryCodes =
  /^(RequestTimeout|SlowDown|InternalError|ServiceUnavailable|OperationAborted|ConditionalRequestConflict|BadDigest|IncompleteBody|XAmzContentChecksumMismatch)$/;
const credentialCodes =
  /^(ExpiredToken|TokenRefreshRequired|InvalidToken|InvalidTokenId|InvalidAccessKeyId|SignatureDoesNotMatch)$/;

/** One for each store. */
export class S3Client {
  readonly #options: S3ClientOptions;
  #settings: { readonly value: AwsSettings; readonly readAtMs: number } | null = null;
  /** The bucket's region, if the store has corrected the configured one. */
  #region: string | null = null;

  constructor(options: S3ClientOptions) {
    this.#options = options;
  }

  get bucket(): string {
    return this.#options.bucket;
  }

  /** A successful reply, or a refusal that the request expects. Throws StoreError. */
  async send(request: S3Request): Promise<S3Reply> {
    try {
      return await this.#sendWithRetries(request);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const message = `cannot ${request.purpose}: ${error.message}`;
      if (error instanceof StoreOfflineError) throw new StoreOfflineError(message);
      throw error instanceof StoreDeniedError ? new StoreDeniedError(message) : new StoreError(message);
    }
  }

  async #sendWithRetries(request: S3Request): Promise<S3Reply> {
    const { backoffMs, silenceMsMax, settingsAgeMsMax } = this.#options.timing;
    let firstFailureMs: number | null = null;
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#attempt(request, await this.#currentSettings(settingsAgeMsMax));
      if (typeof outcome !== "string") return outcome;
      const nowMs = systemClock.monotonicMs();
      firstFailureMs ??= nowMs;
      // A connection that hangs is tried twice.
      if (attempt === attemptsMax || nowMs - firstFailureMs >= silenceMsMax)
        throw new StoreError(`${outcome} (${attempt} attempts)`);
      const halfMs = Math.ceil(backoffMs * 2 ** (attempt - 2));
      await new Promise<void>(
        (resolve) => void systemClock.after(halfMs + systemRandom().below(halfMs), resolve),
      );
    }
  }

  /** The reply, or the description of a failure that is worth a retry. Throws StoreError for any other failure. */
  async #attempt(request: S3Request, settings: AwsSettings): Promise<S3Reply | string> {
    const { bucket, endpoint, timing } = this.#options;
    const { method, key, query = {}, headers = {}, body = null } = request;
    const { credentials, ca } = settings;
    const region = this.#region ?? settings.region;
    const url = requestUrl(
      { bucket, region, endpoint: endpoint === "" ? settings.endpoint : endpoint },
      key,
      query,
    );
    const signed = signedHeaders({ method, url, headers }, credentials, region, systemClock.wallMs());
    let response: HttpResponse;
    try {
      response = await exchange({
        method,
        url,
        headers: signed,
        body,
        ca,
        silenceMsMax: timing.silenceMsMax,
      });
    } catch (error) {
      const problem = `${url.origin}: ${printable(connectionProblem(error), credentials)}`;
      if (/certificate|_CERT/i.test(problem))
        throw new StoreError(`${problem}; for a private CA, set AWS_CA_BUNDLE to its certificate file`);
      return problem;
    }
    const reply = { ...response, ...errorIn(method, response, credentials) };
    if (reply.code === "") return request.faultIn?.(reply) ?? reply;
    const isMisdirected = this.#adoptRegion(reply, region);
    if (!isMisdirected && request.expects?.(reply) === true) return reply;
    const problem = `${url.origin} answered ${reply.status} ${reply.code}${reply.message === "" ? "" : `: ${reply.message}`}`;
    if (isTemporary(reply) || isMisdirected) return problem;
    if (reply.code === "InvalidObjectState")
      throw new StoreOfflineError(
        `the object is in an offline storage class, such as Glacier; ${offlineAdvice}`,
      );
    if (reply.status !== 403 && !credentialCodes.test(reply.code)) throw new StoreError(problem);
    const latest = await this.#currentSettings(0);
    if (!Bun.deepEquals(latest.credentials, credentials)) return problem;
    throw new StoreDeniedError(
      credentialCodes.test(reply.code) ? `${problem}; check or renew the S3 credentials` : problem,
    );
  }

  async #currentSettings(ageMsMax: number): Promise<AwsSettings> {
    const nowMs = systemClock.monotonicMs();
    if (this.#settings !== null && nowMs - this.#settings.readAtMs < ageMsMax) return this.#settings.value;
    const value = await readAwsSettings(this.#options.env, this.#options.fallback);
    this.#settings = { value, readAtMs: nowMs };
    return value;
  }

  /** Whether the refusal names another region than `used`, which is used from now on. */
  #adoptRegion({ headers, body }: S3Reply, used: string): boolean {
    const region = headers.get("x-amz-bucket-region") ?? textOf(body.toString(), "Region");
    if (region === used || !isRegion(region)) return false;
    this.#region = region;
    return true;
  }
}

/** Whether the store does not accept the form of the request, as opposed to its credentials or its timing. */
export function isRejection(reply: S3Reply): boolean {
  return [400, 501].includes(reply.status) && !isTemporary(reply) && !credentialCodes.test(reply.code);
}

function errorIn(
  method: string,
  { status, body }: HttpResponse,
  credentials: AwsCredentials,
): Pick<S3Reply, "code" | "message"> {
  // Completing a multipart upload can fail after the status 200 has been sent.
  if (status < 300 && (method !== "POST" || !body.includes("<Error>"))) return { code: "", message: "" };
  const xml = body.toString();
  const code = printable(textOf(xml, "Code"), credentials);
  return {
    code: code === "" ? "(no error code)" : code,
    message: printable(textOf(xml, "Message"), credentials),
  };
}

function isTemporary({ status, code }: S3Reply): boolean {
  return (status >= 500 && status !== 501) || [408, 409, 429].includes(status) || temporaryCodes.test(code);
}

function connectionProblem(error: unknown): string {
  const code = error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : "";
  if (/^(ConnectionRefused|ECONNREFUSED)$/.test(code)) return "cannot connect";
  if (/^(ConnectionClosed|ECONNRESET)$/.test(code))
    return "the connection was closed before the response was complete";
  // The runtime appends advice for programmers.
  const text = messageOf(error).replace(/\.? For more information.*/s, "");
  return text.includes(code) ? text : `${text} (${code})`;
}

/** `text` on one short line, without the credentials. */
function printable(text: string, { accessKeyId, secretAccessKey, sessionToken }: AwsCredentials): string {
  const secrets = [sessionToken, secretAccessKey, accessKeyId].filter((secret) => secret !== "");
  return secrets
    .flatMap((secret) => [secret, encodeURIComponent(secret)])
    .reduce((rest, secret) => rest.replaceAll(secret, "[redacted]"), text)
    .replace(/\p{Cc}+/gu, " ")
    .slice(0, messageCharsMax)
    .replace(/\.$/, "");
}

// Reads the few elements of S3's XML replies that the store needs. None of them has attributes, or contains an element of its own name.

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** The raw contents of every element called `name`. */
export function elementsOf(xml: string, name: string): readonly string[] {
  return Array.from(xml.matchAll(new RegExp(`<${name}>(.*?)</${name}>`, "gs")), (match) => match[1] ?? "");
}

/** The text of the first element called `name`; "" if there is none. */
export function textOf(xml: string, name: string): string {
  const [raw = ""] = elementsOf(xml, name);
  return raw.replace(/&(#x[0-9a-f]{1,5}|#\d{1,6}|[a-z]+);/gi, (whole, entity: string) =>
    entity.startsWith("#")
      ? String.fromCodePoint(Number(`0${entity.slice(1)}`))
      : (entities[entity] ?? whole),
  );
}

/** An element with `text` as its contents. */
export function element(name: string, text: string): string {
  return `<${name}>${text.replace(/[&<>]/g, (char) => `&#${char.charCodeAt(0)};`)}</${name}>`;
}
