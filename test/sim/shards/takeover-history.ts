// A history in which one or two of several shards are lost while slots migrate, are replaced from a backup, and come back with their old
// files. The takeover may be interrupted and repeated. In the end every slot has one owner and every key is there once.

import { assert } from "../../../src/base/assert.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { randomHex, SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import {
  type AskNode,
  prepareTakeover,
  RejoinError,
  takeOver,
} from "../../../src/cli/backup/rejoin-steps.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { shardIn } from "../../../src/keyspace/snapshots/shard-in-snapshot.ts";
import { keyspaceChunks } from "../../../src/keyspace/snapshots/snapshot.ts";
import { addressParts } from "../../../src/shard-state/remote-shard.ts";
import type { Shard } from "../../../src/shard-state/shard.ts";
import { slotCount } from "../../../src/shard-state/slots.ts";
import { isReplaced } from "../../../src/shard-state/takeover.ts";
import { DataDirectory } from "../../../src/storage/data-directory.ts";
import { segmentSizeBytesMin } from "../../../src/storage/log/segment.ts";
import { randomStream } from "../random-stream.ts";
import { textOf } from "../world/virtual-client.ts";
import { dataPath, virtualPort } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { MoveMaker } from "./move-maker.ts";

const keys = ["a", "b", "c", "d", "e", "f"];
const slots = keys.map((key) => keySlot(key)).sort((one, other) => one - other);

/** One shard in a backup. */
interface Saved {
  readonly shard: Shard;
  readonly values: ReadonlyMap<string, string>;
}

/** Throws when something is wrong; returns what has happened. `ended` gets the world at the end. */
export async function runTakeoverSeed(
  seed: number,
  ended?: (world: VirtualWorld) => void,
): Promise<Record<string, number>> {
  return new TakeoverHistory(seed).run(ended);
}

class TakeoverHistory {
  readonly #random: SeededRandom;
  readonly #whole: VirtualWorld;
  readonly #counts: Record<string, number> = {};
  #live: VirtualWorld[] = [];
  #worldCount = 0;
  readonly #seed: number;

  constructor(seed: number) {
    this.#seed = seed;
    this.#random = randomStream(seed, "takeover-history");
    this.#whole = new VirtualWorld({ seed, machines: 0 });
  }

