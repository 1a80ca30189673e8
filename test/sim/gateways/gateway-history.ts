// A history of one to three shards behind one to three gateways. Clients connect to gateways only, and never retry or reconnect. Servers
// fail within the limits of tolerated-faults.ts, and slots migrate. The clients must see nothing but pauses: a strictly serializable
// history, no error, no closed connection, each message once, and revocations that take effect.

import { keySlot } from "../../../src/base/key-slot.ts";
import { messageOf } from "../../../src/base/message-of.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { randomStream } from "../random-stream.ts";
import type { HistoryOptions, SeedResult } from "../history.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { TransactionWatch } from "../shards/transaction-watch.ts";
import { drawSwarm, type Swarm } from "../swarm.ts";
import type { Settings } from "../world/virtual-process.ts";
import { Application, tags } from "./application.ts";
import { GatewayWorld } from "./gateway-world.ts";
import { notificationSettings } from "./message-trial.ts";
import { ToleratedFaults } from "./tolerated-faults.ts";

/** A hash tag for each shard, whose slot stays there. */
const fixedTags = ["x", "y", "z"];
const clientsMax = 6;
/** The length of a history is a multiple of the election timeout, and its cost grows with that. */
const electionTimeoutMsMax = 400;
const electionTimeoutsOfFaults = 7;
/** Long enough for several elections on a network that loses packets. */
const patientSettings: Settings = { "leader-wait-timeout": "15000", "proxy-response-timeout": "15000" };
const serverModes: readonly Settings[] = [{}, { "follower-mode": "standalone" }, { standalone: "yes" }];
/** Of the seeds with passwords. The load runs as `app`, which may use only keys with a hash tag. */
const users = [
  "gw on >pw +raft.gateway",
  "admin on >p ~* &* +@all",
  "app on >p ~{* &* +@all -@admin -@dangerous",
  "default resetpass >unused",
];
const restLimitMs = 30_000;

export function runGatewaySeed(seed: number, { traceLinesMax = 0 }: HistoryOptions = {}): SeedResult {
  return new GatewayHistory(seed, traceLinesMax).run();
}

class GatewayHistory {
  readonly #seed: number;
  readonly #random: SeededRandom;
  readonly #swarm: Swarm;
  readonly #hasPasswords: boolean;
  readonly #world: GatewayWorld;
  readonly #mover: MoveMaker;
  readonly #transactions: TransactionWatch;
  readonly #counts: Record<string, number> = {};
  #application: Application | null = null;

  constructor(seed: number, traceLinesMax: number) {
    const random = randomStream(seed, "gateway-history");
    this.#seed = seed;
    this.#random = random;
    do this.#swarm = drawSwarm(random.uint32());
    while (this.#swarm.electionTimeoutMs > electionTimeoutMsMax);
    this.#hasPasswords = random.below(3) === 0;
    const settings = {
      ...this.#swarm.settings,
      ...patientSettings,
      ...notificationSettings,
      ...serverModes[random.below(serverModes.length)],
      ...(this.#hasPasswords ? { "cluster-password": "c" } : {}),
    };
    this.#world = new GatewayWorld({ seed, shards: 1 + (seed % 3), settings, traceLinesMax });
    const { whole, shards } = this.#world;
    const slots = tags.map((tag) => keySlot(tag));
    this.#mover = new MoveMaker(shards, new SeededRandom(random.uint32()), slots);
    this.#transactions = new TransactionWatch(whole.invariants);
    whole.observers.push(this.#transactions);
  }

  run(): SeedResult {
    let failure: string | null = null;
    try {
      this.#setUp();
      this.#live();
    } catch (error) {
      const stack = error instanceof Error ? (error.stack ?? "").split("\n") : [];
      failure = [messageOf(error), ...stack.filter((line) => /^\s+at /.test(line)).slice(0, 8)].join("\n");
    }
    const { time, trace, invariants, machines } = this.#world.whole;
    return {
      seed: this.#seed,
      hash: trace.hash,
      virtualMs: time.nowMs,
      events: time.eventCount,
      machines: machines.length,
      elections: invariants.elections,
      snapshots: invariants.snapshots,
      workload: this.#application?.load.counts ?? { sent: 0, acknowledged: 0, unknown: 0, undecided: 0 },
      faults: {
        ...this.#counts,
        ...this.#application?.counts,
        ...this.#transactions.counts,
        migration: this.#mover.begun,
      },
      exits: {},
      recovery: null,
      failure,
      lines: trace.lines,
    };
  }

  #setUp(): void {
    const random = this.#random;
    const { whole, shards } = this.#world.form();
    if (shards.length > 1)
      for (const spread of [tags, fixedTags.slice(0, shards.length)])
        for (const [at, tag] of spread.entries()) this.#world.migrate(tag, at % shards.length);
    if (this.#hasPasswords)
      for (const user of users)
        whole.expectCall(shards[0]!.leader!.name, ["ACL", "SETUSER", ...user.split(" ")], /^OK$/);
    const login = this.#hasPasswords ? { "gateway-user": "gw", "gateway-password": "pw" } : {};
    for (let left = 1 + random.below(3); left > 0; left--)
      this.#world.addGateway({
        seeds: shards[random.below(shards.length)]!.machines,
        settings: { ...patientSettings, ...login },
        featureLevel: featureLevel + (random.below(3) === 0 ? 1 : 0),
      });
    whole.network.character = this.#swarm.network;
    for (const machine of whole.machines) machine.diskSpeed = this.#swarm.diskSpeed;
  }

  #live(): void {
    const { whole, shards } = this.#world;
    this.#application = new Application(this.#world, {
      clients: 1 + this.#random.below(clientsMax),
      isCrossShard: this.#random.below(2) === 0,
      logsIn: this.#hasPasswords,
      fixedTags: fixedTags.slice(0, shards.length),
    });
    this.#letFaultsStrike();
    this.#application.finish();
    whole.runUntil("all migrations are over", () => shards.length === 1 || this.#mover.isIdle, restLimitMs);
    whole.runUntil("all servers are at rest", () => whole.isAtRest, restLimitMs);
    whole.invariants.checkAtRest();
  }

  #letFaultsStrike(): void {
    const world = this.#world;
    const { whole, shards } = world;
    const { electionTimeoutMs } = this.#swarm;
    const faults = shards.map(
      (shard) =>
        new ToleratedFaults({
          world,
          shard,
          random: this.#newRandom(),
          electionTimeoutMs,
          markMessages: this.#application!.markMessages,
          counts: this.#counts,
        }),
    );
    for (const each of faults) each.start();
    const untilMs = whole.time.nowMs + electionTimeoutsOfFaults * electionTimeoutMs;
    while (whole.time.nowMs < untilMs) {
      whole.run(10 + this.#random.below(electionTimeoutMs));
      if (shards.length > 1) this.#migrateOne();
    }
    for (const each of faults) each.stop();
    whole.runUntil(
      "the faulty servers have caught up",
      () => faults.every(({ isOver }) => isOver),
      restLimitMs,
    );
  }

  #migrateOne(): void {
    const random = this.#random;
    const slot = keySlot(tags[random.below(tags.length)]!);
    const owner = this.#mover.ownerOf(slot);
    const others = this.#world.shards.filter((shard) => shard !== owner);
    if (owner !== undefined) this.#mover.move(owner, others[random.below(others.length)]!, [slot]);
    this.#mover.interfere();
  }

  #newRandom(): SeededRandom {
    return new SeededRandom(this.#random.uint32());
  }
}
