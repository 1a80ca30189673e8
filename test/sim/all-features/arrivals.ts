// Records when a process reads each operation. A process cannot tell for how long a request has been on its way, so it must answer as if the
// request had been sent just then. A request that has waited for a frozen process must therefore see what was written meanwhile.

import type { VirtualClient } from "../world/virtual-client.ts";
import type { ClientTap } from "../world/virtual-network.ts";
import type { VirtualEnd } from "../world/virtual-stream.ts";
import type { VirtualTime } from "../world/virtual-time.ts";
import type { Operation } from "./operation.ts";

interface Input {
  readBytes: number;
  /** The operations that have not arrived yet, each with the offset of its first byte. */
  readonly underWay: { readonly operation: Operation; readonly offset: number }[];
}

export class Arrivals implements ClientTap {
  readonly #time: VirtualTime;
  readonly #others: ClientTap;
  /** By the client's machine. */
  readonly #inputs = new Map<string, Input>();

  /** `others` gets the traffic of all other clients, such as operators. */
  constructor(time: VirtualTime, others: ClientTap) {
    this.#time = time;
    this.#others = others;
  }

  /** To be called before `socket` is given the operation's requests. */
  expect(operation: Operation, socket: VirtualClient): void {
    const input = this.#inputs.getOrInsertComputed(socket.host, () => ({ readBytes: 0, underWay: [] }));
    input.underWay.push({ operation, offset: socket.requestBytes });
  }

  received(end: VirtualEnd, bytes: Uint8Array): void {
    const input = this.#inputs.get(end.other.host);
    if (input === undefined) return this.#others.received(end, bytes);
    input.readBytes += bytes.length;
    while (input.underWay[0]?.offset < input.readBytes)
      input.underWay.shift().operation.arrivedMs = this.#time.nowMs;
  }

  answered(end: VirtualEnd, bytes: Uint8Array): void {
    if (!this.#inputs.has(end.other.host)) this.#others.answered(end, bytes);
  }
}
