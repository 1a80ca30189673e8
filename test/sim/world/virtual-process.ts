// One process of a virtual machine: the production code throughout (node, router, server, clients), put together as in
// the executable. What it is not given is anything real: its clock, network, disk and chance are the world's.
//
// It runs in steps: one event each, to its end. A step that syncs takes time: the process reads later times meanwhile,
// what it sends leaves later, and no other step begins before it is over. A step may also be the process's last.

import { MemoryBudget, type SystemMemory, unlimitedMemory } from "../../../src/base/memory-budget.ts";
import { applyStandalone } from "../../../src/config/standalone.ts";
import { assert } from "../../../src/base/assert.ts";
import type { Logger } from "../../../src/base/logger.ts";
import { type Random, SeededRandom } from "../../../src/base/random.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { Config } from "../../../src/config/config.ts";
import { findOption } from "../../../src/config/options.ts";
import type { ClusterNode } from "../../../src/node/cluster-node.ts";
import type { Server } from "../../../src/server/server.ts";
import { CommandFailure } from "../../../src/state-machine/command-failure.ts";
import type { Siblings } from "../../../src/coordination/member.ts";
import type { ApplyMarkerStore } from "../../../src/storage/notes/apply-marker.ts";
import { advertisedAddress, announceableHosts } from "../../../src/node/membership/advertised-address.ts";
import { NodeAssembly, type NodeAssemblyOptions } from "../../../src/process/node-assembly.ts";
import { DiskError } from "../../../src/storage/disk/disk.ts";
import { StorageError } from "../../../src/storage/errors.ts";
import { type MemoryDisk, PowerCut } from "../../storage/memory-disk.ts";
import { randomStream } from "../random-stream.ts";
import { PlantedFailure } from "./planted-command.ts";
import { VirtualHeartbeats } from "./virtual-heartbeats.ts";
import { virtualMemory } from "./virtual-memory.ts";
import type { Station, VirtualNetwork } from "./virtual-network.ts";
import type { EndHandlers, VirtualEnd } from "./virtual-stream.ts";
import { type MachineClocks, VirtualClock, type VirtualTime } from "./virtual-time.ts";
import { tinyMigrationLimits } from "../../support/migration-limits.ts";

/** Names and texts of options. */
export type Settings = Readonly<Record<string, string>>;

export const virtualPort = 6379;
/** Where each machine has its data. */
export const dataPath = "/data";
/** Of all virtual processes: they save their indexes after a few changes. */
export const indexFilePace = { changesMin: 3, checkMs: 30, quietIntervalMs: 200, busyIntervalMs: 400 };
/** What a virtual process is told about its machine. */
export const virtualHost = {
  clientsPossible: Number.POSITIVE_INFINITY,
  memory: virtualMemory,
  memoryBudget: unlimitedMemory,
  machine: () => ({
    processors: 1,
    openFilesMax: null,
    hugePages: "",
    ...{ system: "Linux 6.1.0 x86_64", processId: 1, executable: "/usr/local/bin/vlot" },
    disk: null,
    memoryLimitBytes: null,
    ...{ memoryBytes: 2 ** 33, compiledBytes: 0, cpuTime: { system: 0, user: 0 } },
  }),
  mappedFiles: { release: () => undefined, keepProgram: () => undefined },
  lostLogLines: () => 0,
  supervisor: "no",
};
const commandTable = new CommandTable(allCommands);

export interface ProcessOptions {
  /** Of its machine, which is reached under it unless it has moved. */
  readonly name: string;
  readonly time: VirtualTime;
  readonly clocks: MachineClocks;
  readonly network: VirtualNetwork;
  readonly disk: MemoryDisk;
  readonly applyMarker: ApplyMarkerStore;
  readonly seed: number;
  readonly settings: Settings;
  /** What its build can do. */
  readonly featureLevel: number;
  /** As in VirtualMachine. */
  readonly firstRequestId: number | null;
  /** As in VirtualMachine. */
  readonly memory: VirtualMachine["memory"];
  readonly commands?: CommandTable;
  /** As in WorldOptions. */
  readonly siblings?: readonly string[];
  readonly logger: Logger;
  /** Only other machines reach it, no client does. */
  readonly isForPeersOnly: boolean;
  /** How long the next step takes of a snapshot in the making. */
  readonly events: ProcessEvents;
}

