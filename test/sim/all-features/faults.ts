// The faults of a history with all features, and their causes for deviations.ts. Each family is left out of many seeds.

import type { SeededRandom } from "../../../src/base/random.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import type { GatewayWorld } from "../gateways/gateway-world.ts";
import { runSteps, type Steps } from "../gateways/steps.ts";
import { ToleratedFaults, toleratedKinds } from "../gateways/tolerated-faults.ts";
import type { MoveMaker } from "../shards/move-maker.ts";
import type { Audience } from "./client.ts";
import type { CauseKind, Causes } from "./deviations.ts";
import { observerOfSteps } from "../world/step-observer.ts";

export interface FaultsOptions {
  readonly world: GatewayWorld;
  readonly audience: Audience;
  readonly causes: Causes;
  readonly mover: MoveMaker;
  /** Those that have keys. */
  readonly slots: readonly number[];
  readonly random: SeededRandom;
  readonly electionTimeoutMs: number;
  readonly responseTimeoutMs: number;
  /** Faults by kind, to which these are added. */
  readonly counts: Record<string, number>;
}

const megabyte = 2 ** 20;
const machineBytes = 512 * megabyte;
/** Links count as idle after 10 s. */
const idleTimesMs = [3000, 13_000, 13_000];
const stallMsMax = 2500;
const restLimitMs = 60_000;

export class Faults {
  readonly #options: FaultsOptions;
  #isStriking = true;
  #runningCount = 0;

  constructor(options: FaultsOptions) {
    this.#options = options;
  }

  /** Returns when all faults are over. */
  strikeFor(forMs: number): void {
    const { random, world } = this.#options;
    const { gateways, shards, whole } = world;
    this.#followNodes();
    if (shards.length > 1 && chance(random, 50)) this.#repeat(() => this.#migrate());
    if (chance(random, 30)) this.#repeat(() => this.#takeMemory());
    if (chance(random, 20)) this.#repeat(() => this.#transferLeadership());
    if (gateways.length > 0 && chance(random, 30)) this.#repeat(() => this.#stallGateway());
    if (chance(random, 20)) {
      whole.run(forMs / 4);
      this.#idle();
      if (chance(random, 80)) this.#freeze(forMs);
    }
    const servers = chance(random, 80) ? shards.map((shard) => this.#serverFaultsOf(shard)) : [];
    for (const each of servers) each.start();
    whole.run(forMs);
    for (const each of servers) each.stop();
    this.#isStriking = false;
    const isOver = () => this.#runningCount === 0 && servers.every((each) => each.isOver);
    whole.runUntil("the faults are over", isOver, restLimitMs);
  }

  /** Nodes also lose their leadership and fall behind without a fault. */
  #followNodes(): void {
    const { shards, whole } = this.#options.world;
    const seen = new Map();
    const stepped = ({ name, process }) => {
      const { leading, member } = process.node;
      const before = seen.getOrInsert(name, {
        leading: false,
        restoredIndex: member?.blocked.kept.restoredIndex,
      });
      const now = { ...before, leading, restoredIndex: member?.blocked.kept.restoredIndex };
      if (now.restoredIndex !== before.restoredIndex || (before.leading && !leading))
        this.#begin("server", name)();
      if (!leading) now.end?.();
      if (leading !== before.leading)
        now.end = leading && shards.length === 1 ? this.#begin("leading", name) : undefined;
      seen.set(name, now);
    };
    whole.observers.push(observerOfSteps(stepped));
  }

  #serverFaultsOf(shard): ToleratedFaults {
    const { counts, electionTimeoutMs, random, world } = this.#options;
    const struck = (host: string, isLost: boolean) => {
      const ends = [this.#begin("server", host), ...(isLost ? [this.#begin("loss", host)] : [])];
      return () => ends.forEach((end) => end());
    };
    const percent = pick(random, [15, 40, 100]);
    const usable = toleratedKinds.filter(
      (kind) => world.gateways.length > 0 || !kind.startsWith("cut-gateway"),
    );
    const kinds = [pick(random, usable), ...usable.filter(() => chance(random, percent))];
    const { time } = world.whole;
    const markMessages =
      (untilMs = time.nowMs + 3 * electionTimeoutMs) =>
      () =>
        time.nowMs > untilMs;
    return new ToleratedFaults({
      world,
      shard,
      random,
      electionTimeoutMs,
      counts,
      kinds,
      struck,
      markMessages,
    });
  }

