// One history with all features. A seed draws the cluster, its resources and its faults independently, and leaves many out. The clients speak
// the whole language (client.ts), and every reply is judged by one specification (checker.ts).

import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { useTinyPages } from "../../support/tiny-pages.ts";
import { age, crossings } from "../aged-cluster.ts";
import { GatewayWorld, type GatewayWorldOptions } from "../gateways/gateway-world.ts";
import { describeFailure, type HistoryOptions, resultWithout, type SeedResult } from "../history.ts";
import { numberMachines } from "../lasting/path-faults.ts";
import { randomStream } from "../random-stream.ts";
import { DefinitionMaker } from "../shards/definition-maker.ts";
import { DefinitionWatch } from "../shards/definition-watch.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { OwnershipWatch } from "../shards/ownership-watch.ts";
import { TransactionWatch } from "../shards/transaction-watch.ts";
import { Arrivals } from "./arrivals.ts";
import { Checker } from "./checker.ts";
import { type Audience, Client } from "./client.ts";
import { Causes, hasUnknownOutcome } from "./deviations.ts";
import { CommitTimes, executionsOf, recordPipelines } from "./executions.ts";
import type { FaultContext } from "./fault-context.ts";
import { Faults } from "./faults.ts";
import { describeOperation } from "./operation.ts";
import { Parts } from "./parts.ts";
import { drawPlan, patienceMs, type Plan } from "./plan.ts";
import { type Setting, settings } from "./settings.ts";
import { SideWorkloads } from "./side-workloads.ts";
import { writesOf } from "./write-order.ts";

export interface AllFeaturesOptions extends HistoryOptions {
  readonly setting?: keyof typeof settings;
  readonly parts?: Parts;
}

const electionTimeoutsOfFaults = 8;
const slowPipeBytes = 1000;
const restLimitMs = 60_000;

export function runAllFeaturesSeed(seed: number, options: AllFeaturesOptions = {}): Promise<SeedResult> {
  const { parts = new Parts(), setting = "allFeatures", traceLinesMax = 0 } = options;
  return new History(seed, traceLinesMax, parts, settings[setting]).run();
}

class History {
  readonly #seed: number;
  readonly #random: SeededRandom;
  readonly #plan: Plan;
  readonly #world: GatewayWorld;
  readonly #sideWorkloads: SideWorkloads;
  readonly #commitTimes: CommitTimes;
  readonly #ownership: OwnershipWatch;
  readonly #transactions: TransactionWatch;
  readonly #causes: Causes;
  readonly #audience: Audience;
  readonly #mover: MoveMaker;
  readonly #slots: readonly number[];
  readonly #counts: Record<string, number> = {};
  readonly #supervisors: FaultContext["supervisors"] = new Map();

