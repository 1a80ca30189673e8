// A history whose faults are never repaired (lasting-faults.ts), so that a command cannot pass by waiting for the repair.
//
//   · The clients of a gateway get every reply within a time limit, and no error. That includes commands from before the faults.
//   · So do the clients of a node that is linked to the leaders, except for errors during the elections.
//   · Once the elections are over, a small command does not wait for another client's large reply.
//   · `vlot doctor` names each node that is stopped, and each pair of nodes without a link.

import { messageOf } from "../../../src/base/message-of.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { type HistoryOptions, resultWithout, type SeedResult } from "../history.ts";
import { doctor } from "../machines/operator-view.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import { LastingFaults, megabits } from "./lasting-faults.ts";
import { type Exchange, isFailure, Probes } from "./probes.ts";

const electionMs = 400;
/** The longest pause that the faults of one history may cause. */
const pauseMsMax = 12 * electionMs;
/** For a small command after that. */
const smallMsMax = 1000;
const observedMs = 6000;
const timeouts = {
  "leader-wait-timeout": String(pauseMsMax),
  "proxy-response-timeout": "2000",
};
const serverModes = [{ "follower-mode": "standalone" }, { standalone: "yes" }];
/** As the buffers of a real socket. */
const pipeBytes = 2 * 1024 * 1024;

export async function runLivenessSeed(
  seed: number,
  { traceLinesMax = 0 }: HistoryOptions = {},
): Promise<SeedResult> {
  const history = new LivenessHistory(seed, traceLinesMax);
  const failure = await history.run().then(() => null, messageOf);
  const { time, trace, invariants, machines } = history.world.whole;
  const sent = history.probes.flatMap(({ exchanges }) => exchanges);
  const acknowledged = sent.filter(({ text }) => text !== "" && !isFailure(text)).length;
  return {
    ...resultWithout(seed, failure),
    ...{ hash: trace.hash, lines: trace.lines, virtualMs: time.nowMs, events: time.eventCount },
    ...{ machines: machines.length, elections: invariants.elections, faults: history.counts },
    workload: { sent: sent.length, acknowledged, unknown: sent.length - acknowledged, undecided: 0 },
  };
}

class LivenessHistory {
  readonly world: GatewayWorld;
  readonly probes: Probes[] = [];
  readonly counts: Record<string, number> = {};
  readonly #random: SeededRandom;
  readonly #tags: readonly string[];
  readonly #largeValue: string;
  readonly #large: { readonly largeReaders: number; readonly largeWriters: number };
  #faults: readonly LastingFaults[] = [];
  /** When the last fault has struck. */
  #struckMs = 0;

