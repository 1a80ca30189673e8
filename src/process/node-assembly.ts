// How the parts of a node that serves clients are put together: the cluster's node, the router, the server, the orderly
// end. They know each other only through what is handed to them here. What touches the machine (clock, disk, network,
// chance, the process itself) comes from outside: from node-process.ts in the executable, from the simulator in its worlds, so
// that both run the same composition.

import { GatewayService } from "../gateway/service/gateway-service.ts";
import { LastReplies } from "../server/last-replies.ts";
import { randomHex } from "../base/random.ts";
import { rewriteConfigFile } from "../config/rewrite.ts";
import type { KeyspaceObserver } from "../keyspace/keyspace-observer.ts";
import type { ClusterMember } from "../node/member/cluster-member.ts";
import type { Definitions } from "../keyspace/definitions.ts";
import { ClusterNode } from "../node/cluster-node.ts";
import type { ClusterNodeOptions } from "../node/node-options.ts";
import { usersBeforeCluster, usersOverruled } from "../node/membership/first-state.ts";
import { PastEntries } from "../node/replica/past-entries.ts";
import { leaveIfAsked } from "../server/leave-on-shutdown.ts";
import { AppliedChanges } from "../server/messaging/applied-changes.ts";
import type { Messaging, MessagingClients } from "../server/messaging/messaging.ts";
import { Router } from "../server/router.ts";
import { hasFinalRole } from "../raft/types.ts";
import { Server } from "../server/server.ts";
import type { NodeServices, ServerOptions } from "../server/server-options.ts";
import { Shutdown } from "../server/shutdown.ts";
import { handOverVote } from "../server/vote-handover.ts";
import type { Security } from "../tls/security.ts";

export interface NodeAssemblyOptions extends Omit<ClusterNodeOptions, "events"> {
  /** Null without one. */
  readonly configFile: string | null;
  /** Clients that there are file descriptors for. */
  readonly clientsPossible: number;
  readonly memory?: ServerOptions["memory"];
  readonly machine?: ServerOptions["machine"];
  readonly fillRandom?: ServerOptions["fillRandom"];
  readonly mappedFiles: ServerOptions["mappedFiles"];
  readonly restart?: ServerOptions["restart"];
  readonly archiveAccess?: ServerOptions["archiveAccess"];
  /** Lines of the log that could not be written. */
  readonly lostLogLines: () => number;
  /** For encrypted connections. */
  readonly security?: Security | undefined;
  /** See `HttpApi.isInUse`; left out without an HTTP API. */
  readonly isHttpInUse?: () => boolean;
  /** As INFO names who supervises the process. */
  readonly supervisor: string;
  readonly events: NodeAssemblyEvents;
}

/** How it ends. After each of these the process has to end too. */
export interface NodeAssemblyEvents {
  /** The node may have begun or ceased to lead. */
  changed(): void;
  /** The node was removed from its cluster; its files are archived, its clients told good-bye. */
  left(): void;
  /** The node must not go on. */
  failed(error: Error): void;
  /** An orderly shutdown is done. */
  ended(): void;
}

/** How long a removed node waits for a tool that is removing it. */
const toolWaitMsMax = 10_000;
/** How long `SHUTDOWN NOW` waits for open replies. */
const hurriedRepliesMs = 200;
const toolPollMs = 100;

export class NodeAssembly {
  readonly node: ClusterNode;
  readonly server: Server;
  readonly shutdown: Shutdown;
  /** Hears what happens to keys; null when nobody wants to know. */
  #observer: KeyspaceObserver | null = null;
  readonly #gateways: GatewayService;
  /** Set while the server is made. */
  #changes!: AppliedChanges;
  #member: ClusterMember | null = null;
  #past: PastEntries | null = null;
  readonly #options: NodeAssemblyOptions;
  #hasComparedUsers = false;

