// The settings of the history with all features. Each only changes the odds of what a seed draws, so that some features meet more often.

export interface Setting {
  readonly shardCounts: readonly number[];
  readonly gatewayCounts: readonly number[];
  /** The options and the network are the usual ones, with which a failover takes milliseconds. */
  readonly isQuick?: true;
  /** By the name of a feature or a family of faults: in how many of 100 seeds it is on, in place of its usual share. */
  readonly percents: Readonly<Record<string, number>>;
}

const usual = { shardCounts: [1, 1, 1, 2, 2, 3], gatewayCounts: [0, 1, 2, 2] };
const brief = { "idle time": 0, "lasting faults": 0, upgrade: 0, "large values": 0, "slow clients": 0 };
const forGateways = { ...brief, "clients of nodes": 0, patience: 100, "tolerated faults": 100, storm: 0 };
const withoutOtherFaults = {
  "stalled gateway": 10,
  "memory taken": 5,
  "disk space taken": 5,
  "slow disks": 5,
  revocation: 20,
};
const forShards = { ...brief, migration: 100, "tolerated faults": 30, storm: 70, "cut between shards": 60 };

export const settings = {
  allFeatures: { ...usual, percents: {} },
  gateways: {
    shardCounts: [1, 1, 2, 3],
    gatewayCounts: [1, 2, 3],
    percents: {
      ...forGateways,
      "only muted leaders": 20,
      "large values": 25,
      user: 40,
      revocation: 100,
      notifications: 50,
    },
  },
  gatewayReads: {
    shardCounts: [1],
    gatewayCounts: [2, 3],
    isQuick: true,
    percents: {
      ...forGateways,
      ...withoutOtherFaults,
      "more nodes": 70,
      voters: 100,
      "only replaced leaders": 100,
      "calm before faults": 0,
      readers: 100,
      user: 50,
      revocation: 70,
    },
  },
  workers: {
    shardCounts: [1],
    gatewayCounts: [0, 1, 2, 2],
    percents: {
      ...brief,
      ...withoutOtherFaults,
      "few keys": 100,
      "clients of nodes": 80,
      "calm before faults": 90,
      readers: 10,
      "slow clients": 100,
      "cluster clients": 0,
      patience: 100,
      "tolerated faults": 100,
      "only replaced leaders": 25,
      "only muted leaders": 35,
      "follow-ups": 80,
      "stalled gateway": 40,
      "idle time": 50,
      "frozen process": 100,
      storm: 0,
    },
  },
  shards: {
    shardCounts: [2, 2, 2, 3],
    gatewayCounts: [0],
    percents: {
      ...forShards,
      "cluster clients": 100,
      archive: 60,
      "skewed shard": 80,
      "search workload": 35,
      definitions: 80,
    },
  },
  crossShard: {
    shardCounts: [2, 3],
    gatewayCounts: [0, 0, 1],
    percents: {
      ...forShards,
      "cluster clients": 0,
      "large values": 10,
      "feed workload": 30,
      "pipelines of scripts": 50,
      pins: 50,
      notifications: 50,
    },
  },
  witnesses: {
    shardCounts: [1],
    gatewayCounts: [0, 1],
    percents: { ...brief, witness: 100, "more nodes": 35, "tolerated faults": 30, storm: 100 },
  },
  liveness: {
    shardCounts: [1, 1, 2, 3],
    gatewayCounts: [1, 2],
    percents: { ...brief, "lasting faults": 100, witness: 50, "more nodes": 35, "tolerated faults": 30 },
  },
} satisfies Record<string, Setting>;
