// Stands between the nodes of a cluster and notes which of their links could be read.

import { connect, createServer, type Socket } from "node:net";
import { freePorts } from "./free-ports.ts";
import type { Place } from "./scenario.ts";

const handshake = 0x16;

export class Wiretap {
  readonly #place: Place;
  /** Connections that are open: whether they are encrypted, or began with a hello that anybody could read. */
  readonly #links = new Map<Socket, "encrypted" | "plain">();

  readonly #chunks: Buffer[] = [];

  /** All bytes that have passed in either direction. */
  get captured(): string {
    return Buffer.concat(this.#chunks).toString("latin1");
  }

  constructor(place: Place) {
    this.#place = place;
  }

  count(kind: "encrypted" | "plain"): number {
    return [...this.#links.values()].filter((one) => one === kind).length;
  }

  /** An address that leads to the node at `port`. */
  open(_name: string, port: number): string {
    const [entrance = 0] = freePorts(1);
    const server = createServer((from) => {
      const to = connect(port, "127.0.0.1");
      const end = (): void => {
        this.#links.delete(from);
        from.destroy();
        to.destroy();
      };
      from.once("data", (first: Buffer) => {
        if (first[0] === handshake) this.#links.set(from, "encrypted");
        else if (first.includes("RAFT.PEER")) this.#links.set(from, "plain");
      });
      for (const socket of [from, to]) socket.on("data", (chunk: Buffer) => this.#chunks.push(chunk));
      from.pipe(to);
      to.pipe(from);
      for (const socket of [from, to]) socket.on("error", end).on("close", end);
    });
    server.listen(entrance, "127.0.0.1");
    this.#place.atEnd(() => void server.close());
    return `127.0.0.1:${entrance}`;
  }
}
