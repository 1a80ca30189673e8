// The clients at work: each sends what its generator says, as fast as it is answered or with pauses, alone or in pipelines, until told
// to stop.

import { SeededRandom } from "../../src/base/random.ts";
import type { LoadFamily } from "../workload/family.ts";
import type { Step } from "../workload/step.ts";
import type { Findings } from "./findings.ts";
import type { Fleet } from "./fleet.ts";
import { LoadClient } from "./load-client.ts";
import type { Statistics } from "./statistics.ts";
import { Watchdog } from "../support/watchdog.ts";

export interface LoadOptions {
  /** One for each shard. */
  readonly fleets: readonly Fleet[];
  readonly clients: number;
  readonly seed: number;
  readonly findings: Findings;
  readonly statistics: Statistics;
  /** Of each client after everything that it sends at once; none without it. */
  readonly pauseMs?: number;
}

const pipelineMax = 12;
/**
 * How long clients wait for the replies to what they sent, by turns: some give up soon, others outwait a node that hangs.
 * Those only read, so that no write of theirs holds a reading back.
 */
const patience = [700, 1500, 4000] as const;

interface Worker {
  readonly number: number;
  readonly random: SeededRandom;
  readonly client: LoadClient;
}

export class Load {
  readonly #options: LoadOptions;
  readonly #workers: Worker[];
  #work: Promise<void>[] = [];
  #isStopping = false;
  #tokens = 0;

  constructor(options: LoadOptions) {
    const { fleets, clients, seed, findings, statistics } = options;
    this.#options = options;
    this.#workers = Array.from({ length: clients }, (_, number) => {
      const random = new SeededRandom(seed + 1 + number);
      const patienceMs = patience[number % patience.length] as number;
      const ports = (): readonly number[] => fleets.flatMap((fleet) => fleet.ports);
      const route = (port: number): number =>
        fleets.reduce((found, { network }) => network.nodePort(found), port);
      return {
        number,
        random,
        client: new LoadClient({ number, random, findings, statistics, ports, route, patienceMs }),
      };
    });
  }

  start(families: readonly LoadFamily[]): void {
    this.#isStopping = false;
    this.#options.statistics.start(performance.now());
    this.#work = this.#workers.map((worker) => this.#labour(worker, families));
  }

  /** Resolves when all that was sent has ended. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#options.statistics.stop(performance.now());
    await Promise.all(this.#work);
  }

  /** One command after the other until each is answered; nothing else goes on. False if one is not in time. */
  async insist(steps: readonly (() => Step)[], timeoutMs: number): Promise<boolean> {
    const client = this.#workers[0]?.client;
    using watchdog = new Watchdog("the last reads", timeoutMs);
    for (const step of steps) {
      for (let isDone = false; !isDone;) {
        if (client === undefined || watchdog.hasExpired) return false;
        isDone = (await client.exchange([step()])) !== null;
      }
    }
    return true;
  }

  close(): void {
    for (const { client } of this.#workers) client.close();
  }

  async #labour(worker: Worker, families: readonly LoadFamily[]): Promise<void> {
    const { number, random, client } = worker;
    const read = (): Step => {
      const family = families[random.below(families.length)] as LoadFamily;
      return family.read(random.below(family.objects));
    };
    const work = (): Step => {
      const family = families[random.below(families.length)] as LoadFamily;
      return family.plan(random.below(family.objects), `${number}.${this.#tokens++}`);
    };
    const { pauseMs } = this.#options;
    const isReader = number % patience.length === patience.length - 1;
    const next = isReader ? read : work;
    while (!this.#isStopping) {
      if (!isReader && random.below(2) === 0) {
        const family = families[random.below(families.length)] as LoadFamily;
        const conversation = family.converse(random.below(family.objects), `${number}.${this.#tokens++}`);
        if (conversation !== null) await client.converse(conversation);
      }
      const count = random.below(2) === 0 ? 1 : 1 + random.below(pipelineMax);
      await client.exchange(Array.from({ length: count }, next), read);
      if (pauseMs !== undefined) await Bun.sleep(pauseMs);
    }
  }
}
