// How the parts of a gateway are put together: its links to the cluster, the router, the server, the orderly end. As for a node
// (serving-node.ts), what touches the machine comes from outside, so that the executable and the simulator run the same composition.

import { stringsOf } from "./base/argument-views.ts";
import { randomHex } from "./base/random.ts";
import { allCommands } from "./commands/all-commands.ts";
import { rewriteConfigFile } from "./config/rewrite.ts";
import { CommandTable } from "./engine/table.ts";
import { type CommandHost, gatewayCommandsOf } from "./gateway/commands.ts";
import { gatewayFieldsOf, readinessOf, statusSourceOf } from "./gateway/gateway-status.ts";
import { Gateway, type GatewayOptions } from "./gateway/gateway.ts";
import { keepingOwnMessagesInOrder } from "./gateway/own-messages.ts";
import { StreamedChanges } from "./gateway/streamed-changes.ts";
import type { Definitions } from "./keyspace/definitions.ts";
import { errors } from "./resp/errors.ts";
import { HeldClients } from "./server/held-clients.ts";
import { LastReplies } from "./server/last-replies.ts";
import { Router } from "./server/router.ts";
import { Server } from "./server/server.ts";
import { Shutdown } from "./server/shutdown.ts";
import type { ServingNodeEvents, ServingNodeOptions } from "./serving-node.ts";

export interface ServingGatewayOptions
  extends
    Pick<GatewayOptions, "clock" | "config" | "featureLevel" | "logger" | "network" | "random">,
    Pick<
      ServingNodeOptions,
      | "clientsPossible"
      | "configFile"
      | "isHttpInUse"
      | "lostLogLines"
      | "machine"
      | "mappedFiles"
      | "memory"
      | "security"
      | "supervisor"
    > {
  readonly events: Pick<ServingNodeEvents, "changed" | "ended">;
}

/** How long `SHUTDOWN NOW` waits for open replies. */
const hurriedRepliesMs = 200;

/** One for each process. */
export class ServingGateway {
  readonly commands: CommandTable;
  readonly gateway: Gateway;
  readonly server: Server;
  readonly shutdown: Shutdown;
  readonly #options: ServingGatewayOptions;
  readonly #router: Router;
  /** The clients that have come before the cluster's users were known. */
  readonly #early: HeldClients;
  /** Set while the server is made. */
  #changes!: StreamedChanges;
  #hasUsers = false;
  #wasReady = false;

  constructor(options: ServingGatewayOptions) {
    const { clock, config, configFile, machine, memory, random } = options;
    this.#options = options;
    const commands = new CommandTable(gatewayCommandsOf(allCommands, () => this.host));
    this.commands = commands;
    this.gateway = new Gateway({
      ...options,
      commands,
      server: () => this.server,
      events: {
        changed: (isTick) => this.#changed(isTick),
        repliesWritten: () => {
          this.server.messaging.endTurn();
          this.server.flush();
        },
        usersChanged: (definitions, revoked) => this.#usersChanged(definitions, revoked),
      },
    });
    const { gateway } = this;
    const { links, logins, proxy } = gateway;
    const router = new Router({ commands, node: gateway, local: null, config, clock });
    this.#router = router;
    const dispatch = keepingOwnMessagesInOrder(router, commands);
    this.#early = new HeldClients(clock, config);
    this.shutdown = this.#makeShutdown();
    const { machine: _machine, memory: _memory, ...common } = options;
    this.server = new Server({
      ...common,
      ...(memory && { memory }),
      ...(machine && { machine }),
      commands,
      cluster: gateway,
      status: statusSourceOf(gateway),
      node: null,
      dispatcher: {
        dispatch: (client, sent) =>
          this.#hasUsers
            ? dispatch(client, sent)
            : this.#early.hold(client, stringsOf(sent), errors.clusterDown),
      },
      messageSource: (messaging, clients) =>
        (this.#changes = new StreamedChanges(messaging, {
          clock,
          config,
          clients,
          links,
          advanced: (link, index) => proxy.advance(link, index),
        })),
      isVerified: logins.isVerified,
      forget: (client) => {
        this.#early.release(client);
        router.forget(client);
        gateway.forget(client);
      },
      unblock: (client, how, done) => router.unblock(client, how, done),
      pause: router.pause,
      shutdown: this.shutdown,
      rewriteConfig: () => rewriteConfigFile(configFile, config),
      runId: randomHex(random, 40),
      configFile: configFile ?? "",
    });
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
      server,
      get fields() {
        return gatewayFieldsOf(gateway);
      },
    };
  }

  #changed(isTick: boolean): void {
    const { events, logger } = this.#options;
    const { isReady } = this.gateway;
    this.#changes.update(isTick);
    this.server.messaging.send();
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
    const closed =
      revoked.length === 0
        ? []
        : [...server.clients].filter(({ access, user }) => access.isLoggedIn && revoked.includes(user));
    this.#hasUsers = true;
    server.access.follow(definitions);
    for (const { access } of early) access.reset();
    for (const client of closed) if (!client.isClosed && client.access.isLoggedIn) client.closeAfterReplies();
  }

  #makeShutdown(): Shutdown {
    const { clock, config, events, isHttpInUse, logger } = this.#options;
    const { gateway } = this;
    const replies = new LastReplies({
      clock,
      logger,
      clients: () => this.server.clients,
      openRequests: () => gateway.openRequests,
      preparedCount: () => null,
      setClosing: (closing) => {
        gateway.isClosing = closing !== "no";
        if (closing === "no") for (const { connection } of [...this.server.clients]) connection.resume();
      },
      unblock: (client, done) => this.#router.unblock(client, "error", done),
    });
    return new Shutdown({
      clock,
      logger,
      drainTimeoutMs: config.watch("shutdown-drain-timeout"),
      clientCount: () => this.server.clientCount,
      openRequests: () => gateway.openRequests,
      isLeading: () => false,
      isHttpInUse,
      prepare: (done) => done(),
      finishReplies: (now, done) =>
        replies.deliver(
          now ? hurriedRepliesMs : config.get("leader-wait-timeout") + config.get("election-timeout"),
          done,
        ),
      resume: () => replies.cancel(),
      end: () => {
        this.server.close();
        gateway.stop();
        events.ended();
      },
    });
  }
}
