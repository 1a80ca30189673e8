// The links of a gateway to all shards. It begins at the addresses of `join`, and learns all members and shards from there. The shard that
// answers first is its home, which it uses as a node uses its own shard.

import { asBytes } from "../base/byte-range.ts";
import { byteStringOf } from "../base/byte-strings.ts";
import type { Clock } from "../base/clock.ts";
import { type LevelRules, rulesAt } from "../base/level-rules.ts";
import type { Logger } from "../base/logger.ts";
import type { Config } from "../config/config.ts";
import { textsIn } from "../engine/slots/encoded-replies.ts";
import type { Confirm } from "../forwarding/confirmation.ts";
import type { LinkCalls } from "../forwarding/link-calls.ts";
import type { LogPosition } from "../forwarding/proxy-origin.ts";
import type { ChosenLinks } from "../forwarding/remote-shard-proxy.ts";
import { type Network } from "../peer/connection.ts";
import { isRefusedToken } from "../peer/refused-logins.ts";
import type { ProxyResponse } from "../peer/proxy-codec.ts";
import { type RemoteShardLinks, unneeded } from "../peer/remote-shard-links.ts";
import type { ShardNode } from "../shard-state/remote-shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { HistoryGate } from "./history-gate.ts";
import { JoinAddresses, type JoinVerdict } from "./join-addresses.ts";
import type { KnownMembers } from "./known-members.ts";
import { type MemberView, positionId, viewId } from "./protocol.ts";
import { type Leadership, ReadConfirmer } from "./read-confirmer.ts";
import { ShardWatch } from "./shard-watch.ts";

export interface ClusterLinksOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly network: Network;
  readonly links: () => RemoteShardLinks;
  readonly calls: () => LinkCalls;
  /** Missing without a directory. */
  readonly knownMembers?: KnownMembers | undefined;
  /** A member has sent its first view on the link. */
  readonly opened: (link: number) => void;
  /** The leader of that shard has sent a view. Its state is the watch's, unless another link has brought a later one. */
  readonly viewed: (watch: ShardWatch, view: MemberView) => void;
  /** Links or leaders may have changed. */
  readonly changed: () => void;
  readonly repliesWritten: () => void;
  /** What the gateway knows is of another cluster, or of another history. These links serve nothing from now on. */
  readonly outdated: (reason: string) => void;
}

/** In response timeouts; signs of life come twice in each. */
const silenceFactor = 1.5;

/** One for each gateway. */
export class ClusterLinks implements ChosenLinks {
  readonly watches = new Map<ShardId, ShardWatch>();
  /** Null until a node has answered. */
  home: ShardWatch | null = null;
  readonly confirmer: ReadConfirmer;
  readonly #options: ClusterLinksOptions;
  /** Also of the links that have ended, whose writes may still be asked for. */
  readonly #watchOfLink = new Map<number, ShardWatch>();
  /** Shards that have left never return. */
  readonly #gone = new Set<ShardId>();
  readonly #join: JoinAddresses;
  readonly #gate: HistoryGate;
  #verdict: JoinVerdict = { kind: "wait", problem: "" };
  #loggedProblem = "";

