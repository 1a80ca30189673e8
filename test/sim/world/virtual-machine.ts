// One machine of a virtual world: a disk that survives, clocks that may be off, and the process that runs on it now.

import { assert } from "../../../src/base/assert.ts";
import type { Logger } from "../../../src/base/logger.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import type { CommandTable } from "../../../src/engine/table.ts";
import type { DiskError } from "../../../src/storage/disk/disk.ts";
import type { StorageError } from "../../../src/storage/errors.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";
import type { ProcessEnd, StepObserver } from "./step-observer.ts";
import type { Trace } from "./trace.ts";
import { VirtualApplyMarker } from "./virtual-apply-marker.ts";
import type { VirtualNetwork } from "./virtual-network.ts";
import { type Settings, VirtualProcess } from "./virtual-process.ts";
import { MachineClocks, type VirtualTime } from "./virtual-time.ts";

export interface MachineOptions {
  readonly name: string;
  readonly time: VirtualTime;
  readonly network: VirtualNetwork;
  readonly random: SeededRandom;
  readonly settings: Settings;
  readonly loggerOf: (name: string) => Logger;
  readonly trace: Trace;
  /** Asked at every event: more may come. */
  readonly observers: readonly StepObserver[];
  /** The process has ended by itself because of its disk or its files. Without it that is an error of the test. */
  readonly failed?: (machine: VirtualMachine, error: DiskError | StorageError) => void;
  readonly isForPeersOnly?: boolean;
  /** As in WorldOptions. */
  readonly siblings?: readonly string[];
  /** Those of the sources without it. */
  readonly commands?: CommandTable;
  /** As in MemoryDisk. */
  readonly tearsSectors?: boolean;
}

/** How long the disk takes. */
export interface DiskSpeed {
  /** The fastest sync; 0 without it. */
  readonly syncMsMin?: number;
  /** The slowest sync in the background. */
  readonly backgroundMsMax: number;
  /** The slowest one for which the process stands still. */
  readonly loopMsMax: number;
  /** What a sync of a snapshot takes in addition, at most. */
  readonly snapshotStepMsMax: number;
}

export const usualDiskSpeed: DiskSpeed = { backgroundMsMax: 2, loopMsMax: 0, snapshotStepMsMax: 2 };

export class VirtualMachine {
  readonly name: string;
  /** The node was removed from its cluster and its process has ended with status 0. */
  hasLeft = false;
  /** When its last process was started. */
  startedMs = 0;
  diskSpeed = usualDiskSpeed;
  /** All memory of the machine, and what other processes use of it. */
  readonly memory = { limitBytes: Infinity, otherBytes: 0 };
  /** How long each read of a log or snapshot file takes while the node is loading. */
  loadingReadMs = { log: 0, snapshot: 0 };
  /** When all that its disk has begun in the background will have ended. */
  diskBusyUntilMs = 0;
  /** What the build installed here can do (base/version.ts); for the processes started from now on. */
  featureLevel = featureLevel;
  /** Of the requests that its next process passes on; null for one that it draws itself. */
  firstRequestId: number | null = null;
  readonly clocks: MachineClocks;
  readonly #options: MachineOptions;
  #disk: MemoryDisk;
  /** Beside the disk, whose faults would strike in the middle of commands: it outlives a process, but no power cut. */
  #applyMarker = new VirtualApplyMarker();
  #process: VirtualProcess | null = null;
  /** The observers know of the process. */
  #isKnown = false;
  /** What the end is that the disk has been told to bring about. */
  #endToCome: "killed" | "power cut" = "power cut";

  constructor(options: MachineOptions) {
    this.name = options.name;
    this.#options = options;
    this.clocks = new MachineClocks(options.time);
    this.#disk = this.#newDisk();
  }

  get disk(): MemoryDisk {
    return this.#disk;
  }

  get process(): VirtualProcess | null {
    return this.#process;
  }

  get isRunning(): boolean {
    return this.#process !== null;
  }

  get isWitness(): boolean {
    return this.#options.settings["role"] === "witness";
  }

  get wallOffsetMs(): number {
    return this.clocks.wallOffsetMs;
  }

  set wallOffsetMs(offsetMs: number) {
    this.clocks.wallOffsetMs = offsetMs;
  }

