// A gateway as the router and the commands see it: a follower of its home shard that has no data and no log. It forwards to every shard as
// a node forwards to other shards (coordination), with the same code.

import type { Clock, Timer } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { type Random, randomHex } from "../base/random.ts";
import { gatewaysLevel, vlotVersion } from "../base/version.ts";
import type { Config } from "../config/config.ts";
import type { ClientPort } from "../engine/ports/client-port.ts";
import type { SlottedCall } from "../engine/slots/ownership.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Forwarder } from "../forwarding/forwarder.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { credentialsOf } from "../calls/credentials.ts";
import { Coordinator } from "../coordination/cross-shard/coordinator.ts";
import { ForwardedCalls } from "../forwarding/forwarded-calls.ts";
import { RemoteShardProxy, type ShardRoute } from "../forwarding/remote-shard-proxy.ts";
import { isForOwnSlot } from "../coordination/slot-admission.ts";
import type { Disposition, Request, Requester } from "../engine/requests/request.ts";
import { UnheardAnswers } from "../forwarding/unheard-answers.ts";
import type { ShardLeaders } from "../node/requests/leader-questions.ts";
import type { Network } from "../peer/connection.ts";
import type { Hello } from "../peer/hello.ts";
import type { TransportOptions } from "../peer/transport-options.ts";
import { noNode } from "../raft/types.ts";
import { errors } from "../resp/errors.ts";
import { gatewayErrors } from "../resp/gateway-errors.ts";
import type { Server } from "../server/server.ts";
import type { Pins } from "../shard-state/pins.ts";
import { hasRemoteShards } from "../shard-state/sharded-cluster.ts";
import { ClusterLinks, type ClusterLinksOptions } from "./cluster-links.ts";
import { ClusterMap } from "./cluster-map.ts";
import { HomeCalls } from "./home-calls.ts";
import { isRefusedLogin, isRefusedToken } from "../peer/refused-logins.ts";
import { Logins, type LoginsOptions } from "./logins.ts";
import type { MemberView } from "./protocol.ts";
import type { ShardWatch } from "./shard-watch.ts";

export interface GatewayOptions extends Pick<ClusterLinksOptions, "knownMembers"> {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly network: Network;
  readonly memoryBudget: MemoryBudget;
  readonly commands: CommandTable;
  readonly featureLevel: number;
  readonly linkOptions: TransportOptions;
  readonly server: () => Server;
  readonly events: {
    /** Held commands may run now. `isTick`: nothing but time may have passed. */
    changed(isTick: boolean): void;
    repliesWritten(): void;
    usersChanged: LoginsOptions["changed"];
    outdated: ClusterLinksOptions["outdated"];
  };
}

/** Request ids start below this, which leaves enough ids for any uptime. */
const requestIdsMax = 2 ** 48;
const tickMs = { busy: 50, calm: 250 } as const;
const statusEveryMs = 1000;

/** One for each cluster and history that the process serves. */
export class Gateway implements Forwarder {
  readonly links: ClusterLinks;
  readonly logins: Logins;
  readonly proxy: RemoteShardProxy;
  readonly coordinator: Coordinator;
  readonly keyspace: Keyspace;
  /** The gateway is about to exit, and holds new data commands. */
  isClosing = false;
  readonly leading = false;
  readonly hasNewestState = false;
  readonly #options: GatewayOptions;
  readonly #map = new ClusterMap();
  readonly #forwarded: ForwardedCalls;
  readonly #unheard: UnheardAnswers;
  readonly #home: HomeCalls;
  #timer: Timer | null = null;
  #isChangeScheduled = false;
  #status = { text: "", atMs: 0 };

