// A TCP load balancer without a health check: connections go to its ports in turn, and fail if nothing listens there.

import { connect, createServer } from "node:net";
import { freePorts } from "./free-ports.ts";

export class LoadBalancer {
  port = freePorts(1)[0];
  address = `127.0.0.1:${this.port}`;
  /** For new connections. */
  targetPorts = new Set();
  #connectionCount = 0;

  constructor(place) {
    const server = createServer({ noDelay: true }, (client) => this.#forward(client));
    server.listen(this.port, "127.0.0.1");
    place.atEnd(() => void server.close());
  }

  #forward(client) {
    const port = [...this.targetPorts][this.#connectionCount++ % this.targetPorts.size];
    if (port === undefined) return void client.destroy();
    const upstream = connect({ port, host: "127.0.0.1", noDelay: true });
    client.pipe(upstream).pipe(client);
    for (const socket of [client, upstream])
      socket.on("error", () => {
        client.destroy();
        upstream.destroy();
      });
  }
}
