// The servers that a live import follows: the one that was named, or all masters of the Redis Cluster that it belongs to.

import { keySlot } from "../../base/key-slot.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { reportOf } from "../ask-node.ts";
import { sourceNetwork } from "../encryption.ts";
import { type ClusterView, clusterView, isOneOfMany, viewFrom } from "./cluster-view.ts";
import { RedisSourceError } from "./import-errors.ts";
import type { RedisAddress } from "./redis-address.ts";

/** How often a Redis Cluster is asked for its masters and slots. */
export const layoutPollMs = 1000;

/** The servers and their slots at one moment. */
export class SourceLayout {
  /** Masters of a cluster in the order of their first slots, which a failover does not change. */
  readonly servers: readonly RedisAddress[];
  /** Stands for the division of the slots, whichever nodes serve them; "" for a server that is no cluster. */
  readonly name: string;
  /** What the user has to know, a line each. */
  readonly warnings: readonly string[];
  readonly #named: RedisAddress;
  /** The index in `servers` for each slot, -1 for none; null for a server that is no cluster. */
  readonly #owners: readonly number[] | null;
  readonly #nodes: readonly Address[];

  private constructor(named: RedisAddress, view: ClusterView | null, warnings: readonly string[] = []) {
    const masters = [...new Set(view?.owners)].filter((master) => master !== undefined);
    this.#named = named;
    this.#owners = view?.owners.map((owner) => (owner === undefined ? -1 : masters.indexOf(owner))) ?? null;
    this.#nodes = [...masters.map(({ address }) => address), ...(view?.replicas ?? [])];
    this.servers = view === null ? [named] : masters.map(({ address }) => at(named, address));
    this.name = this.#owners === null ? "" : Bun.hash(this.#owners.join()).toString(16);
    this.warnings = warnings;
  }

  /** Throws RedisSourceError when the masters of a cluster do not answer, disagree or migrate slots. */
  static async of(named: RedisAddress): Promise<SourceLayout> {
    // It answers SYNC with an RDB file that no writes follow.
    if ((await reportOf(named.address, named.login, sourceNetwork)).problem === null)
      throw new RedisSourceError(
        "NO_REDIS",
        `${formatAddress(named.address)} is a vlot node, which cannot be the source of a live import: use vlot backup and vlot restore`,
      );
    const isCluster = await isOneOfMany(named.address, named.login);
    if (isCluster === false) return new SourceLayout(named, null);
    if (isCluster === null)
      return new SourceLayout(named, null, [
        "WARNING: the source does not answer INFO: if it is a node of a Redis Cluster, the keys of the other masters are missing",
      ]);
    const view = await clusterView(named.address, named.login);
    if (view.masters.length === 0)
      throw new RedisSourceError(
        "UNSETTLED",
        `${formatAddress(named.address)}: its cluster has no slots assigned`,
      );
    const unserved = `WARNING: ${view.unserved} slots of the source have no master, so their keys are missing`;
    return new SourceLayout(named, view, view.unserved === 0 ? [] : [unserved]);
  }

  get isCluster(): boolean {
    return this.#owners !== null;
  }

  /** Whether `key` belongs to the server at that index. */
  owns(server: number, key: string): boolean {
    return this.#owners === null || this.#owners[keySlot(key)] === server;
  }

  /** Whether the same servers have the same slots. */
  equals(other: SourceLayout): boolean {
    const textOf = ({ name, servers }: SourceLayout): string =>
      [name, ...servers.map(({ address }) => formatAddress(address))].join();
    return textOf(this) === textOf(other);
  }

  /** Whether the first node that answers reports other masters or slots. */
  async hasChanged(): Promise<boolean> {
    for (const address of this.#nodes) {
      const view = await viewFrom(address, this.#named.login).catch(asValue);
      if (!(view instanceof RedisSourceError)) return !this.equals(new SourceLayout(this.#named, view));
    }
    return false;
  }

  /** The layout now, on which all masters agree; or why there is none. */
  async renewed(): Promise<SourceLayout | RedisSourceError> {
    let problem: RedisSourceError | null = null;
    for (const address of this.#nodes) {
      const view = await clusterView(address, this.#named.login).catch(asValue);
      if (!(view instanceof RedisSourceError)) return new SourceLayout(this.#named, view);
      problem = view;
      if (view.code === "UNSETTLED") break;
    }
    return problem ?? this;
  }
}

/** Another node of the same cluster. */
function at(named: RedisAddress, address: Address): RedisAddress {
  return { ...named, address };
}

function asValue(error: unknown): RedisSourceError {
  if (error instanceof RedisSourceError) return error;
  throw error;
}
