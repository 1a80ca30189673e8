// One history of a cluster in which no majority can replace a node: one voter, one voter with a non-voting replica, or two voters. Bits flip
// in the tiers of all nodes, among the faults of the network, the processes, the clocks and the snapshots. Then an operator deletes the keys
// that the nodes report, and a new member joins.
//
// No start may fail, no answer may be wrong, and no key that the faults have spared may lose a write or get an error. In the end all members
// have the state that the log gives.

import { CorruptValueError } from "../../src/base/corrupt-value.ts";
import { messageOf } from "../../src/base/message-of.ts";
import type { SeededRandom } from "../../src/base/random.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { filesOf } from "../../src/node/tier/tiering.ts";
import type { DiskError } from "../../src/storage/disk/disk.ts";
import type { StorageError } from "../../src/storage/errors.ts";
import { randomStream } from "./random-stream.ts";
import { withTinyPages } from "../support/tiny-pages.ts";
import { Talk } from "./cases/talk.ts";
import { FaultBudget } from "./faults/fault-budget.ts";
import { FaultContext } from "./faults/fault-context.ts";
import { FaultInjector } from "./faults/fault-injector.ts";
import {
  clockFaultKinds,
  type FaultKind,
  networkFaultKinds,
  processFaultKinds,
} from "./faults/fault-kinds.ts";
import { type HistoryOptions, resultWithout, type SeedResult } from "./history.ts";
import { Operator } from "./operator.ts";
import { runProcedure } from "./procedure.ts";
import { drawSwarm, type Swarm } from "./swarm.ts";
import { CorruptionClients, victimMark } from "./workload/corruption-clients.ts";
import { Supervisor } from "./world/supervisor.ts";
import type { VirtualMachine } from "./world/virtual-machine.ts";
import { dataPath } from "./world/virtual-process.ts";
import { VirtualWorld } from "./world/virtual-world.ts";

const shapes = [["yes"], ["yes", "no"], ["yes", "yes"]] as const;
const otherFaults: readonly FaultKind[] = [
  ...networkFaultKinds.filter((kind) => kind !== "foreign-node"),
  ...processFaultKinds.filter((kind) => kind !== "move"),
  ...clockFaultKinds,
  ...(["slow-disk", "slow-snapshots", "end-in-compaction", "slow-loading", "transfer", "election"] as const),
];
const tierPath = `${dataPath}/node/tier`;
const faultsMs = 8000;
const lookMs = 10;
const repairMsMax = 200_000;

export function runCorruptionSeed(seed: number, { traceLinesMax = 0 }: HistoryOptions = {}): SeedResult {
  return new CorruptionHistory(seed, traceLinesMax).run();
}

class CorruptionHistory {
  readonly #seed: number;
  readonly #swarm: Swarm;
  readonly #world: VirtualWorld;
  readonly #random: SeededRandom;
  readonly #supervisor: Supervisor;
  readonly #injector: FaultInjector;
  readonly #clients: CorruptionClients;
  readonly #counts = { "corrupt-value": 0, "corrupt-tables": 0, "corrupt-reply": 0, "corrupt-loss": 0 };
  readonly #exits: Record<string, number> = {};

  constructor(seed: number, traceLinesMax: number) {
    const voting = shapes[seed % shapes.length]!;
    const random = (this.#random = randomStream(seed, "corruption-history"));
    const swarm = (this.#swarm = { ...drawSwarm(seed, otherFaults), machines: voting.length });
    const settings = {
      ...swarm.settings,
      repair: "yes",
      "follower-proxy": "yes",
      "log-max-file-size": ["2kb", "16kb", "1mb"][random.below(3)]!,
      "tier-scrub-interval": ["0", "1", "1"][random.below(3)]!,
    };
    const world = (this.#world = new VirtualWorld({
      seed,
      machines: voting.length,
      settings,
      settingsOf: (name) => ({
        voting: voting[Number(name.slice(1)) - 1] ?? "no",
        "tier-memory": ["1", "2kb"][random.below(2)]!,
      }),
      tearsSectors: swarm.tearsSectors,
      traceLinesMax,
      failed: (machine, error) => this.#ended(machine, error),
    }));
    const operator = new Operator(world);
    const budget = new FaultBudget(world, operator);
    const supervisor = (this.#supervisor = new Supervisor({ world, operator, budget, restartMsMax: 1 }));
    this.#seed = seed;
    this.#injector = new FaultInjector(
      new FaultContext({ world, swarm, random, operator, supervisor, budget }),
    );
    this.#clients = new CorruptionClients(world, random);
  }

