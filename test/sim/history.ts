// One history of the simulator: all that follows from one seed. A cluster is formed as the seed's swarm says, clients and
// faults are let loose on it (the safety phase: nothing wrong may ever happen), then the faults end and the cluster has
// to come back (the liveness phase: something right must happen), and what the clients were told has to fit together.
// Some seeds then make disks slow, and the cluster has to keep working while they are.

import { assert } from "../../src/base/assert.ts";
import { messageOf } from "../../src/base/message-of.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { featureLevel, oldestLevel } from "../../src/base/version.ts";
import { age, boundaryOf, crossings } from "./aged-cluster.ts";
import { ArchiveTrial } from "./archive/archive-trial.ts";
import { FaultBudget } from "./faults/fault-budget.ts";
import { FaultContext } from "./faults/fault-context.ts";
import { FaultInjector } from "./faults/fault-injector.ts";
import type { FaultKind } from "./faults/fault-kinds.ts";
import { SmallDisks } from "./faults/small-disks.ts";
import type { SnapshotCounts } from "./invariants/world-invariants.ts";
import { Liveness, type Recovery } from "./liveness.ts";
import { Operator } from "./operator.ts";
import { SlowDiskTrial } from "./slow-disk-trial.ts";
import { Supervisor } from "./world/supervisor.ts";
import { drawSwarm, type Swarm } from "./swarm.ts";
import { VirtualWorld } from "./world/virtual-world.ts";
import type { WorkloadCounts, WorkloadMaker } from "./workload.ts";
import { CheckedLoad } from "./workload/checked-load.ts";
import { FeedTrial } from "./workload/feed-trial.ts";
import { StreamReaders } from "./workload/stream-readers.ts";
import { withTinyPages } from "../support/tiny-pages.ts";
import { PageTrial } from "./workload/page-trial.ts";
import { TierTrial } from "./workload/tier-trial.ts";

export interface HistoryOptions {
  /** Lines of the history to keep as text; 0 for none. */
  readonly traceLinesMax?: number;
  /** Kinds of faults to draw from; all by default. */
  readonly kinds?: readonly FaultKind[];
  /** Workloads to draw from. */
  readonly workloads?: readonly WorkloadMaker[];
}

export interface SeedResult {
  readonly seed: number;
  /** Of the trace: equal for equal seeds. */
  readonly hash: string;
  readonly virtualMs: number;
  /** Events of the world: timers, deliveries, syncs. */
  readonly events: number;
  readonly machines: number;
  readonly elections: number;
  readonly snapshots: SnapshotCounts;
  readonly workload: WorkloadCounts;
  readonly faults: Readonly<Record<string, number>>;
  /** Processes that ended because of their disks, by code. */
  readonly exits: Readonly<Record<string, number>>;
  readonly recovery: Recovery | null;
  /** Null when all went as it must. */
  readonly failure: string | null;
  /** The last lines, if they were to be kept. */
  readonly lines: readonly string[];
}

/** The seeds whose nodes have `standalone yes`: every eighth. */
export function isStandaloneSeed(seed: number): boolean {
  return seed % 8 === 7;
}

const usualWorkloads: readonly WorkloadMaker[] = [(world, clients) => new CheckedLoad(world, clients)];
const strikeLookMs = 10;
/** Clients have the cluster to themselves at first, so that there is something to lose. */
const calmMs = 100;

export function runSeed(seed: number, options: HistoryOptions = {}): SeedResult {
  return new History(seed, options).run();
}

class History {
  readonly #seed: number;
  readonly #swarm: Swarm;
  readonly #options: HistoryOptions;
  readonly #world: VirtualWorld;
  readonly #random: SeededRandom;
  readonly #operator: Operator;
  readonly #supervisor: Supervisor;
  readonly #context: FaultContext;
  readonly #injector: FaultInjector;
  readonly #archive: ArchiveTrial | null;
  readonly #streamReaders: StreamReaders | null;
  readonly #tiers: TierTrial | null;
  readonly #pages: PageTrial | null;
  readonly #smallDisks: SmallDisks | null;
  #feed: FeedTrial | null = null;
  #workloadCounts: () => WorkloadCounts = () => ({ sent: 0, acknowledged: 0, unknown: 0, undecided: 0 });
  #recovery: Recovery | null = null;

  constructor(seed: number, options: HistoryOptions) {
    this.#seed = seed;
    this.#options = options;
    const swarm = drawSwarm(seed, options.kinds);
    this.#swarm = swarm;
    this.#tiers = TierTrial.of(seed);
    this.#smallDisks = SmallDisks.of(seed);
    const world = this.#makeWorld();
    this.#world = world;
    this.#archive = ArchiveTrial.of(seed, world);
    this.#streamReaders = StreamReaders.of(seed, world);
    // Its values alone would fill a small disk.
    this.#pages = this.#tiers === null || this.#smallDisks !== null ? null : new PageTrial(seed, world);
    this.#random = new SeededRandom(world.random.uint32());
    const operator = new Operator(world);
    const budget = new FaultBudget(world, operator);
    const restartMsMax = 3 * swarm.electionTimeoutMs;
    const supervisor = new Supervisor({ world, operator, budget, restartMsMax });
    const random = new SeededRandom(world.random.uint32());
    this.#operator = operator;
    this.#supervisor = supervisor;
    this.#context = new FaultContext({ world, swarm, random, operator, supervisor, budget });
    this.#injector = new FaultInjector(this.#context);
  }

