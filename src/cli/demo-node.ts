// One node of `vlot demo`: a process of its own, of this same executable.

import { messageOf } from "../base/message-of.ts";
import { ConfigError, startExitStatus } from "../config/config-error.ts";
import { hostedWords, runningMessage, tellNode } from "../host/host-link.ts";
import { reportOf } from "./ask-node.ts";
import { Retries } from "./retries.ts";
import { selfCommand } from "./self-command.ts";

export interface DemoNode {
  readonly port: number;
  /** Where its console is. */
  readonly webPort: number;
  readonly process: Bun.Subprocess;
}

/** Paths that all nodes and clients of the demonstration share. */
export interface Certificates {
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

export interface DemoPlan {
  readonly firstPort: number;
  readonly directory: string;
  readonly shardCount: number;
  /** In each shard. */
  readonly nodeCount: number;
  /** Null without TLS. */
  readonly certificates: Certificates | null;
}

/** Which shard a node belongs to, and which of its nodes it is, both from 0 on. */
export interface DemoPlace {
  readonly shard: number;
  readonly position: number;
}

/** From a node's port to that of its console. */
export const webPortOffset = 1000;
const startTimeoutMs = 15_000;
const pollMs = 50;

/** Starts one; throws ConfigError when that cannot be. */
export function startNode(plan: DemoPlan, { shard, position }: DemoPlace): DemoNode {
  const { firstPort, directory, shardCount, nodeCount } = plan;
  const shardPort = firstPort + shard * nodeCount;
  const port = shardPort + position;
  const webPort = webPortFor(port);
  const dir = `${directory}/${folderOf({ shard, position })}`;
  const start = position === 0 ? ["--init"] : ["--join", `127.0.0.1:${shardPort}`];
  const flags = [
    ...portFlags(port, plan),
    "--metrics-port",
    String(webPort),
    "--bind",
    "127.0.0.1",
    "--dir",
    dir,
    "--logfile",
    `${dir}.log`,
    ...start,
  ];
  const isHosted = shardCount > 1;
  // The first shard connects the others, and gives them their slots.
  const words = isHosted ? hostedWords(shard === 0 ? shardCount - 1 : 0) : [];
  try {
    return { port, webPort, process: spawnVlot([...words, ...flags], { isHosted }) };
  } catch (error) {
    const what = `the node on port ${port} could not be started: ${messageOf(error)}`;
    throw new ConfigError("CONFLICT", what, startExitStatus);
  }
}

/** Starts this executable in the background. A hosted process gets a channel for messages, and exits when the demo does. */
export function spawnVlot(
  args: readonly string[],
  { isHosted }: { readonly isHosted: boolean },
): Bun.Subprocess {
  return Bun.spawn({
    ...selfCommand(args),
    stdin: "ignore",
    stdout: "inherit",
    stderr: "inherit",
    detached: true,
    ...(isHosted ? { ipc: () => undefined } : {}),
  });
}

/** The folder of a node and the beginning of its log's name. */
export function folderOf({ shard, position }: DemoPlace): string {
  return `${shard === 0 ? "" : `s${shard + 1}`}n${position + 1}`;
}

/** Tells the nodes of the first shard that the other shards run, so that they connect them and share the slots. */
export function introduceShards(nodes: readonly DemoNode[], { shardCount, nodeCount }: DemoPlan): void {
  const distances = Array.from({ length: shardCount - 1 }, (_, at) => (at + 1) * nodeCount);
  for (const node of nodes.slice(0, nodeCount)) tellNode(node.process, runningMessage(distances));
}

/** The same port at each start, unless it is in use. */
function webPortFor(port: number): number {
  try {
    return freePort(port + webPortOffset);
  } catch {
    return freePort(0);
  }
}

/** The port itself, or any free port for 0; throws if it is in use. */
export function freePort(port: number): number {
  const listener = Bun.listen({ hostname: "127.0.0.1", port, socket: { data: () => undefined } });
  listener.stop(true);
  return listener.port;
}

/** The flags with which a process listens on `port`, with TLS if the demo has certificates. */
export function portFlags(port: number, { directory, certificates }: DemoPlan): string[] {
  if (certificates === null) return ["--port", String(port)];
  const { authority } = certificates;
  const own = { port: 0, "tls-port": port, "tls-cluster": "yes", "tls-ca-cert-file": authority };
  const files = {
    "tls-cert-file": `${directory}/certs/node.crt`,
    "tls-key-file": `${directory}/certs/node.key`,
  };
  return Object.entries({ ...own, ...files }).flatMap(([name, value]) => [`--${name}`, String(value)]);
}

type Fields = ReadonlyMap<string, string>;

/** Whether the node is a voting member of its shard. */
export function isVoting(fields: Fields): boolean {
  return fields.get("raft_is_voting") === "yes";
}

/** Whether the node votes and knows its leader, so that it can redirect or forward clients. */
export function knowsLeader(fields: Fields): boolean {
  return isVoting(fields) && Number(fields.get("raft_leader_id")) > 0;
}

/** Waits until `holds` accepts the node's INFO. Throws ConfigError after a timeout, or if the node exits. */
export async function until(node: DemoNode, holds: (fields: Fields) => boolean): Promise<void> {
  for (const retries = new Retries(startTimeoutMs, pollMs); ;) {
    const { fields } = await reportOf({ host: "127.0.0.1", port: node.port }, null);
    if (holds(fields)) return;
    const ended = node.process.exitCode !== null;
    if (ended || !(await retries.next())) {
      const what = ended ? `exited with status ${node.process.exitCode}` : "did not join in time";
      throw new ConfigError(
        "CONFLICT",
        `the node on port ${node.port} ${what}; see its log file`,
        startExitStatus,
      );
    }
  }
}