  constructor(options: GatewayOptions) {
    const { config, events, random } = options;
    this.#options = options;
    this.keyspace = this.#map.keyspace;
    this.links = new ClusterLinks({
      ...options,
      links: () => this.proxy.links,
      calls: () => this.proxy.calls,
      opened: (link) => {
        this.links.requests.tell(link, this.#statusArgs);
        this.logins.presentAll(link);
      },
      viewed: (watch, view) => this.#viewed(watch, view),
      changed: () => this.#changeSoon(),
      repliesWritten: () => events.repliesWritten(),
      outdated: events.outdated,
    });
    this.logins = new Logins({
      waitRefusal: () => this.waitRefusal(),
      ...{ clock: options.clock, config, links: this.links, changed: events.usersChanged },
      usersInUse: () =>
        [...options.server().clients].flatMap(({ access }) => (access.isLoggedIn ? access.user : [])),
    });
    this.#home = new HomeCalls({ ...options, links: this.links, remoteShards: () => this.remoteShards });
    this.#unheard = new UnheardAnswers({
      logger: options.logger,
      mayRequeue: () => true,
      submit: (request) => this.proxy.submit(request, this.proxy.routeFor(request) ?? this.#homeRoute),
      sendToOwner: () => false,
      forget: (requester) => this.proxy.forget(requester),
    });
    this.proxy = this.#newProxy(randomHex(random, 32));
    this.#forwarded = new ForwardedCalls({ ...options, proxy: this.proxy, own: null });
    this.coordinator = new Coordinator({
      ...options,
      calls: this.#forwarded,
      proxy: this.proxy,
      keyspace: () => this.keyspace,
      hasScripts: false,
      slices: () => options.server().slices,
      catchUp: (done) => this.catchUp(done),
      isClosing: () => this.isClosing,
      unheard: this.#unheard,
    });
  }