  run(): SeedResult {
    let failure: string | null = null;
    try {
      if (this.#pages === null) this.#live();
      else withTinyPages(() => this.#live());
    } catch (error) {
      failure = describeFailure(error);
    }
    return this.#result(failure);
  }

  #live(): void {
    const world = this.#world;
    const swarm = this.#swarm;
    const boundary = boundaryOf(this.#seed);
    if (boundary !== null) age(world, boundary);
    const builds = swarm.isUpgraded && boundary === null ? oldestLevel : featureLevel;
    for (const machine of world.machines) machine.featureLevel = builds;
    world.formCluster();
    for (const machine of world.machines) machine.featureLevel = featureLevel;
    for (const machine of world.machines) machine.diskSpeed = swarm.diskSpeed;
    const { workloads = usualWorkloads } = this.#options;
    const make = workloads[this.#random.below(workloads.length)];
    assert(make !== undefined, "a workload to choose");
    const workload = make(world, swarm.clients);
    this.#workloadCounts = () => workload.counts;
    if (builds === featureLevel) this.#feed = FeedTrial.of(this.#seed, world);
    this.#feed?.start();
    workload.start();
    this.#streamReaders?.start();
    this.#pages?.start();
    world.run(calmMs);
    this.#letFaultsStrike();
    this.#tiers?.end(world.machines);
    this.#injector.end();
    this.#feed?.stop();
    this.#streamReaders?.stop();
    this.#pages?.stop();
    this.#smallDisks?.check(this.#context, () => workload.stop());
    const parts = { world, swarm, supervisor: this.#supervisor, operator: this.#operator, workload };
    this.#recovery = new Liveness(parts).run();
    if (swarm.triesSlowDisks) {
      new SlowDiskTrial(this.#context).run();
      new Liveness(parts).run();
    }
    world.invariants.checkAtRest();
    // Who has just given up has yet to be missed. That takes a log entry, which an overdue snapshot or a full disk holds back.
    world.runUntil("no writes are held", () =>
      world.running.every(({ process }) => {
        const member = process?.node.member;
        return member?.compactor.holdsWrites !== true && member?.replica.isDiskFull !== true;
      }),
    );
    // An idle leader tries again at its next tick.
    world.run(500);
    world.runUntil("all nodes have applied that", () => world.isAtRest);
    for (const { name, process } of world.running) {
      // Clocks are still wrong.
      const problems =
        process?.node.raftStatus().agreement.problems.filter((each) => !/clock|time/.test(each)) ?? [];
      assert(problems.length === 0, `${name} reports no problem, not ${problems.join()}`);
    }
    workload.check();
    this.#pages?.check();
    this.#feed?.check();
    this.#archive?.check(null, { ...Object.fromEntries(this.#injector.counts), ...this.#smallDisks?.counts });
  }

  #letFaultsStrike(): void {
    const world = this.#world;
    const untilMs = world.time.nowMs + this.#swarm.safetyMs;
    let nextMs = world.time.nowMs;
    while (world.time.nowMs < untilMs) {
      this.#supervisor.look();
      this.#archive?.strike();
      this.#tiers?.strike(this.#context);
      this.#smallDisks?.strike(this.#context);
      if (world.time.nowMs >= nextMs) {
        this.#injector.strike();
        nextMs = world.time.nowMs + 1 + this.#random.below(this.#swarm.faultPauseMsMax);
      }
      world.run(Math.min(strikeLookMs, Math.max(0.1, nextMs - world.time.nowMs)));
    }
  }

  #makeWorld(): VirtualWorld {
    const { machines, settings, proxies, network, tearsSectors } = this.#swarm;
    const world = new VirtualWorld({
      seed: this.#seed,
      machines,
      settings,
      settingsOf: (name) => ({
        ...(isStandaloneSeed(this.#seed)
          ? { standalone: "yes" }
          : { "follower-proxy": proxies.has(name) ? "yes" : "no" }),
        ...this.#tiers?.settings(),
      }),
      tearsSectors,
      traceLinesMax: this.#options.traceLinesMax ?? 0,
      failed: (machine, error) => this.#supervisor.failed(machine, error),
    });
    world.network.character = network;
    return world;
  }

  #result(failure: string | null): SeedResult {
    const world = this.#world;
    return {
      seed: this.#seed,
      hash: world.trace.hash,
      virtualMs: world.time.nowMs,
      events: world.time.eventCount,
      machines: this.#swarm.machines,
      elections: world.invariants.elections,
      snapshots: world.invariants.snapshots,
      workload: this.#workloadCounts(),
      faults: {
        ...Object.fromEntries(this.#injector.counts),
        ...this.#archive?.counts,
        ...this.#feed?.counts,
        ...this.#tiers?.counts,
        ...this.#pages?.counts,
        ...this.#smallDisks?.counts,
        ...this.#streamReaders?.counts,
        duplicate: world.network.duplicates,
        ...crossings(world.invariants.committedStates.values(), boundaryOf(this.#seed)),
      },
      exits: Object.fromEntries(this.#supervisor.exits),
      recovery: this.#recovery,
      failure,
      lines: world.trace.lines,
    };
  }
}

/** The message, and where it comes from in a few lines. */
export function describeFailure(error: unknown): string {
  const stack = error instanceof Error ? (error.stack ?? "").split("\n") : [];
  const places = stack.filter((line) => /^\s+at /.test(line)).slice(0, 8);
  return [messageOf(error), ...places].join("\n");
}

/** The result of a seed of which nothing else is known. */
export function resultWithout(seed: number, failure: string | null): SeedResult {
  return {
    seed,
    hash: "",
    virtualMs: 0,
    events: 0,
    machines: 0,
    elections: 0,
    snapshots: { made: 0, delivered: 0, installed: 0 },
    workload: { sent: 0, acknowledged: 0, unknown: 0, undecided: 0 },
    faults: {},
    exits: {},
    recovery: null,
    failure,
    lines: [],
  };
}
