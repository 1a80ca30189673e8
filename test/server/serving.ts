// A server in this process on a port of the kernel's choice, over a toy router and a fake cluster.

import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import type { Logger } from "../../src/base/logger.ts";
import { Config } from "../../src/config/config.ts";
import type { PeerHello } from "../../src/engine/ports/client-port.ts";
import { systemClock } from "../../src/platform/system-clock.ts";
import type { ConnectionHandlers } from "../../src/peer/connection.ts";
import type { Client } from "../../src/server/client/client.ts";
import type { PeerConnection } from "../../src/server/client/peer-connection.ts";
import { Pause } from "../../src/server/client/pause.ts";
import { AppliedChanges } from "../../src/server/messaging/applied-changes.ts";
import { Server } from "../../src/server/server.ts";
import { Shutdown } from "../../src/server/shutdown.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { TestClient } from "./test-client.ts";
import { ToyRouter } from "./toy-router.ts";
import { silentLogger } from "../support/silent-logger.ts";

export interface ServingOptions {
  /** Names and values in turn. */
  readonly config?: readonly string[];
  readonly logger?: Logger;
  readonly memoryBudget?: typeof unlimitedMemory;
  readonly clientsPossible?: number;
  readonly acceptPeer?: (connection: PeerConnection, hello: PeerHello) => ConnectionHandlers | null;
}

export class Serving {
  readonly config = new Config();
  readonly cluster = new FakeCluster();
  readonly router: ToyRouter;
  readonly server: Server;
  readonly shutdown: Shutdown;
  readonly forgotten: Client[] = [];
  readonly ended = Promise.withResolvers<void>();
  readonly #testClients: TestClient[] = [];

  constructor(options: ServingOptions = {}) {
    const { config } = this;
    config.load("port", "0", testOrigin);
    config.load("bind", "127.0.0.1", testOrigin);
    const settings = options.config ?? [];
    for (let at = 0; at < settings.length; at += 2) {
      const error = config.load(
        settings[at] as Parameters<Config["load"]>[0],
        settings[at + 1] as string,
        testOrigin,
      );
      if (error !== null) throw new Error(`${settings[at]}: ${error}`);
    }
    const logger = options.logger ?? silentLogger;
    const { cluster } = this;
    this.router = new ToyRouter(systemClock, (definitions) => this.server.access.follow(definitions));
    this.shutdown = new Shutdown({
      clock: systemClock,
      logger,
      drainTimeoutMs: config.watch("shutdown-drain-timeout"),
      clientCount: () => this.server.clientCount,
      openRequests: () => 0,
      isLeading: () => cluster.leading,
      prepare: (done) => cluster.membership.administration.transferLeadership(0, () => done()),
      end: () => {
        this.server.close();
        this.ended.resolve();
      },
    });
    this.server = new Server({
      memoryBudget: options.memoryBudget ?? unlimitedMemory,
      config,
      clock: systemClock,
      logger,
      commands: this.router.commands,
      cluster,
      status: cluster,
      dispatcher: this.router,
      messageSource: (messaging, clients) =>
        new AppliedChanges(messaging, {
          ...{ config, clock: systemClock, cluster, clients, runId: "0".repeat(40) },
          observe: () => undefined,
          announce: () => undefined,
          appliesPastEntries: () => false,
          published: () => undefined,
        }),
      forget: (client) => this.forgotten.push(client),
      unblock: (_client, _how, done) => done(false),
      pause: new Pause(systemClock),
      node: {
        cluster,
        acceptPeer: options.acceptPeer ?? (() => null),
        sendRdb: (connection) => {
          connection.write(Buffer.from("$5\r\nREDIS"));
          connection.close();
          return { data: () => undefined, drain: () => undefined, closed: () => undefined };
        },
        shardChanges: () => this.server.messaging.source.shardChanges,
        gatewayRefusal: () => null,
        memorySpace: () => null,
        gatewaySocketCount: () => 0,
        sampleGateways: (done) => done([]),
        gatewayFields: () => [["connected_gateways", 0]],
        addressOfGateway: () => "",
      },
      shutdown: this.shutdown,
      mappedFiles: { release: () => undefined, keepProgram: () => undefined },
      lostLogLines: () => 0,
      supervisor: "no",
      clientsPossible: options.clientsPossible ?? 10_000,
      rewriteConfig: () => "ERR The server is running without a config file",
      runId: "0".repeat(40),
      configFile: "",
    });
    this.server.listen();
  }

  get port(): number {
    return this.server.port;
  }

  async connect(): Promise<TestClient> {
    const client = await TestClient.connect(this.port);
    this.#testClients.push(client);
    return client;
  }

  close(): void {
    for (const client of this.#testClients) client.close();
    this.server.close();
  }
}

const testOrigin = { kind: "flag", detail: "test" } as const;
