// One user's view of the cluster. The nodes are polled only while a page is open, all pages of a session share one poll, and
// slowly changing data are polled less often.

import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress, parseAddress } from "../../config/parse-value.ts";
import { headlineOf, shardSummaries } from "../../health/summaries.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { ActivityPoller, answerMsMax, missingText } from "../../health/activity-poller.ts";
import { archiveLines, archiveSummary } from "../../health/archive-view.ts";
import { question } from "../../health/cluster-poller.ts";
import { type GatewayView, gatewayViews, linkProblemOf } from "../../health/gateway-view.ts";
import { gatewayMomentsIn, momentsIn } from "../../health/history.ts";
import { type InfoFields, InfoSections } from "../../health/info-fields.ts";
import type { NodeView } from "../../health/node-view.ts";
import { ShardsPoller, type WholeView } from "../../health/shards-poller.ts";
import type { ConsoleView, History, Rights, ShownActivity, ShownGateway } from "./console-view.ts";
import type { NodeCalls, Unreachable } from "./node-calls.ts";
import { tierLines } from "../../health/tier-view.ts";

/** A request within this time of the last poll gets that poll's result. */
const freshMs = 900;
/** The interval between two polls of options. */
const slowlyMs = 10_000;

export interface ConsolePollerOptions {
  readonly clock: Clock;
  readonly calls: NodeCalls;
  readonly who: Pick<ConsoleView, "user" | "isOpenToAll">;
  readonly rights: () => Rights;
}

const historyQuestion = ["INFO", "workload_history"];

/** For a user without permission to ask a node for its state. */
const nothingSeen = {
  headline: {
    state: "risk",
    text: "This user may not view the cluster's status",
    detail: "The user needs permission to run INFO. Grant it with ACL SETUSER and +info.",
  },
  archive: "",
  tiers: [],
  shardNumber: 0,
  ownShardNumber: 0,
  nodes: [],
  shards: [],
  gateways: [],
  findings: [],
  elections: [],
} as const satisfies Partial<ConsoleView>;

interface Remembered {
  readonly atMs: number;
  readonly reply: ReplyValue;
}

export class ConsolePoller {
  readonly #options: ConsolePollerOptions;
  #watch: ShardsPoller;
  #watchStart: string;
  readonly #activity: ActivityPoller;
  #last: { readonly atMs: number; readonly view: Promise<WholeView> } | null = null;
  /** Answers to questions that are asked now and then, by address and question. */
  readonly #remembered = new Map<string, Remembered>();

  constructor(options: ConsolePollerOptions) {
    this.#options = options;
    this.#watchStart = formatAddress(options.calls.here);
    this.#watch = this.#newWatch();
    const { calls, clock } = options;
    this.#activity = new ActivityPoller({
      clock,
      ask: (address, args) => calls.ask(address, args, { timeoutMs: answerMsMax }),
    });
  }

  /** Of the shard with this number, or else of this node's. Never fails: what cannot be seen is missing, or says why. */
  async poll(wantedNumber = 0): Promise<ConsoleView> {
    const { calls, clock, who, rights } = this.#options;
    const here = formatAddress(calls.here);
    const may = rights();
    const atMs = clock.wallMs();
    if (!may.look) return { ...nothingSeen, ...who, atMs, here, may };
    const { cluster, shards } = await this.#whole(here);
    const isOwn = ({ nodes }: (typeof shards)[number]): boolean =>
      nodes.some(({ address }) => address === here);
    const ownShardNumber = shards.length > 1 ? shards.findIndex(isOwn) + 1 : 0;
    const shardNumber =
      shards.length > 1 && shards[wantedNumber - 1] !== undefined ? wantedNumber : ownShardNumber;
    const { nodes, elections } = shards[shardNumber - 1] ?? cluster;
    const { findings } = cluster;
    return {
      ...who,
      atMs,
      here,
      headline: headlineOf(cluster.nodes, findings, shards.length),
      archive: archiveLines(archiveSummary(shards))[0] ?? "",
      tiers: tierLines(nodes),
      shardNumber,
      ownShardNumber,
      nodes,
      shards: shards.length > 1 ? shardSummaries(shards) : [],
      gateways: gatewayViews(cluster.nodes).map(shownGateway),
      findings,
      elections,
      may,
    };
  }

  /** The last hour of the same shard and of all gateways, as far as the nodes answer and have run. */
  async history(shardNumber: number): Promise<History> {
    const { nodes, gateways } = await this.poll(shardNumber);
    const all = gateways.length === 0 ? [] : await this.#allNodes();
    const moments = momentsIn(await this.#historiesOf(nodes));
    return { moments, gatewayMoments: gatewayMomentsIn(await this.#historiesOf(all)) };
  }

  /** Of all shards. It takes a second. */
  async activity(): Promise<ShownActivity> {
    const view = await this.#activity.poll(await this.#allNodes());
    return { ...view, note: missingText(view) };
  }

  async #allNodes(): Promise<readonly NodeView[]> {
    const { calls, rights } = this.#options;
    if (!rights().look) return [];
    // The page's last poll is recent enough.
    return (await (this.#last?.view ?? this.#whole(formatAddress(calls.here)))).cluster.nodes;
  }

  async #historiesOf(nodes: readonly NodeView[]): Promise<readonly InfoFields[]> {
    const addresses = nodes.flatMap(
      ({ address, problem }) => (problem === null && parseAddress(address, null)) || [],
    );
    const replies = await Promise.all(addresses.map((address) => this.#askSlowly(address, historyQuestion)));
    const texts = replies.map((reply) => (reply.kind === "bulk" ? reply.text : ""));
    return texts.map((text) => new InfoSections(text).section("workload_history"));
  }

  #whole(here: string): Promise<WholeView> {
    // The node may have moved, or have joined a cluster.
    if (here !== this.#watchStart) {
      this.#watchStart = here;
      this.#watch = this.#newWatch();
    }
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#last === null || nowMs - this.#last.atMs >= freshMs)
      this.#last = { atMs: nowMs, view: this.#watch.poll() };
    return this.#last.view;
  }

  #newWatch(): ShardsPoller {
    const { clock, calls } = this.#options;
    return new ShardsPoller({
      start: calls.here,
      clock,
      ask: (address, args) => (args === question ? calls.ask(address, args) : this.#askSlowly(address, args)),
      // The console connects as a node does, to each node's own address and not to its TLS port for clients.
      isEncrypted: false,
      readsSettings: true,
    });
  }

  async #askSlowly(address: Address, args: readonly string[]): Promise<ReplyValue | Unreachable> {
    const { clock, calls } = this.#options;
    const name = [formatAddress(address), ...args].join(" ");
    const nowMs = clock.monotonicMs();
    const known = this.#remembered.get(name);
    if (known !== undefined && nowMs - known.atMs < slowlyMs) return known.reply;
    this.#remembered.delete(name);
    const reply = await calls.ask(address, args);
    if (reply.kind !== "unreachable") this.#remembered.set(name, { atMs: nowMs, reply });
    return reply;
  }
}

function shownGateway(gateway: GatewayView): ShownGateway {
  const { id, address, version, clients, connectedSeconds, load } = gateway;
  return { id, address, version, clients, connectedSeconds, load, problem: linkProblemOf(gateway) };
}
