// `vlot demo`: a whole cluster on this machine from one command, for the first five minutes. Each node is a process of
// its own, so that killing one of them shows what the cluster is for.

import { existsSync } from "node:fs";
import { ConfigError, startExitStatus } from "../config/config-error.ts";
import { systemClock } from "../platform/system-clock.ts";
import { outgoingMigrationsIn, isUnderWay, shardPlacesIn } from "../health/shard-places.ts";
import { askNode } from "./ask-node.ts";
import { makeAll } from "./certs.ts";
import { type DemoGateway, type MissingGateway, servingGateway, startGateway } from "./demo-gateway.ts";
import {
  type Certificates,
  type DemoNode,
  type DemoPlan,
  folderOf,
  introduceShards,
  isVoting,
  knowsLeader,
  startNode,
  until,
} from "./demo-node.ts";
import { welcome } from "./demo-welcome.ts";
import { encryptConnections } from "./encryption.ts";
import { numberFlag, subcommandFlags } from "./flags.ts";
import { Retries } from "./retries.ts";

const certificateDays = 365;
const stopTimeoutMs = 1500;
const sharingLookMs = 100;
const sharingTimeoutMs = 30_000;
const shardsMax = 5;
const nodesMax = 9;

const usage =
  "Usage: vlot demo [--nodes 3] [--shards 1] [--port 6379] [--dir vlot-demo] [--tls]\n\n" +
  "Runs a cluster on this machine until Ctrl-C, with a gateway on the port below --port.\n\n" +
  "  --tls        create certificates, and use TLS\n" +
  "  --nodes      number of nodes in each shard\n" +
  "  --shards     number of shards; their nodes use consecutive ports";

/** Runs the cluster until Ctrl-C; its data stays for the next time. */
export async function demo(args: readonly string[]): Promise<number> {
  const { flags } = subcommandFlags("demo", args, ["nodes", "shards", "port", "dir", "tls", "help"], 0);
  if (flags.has("help")) {
    console.log(usage);
    return 0;
  }
  const place = placeOf(flags);
  await refuseTakenPorts(place);
  const plan = { ...place, certificates: flags.has("tls") ? makeCertificates(place.directory) : null };
  const { directory, shardCount, nodeCount } = plan;
  const shards: DemoNode[][] = Array.from({ length: shardCount }, () => []);
  const children: Bun.Subprocess[] = [];
  let stopping = false;
  const stopped = new Promise<number>((resolve) => {
    const stop = (): void => {
      // npm may deliver a signal twice.
      if (stopping) return;
      stopping = true;
      console.log(`\nStopping the cluster; its data stays in ${directory}`);
      void stopAll(children).then(() => resolve(0));
    };
    process.on("SIGINT", stop);
    process.on("SIGTERM", stop);
    // The terminal was closed.
    process.on("SIGHUP", stop);
  });
  const startShard = async (nodes: DemoNode[], shard: number): Promise<void> => {
    for (let position = 0; position < nodeCount && !stopping; position++) {
      const node = startNode(plan, { shard, position });
      nodes.push(node);
      children.push(node.process);
      // A node that is new joins before the next one does; one that comes back needs the others to find its leader.
      await until(node, isVoting);
    }
    await Promise.all(nodes.map((node) => until(node, knowsLeader)));
  };
  try {
    await Promise.race([Promise.all(shards.map(startShard)), stopped]);
    if (shardCount > 1 && !stopping) {
      introduceShards(shards[0] ?? [], plan);
      await Promise.race([slotsShared(plan), stopped]);
    }
  } catch (error) {
    await stopAll(children);
    throw error;
  }
  if (stopping) return stopped;
  const gateway = await addGateway(plan, children);
  if (!stopping) console.log(welcome(shards, gateway, plan));
  for (const node of shards.flat()) void watch("node", node, () => stopping);
  if (gateway.kind === "started") void watch("gateway", gateway, () => stopping);
  return stopped;
}

