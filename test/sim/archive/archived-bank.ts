// Accounts on three simulated shards with an archive. Transfers are transactions, so every consistent state has the same total.

import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import type { CutMode } from "../../../src/cli/archive/shard-cuts.ts";
import { randomStream } from "../random-stream.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { clustersOf, restoredCut } from "./restores.ts";
import { VirtualStore } from "./virtual-store.ts";

const accounts = ["a", "b", "c", "d", "e", "f"];
export const total = 1000 * accounts.length;

export class ArchivedBank {
  readonly world: VirtualWorld;
  readonly store: VirtualStore;
  /** Of one node each: an1, bn1 and cn1. The accounts begin on them in turn. */
  readonly shards: readonly VirtualWorld[];
  readonly mover: MoveMaker;
  readonly #random: SeededRandom;
  #isBusy = false;

  constructor(seed: number, settings: Readonly<Record<string, string>> = {}) {
    const world = new VirtualWorld({ seed, machines: 0, isWatched: false });
    this.world = world;
    this.#random = randomStream(seed, "archived-bank");
    this.store = new VirtualStore(world.time, new SeededRandom(this.#random.uint32()), {
      "archive-interval": "50",
    });
    world.network.objectStore = this.store;
    this.shards = ["a", "b", "c"].map(
      (prefix) =>
        new VirtualWorld({
          seed: this.#random.uint32(),
          machines: 1,
          within: { world, prefix },
          settings: { "follower-mode": "standalone", "log-segment-size": "4kb", ...settings },
        }),
    );
    for (const shard of this.shards) shard.formCluster();
    this.mover = new MoveMaker(
      this.shards,
      this.#random,
      accounts.map((account) => keySlot(account)),
    );
    this.mover.uniteWithFirst();
    for (const [at, account] of accounts.entries()) {
      world.expectCall("an1", ["SET", account, "1000"], /^OK$/);
      this.move(account, at % this.shards.length);
    }
    this.catchUp();
  }

  /** Migrates the account's slot to a shard, and waits for that. */
  move(account: string, to: number): void {
    const { mover, shards, world } = this;
    const slot = keySlot(account);
    if (mover.ownerOf(slot) !== shards[to]) mover.move(mover.ownerOf(slot)!, shards[to]!, [slot]);
    world.runUntil("a migration", () => mover.ownerOf(slot) === shards[to] && mover.isIdle);
  }

  /** Waits until the transfer has ended on all shards. */
  transfer(from: string, to: string, amount = 1): void {
    const client = this.world.connect("an1");
    for (const args of transferOf(from, to, amount)) client.send(args, () => undefined);
    this.world.runUntil("a transfer", () => client.openCount === 0);
    this.settle();
  }

  /** A client on each node transfers random amounts until `stop`. */
  start(): void {
    this.#isBusy = true;
    const pick = (): string => accounts[this.#random.below(accounts.length)]!;
    for (const { name } of this.world.machines) {
      const client = this.world.connect(name);
      const next = (): void => {
        for (const args of this.#isBusy ? transferOf(pick(), pick(), 1 + this.#random.below(99)) : [])
          client.send(args, () => void (args[0] === "EXEC" && this.world.time.after(3, next)));
      };
      next();
    }
  }

  stop(): void {
    this.#isBusy = false;
  }

  /** Until no transaction is open. */
  settle(): void {
    this.world.runUntil("the end of all transactions", () => !this.shards.some(hasOpenTransaction));
  }

  /** Until the shards that can use the store have archived everything. */
  catchUp(): void {
    const { store, world } = this;
    world.runUntil("the archive", () =>
      world.running.every(({ name, process }) => {
        const { state, lagEntries } = process!.node.raftStatus().archive!;
        return store.cutOff.has(name) || (state === "archiving" && lagEntries === 0);
      }),
    );
  }

  /** What a restore would give if all machines were lost now. */
  restored(mode: CutMode = "whole", atMs = Infinity) {
    const target = { ...newestState, atMs };
    const cut = restoredCut(clustersOf(this.store, target)[0].shards, target, mode);
    const balanceOf = (account: string): number =>
      Number(cut.keyspaceOf(keySlot(account)).db(0).peek(account).value);
    const stops = [...cut.ends.values()].flatMap(({ stop }) => stop ?? []);
    return {
      ...cut,
      stops,
      balanceOf,
      total: accounts.reduce((sum, account) => sum + balanceOf(account), 0),
    };
  }
}

function transferOf(from: string, to: string, amount: number): readonly string[][] {
  return [["MULTI"], ["DECRBY", from, String(amount)], ["INCRBY", to, String(amount)], ["EXEC"]];
}

function hasOpenTransaction(shard: VirtualWorld): boolean {
  return shard.leader!.process!.node.keyspace!.shard!.transactions.isOpen;
}
