// Publishers and subscribers on gateways: channels, patterns, shard channels and keyspace notifications. Each subscriber must get each
// acknowledged message once, and those of one publisher on one topic in the order in which they were sent.
//
// Messages of different shards have no order (docs/reference/differences.md). So the topics of slots that migrate are checked for loss and
// duplicates only, and each shard also has topics in a slot that stays.

import type { Random } from "../../../src/base/random.ts";
import type { VirtualClient } from "../world/virtual-client.ts";
import { type GatewayClients, sendChecked } from "./gateway-clients.ts";
import type { GatewayWorld } from "./gateway-world.ts";
import { Subscriber } from "./subscriber.ts";

interface Topic {
  readonly isOrdered: boolean;
  readonly subscriptions: readonly (readonly string[])[];
  /** The command that causes a message with this token. */
  readonly publish: (token: string) => readonly string[];
  /** Tokens are `<publisher>.<number>`, with numbers that grow. */
  readonly sent: string[];
}

export interface MessageTrialOptions {
  readonly world: GatewayWorld;
  readonly clients: GatewayClients;
  readonly random: Random;
  /** Hash tags whose slots stay on their shards, and one whose slot migrates. */
  readonly fixedTags: readonly string[];
  readonly movingTag: string;
}

/** The servers need this for the notifications. */
export const notificationSettings = { "notify-keyspace-events": "K$" };

const publishers = 2;
const pipelineMax = 4;
const pauseMsMax = 30;

export class MessageTrial {
  readonly #options: MessageTrialOptions;
  readonly #topics: readonly Topic[];
  readonly #subscribers: { readonly subscriber: Subscriber; readonly topic: Topic }[] = [];
  #isPublishing = false;
  #sent = 0;
  #acknowledged = 0;

  constructor(options: MessageTrialOptions) {
    this.#options = options;
    this.#topics = [
      channelTopic(),
      ...options.fixedTags.flatMap((tag) => slotTopics(tag, true)),
      ...slotTopics(options.movingTag, false),
    ];
  }

  /** Lets time pass until all subscriptions are confirmed. */
  start(): void {
    const { world, clients, random } = this.#options;
    for (const { name } of world.gateways)
      for (const topic of this.#topics)
        for (const command of topic.subscriptions) {
          const subscriber = new Subscriber(clients.connect(name), command, random.below(2) === 0 ? 2 : 3);
          this.#subscribers.push({ subscriber, topic });
        }
    world.whole.runUntil("all subscriptions are confirmed", () =>
      this.#subscribers.every(({ subscriber }) => subscriber.isConfirmed),
    );
    this.#isPublishing = true;
    for (let number = 0; number < publishers; number++) this.#publish(clients.connect(), number);
  }

  stop(): void {
    this.#isPublishing = false;
  }

  get isAnswered(): boolean {
    return this.#acknowledged === this.#sent;
  }

  get isDelivered(): boolean {
    return this.#subscribers.every(
      ({ subscriber, topic }) => subscriber.messages.length >= topic.sent.length,
    );
  }

  check(): void {
    for (const { subscriber, topic } of this.#subscribers) {
      const tokens = subscriber.messages.map(({ channel, payload }) =>
        channel.startsWith("__keyspace@") ? channel.split(":").at(-1)! : payload,
      );
      const problem = problemOf(topic, tokens);
      const closed = subscriber.client.isOver ? "was disconnected, and " : "";
      if (problem !== null) throw new Error(`${subscriber.describe()} ${closed}${problem}`);
    }
  }

  #publish(client: VirtualClient, publisher: number): void {
    const { world, random } = this.#options;
    if (!this.#isPublishing) return;
    for (let left = 1 + random.below(pipelineMax); left > 0; left--) {
      const topic = this.#topics[random.below(2) === 0 ? 0 : random.below(this.#topics.length)]!;
      this.#send(client, publisher, topic, () => {
        if (client.openCount === 0)
          world.whole.time.after(random.below(pauseMsMax), () => this.#publish(client, publisher));
      });
    }
  }

  #send(client: VirtualClient, publisher: number, topic: Topic, done?: () => void): void {
    const token = `${publisher}.${++this.#sent}`;
    topic.sent.push(token);
    sendChecked(client, topic.publish(token), () => {
      this.#acknowledged++;
      done?.();
    });
  }
}

function channelTopic(): Topic {
  return {
    isOrdered: true,
    subscriptions: [
      ["SUBSCRIBE", "news"],
      ["PSUBSCRIBE", "ne*"],
    ],
    publish: (token) => ["PUBLISH", "news", token],
    sent: [],
  };
}

function slotTopics(tag: string, isOrdered: boolean): Topic[] {
  const channel = `{${tag}}channel`;
  const prefix = `{${tag}}notified:`;
  return [
    {
      isOrdered,
      subscriptions: [["SSUBSCRIBE", channel]],
      publish: (token) => ["SPUBLISH", channel, token],
      sent: [],
    },
    {
      isOrdered,
      subscriptions: [["PSUBSCRIBE", `__keyspace@0__:${prefix}*`]],
      publish: (token) => ["SET", prefix + token, ""],
      sent: [],
    },
  ];
}

function problemOf({ sent, isOrdered }: Topic, received: readonly string[]): string | null {
  const missing = new Set(sent);
  const lastNumbers = new Map<string, number>();
  for (const token of received) {
    if (!missing.delete(token))
      return `got message ${token} ${sent.includes(token) ? "twice" : "of another topic"}`;
    const [publisher = "", number] = token.split(".");
    const last = lastNumbers.get(publisher) ?? 0;
    if (isOrdered && Number(number) < last) return `got message ${token} after ${publisher}.${last}`;
    lastNumbers.set(publisher, Number(number));
  }
  return missing.size === 0
    ? null
    : `missed ${missing.size} of ${sent.length} messages: ${[...missing].slice(0, 8).join(" ")}`;
}
