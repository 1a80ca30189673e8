// Finds the leader of one shard. The gateway keeps a link to every voting member, and each tells whom it takes for the leader. If the
// members name a leader that the gateway cannot reach, they are asked to relay a link to it. So they are while its direct link is on trial
// (route-trials.ts).

import { assert } from "../base/assert.ts";
import { unneeded } from "../peer/remote-shard-links.ts";
import { type NodeId, noNode, type Term } from "../raft/types.ts";
import { addressParts, type ShardNode } from "../shard-state/remote-shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { HistoryPosition } from "./history-gate.ts";
import type { MemberView, ShardState } from "./protocol.ts";
import type { Leadership, VoterLink } from "./read-confirmer.ts";
import { RouteTrials, type RouteTrialsOptions } from "./route-trials.ts";

export interface ShardWatchOptions extends RouteTrialsOptions {
  /** After so long without a sign of life, a link is not trusted. */
  readonly silenceMs: () => number;
  /** `link` belongs to this watch. */
  readonly added: (link: number) => void;
}

/** One way to a member. */
interface Route extends VoterLink {
  readonly isRelayed: boolean;
  /** The member is a witness, which knows neither messages nor outcomes. */
  readonly isWitness: boolean;
  /** The newest on the open link. */
  view: MemberView | null;
  /** The term in which its node was last seen to serve as the leader, on the open link. */
  servedTerm: Term;
}

/** After a leader's death, its followers name it for a moment longer. */
const relayDelayMs = 100;

function withNew(known: readonly ShardNode[], named: readonly ShardNode[]): readonly ShardNode[] {
  const added = named.filter(
    (node) => !known.some(({ address, id }) => id === node.id && address === node.address),
  );
  return added.length === 0 ? known : [...known, ...added];
}

/** One for each shard. */
export class ShardWatch {
  readonly id: ShardId;
  /** The voting members that have data, as far as they are known. */
  nodes: readonly ShardNode[];
  /** The newest state that a leader has told; null before the first. */
  state: ShardState | null = null;
  /** The newest entry that a leader has named; null before the first state. */
  position: HistoryPosition | null = null;
  /** The link to the leader; 0 while there is none. */
  link = 0;
  /** `link` as it was when the shard's messages were last asked for (shard-stream.ts), which happens at the end of a turn. */
  followedLink = 0;
  /** The highest term in which any member that is heard knows a leader. */
  term: Term = 0;
  readonly #options: ShardWatchOptions;
  readonly #routes = new Map<number, Route>();
  readonly #trials: RouteTrials;
  #witnesses: readonly ShardNode[] = [];
  #stateTerm: Term = 0;
  /** Since when the members have named a leader that no route reaches. */
  #unreachedSinceMs = Infinity;
  /** When a route to the leader was last in use, and not silent. */
  #reachedMs = 0;

  constructor(id: ShardId, nodes: readonly ShardNode[], options: ShardWatchOptions) {
    this.id = id;
    this.nodes = nodes;
    this.#options = options;
    this.#trials = new RouteTrials(options);
  }

  /** The links on which a member with data has sent its view. */
  get openLinks(): readonly number[] {
    return this.#heard.flatMap(({ isWitness, link }) => (isWitness ? [] : link));
  }

  /** Whether any member has sent its view on an open link. */
  get isLinked(): boolean {
    return this.#heard.length > 0;
  }

  /** Whether each voting member has sent its view on some link. */
  get hearsAllMembers(): boolean {
    const heard = this.#heard;
    return this.nodes.every(({ id }) => heard.some(({ nodeId }) => nodeId === id));
  }

