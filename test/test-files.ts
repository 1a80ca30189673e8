// Which test files each stage of `npm test` and of `npm run test:proofs` has. The paths begin with `./`, as `bun test` needs them.

import { Glob } from "bun";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dir, "..");

/** The folders of the tests that run whole nodes in the runner, under virtual time. */
const simulatedFolders = "{sim,jepsen,hostile,raft}";

/** The scenarios of `npm test`: what nearly every user does with the executable. CI runs the others. */
const commonScenarios = [
  "docs",
  "cluster/{tour,startup,failover,membership,tokens,backup,snapshot,subcommands,upgrade}",
  "clients/{clients,proxy,pubsub,scripts,transactions,waiting,standalone,users,sentinel,reply-order}",
  "clients/{info,interleaved,messages,protocol-errors,sessions}.oracle",
  "cross-shard/differential",
  "data/{differential,expiry,following}",
  "faults/{nemesis,disk-full}",
  "gateway/{differential,failover}",
  "http/protocol",
  "operators/{cli,help,metrics}",
  "unattended/witness",
];

const memorySweep = "memory-sweep/*";

/** In `npm run test:long`, the processes of these scenarios are busy for minutes, or have little memory. The slowest come first. */
const largeScenarios = [
  memorySweep,
  "faults/small-machines",
  "cross-shard/{whole-scripts,differential}",
  "cluster/{platforms,released-results,recover-shards}",
  "data/tier",
  "gateway/{differential,failover}",
  "clients/interleaved.oracle",
  "redis-replicas/random-load",
  "faults/halt-upgrade",
  "data/{checkpoints,tier-features,large-documents}",
  "cross-shard/{keyless,search}",
  "unattended/witness-size",
  "faults/{out-of-memory,memory-left,large-replies,eviction,maxmemory}",
  "cluster/upgrade-pipelines",
];

/** The scenarios that take longest. They start first, so that a stage does not end with one file running and a core idle. */
const slowScenarios = [
  ...largeScenarios,
  "guide/guide",
  "cluster/release",
  "cross-shard/pinned-databases",
  "archive/disaster",
  "cluster/deployment",
  "cross-shard/{recovery,resharding,change-feed}",
  "docs",
  "cluster/{token*,upgrade*,failover,processes,shards,startup}",
  "unattended/{one-address,witness-features}",
  "gateway/lines",
  "archive/accident",
  "clients/{applications,standalone,cluster-clients,restarting-workers}",
  "data/{following-servers,redis-data}",
  "faults/{names,nemesis,tls-input}",
  "operators/{restart,cluster-disabled,console,procedures}",
];

const simulated = filesAt(`${simulatedFolders}/**/*`);
/** Their busy nodes must keep their leader, so they have the machine to themselves. */
const timed = filesAt("integration/timed/*");
/** The others have election timeouts that are shorter than a slow sync, and their files in memory. */
const timedOnDisk = filesAt("integration/timed/fairness");
const scenarios = without(filesAt("integration/**/*"), timed);
const common = scenariosAt(commonScenarios);
const large = scenariosAt(largeScenarios);

export const testFiles = {
  unit: without(filesAt("**/*"), [...simulated, ...scenarios, ...timed, ...filesAt("bench/timed/**/*")]),
  simulated,
  scenarios,
  commonScenarios: common,
  otherScenarios: without(scenarios, common),
  memorySweep: scenariosAt([memorySweep]),
  largeScenarios: large,
  smallScenarios: without(scenarios, large),
  slowScenarios: scenariosAt(slowScenarios),
  timedInMemory: without(timed, timedOnDisk),
  timedOnDisk,
} as const;

/** Those of `files` that may define long tests. */
export function withLongTests(files: readonly string[]): string[] {
  return files.filter((file) =>
    /^import .*\blong\b.*long-tests\.ts/m.test(readFileSync(join(root, file), "utf8")),
  );
}

function scenariosAt(patterns: readonly string[]): string[] {
  return patterns.flatMap((pattern) => filesAt(`integration/${pattern}`));
}

function filesAt(pattern: string): string[] {
  const glob = new Glob(`test/${pattern}.test.ts`);
  const files = Array.from(glob.scanSync(root), (file) => `./${file}`);
  if (files.length === 0) throw new Error(`no test file matches ${pattern}`);
  return files.toSorted();
}

function without(files: readonly string[], others: readonly string[]): string[] {
  return files.filter((file) => !others.includes(file));
}
