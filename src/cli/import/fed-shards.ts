// The target of a live import: all shards of a cluster, of which there may be one. Each has its own position, and no write is atomic
// across them.

import { keySlot } from "../../base/key-slot.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { fieldsOf, itemsOf } from "../../health/reply-values.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { askNode } from "../ask-node.ts";
import { leaderOf } from "../backup/shard-backups.ts";
import type { NodeTarget } from "../connection-flags.ts";
import { callsByShard } from "./call-routing.ts";
import { FedCluster, type OutagePolicy } from "./fed-cluster.ts";
import { FollowError } from "./import-errors.ts";
import { waitUntilLoaded } from "./loading-node.ts";

/** One importer, with a connection to each shard that has slots. */
export class FedShards {
  readonly shards: readonly FedCluster[];
  /** The index in `shards` for each slot. */
  readonly #owners: readonly number[];

  private constructor(shards: readonly FedCluster[], owners: readonly number[]) {
    this.shards = shards;
    this.#owners = owners;
  }

  /** The cluster of the node. Throws FollowError. */
  static async of({ address, login }: NodeTarget, policy: OutagePolicy): Promise<FedShards> {
    await waitUntilLoaded({ address, login }, policy);
    const reply = await askNode(address, login, ["CLUSTER", "SHARDS"]);
    if (reply.kind === "unreachable") throw new FollowError(`${formatAddress(address)}: ${reply.reason}`);
    // If the node returns no list of shards, assume one shard. The first command that is sent to the node reports any error.
    const listed = reply.kind === "array" ? reply.items.filter((shard) => boundsOf(shard).length > 0) : [];
    const owners = new Array<number>(slotCount).fill(listed.length === 0 ? 0 : -1);
    for (const [index, shard] of listed.entries()) {
      const bounds = boundsOf(shard);
      for (let at = 0; at < bounds.length; at += 2) owners.fill(index, bounds[at], bounds[at + 1]! + 1);
    }
    if (owners.includes(-1))
      throw new FollowError(
        `${formatAddress(address)}: slot ${owners.indexOf(-1)} belongs to no shard of the cluster`,
      );
    const isSharded = reply.kind === "array" && reply.items.length > 1;
    const leaders = isSharded ? listed.map((shard) => leaderOf(shard) ?? unknownLeader(address)) : [address];
    for (const leader of isSharded ? leaders : []) await waitUntilLoaded({ address: leader, login }, policy);
    const shards = leaders.map((leader) => new FedCluster(leader, login, policy));
    // Every import sends functions to the same shard, whichever node it was given.
    const order = [...new Set(owners)];
    return new FedShards(
      order.map((index) => shards[index]!),
      owners.map((index) => order.indexOf(index)),
    );
  }

  get isIdle(): boolean {
    return this.shards.every(({ isIdle }) => isIdle);
  }

  /** The index of the shard that has `key`. */
  shardOf(key: string): number {
    return this.#owners[keySlot(key)]!;
  }

  /** The calls for each shard. Throws CrossShardError. */
  route(calls: readonly InnerCall[]): readonly (readonly InnerCall[])[] {
    return callsByShard(calls, this.shards.length, (key) => this.shardOf(key));
  }

  /** The import position of each shard; null for one without a live import. Throws FollowError, as do all methods below. */
  positions(): Promise<readonly (string | null)[]> {
    return Promise.all(this.shards.map((shard) => shard.position()));
  }

  /** Takes over from any earlier import; the positions at which that has stopped. If a shard refuses, none is left read-only by this. */
  async begin(): Promise<readonly string[]> {
    const before = await this.positions();
    const positions: string[] = [];
    try {
      for (const shard of this.shards) positions.push(await shard.begin());
      return positions;
    } catch (error) {
      for (const [at, shard] of this.shards.slice(0, positions.length).entries())
        if (before[at] === null) await shard.end();
      if (!before.includes(null) || before.every((position) => position === null)) throw error;
      throw new FollowError(
        "only some shards are still importing, as after an interrupted promotion: finish it with --promote --as-is",
      );
    }
  }

  /** Runs `calls` where they belong, and gives all shards the same position. */
  async run(position: string, calls: readonly InnerCall[]): Promise<void> {
    const routed = this.route(calls);
    await Promise.all(this.shards.map((shard, at) => shard.run(position, routed[at]!)));
  }

  async settle(): Promise<void> {
    await Promise.all(this.shards.map((shard) => shard.settle()));
  }

  async end(): Promise<void> {
    await Promise.all(this.shards.map((shard) => shard.end()));
  }
}

/** First and last slot of each range of a shard in the reply to CLUSTER SHARDS. */
function boundsOf(shard: ReplyValue): readonly number[] {
  return itemsOf(fieldsOf(shard).get("slots")).flatMap((slot) =>
    slot.kind === "integer" ? [Number(slot.value)] : [],
  );
}

function unknownLeader(asked: Address): never {
  throw new FollowError(`${formatAddress(asked)} knows no node of one of the shards: see vlot status`);
}
