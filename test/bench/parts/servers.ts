// The servers that are compared: each with processes and a folder of its own, all on the disk of the folder for temporary files.

import { rmSync } from "node:fs";
import { plain } from "../../server/test-client.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { RespClient } from "../../support/resp-client.ts";
import { Place } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { addJobs, fillQueue, processJobs, runTransactions } from "./client-loads.ts";
import { etcdClient, startEtcdNodes } from "./etcd.ts";
import { type Contents, fill } from "./fill.ts";
import { type Load, type LoadReport, runLoad } from "./load.ts";
import { runMixedLoad } from "./mixed-load.ts";

export interface ServerProcess {
  readonly port: number;
  readonly pid: number;
}

/** How a server is talked to. */
export interface ServerClient {
  /** Writes each key once. */
  fill(port: number, contents: Contents): Promise<void>;
  canRun(load: Load): boolean;
  /** What has to be done before `run`, and is not measured. */
  prepare?(port: number, load: Load, requests: number): Promise<void>;
  /** Puts `requests` on the server. Throws `LoadFailed` when it should be tried again. */
  run(port: number, load: Load, requests: number): Promise<LoadReport>;
}

export interface Server {
  /** As the tables name it. */
  readonly name: string;
  readonly client: ServerClient;
  /** All its processes; the one that takes the load comes first. */
  processes(): Promise<readonly ServerProcess[]>;
  /** Kills the processes without a word, and starts them again on their files without waiting for them. */
  relaunch(): Promise<void>;
  /** Ends the processes and removes their files. */
  stop(): Promise<void>;
}

/** An executable of vlot, and what the tables call it. */
export interface Build {
  readonly name: string;
  readonly path: string;
}

const redisClient: ServerClient = {
  fill,
  canRun: () => true,
  prepare: async (port, load, requests) => {
    if (!load.test.startsWith("bullmq")) return;
    await flush(port, load.db ?? 0);
    if (load.test === "bullmq-process") await fillQueue(port, load, requests);
  },
  run: async (port, load, requests) => {
    if (load.test === "multi") return runTransactions(port, load, requests);
    if (load.test === "bullmq-add") return addJobs(port, load, requests);
    if (load.test === "bullmq-process") return processJobs(port, load, requests);
    if (load.test === "mixed") return runMixedLoad(port, load, requests);
    // The one list of that test would grow from run to run.
    if (load.test === "lpush") await ask(port, "DEL", "mylist");
    return runLoad(port, load, requests);
  },
};

const places = new Set<Place>();
// However the run ends. Places kill their processes by themselves.
process.on("exit", () => {
  for (const { folder } of places) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

/** redis-server that syncs before it answers, or that writes nothing by itself. */
export async function startRedis(
  name: string,
  persistence: "always" | "none",
  executable = "redis-server",
): Promise<Server> {
  const place = newPlace();
  const [port = 0] = freePorts(1);
  const launch = (): Bun.Subprocess =>
    launchRedis(place, { executable, port, folder: place.folder, isDurable: persistence === "always" });
  let child = launch();
  await answering(port);
  return {
    name,
    client: redisClient,
    processes: async () => [{ port, pid: child.pid }],
    relaunch: async () => {
      child.kill("SIGKILL");
      await child.exited;
      child = launch();
    },
    stop: () => remove(place),
  };
}

export interface RedisLaunch {
  /** redis-server without it. */
  readonly executable?: string;
  readonly port: number;
  readonly folder: string;
  readonly isDurable: boolean;
  readonly flags?: readonly string[];
}

/** Starts a redis-server without waiting for it. */
export function launchRedis(
  place: Place,
  { executable = "redis-server", port, folder, isDurable, flags = [] }: RedisLaunch,
): Bun.Subprocess {
  const saving = ["--save", "", "--appendonly", isDurable ? "yes" : "no", "--appendfsync", "always"];
  const own = ["--port", String(port), "--bind", "127.0.0.1", "--dir", folder];
  const command = [executable, ...own, ...saving, ...flags];
  return place.adopt(Bun.spawn(command, { stdin: "ignore", stdout: "ignore", stderr: "ignore" }));
}

/** Waits until a server answers there. */
export function answering(port: number): Promise<true> {
  return until(`a server on port ${port} answers`, async () => (await ask(port, "PING")) === "PONG");
}

/** A cluster of `count` nodes with the options as they come. */
export async function startVlot(
  name: string,
  build: Build,
  count: number,
  env: Readonly<Record<string, string>> = {},
): Promise<Server> {
  const place = newPlace();
  const cluster = await Cluster.form(place, count, {
    // Each node has its own loopback address, as on its own machine.
    envOf: (node) => ({ ...env, VLOT_CLUSTER_ANNOUNCE_IP: hostOf(Number(node.slice(1))) }),
    executable: build.path,
    // Tests have smaller ones.
    flags: [
      "--log-segment-size",
      "64mb",
      "--bind",
      ...Array.from({ length: count }, (_, at) => hostOf(at + 1)),
    ],
  });
  return {
    name,
    client: redisClient,
    processes: async () => {
      const leader = await cluster.leader();
      return [leader, ...cluster.others(leader)].map(({ port, pid }) => ({ port, pid }));
    },
    relaunch: async () => {
      await Promise.all(cluster.nodes.map((node) => node.kill()));
      for (const node of cluster.nodes) node.launch();
    },
    stop: () => remove(place),
  };
}

function hostOf(number: number): string {
  return `127.0.0.${number}`;
}

async function flush(port: number, db: number): Promise<void> {
  const client = await RespClient.connect(port);
  await client.pipeline([["SELECT", String(db)], ["FLUSHDB"]]);
  client.close();
}

/** Three nodes of etcd; null, with a word of why, when they do not start: it is measured in passing. */
export async function startEtcd(name: string): Promise<Server | null> {
  const place = newPlace();
  const processes = await startEtcdNodes(place).catch(async (error: unknown) => {
    console.error(`without etcd: ${String(error)}`);
    await remove(place);
    return null;
  });
  if (processes === null) return null;
  return {
    name,
    client: etcdClient,
    processes: async () => processes,
    relaunch: () => Promise.reject(new Error("etcd is started once")),
    stop: () => remove(place),
  };
}

/** One command on a connection of its own; the reply as plain values. */
export async function ask(port: number, ...command: string[]): Promise<unknown> {
  const client = await RespClient.connect(port);
  try {
    return plain(await client.call(...command));
  } finally {
    client.close();
  }
}

/** A folder for processes, which goes when this process ends. */
export function newPlace(): Place {
  const place = new Place();
  places.add(place);
  return place;
}

/** Ends the processes of a place and removes it. */
export async function remove(place: Place): Promise<void> {
  await place.end();
  place.remove();
  places.delete(place);
}
