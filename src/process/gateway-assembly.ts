// How the parts of a gateway are put together: its links to the cluster, the router, the server, the orderly end. As for a node
// (node-assembly.ts), what touches the machine comes from outside, so that the executable and the simulator run the same composition.

import { stringsOf } from "../base/argument-views.ts";
import { randomHex } from "../base/random.ts";
import { allCommands } from "../commands/all-commands.ts";
import { onLinkRulesChanged } from "../config/link-security.ts";
import { rewriteConfigFile } from "../config/rewrite.ts";
import { CommandTable } from "../engine/table.ts";
import { ClientReporter } from "../gateway/client-reporter.ts";
import { clusterPortOf } from "../gateway/cluster-port.ts";
import { type CommandHost, gatewayCommandsOf } from "../gateway/commands.ts";
import { gatewayFieldsOf, readinessOf, statusSourceOf } from "../gateway/gateway-status.ts";
import { Gateway, type GatewayOptions } from "../gateway/gateway.ts";
import { HomeClock } from "../gateway/home-clock.ts";
import { StreamedChanges } from "../gateway/streamed-changes.ts";
import type { Definitions } from "../keyspace/definitions.ts";
import { transportOptionsOf } from "../node/configured.ts";
import type { TransportOptions } from "../peer/transport-options.ts";
import type { Pause } from "../server/client/pause.ts";
import { HeldClients } from "../server/held-clients.ts";
import { LastReplies } from "../server/last-replies.ts";
import { addInnerCounts } from "../server/metrics/gateway-calls.ts";
import { Router } from "../server/router.ts";
import { Server } from "../server/server.ts";
import { Shutdown } from "../server/shutdown.ts";
import type { NodeAssemblyEvents, NodeAssemblyOptions } from "./node-assembly.ts";

export interface GatewayAssemblyOptions
  extends
    Pick<
      GatewayOptions,
      "clock" | "config" | "featureLevel" | "knownMembers" | "logger" | "network" | "random"
    >,
    Pick<
      NodeAssemblyOptions,
      | "clientsPossible"
      | "configFile"
      | "isHttpInUse"
      | "lostLogLines"
      | "fillRandom"
      | "machine"
      | "mappedFiles"
      | "memory"
      | "memoryBudget"
      | "security"
      | "supervisor"
    > {
  readonly events: Pick<NodeAssemblyEvents, "changed" | "ended">;
}

/** How long `SHUTDOWN NOW` waits for open replies. */
const hurriedRepliesMs = 200;

/** One for each process. */
export class GatewayAssembly {
  readonly commands: CommandTable;
  gateway: Gateway;
  readonly server: Server;
  readonly shutdown: Shutdown;
  readonly #options: GatewayAssemblyOptions;
  readonly #linkOptions: TransportOptions;
  readonly #clock: HomeClock;
  #router: Router;
  /** The clients that have come before the cluster's users and time were known. */
  readonly #early: HeldClients;
  /** Set while the server is made. */
  changes!: StreamedChanges;
  readonly #reporter: ClientReporter;
  #hasUsers = false;
  #wasReady = false;

