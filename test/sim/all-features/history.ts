// One history with all features. A seed draws the cluster, its resources and its faults independently, and leaves many out. The clients speak
// the whole language (client.ts), and every reply is judged by one specification (checker.ts).

import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { withTinyPages } from "../../support/tiny-pages.ts";
import { GatewayWorld, type GatewayWorldOptions } from "../gateways/gateway-world.ts";
import { describeFailure, type HistoryOptions, resultWithout, type SeedResult } from "../history.ts";
import { randomStream } from "../random-stream.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { drawSwarm, type Swarm } from "../swarm.ts";
import { Arrivals } from "./arrivals.ts";
import { CallSource } from "./call-source.ts";
import { Checker } from "./checker.ts";
import { type Audience, Client } from "./client.ts";
import { Causes, hasUnknownOutcome } from "./deviations.ts";
import { CommitTimes, executionsOf, recordingPipelines } from "./executions.ts";
import type { FaultContext } from "./fault-context.ts";
import { Faults } from "./faults.ts";
import { Features } from "./features.ts";
import { Parts } from "./parts.ts";
import { writesOf } from "./write-order.ts";
import { describeOperation } from "./operation.ts";

/** The length of a history is a multiple of the election timeout, and its cost grows with that. */
const electionTimeoutMsMax = 400;
const electionTimeoutsOfFaults = 8;
/** Long enough for several elections on a network that loses packets. */
const patientSettings = { "leader-wait-timeout": "15000", "proxy-response-timeout": "15000" };
const slowPipeBytes = 1000;
const restLimitMs = 60_000;

export function runAllFeaturesSeed(
  seed: number,
  { traceLinesMax = 0 }: HistoryOptions = {},
  parts = new Parts(),
): SeedResult {
  return new History(seed, traceLinesMax, parts).run();
}

class History {
  readonly #seed: number;
  readonly #random: SeededRandom;
  readonly #swarm: Swarm;
  readonly #features: Features;
  readonly #world: GatewayWorld;
  readonly #commitTimes: CommitTimes;
  readonly #causes: Causes;
  readonly #audience: Audience;
  readonly #mover: MoveMaker;
  readonly #slots: readonly number[];
  readonly #gatewayCount: number;
  readonly #timeouts: Record<string, string>;
  /** Clients connect to nodes too. */
  readonly #usesNodes: boolean;
  readonly #counts: Record<string, number> = {};
  readonly #supervisors: FaultContext["supervisors"] = new Map();

