// Both ends of a live import: real servers as its source, shards as its target, and the import as a process.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type RedisOptions, RedisServer } from "../differential/targets/redis-server.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { vlotExecutable } from "./executable.ts";
import { freePorts } from "./free-ports.ts";
import type { RespClient } from "./resp-client.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";
import type { VlotProcess } from "./vlot-process.ts";

type Release = RedisOptions["release"];

/** The port of a real server that ends with the test. */
export async function startRedis(
  place: Place,
  more: readonly string[] = [],
  release: Release = "any",
): Promise<number> {
  const [port = 0] = freePorts(1);
  const options = ["--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes", ...more];
  const server = await RedisServer.start({
    release,
    args: ["--port", String(port), "--bind", "127.0.0.1", ...options],
  });
  place.atEnd(() => server.stop());
  return port;
}

export interface ClusterNode {
  readonly port: number;
  readonly busPort: number;
  readonly client: RespClient;
}

/** A node for a Redis Cluster, without slots. */
export async function startClusterNode(
  place: Place,
  more: readonly string[] = [],
  release: Release = "any",
): Promise<ClusterNode> {
  const [busPort = 0] = freePorts(1);
  const port = await startRedis(
    place,
    ["--cluster-enabled", "yes", "--cluster-port", String(busPort), ...more],
    release,
  );
  return { port, busPort, client: await place.connect(port) };
}

/** A Redis Cluster of three masters, with the slots 0-5460, 5461-10922 and 10923-16383. */
export async function startRedisCluster(
  place: Place,
  more: readonly string[] = [],
  release: Release = "any",
): Promise<ClusterNode[]> {
  const nodes = await Promise.all([0, 1, 2].map(() => startClusterNode(place, more, release)));
  const firsts = [0, 5461, 10_923, 16_384];
  for (const [at, { client }] of nodes.entries()) {
    await client.ask("CLUSTER", "SET-CONFIG-EPOCH", String(at + 1));
    await client.ask("CLUSTER", "ADDSLOTSRANGE", String(firsts[at]), String(firsts[at + 1]! - 1));
    for (const { port, busPort } of nodes.slice(0, at))
      await client.ask("CLUSTER", "MEET", "127.0.0.1", String(port), String(busPort));
  }
  for (const { client } of nodes)
    await until("the Redis Cluster is up", async () =>
      String(await client.ask("CLUSTER", "INFO")).includes("cluster_state:ok"),
    );
  return nodes;
}

/** Shards of one node each, which begin at the slots `firsts`. */
export async function startShards(
  place: Place,
  firsts: readonly number[],
  options: ClusterOptions = {},
): Promise<VlotProcess[]> {
  const { nodes } = await Cluster.start(place, firsts.length, options);
  for (const [at, node] of nodes.entries()) {
    await node.ask("CLUSTER", "ADDSLOTSRANGE", String(firsts[at]), String((firsts[at + 1] ?? 16_384) - 1));
    if (at > 0) await nodes[0]!.ask("CLUSTER", "MEET", "127.0.0.1", String(node.port));
  }
  for (const node of nodes)
    await until("all slots have a shard", async () =>
      String(await node.ask("CLUSTER", "INFO")).includes("cluster_slots_assigned:16384"),
    );
  return nodes;
}

/** `vlot import --follow` as a process of its own; what it says is in `name`.log. */
export function follow(place: Place, name: string, args: readonly string[]): Bun.Subprocess {
  const output = Bun.file(join(place.folder, `${name}.log`));
  const command = [vlotExecutable(), "import", "--follow", ...args];
  return place.adopt(Bun.spawn(command, { stdin: "ignore", stdout: output, stderr: output }));
}

/** What the import of that name has printed. */
export function outputOf(place: Place, name: string): string {
  return readFileSync(join(place.folder, `${name}.log`), "utf8");
}

/** For `until`. */
export function saysFollowing(place: Place, name: string): () => boolean {
  return () => outputOf(place, name).includes("Replicating from redis");
}