  /** The links on which to ask for outcomes: one for each member. */
  get askedLinks(): readonly number[] {
    const leaderId = this.#routes.get(this.link)?.nodeId;
    return this.#heard.flatMap(({ isRelayed, isWitness, link, nodeId }) =>
      link === this.link || (!isRelayed && !isWitness && nodeId !== leaderId) ? link : [],
    );
  }

  /** The leader's address and whether its link is relayed; null without one. */
  get leader(): { readonly address: string; readonly isRelayed: boolean } | null {
    const route = this.#routes.get(this.link);
    const node = this.nodes.find(({ id }) => id === route?.nodeId);
    return route && node ? { address: node.address, isRelayed: route.isRelayed } : null;
  }

  /** The leader has been heard lately. Caches rely on it, so the unauthenticated signs of a busy link do not count. */
  get isLeaderHeard(): boolean {
    const { clock, links, silenceMs } = this.#options;
    return clock.monotonicMs() - (links.linkOf(this.link)?.lastHeardMs ?? -Infinity) <= silenceMs();
  }

  /** Why no member can be reached, if one has said why. */
  get failure(): string {
    return (
      Array.from(this.#routes.keys(), (link) => this.#options.links.failureOf(link)).find(
        (text) => text !== "",
      ) ?? ""
    );
  }

  /** Members that somebody other than the leader has named. They count only while the leader cannot be asked. */
  hearOf({ nodes, witnesses = [] }: Pick<MemberView, "nodes" | "witnesses">): void {
    if (this.link !== 0) return;
    this.nodes = withNew(this.nodes, nodes);
    this.#witnesses = withNew(this.#witnesses, witnesses);
  }

  /** The node behind `link` has applied that entry. It counts only if the node has served in that term. */
  advance(link: number, position: HistoryPosition): void {
    if (this.hasServed(link, position.term) && position.index >= (this.position?.index ?? 0))
      this.position = position;
  }

  /** Whether the link's node has served as the leader of that term on the open link. */
  hasServed(link: number, term: Term): boolean {
    return this.#routes.get(link)?.servedTerm === term;
  }

  /** As in `ReadConfirmerOptions`. */
  leadershipOf(link: number): Leadership | null {
    const view = this.#routes.get(link)?.view;
    if (view?.voters === undefined) return null;
    const { nodeId: leaderId, term, voters } = view;
    const others = this.#heard.filter(({ nodeId }) => nodeId !== leaderId && voters.ids.includes(nodeId));
    return { term, leaderId, voters, others };
  }

  /** Whether the link's node has sent a view on the open link. */
  hasView(link: number): boolean {
    return (this.#routes.get(link)?.view ?? null) !== null;
  }

  /** Returns whether the view is of the newest leader. Another link may have brought a later one already. `update` is to follow. */
  take(link: number, view: MemberView): boolean {
    const route = this.#routes.get(link);
    if (route === undefined) return false;
    route.view = view;
    if (view.state === undefined) this.hearOf(view);
    else route.servedTerm = view.term;
    if (view.state === undefined || view.term < this.#stateTerm) return false;
    if (view.term === this.#stateTerm && view.state.index < (this.state?.index ?? 0)) return true;
    this.state = view.state;
    this.advance(link, { term: view.term, index: view.state.index, crc: view.state.crc ?? -1 });
    this.#stateTerm = view.term;
    this.nodes = view.nodes;
    this.#witnesses = view.witnesses ?? [];
    return true;
  }

  /** `update` is to follow. */
  linkDown(link: number): void {
    const route = this.#routes.get(link);
    if (route !== undefined && route.servedTerm > 0) this.#trials.failed(link, route.servedTerm);
    if (route !== undefined) Object.assign(route, { view: null, servedTerm: 0, askedMs: -Infinity });
  }

  /** Opens and closes links, and chooses `link`. To be called periodically, and after any news of a link. */
  update(): void {
    const heard = this.#heard;
    // A node that was cut off during its election keeps a higher term than the leader's.
    this.term = Math.max(0, ...heard.map(({ view }) => (view!.leaderId === noNode ? 0 : view!.term)));
    const current = heard.filter(({ view }) => view!.term === this.term);
    const leaderId = current.find(({ view }) => view!.leaderId !== noNode)?.view!.leaderId ?? noNode;
    const leading = this.#withoutTrials(
      current.filter(({ nodeId, servedTerm, view }) => view!.leaderId === nodeId && servedTerm === this.term),
      heard.some(({ nodeId }) => nodeId !== leaderId),
    );
    const live = leading.filter(({ link }) => !this.#isSilent(link));
    if (live.length > 0) this.#reachedMs = this.#options.clock.monotonicMs();
    // A silent leader may only be busy, so its link stays until another one works.
    const chosen =
      live.find(({ isRelayed }) => !isRelayed) ??
      live.find(({ link }) => link === this.link) ??
      live[0] ??
      leading[0];
    assert(
      chosen === undefined || (chosen.servedTerm === this.term && chosen.view!.leaderId === chosen.nodeId),
      "commands to go only to a leader of the newest term that has passed the history check",
    );
    this.link = chosen?.link ?? 0;
    for (const route of heard) {
      // A former leader that has not heard of the new one cannot tell what became of its requests.
      const isDeposed = route.servedTerm > 0 && route.view!.term < this.term;
      if (route !== chosen && (isDeposed || this.#isSilent(route.link)))
        this.#close(route, isDeposed ? "another node leads now" : "the node is silent");
    }
    this.#keepOnly([
      ...[...this.nodes, ...this.#witnesses].map((node) => this.#routeTo(node.id, node)),
      ...this.#relays(leaderId, live.length > 0),
    ]);
  }

  /** A route on trial is still better than none: small commands may pass. */
  #withoutTrials(leading: readonly Route[], canRelay: boolean): readonly Route[] {
    const { clock, silenceMs } = this.#options;
    const trusted = leading.filter(({ link }) => this.#trials.trusts(link, this.term));
    const hasOthers =
      trusted.length > 0 || (canRelay && clock.monotonicMs() - this.#reachedMs < 2 * silenceMs());
    if (!hasOthers) return leading.filter(({ link }) => this.#trials.waive(link));
    for (const route of leading) if (!trusted.includes(route)) this.#trials.test(route.link);
    return trusted;
  }

  /** The relayed routes that are wanted now. */
  #relays(leaderId: NodeId, isReached: boolean): readonly Route[] {
    const nowMs = this.#options.clock.monotonicMs();
    const heard = this.#heard.filter(({ link }) => !this.#isSilent(link));
    const direct = heard.find(({ isRelayed, nodeId }) => nodeId === leaderId && !isRelayed);
    const isMissing =
      leaderId !== noNode && (direct === undefined || !this.#trials.trusts(direct.link, this.term));
    this.#unreachedSinceMs = isMissing ? Math.min(this.#unreachedSinceMs, nowMs) : Infinity;
    const chosen = this.#routes.get(this.link);
    const kept = chosen === undefined ? [] : [chosen];
    if (isReached || nowMs - this.#unreachedSinceMs < relayDelayMs) return kept;
    const relaying = [...this.nodes, ...this.#witnesses].filter(
      ({ id }) => id !== leaderId && heard.some(({ nodeId }) => nodeId === id),
    );
    return [...kept, ...relaying.map((node) => this.#routeTo(leaderId, node))];
  }

  /** The route to a member through the address of `node`, which is that member or relays. */
  #routeTo(nodeId: NodeId, node: ShardNode): Route {
    const link = this.#options.links.numberOf({
      clusterId: this.id,
      id: nodeId,
      ...addressParts(node.address),
    });
    if (!this.#routes.has(link)) {
      const isWitness = this.#witnesses.some(({ id }) => id === nodeId);
      this.#routes.set(link, {
        link,
        nodeId,
        isRelayed: nodeId !== node.id,
        isWitness,
        view: null,
        servedTerm: 0,
        answerMs: Infinity,
        askedMs: -Infinity,
      });
      this.#options.added(link);
    }
    return this.#routes.get(link)!;
  }

  #keepOnly(wanted: readonly Route[]): void {
    for (const route of this.#routes.values()) {
      if (wanted.includes(route)) this.#options.links.open(route.link);
      else if (this.#routes.delete(route.link)) this.#close(route, unneeded);
    }
  }

  #close(route: Route, reason: string): void {
    this.linkDown(route.link);
    this.#options.links.linkOf(route.link)?.breakSoon(reason);
  }

  /** Whether the link belongs to a route that is wanted. */
  has(link: number): boolean {
    return this.#routes.has(link);
  }

  get #heard(): readonly Route[] {
    return [...this.#routes.values()].filter(
      ({ link, view }) => view !== null && this.#options.links.linkOf(link)?.usable === true,
    );
  }

  #isSilent(link: number): boolean {
    const { links, silenceMs } = this.#options;
    return (links.linkOf(link)?.silenceMs ?? Infinity) > silenceMs();
  }
}
