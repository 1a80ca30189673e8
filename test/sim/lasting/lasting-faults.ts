// The faults of one shard that are never repaired. A majority of its voters, the core, keeps running, and its members reach each other.
// Anything may happen to the other nodes and to all other links, and any link may be slow.

import type { Random } from "../../../src/base/random.ts";
import type { GatewayWorld } from "../gateways/gateway-world.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { drawPathFaults, type PathFault } from "./path-faults.ts";

/** The range of the rates of slow links. */
export const megabits = { min: 3, max: 8 } as const;

const nodeFaults = ["kill", "power-cut", "freeze", "isolate", "isolate", "cut-some", "hide", "hide"] as const;

export interface LastingFaultsOptions {
  readonly random: Random;
  /** Faults by kind, to which these are added. */
  readonly counts: Record<string, number>;
  /** The core has no witness. */
  readonly hasDataCore?: boolean;
  /** It takes the place of the other faults, except for stalled connections, which come on top. `tag` is a hash tag on the shard. */
  readonly path?: { readonly kind: PathFault; readonly tag: string } | undefined;
}

export class LastingFaults {
  readonly core: readonly VirtualMachine[];
  /** Nodes that do not run, or are frozen. */
  readonly stopped = new Set<VirtualMachine>();
  readonly #world: GatewayWorld;
  readonly #voters: readonly VirtualMachine[];
  readonly #random: Random;
  readonly #counts: Record<string, number>;
  readonly #path: LastingFaultsOptions["path"];

  constructor(
    world: GatewayWorld,
    voters: readonly VirtualMachine[],
    { counts, hasDataCore, path, random }: LastingFaultsOptions,
  ) {
    this.#world = world;
    this.#voters = voters;
    this.#random = random;
    this.#counts = counts;
    this.#path = path;
    const size = (voters.length >> 1) + 1;
    const core = voters.filter(({ isWitness }) => !isWitness || hasDataCore !== true);
    if (core.length > size && (random.below(3) > 0 || path !== undefined))
      core.splice(
        core.findIndex(({ process }) => process!.node.leading),
        1,
      );
    while (core.length > size) core.splice(random.below(core.length), 1);
    this.core = core;
  }

  /** The faults to strike, one after the other. */
  draw(): (() => void)[] {
    if (this.#path === undefined) return this.#drawCutsAndStops();
    const { kind, tag } = this.#path;
    const record = (name: string, detail?: string): void => this.#record(name, kind, detail);
    const scene = {
      world: this.#world,
      random: this.#random,
      voters: this.#voters,
      core: this.core,
      tag,
      record,
    };
    return [
      ...drawPathFaults(kind, scene),
      ...(kind === "stalled-connection" ? this.#drawCutsAndStops() : []),
    ];
  }

  #drawCutsAndStops(): (() => void)[] {
    const outside = this.#voters.filter((machine) => !this.core.includes(machine));
    const faults = outside.flatMap((machine) => (this.#random.below(6) === 0 ? [] : this.#faultOf(machine)));
    for (const gateway of this.#world.gateways) {
      for (const machine of outside)
        if (this.#random.below(3) === 0) faults.push(() => this.#cut(gateway, machine));
      if (this.#random.below(2) === 0) faults.push(() => this.#throttle(gateway, this.#voters));
    }
    if (this.#random.below(3) === 0)
      faults.push(() => this.#throttle(this.#pick(this.#voters), this.#voters));
    return faults;
  }

  /** Whether bytes pass between the two in both directions. */
  areLinked(one: VirtualMachine, other: VirtualMachine): boolean {
    const { network } = this.#world.whole;
    const isCut = network.isCut(one.name, other.name) || network.isCut(other.name, one.name);
    return !isCut && !this.stopped.has(one) && !this.stopped.has(other);
  }

  #faultOf(victim: VirtualMachine): () => void {
    const kind = this.#pick(nodeFaults);
    const peers = this.#voters.filter((other) => other !== victim);
    return () => {
      this.#record(victim.name, kind);
      if (kind === "hide") return this.#hide(victim, peers);
      if (kind === "isolate" || kind === "cut-some") {
        const cut =
          kind === "isolate"
            ? peers
            : [this.#pick(peers), ...peers.filter(() => this.#random.below(4) === 0)];
        for (const peer of cut) this.#cut(victim, peer);
        return;
      }
      this.stopped.add(victim);
      if (kind === "kill") victim.kill();
      else if (kind === "power-cut") victim.cutPower();
      else victim.process!.standStill(3_600_000);
    };
  }

  /** The node keeps just enough links for a majority, first that to a witness. Gateways reach it only through those nodes. */
  #hide(victim: VirtualMachine, peers: readonly VirtualMachine[]): void {
    const ordered = peers.toSorted((one, other) => Number(other.isWitness) - Number(one.isWitness));
    for (const other of [...ordered.slice(peers.length / 2), ...this.#world.gateways])
      this.#cut(victim, other);
  }

  /** In one direction, or in both. */
  #cut(one: { readonly name: string }, other: { readonly name: string }): void {
    const { network } = this.#world.whole;
    const way = this.#pick(["to", "from", "both", "both"]);
    this.#record(one.name, way === "both" ? "cut" : "one-way-cut", ` (${way} ${other.name})`);
    if (way !== "from") network.cut(one.name, other.name);
    if (way !== "to") network.cut(other.name, one.name);
  }

  #throttle({ name }: { readonly name: string }, others: readonly VirtualMachine[]): void {
    const { network } = this.#world.whole;
    const rate = megabits.min + this.#random.below(megabits.max - megabits.min + 1);
    this.#record(name, name.startsWith("g") ? "slow-gateway" : "slow-node", ` (${rate} Mbit/s)`);
    for (const other of others) {
      network.throttle(name, other.name, rate);
      network.throttle(other.name, name, rate);
    }
  }

  #record(name: string, kind: string, detail = ""): void {
    this.#counts[kind] = (this.#counts[kind] ?? 0) + 1;
    this.#world.whole.trace.event(name, `fault: ${kind}${detail}`);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }
}
