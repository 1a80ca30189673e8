// When the faults of a history with all features strike. Each family is left out of many seeds, and has random numbers of its own.

import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { runSteps, type Steps } from "../gateways/steps.ts";
import { successiveFaults, ToleratedFaults, toleratedKinds } from "../gateways/tolerated-faults.ts";
import { randomStream } from "../random-stream.ts";
import { observerOfSteps } from "../world/step-observer.ts";
import { clientLimits } from "./client-limits.ts";
import {
  aWhile,
  beginCause,
  beginRestart,
  type FaultContext,
  isUp,
  recordFault,
  rush,
} from "./fault-context.ts";
import { followUpReplies } from "./follow-ups.ts";
import { outlastFaults } from "./lasting.ts";
import { operatorTools } from "./operator-tools.ts";
import { patienceMs } from "./plan.ts";
import { type Family, repeatedFaults } from "./repeated-faults.ts";
import { storm } from "./storm.ts";

/** Links count as idle after 10 s. */
const idleTimesMs = [3000, 13_000, 13_000, 13_000, 13_000];
const electionTimeoutsOfRestart = 8;
const restLimitMs = 60_000;

export class Faults {
  readonly #context: FaultContext;
  readonly #seed: number;
  #isStriking = true;
  #runningCount = 0;

  constructor(context: FaultContext) {
    this.#context = context;
    this.#seed = context.random.uint32();
  }

