// A real Redis or Valkey as a replica of vlot.

import type { RedisOptions } from "../differential/targets/redis-server.ts";
import { startRedis } from "./live-import.ts";
import type { RespClient } from "./resp-client.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";

/** A node of vlot, or a connection to any server. */
interface Asked {
  ask(...args: string[]): Promise<unknown>;
}

/** One field of INFO; "" when there is none. */
export async function infoField(server: Asked, name: string): Promise<string> {
  const text = String(await server.ask("INFO", "replication", "stats", "errorstats"));
  return new RegExp(`^${name}:(.*)\r$`, "m").exec(text)?.[1] ?? "";
}

export class RedisReplica {
  readonly client: RespClient;

  private constructor(client: RespClient) {
    this.client = client;
  }

  /** A server that follows nobody yet. */
  static async start(
    place: Place,
    release: RedisOptions["release"] = "any",
    flags: readonly string[] = [],
  ): Promise<RedisReplica> {
    return new RedisReplica(await place.connect(await startRedis(place, flags, release)));
  }

  /** Waits until the link is up. */
  async follow(port: number): Promise<void> {
    await this.client.ask("REPLICAOF", "127.0.0.1", String(port));
    await until("the link is up", async () => (await this.field("master_link_status")) === "up");
  }

  field(name: string): Promise<string> {
    return infoField(this.client, name);
  }

  /** Waits until the replica has all that `node` has applied by now. */
  async catchUp(node: Asked): Promise<void> {
    await until("the replica has caught up", async () => {
      const id = await infoField(node, "master_replid");
      const offset = Number(await infoField(node, "master_repl_offset"));
      return (
        (await this.field("master_link_status")) === "up" &&
        (await this.field("master_replid")) === id &&
        Number(await this.field("slave_repl_offset")) >= offset
      );
    });
  }

  /** DEBUG DIGEST of the replica and of `node`, at the same offset. */
  digests(node: Asked): Promise<{ readonly replica: unknown; readonly node: unknown }> {
    return until("both digests at one offset", async () => {
      const offset = await infoField(node, "master_repl_offset");
      await this.catchUp(node);
      const digests = {
        replica: await this.client.ask("DEBUG", "DIGEST"),
        node: await node.ask("DEBUG", "DIGEST"),
      };
      return offset === (await infoField(node, "master_repl_offset")) && digests;
    });
  }
}
