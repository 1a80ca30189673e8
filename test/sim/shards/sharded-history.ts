// A history of several shards: each a whole cluster with faults of its own, as in history.ts, all in one world, and what can happen between
// them besides. Slots move all the time while clients use them. In the end every move has come to its end, every slot has one owner, every
// key is there once, and what the clients were told fits together.

import { isStandaloneSeed } from "../history.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { messageOf } from "../../../src/base/message-of.ts";
import { type Random, SeededRandom } from "../../../src/base/random.ts";
import { slotOfKey } from "../../../src/shard-state/pins.ts";
import { randomStream } from "../random-stream.ts";
import type { LoadFamily } from "../../workload/family.ts";
import { counters } from "../../workload/families/counters.ts";
import { crossShardFamilies } from "../../workload/families/cross-shard-families.ts";
import { lists } from "../../workload/families/lists.ts";
import { type QueueKind, queueKinds } from "../../workload/families/queue-kinds.ts";
import { queues } from "../../workload/families/queues.ts";
import { registers } from "../../workload/families/registers.ts";
import { sets } from "../../workload/families/sets.ts";
import { allKeys, transactions } from "../../workload/families/transactions.ts";
import { volatileKeys } from "../../workload/families/volatile-keys.ts";
import type { WallTimes } from "../../workload/wall-times.ts";
import { age, boundaryOf, crossings } from "../aged-cluster.ts";
import { StreamReaders } from "../workload/stream-readers.ts";
import { ArchiveTrial } from "../archive/archive-trial.ts";
import { FaultBudget } from "../faults/fault-budget.ts";
import { FaultContext } from "../faults/fault-context.ts";
import { FaultInjector } from "../faults/fault-injector.ts";
import { type FaultKind, faultKinds, slowKinds } from "../faults/fault-kinds.ts";
import type { HistoryOptions, SeedResult } from "../history.ts";
import { Operator } from "../operator.ts";
import { drawSwarm, type Swarm } from "../swarm.ts";
import { type ChapterMaker, CheckedLoad } from "../workload/checked-load.ts";
import { FeedTrial } from "../workload/feed-trial.ts";
import { Supervisor } from "../world/supervisor.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { ContentionTrial } from "./contention-trial.ts";
import { DefinitionMaker } from "./definition-maker.ts";
import { DefinitionWatch } from "./definition-watch.ts";
import { MoveMaker } from "./move-maker.ts";
import { OwnershipWatch } from "./ownership-watch.ts";
import { PinTrial } from "./pin-trial.ts";
import { PrefixTrial } from "./prefix-trial.ts";
import { RollbackTrial } from "./rollback-trial.ts";
import { SearchTrial } from "./search-trial.ts";
import { TransactionWatch } from "./transaction-watch.ts";
import { TierTrial } from "../workload/tier-trial.ts";

/** Keys with one of these are in its slot. */
const tags = ["a", "b", "c", "d", "e"] as const;
const slots = tags.map((tag) => keySlot(`{${tag}}`)).sort((one, other) => one - other);
const objects = tags.length;
const clientsMax = 3;
/** Histories are short: a move takes some ten milliseconds, and whole shards are much to simulate. */
const safetyMsMin = 500;
const calmMs = 100;
const lookMs = 10;
const restLimitMs = 60_000;

/** Nodes of two shards that move at once would not find each other again; and what takes long is tried elsewhere. */
const kindsLeftOut: readonly FaultKind[] = [
  "move",
  "join",
  "remove",
  "remove-leader",
  "re-add",
  "demote",
  ...slowKinds,
];

/** One cluster of the history, with whoever looks after it. */
interface Part {
  readonly world: VirtualWorld;
  readonly operator: Operator;
  readonly supervisor: Supervisor;
  readonly injector: FaultInjector;
  readonly context: FaultContext;
}

interface ShardedOptions extends HistoryOptions {
  /** Gets the world when the history is over. */
  readonly ended?: (world: VirtualWorld) => void;
}

export function runShardedSeed(seed: number, { traceLinesMax = 0, ended }: ShardedOptions = {}): SeedResult {
  return new ShardedHistory(seed, traceLinesMax, false).run(ended);
}

/** The same in `follower-mode standalone`, with commands whose keys are on any shards. */
export function runCrossShardSeed(
  seed: number,
  { traceLinesMax = 0, ended }: ShardedOptions = {},
): SeedResult {
  return new ShardedHistory(seed, traceLinesMax, true).run(ended);
}