  run(): SeedResult {
    const world = this.#world;
    let failure: string | null = null;
    try {
      withTinyPages(() => this.#live());
    } catch (error) {
      failure = (error instanceof Error ? error.stack : undefined) ?? messageOf(error);
    }
    this.#counts["corrupt-reply"] = this.#clients.corruptReplyCount;
    this.#counts["corrupt-loss"] = this.#clients.losses.size;
    return {
      ...resultWithout(this.#seed, failure),
      hash: world.trace.hash,
      virtualMs: world.time.nowMs,
      events: world.time.eventCount,
      machines: this.#swarm.machines,
      workload: this.#clients.counts,
      faults: { ...Object.fromEntries(this.#injector.counts), ...this.#counts },
      exits: this.#exits,
      lines: world.trace.lines,
    };
  }

  #live(): void {
    const world = this.#world;
    let clientCount = 0;
    world.formCluster();
    world.network.character = this.#swarm.network;
    // From now on, a state is compared with the log only at the end: a loss changes what the log gives.
    for (const machine of world.machines) machine.damage(() => undefined);
    for (; clientCount < 3; clientCount++) runProcedure(world, this.#clients.run(), () => clientCount--);
    this.#letFaultsStrike();
    this.#injector.end();
    this.#supervisor.hurry();
    this.#clients.isStopped = true;
    this.#until("the clients have ended", () => clientCount === 0);
    // A write whose outcome is unknown may still be on its way.
    this.#pass(5000);
    // The scrub leaves out the file that is being written, so reads may find more.
    let rounds = 0;
    do {
      if (++rounds > 5) throw new Error("keys that no node reports cannot be read");
      this.#deleteCorruptKeys();
    } while (!this.#checkKeys());
    const joining = world.addMachine();
    joining.start();
    joining.damage(() => undefined);
    world.expectCall(joining.name, ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
    this.#until("the new member has caught up", () => this.#isWhole);
    for (const machine of world.machines) machine.kill();
    this.#until("all members have started again", () => this.#isWhole);
    // A page that only the checkpoint needed is found after a start. The new member has a good copy.
    this.#until("every value can be read", () => this.#isWhole && world.machines.every(isReadable));
    this.#checkStates();
  }

  #letFaultsStrike(): void {
    const { time } = this.#world;
    const random = this.#random;
    for (
      let untilMs = time.nowMs + faultsMs, nextMs = time.nowMs + 500;
      time.nowMs < untilMs;
      this.#pass(lookMs)
    ) {
      const machine = this.#world.machines[random.below(this.#world.machines.length)]!;
      if (random.below(60) === 0) this.#flipValue(machine);
      if (random.below(200) === 0) this.#flipTables(machine);
      if (random.below(150) === 0)
        machine.process?.run(() => machine.process!.node.member?.compactor.request(() => undefined));
      if (time.nowMs < nextMs) continue;
      this.#injector.strike();
      nextMs = time.nowMs + 1 + random.below(4 * this.#swarm.faultPauseMsMax);
    }
  }

  /** Also in a page that only the checkpoint still needs. */
  #flipValue(machine: VirtualMachine): void {
    const files = machine.disk.list(`${dataPath}/node`).includes("tier") ? machine.disk.files(tierPath) : [];
    const places = [...files].flatMap(([name, bytes]) =>
      Array.from(
        Buffer.from(bytes)
          .latin1Slice()
          .matchAll(new RegExp(`${victimMark}{8,}`, "g")),
        ({ index }) => ({ name, at: index + 4 }),
      ),
    );
    const place = places[this.#random.below(Math.max(1, places.length))];
    if (place !== undefined) this.#flip(machine, `${tierPath}/${place.name}`, place.at, "corrupt-value");
  }

  #flipTables(machine: VirtualMachine): void {
    const keyspace = machine.process?.node.member?.replica.stateMachine.keyspace;
    if (keyspace?.tier == null || keyspace.tier.isClosed) return;
    const { pages } = filesOf(keyspace.tier);
    const tables = this.#clients.ledgers.flatMap(({ exposure, key }) => {
      const cold = exposure !== "faults" ? null : keyspace.db(0).peek(key, true)?.cold;
      return cold?.hasPages === true ? pages.places.get(cold.stored).address : [];
    });
    const address = tables[this.#random.below(Math.max(1, tables.length))];
    const segment = address === undefined ? null : pages.segmentOf(address);
    if (segment?.unwritten.length === 0)
      this.#flip(machine, segment.path, address! - segment.address + 10, "corrupt-tables");
  }

  #flip(
    machine: VirtualMachine,
    path: string,
    offset: number,
    kind: "corrupt-tables" | "corrupt-value",
  ): void {
    this.#world.trace.event("fault", `${kind} on ${machine.name} in ${path} at ${offset}`);
    machine.damage((disk) => disk.damage(path, offset, 1));
    this.#counts[kind]++;
  }

  /** A non-voting replica has itself replaced. Any node restarts for a new value that is corrupt. */
  #ended(machine: VirtualMachine, error: DiskError | StorageError): void {
    const isReplaceable = shapes[this.#seed % shapes.length]![Number(machine.name.slice(1)) - 1] === "no";
    this.#exits[error.code] = (this.#exits[error.code] ?? 0) + 1;
    if (
      error.code !== "EBADMSG" &&
      !(isReplaceable && ["VALUES_CORRUPT", "STATE_DIVERGED"].includes(error.code))
    )
      throw new Error(`${machine.name} has exited: ${error.message}`, { cause: error });
  }

  /** Until a whole pass of the scrub finds nothing. */
  #deleteCorruptKeys(): void {
    const world = this.#world;
    let cleanSinceMs = world.time.nowMs;
    this.#until("no node reports a corrupt key", () => {
      const keys = world.running.flatMap(({ process }) => {
        if (process!.config.get("tier-scrub-interval") === 0)
          process!.run(() => void process!.config.set(["tier-scrub-interval", "1"]));
        const { corruptKeys = [], lostKeys = [] } = process!.node.member?.tiering.status ?? {};
        return [...corruptKeys, ...lostKeys].map(({ key }) => key);
      });
      if (keys.length > 0 || !this.#isWhole) cleanSinceMs = world.time.nowMs;
      if (keys.length > 0 && world.leader !== undefined) return this.#delete(keys);
      return world.time.nowMs - cleanSinceMs > 8000;
    });
  }

  #delete(keys: readonly string[]): false {
    for (const ledger of this.#clients.ledgers.filter(({ key }) => keys.includes(key))) {
      if (!this.#clients.mayBeCorrupt(ledger)) throw new Error(`${ledger.key} is reported as corrupt`);
      ledger.isRetired = true;
    }
    runProcedure(
      this.#world,
      (function* (target: string) {
        yield { kind: "call", target, args: ["DEL", ...keys], timeoutMs: 1000 } as const;
      })(this.#world.leader!.name),
      () => undefined,
    );
    this.#pass(200);
    return false;
  }

  /** Returns whether every node has answered for every key. */
  #checkKeys(): boolean {
    const ledgers = this.#clients.ledgers.filter(({ isRetired }) => !isRetired);
    return this.#world.machines.every(({ name }) => {
      const replies = new Talk(this.#world, name).ask(...ledgers.map(({ read }) => read.join(" ")));
      if (replies.some((reply) => reply === "lost" || reply.startsWith("-"))) return false;
      for (const [at, ledger] of ledgers.entries())
        this.#clients.check(ledger, replies[at]!, ledger.acknowledged, name);
      return true;
    });
  }