  constructor(options: NodeAssemblyOptions) {
    this.#options = options;
    const { config, configFile, clock, logger, random, commands, events } = options;
    this.node = new ClusterNode({
      ...options,
      executedFor: (nodeId, request) => this.server.executedFor(nodeId, request),
      events: {
        changed: () => {
          events.changed();
          router.resumeHeld();
          this.#memberChanged();
        },
        repliesWritten: () => {
          this.server.messaging.endTurn();
          this.#gateways.repliesWritten();
          this.server.flush();
        },
        published: (channel, message, isSharded) =>
          this.#changes.publish(channel, message, isSharded ? "shard" : "channel"),
        restricted: (userId, loss) => this.#changes.restrict(userId, loss),
        innerCalls: () => this.server.innerCalls,
        usersChanged: (definitions, isNew) => this.#usersChanged(definitions, isNew),
        left: () => this.#exitAfterTools(clock.monotonicMs() + toolWaitMsMax),
        failed: (error) => events.failed(error),
      },
    });
    const { node } = this;
    const { memoryBudget } = options;
    const router = new Router({ commands, node, local: node, config, clock: node.life.clock, memoryBudget });
    this.shutdown = this.#makeShutdown(options, router);
    const runId = randomHex(random, 40);
    this.server = new Server({
      config,
      clock,
      logger,
      commands,
      cluster: this.node,
      status: this.node,
      dispatcher: router,
      messageSource: (messaging, clients) => this.#makeChanges(messaging, clients, runId),
      forget: (client) => {
        router.forget(client);
        this.node.forget(client);
      },
      unblock: (client, how, done) => router.unblock(client, how, done),
      pause: router.pause,
      node: this.#services(),
      shutdown: this.shutdown,
      restart: options.restart,
      archiveAccess: options.archiveAccess,
      fillRandom: options.fillRandom,
      ...(options.memory === undefined ? {} : { memory: options.memory }),
      ...(options.machine === undefined ? {} : { machine: options.machine }),
      memoryBudget,
      mappedFiles: options.mappedFiles,
      lostLogLines: options.lostLogLines,
      supervisor: options.supervisor,
      security: options.security,
      clientsPossible: options.clientsPossible,
      rewriteConfig: () => rewriteConfigFile(configFile, config),
      runId,
      configFile: configFile ?? "",
    });
    this.#gateways = this.#makeGateways();
    if (config.firstUsers.definitions.length > 0)
      this.server.access.follow(usersBeforeCluster(config), false);
  }

  #makeGateways(): GatewayService {
    const { node, server } = this;
    const { keys } = this.#changes.shardChanges;
    return new GatewayService({ ...this.#options, clock: node.life.clock, keys, node, server });
  }

  #usersChanged(definitions: Definitions, isNew: boolean): void {
    this.server.access.follow(definitions, isNew);
    this.#gateways.usersChanged();
    this.#compareUsers();
  }

