// What must hold in a history whose faults are never repaired:
//
//   · The clients of a gateway get every reply within a time limit, and no error. That includes commands from before the faults.
//   · So do the clients of a node that is linked to the leaders, except for errors during the elections.
//   · Once the elections are over, a small command does not wait for another client's large reply.
//   · `vlot doctor` names each node that is stopped, and each pair of nodes without a link. It tells of dropped packets, and removes no
//     node for them.

import { messageOf } from "../../../src/base/message-of.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import type { GatewayWorld } from "../gateways/gateway-world.ts";
import { resultWithout, type SeedResult } from "../history.ts";
import { doctor } from "../machines/operator-view.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import { type LastingFaults, megabits } from "./lasting-faults.ts";
import { type Exchange, isFailure, isUnknown, Probes } from "./probes.ts";

export const electionMs = 400;
/** The longest pause that the faults of one history may cause. */
const pauseMsMax = 12 * electionMs;
/** For a small command after that. */
const smallMsMax = 1000;
const observedMs = 6000;
export const timeouts = {
  "leader-wait-timeout": String(pauseMsMax),
  "proxy-response-timeout": "2000",
};
/** As the buffers of a real socket. */
const pipeBytes = 2 * 1024 * 1024;

/** Runs a history. */
export async function resultOf(
  seed: number,
  history: ProgressCheck,
  run: () => Promise<void>,
): Promise<SeedResult> {
  const failure = await run().then(() => null, messageOf);
  const { time, trace, machines } = history.world.whole;
  const sent = history.probes.flatMap(({ exchanges }) => exchanges);
  const acknowledged = sent.filter(({ text }) => text !== "" && !isFailure(text)).length;
  return {
    ...resultWithout(seed, failure),
    ...{ hash: trace.hash, lines: trace.lines, virtualMs: time.nowMs, events: time.eventCount },
    ...{ machines: machines.length, faults: history.counts },
    workload: { sent: sent.length, acknowledged, unknown: sent.length - acknowledged, undecided: 0 },
  };
}

export class ProgressCheck {
  readonly world: GatewayWorld;
  readonly probes: Probes[] = [];
  readonly counts: Record<string, number> = {};
  readonly #random: SeededRandom;
  /** A hash tag on each shard. */
  readonly tags: readonly string[];
  readonly #largeValue: string;
  readonly #large: { readonly largeReaders: number; readonly largeWriters: number };
  /** When the last fault has struck. */
  #struckMs = 0;

  constructor(world: GatewayWorld, random: SeededRandom, tags: readonly string[]) {
    this.world = world;
    this.#random = random;
    this.tags = tags;
    // One value, or many, that take longer on a slow link than `proxy-response-timeout`.
    const isOne = random.below(2) === 0;
    this.#largeValue = "0123456789abcdef".repeat(isOne ? 90_000 : 12_000);
    this.#large = { largeReaders: isOne ? 1 : 10, largeWriters: random.below(3) === 0 ? 1 : 0 };
  }

  /** Needs a gateway. */
  writeLargeValues(): void {
    const { whole } = this.world;
    whole.network.character = { ...usualNetwork, pipeBytes };
    for (const tag of this.tags) whole.expectCall("g1", ["SET", `{${tag}}large`, this.#largeValue], /^OK$/);
  }

  /** On all gateways, and on `nodes`. The time limits count from now, or from later faults. */
  startProbes(nodes: readonly VirtualMachine[]): void {
    const { whole, gateways } = this.world;
    for (const { name } of [...gateways, ...nodes]) {
      const options = { target: name, tags: this.tags, largeValue: this.#largeValue, ...this.#large };
      this.probes.push(new Probes(whole, { ...options, random: new SeededRandom(this.#random.uint32()) }));
      this.probes.at(-1)!.start();
    }
    this.#struckMs = whole.time.nowMs;
    whole.run(500 + this.#random.below(500));
  }

  /** `struck` is called after each fault. */
  strike(faults: readonly LastingFaults[], struck?: () => void): void {
    const { whole } = this.world;
    const strikes = faults.flatMap((each) => each.draw());
    while (strikes.length > 0) {
      strikes.splice(this.#random.below(strikes.length), 1)[0]!();
      struck?.();
      whole.run(this.#random.below(electionMs / 2));
    }
    this.#struckMs = whole.time.nowMs;
  }

  /** Lets the clients work for a while, and checks those whose server has a path to the leaders. */
  observe(hasPath: (target: string) => boolean = () => true): void {
    const { whole } = this.world;
    whole.run(pauseMsMax + observedMs);
    for (const probes of this.probes) probes.stop();
    const served = this.probes.filter(({ target }) => hasPath(target));
    const untilMs = whole.time.nowMs + this.#limitMs({ isLarge: true, sentMs: 0 });
    while (whole.time.nowMs <= untilMs && !served.every(({ isIdle }) => isIdle)) whole.run(50);
    for (const probes of served) this.#check(probes);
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
      // A node cannot see that its leader or another shard is still replicating a large write. Under `standalone yes` it closes the connection.
      const mayTimeOut = isUnknown(text) && this.#replicationMs > 0;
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

  /** `all` are the machines of one shard; those that are no members any more need no finding. `off` has those that do not run. */
  async checkDoctor(
    faults: LastingFaults,
    all: readonly VirtualMachine[],
    off: ReadonlySet<VirtualMachine> = faults.stopped,
  ): Promise<void> {
    const { whole } = this.world;
    const leader = all.find(
      (machine) => !faults.stopped.has(machine) && machine.process?.node.disposition === "serve",
    )!;
    const hosts = leader.process!.node.member!.members.map(({ host }) => host);
    const machines = all.filter(({ name }) => hosts.includes(whole.network.addressOf(name)));
    if ("new-addresses" in this.counts && machines.length < all.length)
      throw new Error(`the members are still listed at ${hosts.join(", ")}`);
    const findings = await doctor(whole, leader);
    const texts = findings.map(({ text }) => text);
    if ("small-packets" in this.counts) {
      const isRight = texts.some((text) => text.includes("large ones do not"));
      if (isRight && !findings.some(({ command }) => command.includes("remove"))) return;
      throw new Error(`vlot doctor does not explain the dropped packets: ${JSON.stringify(findings)}`);
    }
    const names = (...nodes: readonly VirtualMachine[]): boolean =>
      texts.some((text) => nodes.every(({ name }) => text.includes(`${name}:`)));
    const running = machines.filter((machine) => !off.has(machine));
    const broken = [
      ...machines.flatMap((machine) => (off.has(machine) ? [[machine]] : [])),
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
    // As in Redis, a snapshot that an earlier shortage of disk space has failed is reported until the next one.
    const expected = /gateway|failed to write its last snapshot/i;
    if (broken.length === 0 && !hasSlowLinks && texts.some((text) => !expected.test(text)))
      throw new Error(`vlot doctor reports a shard without faults: ${JSON.stringify(texts)}`);
  }
}
