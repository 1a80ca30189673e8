// The clients of the simulator's history with all features, on real sockets. They talk to one shard of three nodes and to two gateways, while
// the nemesis strikes. A seed draws the commands, the settings and the faults, but does not repeat their timing.

import { SeededRandom } from "../../src/base/random.ts";
import { BunNetwork } from "../../src/peer/sockets/bun-network.ts";
import { systemClock } from "../../src/platform/system-clock.ts";
import { chance, pick } from "../differential/generator/values.ts";
import { CallSource } from "../sim/all-features/call-source.ts";
import { type Audience, Client } from "../sim/all-features/client.ts";
import { Causes, hasUnknownOutcome } from "../sim/all-features/deviations.ts";
import { Features, tierBudgets } from "../sim/all-features/features.ts";
import { describeOperation, timeoutMsOf } from "../sim/all-features/operation.ts";
import { Parts } from "../sim/all-features/parts.ts";
import { randomStream } from "../sim/random-stream.ts";
import { VirtualClient } from "../sim/world/virtual-client.ts";
import type { Place } from "../support/scenario.ts";
import { until } from "../support/until.ts";
import { Findings } from "./findings.ts";
import { Fleet } from "./fleet.ts";
import { Hands, type Schedule } from "./hands.ts";
import { judge } from "./logged-history.ts";

export interface AllFeaturesOptions {
  readonly place: Place;
  readonly seed: number;
  /** A seed leaves some of them out. Members never change, because the log of the first node is needed. */
  readonly schedules: readonly Schedule[];
  readonly durationMs: number;
}

/** These outlast all faults, so a gateway has to hide each fault of a node or a link. */
const gatewayFlags = ["--leader-wait-timeout", "120000", "--proxy-response-timeout", "120000"];
/** Nodes keep their usual timeouts: if a reset loses a write that a follower has forwarded, its client waits for `leader-wait-timeout`. */
const nodeFlags = ["--log-max-file-size", "0", "--script-max-steps", "100000000"];
const modes = [
  ["--standalone", "yes"],
  ["--follower-mode", "standalone"],
  ["--follower-proxy", "yes"],
];
const clientCount = 32;
const pace = { holdMs: [100, 1500], restMs: [500, 6000] } as const;
const gatewayPace = { holdMs: [50, 600], restMs: [50, 600] } as const;
const aftermathMs = 5000;
const sampleMs = 10;
/** At the end, a client leaves instead of waiting for a longer timeout. */
const awaitedTimeoutMsMax = 1000;
/** The cluster is at rest when nothing has been logged or received for so long. */
const quietMs = 1500;

export async function runAllFeatures({ place, seed, schedules, durationMs }: AllFeaturesOptions) {
  const random = randomStream(seed, "nemesis");
  const findings = new Findings();
  const source = new CallSource(random, {
    hasLargeValues: chance(random, 30),
    hasShards: false,
    // A run has few operations compared with the simulator's many seeds, and would otherwise miss stale reads.
    hasReaders: true,
  });
  const features = new Features(random, new Parts(), { hasShards: false, seesAllKeys: source.seesAllKeys });
  const flags = [...nodeFlags, ...pick(random, modes)];
  for (const [name, value] of Object.entries(features.settings)) flags.push(`--${name}`, value);
  if (features.hasTier) flags.push("--tier-memory", pick(random, tierBudgets));
  const fleet = await Fleet.form({ place, nodes: 3, flags, findings, isOneMachine: chance(random, 50) });
  for (const args of features.setUpCalls) {
    const reply = await fleet.machines[0].process.ask(...args);
    if (reply !== "OK") throw new Error(`${args.join(" ")} has got ${reply}`);
  }
  while (fleet.gateways.length < 2) await fleet.addGateway(place, gatewayFlags);
  await untilAllServe(fleet);
  const audience = audienceOf(fleet, random, findings, { source, features });
  const clients = Array.from(
    { length: clientCount },
    (_, at) => new Client(`client ${at + 1}`, audience, new SeededRandom(random.uint32())),
  );
  const causes = new Causes({ aftermathMs, catchUpMs: 0, isPatient: true });
  // On a busy machine, a link can time out or a leader can change at any time.
  causes.begin("server", "", 0);
  const sampler = setInterval(lossRecorder(fleet, causes), sampleMs);
  place.atEnd(() => {
    clearInterval(sampler);
    audience.isStopped = true;
  });
  const record = [];
  const hands = schedules
    .filter((schedule) => schedule === "gateway" || (schedule !== "member" && chance(random, 60)))
    .map((schedule) => {
      const own = { schedules: [schedule], pace: schedule === "gateway" ? gatewayPace : pace };
      return new Hands({ fleet, nodes: 3, seed, record, ...own });
    });
  for (const each of [...clients, ...hands]) each.start();
  await Bun.sleep(durationMs);
  const { connections } = audience;
  let writes = 0;
  try {
    await Promise.all(hands.map((hand) => hand.stop()));
    audience.isStopped = true;
    await fleet.calm();
    await untilAllServe(fleet);
    const digests = await untilAtRest(fleet, clients, audience);
    const lasting = connections.filter(({ endedMs }) => endedMs === Infinity);
    const endMs = Date.now();
    for (const client of clients) client.leave();
    for (const connection of lasting) connection.endedMs = endMs;
    await fleet.end();
    writes = judge({ causes, connections, digests, endMs, directory: fleet.machines[0].process.directory });
  } catch (error) {
    findings.add(`${error.stack}\n${error.cause ?? ""}`);
  }
  const all = connections.flatMap(({ operations }) => operations);
  if (!findings.isClean) {
    const lines = [...record.map((fault) => JSON.stringify(fault)), ...all.map(describeOperation)];
    await Bun.write(
      `${place.folder}/history.txt`,
      [`the faults' time 0 is ${performance.timeOrigin}`, ...lines].join("\n"),
    );
  }
  const unknown = all.filter(hasUnknownOutcome).length;
  const counts = { operations: all.length, unknown, writes, faults: record.length, ...causes.accepted };
  return { counts, findings: findings.list };
}

