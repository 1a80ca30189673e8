// The links of a gateway to all shards. It begins at the addresses of `join`, and learns all members and shards from there. The shard that
// answers first is its home, which it uses as a node uses its own shard.

import { asBytes } from "../base/byte-range.ts";
import { byteStringOf } from "../base/byte-strings.ts";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { Config } from "../config/config.ts";
import { type Address } from "../config/option.ts";
import { textsIn } from "../engine/slots/encoded-replies.ts";
import type { LinkCalls } from "../forwarding/link-calls.ts";
import type { ChosenLinks } from "../forwarding/remote-shard-proxy.ts";
import { addressesOf, findSharedNames } from "../node/membership/join-addresses.ts";
import { type Network } from "../peer/connection.ts";
import type { ProxyResponse } from "../peer/proxy-codec.ts";
import { type RemoteShardLinks, unneeded } from "../peer/remote-shard-links.ts";
import { noNode } from "../raft/types.ts";
import type { ShardNode } from "../shard-state/remote-shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { type MemberView, viewId } from "./protocol.ts";
import { ShardWatch } from "./shard-watch.ts";

export interface ClusterLinksOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly network: Network;
  readonly links: () => RemoteShardLinks;
  readonly calls: () => LinkCalls;
  /** A member has sent its first view on the link. */
  readonly opened: (link: number) => void;
  /** The leader of that shard has sent a new view. */
  readonly viewed: (watch: ShardWatch, view: MemberView) => void;
  /** Links or leaders may have changed. */
  readonly changed: () => void;
}

/** In response timeouts; signs of life come twice in each. */
const silenceFactor = 1.5;
const resolveIntervalMs = 1000;

/** One for each gateway. */
export class ClusterLinks implements ChosenLinks {
  readonly watches = new Map<ShardId, ShardWatch>();
  /** Null until a node has answered. */
  home: ShardWatch | null = null;
  readonly #options: ClusterLinksOptions;
  /** Also of the links that have ended, whose writes may still be asked for. */
  readonly #watchOfLink = new Map<number, ShardWatch>();
  /** Shards that have left never return. */
  readonly #gone = new Set<ShardId>();
  #seeds: readonly number[] = [];
  #foreignId = "";
  /** The addresses of the names in `join` that have several, and when to resolve those again. */
  #furtherSeeds: readonly Address[] = [];
  #resolveAtMs = 0;

  constructor(options: ClusterLinksOptions) {
    this.#options = options;
  }

  get requests(): LinkCalls {
    return this.#options.calls();
  }

  /** The link to the home's leader; 0 while there is none. */
  readonly homeLink = (): number => this.home?.link ?? 0;

  /** The links on which a member has sent its view. */
  get openLinks(): readonly number[] {
    return [...this.watches.values()].flatMap(({ openLinks }) => openLinks);
  }

  /** Why the gateway has no link to a member of its home; "" if it has one, or knows no reason. */
  get failure(): string {
    if ((this.home?.openLinks.length ?? 0) > 0) return "";
    if (this.#foreignId !== "") return "join leads to another cluster; restart the gateway to use that one";
    const ofSeeds = this.#seeds.map((link) => this.#options.links().failureOf(link));
    return ofSeeds.find((text) => /^[A-Z]{3,} /.test(text)) ?? (this.home?.failure || (ofSeeds[0] ?? ""));
  }

  /** To be called periodically. */
  update(): void {
    const links = this.#options.links();
    for (const watch of this.watches.values()) watch.update();
    const needsSeeds = (this.home?.openLinks.length ?? 0) === 0;
    const seeds = needsSeeds ? this.#seedAddresses() : [];
    this.#seeds = seeds.map((address) => links.numberOf({ clusterId: "", id: noNode, ...address }));
    for (const link of this.#seeds) links.open(link);
    for (const link of this.#watchOfLink.keys()) if (!links.has(link)) this.#watchOfLink.delete(link);
  }

  linkTo(shardId: ShardId): number {
    return this.watches.get(shardId)?.link ?? 0;
  }

  linksBeside(link: number): readonly number[] {
    return this.#watchOfLink.get(link)?.askedLinks ?? [];
  }

  takes(link: number, response: ProxyResponse): boolean {
    if (response.requestId !== viewId) return false;
    if (response.kind === "reply")
      this.#takeView(link, JSON.parse(textsIn(byteStringOf(asBytes(response.bytes)))[0]!) as MemberView);
    return true;
  }

  linkDown(link: number): void {
    const watch = this.#watchOfLink.get(link);
    watch?.linkDown(link);
    if (watch !== undefined && this.watches.has(watch.id)) watch.update();
    this.#options.changed();
  }

  #seedAddresses(): readonly Address[] {
    const { clock, config, network } = this.#options;
    if (clock.monotonicMs() >= this.#resolveAtMs) {
      this.#resolveAtMs = Infinity;
      findSharedNames(network, config.get("join"), (names) => {
        this.#furtherSeeds = addressesOf(names);
        this.#resolveAtMs = clock.monotonicMs() + resolveIntervalMs;
      });
    }
    return [...config.get("join"), ...this.#furtherSeeds];
  }

  #takeView(link: number, view: MemberView): void {
    const { changed, links, opened, viewed } = this.#options;
    const watch = this.#watchOfLink.get(link);
    if (watch?.has(link) !== true) {
      if (watch === undefined) this.#takeSeed(view);
      links().linkOf(link)?.breakSoon(unneeded);
      return changed();
    }
    const isFirst = !watch.openLinks.includes(link);
    const isNewest = watch.take(link, view) && this.watches.has(watch.id);
    if (isFirst) opened(link);
    if (isNewest) this.#followShards(view);
    this.update();
    if (isNewest) viewed(watch, view);
    changed();
  }

  #takeSeed({ nodes, shardId }: MemberView): void {
    this.home ??= this.#watch(shardId, nodes);
    const watch = this.watches.get(shardId);
    watch?.hearOf(nodes);
    if (watch === undefined && shardId !== this.#foreignId && !this.#gone.has(shardId)) {
      this.#options.logger.warning(
        `An address of join belongs to the cluster ${shardId}, but this gateway serves ${this.home.id}: restart the gateway to change over`,
      );
    }
    this.#foreignId = watch === undefined ? shardId : "";
    this.update();
  }

  #followShards({ state }: MemberView): void {
    for (const id of state?.sharding?.gone ?? []) {
      this.#gone.add(id);
      this.watches.delete(id);
    }
    for (const { id, nodes } of state?.sharding?.others ?? [])
      if (!this.#gone.has(id)) (this.watches.get(id) ?? this.#watch(id, nodes)).hearOf(nodes);
    const first = this.watches.values().find(({ state: known }) => known !== null);
    if (first === undefined || this.home === null || !this.#gone.has(this.home.id)) return;
    this.#options.logger.notice(
      `Shard ${this.home.id} has left the cluster; this gateway now uses ${first.id} as its home`,
    );
    this.home = first;
  }

  #watch(id: ShardId, nodes: readonly ShardNode[]): ShardWatch {
    const { clock, config, links } = this.#options;
    const watch: ShardWatch = new ShardWatch(id, nodes, {
      clock,
      links: links(),
      silenceMs: () => silenceFactor * config.get("response-timeout"),
      added: (link) => this.#watchOfLink.set(link, watch),
    });
    this.watches.set(id, watch);
    return watch;
  }
}
