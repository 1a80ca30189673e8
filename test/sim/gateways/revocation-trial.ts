// Deletes a user again and again while it has a client that sends commands, a blocked client and a subscriber on each gateway. Once the
// deletion is acknowledged, their connections must be closed, none of their later commands may run, and they must get nothing that was
// written or published later. In half of the rounds the user is created again at once, with the same password.

import type { Random } from "../../../src/base/random.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import { type GatewayClients, sendChecked } from "./gateway-clients.ts";
import type { GatewayWorld } from "./gateway-world.ts";
import { Subscriber } from "./subscriber.ts";
import { runSteps, type Steps } from "./steps.ts";

export interface RevocationTrialOptions {
  readonly world: GatewayWorld;
  /** Of a user who may change users. */
  readonly admins: GatewayClients;
  readonly random: Random;
  readonly tags: readonly string[];
}

interface Round {
  readonly key: string;
  readonly queue: string;
  readonly channel: string;
  stage: "allowed" | "deleting" | "deleted";
}

const create = [
  "ACL",
  "SETUSER",
  "guest",
  "on",
  ">p",
  "~*secret*",
  "&secret*",
  "+@read",
  "+@write",
  "+@pubsub",
  "+hello",
];
const secret = "after the deletion";
const pauseMsMax = 300;
const commandPauseMsMax = 20;

export class RevocationTrial {
  /** Whether no round is under way. */
  isIdle = true;
  readonly #options: RevocationTrialOptions;
  #isRunning = false;
  #rounds = 0;

  constructor(options: RevocationTrialOptions) {
    this.#options = options;
  }

  get counts(): Record<string, number> {
    return { revocation: this.#rounds };
  }

  start(): void {
    this.#isRunning = true;
    this.isIdle = false;
    runSteps(this.#options.world.whole, this.#allRounds());
  }

  /** The round that is under way is completed. */
  stop(): void {
    this.#isRunning = false;
  }

  *#allRounds(): Steps {
    const { admins, random, tags } = this.#options;
    const [admin, writer] = [admins.connect(), admins.connect()];
    while (this.#isRunning) {
      const name = `secret:${++this.#rounds}`;
      const key = `{${tags[random.below(tags.length)]}}${name}`;
      yield* this.#round({ key, queue: `${key}:queue`, channel: name, stage: "allowed" }, admin, writer);
    }
    this.isIdle = true;
  }

  *#round(round: Round, admin: VirtualClient, writer: VirtualClient): Steps {
    const { world, random } = this.#options;
    sendChecked(admin, create);
    yield () => admin.openCount === 0;
    const guests = world.gateways.map(
      ({ name }) => [this.#logIn(name), this.#logIn(name), this.#logIn(name)] as const,
    );
    yield () => guests.flat().every(({ openCount }) => openCount === 0);
    const subscribers = guests.map(([busy, blocked, listening]) => {
      this.#keepSending(busy, round);
      this.#send(blocked, ["BLPOP", round.queue, "0"], round);
      return new Subscriber(listening, ["SUBSCRIBE", round.channel], random.below(2) === 0 ? 2 : 3);
    });
    yield () => subscribers.every(({ isConfirmed }) => isConfirmed);
    yield random.below(pauseMsMax);
    round.stage = "deleting";
    sendChecked(admin, ["ACL", "DELUSER", "guest"], () => {
      round.stage = "deleted";
      sendChecked(writer, ["PUBLISH", round.channel, secret]);
      sendChecked(writer, ["SET", round.key, secret]);
      sendChecked(writer, ["RPUSH", round.queue, secret]);
    });
    if (random.below(2) === 0) sendChecked(admin, create);
    yield () => {
      const served = subscribers.find(({ messages }) => messages.length > 0);
      if (served !== undefined)
        throw new Error(`${served.describe()} got a message after its user was deleted`);
      return admin.openCount + writer.openCount === 0 && guests.flat().every(({ isOver }) => isOver);
    };
  }

  #logIn(gateway: string): VirtualClient {
    const client = this.#options.world.whole.connect(gateway);
    sendChecked(client, ["AUTH", "guest", "p"]);
    return client;
  }

  #keepSending(client: VirtualClient, round: Round): void {
    const { world, random } = this.#options;
    if (client.isOver) return;
    const args = random.below(2) === 0 ? ["GET", round.key] : ["INCR", `${round.key}:count`];
    this.#send(client, args, round, () =>
      world.whole.time.after(random.below(commandPauseMsMax), () => this.#keepSending(client, round)),
    );
  }

  #send(client: VirtualClient, args: readonly string[], round: Round, done?: () => void): void {
    const isTooLate = round.stage === "deleted";
    client.send(args, (reply) => {
      const text = reply === null ? "a closed connection" : textOf(reply);
      const isServed = reply !== null && reply.kind !== "error";
      if (isServed ? isTooLate || text.includes(secret) : round.stage === "allowed") {
        const user = isServed ? "a deleted user" : "a user that exists";
        throw new Error(`${user} got ${text} for ${args.join(" ")} at ${client.target}`);
      }
      done?.();
    });
  }
}