  #newProxy(secret: string): RemoteShardProxy {
    const { config, events, random, server } = this.#options;
    const gatewayHello = (): Pick<Hello, "address" | "process" | "user"> => ({
      address: String(server().port),
      process: secret,
      user: credentialsOf(config)?.user ?? config.get("gateway-user"),
    });
    return new RemoteShardProxy({
      ...this.#options,
      links: {
        ...this.#options,
        clusterId: "",
        nodeId: noNode,
        options: this.#options.linkOptions,
        clusterLevel: () => 0,
        gatewayHello,
      },
      chosenLinks: this.links,
      shard: () => this.keyspace.shard,
      pins: () => this.keyspace.pins,
      settings: () => this.keyspace.settings,
      definitions: () => this.keyspace.definitions,
      level: () => gatewaysLevel,
      unheard: this.#unheard,
      firstId: random.below(requestIdsMax),
      target: { requests: () => undefined, sessionClosed: () => undefined },
      changed: () => this.#changeSoon(),
      repliesWritten: () => events.repliesWritten(),
    });
  }

  /** Begins to connect. */
  start(): void {
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#forwarded.stop();
    this.links.confirmer.stop();
    this.proxy.stop();
  }

  get isStopped(): boolean {
    return this.#timer === null;
  }

  /** It has a link to the leader of its home, and of every shard with slots. */
  get isReady(): boolean {
    return this.links.isAgreed && this.missingShard === undefined;
  }

  /** A shard that keeps the gateway from being ready. */
  get missingShard(): ShardWatch | undefined {
    const { home, watches } = this.links;
    const isNeeded = ({ id }: ShardWatch): boolean =>
      id === home?.id || this.keyspace.shard?.table.ownsSlots(id) !== false;
    return watches.values().find((watch) => watch.link === 0 && isNeeded(watch));
  }

  /** Commands whose replies are open. */
  get openRequests(): number {
    return this.proxy.counts.outstandingCount + this.coordinator.openCount;
  }

  #tick(): void {
    const { clock, config, events } = this.#options;
    this.links.update();
    this.links.remember();
    this.proxy.tick();
    this.#unheard.tick();
    this.#home.tick();
    this.logins.poll();
    this.#tellStatus();
    events.changed(true);
    const isCalm =
      this.links.home === null || this.links.watches.values().every(({ isLeaderHeard }) => isLeaderHeard);
    const waitMs = Math.min(isCalm ? tickMs.calm : tickMs.busy, config.get("response-timeout") / 4);
    this.#timer = clock.after(Math.max(1, waitMs), () => this.#tick());
  }

  get #statusArgs(): readonly string[] {
    return ["status", String(this.#options.server().clientCount), vlotVersion];
  }

  #tellStatus(): void {
    const args = this.#statusArgs;
    const atMs = this.#options.clock.monotonicMs();
    if (args.join() === this.#status.text || atMs - this.#status.atMs < statusEveryMs) return;
    this.#status = { text: args.join(), atMs };
    for (const link of this.links.openLinks) this.links.requests.tell(link, args);
  }

  #changeSoon(): void {
    if (this.#isChangeScheduled) return;
    this.#isChangeScheduled = true;
    this.#options.clock.endOfTurn(() => {
      this.#isChangeScheduled = false;
      if (this.#timer === null) return;
      this.links.update();
      this.#forwarded.retry();
      this.#options.events.changed(false);
    });
  }

  #viewed(watch: ShardWatch, view: MemberView): void {
    const { config } = this.#options;
    const { home, watches } = this.links;
    this.#map.follow(home!, [...watches.values()]);
    if (watch !== home) return this.logins.followOtherShard(view.users ?? []);
    config.follow(new Map(watch.state!.options));
    config.set([
      "election-timeout",
      String(view.electionTimeoutMs),
      "response-timeout",
      String(view.responseTimeoutMs),
    ]);
    this.logins.follow(view);
  }

  // ── Requests ────────────────────────────────────────────────────────────────────────────────────────────────────

  get disposition(): Disposition {
    return this.links.homeLink() === 0 ? "wait" : "proxy";
  }

  get #homeRoute(): Pick<ShardRoute, "link" | "shardId"> {
    return { shardId: this.clusterId, link: 0 };
  }

  submitProxied(request: Request): boolean {
    return this.proxy.submit(request, this.#homeRoute);
  }

  forget(requester: Requester): void {
    this.proxy.forget(requester);
    this.#home.copies.end(requester);
  }

  unblock(requester: Requester, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    if (this.#home.copies.end(requester)) done(true);
    else this.proxy.unblock(requester, how, done);
  }

  isForOwnSlot(call: SlottedCall): boolean {
    return isForOwnSlot(this.keyspace, call, this.#options.commands);
  }

  get pins(): Pins {
    return this.keyspace.pins;
  }

  get remoteShards(): RemoteShardProxy | null {
    return this.keyspace.shard === null ? null : this.proxy;
  }

  get crossShard(): Coordinator | null {
    return this.keyspace.shard === null ? null : this.coordinator;
  }

  get leaders(): ShardLeaders {
    return this.#home;
  }

  waitRefusal(): string {
    const { failure, home, isAgreed, joinProblem } = this.links;
    if (isRefusedLogin(failure)) return gatewayErrors.loginRefused;
    if (isRefusedToken(failure)) return gatewayErrors.tokenOutdated;
    return joinProblem === "" || (isAgreed && home?.isLinked === true)
      ? errors.clusterDown
      : gatewayErrors.otherCluster;
  }

  // ── What commands see and ask ───────────────────────────────────────────────────────────────────────────────────

  get clusterId(): string {
    return this.links.home?.id ?? "";
  }

  nowMs(): number {
    return this.#options.clock.wallMs();
  }

  catchUp(done: (hasCaughtUp: boolean) => void): boolean {
    return this.#home.catchUp(done);
  }

  pushUsers(names: readonly string[], done: (isEverywhere: boolean) => void): boolean {
    if (hasRemoteShards(this.keyspace.shard)) this.#home.pushUsers(names, done);
    return hasRemoteShards(this.keyspace.shard);
  }

  afterOwnParts(done: (haveRun: boolean) => void): boolean {
    this.crossShard?.messages.afterOwnParts(done);
    return this.crossShard !== null;
  }

  afterPrepared(done: () => void): boolean {
    this.crossShard?.messages.afterPrepared(done);
    return this.crossShard !== null;
  }

  afterRelay(shardId: string, index: number | null, done: () => void): boolean {
    if (index !== null) this.crossShard?.messages.afterRelay(shardId, index, done);
    return index !== null && this.crossShard !== null;
  }

  waitForCopies(who: ClientPort, wanted: number, timeoutMs: number, done: (count: number) => void): void {
    this.#home.copies.wait(who, { wanted, timeoutMs }, done);
  }
}
