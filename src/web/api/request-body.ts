// Reads the body of a request, which counts as memory of its client while it arrives.

import type { RequestClient } from "./request-client.ts";

export const bodyMegabytesMax = 16;
export const bodyBytesMax = bodyMegabytesMax * 1024 * 1024;
/** A body that is announced as no longer is read in one call, which takes less time than a stream. */
const shortBytesMax = 16 * 1024;

/** It is `incomplete` if the sender has gone or was idle for too long, or if the node has closed the client. */
export type Body = Uint8Array | "incomplete" | "too-large";

/** `announcedBytes` is Infinity if the request does not tell its length. */
export async function readBody(
  request: Request,
  client: RequestClient,
  announcedBytes: number,
): Promise<Body> {
  try {
    if (announcedBytes > shortBytesMax) return await readInChunks(request, client);
    client.holdInput(announcedBytes);
    return await request.bytes();
  } catch (error) {
    if (error instanceof Error) return "incomplete";
    throw error;
  }
}

async function readInChunks({ body }: Request, client: RequestClient): Promise<Body> {
  if (body === null) return new Uint8Array(0);
  const reader = body.getReader();
  // It is rejected if the sender has gone already, which the next read reports.
  const cancel = (): void => void reader.cancel().catch(() => undefined);
  client.onEnd = cancel;
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    sizeBytes += read.value.length;
    if (sizeBytes > bodyBytesMax) return "too-large";
    chunks.push(read.value);
    client.holdInput(sizeBytes);
  }
  client.onEnd = null;
  return client.isEnded ? "incomplete" : Buffer.concat(chunks.splice(0));
}