class ShardedHistory {
  readonly #seed: number;
  readonly #isOneServer: boolean;
  readonly #random: SeededRandom;
  readonly #whole: VirtualWorld;
  readonly #swarm: Swarm;
  readonly #parts: readonly Part[];
  readonly #mover: MoveMaker;
  readonly #definer: DefinitionMaker;
  readonly #watch: OwnershipWatch;
  readonly #transactions: TransactionWatch;
  readonly #archive: ArchiveTrial | null;
  readonly #streamReaders: StreamReaders | null;
  /** The features that this seed uses beside the load. */
  readonly #trials: readonly (
    ContentionTrial | FeedTrial | PinTrial | PrefixTrial | RollbackTrial | SearchTrial
  )[];
  readonly #tiers: TierTrial | null;
  #load: CheckedLoad | null = null;

  constructor(seed: number, traceLinesMax: number, isOneServer: boolean) {
    this.#seed = seed;
    this.#isOneServer = isOneServer;
    this.#random = randomStream(seed, "sharded-history");
    this.#tiers = TierTrial.of(seed);
    this.#whole = new VirtualWorld({ seed, machines: 0, traceLinesMax });
    this.#archive = isOneServer ? null : ArchiveTrial.of(seed, this.#whole);
    this.#streamReaders = StreamReaders.of(seed, this.#whole);
    const pins = PinTrial.of(seed, this.#whole, tags);
    const others = [FeedTrial.of(seed, this.#whole, isOneServer), SearchTrial.of(seed, this.#whole, tags)];
    const prefixes = PrefixTrial.of(seed, this.#whole, tags);
    const contention = isOneServer ? ContentionTrial.of(seed, this.#whole, tags) : null;
    const rollback = isOneServer ? RollbackTrial.of(seed, this.#whole, tags) : null;
    this.#trials = [pins, prefixes, ...others, contention, rollback].filter((trial) => trial !== null);
    const moving = [...slots, ...(pins?.slots ?? []), ...(prefixes?.slots ?? [])].sort(
      (one, other) => one - other,
    );
    this.#watch = new OwnershipWatch(this.#whole.invariants, moving);
    this.#transactions = new TransactionWatch(this.#whole.invariants);
    this.#whole.observers.push(this.#watch, this.#transactions, new DefinitionWatch(this.#whole.invariants));
    this.#swarm = drawSwarm(seed);
    this.#whole.network.character = this.#swarm.network;
    const count = this.#random.below(isOneServer ? 2 : 4) === 0 ? 3 : 2;
    this.#parts = Array.from({ length: count }, (_, at) => this.#newPart(at));
    const worlds = this.#parts.map(({ world }) => world);
    this.#mover = new MoveMaker(worlds, new SeededRandom(this.#random.uint32()), moving);
    this.#definer = new DefinitionMaker(worlds, new SeededRandom(this.#random.uint32()));
  }

  run(ended: ShardedOptions["ended"]): SeedResult {
    let failure: string | null = null;
    try {
      this.#live();
    } catch (error) {
      const places =
        error instanceof Error ? (error.stack ?? "").split("\n").filter((line) => /^\s+at /.test(line)) : [];
      failure = [messageOf(error), ...places.slice(0, 8)].join("\n");
    }
    ended?.(this.#whole);
    const { time, trace, invariants, machines } = this.#whole;
    const faults: Record<string, number> = {
      handover: this.#watch.handovers,
      ...this.#transactions.counts,
      ...this.#archive?.counts,
      ...Object.assign({}, ...this.#trials.map(({ counts }) => counts)),
      ...this.#streamReaders?.counts,
      ...crossings(invariants.committedStates.values(), boundaryOf(this.#seed)),
    };
    for (const { injector } of this.#parts)
      for (const [kind, times] of injector.counts) faults[kind] = (faults[kind] ?? 0) + times;
    return {
      seed: this.#seed,
      hash: trace.hash,
      virtualMs: time.nowMs,
      events: time.eventCount,
      machines: machines.length,
      elections: invariants.elections,
      snapshots: invariants.snapshots,
      workload: this.#load?.counts ?? { sent: 0, acknowledged: 0, unknown: 0, undecided: 0 },
      faults,
      exits: {},
      recovery: null,
      failure,
      lines: trace.lines,
    };
  }

  #newPart(at: number): Part {
    const swarm = drawSwarm(this.#random.uint32());
    const supervisors: Supervisor[] = [];
    const world = new VirtualWorld({
      seed: this.#random.uint32(),
      machines: this.#random.below(5) === 0 ? 1 : 3,
      within: { world: this.#whole, prefix: "abc"[at] ?? "" },
      settings: this.#isOneServer
        ? {
            ...swarm.settings,
            "follower-mode": "standalone",
            standalone: isStandaloneSeed(this.#seed) ? "yes" : "no",
          }
        : { ...swarm.settings, "follower-proxy": this.#random.below(2) === 0 ? "yes" : "no" },
      settingsOf: () => this.#tiers?.settings() ?? {},
      tearsSectors: swarm.tearsSectors,
      failed: (machine, error) => supervisors[0]?.failed(machine, error),
    });
    const operator = new Operator(world);
    const budget = new FaultBudget(world, operator);
    const supervisor = new Supervisor({ world, operator, budget, restartMsMax: 3 * swarm.electionTimeoutMs });
    supervisors.push(supervisor);
    const faults = new Map(
      [...swarm.faults].filter(([kind]) => faultKinds.includes(kind) && !kindsLeftOut.includes(kind)),
    );
    const random = new SeededRandom(this.#random.uint32());
    const setting = { ...swarm, faults, network: this.#swarm.network };
    const context = new FaultContext({ world, swarm: setting, random, operator, supervisor, budget });
    return { world, operator, supervisor, context, injector: new FaultInjector(context) };
  }

  #live(): void {
    const whole = this.#whole;
    const boundary = boundaryOf(this.#seed);
    if (boundary !== null)
      for (const [at, { world }] of this.#parts.entries()) age(world, boundary, at === 0);
    for (const { world } of this.#parts) world.formCluster();
    if (boundary === null) this.#mover.unite();
    else this.#mover.uniteWithFirst();
    for (const { world, context } of this.#parts)
      for (const machine of world.machines) machine.diskSpeed = context.swarm.diskSpeed;
    if (this.#isOneServer) this.#spreadSlots();
    const usualChapter = boundary === null ? familiesOf : familiesWithQueues;
    const makeChapter: ChapterMaker = this.#isOneServer
      ? (chapter, random) => crossShardFamilies(chapter, random, tags)
      : usualChapter;
    const load = new CheckedLoad(whole, 1 + this.#random.below(clientsMax), makeChapter);
    this.#load = load;
    for (const trial of this.#trials) trial.start();
    load.start();
    whole.run(calmMs);
    this.#streamReaders?.start();
    this.#letFaultsStrike();
    this.#streamReaders?.stop();
    for (const { injector, supervisor } of this.#parts) {
      injector.end();
      supervisor.hurry();
    }
    load.stop();
    for (const trial of this.#trials) trial.stop();
    this.#until(() => load.openCount === 0 && this.#isAtRest);
    whole.invariants.checkAtRest();
    this.#watch.checkAtRest();
    this.#checkKeys();
    // Who has just given up has yet to be missed.
    whole.run(200);
    // Word that a client has gone may still be on a link between shards that was cut.
    this.#until(() =>
      whole.running.every(({ process }) => (process?.node.keyspace?.waiters.count ?? 0) === 0),
    );
    // A node that has joined meanwhile has an old state at first.
    this.#until(() => whole.isAtRest);
    // A leader holds writes while an overdue snapshot is made, which can take longer than the shortest timeouts of the swarm.
    for (const { name } of whole.running)
      whole.tryCall(name, ["CONFIG", "SET", "proxy-response-timeout", "4000", "leader-wait-timeout", "3000"]);
    load.check();
    if (this.#trials.length > 0) this.#until(() => this.#isAtRest);
    for (const trial of this.#trials) trial.check();
    const fullDisks = this.#parts.reduce(
      (sum, { injector }) => sum + (injector.counts.get("disk-full") ?? 0),
      0,
    );
    this.#archive?.check(slots, { "disk-full": fullDisks });
  }

  /** Gives each shard some of the slots that have keys. */
  #spreadSlots(): void {
    for (const [at, slot] of slots.entries()) {
      const { world } = this.#parts[at % this.#parts.length]!;
      this.#until(() => this.#mover.isIdle && this.#mover.ownerOf(slot) !== undefined);
      const owner = this.#mover.ownerOf(slot)!;
      if (owner !== world) this.#mover.move(owner, world, [slot]);
      this.#whole.run(lookMs);
    }
  }

  #letFaultsStrike(): void {
    const whole = this.#whole;
    const untilMs = whole.time.nowMs + safetyMsMin + this.#random.below(safetyMsMin);
    let faultMs = whole.time.nowMs;
    let moveMs = whole.time.nowMs;
    while (whole.time.nowMs < untilMs) {
      for (const { supervisor } of this.#parts) supervisor.look();
      if (whole.time.nowMs >= faultMs) {
        this.#strike();
        faultMs = whole.time.nowMs + 1 + this.#random.below(this.#swarm.faultPauseMsMax);
      }
      if (whole.time.nowMs >= moveMs) {
        this.#mover.act();
        this.#definer.act();
        moveMs = whole.time.nowMs + 10 + this.#random.below(200);
      }
      this.#mover.interfere();
      this.#archive?.strike();
      whole.run(lookMs);
    }
  }

  /** A fault within a shard, or one between two of them. */
  #strike(): void {
    const [one, other] = this.#shuffled();
    if (one === undefined || other === undefined) return;
    if (this.#random.below(3) > 0) return one.injector.strike();
    const { network } = this.#whole;
    const isMutual = this.#random.below(2) === 0;
    // With some ways left, what is sent later may arrive earlier.
    const isWhole = this.#random.below(2) === 0;
    const cuts: (() => void)[] = [];
    for (const from of one.world.machines) {
      for (const to of other.world.machines) {
        if (!isWhole && this.#random.below(2) === 0) continue;
        cuts.push(network.cut(from.name, to.name));
        if (isMutual) cuts.push(network.cut(to.name, from.name));
      }
    }
    one.context.lasting(() => cuts.forEach((mend) => mend()));
  }

  #shuffled(): readonly Part[] {
    const first = this.#random.below(this.#parts.length);
    const second = (first + 1 + this.#random.below(this.#parts.length - 1)) % this.#parts.length;
    return [first, second].flatMap((at) => this.#parts[at] ?? []);
  }

  get #isAtRest(): boolean {
    const states = [...this.#whole.invariants.committedStates.values()];
    const shards = states.map(({ keyspace }) => keyspace).filter(({ shard }) => shard !== null);
    return (
      this.#parts.every(({ operator }) => operator.isIdle) &&
      this.#mover.isIdle &&
      this.#whole.isAtRest &&
      DefinitionMaker.agree(shards) &&
      shards.every(({ shard }) => shard?.transactions.isOpen === false && shard.transactions.locks.isEmpty) &&
      // Word of slots that had no owner may have been lost with a link.
      shards.every(({ shard }) => shard?.table.runs().every(({ owner }) => owner !== "") === true)
    );
  }

  #until(condition: () => boolean): void {
    const whole = this.#whole;
    const limitMs = whole.time.nowMs + restLimitMs;
    while (!condition()) {
      if (whole.time.nowMs >= limitMs)
        throw new Error(
          `liveness: no rest in ${restLimitMs} ms; moves: ${this.#mover.describe()}; ${whole.describe()}`,
        );
      for (const { supervisor } of this.#parts) supervisor.look();
      whole.run(lookMs);
    }
  }

  /** Each key is in the shard that owns its slot, and in no other. */
  #checkKeys(): void {
    for (const [id, { keyspace }] of this.#whole.invariants.committedStates)
      for (const database of keyspace.databases)
        for (const { key } of database.listing.storedEntries())
          if (keyspace.shard?.standingOf(slotOfKey(keyspace.pins, database.index, key)) !== "served")
            throw new Error(`key ${key} is left in ${id}, which does not own its slot`);
  }
}

/** As usual, but all keys of an object are in one slot. */
function familiesOf(chapter: number, random: Random, wallTimes: WallTimes): LoadFamily[] {
  const named =
    (family: string) =>
    (object: number): string =>
      `{${tags[object]}}${family}:${chapter}:${object}`;
  return [
    registers(objects, named("register"), random),
    counters(objects, named("counter"), random),
    lists(objects, named("list"), random),
    sets(objects, named("set"), random),
    volatileKeys(objects, named("volatile"), { random, wallTimes }),
    transactions(objects, (object) => allKeys(named("transaction")(object)), random),
  ];
}

/** The same with commands that block. */
function familiesWithQueues(chapter: number, random: Random, wallTimes: WallTimes): LoadFamily[] {
  const kind = queueKinds[random.below(queueKinds.length)] as QueueKind;
  const blocking = queues(kind, 2, (object) => `{${tags[object]}}queue:${chapter}:${object}`, random);
  return [...familiesOf(chapter, random, wallTimes), blocking];
}
