// The server of one process: accepts clients, keeps them, and is what commands see as "this server". Composition only:
// connections are accepted in `acceptor.ts`, periodic work is in `housekeeping.ts`, what a client does in `client.ts`,
// what becomes of its commands in `router.ts`, what the cluster does in the node.

import type { Activity, GatewayActivity, NodeActivity } from "../base/activity.ts";
import { assert } from "../base/assert.ts";
import type { Clock } from "../base/clock.ts";
import { lazily } from "../base/lazily.ts";
import type { Logger } from "../base/logger.ts";
import { requiresToken, tokenIdsOf } from "../config/link-security.ts";
import type { LocalContext } from "../engine/context.ts";
import { watchFollowerMode } from "../engine/follower-mode.ts";
import type { ClientPort, FollowerMode, PeerHello } from "../engine/ports/client-port.ts";
import type { CommandDurations, LatencyPort, SlowLogPort } from "../engine/ports/diagnosis-ports.ts";
import type { RedisReplicaPort, SyncRequest } from "../engine/ports/redis-replicas.ts";
import type { BufferLimits } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { RestartPort } from "../engine/ports/restart-port.ts";
import type {
  MemoryFigures,
  ServerPort,
  ShutdownRequest,
  SubscriptionsPort,
} from "../engine/ports/server-port.ts";
import type { DatabaseFigures } from "../engine/ports/shards-port.ts";
import { bytesLeftBehind } from "../keyspace/left-behind.ts";
import { usedMemory } from "../keyspace/memory-limit.ts";
import type { Request } from "../engine/requests/request.ts";
import type { ConnectionHandlers } from "../peer/connection.ts";
import type { ClientLink } from "../shard-state/client-address.ts";
import { noPins } from "../shard-state/pins.ts";
import type { RequestLimits } from "../resp/request-parser.ts";
import { Acceptor } from "./acceptor.ts";
import { Housekeeping } from "./housekeeping.ts";
import { AccessControl } from "./client/access-control.ts";
import type { ClientConnection } from "./client/client-connection.ts";
import { Client } from "./client/client.ts";
import { blockingFiguresOf, figuresOf } from "./client/client-figures.ts";
import { ClientMemory } from "./client/client-memory.ts";
import type { ClientHost, Dispatcher } from "./client/client-host.ts";
import { LeastDelay } from "./client/pace.ts";
import { Backlog } from "./client/backlog.ts";
import { InputWindow, requestCopies } from "./client/input-window.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { ReusedContext } from "./client/local-context.ts";
import { InnerCallLog } from "./metrics/inner-call-log.ts";
import { infoText, type ServerFigures } from "./metrics/info.ts";
import { raftInfoText } from "./metrics/info-raft.ts";
import { ownMachine } from "./metrics/machine.ts";
import { GarbageLimit, memoryLimitOf } from "./garbage-limit.ts";
import { type Memory, type MemoryUsage, processMemory } from "./metrics/memory-usage.ts";
import type { ClientSocket, PeerConnection } from "./client/peer-connection.ts";
import { SlowCommands } from "./metrics/slow-commands.ts";
import { Messaging } from "./messaging/messaging.ts";
import { PlainRedirects } from "./metrics/plain-redirects.ts";
import { WorkloadHistory } from "./metrics/workload-history.ts";
import { Statistics } from "./metrics/statistics.ts";
import { Traffic } from "./metrics/traffic.ts";
import { RedisReplicas } from "./replicas/redis-replicas.ts";
import type { NodeServices, ServerOptions } from "./server-options.ts";
import { Turn } from "./client/turn.ts";
import { SliceScheduler } from "../base/slice-scheduler.ts";

/** Bytes of the longest command: it must fit into one entry of the log (storage/log/record.ts). */
const commandBytesMax = 1024 * 1024 * 1024;

