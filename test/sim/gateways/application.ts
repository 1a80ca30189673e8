// All clients of the gateways of a world: the checked load, publishers and subscribers.

import { SeededRandom } from "../../../src/base/random.ts";
import { familiesOf } from "../../workload/families/chapter-families.ts";
import { crossShardFamilies } from "../../workload/families/cross-shard-families.ts";
import { type ChapterMaker, CheckedLoad } from "../workload/checked-load.ts";
import { GatewayClients } from "./gateway-clients.ts";
import type { GatewayWorld } from "./gateway-world.ts";
import { MessageTrial } from "./message-trial.ts";

export interface ApplicationOptions {
  /** Whether the keys of one command are in any slots. */
  readonly isCrossShard?: boolean;
  /** Hash tags whose slots do not migrate. */
  readonly fixedTags?: readonly string[];
}

/** Of the keys of the load. Their slots may migrate. */
const tags = ["a", "b", "c", "d", "e"];

const answerLimitMs = 30_000;
const deliveryLimitMs = 5000;
const duplicateWaitMs = 50;
const pollMs = 10;

export class Application {
  readonly load: CheckedLoad;
  readonly #world: GatewayWorld;
  readonly #workers: GatewayClients;
  readonly #messages: MessageTrial;
  /** The publishers and subscribers; null once they have been checked. */
  #listeners: GatewayClients | null;

  /** Connects and starts. The servers must have `notificationSettings`. */
  constructor(world: GatewayWorld, options: ApplicationOptions = {}) {
    const { isCrossShard = false, fixedTags = [] } = options;
    const newRandom = (): SeededRandom => new SeededRandom(world.whole.random.uint32());
    const [workers, listeners] = [0, 1].map(() => new GatewayClients(world, newRandom()));
    const makeChapter: ChapterMaker = (chapter, random, wallTimes) =>
      isCrossShard
        ? crossShardFamilies(chapter, random, tags)
        : familiesOf(chapter, random, { wallTimes, tags });
    this.#world = world;
    this.#workers = workers;
    this.#listeners = listeners;
    this.#messages = new MessageTrial({
      world,
      clients: listeners,
      random: newRandom(),
      fixedTags,
      movingTag: tags[0]!,
    });
    this.load = new CheckedLoad(world.whole, 1, makeChapter, workers);
    for (const part of [this.#messages, this.load]) part.start();
  }

  /** Sends no more, lets time pass until everything is answered and delivered, and checks. */
  finish(): void {
    for (const part of [this.#messages, this.load]) part.stop();
    this.#until("every command is answered", () => this.load.openCount === 0);
    this.#until("no blocked client, transaction or lock is left", () => this.#world.leftovers().length === 0);
    this.load.check();
    this.#workers.checkOpen();
    this.finishMessages();
  }

  /** The same for the publishers and subscribers only. Later calls do nothing. */
  finishMessages(): void {
    const listeners = this.#listeners;
    if (listeners === null) return;
    this.#listeners = null;
    this.#messages.stop();
    this.#until("every message is acknowledged", () => this.#messages.isAnswered);
    for (let leftMs = deliveryLimitMs; leftMs > 0 && !this.#messages.isDelivered; leftMs -= pollMs)
      this.#world.whole.run(pollMs);
    this.#world.whole.run(duplicateWaitMs);
    this.#messages.check();
    listeners.checkOpen();
  }

  #until(what: string, condition: () => boolean): void {
    this.#world.whole.runUntil(what, condition, answerLimitMs);
  }
}
