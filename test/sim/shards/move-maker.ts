// Whoever rebalances shards all the time: moves slots from any of them to any other, and now and then thinks better of it.

import type { SeededRandom } from "../../../src/base/random.ts";
import { gossipArgs } from "../../../src/shard-entries/shard-entries.ts";
import { gossipOfMember } from "../../../src/coordination/shard-gossip.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import type { Shard } from "../../../src/shard-state/shard.ts";
import { formatSlots, rangesOf, slotCount, type SlotRange } from "../../../src/shard-state/slots.ts";
import { type VirtualProcess, virtualPort } from "../world/virtual-process.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

const tryMs = 20;
const shardedClusterLimitMs = 20_000;

export class MoveMaker {
  begun = 0;
  readonly #shards: readonly VirtualWorld[];
  readonly #random: SeededRandom;
  readonly #slots: readonly number[];

  constructor(shards: readonly VirtualWorld[], random: SeededRandom, slots: readonly number[]) {
    this.#shards = shards;
    this.#random = random;
    this.#slots = slots;
  }

  /** Makes the clusters shards of one sharded cluster: the first one has all slots, or each some. */
  unite(): void {
    if (this.#random.below(2) === 0) this.#uniteWithSlots();
    else this.uniteWithFirst();
  }

  /** Shards that are started as siblings unite by themselves. */
  awaitSiblings(): void {
    const isShared = (): boolean => this.#shards.every(hasSlots) && this.isIdle;
    this.#shards[0].runUntil("the siblings have shared the slots", isShared, 3 * shardedClusterLimitMs);
  }

  /** All meet at the same time, and the last slots are given away after that. */
  #uniteWithSlots(): void {
    const shards = this.#shards;
    const share = Math.floor(slotCount / (shards.length + 1));
    const rangeOf = (at: number): string =>
      `${at * share}-${at === shards.length ? slotCount - 1 : (at + 1) * share - 1}`;
    for (const [at, world] of shards.entries()) {
      const id = idOf(world);
      this.#write(world, ["raft.shard", "join", id, id]);
      this.#write(world, ["raft.union", "claim", id, rangeOf(at), id]);
    }
    const [first, ...others] = shards as [VirtualWorld, ...VirtualWorld[]];
    const meet = ["CLUSTER", "MEET", first.machines[0]?.name ?? "", String(virtualPort)];
    // Who is told that it passes, or nothing, asks again.
    const refused = new Set(others);
    let unanswered = 0;
    const isOne = (): boolean => {
      for (const world of refused) {
        refused.delete(world);
        const client = world.connect(world.machines[0]?.name ?? "");
        unanswered++;
        client.send(meet, (reply) => {
          unanswered--;
          const text = reply === null ? "" : textOf(reply);
          if (/^(-(TRYAGAIN|CLUSTERDOWN|TIMEOUT|LOADING)|$)/.test(text)) refused.add(world);
          else if (text !== "OK") throw new Error(`CLUSTER MEET: ${text}`);
        });
      }
      return new Set(shards.map((world) => shardOf(world)?.shardedClusterId)).size === 1;
    };
    first.runUntil("all shards are one cluster", isOne, shardedClusterLimitMs);
    // One may have pledged itself and not entered yet.
    for (const world of others) {
      const hasMet = (): boolean => textOf(world.call(world.machines[0]?.name ?? "", meet)) === "OK";
      first.runUntil("each shard has entered it", hasMet, shardedClusterLimitMs);
    }
    const last = shards.at(-1) as VirtualWorld;
    const add = ["CLUSTER", "ADDSLOTSRANGE", ...rangeOf(shards.length).split("-")];
    const isAdded = (): boolean => textOf(last.call(last.machines[0]?.name ?? "", add)) === "OK";
    first.runUntil("the last slots are somebody's", isAdded, shardedClusterLimitMs);
    // Once faults strike, the node that is to be met may be gone.
    first.runUntil("each MEET is answered", () => unanswered === 0, shardedClusterLimitMs);
  }

  /** The first cluster keeps all slots. */
  uniteWithFirst(): void {
    const ids = this.#shards.map((world) => idOf(world));
    for (const [at, world] of this.#shards.entries())
      this.#write(
        world,
        at === 0 ? ["raft.shard", "found", idOf(world)] : ["raft.shard", "join", idOf(world), ids[0] ?? ""],
      );
    for (const world of this.#shards) {
      for (const other of this.#shards) {
        const member = leaderOf(other)?.node.member ?? null;
        const shard = shardOf(other);
        if (other === world || member === null || shard === null) continue;
        const gossip = gossipOfMember(shard, member);
        this.#write(world, ["raft.shard", "hear", ...gossipArgs(gossip)]);
      }
    }
  }