/** Starts the gateway, adds its process to `children`, and waits until it serves. */
async function addGateway(plan: DemoPlan, children: Bun.Subprocess[]): Promise<DemoGateway | MissingGateway> {
  const gateway = startGateway(plan);
  if (gateway.kind === "missing") return gateway;
  children.push(gateway.process);
  return servingGateway(gateway, plan);
}

/** Throws ConfigError. */
function placeOf(flags: ReadonlyMap<string, string>): Omit<DemoPlan, "certificates"> {
  const nodeCount = numberFlag("nodes", flags.get("nodes") ?? "3", 1, nodesMax);
  const shardCount = numberFlag("shards", flags.get("shards") ?? "1", 1, shardsMax);
  const firstPort = numberFlag("port", flags.get("port") ?? "6379", 1, 65_535 - nodeCount * shardCount);
  const directory = flags.get("dir") ?? "vlot-demo";
  if (existsSync(`${directory}/${folderOf({ shard: shardCount, position: 0 })}`))
    throw new ConfigError(
      "CONFLICT",
      `${directory} holds data of more shards: set --shards to match, or use another --dir`,
      startExitStatus,
    );
  return { firstPort, directory, shardCount, nodeCount };
}

/** Makes them, and has this process use them from now on. */
function makeCertificates(directory: string): Certificates {
  const folder = `${directory}/certs`;
  makeAll(folder, [["node"], ["client"]], certificateDays);
  const made = {
    authority: `${folder}/ca.crt`,
    certificate: `${folder}/client.crt`,
    key: `${folder}/client.key`,
  };
  const { authority, certificate, key } = made;
  encryptConnections(new Map(Object.entries({ tls: "", cacert: authority, cert: certificate, key })), {});
  return made;
}

async function refuseTakenPorts({
  firstPort,
  nodeCount,
  shardCount,
}: Pick<DemoPlan, "firstPort" | "nodeCount" | "shardCount">): Promise<void> {
  for (let port = firstPort; port < firstPort + nodeCount * shardCount; port++) {
    const reply = await askNode({ host: "127.0.0.1", port }, null, ["PING"]);
    if (reply.kind === "unreachable" && !reply.isConnected && reply.reason !== "timed out") continue;
    const what = `port ${port} is in use: stop the process that listens on it, or choose other ports with --port`;
    throw new ConfigError("CONFLICT", what, startExitStatus);
  }
}

/**
 * Waits until each shard has all of its part, which comes to it in several moves. Not for ever: in data of an earlier run somebody may have
 * left a shard without slots, and the cluster serves all the same.
 */
async function slotsShared({ firstPort, shardCount }: DemoPlan): Promise<void> {
  const first = { host: "127.0.0.1", port: firstPort };
  for (const retries = new Retries(sharingTimeoutMs, sharingLookMs); ;) {
    const listed = await askNode(first, null, ["CLUSTER", "SHARDS"]);
    const places = listed.kind === "unreachable" ? null : shardPlacesIn(listed, false);
    const ownerCount = places?.filter(({ slots }) => slots.length > 0).length;
    // In this order: a node that knows of a shard's first slots knows of the moves that bring it the rest.
    const moves = await askNode(first, null, ["CLUSTER", "GETSLOTMIGRATIONS"]);
    const isAtRest = moves.kind === "array" && !outgoingMigrationsIn(moves).some(isUnderWay);
    if ((ownerCount === shardCount && isAtRest) || !(await retries.next())) return;
  }
}

async function watch(role: string, node: DemoNode | DemoGateway, isStopping: () => boolean): Promise<void> {
  const status = await node.process.exited;
  if (!isStopping())
    console.log(`The ${role} on port ${node.port} exited: ${node.process.signalCode ?? `status ${status}`}`);
}

/** Asks all to end, and waits until they have. One that is paused, or waits for clients to move to the others, is ended. */
async function stopAll(children: readonly Bun.Subprocess[]): Promise<void> {
  for (const child of children) child.kill("SIGTERM");
  const timeoutTimer = systemClock.after(stopTimeoutMs, () => {
    for (const child of children) child.kill("SIGKILL");
  });
  await Promise.all(children.map((child) => child.exited));
  timeoutTimer.cancel();
}
