// The console of a server in this process, and a page that asks it.

import { systemClock } from "../../../src/platform/system-clock.ts";
import type { Network } from "../../../src/peer/connection.ts";
import { ListenError } from "../../../src/server/bound-addresses.ts";
import { InnerNetwork } from "../../../src/server/client/inner-network.ts";
import { LargestKeys } from "../../../src/server/metrics/largest-keys.ts";
import { openWebPort } from "../../../src/web/operators.ts";
import type { WebPort } from "../../../src/web/web-port.ts";
import { viewOf } from "../../server/fake-cluster.ts";
import { Serving, type ServingOptions } from "../../server/serving.ts";
import { freePorts } from "../../support/free-ports.ts";
import { silentLogger } from "../../support/silent-logger.ts";

/** The other members are made up: nobody is asked at their addresses. */
const noNetwork: Network = {
  connect: (_host, _port, _timeoutMs, handlers) => {
    systemClock.endOfTurn(() => handlers.failed("made up"));
    return { cancel: () => undefined };
  },
};

export class ServingConsole {
  readonly serving: Serving;
  readonly web: WebPort;
  needsCertificate = false;

  constructor(options: ServingOptions = {}) {
    ({ serving: this.serving, web: this.web } = this.#open(options, 3));
  }

  get address(): string {
    return `127.0.0.1:${this.web.port}`;
  }

  /** As a page asks that has this token; `headers` go on top of what it sends. */
  post(path: string, token = "", body: object | string = {}, headers = {}): Promise<Response> {
    return fetch(`http://${this.address}/console/${path}`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-vlot-session": token, ...headers },
      body: typeof body === "string" ? body : JSON.stringify(body),
    });
  }

  async logIn(user?: string, password?: string): Promise<{ token: string; problem: string }> {
    const response = await this.post("login", "", { user, password });
    return response.json() as Promise<{ token: string; problem: string }>;
  }

  /** Gives the server a command as a client who may do all. */
  async command(...args: string[]): Promise<unknown> {
    const client = await this.serving.connect();
    return client.ask(...args);
  }

  /** The servers of other tests may take the port in between: then there is another. */
  #open(options: ServingOptions, attempts: number): { readonly serving: Serving; readonly web: WebPort } {
    const [port] = freePorts(1);
    const serving = new Serving({
      ...options,
      config: ["metrics-port", String(port), ...(options.config ?? [])],
    });
    try {
      return { serving, web: this.#webOf(serving) };
    } catch (error) {
      serving.close();
      if (attempts === 1 || !(error instanceof ListenError)) throw error;
      return this.#open(options, attempts - 1);
    }
  }

  #webOf({ server, cluster, config }: Serving): WebPort {
    cluster.members = [viewOf(7, server.port, { leader: true, myself: true })];
    const clock = systemClock;
    return openWebPort({
      ...{ clock, config, server, node: cluster, logger: silentLogger },
      network: noNetwork,
      within: (from) => new InnerNetwork({ clock, adopt: (socket) => server.adopt(socket), from }),
      here: () => ({ host: "127.0.0.1", port: server.port }),
      largestKeys: new LargestKeys(clock, () => cluster.keyspace),
      https: () => null,
      isShuttingDown: () => false,
      needsCertificate: () => this.needsCertificate,
      certificateExpiresInSeconds: () => null,
    })!;
  }

  close(): void {
    this.web.stop();
    this.serving.close();
  }
}
