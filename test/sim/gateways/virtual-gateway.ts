// A gateway on a machine of its own: the production composition, with the world's clock, network and chance. It has no disk, so
// its steps take no time.

import { assert } from "../../../src/base/assert.ts";
import { Config } from "../../../src/config/config.ts";
import { applyRole } from "../../../src/config/gateway-role.ts";
import { applyStandalone } from "../../../src/config/standalone.ts";
import { GatewayAssembly } from "../../../src/process/gateway-assembly.ts";
import { randomStream } from "../random-stream.ts";
import type { Station } from "../world/virtual-network.ts";
import {
  adopt,
  loadSettings,
  seededFill,
  type Settings,
  virtualBudget,
  virtualHost,
} from "../world/virtual-process.ts";
import { MachineClocks, VirtualClock } from "../world/virtual-time.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

export interface VirtualGatewayOptions {
  readonly name: string;
  readonly settings: Settings;
  readonly featureLevel: number;
  readonly wallOffsetMs: number;
}

export class VirtualGateway {
  readonly name: string;
  /** As of a `VirtualMachine`. The process itself takes none. */
  readonly memory = { limitBytes: Infinity, otherBytes: 0 };
  config: Config;
  serving: GatewayAssembly;
  /** Runs a callback as the current process. */
  run: Station["run"];
  readonly #options: VirtualGatewayOptions;
  readonly #world: VirtualWorld;
  /** Changes when a process starts or ends. */
  #lifeCount = 0;
  /** What happens while the process is frozen. */
  #delayed: (() => void)[] | null = null;

  /** Starts the process. */
  constructor(world: VirtualWorld, options: VirtualGatewayOptions) {
    this.name = options.name;
    this.#world = world;
    this.#options = options;
    this.start();
  }

  /** Starts another process after `kill`. */
  start(): void {
    const world = this.#world;
    const { network, time } = world;
    const { name, settings, featureLevel, wallOffsetMs } = this.#options;
    const lifeCount = ++this.#lifeCount;
    const run = (callback: () => void): void => {
      if (lifeCount !== this.#lifeCount) return;
      if (this.#delayed === null) callback();
      else this.#delayed.push(() => run(callback));
    };
    this.run = run;
    const station: Station = { name, busyMs: 0, run };
    const config = (this.config = new Config());
    loadSettings(config, { role: "gateway", ...settings });
    const error = applyRole(config) ?? applyStandalone(config);
    assert(error === null, `the options of a gateway to be accepted: ${error}`);
    const clock = new VirtualClock(time, station, Object.assign(new MachineClocks(time), { wallOffsetMs }));
    const seed = world.random.uint32();
    this.serving = new GatewayAssembly({
      ...virtualHost,
      config,
      configFile: null,
      clock,
      memoryBudget: virtualBudget({ clock, config, memory: this.memory, processBytes: () => 0 }),
      logger: world.loggerOf(name),
      random: randomStream(seed, "gateway"),
      fillRandom: seededFill(seed),
      network: network.of(station),
      featureLevel,
      events: { changed: () => undefined, ended: () => this.kill() },
    });
    network.switchOn(name);
    network.listen(station, (end) => adopt(this.serving.server, config, end));
    this.serving.start();
  }

  get isReady(): boolean {
    return this.serving.gateway.isReady;
  }

  kill(): void {
    this.#lifeCount++;
    this.#delayed = null;
    this.#world.network.abandon(this.name, false);
    this.#world.trace.event(this.name, "killed");
  }

  /** SIGSTOP. */
  freeze(): void {
    this.#delayed ??= [];
  }

  /** SIGCONT. */
  resume(): void {
    const delayed = this.#delayed ?? [];
    this.#delayed = null;
    for (const callback of delayed) callback();
  }
}
