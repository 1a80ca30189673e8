// What a seed draws before its cluster starts: the shape, the options, the network and the clients' commands.

import type { SeededRandom } from "../../../src/base/random.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { boundaryOf } from "../aged-cluster.ts";
import { pathFaults } from "../lasting/path-faults.ts";
import { electionMs, timeouts as lastingTimeouts } from "../lasting/progress-check.ts";
import { drawSwarm, type Swarm } from "../swarm.ts";
import { usualDiskSpeed } from "../world/virtual-machine.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import { CallSource } from "./call-source.ts";
import { Features } from "./features.ts";
import type { Parts } from "./parts.ts";
import type { Setting } from "./settings.ts";

export type Plan = ReturnType<typeof drawPlan>;

/** The length of a history is a multiple of the election timeout, and its cost grows with that. */
const electionTimeoutMsMax = 400;
/** Long enough for several elections on a network that loses packets. */
export const patienceMs = 15_000;
const patientTimeouts = {
  "leader-wait-timeout": String(patienceMs),
  "proxy-response-timeout": String(patienceMs),
};
const bytesPerMsMin = 100;
const standaloneModes = [{ "follower-mode": "standalone" }, { standalone: "yes" }, { standalone: "yes" }];
const clusterModes = [{}, { "follower-proxy": "yes" }];

export function drawPlan(
  random: SeededRandom,
  parts: Parts,
  { gatewayCounts, isQuick, shardCounts }: Setting,
) {
  const draw = (name: string, percent: number): boolean => parts.draws(random, name, percent);
  const shardCount = pick(random, shardCounts);
  const gatewayCount = pick(random, gatewayCounts);
  const hasShards = shardCount > 1;
  /** The history ends with faults that are not repaired, which need the usual options and network. */
  const isLasting = gatewayCount > 0 && draw("lasting faults", 6);
  const pathFault = isLasting && chance(random, 35) ? pick(random, pathFaults) : undefined;
  const hasLargeValues = draw("large values", 15);
  const isForUpgrade = !isLasting && draw("upgrade", 12);
  /** The nodes redirect or forward commands as in Redis Cluster, and refuse those for several slots. */
  const hasClusterClients = !isLasting && draw("cluster clients", 25);
  const source = new CallSource(random, {
    hasShards,
    hasLargeValues,
    isForUpgrade,
    meetsMaxmemory: !isForUpgrade && !isLasting && chance(random, 20),
    hasForeignKeys: isLasting || chance(random, 60),
    keepsToSlots: hasClusterClients && hasShards,
    hasReaders: draw("readers", 30),
    hasFewKeys: draw("few keys", 15),
  });
  const features = new Features(random, parts, {
    hasShards,
    isLasting,
    mayPin: !hasClusterClients,
    seesAllKeys: source.seesAllKeys,
  });
  const swarm = swarmOf(random, { hasLargeValues, hasShards, isUsual: isLasting || isQuick === true });
  const isPatient = !isLasting && draw("patience", 70);
  const shortTimeouts = {
    "leader-wait-timeout": pick(random, ["100", "500"]),
    "proxy-response-timeout": pick(random, ["1000", "4000"]),
  };
  const timeouts = isLasting ? lastingTimeouts : isPatient ? patientTimeouts : shortTimeouts;
  const hasWitness = draw("witness", 20);
  const nodeSettings = {
    ...swarm.settings,
    ...timeouts,
    ...features.settings,
    ...pick(random, hasClusterClients ? clusterModes : standaloneModes),
    ...(hasWitness && !isLasting && { "witness-log-size": pick(random, ["64kb", "1gb"]) }),
    ...(pathFault === "new-addresses" && { "protected-mode": "no" }),
    ...(draw("cluster password", 15) && { "cluster-user": "node", "cluster-password": "of-nodes" }),
    // A script that reads all large values takes a million steps for that, and may take a tenth of these.
    "script-max-steps": "90000000",
  };
  const hasMoreNodes = !hasShards && draw("more nodes", 20);
  /** As in aged-cluster.ts. */
  const boundary = isForUpgrade || isLasting ? null : boundaryOf(random.below(1000));
  return {
    ...{
      shardCount,
      gatewayCount,
      hasWitness,
      hasClusterClients,
      hasLargeValues,
      isLasting,
      pathFault,
      isPatient,
    },
    ...{ features, source, swarm, timeouts, nodeSettings },
    nodeCount: !hasMoreNodes ? 3 : isLasting ? 5 : pick(random, [4, 5]),
    usesNodes: gatewayCount === 0 || draw("clients of nodes", 60),
    boundary,
    /** The shards find each other and share the slots by themselves, as with `--processes`. */
    areSiblings: hasShards && !isLasting && boundary === null && draw("siblings", 25),
    stretch: draw("slow clients", 65) ? pick(random, [2, 3]) : 1,
  };
}

function swarmOf(random: SeededRandom, { hasLargeValues, hasShards, isUsual }): Swarm {
  let swarm: Swarm;
  do swarm = drawSwarm(random.uint32());
  while (swarm.electionTimeoutMs > electionTimeoutMsMax);
  if (isUsual) return withUsualOptions(swarm);
  if (chance(random, 40)) swarm = withLastingLinks(swarm);
  if (hasShards) swarm = withEnoughThroughput(swarm);
  return hasLargeValues ? forLargeValues(swarm) : swarm;
}

/** Those of a `VirtualWorld`. */
function withUsualOptions(swarm: Swarm): Swarm {
  return {
    ...swarm,
    ...{ electionTimeoutMs: electionMs, responseTimeoutMs: 400, connectionTimeoutMs: 500 },
    ...{ network: usualNetwork, diskSpeed: usualDiskSpeed },
    settings: { "election-timeout": String(electionMs) },
  };
}

/** With this `response-timeout`, links outlast every stall. */
function withLastingLinks(swarm: Swarm): Swarm {
  return { ...swarm, responseTimeoutMs: 1300, settings: { ...swarm.settings, "response-timeout": "1300" } };
}

/** On a slower line the clients send more cross-shard transactions than it carries, so that some take minutes and then time out. */
function withEnoughThroughput({ network, ...swarm }: Swarm): Swarm {
  const pipeBytes = Math.max(network.pipeBytes, Math.ceil(network.delayMsMax * bytesPerMsMin));
  return { ...swarm, network: { ...network, pipeBytes } };
}

/** The tiny windows of the swarm would make a large value take minutes. */
function forLargeValues(swarm: Swarm): Swarm {
  const settings = {
    "snapshot-req-max-size": "64kb",
    "log-max-file-size": "1mb",
    "max-uncommitted-size": "256mb",
  };
  const network = { ...swarm.network, pipeBytes: 2 ** 20, lossEvery: 0 };
  return { ...swarm, settings: { ...swarm.settings, ...settings }, network };
}
