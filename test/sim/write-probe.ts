// A client that tries everywhere until somebody has acknowledged its write.

import type { ReplyValue } from "../../src/resp/reply-parser.ts";
import { textOf, type VirtualClient } from "./world/virtual-client.ts";
import type { VirtualWorld } from "./world/virtual-world.ts";

const retryMs = 2;

export class WriteProbe {
  isAcknowledged = false;
  readonly #world: VirtualWorld;
  readonly #patienceMs: number;
  #isOver = false;
  #next = 0;
  #client: VirtualClient | null = null;

  /** Gives up on a node after `patienceMs`; begins with the machine called `first`, if there is one. */
  constructor(world: VirtualWorld, patienceMs: number, first: string | null = null) {
    this.#world = world;
    this.#patienceMs = patienceMs;
    this.#try(first);
  }

  stop(): void {
    this.#isOver = true;
    this.#client?.close();
  }

  #try(wanted: string | null): void {
    if (this.#isOver) return;
    const { time, network } = this.#world;
    const running = this.#world.running.filter(({ process }) => process?.isStandingStill === false);
    const target = wanted ?? running[this.#next++ % Math.max(1, running.length)]?.name;
    if (target === undefined) return void time.after(retryMs, () => this.#try(null));
    const client = this.#world.connect(target);
    this.#client = client;
    let isOpen = true;
    const settle = (reply: ReplyValue | null): void => {
      if (!isOpen) return;
      isOpen = false;
      timer.cancel();
      client.close();
      const text = reply === null ? "" : textOf(reply);
      if (text === "OK") this.isAcknowledged = true;
      else {
        const address = /^-MOVED \d+ (\w+):/.exec(text)?.[1] ?? "";
        time.after(retryMs, () => this.#try(network.machineAt(address) || null));
      }
    };
    const timer = time.after(this.#patienceMs, () => settle(null));
    client.send(["SET", "probe", "1"], settle);
  }
}
