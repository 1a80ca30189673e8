// Faults of chosen kinds in a world that a test has made, and whoever has to be there with them: a supervisor that starts
// again what has ended, an operator, a budget. The simulator's histories (history.ts) draw all of that by themselves.

import { SeededRandom } from "../../../src/base/random.ts";
import { FaultBudget } from "./fault-budget.ts";
import { FaultContext, type FaultSetting } from "./fault-context.ts";
import { FaultInjector } from "./fault-injector.ts";
import type { FaultKind } from "./fault-kinds.ts";
import type { WitnessBacklog } from "./witness-backlog.ts";
import type { Counts } from "../histories.ts";
import { Operator } from "../operator.ts";
import { Supervisor } from "../world/supervisor.ts";
import { anyClockRates } from "../swarm.ts";
import { usualDiskSpeed, type VirtualMachine } from "../world/virtual-machine.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

/** That of `VirtualWorld` unless a test says otherwise; faults that last do so for a few of them. */
const electionTimeoutMs = 300;
const usualSetting = {
  electionTimeoutMs,
  network: usualNetwork,
  diskSpeed: usualDiskSpeed,
  clockRates: anyClockRates,
};
const lookEveryMs = 10;

export class ChosenFaults {
  readonly supervisor: Supervisor;
  readonly #world: VirtualWorld;
  readonly #kinds: readonly FaultKind[];
  readonly #random: SeededRandom;
  readonly #operator: Operator;
  readonly #budget: FaultBudget;
  readonly #context: FaultContext;
  readonly #injector: FaultInjector;

  /** Kinds that cost a node its data need a world whose `failed` takes note of it. */
  constructor(
    world: VirtualWorld,
    kinds: readonly FaultKind[],
    setting: Omit<FaultSetting, "faults"> = usualSetting,
  ) {
    this.#world = world;
    this.#kinds = kinds;
    this.#random = new SeededRandom(world.random.uint32());
    const operator = new Operator(world);
    const budget = new FaultBudget(world, operator);
    const restartMsMax = 3 * setting.electionTimeoutMs;
    const supervisor = new Supervisor({ world, operator, budget, restartMsMax });
    const swarm = {
      ...setting,
      faults: new Map(kinds.map((kind) => [kind, 1])),
    };
    const random = new SeededRandom(world.random.uint32());
    this.supervisor = supervisor;
    this.#operator = operator;
    this.#budget = budget;
    this.#context = new FaultContext({ world, swarm, random, operator, supervisor, budget });
    this.#injector = new FaultInjector(this.#context);
  }

  /** How often each kind has struck. */
  get counts(): Counts {
    return Object.fromEntries(this.#kinds.map((kind) => [kind, this.#injector.counts.get(kind) ?? 0]));
  }

  /** For `forMs`, a fault after each pause of up to `pauseMsMax`. */
  run(forMs: number, pauseMsMax: number, backlog: WitnessBacklog | null = null): void {
    const { time } = this.#world;
    const untilMs = time.nowMs + forMs;
    let nextMs = time.nowMs + 1 + this.#random.below(pauseMsMax);
    while (time.nowMs < untilMs || backlog?.isBusy === true) {
      this.supervisor.look();
      backlog?.strike(this.#context);
      if (time.nowMs >= nextMs) {
        this.#injector.strike();
        nextMs = time.nowMs + 1 + this.#random.below(pauseMsMax);
      }
      this.#world.run(lookEveryMs);
    }
  }

  /** Whatever lasts comes to its end now. */
  end(): void {
    this.#injector.end();
  }

  /** After `end`: lets time pass until every machine runs an intact member, and all follow one leader. */
  recover(limitMs: number): void {
    const world = this.#world;
    const isWell = (machine: VirtualMachine): boolean => {
      const status = machine.process?.node.raftStatus();
      const follows = status?.state === "up" && status.leaderId === world.leader?.process?.node.nodeId;
      return (
        machine.hasLeft || (follows && !machine.process.isShuttingDown && !this.#budget.isDamaged(machine))
      );
    };
    this.supervisor.hurry();
    const hasRecovered = (): boolean => {
      this.supervisor.look();
      return this.#operator.isIdle && world.machines.every(isWell);
    };
    world.runUntil("the cluster has recovered", hasRecovered, limitMs);
  }
}
