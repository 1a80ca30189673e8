// One HTTP request and its complete response, with timeouts. It does not retry, and does not follow redirects.

import type { Timer } from "../base/clock.ts";
import { systemClock } from "../platform/system-clock.ts";

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | null;
  /** Trusted certificates in PEM format; "" for the system's. */
  readonly ca: string;
  /** The longest wait for the response to begin, and for each piece of its body. */
  readonly silenceMsMax: number;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Buffer;
}

/** `fetch` does not report the progress of an upload, so the wait for the response is extended by the time it takes at 100 kB/s. */
const uploadBytesPerMsMin = 100;

/** Rejects if the connection fails, stalls, or ends before the response is complete. */
export async function exchange({
  method,
  url,
  headers,
  body,
  ca,
  silenceMsMax,
}: HttpRequest): Promise<HttpResponse> {
  const controller = new AbortController();
  const abortAfter = (ms: number): Timer =>
    systemClock.after(ms, () => controller.abort(new Error(`no response for ${(ms / 1000).toFixed(1)} s`)));
  let timer = abortAfter(silenceMsMax + (body?.length ?? 0) / uploadBytesPerMsMin);
  try {
    const response = await fetch(url, {
      method,
      headers: { ...headers, "accept-encoding": "identity" },
      body,
      redirect: "manual",
      decompress: false,
      signal: controller.signal,
      ...(ca === "" ? {} : { tls: { ca } }),
    });
    const pieces: Uint8Array[] = [];
    const reader = response.body?.getReader();
    for (;;) {
      timer.cancel();
      timer = abortAfter(silenceMsMax);
      const piece = await reader?.read();
      if (piece === undefined || piece.done) break;
      pieces.push(piece.value);
    }
    const complete = { status: response.status, headers: response.headers, body: Buffer.concat(pieces) };
    if (method !== "HEAD") checkLength(complete);
    return complete;
  } finally {
    timer.cancel();
  }
}

function checkLength({ headers, body }: HttpResponse): void {
  const length = headers.get("content-length");
  if (length !== null && Number(length) !== body.length)
    throw new Error(`the response was truncated after ${body.length} of ${length} bytes`);
  if (length === null && body.length > 0 && !headers.has("transfer-encoding"))
    throw new Error("the response has no length, so it may be truncated");
}