  /** Gives up a move whose slots are fenced, perhaps: its target may accept at the same time. */
  interfere(): void {
    for (const world of this.#shards) {
      for (const { id, stage } of shardOf(world)?.outgoingMigrations.values() ?? [])
        if (stage === "fenced" && this.#random.below(4) === 0)
          ask(world, ["raft.move", "cancel", id], () => undefined);
    }
  }

  /** Begins a move, or gives one up, if there is a leader to be told. */
  act(): void {
    const from = this.#pick(this.#shards);
    const to = this.#pick(this.#shards.filter((world) => world !== from));
    const shard = shardOf(from);
    if (shard === null) return;
    if (this.#random.below(6) === 0) {
      const id = this.#pick([...shard.outgoingMigrations.keys(), ""]);
      return void ask(from, ["raft.move", "cancel", id], () => undefined);
    }
    const own = this.#slots.filter(
      (slot) => shard.standingOf(slot) === "served" && this.#random.below(2) === 0,
    );
    // Sometimes with all that lies between them.
    const isWhole = this.#random.below(4) === 0;
    const [first = -1, last = -1] = [own[0], own.at(-1)];
    const ranges = rangesOf(
      (slot) =>
        own.includes(slot) ||
        (isWhole && first <= slot && slot <= last && shard.standingOf(slot) === "served"),
    );
    if (ranges.length > 0) this.#begin(from, to, ranges);
  }

  /** Has `from` begin to give slots to `to`. */
  move(from: VirtualWorld, to: VirtualWorld, slots: readonly number[]): void {
    this.#begin(
      from,
      to,
      rangesOf((slot) => slots.includes(slot)),
    );
  }

  knows(from: VirtualWorld, to: VirtualWorld): boolean {
    return shardOf(from)?.remoteShards.has(idOf(to)) === true;
  }

  /** Which shard answers for the slot, as far as the leaders know; undefined while none does. */
  ownerOf(slot: number): VirtualWorld | undefined {
    return this.#shards.find((world) => shardOf(world)?.standingOf(slot) === "served");
  }

  #begin(from: VirtualWorld, to: VirtualWorld, ranges: readonly SlotRange[]): void {
    ask(from, ["raft.move", "begin", `m${++this.begun}`, idOf(to), formatSlots(ranges)], () => undefined);
  }

  /** No move is under way, as far as the leaders know. */
  get isIdle(): boolean {
    return this.#shards.every((world) => {
      const shard = shardOf(world);
      return shard !== null && shard.outgoingMigrations.size + shard.incomingMigrations.size === 0;
    });
  }

  /** For people. */
  describe(): string {
    return this.#shards
      .map((world) => {
        const shard = shardOf(world);
        const moves = [
          ...(shard?.outgoingMigrations.values() ?? []),
          ...(shard?.incomingMigrations.values() ?? []),
        ];
        return `${world.machines[0]?.name}: ${moves.map(({ id, stage }) => `${id} ${stage}`).join(", ")}`;
      })
      .join("; ");
  }

  #write(world: VirtualWorld, args: readonly string[]): void {
    let isDone = false;
    const attempt = (): void => {
      if (isDone) return;
      ask(world, args, (answer) => {
        // An earlier attempt may have claimed the slots.
        const isClaimed = answer.kind === "error" && answer.text.endsWith("already busy");
        if (answer.kind === "error" && !isClaimed && !/^(CLUSTERDOWN|TIMEOUT)/.test(answer.text))
          throw new Error(`${args.join(" ")}: ${textOf(answer)}`);
        isDone = answer.kind !== "error" || isClaimed;
      });
      world.time.after(tryMs, attempt);
    };
    attempt();
    world.runUntil(args.slice(0, 2).join(" "), () => isDone, shardedClusterLimitMs);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }
}

function leaderOf(world: VirtualWorld): VirtualProcess | null {
  return world.leader?.process ?? null;
}

function shardOf(world: VirtualWorld): Shard | null {
  return leaderOf(world)?.node.keyspace?.shard ?? null;
}

function hasSlots(world: VirtualWorld): boolean {
  return shardOf(world)?.table.ownsSlots(idOf(world)) === true;
}

function idOf(world: VirtualWorld): string {
  return world.machines.map(({ process }) => process?.node.clusterId ?? "").find((id) => id !== "") ?? "";
}

/** Has the leader of `world` write an entry as by itself. */
function ask(world: VirtualWorld, args: readonly string[], done: (answer: ReplyValue) => void): void {
  const leader = leaderOf(world);
  leader?.run(() => leader.node.calls.ask({ args, dbIndex: 0 }, done));
}