  constructor(seed: number, traceLinesMax: number) {
    const random = (this.#random = new SeededRandom(seed));
    const shards = [1, 1, 2, 3][seed % 4]!;
    const machines = shards === 1 && random.below(3) === 0 ? 5 : 3;
    const settings = {
      ...timeouts,
      "election-timeout": String(electionMs),
      ...serverModes[random.below(serverModes.length)],
    };
    const hasWitness = random.below(2) === 0;
    this.world = new GatewayWorld({ seed, shards, machines, hasWitness, settings, traceLinesMax });
    this.#tags = ["x", "y", "z"].slice(0, shards);
    // One value, or many, that take longer on a slow link than `proxy-response-timeout`.
    const isOne = random.below(2) === 0;
    this.#largeValue = "0123456789abcdef".repeat(isOne ? 90_000 : 12_000);
    this.#large = { largeReaders: isOne ? 1 : 10, largeWriters: random.below(3) === 0 ? 1 : 0 };
  }

  async run(): Promise<void> {
    const { whole, shards } = this.world;
    this.#setUp();
    this.#faults = shards.map(
      (shard) => new LastingFaults(this.world, shard, this.#newRandom(), this.counts),
    );
    this.#startProbes();
    whole.run(500 + this.#random.below(500));
    const strikes = this.#faults.flatMap((faults) => faults.draw());
    while (strikes.length > 0) {
      strikes.splice(this.#random.below(strikes.length), 1)[0]!();
      whole.run(this.#random.below(electionMs / 2));
    }
    this.#struckMs = whole.time.nowMs;
    whole.run(pauseMsMax + observedMs);
    for (const probes of this.probes) probes.stop();
    const served = this.probes.filter(({ target }) => this.#hasPath(target));
    const untilMs = whole.time.nowMs + this.#limitMs({ isLarge: true, sentMs: 0 });
    while (whole.time.nowMs <= untilMs && !served.every(({ isIdle }) => isIdle)) whole.run(50);
    for (const probes of served) this.#check(probes);
    for (const faults of this.#faults) await this.#checkDoctor(faults);
  }

  #setUp(): void {
    const { whole, shards } = this.world.form();
    if (shards.length > 1) for (const [at, tag] of this.#tags.entries()) this.world.migrate(tag, at);
    for (let left = 1 + this.#random.below(2); left > 0; left--)
      this.world.addGateway({
        seeds: shards[this.#random.below(shards.length)]!.machines,
        settings: timeouts,
      });
    whole.network.character = { ...usualNetwork, pipeBytes };
    for (const tag of this.#tags) whole.expectCall("g1", ["SET", `{${tag}}large`, this.#largeValue], /^OK$/);
  }

  #startProbes(): void {
    const { whole, gateways } = this.world;
    const nodes = this.#faults[0]!.core.filter(({ process }) => !process!.node.isWitness);
    for (const { name } of [...gateways, nodes[this.#random.below(nodes.length)]!]) {
      const options = { target: name, tags: this.#tags, largeValue: this.#largeValue, ...this.#large };
      this.probes.push(new Probes(whole, { ...options, random: this.#newRandom() }));
      this.probes.at(-1)!.start();
    }
  }

  /** A gateway always has one, through the core. A node needs a link to its own leader. */
  #hasPath(target: string): boolean {
    const [faults] = this.#faults as [LastingFaults];
    const node = faults.core.find(({ name }) => name === target);
    const { leader } = this.world.shards[0]!;
    return node === undefined || leader === undefined || faults.areLinked(node, leader);
  }

  #check({ exchanges, target }: Probes): void {
    const { whole, gateways } = this.world;
    const isGateway = gateways.some(({ name }) => name === target);
    for (const exchange of exchanges) {
      const { answeredMs, command, sentMs, text } = exchange;
      const what = `${command}, sent to ${target} at ${Math.round(sentMs)} ms,`;
      const tookMs = Math.round(Math.min(answeredMs, whole.time.nowMs) - sentMs);
      if (tookMs > this.#limitMs(exchange))
        throw new Error(
          `${what} ${text === "" ? "has no reply" : "was answered"} after ${tookMs} ms; ${whole.describe()}`,
        );
      // A node cannot see that another shard is still replicating a large write.
      const mayTimeOut = text.startsWith("-TIMEOUT") && this.#replicationMs > 0;
      const mayFail = !isGateway && (mayTimeOut || answeredMs <= this.#struckMs + pauseMsMax + smallMsMax);
      if (isFailure(text) && !mayFail)
        throw new Error(`${what} got ${text} at ${Math.round(answeredMs)} ms; ${whole.describe()}`);
    }
  }

  #limitMs({ isLarge, sentMs }: Pick<Exchange, "isLarge" | "sentMs">): number {
    const { largeReaders, largeWriters } = this.#large;
    // An election makes a transfer start over, and the clients of two gateways may share one relay.
    const transferMs = isLarge ? 3 * (largeReaders + largeWriters) * this.#valueMs : 0;
    const pauseMs = Math.max(0, Math.min(pauseMsMax, this.#struckMs + pauseMsMax - sentMs));
    return smallMsMax + pauseMs + this.#replicationMs + transferMs;
  }

  get #valueMs(): number {
    return this.#largeValue.length / (125 * megabits.min);
  }

  /** All commands wait while a large write is replicated over a slow link that the majority needs. */
  get #replicationMs(): number {
    return "slow-node" in this.counts ? 2 * this.probes.length * this.#large.largeWriters * this.#valueMs : 0;
  }

  async #checkDoctor(faults: LastingFaults): Promise<void> {
    const { whole, shards } = this.world;
    const { machines } = shards[this.#faults.indexOf(faults)]!;
    const texts = (await doctor(whole, faults.core[0])).map(({ text }) => text);
    const names = (...nodes: readonly VirtualMachine[]): boolean =>
      texts.some((text) => nodes.every(({ name }) => text.includes(`${name}:`)));
    const running = machines.filter((machine) => !faults.stopped.has(machine));
    const broken = [
      ...Array.from(faults.stopped, (machine) => [machine]),
      ...running.flatMap((one) =>
        running.flatMap((other) => (faults.areLinked(one, other) ? [] : [[one, other]])),
      ),
    ];
    const missed = broken.find((nodes) => !names(...nodes));
    if (missed !== undefined)
      throw new Error(
        `vlot doctor does not name ${missed.map(({ name }) => name).join(" and ")}: ${JSON.stringify(texts)}`,
      );
    const hasSlowLinks = "slow-node" in this.counts;
    if (broken.length === 0 && !hasSlowLinks && texts.some((text) => !/gateway/i.test(text)))
      throw new Error(`vlot doctor reports a shard without faults: ${JSON.stringify(texts)}`);
  }

  #newRandom(): SeededRandom {
    return new SeededRandom(this.#random.uint32());
  }
}
