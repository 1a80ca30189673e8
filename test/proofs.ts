// `npm run test:proofs`: the tests that `npm test` leaves out for their time, fixed simulator seeds of every kind, and planted bugs. CI
// runs it after `npm test`. Closes with one line: `N passed, N failed`.

import { hardlyCompiling, lateCompiling, withinRunner } from "./runtime-settings.ts";
import { check, inParallel, nodesFolder, removeNodesFolder, seedFlags, tests } from "./stage-commands.ts";
import { runStages } from "./stages.ts";
import { longMark } from "./support/long-tests.ts";
import { testFiles, withLongTests } from "./test-files.ts";

/** How many seeds of each kind of history run (sim/history-kinds.ts). */
const seeds = seedFlags({
  cluster: 40,
  allFeatures: 9,
  machines: 15,
  witnesses: 4,
  witnessMachines: 4,
  replacements: 4,
  shards: 3,
  crossShard: 4,
  corruption: 10,
  gateways: 2,
  gatewayReads: 1,
  workers: 2,
  liveness: 1,
  memberLiveness: 10,
});

/** Those that are found in a few seconds, and three for the history with all features. `npm run sim -- --mutants` hunts all. */
const plantedBugs = [
  "acknowledge-before-sync",
  "count-own-unsynced",
  "vote-before-sync",
  "vote-in-one-copy",
  "entries-before-term",
  "forget-vote-on-restart",
  "cut-log-in-the-middle",
  "segment-without-directory-sync",
  "vote-for-shorter-log",
  "commit-earlier-term",
  "no-pre-vote",
  "promote-early",
  "count-learners",
  "read-without-empty-entry",
  "unconfirmed-read",
  "join-closed-round",
  "read-index-unconfirmed",
  "lease-from-answer",
  "lease-beyond-promise",
  "lease-after-transfer",
  "promise-forgotten-on-restart",
  "promise-ends-with-link",
  "promise-does-not-bind-itself",
  "copy-takes-address",
  "history-not-compared",
  "own-clock-stamps",
  "future-time-looks-healthy",
  "piece-in-doubt",
  "abandoned-keys-stay",
  "slot-granted-twice",
  "admitted-by-hearsay",
  "admitted-by-departure",
  "takeover-by-backup",
  "takeover-keeps-fence",
  "old-shard-serves-first",
  "old-shard-not-told",
  "snapshot-without-versions",
  "tier-without-checksum",
  "tier-moves-dead-value",
  "tier-drops-changed-value",
  "segment-not-synced",
  "segment-deleted-early",
  "script-half-applied",
  "loss-forgets-answered-writes",
  "invalidation-lost",
  "gateway-resends-unasked",
  "confirmation-before-read",
  "vanished-address-kept",
  "witness-acknowledges-unstored",
  "former-member-bootstraps",
  "witness-stays-leader",
  "voter-exits-with-vote",
  "replacement-in-one-entry",
];
const seedsPerBugMax = 200;

const simulate = (args) => check(["test/sim/simulate.ts", ...args], withinRunner);

/** Commands, failovers, and the counts of work and allocations run with the compiler as users have it. */
const isAsShipped = (file) =>
  /^\.\/test\/(commands\/growth|server\/allocation|integration\/.*(failover|differential|applications|nemesis|\bcommands))/.test(
    file,
  );
const isOptimizedLess = (file) => !isAsShipped(file);

const inMemory = { TMPDIR: nodesFolder };
const withLong = { ...inMemory, LONG_TESTS: "small" };

/** The long tests of these files, without the plain ones. */
function longTests(name, files, environment) {
  const args = [...withLongTests(files), `--test-name-pattern=${longMark}`, ...inParallel(3)];
  return tests(name, args, { ...environment, ...withLong });
}

const inRunner = [...testFiles.unit, ...testFiles.simulated];
const shippedFiles = [...testFiles.unit, ...testFiles.scenarios].filter(isAsShipped);
const otherScenarios = testFiles.otherScenarios.filter(isOptimizedLess);

const hunt = () =>
  simulate([
    "--mutants",
    "--seeds",
    String(seedsPerBugMax),
    // If one of these fails, so does its own stage.
    ...seeds,
    ...plantedBugs.flatMap((name) => ["--only", name]),
  ]);

const stages = [
  { name: "long unit", run: () => longTests("long-unit", inRunner.filter(isOptimizedLess), withinRunner) },
  { name: "simulator", run: () => simulate(seeds) },
  { name: "planted bugs", run: hunt },
  { name: "protections", run: () => check(["test/jepsen/prove.ts"], withinRunner) },
  { name: "build", run: () => check(["build.ts"]) },
  {
    name: "scenarios",
    run: () =>
      tests("other-scenarios", [...otherScenarios, ...inParallel(4)], { ...hardlyCompiling, ...inMemory }),
  },
  {
    name: "long",
    run: () => longTests("long-scenarios", testFiles.scenarios.filter(isOptimizedLess), lateCompiling),
  },
  { name: "as shipped", run: () => tests("as-shipped", [...shippedFiles, ...inParallel(3)], withLong) },
  { name: "timed", run: () => tests("timed", testFiles.timedInMemory, inMemory) },
];
const isWell = runStages(stages, { print: console.log, nowMs: () => Bun.nanoseconds() / 1e6, leftOut: [] });
removeNodesFolder();
process.exit(isWell ? 0 : 1);
