// Clients that read their replies late, and the limits by which a process refuses or closes clients as Redis does. No limit may keep out a node
// or a gateway.

import { pick } from "../../differential/generator/values.ts";
import type { Steps } from "../gateways/steps.ts";
import { aWhile, beginCause, type FaultContext, recordFault } from "./fault-context.ts";
import { sendLargeRequests } from "./operator-tools.ts";
import type { Family } from "./repeated-faults.ts";

export const clientLimits: readonly Family[] = [
  { name: "late readers", percent: 15, strike: readLate },
  { name: "maxclients", percent: 12, applies: ({ plan }) => !plan.isLasting, strike: limitConnections },
  { name: "buffer limits", percent: 40, applies: ({ plan }) => plan.hasLargeValues, strike: limitBuffers },
];

/** Each has an option, a low value and the default. */
const bufferLimits = [
  ["client-output-buffer-limit", "normal 512kb 0 0", "normal 0 0 0"],
  ["client-query-buffer-limit", "1mb", "1gb"],
  ["maxmemory-clients", "1mb", "0"],
];

function* readLate(context: FaultContext): Steps {
  const client = pick(context.random, context.audience.clients);
  if (client === undefined) return;
  recordFault(context, "late-reader", [client]);
  const readOn = client.stopReading();
  yield aWhile(context);
  readOn();
}

/** The process loses its links while it admits no further client. */
function* limitConnections(context: FaultContext): Steps {
  const { random, world } = context;
  const { machines, network } = world.whole;
  const host = pick(random, [...machines, ...world.gateways]);
  configure(host, "protected-mode", "no");
  const ends = [
    beginLimit(context, host, ["maxclients", "1", "10000"]),
    beginCause(context, "server", [host]),
  ];
  for (const { name } of [...machines, ...world.gateways].filter((other) => other !== host))
    while (network.breakOne(new Set([host.name, name])));
  yield aWhile(context);
  for (const end of ends) end();
  yield 2 * aWhile(context);
}

function* limitBuffers(context: FaultContext): Steps {
  const { audience, random, world } = context;
  const target = pick(random, audience.targets());
  const host = [...world.whole.machines, ...world.gateways].find(({ name }) => name === target);
  const end = beginLimit(context, host, pick(random, bufferLimits));
  yield* sendLargeRequests(context, target);
  end();
}

/** Returns the function that removes the limit. */
function beginLimit(context: FaultContext, host, [option, low, usual]: readonly string[]): () => void {
  recordFault(context, option, [host], `(${low})`);
  const end = beginCause(context, "client limit", [host]);
  configure(host, option, low);
  return () => {
    configure(host, option, usual);
    end();
  };
}

/** A process that starts later has its usual options. */
function configure(host, option: string, value: string): void {
  const process = "serving" in host ? host : host.process;
  process?.run(() => {
    const error = process.config.set([option, value]);
    if (error !== null) throw new Error(`${host.name} refuses ${option} ${value}: ${error}`);
  });
}
