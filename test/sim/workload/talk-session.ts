// One client that needs a connection for itself: it holds one conversation after the other, sometimes on the same connection,
// and may wait for an answer for ever. What it is refused it does not ask again; it goes elsewhere.

import { assert } from "../../../src/base/assert.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import type { Conversation } from "../../workload/conversation.ts";
import { type Step, verdictOf } from "../../workload/step.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { VirtualProcess } from "../world/virtual-process.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import { type Ending, verdictWithout } from "./load-session.ts";

/** What it talks about. */
export interface Topic {
  readonly conversation: Conversation;
  /** A command of another client that ends the waiting; null where nobody waits. */
  readonly relieve: (token: string) => Step | null;
}

export interface TalkOptions {
  readonly number: number;
  readonly world: VirtualWorld;
  readonly random: SeededRandom;
  /** The one connection of a client that never gives up or reconnects; without it, the client connects to any machines. */
  readonly connection?: VirtualClient | undefined;
  readonly nextTopic: () => Topic;
  /** A time that is later than all it gave before. */
  readonly now: () => number;
  readonly ended: (step: Step, ending: Ending) => void;
}

const pauseMsMax = 60;
const lookEveryMs = 100;
/** Of so many conversations one is broken off when it takes longer than that. */
const impatientOneIn = 4;
const impatientMsMax = 600;

export class TalkSession {
  /** Null before the first. */
  topic: Topic | null = null;
  readonly #options: TalkOptions;
  #client: VirtualClient | null = null;
  #server: VirtualProcess | null = null;
  #target: string;
  #isTalking = false;
  #giveUpAtMs = Infinity;

  constructor(options: TalkOptions) {
    this.#options = options;
    this.#client = options.connection ?? null;
    this.#target = this.#anyMachine();
  }

  get openCount(): number {
    return this.#client?.openCount ?? 0;
  }

  start(): void {
    this.#isTalking = true;
    this.#pauseThenTalk();
    if (this.#options.connection === undefined) this.#watchServer();
  }

  /** Says nothing new; what it has asked is still answered. */
  stop(): void {
    this.#isTalking = false;
  }

  #anyMachine(): string {
    const { world, random } = this.#options;
    return (world.machines[random.below(world.machines.length)] as { name: string }).name;
  }

  #pauseThenTalk(): void {
    const { world, random } = this.#options;
    world.time.after(random.below(pauseMsMax), () => {
      if (this.#isTalking) this.#talk();
    });
  }

  #watchServer(): void {
    const { world } = this.#options;
    const client = this.#client;
    const isDead = client !== null && world.machine(client.target).process !== this.#server;
    if (isDead || (this.openCount > 0 && world.time.nowMs > this.#giveUpAtMs)) client?.close();
    if (this.#isTalking || this.openCount > 0) world.time.after(lookEveryMs, () => this.#watchServer());
  }

  #talk(): void {
    const { world, random, nextTopic } = this.#options;
    if (this.#client === null || (this.#client.isOver && this.#options.connection === undefined)) {
      this.#client = world.connect(this.#target);
      this.#server = world.machine(this.#target).process;
    }
    const isPatient = random.below(impatientOneIn) > 0;
    this.#giveUpAtMs = isPatient ? Infinity : world.time.nowMs + random.below(impatientMsMax);
    this.topic = nextTopic();
    this.#goOn(this.#client, this.topic.conversation, []);
  }

  #goOn(client: VirtualClient, conversation: Conversation, replies: readonly ReplyValue[]): void {
    const next = conversation.next(replies);
    if (next.done === true) return this.#pauseThenTalk();
    const steps = next.value;
    assert(steps.length > 0, "a conversation in which something is said");
    const answers: ReplyValue[] = [];
    let open = steps.length;
    let error: string | null = null;
    for (const step of steps) {
      this.#send(client, step, (reply, ending) => {
        if (ending.kind !== "answered") error = ending.text;
        if (reply !== null) answers.push(reply);
        if (--open > 0) return;
        if (error === null) return this.#goOn(client, conversation, answers);
        this.#goElsewhere(client, error);
        this.#pauseThenTalk();
      });
    }
  }

  #send(
    client: VirtualClient,
    step: Step,
    answered: (reply: ReplyValue | null, ending: Ending) => void,
  ): void {
    const { number, now, ended } = this.#options;
    const open = step.sent(number, now());
    client.send(step.args, (reply) => {
      const verdict = reply === null ? verdictWithout(client) : verdictOf(reply);
      const text = reply === null ? "" : textOf(reply);
      let ending: Ending;
      if (reply !== null && verdict === "answered") {
        if (!open.answered(reply, now()))
          throw new Error(`${client.target} answers ${step.args.join(" ")} with what it cannot: ${text}`);
        ending = { kind: "answered", reply };
      } else {
        if (verdict === "refused") open.refused();
        else open.unknown();
        ending =
          reply === null && client.hasLeft
            ? { kind: "given up", text: "" }
            : { kind: verdict === "refused" ? "refused" : "unknown", text };
      }
      ended(step, ending);
      answered(reply, ending);
    });
  }

  #goElsewhere(client: VirtualClient, text: string): void {
    if (client === this.#options.connection) return;
    const address = /^-MOVED \d+ (\w+):/.exec(text)?.[1] ?? "";
    this.#target = this.#options.world.network.machineAt(address) || this.#anyMachine();
    client.close();
  }
}
