// Everything that must hold before a change is taken, in order of speed. Closes with one line: `N passed, N failed`. A stage without
// tests counts as one check.

import {
  helmLeftOut,
  leftOut,
  otherPrograms,
  platformsLeftOut,
  releasesLeftOut,
  s3LeftOut,
} from "./comparisons.ts";
import { hardlyCompiling, lateCompiling, lessCompiling, withinRunner } from "./runtime-settings.ts";
import { check, inParallel, nodesFolder, removeNodesFolder, seedFlags, tests } from "./stage-commands.ts";
import { runStages, type Stage } from "./stages.ts";
import { upgradesLeftOut } from "./support/history.ts";
import { sized } from "./support/long-tests.ts";

import { testFiles } from "./test-files.ts";

/** The simulated tests include a few histories, and CI runs more of each kind: proofs.ts. */
const seeds = seedFlags({
  cluster: 24,
  allFeatures: 30,
  machines: 20,
  witnesses: 10,
  replacements: 4,
  shards: 10,
  crossShard: 30,
  gateways: 30,
  gatewayReads: 20,
  workers: 20,
  liveness: 12,
});
const simulatorStages = sized<readonly Stage[]>({
  quick: [],
  long: [{ name: "simulator", run: () => check(["test/sim/simulate.ts", ...seeds], withinRunner) }],
});

const inMemory = { TMPDIR: nodesFolder };

/** `npm test` leaves the less common scenarios, and most timed ones, to CI: proofs.ts. */
const scenarioStages = sized<readonly Stage[]>({
  quick: [
    {
      name: "scenarios",
      run: () =>
        tests("scenarios", [...testFiles.commonScenarios, ...inParallel(4)], {
          ...hardlyCompiling,
          ...inMemory,
        }),
    },
  ],
  long: [
    {
      name: "scenarios",
      run: () =>
        tests("scenarios", [...testFiles.smallScenarios, ...inParallel(3)], {
          ...lateCompiling,
          ...inMemory,
        }),
    },
    {
      name: "large scenarios",
      run: () =>
        tests("large-scenarios", [...testFiles.largeScenarios, ...inParallel(3)], {
          ...lessCompiling,
          ...inMemory,
        }),
    },
    { name: "timed", run: () => tests("timed", testFiles.timedInMemory, inMemory) },
  ],
});

const stages: readonly Stage[] = [
  { name: "types", run: () => check(["check", "--no-script"]) },
  // What runs in browsers knows them, and nothing else does.
  { name: "page types", run: () => check(["check", "--no-script", "-p", "src/web/console/page"]) },
  { name: "lint", run: () => check(["test/tidy/lint.ts"]) },
  {
    name: "format",
    run: () => check(["fmt", "--no-script", "--check", "src", "test", "build.ts"]),
  },
  // One worker more than there are processors, of two: some of these tests wait.
  {
    name: "unit",
    run: () => tests("unit", [...testFiles.unit, ...inParallel(3)], { ...withinRunner, ...inMemory }),
  },
  {
    name: "simulated",
    run: () => tests("simulated", [...testFiles.simulated, "--parallel", "--no-isolate"], withinRunner),
  },
  ...simulatorStages,
  { name: "build", run: () => check(["build.ts"]) },
  ...scenarioStages,
  { name: "on disk", run: () => tests("on-disk", testFiles.timedOnDisk) },
];

const isWell = runStages(stages, {
  print: (line) => console.log(line),
  nowMs: () => Bun.nanoseconds() / 1e6,
  leftOut: [
    ...leftOut(otherPrograms),
    ...releasesLeftOut(),
    ...s3LeftOut(),
    ...helmLeftOut(),
    ...upgradesLeftOut(),
    ...platformsLeftOut(),
    ...sized({ quick: ["npm run test:proofs has the slower tests, and more simulator seeds."], long: [] }),
  ],
});
removeNodesFolder();
process.exit(isWell ? 0 : 1);
