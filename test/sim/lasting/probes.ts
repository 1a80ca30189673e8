// The clients of one gateway or forwarding node in a history with lasting faults. Each keeps one command open at a time, checks its reply,
// and records when it was sent and answered.

import type { Random } from "../../../src/base/random.ts";
import { runSteps, type Steps } from "../gateways/steps.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

export interface Exchange {
  readonly command: string;
  readonly isLarge: boolean;
  /** For a blocked command: when its element was pushed; Infinity before that. */
  sentMs: number;
  /** Infinity while it is open. */
  answeredMs: number;
  /** The reply; "closed" if the connection was lost instead. */
  text: string;
}

export interface ProbeOptions {
  readonly target: string;
  readonly tags: readonly string[];
  readonly random: Random;
  /** The value of each key `{tag}large`. */
  readonly largeValue: string;
  readonly largeReaders: number;
  readonly largeWriters: number;
}

type Asking = Generator<number | (() => boolean), string, void>;

const pauseMsMax = 400;

export class Probes {
  readonly target: string;
  readonly exchanges: Exchange[] = [];
  readonly #world: VirtualWorld;
  readonly #options: ProbeOptions;
  readonly #clients: VirtualClient[] = [];
  #isStopped = false;
  #runningCount = 0;

  constructor(world: VirtualWorld, options: ProbeOptions) {
    this.target = options.target;
    this.#world = world;
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#runningCount === 0;
  }

  start(): void {
    const { largeReaders, largeWriters, tags, target } = this.#options;
    for (const tag of tags) {
      this.#run(this.#count(`{${tag}}counter:${target}`));
      this.#run(this.#pop(`{${tag}}queue:${target}`, () => this.#pauseMs));
      this.#run(this.#pop(`{${tag}}idle:${target}`, () => () => this.#isStopped));
    }
    for (let at = 0; at < largeReaders + largeWriters; at++)
      this.#run(this.#transfer(`{${tags[at % tags.length]}}large`, at >= largeReaders));
  }

  /** The open commands are still answered, and the blocked ones get an element. */
  stop(): void {
    this.#isStopped = true;
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  #connect(): VirtualClient {
    this.#clients.push(this.#world.connect(this.target));
    return this.#clients.at(-1)!;
  }

  #run(steps: Steps): void {
    this.#runningCount++;
    const counted = function* (ended: () => void): Steps {
      yield* steps;
      ended();
    };
    runSteps(
      this.#world,
      counted(() => this.#runningCount--),
    );
  }

  *#count(key: string): Steps {
    const client = this.#connect();
    for (let [low, high] = [0, 0]; !this.#isStopped && !client.isOver; yield this.#pauseMs) {
      const step = this.#options.random.below(2);
      const text = yield* this.#ask(client, step === 1 ? ["INCR", key] : ["GET", key]);
      if (isUnknown(text)) high += step;
      if (isFailure(text)) continue;
      const value = text === "(nil)" ? 0 : Number(text);
      if (!(value >= low + step && value <= high + step)) throw new Error(`${key} is ${text} after ${low}`);
      high += step;
      low = value;
    }
  }

  *#pop(key: string, wait: () => number | (() => boolean)): Steps {
    const [worker, pusher] = [this.#connect(), this.#connect()];
    for (let number = 1; !this.#isStopped && !worker.isOver; number++) {
      const pop = this.#send(worker, ["BLPOP", key, "0"]);
      pop.sentMs = Infinity;
      yield wait();
      // After a failure, it is not known whether the list has an element.
      if (isFailure(yield* this.#ask(pusher, ["RPUSH", key, String(number)]))) return;
      pop.sentMs = Math.min(pop.answeredMs, this.#world.time.nowMs);
      yield () => pop.answeredMs < Infinity;
      if (isFailure(pop.text)) return;
      if (pop.text !== `[${key}, ${number}]`) throw new Error(`element ${number} of ${key} is ${pop.text}`);
    }
  }

  *#transfer(key: string, isWrite: boolean): Steps {
    const { largeValue } = this.#options;
    const client = this.#connect();
    for (yield 4 * this.#pauseMs; !this.#isStopped && !client.isOver; yield 2000 + 4 * this.#pauseMs) {
      const text = yield* this.#ask(client, isWrite ? ["SET", key, largeValue] : ["GET", key]);
      if (!isFailure(text) && text !== (isWrite ? "OK" : "large"))
        throw new Error(`${key} is ${text.slice(0, 40)}`);
    }
  }

  *#ask(client: VirtualClient, args: readonly string[]): Asking {
    const exchange = this.#send(client, args);
    yield () => exchange.answeredMs < Infinity;
    return exchange.text;
  }

  #send(client: VirtualClient, args: readonly string[]): Exchange {
    const { time } = this.#world;
    const command = args.slice(0, 2).join(" ");
    const exchange = {
      command,
      isLarge: command.endsWith("large"),
      sentMs: time.nowMs,
      answeredMs: Infinity,
      text: "",
    };
    this.exchanges.push(exchange);
    client.send(args, (reply) => {
      const text = reply === null ? "closed" : textOf(reply);
      exchange.answeredMs = time.nowMs;
      exchange.text = text === this.#options.largeValue ? "large" : text;
    });
    return exchange;
  }

  get #pauseMs(): number {
    return this.#options.random.below(pauseMsMax);
  }
}

export function isFailure(text: string): boolean {
  return text.startsWith("-") || text === "closed";
}

export function isUnknown(text: string): boolean {
  return text.startsWith("-TIMEOUT") || text === "closed";
}