  constructor(given: GatewayAssemblyOptions) {
    this.#clock = new HomeClock(given.clock);
    const options = { ...given, clock: this.#clock };
    const { clock, config, configFile, machine, memory, random } = options;
    this.#options = options;
    const commands = new CommandTable(gatewayCommandsOf(allCommands, () => this.host));
    this.commands = commands;
    this.#linkOptions = transportOptionsOf(config, null);
    for (const name of [
      "gateway-user",
      "gateway-password",
      "gateway-token",
      "connection-timeout",
      "response-timeout",
    ] as const)
      config.onChange(name, () => Object.assign(this.#linkOptions, transportOptionsOf(config, null)));
    onLinkRulesChanged(config, (problemOf) => this.gateway.proxy.links.closeLinks(problemOf));
    [this.gateway, this.#router] = this.#newGateway(undefined);
    const cluster = clusterPortOf(() => this.gateway);
    this.#early = new HeldClients(clock, config);
    this.shutdown = this.#makeShutdown();
    const { machine: _machine, memory: _memory, ...common } = options;
    this.server = new Server({
      ...common,
      ...(memory && { memory }),
      ...(machine && { machine }),
      commands,
      cluster,
      status: statusSourceOf(cluster),
      node: null,
      dispatcher: {
        dispatch: (client, sent) =>
          this.#hasUsers && this.#clock.isSet && this.gateway.links.isAgreed
            ? this.#router.dispatch(client, sent)
            : this.#early.hold(client, stringsOf(sent), this.gateway.waitRefusal()),
      },
      messageSource: (messaging, clients) =>
        (this.changes = new StreamedChanges(messaging, {
          clock,
          config,
          clients,
          links: () => this.gateway.links,
          afterOwnParts: (done) => this.gateway.afterOwnParts(done),
          advanced: (link, index) => this.gateway.proxy.advance(link, index),
          counted: (texts) => {
            addInnerCounts(this.server.statistics, commands, texts);
            this.#reporter.countedByNode(texts);
          },
        })),
      isVerified: (login) => this.gateway.logins.isVerified(login),
      forget: (client) => {
        this.#early.release(client);
        this.#router.forget(client);
        this.gateway.forget(client);
      },
      unblock: (client, how, done) => this.#router.unblock(client, how, done),
      pause: this.#router.pause,
      shutdown: this.shutdown,
      rewriteConfig: () => rewriteConfigFile(configFile, config),
      runId: randomHex(random, 40),
      configFile: configFile ?? "",
    });
    const { statistics } = this.server;
    this.#reporter = new ClientReporter({ clock, statistics, links: () => this.gateway.links });
  }

  #newGateway(pause: Pause | undefined): [Gateway, Router] {
    const { clock, config } = this.#options;
    const { commands } = this;
    const gateway = new Gateway({
      ...this.#options,
      commands,
      linkOptions: this.#linkOptions,
      server: () => this.server,
      events: {
        changed: (isTick) => this.#changed(isTick),
        repliesWritten: () => {
          this.server.messaging.endTurn();
          this.server.flush();
        },
        usersChanged: (definitions, revoked) => this.#usersChanged(definitions, revoked),
        outdated: (reason) => clock.endOfTurn(() => this.#startOver(reason)),
      },
    });
    const { memoryBudget } = this.#options;
    const router = new Router({ commands, node: gateway, local: null, config, clock, memoryBudget, pause });
    return [gateway, router];
  }

  /** Closes all clients, and forgets everything about the cluster, as a restart would. */
  #startOver(reason: string): void {
    const { gateway: old, server } = this;
    if (old.isStopped) return;
    this.#options.logger.warning(`The gateway closes its clients and starts over: ${reason}`);
    for (const client of [...server.clients]) server.killClient(client);
    old.stop();
    this.#hasUsers = false;
    this.#clock.reset();
    [this.gateway, this.#router] = this.#newGateway(this.#router.pause);
    this.gateway.isClosing = old.isClosing;
    this.gateway.start();
  }

  /** Begins to connect to the cluster. */
  start(): void {
    this.gateway.start();
  }

  get host(): CommandHost {
    const { gateway, server } = this;
    return {
      links: gateway.links,
      logins: gateway.logins,
      reporter: this.#reporter,
      server,
      get fields() {
        return gatewayFieldsOf(gateway);
      },
    };
  }

  #changed(isTick: boolean): void {
    const { events, logger } = this.#options;
    const { isReady } = this.gateway;
    this.#clock.update(this.gateway.links, () => this.#early.resumeAll());
    this.changes.update(isTick);
    this.server.messaging.send();
    this.#reporter.update();
    if (isReady !== this.#wasReady) {
      this.#wasReady = isReady;
      logger.notice(`The gateway is ${readinessOf(this.gateway).text}`);
      for (const { access } of this.server.clients) access.confirmLogin();
      events.changed();
    }
    if (isTick) return;
    this.#early.resumeAll();
    this.#router.resumeHeld();
  }

  #usersChanged(definitions: Definitions, revoked: readonly string[]): void {
    const { server } = this;
    const early = this.#hasUsers ? [] : [...server.clients];
    const names = new Set(revoked);
    const closed =
      revoked.length === 0
        ? []
        : [...server.clients].filter(({ access, user }) => access.isLoggedIn && names.has(user));
    this.#hasUsers = true;
    server.access.follow(definitions);
    for (const { access } of early) access.reset();
    for (const client of closed) if (!client.isClosed && client.access.isLoggedIn) client.dismiss();
  }

  #makeShutdown(): Shutdown {
    const { clock, config, events, isHttpInUse, logger } = this.#options;
    const replies = new LastReplies({
      clock,
      logger,
      clients: () => this.server.clients,
      openRequests: () => this.gateway.openRequests,
      preparedCount: () => null,
      setClosing: (closing) => {
        this.gateway.isClosing = closing !== "no";
        if (closing === "no") for (const { connection } of [...this.server.clients]) connection.resume();
      },
      unblock: (client, done) => this.#router.unblock(client, "error", done),
    });
    return new Shutdown({
      clock,
      logger,
      drainTimeoutMs: config.watch("shutdown-drain-timeout"),
      clientCount: () => this.server.clientCount,
      openRequests: () => this.gateway.openRequests,
      isLeading: () => false,
      isHttpInUse,
      prepare: (done) => {
        this.#reporter.report();
        done();
      },
      finishReplies: (now, done) =>
        replies.deliver(
          now ? hurriedRepliesMs : config.get("leader-wait-timeout") + config.get("election-timeout"),
          done,
        ),
      resume: () => replies.cancel(),
      end: () => {
        this.server.close();
        this.gateway.stop();
        events.ended();
      },
    });
  }
}