/** None is called from inside a step. */
export interface ProcessEvents {
  /** A step is over, and the process goes on. */
  stepped(): void;
  /** The process has ended by itself: with status 0, and whether because it is no member any more. */
  ended(left: boolean): void;
  /** It has ended with another status, as the executable does on such an error. */
  failed(error: DiskError | StorageError): void;
  /** A command with a planted failure has ended it. */
  crashed(): void;
  /** The disk says that the time that was set for an end has come. */
  struck(): void;
}

/** Thrown through what remains of the step in which the process ends, as `process.exit` does not return. */
class Exit extends Error {
  override readonly name = "Exit";
  readonly report: () => void;

  constructor(report: () => void) {
    super("the process has ended");
    this.report = report;
  }
}

export class VirtualProcess implements Station {
  readonly config = new Config();
  readonly clock: VirtualClock;
  readonly heartbeats = new VirtualHeartbeats(this);
  readonly node: ClusterNode;
  readonly server: Server;
  /** Of its machine. */
  readonly name: string;
  /** How long the step under way has kept the process so far. */
  busyMs = 0;
  /** It ends when it reads a damaged value, so nobody else may read its values. */
  hasDamagedTier = false;
  readonly #serving: NodeAssembly;
  readonly #options: ProcessOptions;
  #alive = true;
  #inStep = false;
  #isTerminating = false;
  /** What happens while the process stands still. */
  #delayed: (() => void)[] | null = null;
  #wakesAtMs = 0;
  /** When what it has done so far is over, which nobody can hurry. */
  #busyUntilMs = 0;