  /** Starts a process. False when it ended before it stood. */
  start(): boolean {
    assert(this.#process === null, "one process a machine");
    this.#options.network.switchOn(this.name);
    this.hasLeft = false;
    this.startedMs = this.#options.time.nowMs;
    const process = this.#newProcess();
    this.#process = process;
    // No two processes of a node may use the same ids.
    this.firstRequestId = null;
    process.start();
    return this.#process === process;
  }

  /** Starts a further process on the same directory, which must be refused; gives the reason. */
  startSecond(): DiskError | StorageError | null {
    return this.#newProcess().startBeside();
  }

  /** Ends the process as `kill -9` does: what it has written is still there. */
  kill(): void {
    this.#end("killed");
  }

  /** Ends the process by taking the machine's power: of what was not synced, chance keeps what it likes. */
  cutPower(): void {
    this.#end("power cut");
  }

  /** Ends the process, as said, in the middle of the operation of its disk that is `count` from now. */
  endInOperation(count: number, end: "killed" | "power cut"): void {
    this.#endToCome = end;
    this.#disk.cutPowerAfter(count);
  }

  /** The machine comes back with an empty disk; it must not be running. */
  wipe(): void {
    assert(this.#process === null, "no process on a disk that is replaced");
    this.#disk = this.#newDisk();
    for (const observer of this.#options.observers) observer.diskChanged(this, "wiped");
  }

  /** The machine comes back with a copy of `image`, as after a power cut at the moment when that was made; it must not be running. */
  putBack(image: MemoryDisk): void {
    assert(this.#process === null, "no process on a disk that is replaced");
    this.#disk = image.copy(this.#newDisk());
    this.#disk.crash(this.#options.random);
    this.#applyMarker = new VirtualApplyMarker();
  }

  /** For the processes started from now on. */
  reconfigure(settings: Settings): void {
    Object.assign(this.#options.settings, settings);
  }

  /** Changes the disk behind everybody's back, as `how` does. */
  damage(how: (disk: MemoryDisk) => void): void {
    how(this.#disk);
    for (const observer of this.#options.observers) observer.diskChanged(this, "damaged");
  }

  #end(end: ProcessEnd): void {
    const wasKnown = this.#isKnown;
    this.#isKnown = false;
    const silently = end === "power cut";
    this.#process?.die();
    this.#process = null;
    this.#options.network.abandon(this.name, silently);
    if (silently) {
      this.#disk.crash(this.#options.random);
      this.#applyMarker = new VirtualApplyMarker();
      this.#options.network.switchOff(this.name);
    } else {
      this.#disk.killProcess();
      this.#disk.cutPowerAfter(Number.MAX_SAFE_INTEGER);
    }
    this.#endToCome = "power cut";
    this.#options.trace.event(this.name, end);
    if (wasKnown) for (const observer of this.#options.observers) observer.stopped(this, end);
  }

  #stepped(): void {
    const { observers } = this.#options;
    if (this.#process?.node.life.opening !== null) return;
    if (!this.#isKnown) for (const observer of observers) observer.started(this);
    this.#isKnown = true;
    for (const observer of observers) observer.stepped(this);
  }

  #newProcess(): VirtualProcess {
    const { time, network, random, settings, loggerOf, failed, commands, siblings } = this.#options;
    return new VirtualProcess({
      name: this.name,
      time,
      clocks: this.clocks,
      network,
      disk: this.#disk,
      applyMarker: this.#applyMarker,
      seed: random.uint32(),
      settings,
      logger: loggerOf(this.name),
      isForPeersOnly: this.#options.isForPeersOnly ?? false,
      featureLevel: this.featureLevel,
      firstRequestId: this.firstRequestId,
      memory: this.memory,
      ...(commands === undefined ? {} : { commands }),
      ...(siblings === undefined ? {} : { siblings }),
      events: {
        stepped: () => this.#stepped(),
        ended: (left) => {
          this.hasLeft = left;
          this.#end("ended");
        },
        failed: (error) => {
          this.#end("failed");
          if (failed === undefined) throw error;
          failed(this, error);
        },
        crashed: () => this.#end("killed"),
        struck: () => this.#end(this.#endToCome),
      },
    });
  }

  #newDisk(): MemoryDisk {
    const { time, random, trace } = this.#options;
    const drawMs = (msMax: number): number => {
      const { syncMsMin = 0 } = this.diskSpeed;
      return syncMsMin + random.below(Math.ceil((msMax - syncMsMin) * 1000)) / 1000;
    };
    const disk = new MemoryDisk((complete, syncedPath = "") => {
      const { backgroundMsMax, snapshotStepMsMax } = this.diskSpeed;
      const takesMs = drawMs(backgroundMsMax + (syncedPath.includes("/snapshots/") ? snapshotStepMsMax : 0));
      this.diskBusyUntilMs = Math.max(this.diskBusyUntilMs, time.nowMs + takesMs);
      time.after(takesMs, () => this.#process?.run(complete));
    });
    disk.tearsSectors = this.#options.tearsSectors ?? false;
    disk.watch = (operation, path, bytes) => {
      trace.disk(this.name, operation, path, bytes);
      const { loopMsMax } = this.diskSpeed;
      if (operation === "sync" && loopMsMax > 0) this.#process?.delay(drawMs(loopMsMax));
    };
    disk.watchReads = (path) => {
      const readMs = path.includes("/log/") ? this.loadingReadMs.log : this.loadingReadMs.snapshot;
      if (readMs > 0 && this.#process?.node.state === "loading") this.#process.delay(readMs);
    };
    return disk;
  }
}
