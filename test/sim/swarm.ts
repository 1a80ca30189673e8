// What one seed plays with: the size of the cluster, its settings, the character of its network and disks, and the kinds
// of faults that strike, with their weights. Kinds are left out at random (swarm testing: Groce et al., "Swarm Testing",
// ISSTA 2012), because faults of one kind often keep those of another from getting anywhere.
//
// With `quorum-reads lease` clocks keep to what that asks of them. Left out on purpose are `quorum-reads no` and `log-fsync no`: they promise less.

import type { SeededRandom } from "../../src/base/random.ts";
import { randomStream } from "./random-stream.ts";
import { type FaultKind, faultKinds } from "./faults/fault-kinds.ts";
import type { DiskSpeed } from "./world/virtual-machine.ts";
import { type NetworkCharacter, usualNetwork } from "./world/virtual-network.ts";
import type { Settings } from "./world/virtual-process.ts";

export interface Swarm {
  readonly machines: number;
  /** The name of the machine with `role witness`, if there is one. */
  readonly witness?: string;
  readonly settings: Settings;
  /** Machines whose followers pass commands on. */
  readonly proxies: ReadonlySet<string>;
  readonly network: NetworkCharacter;
  readonly diskSpeed: DiskSpeed;
  readonly tearsSectors: boolean;
  readonly clients: number;
  /** Kinds that strike, with their weights. */
  readonly faults: ReadonlyMap<FaultKind, number>;
  /** Longest pause between two faults. */
  readonly faultPauseMsMax: number;
  readonly safetyMs: number;
  /** The slowest and the fastest clock that a machine may have for a while. */
  readonly clockRates: readonly [number, number];
  /** The cluster begins with builds of feature level 1, and whoever starts again has been upgraded. */
  readonly isUpgraded: boolean;
  /** After the faults, the cluster has to keep working with slow disks (slow-disk-trial.ts). */
  readonly triesSlowDisks: boolean;
  readonly electionTimeoutMs: number;
  readonly responseTimeoutMs: number;
  readonly connectionTimeoutMs: number;
}

/** Their ratio is just below what reads by lease take (src/raft/lease.ts). */
const leaseClockRates = [0.9, 1.12] as const;
export const anyClockRates = [0.5, 2] as const;

export function drawSwarm(seed: number, kinds: readonly FaultKind[] = faultKinds): Swarm {
  const draw = new Draw(randomStream(seed, "swarm"));
  const electionTimeoutMs = draw.between(150, 1000);
  const responseTimeoutMs = draw.between(100, 2 * electionTimeoutMs);
  const connectionTimeoutMs = draw.between(100, 800);
  const machines = draw.of([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7]);
  const readsByLease = new Draw(randomStream(seed, "leases")).chance(50);
  return {
    machines,
    electionTimeoutMs,
    responseTimeoutMs,
    connectionTimeoutMs,
    settings: {
      // Keeps machines that are to join from a foreign node at a member's address (network-faults.ts).
      "cluster-name": "simulated",
      "election-timeout": String(electionTimeoutMs),
      "request-timeout": String(draw.between(electionTimeoutMs / 10, electionTimeoutMs / 3)),
      "response-timeout": String(responseTimeoutMs),
      "connection-timeout": String(connectionTimeoutMs),
      "reconnect-interval": String(draw.between(5, 100)),
      "periodic-interval": String(draw.between(10, electionTimeoutMs / 4)),
      "leader-wait-timeout": String(draw.of([100, 500, 1500, 3000])),
      "proxy-response-timeout": String(draw.of([300, 1000, 4000])),
      "append-req-max-count": String(draw.between(1, 4)),
      "append-req-max-size": draw.of(["1", "200", "1kb", "64kb", "2mb"]),
      // Mostly so small that whoever was away for a moment needs a snapshot.
      "log-segment-size": draw.of(["4kb", "4kb", "4kb", "4kb", "16kb", "16kb", "256kb"]),
      "log-max-file-size": draw.of(["1kb", "1kb", "1kb", "4kb", "4kb", "16kb", "1mb"]),
      "snapshot-req-max-count": draw.of(["1", "3", "32"]),
      "snapshot-req-max-size": draw.of(["300", "2kb", "64kb"]),
      "max-uncommitted-size": draw.of(["1mb", "256mb"]),
      "shutdown-drain-timeout": String(draw.of([0, 300])),
      repair: draw.of(["yes", "yes", "no"]),
      "quorum-reads": readsByLease ? "lease" : "yes",
    },
    proxies: drawProxies(draw),
    network: drawNetwork(draw, electionTimeoutMs),
    diskSpeed: {
      backgroundMsMax: draw.of([0.2, 2, 10]),
      loopMsMax: draw.of([0, 0.5, 2, 5]),
      snapshotStepMsMax: draw.of([1, 10, 50]),
    },
    tearsSectors: draw.chance(50),
    clients: draw.between(1, 5),
    faults: drawFaults(draw, kinds),
    faultPauseMsMax: draw.of([100, 200, 400, 1000]),
    safetyMs: draw.between(800, 2500),
    clockRates: readsByLease ? leaseClockRates : anyClockRates,
    isUpgraded: draw.chance(20),
    triesSlowDisks: kinds.includes("slow-disks") && seed % slowDisksEvery === 0,
  };
}

/** The same with two or four data nodes and a witness, which needs the newest feature level. */
export function withWitness(swarm: Swarm, seed: number): Swarm {
  const draw = new Draw(randomStream(seed, "witness"));
  const machines = draw.of([3, 3, 5]);
  const settings = { ...swarm.settings, "witness-log-size": draw.of(["64kb", "1gb"]) };
  return { ...swarm, machines, witness: `n${machines}`, settings, isUpgraded: false };
}

const machinesMax = 12;
const slowDisksEvery = 5;

function drawProxies(draw: Draw): Set<string> {
  const percent = draw.of([0, 50, 100]);
  const proxies = new Set<string>();
  for (let number = 1; number <= machinesMax; number++) if (draw.chance(percent)) proxies.add(`n${number}`);
  return proxies;
}

function drawNetwork(draw: Draw, electionTimeoutMs: number): NetworkCharacter {
  return {
    ...usualNetwork,
    // A round trip is well below the election timeout, or the cluster would be set up wrongly.
    delayMsMax: draw.of([0.2, 0.5, 2, electionTimeoutMs / 30]),
    slowEvery: draw.of([0, 100, 500]),
    slowMsMax: electionTimeoutMs / draw.of([5, 20]),
    lossEvery: draw.of([0, 0, 0, 1000, 100]),
    cutEvery: draw.of([0, 4, 4, 2]),
    pipeBytes: draw.of([300, 4096, 65_536]),
    lateMsMax: draw.of([1, 100, 3 * electionTimeoutMs]),
    duplicateEvery: draw.of([0, 0, 20]),
  };
}

function drawFaults(draw: Draw, kinds: readonly FaultKind[]): Map<FaultKind, number> {
  const faults = new Map<FaultKind, number>();
  const percent = draw.of([15, 30, 60, 100]);
  for (const kind of kinds) if (draw.chance(percent)) faults.set(kind, draw.of([1, 2, 5]));
  return faults;
}

class Draw {
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** An integer in [`low`, `high`]. */
  between(low: number, high: number): number {
    const [from, to] = [Math.ceil(low), Math.floor(high)];
    return from + this.#random.below(to - from + 1);
  }

  of<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }

  chance(percent: number): boolean {
    return this.#random.below(100) < percent;
  }
}