  constructor(seed: number, traceLinesMax: number, parts: Parts) {
    const random = randomStream(seed, "all-features");
    this.#seed = seed;
    this.#random = random;
    do this.#swarm = drawSwarm(random.uint32());
    while (this.#swarm.electionTimeoutMs > electionTimeoutMsMax);
    if (chance(random, 40)) this.#swarm = withLastingLinks(this.#swarm);
    const { connectionTimeoutMs, electionTimeoutMs, responseTimeoutMs } = this.#swarm;
    const isPatient = chance(random, 70);
    this.#timeouts = isPatient
      ? patientSettings
      : {
          "leader-wait-timeout": pick(random, ["100", "500"]),
          "proxy-response-timeout": pick(random, ["1000", "4000"]),
        };
    const shards = pick(random, [1, 1, 1, 2, 2, 3]);
    const hasLargeValues = chance(random, 15) && parts.has("large values");
    if (hasLargeValues) this.#swarm = forLargeValues(this.#swarm);
    const isForUpgrade = chance(random, 12) && parts.has("upgrade");
    const meetsMaxmemory = chance(random, 20) && !isForUpgrade;
    const source = new CallSource(random, {
      hasShards: shards > 1,
      hasLargeValues,
      isForUpgrade,
      meetsMaxmemory,
    });
    this.#features = new Features(this.#newRandom(), parts, {
      hasShards: shards > 1,
      seesAllKeys: source.seesAllKeys,
    });
    const modes = [{ "follower-mode": "standalone" }, { standalone: "yes" }, { standalone: "yes" }];
    const settings = {
      ...this.#swarm.settings,
      ...this.#timeouts,
      ...this.#features.settings,
      ...pick(random, shards === 1 ? [...modes, { "follower-proxy": "yes" }] : modes),
      "script-max-steps": "10000000",
    };
    const hasWitness = chance(random, 20);
    this.#gatewayCount = pick(random, [0, 1, 2, 2]);
    this.#usesNodes = this.#gatewayCount === 0 || chance(random, 60);
    this.#world = new GatewayWorld({
      seed,
      shards,
      hasWitness,
      settings,
      traceLinesMax,
      failed: this.#failed,
    });
    const { whole } = this.#world;
    if (isForUpgrade) for (const machine of whole.machines) machine.featureLevel = featureLevel - 1;
    whole.trace.line("", JSON.stringify({ shards, hasWitness, gateways: this.#gatewayCount, ...settings }));
    // The invariants' own tap knows no transactions, and the specification judges more.
    const arrivals = (whole.network.clientTap = new Arrivals(whole.time, whole.network.clientTap));
    this.#commitTimes = new CommitTimes(whole);
    const aftermathMs = 3 * responseTimeoutMs + 3 * electionTimeoutMs + connectionTimeoutMs;
    this.#causes = new Causes({ aftermathMs, catchUpMs: electionTimeoutMs / 2, isPatient });
    this.#slots = [...new Set(source.keys.map((key) => keySlot(key)))];
    this.#mover = new MoveMaker(this.#world.shards, this.#newRandom(), this.#slots);
    this.#audience = {
      world: whole,
      source,
      parts,
      arrivals,
      stretch: pick(random, [1, 2, 3]),
      halfClosing: pick(randomStream(seed, "half-closing"), [0, 0, 0, 0, 0, 3, 15]),
      clients: [],
      connections: [],
      openSignatures: new Set(),
      targets: () => this.#targets(),
      hasLeader: (target) => this.#hasLeader(target),
      login: this.#features.login,
      revocations: [],
      isPaused: false,
      quietTargets: new Set(),
      isStopped: false,
    };
  }

  run(): SeedResult {
    let failure: string | null = null;
    try {
      if (this.#features.hasTier) withTinyPages(() => this.#runAndCheck());
      else this.#runAndCheck();
    } catch (error) {
      failure = describeFailure(error);
    }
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
      faults: { ...this.#counts, ...this.#causes.accepted, migration: this.#mover.begun },
    };
  }

  #runAndCheck(): void {
    const pipelines = new Map();
    let endMs = 0;
    recordingPipelines(pipelines, () => {
      this.#setUp();
      endMs = this.#live();
    });
    this.#check(pipelines, endMs);
  }

  #setUp(): void {
    const random = this.#random;
    const { whole, shards } = this.#world.form();
    for (const [at, shard] of shards.entries()) {
      const slots = this.#slots.filter((_, place) => place % shards.length === at);
      if (at === 0 || slots.length === 0) continue;
      this.#mover.move(shards[0], shard, slots);
      whole.runUntil(
        "the slots are spread",
        () => this.#mover.isIdle && this.#mover.ownerOf(slots[0]) === shard,
      );
    }
    // All nodes know the owners and the levels of all shards then.
    if (shards.length > 1) this.#world.migrate("last", shards.length - 1);
    this.#features.setUp(this.#world);
    for (let left = this.#gatewayCount; left > 0; left--)
      this.#world.addGateway({ seeds: pick(random, shards).machines, settings: this.#timeouts });
    const { lossEvery, pipeBytes } = (whole.network.character = this.#swarm.network);
    if (pipeBytes < slowPipeBytes || lossEvery > 0) this.#causes.begin("lossy", "", 0);
    for (const machine of whole.machines) machine.diskSpeed = this.#swarm.diskSpeed;
  }

  #targets(): string[] {
    const { gateways, whole } = this.#world;
    const nodes = this.#usesNodes ? whole.machines.filter(({ isWitness }) => !isWitness) : [];
    return [...gateways, ...nodes].map(({ name }) => name);
  }

  readonly #failed: GatewayWorldOptions["failed"] = (machine, error) => {
    const supervisor = this.#supervisors.get(machine);
    if (supervisor === undefined) throw error;
    supervisor.failed(machine, error);
  };

  #hasLeader(target: string): boolean {
    const { gateways, shards, whole } = this.#world;
    const gateway = gateways.find(({ name }) => name === target);
    if (gateway !== undefined) return gateway.serving.gateway.links.homeLink() !== 0;
    const machine = whole.machine(target);
    const { leader } = shards.find(({ machines }) => machines.includes(machine));
    if (leader === undefined || leader.isWitness) return false;
    return machine.process?.node.member?.raft.leaderId === leader.process.node.nodeId;
  }

  /** Returns when the last clients have left. */
  #live(): number {
    const { shards, whole } = this.#world;
    const random = this.#random;
    const busyCount = 2 + random.below(4);
    const clients = Array.from(
      { length: busyCount + pick(random, [0, 15, 30, 30]) },
      (_, at) => new Client(`client ${at + 1}`, this.#audience, this.#newRandom(), at >= busyCount),
    ).filter(({ name }) => this.#audience.parts.has(name));
    const { electionTimeoutMs } = this.#swarm;
    const faults = new Faults(this.#seed, {
      world: this.#world,
      audience: this.#audience,
      causes: this.#causes,
      mover: this.#mover,
      slots: this.#slots,
      random: this.#newRandom(),
      swarm: this.#swarm,
      supervisors: this.#supervisors,
      counts: this.#counts,
    });
    this.#audience.clients.push(...clients);
    for (const client of clients) client.start();
    faults.strikeFor(this.#audience.stretch * electionTimeoutsOfFaults * electionTimeoutMs);
    this.#audience.isStopped = true;
    const isAtRest = () => whole.isAtRest && (shards.length === 1 || this.#mover.isIdle);
    // A pipeline may have several commands that block for a long time, so each has its own limit.
    const dueTimes = new Map();
    const stoppedMs = whole.time.nowMs;
    // A link that has stalled may not have been given up yet.
    whole.run(this.#causes.aftermathMs);
    // Blocked commands that can be served are served now.
    for (
      let revision = -1;
      revision !== (revision = this.#revision) || clients.some(({ awaited }) => awaited !== null);
    ) {
      for (const client of clients) client.checkConnection();
      const { nowMs } = whole.time;
      const late = clients
        .flatMap(({ awaited }) => awaited ?? [])
        .find((operation) => nowMs > dueTimes.getOrInsert(operation, nowMs + restLimitMs));
      if (late !== undefined)
        throw new Error(
          ["no reply after the faults", describeOperation(late), whole.describe()].join("\n  "),
        );
      if (nowMs > stoppedMs + 10 * restLimitMs) throw new Error("the writes do not end");
      whole.run(3 * electionTimeoutMs);
    }
    whole.runUntil("all servers are at rest", isAtRest, restLimitMs);
    const endMs = whole.time.nowMs;
    for (const client of clients) client.leave();
    whole.runUntil(
      "no server holds anything for a client",
      () => this.#world.leftovers().length === 0 && isAtRest(),
      restLimitMs,
    );
    whole.invariants.checkAtRest();
    return endMs;
  }

  get #revision(): number {
    return this.#keyspaces.reduce((sum, { revision }) => sum + revision, 0);
  }

  get #keyspaces() {
    return [...this.#world.whole.invariants.committedStates.values()].map(({ keyspace }) => keyspace);
  }

  #check(pipelines, endMs: number): void {
    const causes = this.#causes;
    const { connections, revocations } = this.#audience;
    const writes = writesOf(executionsOf(this.#world.whole, this.#commitTimes, pipelines), connections);
    this.#counts["writes"] = writes.length;
    new Checker({ connections, writes, causes, revocations, keyspaces: this.#keyspaces, endMs }).check();
  }

  #newRandom(): SeededRandom {
    return new SeededRandom(this.#random.uint32());
  }
}

/** With this `response-timeout`, links outlast every stall. */
function withLastingLinks(swarm: Swarm): Swarm {
  return { ...swarm, responseTimeoutMs: 1300, settings: { ...swarm.settings, "response-timeout": "1300" } };
}

/** The tiny windows of the swarm would make a large value take minutes. */
function forLargeValues(swarm: Swarm): Swarm {
  const settings = {
    "snapshot-req-max-size": "64kb",
    "log-max-file-size": "1mb",
    "max-uncommitted-size": "256mb",
  };
  const network = { ...swarm.network, pipeBytes: 2 ** 20, lossEvery: 0 };
  return { ...swarm, settings: { ...swarm.settings, ...settings }, network };
}
