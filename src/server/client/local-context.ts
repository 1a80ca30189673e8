// What local commands see of the client that has sent them, and of the server around it.

import type { ClusterPort, CommonClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { ServerPort } from "../../engine/ports/server-port.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Config } from "../../config/config.ts";
import type { Client } from "./client.ts";

export interface Surroundings {
  readonly cluster: CommonClusterPort;
  readonly config: Config;
  readonly commands: CommandTable;
}

/** One object for all local commands, filled anew for each. */
export class ReusedContext implements LocalContext {
  readonly server: ServerPort;
  readonly cluster: ClusterPort;
  readonly config: Config;
  readonly commands: CommandTable;
  #client: Client | null = null;

  constructor(server: ServerPort, { cluster, config, commands }: Surroundings) {
    this.server = server;
    // The command table of a gateway has only commands that take a `CommonClusterPort` (gateway/commands.ts).
    this.cluster = cluster as ClusterPort;
    this.config = config;
    this.commands = commands;
  }

  for(client: Client): LocalContext {
    this.#client = client;
    return this;
  }

  get client(): Client {
    return this.#client as Client;
  }

  get reply(): Client["reply"] {
    return this.client.reply;
  }
}