  #makeChanges(messaging: Messaging, clients: MessagingClients, runId: string): AppliedChanges {
    this.#changes = new AppliedChanges(messaging, {
      ...this.#options,
      clients,
      runId,
      cluster: this.node,
      observe: (observer) => {
        this.#observer = observer;
        this.#memberChanged();
      },
      announce: () => this.#member?.raft.announceCommit(),
      appliesPastEntries: () => this.#appliesPastEntries,
      published: (channel, message, kind) => this.#gateways.published(channel, message, kind),
      eventsMissed: () => this.#gateways.eventsMissed(),
    });
    return this.#changes;
  }

  #services(): NodeServices {
    return {
      cluster: this.node,
      acceptPeer: (connection, hello) =>
        hello.channel === "gateway"
          ? this.#gateways.accept(connection, hello)
          : this.node.acceptPeer(connection, hello),
      sendRdb: (connection) => this.node.snapshots.sendRdb(connection),
      memorySpace: () => this.node.member?.memory ?? null,
      shardChanges: () => this.#changes.shardChanges,
      gatewayRefusal: (hello) => this.#gateways.refusal(hello),
      gatewaySocketCount: () => this.#gateways.socketCount,
      gatewayFields: () => this.#gateways.fields,
      sampleGateways: (done) => this.#gateways.sample(done),
      addressOfGateway: (id) => this.#gateways.addressOf(id),
    };
  }

  /** The node has become a member, or what it does as one has changed. */
  #memberChanged(): void {
    const { member } = this.node;
    if (member !== this.#member) {
      if (member === null) this.#forgetCluster();
      this.#member = member;
      this.#past = member === null ? null : new PastEntries(member.raft);
    }
    if (member !== null) member.replica.stateMachine.keyspace.observer = this.#observer;
    this.#gateways.poll();
    this.#changes.leaderChanged(member?.leader !== undefined);
    this.server.messaging.publishNodeChanges();
    for (const client of this.server.clients) client.access.confirmLogin();
    this.#compareUsers();
  }

  /** The node has left its cluster, and with that everybody whose commands were on their way in it. */
  #forgetCluster(): void {
    for (const client of [...this.server.clients])
      if (client.queue.requestCount > 0) this.server.killClient(client);
    this.#hasComparedUsers = false;
    this.server.access.follow(usersBeforeCluster(this.#options.config), false);
  }

  /** Once this node knows the users of its cluster. */
  #compareUsers(): void {
    const member = this.#member;
    const isCurrent = member?.leader !== undefined && hasFinalRole(member.memberOf(member.id));
    if (this.#hasComparedUsers || !isCurrent || this.node.stateError() !== null) return;
    this.#hasComparedUsers = true;
    const { definitions } = member.replica.stateMachine.keyspace;
    const overruled = usersOverruled(this.#options.config, definitions);
    if (overruled !== null) this.#options.logger.warning(overruled);
  }

  get #appliesPastEntries(): boolean {
    const appliedIndex = this.#member?.replica.stateMachine.appliedIndex ?? 0;
    return this.#past === null || this.#past.has(appliedIndex);
  }

  /** `redis-cli --cluster del-node` reads CLUSTER NODES here, has all other nodes forget this one, and fails unless it can then reset it. */
  #exitAfterTools(untilMs: number): void {
    const { clock, events } = this.#options;
    const isAwaited = [...this.server.clients].some(({ lastCommand }) => lastCommand === "cluster|nodes");
    if (isAwaited && clock.monotonicMs() < untilMs)
      return void clock.after(toolPollMs, () => this.#exitAfterTools(untilMs));
    this.#gateways.stop();
    this.server.close();
    events.left();
  }

  #makeShutdown(
    { config, clock, logger, events, isHttpInUse }: NodeAssemblyOptions,
    router: Router,
  ): Shutdown {
    const replies = new LastReplies({
      clock,
      logger,
      clients: () => this.server.clients,
      openRequests: () => this.node.openRequests,
      preparedCount: () => {
        const shard = this.node.leading ? this.node.keyspace?.shard : null;
        return shard == null || shard.remoteShards.size === 0 ? null : shard.transactions.prepared.size;
      },
      setClosing: (closing) => {
        this.node.setClosing(closing);
        if (closing === "no") for (const { connection } of [...this.server.clients]) connection.resume();
      },
      unblock: (client, done) => router.unblock(client, "error", done),
    });
    const finishReplies = (now: boolean, done: () => void): void =>
      replies.deliver(
        now ? hurriedRepliesMs : config.get("leader-wait-timeout") + config.get("election-timeout"),
        done,
      );
    const leaving = { clock, config, logger, node: this.node };
    return new Shutdown({
      clock,
      logger,
      drainTimeoutMs: config.watch("shutdown-drain-timeout"),
      // Redis replicas do not leave by themselves.
      clientCount: () => this.server.clientCount - this.server.redisReplicas.length,
      openRequests: () => this.node.openRequests,
      isLeading: () => this.node.leading,
      isHttpInUse,
      // A node that has left its cluster gets no replies.
      prepare: (done) =>
        this.node.life.prepareShutdown(() =>
          handOverVote(leaving, () =>
            config.get("leave-on-shutdown") && this.shutdown.isUnderWay && !this.shutdown.isRestart
              ? finishReplies(false, () => leaveIfAsked(leaving, done))
              : done(),
          ),
        ),
      finishReplies,
      resume: () => replies.cancel(),
      end: () => {
        this.#gateways.stop();
        this.server.close();
        this.node.life.stop();
        events.ended();
      },
    });
  }
}