  async run(ended?: (world: VirtualWorld) => void): Promise<Record<string, number>> {
    const random = this.#random;
    this.#live = [0, 1, 2].map(() => this.#newWorld(random.below(4) === 0 ? 3 : 1));
    for (const world of this.#live) world.formCluster();
    const mover = new MoveMaker([...this.#live], new SeededRandom(random.uint32()), slots);
    mover.unite();
    this.#migrate(mover, "1");
    let backup = this.#live.map(saved);
    this.#migrate(mover, "2");
    const first = random.below(3);
    const lost = this.#live.filter(
      (_, at) => at === first || (at === (first + 1) % 3 && random.below(3) === 0),
    );
    const isFenced = (world: VirtualWorld): boolean =>
      [...shardOf(world).outgoingMigrations.values()].some(
        ({ stage, target }) =>
          stage === "fenced" && [shardOf(world).id, target].includes(shardOf(lost[0]).id),
      );
    if (this.#seed % 3 === 0 && this.#acceptUnheard(mover, lost[0]) && random.below(2) === 0)
      backup = this.#live.map(saved);
    for (let step = 0; step < 2000 && !this.#live.some(isFenced); step++) {
      if (step % 20 === 0) mover.act();
      this.#whole.run(0.5);
    }
    this.#whole.run(random.below(8) / 2);
    const ids = lost.map((world) => shardOf(world).id);
    this.#live = this.#live.filter((world) => !lost.includes(world));
    const safe = keys.filter((key) => this.#live.some((world) => hasCurrent(world, key, ids)));
    const isKilled = random.below(2) === 0;
    for (const machine of lost.flatMap(({ machines }) => machines)) {
      if (isKilled) machine.kill();
      else this.#cutOff(machine.name, lost);
    }
    for (const id of ids) {
      const named = [id, ...ids.filter((other) => other !== id && ids.indexOf(other) > ids.indexOf(id))];
      if (random.below(2) === 0) await this.#replace(backup, named, random.below(16));
      await this.#replace(backup, named, Infinity);
    }
    this.#check(safe);
    this.#bringBack(lost, isKilled);
    this.#check(safe);
    this.#moveAll();
    this.#check(safe);
    ended?.(this.#whole);
    return {
      ...this.#counts,
      [isKilled ? "killed" : "cut off"]: 1,
      ...(lost.length > 1 ? { "two lost": 1 } : {}),
    };
  }

  #newWorld(machines: number): VirtualWorld {
    const within = { world: this.#whole, prefix: `s${++this.#worldCount}` };
    return new VirtualWorld({ seed: this.#random.uint32(), machines, within });
  }

  /** Moves slots about, and then gives all keys that value. */
  #migrate(mover: MoveMaker, value: string): void {
    for (let count = 0; count < 6; count++) {
      mover.act();
      this.#whole.run(20);
    }
    this.#whole.runUntil("the migrations have ended", () => mover.isIdle);
    for (const key of keys) assert(ask(this.#ownerOf(keySlot(key)), "SET", key, value) === "OK", "a write");
  }

  /** `target` accepts two slots of which their source never hears, and passes one on to the third shard. False if no source has two. */
  #acceptUnheard(mover: MoveMaker, target: VirtualWorld): boolean {
    const ownedBy = (world: VirtualWorld): number[] => slots.filter((slot) => mover.ownerOf(slot) === world);
    const [source, third] = this.#live
      .filter((world) => world !== target)
      .sort((a, b) => ownedBy(b).length - ownedBy(a).length);
    const moved = ownedBy(source).slice(0, 2);
    if (moved.length < 2) return false;
    mover.move(source, target, moved);
    while (mover.ownerOf(moved[0]) !== target) this.#whole.run(0.05);
    for (const from of target.machines)
      for (const to of source.machines) this.#whole.network.cut(from.name, to.name);
    mover.move(target, third, [moved[0]]);
    this.#whole.runUntil("the slot has been passed on", () => mover.ownerOf(moved[0]) === third);
    if (shardOf(source).standingOf(moved[0]) === "fenced") this.#counts["passed on"] = 1;
    return true;
  }

  #cutOff(name: string, lost: readonly VirtualWorld[]): void {
    const others = [1, 2, 3, 4, 5].flatMap((shard) => [1, 2, 3].map((number) => `s${shard}n${number}`));
    for (const other of others) {
      if (lost.some(({ machines }) => machines.some((machine) => machine.name === other))) continue;
      this.#whole.network.cut(name, other);
      this.#whole.network.cut(other, name);
    }
  }

  /** As `vlot restore --rejoin`. With fewer than infinitely many calls, the command dies before it has written the directory. */
  async #replace(backup: readonly Saved[], named: readonly string[], callsMax: number): Promise<void> {
    let callsLeft = Infinity;
    const askNode: AskNode = async (address, args) => {
      const { host } = addressParts(address);
      const isLive = this.#live.some(({ machines }) => machines.some(({ name }) => name === host));
      return isLive && callsLeft-- > 0 ? this.#whole.call(host, args) : "unreachable";
    };
    const address = `${this.#live[0].machines[0].name}:${virtualPort}`;
    const takeover = await prepareTakeover({
      ask: askNode,
      address,
      named,
      sources: backup.map(({ shard }) => shard),
    });
    const clusterId = randomHex(this.#random, 32);
    const place = { host: `s${this.#worldCount + 1}n1`, port: virtualPort };
    const node = { id: 7, address: `${place.host}:${virtualPort}`, tlsPort: 0 };
    callsLeft = callsMax;
    if (callsMax < Infinity) {
      this.#counts["interrupted"] = 1;
      return void (await takeOver(askNode, takeover, clusterId, node).catch((error: unknown) => {
        if (!(error instanceof RejoinError)) throw error;
      }));
    }
    if (takeover.fates.some(({ isKept }) => isKept)) this.#counts["fence lifted"] = 1;
    const keyspace = new Keyspace(databaseCount);
    const shard = await takeOver(askNode, takeover, clusterId, node);
    const world = this.#newWorld(1);
    const { disk, clocks } = world.machines[0];
    const stampMs = Math.floor(clocks.wallAt(world.time.nowMs));
    keyspace.beginEntry(stampMs);
    for (const key of keys.filter((one) => shard.table.isOwn(keySlot(one))))
      keyspace.db(0).set(key, backup[takeover.fates[keySlot(key)].source].values.get(key) ?? "missing");
    keyspace.shard = shard;
    const directory = DataDirectory.open({ disk, path: dataPath, segmentSizeBytes: segmentSizeBytesMin });
    const identity = {
      clusterId,
      nodeId: node.id,
      founder: { id: node.id, ...place, voting: true },
      address: place,
    };
    directory.create(identity, featureLevel, {
      point: { index: 1, term: 1, stampMs, crc: 0 },
      chunks: keyspaceChunks(keyspace),
    });
    directory.close();
    world.machines[0].start();
    world.runUntil("the new shard serves", () => world.leader?.process?.node.disposition === "serve");
    this.#live.push(world);
  }

  /** Restarted nodes must not answer once; nodes that were cut off must stop soon. */
  #bringBack(lost: readonly VirtualWorld[], isKilled: boolean): void {
    const whole = this.#whole;
    const machines = lost.flatMap((world) => world.machines);
    whole.network.heal();
    if (isKilled) for (const machine of machines) machine.start();
    const served: string[] = [];
    for (const { name } of isKilled ? machines : [])
      for (const key of keys)
        whole.time.after(5, () =>
          whole.connect(name).send(["GET", key], (reply) => reply?.kind === "bulk" && served.push(key)),
        );
    whole.runUntil("the old shards have retired", () => lost.every(hasRetired), 6000);
    whole.run(50);
    assert(served.length === 0, `an old shard serves nothing after a restart, but served ${served.join()}`);
    for (const world of lost)
      assert(ask(world, "GET", "a").startsWith("-CLUSTERDOWN this shard"), "a refusal");
  }

  /** All slots can migrate again. */
  #moveAll(): void {
    const mover = new MoveMaker(this.#live, this.#random, slots);
    mover.begun = 1_000_000;
    for (const slot of slots) {
      const from = this.#ownerOf(slot);
      const to = this.#live[(this.#live.indexOf(from) + 1) % this.#live.length];
      mover.move(from, to, [slot]);
      this.#whole.runUntil("the slot has moved", () => mover.ownerOf(slot) === to && mover.isIdle);
    }
  }

  /** `safe` are the keys whose last value a survivor had. */
  #check(safe: readonly string[]): void {
    const mover = new MoveMaker(this.#live, this.#random, slots);
    this.#whole.runUntil("the migrations have ended", () => mover.isIdle);
    this.#whole.run(100);
    const shards = this.#live.map(shardOf);
    for (let slot = 0; slot < slotCount; slot++) {
      const owners = shards.filter((shard) => shard.standingOf(slot) === "served");
      if (owners.length !== 1) throw new Error(`slot ${slot} has ${owners.length} owners`);
      if (shards.some(({ table }) => table.ownerOf(slot) !== owners[0].id))
        throw new Error(`a shard does not know the owner of slot ${slot}`);
    }
    for (const key of keys) {
      const value = ask(this.#ownerOf(keySlot(key)), "GET", key);
      assert(
        value === "2" || (value === "1" && !safe.includes(key)),
        `${key} has its newest saved value, not ${value}`,
      );
    }
    const keyCount = this.#live.reduce((sum, world) => sum + Number(ask(world, "DBSIZE")), 0);
    assert(keyCount === keys.length, `each key is there once, but there are ${keyCount}`);
  }

  #ownerOf(slot: number): VirtualWorld {
    const owner = this.#live.find((world) => shardOf(world).standingOf(slot) === "served");
    assert(owner !== undefined, `an owner of slot ${slot}`);
    return owner;
  }
}

function keyspaceOf(world: VirtualWorld): Keyspace {
  const keyspace = world.leader?.process?.node.keyspace ?? null;
  assert(keyspace !== null, "a leader");
  return keyspace;
}

function shardOf(world: VirtualWorld): Shard {
  const { shard } = keyspaceOf(world);
  assert(shard !== null, "one of several shards");
  return shard;
}

function ask(world: VirtualWorld, ...args: string[]): string {
  return textOf(world.call(world.leader?.name ?? "", args));
}

function saved(world: VirtualWorld): Saved {
  const shard = shardIn(keyspaceChunks(keyspaceOf(world)));
  assert(shard !== null, "one of several shards");
  return {
    shard,
    values: new Map(keys.map((key) => [key, String(keyspaceOf(world).db(0).peek(key, true)?.value)])),
  };
}

/** Whether the shard has the key, and is not about to free it because one of the `lost` shards has accepted its slot. */
function hasCurrent(world: VirtualWorld, key: string, lost: readonly string[]): boolean {
  const shard = shardOf(world);
  return (
    shard.table.isOwn(keySlot(key)) && !lost.includes(shard.outgoingMigrationOf(keySlot(key))?.target ?? "")
  );
}

function hasRetired(world: VirtualWorld): boolean {
  const shard = world.leader?.process?.node.keyspace?.shard ?? null;
  return shard !== null && isReplaced(shard);
}
