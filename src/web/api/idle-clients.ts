// Keeps the client of a finished request for the next request on the same HTTP connection, which then needs neither a new client nor a
// login. They are kept only briefly, because the runtime does not tell when a connection ends, and they count for `maxclients`.

import type { Clock } from "../../base/clock.ts";
import type { Endpoint, RequestClient } from "./request-client.ts";

/** All idle clients are closed this often. A busy connection then logs in again, which is a negligible share of its requests. */
const sweepIntervalMs = 250;

/** The clients of one HTTP port that have no request. */
export class IdleClients {
  readonly #clock: Clock;
  readonly #byRemotePort = new Map<number, RequestClient>();
  #isSweepDue = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The client of the connection's previous request, if that had the same token. Call `confirmLogin` before using it. */
  take(remote: Endpoint, token: string): RequestClient | null {
    const client = this.#byRemotePort.get(remote.port);
    if (client?.remoteAddress !== remote.address) return null;
    this.#byRemotePort.delete(remote.port);
    if (client.hasToken(token)) return client;
    client.close();
    return null;
  }

  /** Keeps a client that has run only commands that leave no state, or closes it. */
  keep(client: RequestClient): void {
    if (this.#byRemotePort.has(client.remotePort) || !client.endRequest()) return client.close();
    this.#byRemotePort.set(client.remotePort, client);
    if (this.#isSweepDue) return;
    this.#isSweepDue = true;
    this.#clock.after(sweepIntervalMs, this.#sweep);
  }

  readonly #sweep = (): void => {
    this.#isSweepDue = false;
    for (const client of this.#byRemotePort.values()) client.close();
    this.#byRemotePort.clear();
  };
}
