// The kinds of random histories: how one is run, and the flags of simulate.ts that choose it.

import { messageOf } from "../../src/base/message-of.ts";
import { runRandomMoves } from "../shard-state/random-moves.ts";
import { runRandomMerges } from "../shard-state/random-merges.ts";
import { resultWithout, runSeed, type SeedResult } from "./history.ts";
import { runMachineSeed, runReplacementSeed, runWitnessMachineSeed } from "./machines/machine-history.ts";
import { runMemberLivenessSeed } from "./lasting/member-history.ts";
import { runCorruptionSeed } from "./corruption-history.ts";
import { type AllFeaturesOptions, runAllFeaturesSeed } from "./all-features/history.ts";

interface Kind {
  readonly run: (...args: Parameters<typeof runSeed>) => SeedResult | Promise<SeedResult>;
  /** Null for the histories of bare logs, in test/shard-state. They only serve the hunt for planted bugs. */
  readonly flags: readonly string[] | null;
}

export const historyKinds = {
  cluster: { run: runSeed, flags: [] },
  allFeatures: { run: withSetting("allFeatures"), flags: ["all-features"] },
  machines: { run: runMachineSeed, flags: ["machines"] },
  witnesses: { run: withSetting("witnesses"), flags: ["witnesses"] },
  witnessMachines: { run: runWitnessMachineSeed, flags: ["witnesses", "machines"] },
  replacements: { run: runReplacementSeed, flags: ["replacements"] },
  shards: { run: withSetting("shards"), flags: ["shards"] },
  crossShard: { run: withSetting("crossShard"), flags: ["cross-shard"] },
  corruption: { run: runCorruptionSeed, flags: ["corruption"] },
  gateways: { run: withSetting("gateways"), flags: ["gateways"] },
  gatewayReads: { run: withSetting("gatewayReads"), flags: ["gateway-reads"] },
  workers: { run: withSetting("workers"), flags: ["workers"] },
  liveness: { run: withSetting("liveness"), flags: ["liveness"] },
  memberLiveness: { run: runMemberLivenessSeed, flags: ["liveness", "machines"] },
  logs: { run: (seed) => runBare(seed, runRandomMoves), flags: null },
  shardedClusters: { run: (seed) => runBare(seed, runRandomMerges), flags: null },
} satisfies Record<string, Kind>;

export type HistoryKind = keyof typeof historyKinds;

function withSetting(setting: AllFeaturesOptions["setting"]): Kind["run"] {
  return (seed, options) => runAllFeaturesSeed(seed, { ...options, setting });
}

function runBare(seed: number, history: (seed: number) => unknown): SeedResult {
  try {
    history(seed);
    return resultWithout(seed, null);
  } catch (error) {
    return resultWithout(seed, messageOf(error));
  }
}