  /** Resolves when all faults are over. */
  async strikeFor(forMs: number): Promise<void> {
    const { plan, world } = this.#context;
    const { shards, whole } = world;
    this.#followNodes();
    for (const family of [...repeatedFaults, ...operatorTools, ...clientLimits]) {
      const context =
        family.applies?.(this.#context) === false ? null : this.#draw(family.name, family.percent);
      if (context !== null) runSteps(whole, this.#repeat(family, context));
    }
    const followUps = this.#draw("follow-ups", 30);
    if (followUps !== null) followUpReplies(followUps);
    const idle = this.#draw("idle time", 40);
    const frozen = idle && this.#draw("frozen process", 80);
    const powerCut = this.#draw("power cut of a shard", 10);
    const servers = shards.flatMap((shard, at) => {
      const context = this.#draw(`faults of shard ${at + 1}`, 80, "tolerated faults");
      return context === null ? [] : serverFaultsOf(shard, context);
    });
    if (this.#context.audience.source.isForUpgrade) upgrade(this.#context, forMs);
    if (idle !== null || powerCut !== null) whole.run(2 * this.#context.swarm.electionTimeoutMs);
    if (idle !== null) idleForLong(idle);
    if (frozen !== null) freeze(frozen);
    if (powerCut !== null) cutPower(powerCut);
    for (const each of servers) each.start();
    whole.run(servers.length === 0 || plan.isLasting ? forMs / 2 : forMs);
    for (const each of servers) each.stop();
    const stormy = plan.isLasting ? null : this.#draw("storm", 30);
    this.#isStriking = stormy !== null;
    whole.runUntil(
      "the faults of the servers are over",
      () => servers.every((each) => each.isOver),
      restLimitMs,
    );
    if (stormy !== null) storm(stormy);
    this.#isStriking = false;
    whole.network.character = { ...whole.network.character, lossEvery: 0 };
    whole.runUntil("the faults are over", () => this.#runningCount === 0, restLimitMs);
    if (plan.isLasting) await outlastFaults(this.#context);
  }

  /** Null if the seed leaves that family out. */
  #draw(name: string, percent: number, kind = name): FaultContext | null {
    const random = randomStream(this.#seed, name);
    return this.#context.audience.parts.draws(random, name, percent, kind)
      ? { ...this.#context, random }
      : null;
  }

  *#repeat({ name, strike }: Family, context: FaultContext): Steps {
    const { audience, random, swarm } = context;
    yield random.below(2 * swarm.electionTimeoutMs);
    if (chance(random, 50)) yield* nextMoment(context);
    while (this.#isStriking) {
      const own = { ...context, random: new SeededRandom(random.uint32()) };
      this.#runningCount++;
      if (!audience.isPaused && audience.parts.hasNext(name)) yield* strike(own);
      this.#runningCount--;
      yield* nextMoment(context);
    }
  }

  /** Nodes also lose their leadership and fall behind without a fault. */
  #followNodes(): void {
    const context = this.#context;
    const { shards, whole } = context.world;
    const seen = new Map();
    // Nodes that load snapshots one after the other lose as much as by a restart of all.
    const forgotAtMs = new Map();
    const forgot = (machine) => {
      const { nowMs } = whole.time;
      const all = shards.find(({ machines }) => machines.includes(machine))?.machines ?? [];
      const sinceMs = nowMs - electionTimeoutsOfRestart * context.swarm.electionTimeoutMs;
      forgotAtMs.set(machine, nowMs);
      beginCause(context, "snapshot", [machine])();
      const firstMs = Math.min(
        ...all.map((each) => (each.isWitness ? nowMs : (forgotAtMs.get(each) ?? -Infinity))),
      );
      // A slow succession counts too if a gateway has had a fault at its beginning and at its end.
      const isMissedBy = ({ name }): boolean =>
        [firstMs, nowMs].every((atMs) => context.causes.had("server", [atMs, atMs], name));
      if (firstMs >= sinceMs || context.world.gateways.some(isMissedBy)) beginRestart(context, all)();
    };
    const stepped = (machine) => {
      const { leading, member } = machine.process.node;
      const restoredIndex = member?.blocked.kept.restoredIndex;
      const before = seen.getOrInsert(machine, { leading: false, restoredIndex });
      const now = { ...before, leading, restoredIndex };
      if (restoredIndex !== before.restoredIndex || (before.leading && !leading))
        beginCause(context, "server", [machine])();
      if (restoredIndex !== before.restoredIndex) forgot(machine);
      const { nowMs } = whole.time;
      const isNewLeader = leading && !before.leading && shards.length > 1;
      // A gateway looks for the messages on all nodes before it closes a connection.
      if (isNewLeader && forgotAtMs.get(machine) >= nowMs - context.causes.aftermathMs)
        context.causes.begin("successor", machine.name, nowMs).toMs = nowMs + patienceMs;
      if (member === null) now.joined ??= beginCause(context, "no cluster", [machine]);
      else now.joined = void now.joined?.();
      if (member?.raft.isRemoved === true) now.left ??= beginCause(context, "removed", [machine]);
      else now.left = void now.left?.();
      if (member?.compactor.holdsWrites === true) now.emptied ??= beginCause(context, "full log", [machine]);
      else now.emptied = void now.emptied?.();
      const { commitIndex, lastIndex } = member?.raft ?? {};
      if (!leading || commitIndex === lastIndex || commitIndex !== before.commitIndex)
        Object.assign(now, { commitIndex, committedAtMs: nowMs, stall: undefined });
      else if (nowMs - now.committedAtMs >= context.swarm.electionTimeoutMs)
        (now.stall ??= context.causes.begin("no commit", machine.name, nowMs)).toMs = nowMs;
      if (!leading) now.end?.();
      if (leading !== before.leading)
        now.end = leading && shards.length === 1 ? beginCause(context, "leading", [machine]) : undefined;
      seen.set(machine, now);
    };
    whole.observers.push(observerOfSteps(stepped));
  }
}

/** A random time, or the moment at which a shard gets a new leader or prepares a transaction. */
function* nextMoment(context: FaultContext): Steps {
  const { random, world } = context;
  const { time } = world.whole;
  const nodes = () => world.shards.map(({ leader }) => leader?.process.node);
  const terms = () => nodes().reduce((sum, node) => sum + (node?.currentTerm ?? 0), 0);
  const isPreparing = () => nodes().some((node) => node?.keyspace?.shard?.transactions.prepared.size > 0);
  const untilMs = time.nowMs + 3 * context.swarm.electionTimeoutMs;
  const termsBefore = terms();
  const kind = pick(random, ["time", "time", "leader", "leader", "transaction"]);
  if (kind === "time") return yield aWhile(context);
  if (kind === "transaction") yield aWhile(context) / 2;
  yield () => time.nowMs >= untilMs || (kind === "leader" ? terms() > termsBefore : isPreparing());
}

function serverFaultsOf(shard, context: FaultContext): ToleratedFaults {
  const { audience, causes, counts, random, swarm, world } = context;
  const { electionTimeoutMs } = swarm;
  const onlyReplaces = audience.parts.draws(random, "only replaced leaders", 5);
  const onlyMutes = world.gateways.length > 0 && audience.parts.draws(random, "only muted leaders", 5);
  const isCalm = audience.parts.draws(random, "calm before faults", 70);
  const struck = (name: string, isLost: boolean) => {
    const end = beginCause(context, "server", [{ name }]);
    const loss = isLost ? causes.begin("loss", name, world.whole.time.nowMs) : {};
    const machine = world.whole.machine(name);
    const { process } = machine;
    // After a calm, the victim gets only pops, so that no write holds them up. At times that holds for those of gateways too.
    const quiet = [name, ...(chance(random, 30) ? world.gateways.map((gateway) => gateway.name) : [])];
    for (const target of audience.targets())
      if (!quiet.includes(target)) audience.quietTargets.delete(target);
    rush(context);
    return () => {
      for (const target of quiet) audience.quietTargets.delete(target);
      end();
      const hasContinued = machine.process === process;
      const restartedMs = hasContinued ? Infinity : machine.startedMs;
      Object.assign(loss, { toMs: world.whole.time.nowMs, hasContinued, restartedMs });
    };
  };
  const percent = pick(random, [15, 40, 100]);
  const usable = toleratedKinds.filter(
    (kind) => world.gateways.length > 0 || !kind.startsWith("cut-gateway"),
  );
  const chosen = [pick(random, usable), ...usable.filter(() => chance(random, percent))];
  // Half of the faults have two steps, which the others would seldom bring about by chance.
  const mixed = chosen.flatMap((kind) => [kind, pick(random, successiveFaults)]);
  const kinds = onlyReplaces ? ["replace"] : onlyMutes ? ["mute-and-kill"] : mixed;
  return new ToleratedFaults({
    world,
    shard,
    random,
    electionTimeoutMs,
    counts,
    kinds,
    prepare: isCalm ? () => calmDown(context) : undefined,
    struck,
  });
}

/** Makes all processes quiet, so that what follows meets empty queues and idle connections. */
function* calmDown({ audience, swarm }: FaultContext): Steps {
  const { clients } = audience;
  const { electionTimeoutMs } = swarm;
  for (const target of audience.targets()) audience.quietTargets.add(target);
  yield electionTimeoutMs / 4;
  // Workers alone do not empty a list whose elements they move in a circle.
  const all = new Set([...audience.source.fewKeys, ...clients.flatMap(({ polledKeys }) => polledKeys)]);
  clients.some((client) => {
    const keys = [...all].filter((key) => key.startsWith(client.prefix));
    return keys.length > 0 && client.sendIfIdle(["DEL", ...keys]);
  });
  yield electionTimeoutMs / 2;
}

/** The nodes are restarted in turn with the newest version, and their shards then raise the feature level. */
function upgrade(context: FaultContext, forMs: number): void {
  const { random, world } = context;
  const { shards, whole } = world;
  const endOldLevel = beginCause(context, "old level", [{ name: "" }]);
  whole.run(random.below(forMs / 2));
  const endRestart = beginRestart(context, whole.machines);
  for (const machine of whole.machines) {
    recordFault(context, "upgrade", [machine]);
    const ends = ["server", "loss"].map((kind) => beginCause(context, kind, [machine]));
    machine.featureLevel = featureLevel;
    machine.process.terminate();
    whole.runUntil("it has exited", () => !machine.isRunning, restLimitMs);
    machine.start();
    whole.runUntil("it is back", () => isUp(machine), restLimitMs);
    for (const end of ends) end();
    whole.run(random.below(forMs / 4));
  }
  const isRaised = () => shards.every(({ leader }) => leader?.process.node.keyspace.level === featureLevel);
  whole.runUntil("the level is raised", isRaised, restLimitMs);
  endOldLevel();
  endRestart();
}

/** Only blocked clients and subscribers are there for a long time. */
function idleForLong(context: FaultContext): void {
  const { audience, random, world } = context;
  recordFault(context, "idle", []);
  const { network } = world.whole;
  const { character } = network;
  runSteps(world.whole, calmDown(context));
  world.whole.run(context.swarm.electionTimeoutMs);
  for (const client of audience.clients) client.blockForLong();
  rush(context);
  world.whole.run(2 * context.swarm.electionTimeoutMs);
  audience.quietTargets.clear();
  audience.isPaused = true;
  // A frame that arrives in pieces counts as a use of its link.
  network.character = { ...character, cutEvery: 0 };
  world.whole.run(pick(random, idleTimesMs));
  network.character = character;
  audience.isPaused = false;
}

/** A follower or gateway hangs, and never continues. The clients pause until the others have noticed that. */
function freeze(context: FaultContext): void {
  const { audience, random, swarm, world } = context;
  const { gateways, shards, whole } = world;
  // A silent link is closed after two response timeouts, at the next check.
  const noticeMs = 2.5 * swarm.responseTimeoutMs + swarm.electionTimeoutMs / 4;
  const followers = whole.machines.filter((each) => shards.every(({ leader }) => leader !== each));
  const hosts = [...gateways, ...followers];
  // The loss of a process matters most to the clients that wait for it.
  const used = audience.clients.flatMap(({ blockedOn }) => hosts.filter(({ name }) => name === blockedOn));
  const victim = pick(random, used.length > 0 ? used : hosts);
  const isGateway = gateways.includes(victim);
  recordFault(context, "frozen-for-good", [victim]);
  const ends = [beginCause(context, "loss", [victim], noticeMs), beginCause(context, "server", [victim])];
  if (isGateway) victim.freeze();
  else victim.process.standStill(restLimitMs);
  audience.isPaused = true;
  whole.run(pick(random, [0, noticeMs, noticeMs, noticeMs]));
  audience.isPaused = false;
  rush(context);
  whole.run(4 * swarm.electionTimeoutMs);
  victim.kill();
  victim.start();
  whole.runUntil("it has caught up", () => (isGateway ? victim.isReady : isUp(victim)));
  for (const end of ends) end();
}

/** All nodes of a shard lose their power at once. */
function cutPower(context: FaultContext): void {
  const { random, swarm, world } = context;
  const shard = pick(random, world.shards);
  const { machines } = shard;
  recordFault(context, "power-cut-of-all", machines);
  const ends = ["server", "loss"].map((kind) => beginCause(context, kind, machines));
  ends.push(beginRestart(context, machines));
  for (const machine of machines) machine.cutPower();
  for (const machine of machines) {
    world.whole.run(random.below(swarm.electionTimeoutMs));
    machine.start();
  }
  world.whole.runUntil("the shard is back", () => machines.every(isUp) && shard.leader !== undefined);
  for (const end of ends) end();
}