/** The world of the clients has the machine's clock and sockets in place of the virtual ones. */
function audienceOf(fleet: Fleet, random: SeededRandom, findings: Findings, { features, source }): Audience {
  const targets = [...fleet.gateways, ...(chance(random, 75) ? fleet.machines : [])];
  const sockets = new BunNetwork(systemClock);
  const connect = (target: string, _port: number, timeoutMs: number, handlers) => {
    const { port } = targets.find(({ name }) => name === target).process;
    const data = (chunk: Uint8Array): void => {
      try {
        handlers.data(chunk);
      } catch (error) {
        findings.add(String(error));
      }
    };
    sockets.connect("127.0.0.1", port, timeoutMs, { ...handlers, data });
  };
  const time = {
    get nowMs() {
      return Date.now();
    },
    after: systemClock.after,
  };
  const network = { of: () => ({ connect }) };
  const openSignatures = new Set<string>();
  // Stamps count whole milliseconds, so they could not tell a write from a like one that is sent right after its reply.
  openSignatures.delete = (signature) =>
    setTimeout(() => Set.prototype.delete.call(openSignatures, signature), 3);
  return {
    world: {
      time,
      machines: [],
      // The kernel resets a connection that gets bytes after it was closed.
      network: { abandon: () => undefined },
      connect: (target) => new VirtualClient(network, "client", target),
    },
    // Only the time of sending is known, and not which processes have a leader.
    arrivals: { expect: () => undefined },
    hasLeader: () => false,
    stretch: 1,
    halfClosing: 0,
    clients: [],
    revocations: [],
    quietTargets: new Set(),
    source,
    parts: new Parts(),
    connections: [],
    openSignatures,
    targets: () => targets.map(({ name }) => name),
    features,
    hearsAllShards: () => true,
    hasAllShardChannels: () => true,
    isPaused: false,
    isStopped: false,
    sentCount: 0,
  };
}

/** Returns a function that records, as causes, which processes have been down or paused since its last call. */
function lossRecorder({ gateways, machines }: Fleet, causes: Causes): () => void {
  const pids = new Map();
  const deathsMs = new Map();
  let lastMs = Date.now();
  return () => {
    const nowMs = Date.now();
    for (const machine of [...machines, ...gateways]) {
      const { name, process, state } = machine;
      const hasDied = state === "down" || pids.getOrInsert(machine, process.pid) !== process.pid;
      pids.set(machine, process.pid);
      if (hasDied) deathsMs.set(machine, nowMs);
      if (hasDied || state !== "running") causes.begin("loss", name, lastMs).toMs = nowMs;
    }
    if (machines.every((machine) => deathsMs.get(machine) >= nowMs - aftermathMs))
      causes.begin("restart", "", lastMs).toMs = nowMs;
    lastMs = nowMs;
  };
}

async function untilAllServe({ gateways, machines }: Fleet): Promise<void> {
  for (const { name, process } of [...machines, ...gateways])
    await until(`${name} serves`, async () => (await process.ask("EXISTS", "probe")) === 0);
}

/** Returns the nodes' digests. The only open operations are then blocked for ever, or wait behind such an operation. */
async function untilAtRest(
  fleet: Fleet,
  clients: readonly Client[],
  { connections }: Audience,
): Promise<string[]> {
  const stateNow = async () => [
    await fleet.digests(),
    connections.map(({ operations }) => operations.length),
  ];
  return until("the cluster is at rest", async () => {
    for (const client of clients)
      if (client.awaited !== null && timeoutMsOf(client.awaited) > awaitedTimeoutMsMax) client.leave();
    const awaited = clients.flatMap((client) => client.awaited ?? []);
    if (awaited.length > 0) throw new Error(`no reply: ${describeOperation(awaited[0])}`);
    const before = await stateNow();
    await Bun.sleep(quietMs);
    return Bun.deepEquals(before, await stateNow()) && before[0];
  });
}