  constructor(options: ClusterLinksOptions) {
    this.#options = options;
    this.#join = new JoinAddresses({ ...options, isOwn: (id) => this.watches.has(id) || this.#gone.has(id) });
    this.confirmer = new ReadConfirmer({ ...options, leadershipOf: (link) => this.#leadershipOf(link) });
    this.#gate = new HistoryGate({
      ...options,
      passed: (link, view) => this.#takeView(link, view),
      historyChanged: (id) =>
        this.#decide({
          kind: "start over",
          problem: `the leader of ${id} lacks entries that this gateway has seen, as after a restore`,
        }),
    });
  }

  get requests(): LinkCalls {
    return this.#options.calls();
  }

  /** The link to the home's leader; 0 while there is none. */
  readonly homeLink = (): number => this.linkTo(this.home?.id ?? "");

  /** It is known which cluster the gateway is to serve. */
  get isAgreed(): boolean {
    return this.#verdict.kind === "serve";
  }

  /** The links on which a member has sent its view. */
  get openLinks(): readonly number[] {
    return [...this.watches.values()].flatMap(({ openLinks }) => openLinks);
  }

  /** What is wrong with the addresses of `join`; "" for nothing. */
  get joinProblem(): string {
    return this.#verdict.problem;
  }

  /** Why the gateway has no link to a member of its home, or does not use it; "" if it does, or knows no reason. */
  get failure(): string {
    if (this.home?.isLinked === true && this.isAgreed) return "";
    const ofSeeds = this.#join.failures;
    const refusal = ofSeeds.find((text) => /^[A-Z]{3,} /.test(text) || isRefusedToken(text));
    return refusal ?? (this.home?.failure || (ofSeeds[0] ?? ""));
  }

  /** To be called periodically. */
  update(): void {
    const links = this.#options.links();
    for (const watch of this.watches.values()) watch.update();
    this.#decide(this.#join.update(this.home?.isLinked === true));
    for (const link of this.#watchOfLink.keys()) if (!links.has(link)) this.#watchOfLink.delete(link);
  }

  /** To be called periodically. O(members). */
  remember(): void {
    if (this.homeLink() === 0) return;
    this.#options.knownMembers?.record(
      this.#join.provenJoin,
      [...this.watches.values()].flatMap(({ id, nodes }) =>
        nodes.map(({ address }) => ({ address, shardId: id })),
      ),
    );
  }

  linkTo(shardId: ShardId): number {
    return this.isAgreed ? (this.watches.get(shardId)?.link ?? 0) : 0;
  }

  /** As `linkTo`, but 0 until that leader has been asked for its messages. Only then does its answer to `sync` come behind them. */
  followedLinkTo(shardId: ShardId): number {
    const link = this.linkTo(shardId);
    return link === this.watches.get(shardId)?.followedLink ? link : 0;
  }

  linksBeside(link: number): readonly number[] {
    return this.#watchOfLink.get(link)?.askedLinks ?? [];
  }

  positionOf(link: number): LogPosition | undefined {
    const watch = this.#watchOfLink.get(link);
    return watch?.position != null && watch.hasServed(link, watch.position.term) ? watch.position : undefined;
  }

  readonly confirm: Confirm = (link) => this.confirmer.confirm(link);

  #leadershipOf(link: number): Leadership | null {
    const leadership = this.#watchOfLink.get(link)?.leadershipOf(link) ?? null;
    return this.rulesOf(link).confirmsOnGateways ? leadership : null;
  }

  /** What both ends of the link know. */
  rulesOf(link: number): LevelRules {
    return rulesAt(this.#options.links().levelOf(link));
  }

  takes(link: number, response: ProxyResponse): boolean {
    const { requestId } = response;
    if (response.kind !== "reply" || (requestId !== viewId && requestId !== positionId)) return false;
    const texts = textsIn(byteStringOf(asBytes(response.bytes)));
    if (requestId === viewId) this.#receive(link, JSON.parse(texts[0]!) as MemberView);
    else {
      const [term = 0, index = 0, crc = -1] = texts.map(Number);
      this.#watchOfLink.get(link)?.advance(link, { term, index, crc });
    }
    return true;
  }

  linkDown(link: number): void {
    const watch = this.#watchOfLink.get(link);
    this.#gate.linkDown(link);
    watch?.linkDown(link);
    if (watch !== undefined && this.watches.has(watch.id)) watch.update();
    this.#options.changed();
  }

  #decide(verdict: JoinVerdict): void {
    const { changed, logger, outdated } = this.#options;
    const before = this.#verdict;
    if (before.kind === "start over") return;
    this.#verdict = verdict;
    if (verdict.kind === "start over") return outdated(verdict.problem);
    // Until the home's leader has named the other shards, their addresses seem to be those of other clusters.
    if (verdict.problem !== this.#loggedProblem && this.home?.state !== null) {
      this.#loggedProblem = verdict.problem;
      const decision = verdict.kind === "wait" ? "serves nothing" : "keeps to its cluster";
      if (verdict.problem !== "") logger.warning(`The gateway ${decision}: ${verdict.problem}`);
    }
    if (verdict.kind !== before.kind) changed();
  }

  #receive(link: number, view: MemberView): void {
    const { changed, links } = this.#options;
    const watch = this.#watchOfLink.get(link);
    if (watch?.has(link) === true) return this.#gate.take(link, watch, view);
    links().linkOf(link)?.breakSoon(unneeded);
    if (this.#join.has(link) && this.#join.take(link, view)) {
      this.home ??= this.#watch(view.shardId, view.nodes);
      this.watches.get(view.shardId)?.hearOf(view);
      this.update();
    }
    changed();
  }

  #takeView(link: number, view: MemberView): void {
    const { changed, opened, viewed } = this.#options;
    const watch = this.#watchOfLink.get(link);
    if (watch?.has(link) !== true || this.#verdict.kind === "start over") return;
    const isFirst = !watch.hasView(link);
    const isOfLeader = watch.take(link, view) && this.watches.has(watch.id);
    if (isFirst) opened(link);
    if (isOfLeader) this.#followShards(watch);
    this.update();
    if (isOfLeader) viewed(watch, view);
    changed();
  }

  #followShards({ state }: ShardWatch): void {
    for (const id of state?.sharding?.gone ?? []) {
      this.#gone.add(id);
      this.watches.delete(id);
    }
    for (const { id, nodes } of state?.sharding?.others ?? [])
      if (!this.#gone.has(id)) (this.watches.get(id) ?? this.#watch(id, nodes)).hearOf({ nodes });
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
      calls: this.requests,
      passed: () => {
        this.update();
        this.#options.changed();
      },
      silenceMs: () => silenceFactor * config.get("response-timeout"),
      added: (link) => this.#watchOfLink.set(link, watch),
    });
    this.watches.set(id, watch);
    return watch;
  }
}
