// Commands that change no data, and so must change no reply of the clients: those that inspect a process, CLIENT PAUSE, and WAIT. They
// arrive at any stage of any fault, and each must be answered.

import { pick } from "../../differential/generator/values.ts";
import type { Steps } from "../gateways/steps.ts";
import { textOf } from "../world/virtual-client.ts";
import { aWhile, beginCause, type FaultContext, recordFault } from "./fault-context.ts";
import type { Args } from "./operation.ts";
import type { Family } from "./repeated-faults.ts";

export const operatorTools: readonly Family[] = [
  { name: "inspection", percent: 25, strike: inspect },
  { name: "client pause", percent: 15, strike: pauseClients },
  { name: "waits for copies", percent: 20, strike: waitForCopies },
];

const inspections = [
  "INFO everything",
  "CLIENT LIST",
  "CONFIG GET *",
  "CONFIG RESETSTAT",
  "CONFIG SET slowlog-log-slower-than 0",
  "SLOWLOG GET",
  "ACL LOG",
  "ACL LIST",
  "PUBSUB CHANNELS",
  "PUBSUB NUMSUB news",
  "ROLE",
  "DBSIZE",
  "RANDOMKEY",
  "SCAN 0 COUNT 1000",
];
const inspectionsOfNodes = [...inspections, "RAFT.DEBUG TRACE 100", "RAFT.DEBUG TRACE"];
/** The errors of a process that cannot serve now. */
const unavailable = /^-(CLUSTERDOWN|LOADING|TIMEOUT|TRYAGAIN|NOCLUSTER|OOM|MISCONF|MOVED|ERR Two leaders) /;

function* inspect(context: FaultContext): Steps {
  const { audience, random, world } = context;
  const target = pick(random, audience.targets());
  const lines = world.gateways.some(({ name }) => name === target) ? inspections : inspectionsOfNodes;
  const calls = Array.from({ length: 8 }, () => pick(random, lines).split(" "));
  recordFault(context, "inspection", [{ name: target }]);
  yield* send(context, target, calls);
}

function* pauseClients(context: FaultContext): Steps {
  const { audience, random } = context;
  const target = pick(random, audience.targets());
  const forMs = 1 + aWhile(context);
  const mode = pick(random, ["WRITE", "WRITE", "ALL"]);
  recordFault(context, "client-pause", [{ name: target }], `(${forMs} ms, ${mode})`);
  const end = beginCause(context, "pause", [{ name: target }]);
  yield* send(context, target, [["CLIENT", "PAUSE", String(forMs), mode]]);
  yield random.below(2 * forMs);
  yield* send(context, target, [["CLIENT", "UNPAUSE"]]);
  end();
}

function* waitForCopies({ audience, random }: FaultContext): Steps {
  for (let left = 10; left > 0; left--) {
    const args = ["WAIT", pick(random, ["1", "2", "3"]), pick(random, ["20", "300"])];
    pick(random, audience.clients)?.sendIfIdle(args, "local");
    yield random.below(100);
  }
}

/** Waits for the replies, or for the end of the connection or process. */
function* send({ world: { whole } }: FaultContext, target: string, calls: readonly Args[]): Steps {
  const processOf = () => whole.machines.find(({ name }) => name === target)?.process;
  const process = processOf();
  const client = whole.connect(target);
  for (const args of calls)
    client.send(args, (reply) => {
      if (reply?.kind === "error" && !unavailable.test(textOf(reply)))
        throw new Error(`${args.join(" ")} has got ${textOf(reply)} from ${target}`);
    });
  yield () => client.openCount === 0 || processOf() !== process;
  client.close();
}