export class Server implements ServerPort, ClientHost {
  readonly statistics: Statistics;
  readonly plainRedirects: PlainRedirects;
  readonly #history: WorkloadHistory;
  readonly traffic: Traffic;
  readonly access: AccessControl;
  readonly clock: Clock;
  readonly slices = new SliceScheduler({
    clock: {
      after: (delayMs, callback) => this.clock.after(delayMs, callback),
      endOfTurn: (callback) => this.clock.endOfTurn(callback),
      monotonicMs: () => this.clock.monotonicMs(),
    },
  });
  readonly logger: Logger;
  readonly dispatcher: Dispatcher;
  readonly requestLimits: RequestLimits;
  readonly followerMode: () => FollowerMode;
  readonly isStandalone: () => boolean;
  readonly outputLimits: () => BufferLimits;
  readonly queryBufferBytesMax: () => number;
  readonly messaging: Messaging;
  readonly innerCalls: InnerCallLog;
  readonly inputWindow: InputWindow;
  readonly backlog: Backlog;
  readonly leastDelay: LeastDelay = new LeastDelay({ monotonicMs: () => this.clock.monotonicMs() });
  readonly #options: ServerOptions;
  readonly #turn: Turn<ClientConnection>;
  readonly #clientMemory: ClientMemory;
  readonly #clients = new Map<number, Client>();
  readonly #context: ReusedContext;
  readonly #startedAtMs: number;
  readonly #memory: Memory;
  readonly #startMemoryBytes: number;
  readonly garbageLimit: GarbageLimit;
  readonly #acceptor: Acceptor;
  readonly #housekeeping: Housekeeping;
  /** Null on a gateway. */
  readonly #replicas: RedisReplicas | null;
  #nextClientId = 1;
  #peerConnections = 0;