  *#migrate(): Steps {
    const { mover, random, slots, world } = this.#options;
    const slot = pick(random, slots);
    const owner = mover.ownerOf(slot);
    if (owner === undefined) return;
    const end = this.#begin("migration", "");
    mover.move(
      owner,
      pick(
        random,
        world.shards.filter((shard) => shard !== owner),
      ),
      [slot],
    );
    do {
      yield 1 + random.below(200);
      mover.interfere();
    } while (!mover.isIdle);
    end();
  }

  /** Another program leaves so little that data, or also requests and replies, are refused. */
  *#takeMemory(): Steps {
    const { electionTimeoutMs, random, world } = this.#options;
    const { gateways, shards, whole } = world;
    const hosts = pick(random, [
      pick(random, shards).machines,
      whole.machines,
      [pick(random, [...whole.machines, ...gateways])],
    ]);
    const leftBytes = pick(random, [20, 30, 45, 60, 70]) * megabyte;
    this.#record("memory-taken", hosts.map(({ name }) => name).join(), ` (${leftBytes / megabyte} MB left)`);
    const ends = hosts.map(({ name }) => this.#begin("memory", name));
    for (const { memory } of hosts)
      Object.assign(memory, { limitBytes: machineBytes, otherBytes: machineBytes - leftBytes });
    yield random.below(3 * electionTimeoutMs);
    for (const { memory } of hosts) memory.otherBytes = 0;
    for (const end of ends) end();
  }

  *#transferLeadership(): Steps {
    const { electionTimeoutMs, random, world } = this.#options;
    const { leader } = pick(random, world.shards);
    if (leader === undefined) return;
    this.#record("leadership-transfer", leader.name);
    const end = this.#begin("server", leader.name);
    const client = world.whole.connect(leader.name);
    client.send(["RAFT.TRANSFER_LEADER"], () => undefined);
    yield electionTimeoutMs;
    client.close();
    end();
  }

  /** All its links stall, and then deliver what was sent. */
  *#stallGateway(): Steps {
    const { random, world } = this.#options;
    const gateway = pick(random, world.gateways);
    this.#record("gateway-stalled", gateway.name);
    const end = this.#begin("loss", gateway.name);
    const heal = world.cut(gateway, world.whole.machines);
    yield random.below(stallMsMax);
    heal();
    end();
  }

  /** Only blocked clients and subscribers are there for a long time. */
  #idle(): void {
    const { audience, random, world } = this.#options;
    this.#record("idle", "");
    const { network } = world.whole;
    const { character } = network;
    // A frame that arrives in pieces would wake its link.
    network.character = { ...character, cutEvery: 0 };
    audience.isPaused = true;
    world.whole.run(pick(random, idleTimesMs));
    network.character = character;
    audience.isPaused = false;
  }

  /** A follower or gateway hangs, and never continues. The clients pause until the others have noticed that. */
  #freeze(forMs: number): void {
    const { audience, electionTimeoutMs, random, responseTimeoutMs, world } = this.#options;
    const { gateways, shards, whole } = world;
    // A silent link is closed after two response timeouts, at the next check.
    const noticeMs = 2.5 * responseTimeoutMs + electionTimeoutMs / 4;
    const hosts = [
      ...gateways,
      ...whole.machines.filter((each) => shards.every(({ leader }) => leader !== each)),
    ];
    const used = audience.connections.flatMap(({ endedMs, target }) =>
      hosts.filter(({ name }) => name === target && endedMs === Infinity),
    );
    const victim = pick(random, used.length > 0 ? used : hosts);
    const isGateway = gateways.includes(victim);
    this.#record("frozen-for-good", victim.name);
    const ends = [this.#begin("loss", victim.name, noticeMs), this.#begin("server", victim.name)];
    if (isGateway) victim.freeze();
    else victim.process.standStill(restLimitMs);
    audience.isPaused = true;
    whole.run(pick(random, [0, noticeMs, noticeMs]));
    audience.isPaused = false;
    whole.run(forMs / 2);
    victim.kill();
    victim.start();
    whole.runUntil("it has caught up", () =>
      isGateway ? victim.isReady : victim.process.node.raftStatus().state === "up",
    );
    for (const end of ends) end();
  }

  #repeat(fault: () => Steps): void {
    const { electionTimeoutMs, random, world } = this.#options;
    const all = function* (this: Faults): Steps {
      yield random.below(2 * electionTimeoutMs);
      while (this.#isStriking) {
        this.#runningCount++;
        if (!this.#options.audience.isPaused) yield* fault();
        this.#runningCount--;
        yield random.below(3 * electionTimeoutMs);
      }
    };
    runSteps(world.whole, all.call(this));
  }

  /** Returns the function that ends the cause. */
  #begin(kind: CauseKind, host: string, noticeMs?: number): () => void {
    const { causes, world } = this.#options;
    const cause = causes.begin(kind, host, world.whole.time.nowMs);
    cause.noticeMs = noticeMs;
    return () => void (cause.toMs = world.whole.time.nowMs);
  }

  #record(kind: string, host: string, detail = ""): void {
    const { counts, world } = this.#options;
    counts[kind] = (counts[kind] ?? 0) + 1;
    world.whole.trace.event(host, `fault: ${kind}${detail}`);
  }
}
