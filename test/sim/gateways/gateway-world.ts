// Shards and their gateways in one virtual world. The machines of shard 0 are an1, an2, an3, those of shard 1 bn1, …;
// the gateways are g1, g2, …. Shard 0 has all slots at first.

import { keySlot } from "../../../src/base/key-slot.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { levelOfShard } from "../../../src/shard-state/remote-levels.ts";
import { randomStream } from "../random-stream.ts";
import { Talk } from "../cases/talk.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { type Settings, virtualPort } from "../world/virtual-process.ts";
import { VirtualWorld, type WorldOptions } from "../world/virtual-world.ts";
import { VirtualGateway } from "./virtual-gateway.ts";

export interface GatewayWorldOptions {
  readonly seed?: number;
  readonly shards?: number;
  /** Of each shard; three by default. */
  readonly machines?: number;
  /** The last machine of each shard is a witness. */
  readonly hasWitness?: boolean;
  /** The nodes with the same number are the processes of one machine. */
  readonly areSiblings?: boolean;
  /** Of the servers. */
  readonly settings?: Settings;
  readonly traceLinesMax?: number;
  /** As in `WorldOptions`. */
  readonly isWatched?: boolean;
  readonly failed?: WorldOptions["failed"];
}

export interface GatewayOptions {
  /** The servers that it is told to join; those of shard 0 by default. */
  readonly seeds?: readonly VirtualMachine[];
  readonly settings?: Settings;
  readonly featureLevel?: number;
  /** How far its machine's wall clock is off. */
  readonly wallOffsetMs?: number;
}

const usualGatewaySettings: Settings = {
  "connection-timeout": "500",
  "leader-wait-timeout": "3000",
};

export class GatewayWorld {
  readonly whole: VirtualWorld;
  readonly shards: readonly VirtualWorld[];
  readonly gateways: VirtualGateway[] = [];
  readonly #mover: MoveMaker;

  /** Nothing runs before `form`. */
  constructor(options: GatewayWorldOptions = {}) {
    const {
      seed = 1,
      shards = 1,
      machines = 3,
      hasWitness = false,
      settings = {},
      traceLinesMax = 0,
    } = options;
    const whole = new VirtualWorld({
      seed,
      machines: 0,
      traceLinesMax,
      isWatched: options.isWatched ?? true,
    });
    this.whole = whole;
    const prefixes = ["a", "b", "c"].slice(0, shards);
    const siblingsOf = (name: string) => prefixes.slice(1).map((prefix) => prefix + name.slice(1));
    this.shards = prefixes.map(
      (prefix) =>
        new VirtualWorld({
          seed: whole.random.uint32(),
          machines,
          within: { world: whole, prefix },
          settings,
          failed: options.failed,
          ...(options.areSiblings === true && prefix === "a" && { siblingsOf }),
          settingsOf: (name) => (hasWitness && name === `${prefix}n${machines}` ? { role: "witness" } : {}),
        }),
    );
    this.#mover = new MoveMaker(this.shards, randomStream(seed, "gateway-world"), []);
  }

  /** Forms one cluster of all shards. */
  form(): this {
    for (const shard of this.shards) shard.formCluster();
    if (this.shards.length > 1) this.#mover.uniteWithFirst();
    return this;
  }

  /** Returns when the gateway is ready. */
  addGateway(options: GatewayOptions = {}): VirtualGateway {
    const { seeds = this.shards[0]!.machines, settings } = options;
    const join = seeds.map(({ name }) => `${name}:${virtualPort}`).join();
    const gateway = new VirtualGateway(this.whole, {
      name: `g${this.gateways.length + 1}`,
      settings: { ...usualGatewaySettings, join, ...settings },
      featureLevel: options.featureLevel ?? featureLevel,
      wallOffsetMs: options.wallOffsetMs ?? 0,
    });
    this.gateways.push(gateway);
    this.whole.runUntil(`${gateway.name} is ready`, () => gateway.isReady);
    return gateway;
  }

  /** A connection to a gateway or a server that has run `first`. */
  talk({ name }: { readonly name: string }, ...first: readonly string[]): Talk {
    return new Talk(this.whole, name, ...first);
  }

  /** Gives the slot of a hash tag to shard `to`, and waits until all running servers know that, and the levels of all shards. */
  migrate(tag: string, to: number): void {
    const slot = keySlot(tag);
    const target = this.shards[to]!;
    this.whole.runUntil(`shard ${to} owns {${tag}}`, () => {
      const owner = this.#mover.ownerOf(slot);
      if (!this.#mover.isIdle || owner === undefined) return false;
      if (owner !== target) this.#mover.move(owner, target, [slot]);
      return owner === target && this.whole.running.every((machine) => knowsOwner(machine, slot, target));
    });
  }

  /** Drops all packets between `one` and each of `others`. The returned function ends that. */
  cut(one: { readonly name: string }, others: readonly { readonly name: string }[]): () => void {
    const { network } = this.whole;
    const heals = others.flatMap(({ name }) => [network.cut(one.name, name), network.cut(name, one.name)]);
    return () => heals.forEach((heal) => heal());
  }

  /** What the servers hold for clients and transactions, one line each. */
  leftovers(): string[] {
    return this.whole.running.flatMap(({ name, process }) => {
      const keyspace = process!.node.keyspace;
      const transactions = keyspace?.shard?.transactions;
      return [
        ...((keyspace?.waiters.count ?? 0) > 0 ? [`${name} has blocked clients`] : []),
        ...(transactions?.isOpen === true ? [`${name} has an open transaction`] : []),
        ...(transactions?.locks.isEmpty === false ? [`${name} has locks`] : []),
      ];
    });
  }
}

function knowsOwner({ process }: VirtualMachine, slot: number, owner: VirtualWorld): boolean {
  const { keyspace } = process!.node;
  return (
    keyspace?.shard?.table.ownerOf(slot) === owner.leader?.process?.node.clusterId &&
    [...keyspace.shard.remoteShards.keys()].every((id) => levelOfShard(keyspace, id) > 0)
  );
}
