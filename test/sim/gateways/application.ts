// All clients of the gateways of a world: the checked load, publishers and subscribers, and a user that is deleted again and again.

import { SeededRandom } from "../../../src/base/random.ts";
import { familiesOf } from "../../workload/families/chapter-families.ts";
import { crossShardFamilies } from "../../workload/families/cross-shard-families.ts";
import { type ChapterMaker, CheckedLoad } from "../workload/checked-load.ts";
import { GatewayClients } from "./gateway-clients.ts";
import type { GatewayWorld } from "./gateway-world.ts";
import { MessageTrial } from "./message-trial.ts";
import { RevocationTrial } from "./revocation-trial.ts";

export interface ApplicationOptions {
  /** Of the checked load, which has as many again for conversations. */
  readonly clients?: number;
  /** Whether the keys of one command are in any slots. */
  readonly isCrossShard?: boolean;
  /** Whether its connections log in as `app` and `admin`, with the password `p`. */
  readonly logsIn?: boolean;
  /** Hash tags whose slots do not migrate. */
  readonly fixedTags?: readonly string[];
}

/** Of the keys of the load. Their slots may migrate. */
export const tags = ["a", "b", "c", "d", "e"];

const answerLimitMs = 30_000;
const deliveryLimitMs = 5000;
const duplicateWaitMs = 50;
const pollMs = 10;

export class Application {
  readonly load: CheckedLoad;
  readonly #world: GatewayWorld;
  readonly #clients: readonly GatewayClients[];
  readonly #messages: MessageTrial;
  readonly #revocations: RevocationTrial;
  /** The publishers and subscribers; null once they have been checked. */
  #listeners: GatewayClients | null;

  /** Connects and starts. The servers must have `notificationSettings`. */
  constructor(world: GatewayWorld, options: ApplicationOptions = {}) {
    const { clients = 1, isCrossShard = false, logsIn = false, fixedTags = [] } = options;
    const newRandom = (): SeededRandom => new SeededRandom(world.whole.random.uint32());
    const clientsOf = (user: string): GatewayClients =>
      new GatewayClients(world, newRandom(), logsIn ? ["AUTH", user, "p"] : null);
    const [workers, listeners, admins] = [clientsOf("app"), clientsOf("app"), clientsOf("admin")];
    const makeChapter: ChapterMaker = (chapter, random, wallTimes) =>
      isCrossShard
        ? crossShardFamilies(chapter, random, tags)
        : familiesOf(chapter, random, { wallTimes, tags });
    this.#world = world;
    this.#clients = [workers, admins];
    this.#listeners = listeners;
    this.#messages = new MessageTrial({
      world,
      clients: listeners,
      random: newRandom(),
      fixedTags,
      movingTag: tags[0]!,
    });
    this.#revocations = new RevocationTrial({ world, admins, random: newRandom(), tags });
    this.load = new CheckedLoad(world.whole, clients, makeChapter, workers);
    for (const part of [this.#messages, this.#revocations, this.load]) part.start();
  }

  get counts(): Record<string, number> {
    return { ...this.#messages.counts, ...this.#revocations.counts };
  }

  /** As `MessageTrial.mark`. */
  readonly markMessages = (): (() => boolean) => this.#messages.mark();

  /** Sends no more, lets time pass until everything is answered and delivered, and checks. */
  finish(): void {
    for (const part of [this.#messages, this.#revocations, this.load]) part.stop();
    this.#until("every command is answered", () => this.load.openCount === 0);
    this.#until("the connections of the deleted user are closed", () => this.#revocations.isIdle);
    this.#until("no blocked client, transaction or lock is left", () => this.#world.leftovers().length === 0);
    this.load.check();
    for (const clients of this.#clients) clients.checkOpen();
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