  #checkStates(): void {
    const world = this.#world;
    for (const { name, process } of world.machines) {
      const { stateMachine } = process!.node.member!.replica;
      const expected = world.invariants.referenceOf(process!.node.clusterId)!.machine;
      if (stateDigest(stateMachine.keyspace) !== stateDigest(expected.keyspace))
        throw new Error(`${name} has another state than the log gives`);
    }
  }

  get #isWhole(): boolean {
    const { isAtRest, machines } = this.#world;
    return (
      isAtRest &&
      machines.every(
        ({ process }) =>
          process?.node.member?.isLoading === false && process.node.member.replica.guard.halt === null,
      )
    );
  }

  #until(what: string, condition: () => boolean): void {
    const world = this.#world;
    for (const untilMs = world.time.nowMs + repairMsMax; !condition(); this.#pass(5 * lookMs))
      if (world.time.nowMs > untilMs)
        throw new Error(`not within ${repairMsMax} ms: ${what}; ${world.describe()}`);
  }

  /** Starts the processes that have ended. */
  #pass(forMs: number): void {
    for (const machine of this.#world.machines)
      if (!machine.isRunning && !this.#supervisor.isHeld(machine)) machine.start();
    this.#world.run(forMs);
    this.#clients.noteLosses();
  }
}

function isReadable({ process }: VirtualMachine): boolean {
  try {
    stateDigest(process!.node.member!.replica.stateMachine.keyspace);
    return true;
  } catch (error) {
    if (error instanceof CorruptValueError) return false;
    throw error;
  }
}
