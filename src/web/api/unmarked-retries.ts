// Tells the operator about a client that sends requests again without saying so: @upstash/redis with its telemetry turned off, which is also
// what importing @vercel/kv does. Whether the client has `retry: false` cannot be seen.

import type { Logger } from "../../base/logger.ts";

/** Warns once in the life of the process. */
export class UnmarkedRetries {
  readonly #logger: Logger;
  #hasWarned = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Whether the request comes from such a client, and there was no warning yet. */
  applyTo({ headers }: Request): boolean {
    return !this.#hasWarned && headers.has("upstash-sync-token") && !headers.has("upstash-telemetry-sdk");
  }

  warn(address: string): void {
    this.#hasWarned = true;
    this.#logger.warning(
      `The HTTP client at ${address} is @vercel/kv, or @upstash/redis with telemetry turned off. It does not mark its retries, so a write can be executed twice if a connection breaks. ` +
        "Create the client with enableTelemetry: true, or with retry: false. If it has retry: false already, ignore this. Further such clients are not logged",
    );
  }
}
