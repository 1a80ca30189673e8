// Publishes Sentinel's events about the cluster to this node's subscribers, on Sentinel's channels and in its format:
//
//   +switch-master   <name> <old host> <old port> <new host> <new port>
//   +slave, +sentinel                    a new node, and every replica of a new master
//   +sdown, -sdown                       a node is unreachable from here, or reachable again; for the master: no leader is known
//
// All but the first have the form `<role> <its name> <host> <port> @ <master's name> <host> <port>`, which for a master ends
// before the @. Every node reports its own view, and none of these events goes through the log.

import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import {
  isDown,
  masterName,
  type WatchedMaster,
  watchedMaster,
} from "../../commands/sentinel/watched-master.ts";
import type { Config } from "../../config/config.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { type ClientLink, formatAnnounced } from "../../shard-state/client-address.ts";
import { type ClusterNodeView, nodeName, viewFor } from "../../shard-state/views/node-view.ts";

export interface SentinelEventsOptions {
  readonly config: Config;
  readonly cluster: ClusterPort;
  /** The message has the addresses for each subscriber's connection. */
  readonly publish: (channel: string, messageFor: (link: ClientLink) => string) => void;
}

type Role = "slave" | "sentinel";

/** The most names by which an unnamed cluster is known; the most recently requested ones are kept. */
const namesMax = 16;

export class SentinelEvents {
  readonly #options: SentinelEventsOptions;
  readonly #names = new Set<string>();
  /** The state that was last published. */
  #told: WatchedMaster | null = null;

  constructor(options: SentinelEventsOptions) {
    this.#options = options;
    this.#names.add(masterName(options.config));
  }

  /** Adds a name by which clients know the master; events are published for each name. */
  addName(name: string): void {
    this.#names.delete(name);
    this.#names.add(name);
    if (this.#names.size <= namesMax) return;
    for (const oldest of this.#names) {
      this.#names.delete(oldest);
      return;
    }
  }

  /** Publishes the changes since the last poll. */
  poll(): void {
    const seen = watchedMaster(this.#options.cluster);
    // A node that is being replaced keeps the last leader that it has published.
    if (seen === null) return;
    const before = this.#told;
    this.#told = seen;
    const hasMoved = before === null || addressesOf(before.master) !== addressesOf(seen.master);
    // The first poll also publishes a switch, because clients may still know a leader from before this process started.
    if (hasMoved) this.#publishSwitch(before?.master ?? seen.master, seen);
    const isLostNow = seen.isLost || isDown(seen.master);
    const wasLost = before !== null && !hasMoved && (before.isLost || isDown(before.master));
    if (isLostNow !== wasLost) this.#publishMaster(isLostNow ? "+sdown" : "-sdown", seen.master);
    this.#compare("slave", hasMoved ? [] : before.replicas, seen.replicas);
    this.#compare("sentinel", before?.sentinels ?? [], seen.sentinels);
  }

  #compare(role: Role, before: readonly ClusterNodeView[], now: readonly ClusterNodeView[]): void {
    for (const node of now) {
      const known = before.find(({ id }) => id === node.id);
      if (known === undefined) this.#publishNode(`+${role}`, role, node);
      const wasDown = known !== undefined && isDown(known);
      if (wasDown !== isDown(node)) this.#publishNode(wasDown ? "-sdown" : "+sdown", role, node);
    }
  }

  #publishSwitch(from: ClusterNodeView, { master }: WatchedMaster): void {
    for (const name of this.#names)
      this.#options.publish(
        "+switch-master",
        (link) => `${name} ${shown(link, from)} ${shown(link, master)}`,
      );
  }

  #publishMaster(channel: string, master: ClusterNodeView): void {
    for (const name of this.#names)
      this.#options.publish(channel, (link) => `master ${name} ${shown(link, master)}`);
  }

  #publishNode(channel: string, role: Role, node: ClusterNodeView): void {
    const master = this.#told?.master ?? node;
    const ownName = (link: ClientLink): string =>
      role === "slave" ? formatAddress(viewFor(link, node)) : nodeName(this.#options.cluster, node.id);
    for (const name of this.#names)
      this.#options.publish(
        channel,
        (link) => `${role} ${ownName(link)} ${shown(link, node)} @ ${name} ${shown(link, master)}`,
      );
  }
}

function shown(link: ClientLink, node: ClusterNodeView): string {
  const { host, port } = viewFor(link, node);
  return `${host} ${port}`;
}

function addressesOf(node: ClusterNodeView): string {
  return `${formatAddress(node)} ${formatAnnounced(node.announced)}`;
}