  constructor(options: ProcessOptions) {
    const { name, time, clocks, network, disk, events } = options;
    const { commands = commandTable } = options;
    this.#options = options;
    this.name = name;
    this.clock = new VirtualClock(time, this, clocks);
    const store = options.isForPeersOnly ? null : network.objectStore;
    loadSettings(this.config, { ...store?.settings, ...options.settings });
    applyStandalone(this.config);
    this.#serving = new NodeAssembly({
      config: this.config,
      configFile: null,
      clock: this.clock,
      logger: options.logger,
      random: randomOf(options),
      fillRandom: seededFill(options.seed),
      network: network.of(this),
      disk,
      directory: dataPath,
      applyMarker: options.applyMarker,
      commands,
      heartbeats: this.heartbeats,
      featureLevel: options.featureLevel,
      migrationLimits: options.seed % 3 === 0 ? undefined : tinyMigrationLimits,
      sliceStepsMax: 200,
      indexFilePace,
      siblings: options.siblings && siblingsAt(options.siblings),
      archive: store?.archiveFor(this),
      ...virtualHost,
      memoryBudget: this.#memoryBudget(),
      ...addressesOf(this.config, options),
      events: {
        changed: () => undefined,
        left: () => this.#exit(() => events.ended(true)),
        ended: () => this.#exit(() => events.ended(false)),
        failed: (error) => this.#exitWith(error),
      },
    });
    this.node = this.#serving.node;
    this.server = this.#serving.server;
  }

  start(): void {
    this.run(() => {
      const { network, isForPeersOnly } = this.#options;
      network.listen(this, (end) => adopt(this.server, this.config, end), isForPeersOnly);
      // As `Server.listen` does.
      this.server.messaging.source.trackingChanged();
      this.node.life.start((error) => error === null || this.#exitWith(error));
    });
  }

  /** The process is as large as its keys. */
  #memoryBudget(): MemoryBudget {
    const { memory } = this.#options;
    const processBytes = (): number => this.node.member?.replica.stateMachine.keyspace.residentBytes ?? 0;
    return virtualBudget({ clock: this.clock, config: this.config, memory, processBytes });
  }

  /** Opens the directory as a second process does that is started by mistake; gives why it cannot, null if it can. */
  startBeside(): DiskError | StorageError | null {
    let refusal: DiskError | StorageError | null = null;
    this.node.life.start((error) => (refusal = error));
    this.die();
    return refusal;
  }

  /** Runs what concerns this process: at once, when it goes on again, or, if it is dead, never. */
  readonly run = (callback: () => void): void => {
    if (!this.#alive) return;
    if (this.#inStep) return callback();
    if (this.#delayed !== null) {
      this.#delayed.push(callback);
      return;
    }
    this.#step(callback);
  };

  get isStandingStill(): boolean {
    return this.#delayed !== null;
  }

  /** How long it will not react to anything. */
  get stillForMs(): number {
    return this.isStandingStill ? this.#wakesAtMs - this.#options.time.nowMs : 0;
  }

  /** How long it will stand still for what it has done: its clock has shown it those times already. */
  get busyForMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#options.time.nowMs);
  }

  /** Lets the process stand still, as a long garbage collection or a starved machine does; longer if it does already. */
  standStill(forMs: number): void {
    const { time } = this.#options;
    this.#delayed ??= [];
    this.#wakesAtMs = Math.max(this.#wakesAtMs, time.nowMs + forMs);
    time.after(this.#wakesAtMs - time.nowMs, () => this.#wakeIfDue());
  }

  /** The end of all standing still, as soon as what it has done is over. */
  goOn(): void {
    if (this.#delayed === null) return;
    this.#wakesAtMs = this.#options.time.nowMs;
    if (this.busyForMs > 0) this.standStill(this.busyForMs);
    else this.#wakeIfDue();
  }

  /** The step under way takes `forMs` longer. */
  delay(forMs: number): void {
    if (this.#inStep) this.busyMs += forMs;
  }

  /** Whether it has got SIGTERM. A former leader goes on answering for a while before it ends. */
  get isTerminating(): boolean {
    return this.#isTerminating;
  }

  /** SIGTERM. */
  terminate(): void {
    this.#isTerminating = true;
    this.run(() => this.server.shutdown({ now: false, aborted: () => undefined }));
  }

  get isShuttingDown(): boolean {
    return this.#serving.shutdown.isUnderWay;
  }

  /** The shutdown with which RAFT.RESTART begins. */
  stopForRestart(): void {
    this.#isTerminating = true;
    const request = { reason: "Restart requested", now: false, aborted: null, isRestart: true } as const;
    this.run(() => this.#serving.shutdown.start(request));
  }

  /** Nothing of it runs any more. */
  die(): void {
    this.#alive = false;
    this.#delayed = null;
  }

  #step(callback: () => void): void {
    this.#inStep = true;
    let end: (() => void) | null = null;
    try {
      callback();
    } catch (error) {
      end = this.#endFor(error);
    }
    this.#inStep = false;
    const { busyMs } = this;
    this.busyMs = 0;
    if (end !== null) return end();
    if (!this.#alive) return;
    this.#options.events.stepped();
    if (busyMs === 0 || !this.#alive) return;
    this.#busyUntilMs = this.#options.time.nowMs + busyMs;
    this.standStill(busyMs);
  }

  #endFor(error: unknown): () => void {
    if (error instanceof Exit) return error.report;
    if (error instanceof PowerCut) return () => this.#options.events.struck();
    throw error;
  }

  #wakeIfDue(): void {
    if (this.#delayed === null || this.#options.time.nowMs < this.#wakesAtMs) return;
    const delayed = this.#delayed;
    this.#delayed = null;
    for (const callback of delayed) this.run(callback);
  }

  #exitWith(error: Error): never {
    if (error instanceof CommandFailure) {
      if (!(error.cause instanceof PlantedFailure)) throw error.cause;
      this.#exit(() => this.#options.events.crashed());
    }
    if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
    this.#options.logger.warning(`Ends: ${error.message}`);
    this.#exit(() => this.#options.events.failed(error));
  }

  #exit(report: () => void): never {
    this.#alive = false;
    throw new Exit(report);
  }
}

/** Makes a new connection a client of `server`. */
export function adopt(server: Server, config: Config, end: VirtualEnd): EndHandlers | null {
  const socket = {
    remoteAddress: end.other.ipAddress ?? end.other.host,
    remotePort: 1,
    localAddress: end.host,
    localPort: virtualPort,
    write: (bytes) => end.write(bytes),
    end: () => end.end(),
    pause: () => end.pause(),
    resume: () => end.resume(),
  };
  // Protected mode would refuse all machines, so admission applies only where it is switched off.
  const client = config.get("protected-mode") ? server.adopt(socket) : server.admit(socket, true);
  if (typeof client === "string") {
    end.write(Buffer.from(`-${client}\r\n`));
    end.end();
    return null;
  }
  return {
    data: (chunk) => client.connection.received(chunk),
    drain: () => client.connection.drained(),
    ended: () => client.connection.inputEnded(end.endOfInput),
    closed: () => client.connection.socketClosed(),
  };
}

/** A machine without cards has one address, which is its name unless it has moved. */
function addressesOf(
  config: Config,
  { name, network }: ProcessOptions,
): Pick<NodeAssemblyOptions, "advertised" | "announceableHosts"> {
  const cards = network.cards.addresses.get(name);
  if (cards === undefined && network.ipAddressOf(name) === undefined)
    return { advertised: () => config.get("addr") ?? { host: network.addressOf(name), port: virtualPort } };
  const machine = {
    own: () => (cards ?? [network.addressOf(name)]).map((address) => ({ address, isInternal: false })),
  };
  return {
    advertised: (before) => advertisedAddress(config, virtualPort, before, machine),
    announceableHosts: () => announceableHosts(config, machine),
  };
}

/** A node draws its first request id below this, and nothing else. */
const requestIdBound = 2 ** 48;

/** Stands for the system's cryptographic generator. */
export function seededFill(seed: number): (bytes: Uint8Array) => void {
  const random = randomStream(seed, "secrets");
  return (bytes) => bytes.set(bytes.map(() => random.below(256)));
}

function randomOf({ seed, firstRequestId }: ProcessOptions): Random {
  const random = new SeededRandom(seed);
  if (firstRequestId === null) return random;
  return { below: (bound) => (bound === requestIdBound ? firstRequestId : random.below(bound)) };
}

function siblingsAt(names: readonly string[]): Siblings {
  return { count: names.length, running: () => names.map((host) => ({ host, port: virtualPort })) };
}

export function loadSettings(config: Config, settings: Settings): void {
  for (const [name, text] of Object.entries(settings)) {
    const row = findOption(name);
    assert(row !== undefined, `an option named ${name}`);
    const error = config.load(row.name, text, { kind: "flag", detail: `--${name}` });
    assert(error === null, `${name} ${text} to be taken: ${error}`);
  }
}

/** The budget of a process that takes `processBytes` of a machine's `memory`. */
export function virtualBudget({ clock, config, memory, processBytes }): MemoryBudget {
  const systemMemory = (): SystemMemory | null =>
    memory.limitBytes === Infinity
      ? null
      : {
          limitBytes: memory.limitBytes,
          availableBytes: memory.limitBytes - memory.otherBytes - processBytes(),
        };
  return new MemoryBudget({
    clock,
    gauge: { processBytes, systemMemory },
    collectGarbage: () => undefined,
    isOn: config.watch("oom-protection"),
  });
}
