// How `vlot shard` talks to a cluster: single commands, steps that are repeated while the cluster changes leaders, and the shards as their
// own leaders report them.

import { isTemporary } from "../../calls/refusals.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { InfoSections } from "../../health/info-fields.ts";
import { textOf } from "../../health/reply-values.ts";
import {
  isUnderWay,
  outgoingMigrationsIn,
  type ShardPlace,
  shardPlacesIn,
} from "../../health/shard-places.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { askNodeWithin } from "../ask-node.ts";
import { ClusterClient } from "../cluster-client.ts";
import { isEncrypting } from "../encryption.ts";
import { Retries } from "../retries.ts";

/** Why the subcommand cannot continue. With `isTransient`, the step is retried until the timeout. */
export class ShardError extends Error {
  readonly isTransient: boolean;

  constructor(message: string, isTransient = false) {
    super(message);
    this.isTransient = isTransient;
  }
}

/** A shard as its leader reports it. */
export interface LedShard extends ShardPlace {
  readonly leader: Address;
  /** The name by which other shards' commands address it. */
  readonly leaderName: string;
  /** Some of its slots are migrating away. */
  readonly isMigrating: boolean;
}

const answerMsMax = 15_000;
const retryMs = 200;

/** For one run of the subcommand. Each command has a connection of its own, because some block their connection for long. */
export class ShardSession {
  readonly #client: ClusterClient;
  readonly #timeoutMs: number;

  /** A step fails when the cluster has not let it succeed for `timeoutMs`. */
  constructor(start: Address, login: Credentials | null, timeoutMs: number) {
    this.#client = new ClusterClient(start, login);
    this.#timeoutMs = timeoutMs;
  }

  /** The reply, which is no error. Throws ShardError; `alsoTransient` are further errors that count as transient. */
  async ask(
    address: Address,
    args: readonly string[],
    alsoTransient?: RegExp,
    timeoutMs: number = answerMsMax,
  ): Promise<ReplyValue> {
    const reply = await askNodeWithin(timeoutMs, address, this.#client.login, args);
    const node = formatAddress(address);
    if (reply.kind === "unreachable") throw new ShardError(`${node} does not answer: ${reply.reason}`, true);
    if (reply.kind !== "error") return reply;
    const isTransient = isTemporary(reply.text) || alsoTransient?.test(reply.text) === true;
    throw new ShardError(`${node} refuses ${args.slice(0, 2).join(" ")}: ${reply.text}`, isTransient);
  }

  /** As `ask`, for a reply that is a text. */
  async text(address: Address, args: readonly string[]): Promise<string> {
    return textOf(await this.ask(address, args));
  }

  /** Null if the node does not answer. */
  async info(address: Address): Promise<InfoSections | null> {
    const text = await unlessFailed("transient", this.text(address, ["INFO", "raft_general", "cluster"]));
    return text === null ? null : new InfoSections(text);
  }

  /** Runs `step` until it throws no transient error. */
  async retried<Result>(step: () => Promise<Result>): Promise<Result> {
    for (const retries = new Retries(this.#timeoutMs, retryMs); ;) {
      try {
        return await step();
      } catch (error) {
        if (!(error instanceof ShardError && error.isTransient) || !(await retries.next())) throw error;
      }
    }
  }

  /** The shards as any node knows them. */
  async places(): Promise<readonly ShardPlace[]> {
    const client = this.#client;
    for (let left = client.nodeCount; left > 1; left--) {
      const { address } = client;
      const places = await unlessFailed("transient", this.placesAt(address));
      if (places !== null) return places;
      client.avoid(address);
    }
    return this.placesAt(client.address);
  }

  /** Throws a transient ShardError while a shard has no leader. */
  async shards(): Promise<readonly LedShard[]> {
    const places = await this.places();
    this.#client.replaceNodes([this.#client.address, ...places.flatMap(({ nodes }) => nodes)]);
    return Promise.all(places.map((place) => this.#led(place)));
  }

  /** No node of that shard is asked for the list of shards any more. */
  avoid(shards: readonly ShardPlace[], id: string): void {
    this.#client.replaceNodes(shards.filter((shard) => shard.id !== id).flatMap(({ nodes }) => nodes));
  }

  /** The shards as this node knows them. */
  async placesAt(address: Address): Promise<readonly ShardPlace[]> {
    return shardPlacesIn(await this.ask(address, ["CLUSTER", "SHARDS"]), isEncrypting()) ?? [];
  }

  async #led({ id, nodes }: ShardPlace): Promise<LedShard> {
    for (const leader of nodes) {
      const info = await this.info(leader);
      if (info?.get("raft_role") !== "leader" || info.get("raft_dbid") !== id) continue;
      // In this order: a migration that ends in between shows as under way.
      const migrations = outgoingMigrationsIn(await this.ask(leader, ["CLUSTER", "GETSLOTMIGRATIONS"]));
      const own = (await this.placesAt(leader)).find((place) => place.id === id);
      const leaderName = await this.text(leader, ["CLUSTER", "MYID"]);
      if (own !== undefined) return { ...own, leader, leaderName, isMigrating: migrations.some(isUnderWay) };
    }
    throw new ShardError(`the shard of ${nodes.map(formatAddress).join(", ")} has no leader`, true);
  }
}

/** The shard in a message. */
export function nameOfShard(shards: readonly LedShard[], id: string): string {
  const shard = shards.find((each) => each.id === id);
  return shard === undefined ? "the new shard" : `the shard of ${formatAddress(shard.leader)}`;
}

/** Null in place of a ShardError of that kind. */
export async function unlessFailed<Result>(
  kind: "transient" | "permanent",
  step: Promise<Result>,
): Promise<Result | null> {
  try {
    return await step;
  } catch (error) {
    if (error instanceof ShardError && error.isTransient === (kind === "transient")) return null;
    throw error;
  }
}
