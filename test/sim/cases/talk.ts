// A connection to a node of a virtual world, for cases that send commands as lines and compare the replies as text.

import { splitArguments } from "../../../src/base/split-arguments.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

export class Talk {
  /** Push messages are returned among the replies, each before the next reply. */
  showsPushes = false;
  readonly #world: VirtualWorld;
  readonly #client: VirtualClient;
  readonly #answers: string[] = [];

  /** Connects, and runs `first`. */
  constructor(world: VirtualWorld, target: string, ...first: readonly string[]) {
    this.#world = world;
    this.#client = world.connect(target);
    this.ask(...first);
  }

  /** Push messages since the last call. */
  takePushes(): string[] {
    return this.#client.pushes.splice(0).map(textOf);
  }

  /** In RESP3, where the confirmation is a push message. */
  subscribe(channel: string, command = "SUBSCRIBE"): void {
    this.#client.send([command, channel], null);
    this.#world.runUntil("the confirmation", () => this.takePushes().length > 0);
  }

  /** Sends a pipeline without waiting for the replies. */
  send(...lines: readonly string[]): void {
    for (const line of lines)
      this.#client.send(splitArguments(line) ?? [], (reply) => {
        if (this.showsPushes) this.#answers.push(...this.takePushes());
        this.#answers.push(reply === null ? "lost" : textOf(reply));
      });
  }

  /** The replies that have come since the last call, without waiting for more. */
  takeReplies(): string[] {
    return this.#answers.splice(0);
  }

  /** Sends a pipeline, and returns all replies that were open. */
  ask(...lines: readonly string[]): string[] {
    this.send(...lines);
    this.#world.runUntil("all replies", () => this.#client.openCount === 0);
    return this.#answers.splice(0);
  }
}