  constructor(seed: number, traceLinesMax: number, parts: Parts, setting: Setting) {
    const random = randomStream(seed, "all-features");
    parts.percents = setting.percents;
    const plan = drawPlan(random, parts, setting);
    const { gatewayCount, hasWitness, isPatient, nodeSettings, shardCount, source, swarm } = plan;
    this.#seed = seed;
    this.#random = random;
    this.#plan = plan;
    this.#world = new GatewayWorld({
      ...{ seed, hasWitness, traceLinesMax, areSiblings: plan.areSiblings },
      ...{ shards: shardCount, machines: plan.nodeCount, settings: nodeSettings, failed: this.#failed },
    });
    const { whole } = this.#world;
    const { invariants, network, time } = whole;
    this.#sideWorkloads = new SideWorkloads(whole, this.#newRandom(), parts, plan);
    whole.trace.line("", JSON.stringify({ shardCount, gatewayCount, parts: [...parts.used.keys()] }));
    whole.trace.line("", JSON.stringify(nodeSettings));
    // The invariants' own tap knows no transactions, and the specification judges more.
    const arrivals = (network.clientTap = new Arrivals(time, network.clientTap));
    const { connectionTimeoutMs, electionTimeoutMs, responseTimeoutMs } = swarm;
    const aftermathMs = 3 * responseTimeoutMs + 3 * electionTimeoutMs + connectionTimeoutMs;
    const slots = new Set([...source.keys.map((key) => keySlot(key)), ...this.#sideWorkloads.slots]);
    this.#commitTimes = new CommitTimes(whole);
    this.#causes = new Causes({ aftermathMs, catchUpMs: electionTimeoutMs / 2, isPatient });
    this.#slots = [...slots].sort((one, other) => one - other);
    this.#mover = new MoveMaker(this.#world.shards, this.#newRandom(), this.#slots);
    this.#ownership = new OwnershipWatch(invariants, this.#slots);
    this.#transactions = new TransactionWatch(invariants);
    if (shardCount > 1)
      whole.observers.push(this.#ownership, this.#transactions, new DefinitionWatch(invariants));
    this.#audience = {
      ...{ source, parts, arrivals },
      world: whole,
      stretch: plan.stretch,
      halfClosing: pick(random, [0, 0, 0, 0, 0, 3, 15]),
      clients: [],
      connections: [],
      openSignatures: new Set(),
      targets: (key) => this.#targets(key),
      hasLeader: (target) => this.#hasLeader(target),
      hearsAllShards: (target) => shardCount === 1 || !plan.hasClusterClients || this.#isGateway(target),
      hasAllShardChannels: (target) => shardCount === 1 || this.#isGateway(target),
      features: plan.features,
      revocations: [],
      isPaused: false,
      quietTargets: new Set(),
      isStopped: false,
      sentCount: 0,
    };
  }

  async run(): Promise<SeedResult> {
    const failure = await this.#runAndCheck().then(() => null, describeFailure);
    const { time, trace, invariants, machines } = this.#world.whole;
    const sent = this.#audience.connections.flatMap(({ operations }) => operations);
    const unknown = sent.filter(hasUnknownOutcome).length;
    return {
      ...resultWithout(this.#seed, failure),
      hash: trace.hash,
      lines: trace.lines,
      virtualMs: time.nowMs,
      events: time.eventCount,
      machines: machines.length,
      elections: invariants.elections,
      snapshots: invariants.snapshots,
      workload: { sent: sent.length, acknowledged: sent.length - unknown, unknown, undecided: 0 },
      faults: {
        ...{ ...this.#counts, ...this.#causes.accepted, migration: this.#mover.begun },
        ...{ ...this.#transactions.counts, ...this.#sideWorkloads.counts },
        ...crossings(invariants.committedStates.values(), this.#plan.boundary),
      },
    };
  }

  async #runAndCheck(): Promise<void> {
    using stack = new DisposableStack();
    if (this.#plan.features.hasTier) stack.use(useTinyPages());
    using pipelines = recordPipelines();
    this.#setUp();
    await this.#strike();
    const endMs = this.#comeToRest();
    const { connections, revocations } = this.#audience;
    const writes = writesOf(executionsOf(this.#world.whole, this.#commitTimes, pipelines.steps), connections);
    const [causes, keyspaces] = [this.#causes, this.#keyspaces];
    this.#counts["writes"] = writes.length;
    new Checker({ connections, writes, causes, revocations, keyspaces, endMs }).check();
    this.#sideWorkloads.check(keyspaces.length > 1 ? this.#slots : null, this.#counts);
  }

  #setUp(): void {
    const { boundary, features, gatewayCount, hasClusterClients, pathFault, source, swarm, timeouts } =
      this.#plan;
    const { whole, shards } = this.#world;
    if (source.isForUpgrade) for (const machine of whole.machines) machine.featureLevel = featureLevel - 1;
    if (pathFault === "new-addresses") numberMachines(this.#world);
    for (const [at, shard] of shards.entries()) {
      if (boundary !== null) age(shard, boundary, at === 0 && shards.length > 1);
      shard.formCluster();
    }
    if (shards.length > 1) this.#spreadSlots();
    features.setUp(this.#world);
    for (let left = gatewayCount; left > 0; left--)
      this.#world.addGateway({
        seeds: pick(this.#random, shards).machines,
        settings: timeouts,
        featureLevel: featureLevel + Number(chance(this.#random, 20)),
      });
    const { lossEvery, pipeBytes } = (whole.network.character = swarm.network);
    if (pipeBytes < slowPipeBytes || lossEvery > 0) this.#causes.begin("lossy", "", 0);
    if (hasClusterClients) this.#causes.begin("cluster mode", "", 0);
    for (const machine of whole.machines) machine.diskSpeed = swarm.diskSpeed;
  }

  #spreadSlots(): void {
    const { shards, whole } = this.#world;
    const mover = this.#mover;
    if (this.#plan.areSiblings) mover.awaitSiblings();
    else if (this.#plan.boundary === null) mover.unite();
    else mover.uniteWithFirst();
    for (const [at, target] of shards.entries())
      for (const owner of shards.filter((shard) => shard !== target)) {
        const slots = this.#slots.filter(
          (slot, place) => place % shards.length === at && mover.ownerOf(slot) === owner,
        );
        if (slots.length === 0) continue;
        whole.runUntil("the owner has heard of the target", () => mover.knows(owner, target));
        mover.move(owner, target, slots);
        whole.runUntil("the slots are spread", () => mover.isIdle && mover.ownerOf(slots[0]) === target);
      }
    // All nodes know the owners and the levels of all shards then.
    for (const at of [0, shards.length - 1]) this.#world.migrate("last", at);
  }

  /** With a key: those that would not redirect its commands. */
  #targets(key?: string): string[] {
    const { gateways, shards, whole } = this.#world;
    const owner = key === undefined || shards.length === 1 ? shards[0] : this.#mover.ownerOf(keySlot(key));
    const nodes = key !== undefined && owner?.leader !== undefined ? [owner.leader] : whole.machines;
    const usable = nodes.filter(({ hasLeft, isWitness }) => this.#plan.usesNodes && !hasLeft && !isWitness);
    const names = [...gateways, ...usable].map(({ name }) => name);
    return names.length === 0 && key !== undefined ? this.#targets() : names;
  }

  readonly #failed: GatewayWorldOptions["failed"] = (machine, error) => {
    const supervisor = this.#supervisors.get(machine.name[0]);
    if (supervisor === undefined) throw error;
    // A node that joins or has itself replaced exits if its disk has no room for its first files, and the supervisor starts it again.
    if (error.code === "ENOSPC" && /\/(node|replacement)\.new\b/.test(error.path)) return;
    supervisor.failed(machine, error);
  };

  #isGateway(target: string): boolean {
    return this.#world.gateways.some(({ name }) => name === target);
  }

  #hasLeader(target: string): boolean {
    const { gateways, shards, whole } = this.#world;
    const gateway = gateways.find(({ name }) => name === target);
    if (gateway !== undefined) return gateway.serving.gateway.links.homeLink() !== 0;
    const machine = whole.machine(target);
    const { leader } = shards.find(({ machines }) => machines.includes(machine));
    if (leader === undefined || leader.isWitness) return false;
    return machine.process?.node.member?.raft.leaderId === leader.process.node.nodeId;
  }

  async #strike(): Promise<void> {
    const [audience, plan, random] = [this.#audience, this.#plan, this.#random];
    const busyCount = 2 + random.below(4);
    const clients = Array.from(
      { length: busyCount + pick(random, [0, 15, 30, 30]) },
      (_, at) => new Client(`client ${at + 1}`, audience, this.#newRandom(), at >= busyCount),
    ).filter(({ name }) => audience.parts.has(name));
    const faults = new Faults({
      ...{ audience, plan },
      world: this.#world,
      causes: this.#causes,
      mover: this.#mover,
      slots: this.#slots,
      hasArchive: this.#sideWorkloads.archive !== null,
      hasSearch: this.#sideWorkloads.hasSearch,
      random: this.#newRandom(),
      swarm: plan.swarm,
      supervisors: this.#supervisors,
      counts: this.#counts,
    });
    this.#sideWorkloads.start();
    audience.clients.push(...clients);
    for (const client of clients) client.start();
    await faults.strikeFor(plan.stretch * electionTimeoutsOfFaults * plan.swarm.electionTimeoutMs);
    audience.isStopped = true;
    this.#sideWorkloads.stop();
  }

  /** Returns when the last clients have left. */
  #comeToRest(): number {
    const { shards, whole } = this.#world;
    const { clients, connections } = this.#audience;
    const isAtRest = () =>
      whole.isAtRest &&
      (shards.length === 1 || (this.#mover.isIdle && DefinitionMaker.agree(this.#keyspaces)));
    // The limit begins again with each reply, because a pipeline may block several times, and a slow line may have a backlog.
    let [openCount, dueMs] = [Infinity, Infinity];
    const stoppedMs = whole.time.nowMs;
    // A link that has stalled may not have been given up yet.
    whole.run(this.#causes.aftermathMs);
    // A node that cannot learn the outcome of a blocking command gives it up after `leader-wait-timeout`.
    const isInDoubt = () =>
      whole.time.nowMs < stoppedMs + patienceMs + this.#causes.aftermathMs &&
      whole.running.some(({ process: { node } }) =>
        [node.member?.proxyOrigin, node.member?.sharding.proxy.counts].some((each) => each?.lostCount > 0),
      );
    // Blocked commands that can be served are served now.
    for (
      let revision = -1;
      revision !== (revision = this.#revision) ||
      clients.some(({ awaited }) => awaited !== null) ||
      isInDoubt();
    ) {
      for (const client of clients) client.checkConnection();
      const { nowMs } = whole.time;
      const count = connections.reduce(
        (sum, each) => sum + (each.endedMs === Infinity ? each.openCount : 0),
        0,
      );
      if (count < openCount) [openCount, dueMs] = [count, nowMs + restLimitMs];
      const [late] = nowMs > dueMs ? clients.flatMap(({ awaited }) => awaited ?? []) : [];
      if (late !== undefined)
        throw new Error(
          ["no reply after the faults", describeOperation(late), whole.describe()].join("\n  "),
        );
      if (nowMs > stoppedMs + 10 * restLimitMs) throw new Error("the writes do not end");
      whole.run(3 * this.#plan.swarm.electionTimeoutMs);
    }
    whole.runUntil("all servers are at rest", isAtRest, restLimitMs);
    const endMs = whole.time.nowMs;
    for (const client of clients) client.leave();
    while (this.#world.leftovers().length > 0 || !isAtRest()) {
      if (whole.time.nowMs > endMs + restLimitMs)
        throw new Error(
          `after the clients have left, ${this.#world.leftovers().join(", ")}; ${whole.describe()}`,
        );
      whole.run(10);
    }
    whole.invariants.checkAtRest();
    if (shards.length > 1) this.#ownership.checkAtRest();
    return endMs;
  }

  get #revision(): number {
    return this.#keyspaces.reduce((sum, { revision }) => sum + revision, 0);
  }

  get #keyspaces() {
    const { shards, whole } = this.#world;
    return [...whole.invariants.committedStates.values()]
      .slice(0, shards.length)
      .map(({ keyspace }) => keyspace);
  }

  #newRandom(): SeededRandom {
    return new SeededRandom(this.#random.uint32());
  }
}
