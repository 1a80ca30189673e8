// Readers of the replication stream, in every third seed. They attach to random nodes with PSYNC, move on now and then, and continue where
// they were. A byte of one replication id must be the same whichever node sends it. The stream's position is in the digest, so the
// invariants compare it between replicas too.

import { assert } from "../../../src/base/assert.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import type { Connection } from "../../../src/peer/connection.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { randomStream } from "../random-stream.ts";
import { plainStation } from "../world/virtual-network.ts";
import { virtualPort } from "../world/virtual-process.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

const everySeeds = 3;
const readerCount = 2;
const stayMsMax = 600;
const connectTimeoutMs = 1000;
/** The replies to REPLCONF and PSYNC. */
const greeting = /^\+OK\r\n\n*\+(?:CONTINUE \w+|FULLRESYNC (\w+) (\d+)\r\n\$(\d+))\r\n/;

interface Position {
  id: string;
  offset: number;
}

export class StreamReaders {
  readonly counts = { "stream-full-sync": 0, "stream-continued": 0, "stream-bytes-compared": 0 };
  readonly #world: VirtualWorld;
  readonly #random: SeededRandom;
  /** By replication id and offset. */
  readonly #bytes = new Map<string, Map<number, number>>();
  #isOver = false;

  constructor(random: SeededRandom, world: VirtualWorld) {
    this.#world = world;
    this.#random = random;
  }

  /** Null for a seed without readers. */
  static of(seed: number, world: VirtualWorld): StreamReaders | null {
    return seed % everySeeds === 1 ? new StreamReaders(randomStream(seed, "stream-readers"), world) : null;
  }

  start(): void {
    for (let count = 0; count < readerCount; count++) this.#attach({ id: "?", offset: -2 });
  }

  /** The readers leave soon. The stream stays on. */
  stop(): void {
    this.#isOver = true;
  }

  #attach(position: Position): void {
    if (this.#isOver) return;
    const { machines, network, time } = this.#world;
    const { name } = machines[this.#random.below(machines.length)]!;
    const receive = this.#receiverFor(position);
    const request = encodeRequests([
      ["REPLCONF", "rdb-filter-only", ""],
      ["PSYNC", position.id, String(position.offset + 1)],
    ]);
    let connection: Connection | null = null;
    let hasLeft = false;
    const dial = network.of(plainStation("reader", true)).connect(name, virtualPort, connectTimeoutMs, {
      resolved: () => undefined,
      connected: (opened) => (connection = opened).write(request),
      failed: () => undefined,
      drain: () => undefined,
      closed: () => undefined,
      data: (chunk) => hasLeft || receive(Buffer.from(chunk).toString("latin1")),
    });
    time.after(1 + this.#random.below(stayMsMax), () => {
      hasLeft = true;
      dial.cancel();
      connection?.close();
      this.#attach(position);
    });
  }

  /** Takes what one connection brings. */
  #receiverFor(position: Position): (text: string) => void {
    let head: string | null = "";
    return (text) => {
      if (head === null) return this.#compare(position, text);
      head += text;
      const [lines, id, offset, fileBytes = "0"] = greeting.exec(head) ?? [];
      if (lines === undefined || head.length < lines.length + Number(fileBytes)) return;
      this.counts[id === undefined ? "stream-continued" : "stream-full-sync"]++;
      if (id !== undefined) Object.assign(position, { id, offset: Number(offset) });
      this.#compare(position, head.slice(lines.length + Number(fileBytes)));
      head = null;
    };
  }

  #compare(position: Position, text: string): void {
    const known = this.#bytes.get(position.id) ?? new Map<number, number>();
    this.#bytes.set(position.id, known);
    for (let at = 0; at < text.length; at++, position.offset++) {
      const byte = known.get(position.offset);
      if (byte === undefined) known.set(position.offset, text.charCodeAt(at));
      else this.counts["stream-bytes-compared"]++;
      assert(
        byte === undefined || byte === text.charCodeAt(at),
        "the same replication stream from all nodes",
      );
    }
  }
}