  constructor(options: ServerOptions) {
    const { config } = options;
    this.#options = options;
    this.#memory = options.memory ?? processMemory;
    this.#startMemoryBytes = this.#memory.usage(0).used;
    this.clock = options.clock;
    this.logger = options.logger;
    this.dispatcher = options.dispatcher;
    const wallMs = (): number => options.clock.wallMs();
    const slowCommands = new SlowCommands(config, wallMs, (node) => this.#addressOf(node));
    this.traffic = new Traffic(config, options.commands, options.clock, () => {
      for (const { account } of this.clients) account.skipEarlierReplies();
    });
    this.statistics = new Statistics(options.commands, slowCommands, this.traffic);
    this.#history = new WorkloadHistory(this.statistics, options.status);
    this.plainRedirects = new PlainRedirects(options.clock, options.logger);
    this.garbageLimit = new GarbageLimit({
      clock: options.clock,
      limitBytes: memoryLimitOf(config),
      dataBytes: () => options.cluster.keyspace?.dataBytes ?? 0,
      removedBytes: () => bytesLeftBehind() + this.#clientMemory.droppedBytes,
      space: () => options.node?.memorySpace() ?? null,
      collect: (isShort) => this.#memory.collect(isShort || config.get("tier-memory") > 0),
      collectYoung: () => this.#memory.collectYoung(),
    });
    this.requestLimits = { maxBulkBytes: config.get("proto-max-bulk-len") };
    this.statistics.latencyTracked = config.get("latency-tracking");
    this.followerMode = watchFollowerMode(config, options.cluster);
    this.isStandalone = config.watch("standalone");
    this.outputLimits = config.watch("client-output-buffer-limit");
    const queryBufferLimit = config.watch("client-query-buffer-limit");
    this.queryBufferBytesMax = () => Math.min(queryBufferLimit(), commandBytesMax);
    this.inputWindow = new InputWindow(
      options.clock,
      options.memoryBudget,
      requestCopies[this.isGateway ? "gateway" : "node"],
    );
    this.backlog = new Backlog(options.clock, options.memoryBudget);
    this.#clientMemory = new ClientMemory({
      ...options,
      statistics: this.statistics,
      clients: this.#clients,
    });
    this.#turn = new Turn(options.clock, ({ client }) => this.#clientMemory.beforeFlush(client));
    this.messaging = new Messaging({ ...options, clients: this.#clients });
    this.innerCalls = new InnerCallLog(options.clock, this.statistics, this.messaging.monitors);
    this.#startedAtMs = options.clock.monotonicMs();
    this.access = new AccessControl({
      ...options,
      wallMs: () => options.clock.wallMs(),
      statistics: this.statistics,
      changed: () => this.#accessChanged(),
    });
    this.#replicas =
      options.node &&
      new RedisReplicas({ ...options, cluster: options.node.cluster, statistics: this.statistics });
    this.#context = new ReusedContext(this, options);
    this.#housekeeping = new Housekeeping(this, { ...options, memory: this.#memory, history: this.#history });
    this.#acceptor = new Acceptor(this, { ...options, housekeeping: this.#housekeeping });
    config.onChange("proto-max-bulk-len", (bytes) => {
      this.requestLimits.maxBulkBytes = bytes;
    });
    config.onChange("latency-tracking", (tracked) => {
      this.statistics.latencyTracked = tracked;
    });
  }

  /** As `Listeners` has it; 0 before `listen`. */
  get port(): number {
    return this.#acceptor.listeners?.port ?? 0;
  }

  /** The port for encrypted connections; 0 when there is none. */
  get tlsPort(): number {
    return this.#acceptor.listeners?.tlsPort ?? 0;
  }

  /** The words of `bind` that are listened on. */
  get bound(): readonly string[] {
    return this.#acceptor.listeners?.bound ?? [];
  }

  /** Starts to accept clients, or throws ListenError. */
  listen(): void {
    this.#acceptor.listen();
    this.messaging.source.trackingChanged();
    this.#housekeeping.start();
  }

  /** Accepts no more clients and closes those it has, after what they can take of their replies. */
  close(): void {
    this.#housekeeping.stop();
    this.#acceptor.listeners?.stop();
    this.messaging.source.stop();
    this.traffic.hotKeys.stop();
    this.#turn.flush(Infinity);
    for (const client of [...this.#clients.values()]) client.connection.close();
  }

  /** Sends the replies written so far. */
  flush(): void {
    this.#turn.flush();
    this.garbageLimit.check();
  }

  // ── What commands see ───────────────────────────────────────────────────────────────────────────────────────────

  get clients(): Iterable<Client> {
    return this.#clients.values();
  }

  get clientCount(): number {
    return this.#clients.size;
  }

  clientById(id: number): Client | undefined {
    return this.#clients.get(id);
  }

  get subscriptions(): SubscriptionsPort {
    return this.messaging.subscriptions;
  }

  get redisReplicas(): readonly RedisReplicaPort[] {
    return this.#replicas?.links ?? [];
  }

  masterAskedFor(name: string): void {
    this.messaging.masterAskedFor(name);
  }

  killClient(client: ClientPort): void {
    this.#clients.get(client.id)?.connection.close();
  }

  unblockClient(client: ClientPort, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    const target = this.#clients.get(client.id);
    if (target === undefined) return done(false);
    const { clock, unblock } = this.#options;
    const { wait } = target;
    // Until the command has run nobody can tell whether it waits.
    if (wait.blocking === null) return wait.whenKnown(() => unblock(target, how, done));
    const attempt = (ended: typeof done): void =>
      wait.isForKeys ? unblock(target, how, ended) : ended(false);
    wait.blocking.unblock(how, { clock, attempt, done });
  }

  pauseClients(milliseconds: number, which: "write" | "all"): void {
    this.#options.pause.begin(milliseconds, which);
  }

  resumeClients(): void {
    this.#options.pause.end();
  }

  get areWritesPaused(): boolean {
    return this.#options.pause.isOn;
  }

  get shardChanges(): ServerPort["shardChanges"] {
    return this.#node.shardChanges();
  }

  gatewayRefusal(hello: PeerHello): string | null {
    return this.#node.gatewayRefusal(hello);
  }

  get #node(): NodeServices {
    assert(this.#options.node !== null, "a command of nodes to be refused on a gateway");
    return this.#options.node;
  }

  info(sections: readonly string[], link?: ClientLink, databases?: readonly DatabaseFigures[]): string {
    const { statistics } = this;
    const { cluster, config, status } = this.#options;
    return infoText(
      {
        config,
        statistics,
        status,
        history: this.#history.fields,
        figures: () => this.#figures(),
        memoryUsage: () => this.#memoryUsage(),
        nodes: () => cluster.slots(link),
        gateways: () =>
          this.#options.node?.gatewayFields()?.concat(this.access.refusedGateways.fields) ?? null,
        gatewayClients: () => (this.isGateway ? null : statistics.gateways.fields),
        databases,
      },
      sections,
    );
  }

  raftInfo(): string {
    return raftInfoText(this.#options.status.raftStatus());
  }

  resetStatistics(): void {
    this.statistics.reset();
    this.#options.status.resetKeyspaceCounters();
  }

  memory(): MemoryFigures {
    const { used, rss } = this.#memoryUsage();
    this.statistics.noteMemory(this.#usedMemory, used);
    const { databases } = this.#options.status.keyspaceStatus();
    return {
      usedBytes: used,
      dataBytes: this.#options.cluster.keyspace?.dataBytes ?? 0,
      peakBytes: this.statistics.peakProcessBytes,
      startBytes: this.#startMemoryBytes,
      residentBytes: rss,
      clientBytes: this.#figures().clientBytes,
      clientCount: this.#clients.size,
      keyCount: databases.reduce((count, { keys }) => count + keys, 0),
    };
  }

  #memoryUsage(): MemoryUsage {
    return this.#memory.usage(this.#options.status.raftStatus().log.mappedBytes);
  }

  purgeMemory(): void {
    this.#memory.collect();
  }

  /** `used_memory`. */
  get #usedMemory(): number {
    return usedMemory(this.#options.cluster.keyspace);
  }

  get slowLog(): SlowLogPort {
    return this.statistics.slowCommands.log;
  }

  sampleActivity(done: (activity: NodeActivity) => void): void {
    let own: Activity | null = null;
    let gateways: readonly GatewayActivity[] | null = null;
    const end = (): void => void (own !== null && gateways !== null && done({ own, gateways }));
    this.traffic.activity.sample((activity) => {
      own = activity;
      end();
    });
    this.#node.sampleGateways((samples) => {
      gateways = samples;
      end();
    });
  }

  get latency(): LatencyPort {
    return this.statistics.slowCommands.latency;
  }

  commandDurations(): readonly CommandDurations[] {
    return this.statistics.commands.durations();
  }

  after(delayMs: number, callback: () => void): void {
    this.clock.after(delayMs, callback);
  }

  wallMs(): number {
    return this.clock.wallMs();
  }

  wallMicros(): number {
    return Math.floor(this.clock.wallMs() * 1000);
  }

  get startedAtSeconds(): number {
    return Math.floor(this.clock.wallMs() / 1000) - this.#uptimeSeconds;
  }

  get #uptimeSeconds(): number {
    return Math.floor((this.clock.monotonicMs() - this.#startedAtMs) / 1000);
  }

  rewriteConfig(): string | null {
    return this.#options.rewriteConfig();
  }

  shutdown(request: ShutdownRequest): void {
    const { now, aborted } = request;
    this.#options.shutdown.start({ reason: "User requested shutdown", now, aborted });
  }

  archiveAccess(done: (json: string) => void): void {
    if (this.#options.archiveAccess === undefined) this.clock.endOfTurn(() => done(""));
    else this.#options.archiveAccess(done);
  }

  get restart(): RestartPort | null {
    return this.#options.restart ?? null;
  }

  abortShutdown(): boolean {
    return this.#options.shutdown.abort();
  }

  // ── What clients need ───────────────────────────────────────────────────────────────────────────────────────────

  get isGateway(): boolean {
    return this.#options.node === null;
  }

  contextFor(client: Client): LocalContext {
    return this.#context.for(client);
  }

  get memoryBudget(): MemoryBudget {
    return this.#options.memoryBudget;
  }

  flushLater(connection: ClientConnection): void {
    this.#turn.flushLater(connection);
  }

  processLater(connection: ClientConnection): void {
    this.#turn.processLater(connection);
  }

  #accessChanged(): void {
    for (const client of [...this.#clients.values()]) {
      if (client.access.follow()) client.checkChannels();
      // It may be the one that did it, and is owed an answer.
      else if (client.wait.isForWrite) client.closeAfterReplies();
      else if (client.outputBytes > 0) client.dismiss();
      else client.connection.close();
    }
  }

  released(client: Client): void {
    this.#clients.delete(client.id);
    this.#clientMemory.forget(client);
    if (client.connection.isGuest) this.#acceptor.guestCount--;
    if (client.replica !== null) this.#replicas?.remove(client.replica);
    client.inbox.close();
    this.forget(client);
  }

  forget(client: Client): void {
    this.#options.forget(client);
  }

  shakeHands(connection: PeerConnection): ConnectionHandlers | null {
    return this.#acceptor.entrance?.takeOver(connection.socket) ?? null;
  }

  acceptPeer(connection: PeerConnection, hello: PeerHello): ConnectionHandlers | null {
    const handlers = this.#node.acceptPeer(connection, hello);
    if (handlers === null) return null;
    this.#peerConnections++;
    return {
      data: (chunk) => handlers.data(chunk),
      drain: () => handlers.drain(),
      closed: () => {
        this.#peerConnections--;
        handlers.closed();
      },
    };
  }

  sendRdb(connection: PeerConnection): ConnectionHandlers {
    return this.#node.sendRdb(connection);
  }

  addReplica(client: Client, request: SyncRequest): void {
    this.#replicas?.add(client, request);
  }

  /** `request` came from a client of another node: if it was slow, that node stands for the client. */
  executedFor(nodeId: number, request: Request): void {
    this.#housekeeping.wake();
    // Its messages precede the reply to the next command of the entry.
    this.messaging.send();
    if (this.traffic.countsKeys) this.#countKeysFor(nodeId, request);
    const { command, tookMs, longWait } = request;
    const { slowCommands } = this.statistics;
    const isSlow = tookMs >= slowCommands.thresholdMs;
    if (!isSlow && longWait === null && command.runsOthers !== true) return;
    const sender = { address: isSlow || longWait !== null ? this.#addressOf(nodeId) : "", name: "" };
    if (command.runsOthers === true) {
      this.innerCalls.passOn(nodeId, request);
      this.innerCalls.outerEnded(sender);
    }
    if (longWait !== null) slowCommands.recordWait(sender, request, longWait);
    if (isSlow) this.statistics.noteSlow(sender, request);
  }

  /** The steps of this node's own cross-shard commands count with their client. */
  #countKeysFor(nodeId: number, request: Request): void {
    const { keyspace, nodeId: ownId } = this.#node.cluster;
    if (nodeId !== ownId) this.traffic.recordForwarded(request, keyspace?.pins ?? noPins);
  }

  /** `host:port` of a node of the cluster or of a gateway; "" for any other id. */
  #addressOf(nodeId: number): string {
    const node = this.#options.cluster.slots().find(({ id }) => id === nodeId);
    return node === undefined ? (this.#options.node?.addressOfGateway(nodeId) ?? "") : formatAddress(node);
  }

  /** As `adopt`, within `maxclients` and protected mode. Returns the error reply if these refuse the connection. */
  admit(socket: ClientSocket, mayBeNode: boolean = false): Client | string {
    return this.#acceptor.admit(socket, mayBeNode);
  }

  /** Bytes of a client have arrived; `chunk` is the client's from now on. */
  receive(client: Client, chunk: Buffer): void {
    client.connection.received(chunk);
    this.#clientMemory.check(client);
    this.#housekeeping.dataReceived();
  }

  /** The client's socket holds more or less memory than before. Closes clients if they exceed maxmemory-clients. */
  checkMemoryOf(client: Client): void {
    this.#clientMemory.check(client);
  }

  /**
   * Serves a connection that is open already; whoever has the socket tells the client what happens on it. With a
   * `refusal` it is a guest.
   */
  adopt(socket: ClientSocket, refusal: string | null = null): Client {
    const client = new Client(this.#nextClientId++, socket, this, refusal);
    if (client.connection.isGuest) this.#acceptor.guestCount++;
    this.#clients.set(client.id, client);
    client.connection.backlogChanged();
    this.logger.verbose(`Accepted ${client.address}`);
    return client;
  }

  #figures(): ServerFigures {
    const { config, runId, configFile, supervisor } = this.#options;
    return {
      ...{ runId, configFile, supervisor },
      ...figuresOf(this.#clients.values()),
      ...blockingFiguresOf(this.#clients.values()),
      port: this.port,
      tlsPort: this.tlsPort,
      certificateReloadError: this.#options.security?.reloadError ?? "",
      certificateExpiresInSeconds: this.#options.security?.expiresInSeconds ?? null,
      isClusterEnabled: config.get("cluster-enabled"),
      isPasswordRequired: this.access.passwordRequired,
      ...{ tokenIds: tokenIdsOf(config), isTokenRequired: requiresToken(config) },
      isNodePasswordIgnored: this.access.isGivenPasswordIgnored,
      isStandalone: this.followerMode() === "standalone",
      recentPlainRedirects: this.plainRedirects.recentCount,
      bind: config.get("bind"),
      unixSocket: config.get("unixsocket"),
      wallMicros: this.wallMicros(),
      startedAtSeconds: this.startedAtSeconds,
      uptimeSeconds: this.#uptimeSeconds,
      connectedClients: this.#clients.size,
      messaging: this.messaging,
      stream: this.#options.cluster.keyspace?.replicationStream ?? null,
      redisReplicas: this.redisReplicas,
      backlogBytes: config.get("repl-backlog-size"),
      peerConnections: this.#peerConnections,
      maxClients: this.#acceptor.clientCountMax,
      usedMemoryBytes: this.#usedMemory,
      maxMemoryBytes: config.get("maxmemory"),
      maxMemoryPolicy: config.get("maxmemory-policy"),
      latencyPercentiles: this.#options.config.get("latency-tracking-info-percentiles"),
      lostLogLines: this.#options.lostLogLines(),
      machine: lazily(() => (this.#options.machine ?? ownMachine)(config.get("dir"))),
    };
  }
}
