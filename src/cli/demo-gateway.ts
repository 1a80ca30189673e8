// The gateway of `vlot demo`, on the port below the first node. The demo also runs without it.

import { messageOf } from "../base/message-of.ts";
import { hostedWords } from "../host/host-link.ts";
import { askNode } from "./ask-node.ts";
import { type DemoPlan, freePort, portFlags, spawnVlot } from "./demo-node.ts";
import { Retries } from "./retries.ts";

export interface DemoGateway {
  readonly kind: "started";
  readonly port: number;
  readonly process: Bun.Subprocess;
}

export interface MissingGateway {
  readonly kind: "missing";
  /** Completes the sentence "There is no gateway, because". */
  readonly reason: string;
}

const startTimeoutMs = 15_000;
const pollMs = 50;

/** Starts the gateway without waiting for it. The nodes of the first shard are its `--join` addresses. */
export function startGateway(plan: DemoPlan): DemoGateway | MissingGateway {
  const { firstPort, nodeCount } = plan;
  const port = firstPort - 1;
  if (!canListen(port)) return { kind: "missing", reason: `port ${port} is not available` };
  const members = Array.from({ length: nodeCount }, (_, at) => `127.0.0.1:${firstPort + at}`);
  const flags = [
    ...["--role", "gateway", "--join", members.join()],
    ...portFlags(port, plan),
    ...["--bind", "127.0.0.1", "--logfile", logOf(plan)],
  ];
  try {
    return { kind: "started", port, process: spawnVlot([...hostedWords(0), ...flags], { isHosted: true }) };
  } catch (error) {
    return { kind: "missing", reason: `it could not be started: ${messageOf(error)}` };
  }
}

/** Waits until the gateway passes a command to the cluster. One that does not in time is killed. */
export async function servingGateway(
  gateway: DemoGateway,
  plan: DemoPlan,
): Promise<DemoGateway | MissingGateway> {
  const { port, process: child } = gateway;
  for (const retries = new Retries(startTimeoutMs, pollMs); ;) {
    const reply = await askNode({ host: "127.0.0.1", port }, null, ["DBSIZE"]);
    if (reply.kind === "integer") return gateway;
    const hasExited = child.exitCode !== null || child.signalCode !== null;
    if (!hasExited && (await retries.next())) continue;
    child.kill("SIGKILL");
    const what = hasExited ? "exited" : "did not reach the cluster in time";
    return { kind: "missing", reason: `it ${what}; see ${logOf(plan)}` };
  }
}

function canListen(port: number): boolean {
  try {
    return freePort(port) === port;
  } catch {
    return false;
  }
}

function logOf({ directory }: DemoPlan): string {
  return `${directory}/gateway.log`;
}
