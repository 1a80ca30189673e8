// Everything that must hold before a change is taken, in order of speed. Closes with one line: `N passed, N failed`. A stage without
// tests counts as one check.

import { Glob } from "bun";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  helmLeftOut,
  leftOut,
  otherPrograms,
  platformsLeftOut,
  releasesLeftOut,
  s3LeftOut,
} from "./comparisons.ts";
import { hardlyCompiling, lessCompiling, withinRunner } from "./runtime-settings.ts";
import { check, nodesFolder, removeFolders, reports, root, tests } from "./stage-commands.ts";
import { runStages, type Stage } from "./stages.ts";
import { upgradesLeftOut } from "./support/history.ts";
import { sized } from "./support/long-tests.ts";

/** Tests in which busy nodes must keep their leader have the machine to themselves. */
const timed = "test/integration/timed/*.test.ts";
/** This one has its files on a disk. The others have election timeouts that are shorter than a slow sync. */
const timedOnDisk = "test/integration/timed/fairness.test.ts";
const timedInMemory = [...new Glob(timed).scanSync(root)].filter((file) => file !== timedOnDisk).sort();

/** Tests that run whole nodes in this process, under virtual time. */
const simulated = ["sim", "jepsen", "hostile", "raft"];

/** The simulator's runs. The simulated tests include a few histories, and CI runs more of each kind: proofs.ts. */
const simulations = sized<Readonly<Record<string, readonly string[]>>>({
  quick: {},
  long: {
    simulator: ["--seeds", "24"],
    machines: ["--machines", "--seeds", "20"],
    witnesses: ["--witnesses", "--seeds", "10"],
    replacements: ["--replacements", "--seeds", "4"],
    shards: ["--shards", "--seeds", "10"],
    "cross-shard": ["--cross-shard", "--seeds", "30"],
    gateways: ["--gateways", "--seeds", "12"],
    liveness: ["--liveness", "--seeds", "12"],
  },
});

/** The integration tests that take longest start first, so that the stage does not end with one file running and a core idle. */
const slowFiles = [
  "data/{redis-data,following,following-servers}",
  "archive/accident",
  "clients/{applications,standalone,cluster-clients,interleaved.oracle}",
  "cluster/{failover,processes,shard-backup,shards,startup,upgrade,rejoin}",
  "cross-shard/{change-feed,differential,keyless,resharding,search}",
  "redis-replicas/random-load",
  "faults/{names,nemesis,tls-input}",
  "operators/{console,procedures}",
];

const slowFirst = `--timings=${writeTimings()}`;

const stages: readonly Stage[] = [
  { name: "types", run: () => check(["check", "--no-script"]) },
  // What runs in browsers knows them, and nothing else does.
  { name: "page types", run: () => check(["check", "--no-script", "-p", "src/web/console/page"]) },
  { name: "lint", run: () => check(["test/tidy/lint.ts"]) },
  {
    name: "format",
    run: () => check(["fmt", "--no-script", "--check", "src", "test", "build.ts"]),
  },
  {
    name: "unit",
    run: () =>
      tests(
        "unit",
        [
          // One more than there are processors, of two: some tests wait for what takes its time.
          "--parallel=3",
          "--no-isolate",
          `--path-ignore-patterns=test/{integration,bench/timed,${simulated.join(",")}}/**`,
        ],
        { ...withinRunner, TMPDIR: nodesFolder },
      ),
  },
  {
    name: "simulated",
    run: () =>
      tests(
        "simulated",
        ["--parallel", "--no-isolate", ...simulated.map((name) => `./test/${name}/`)],
        withinRunner,
      ),
  },
  ...Object.entries(simulations).map(([name, args]) => ({
    name,
    run: () => check(["test/sim/simulate.ts", ...args], withinRunner),
  })),
  { name: "build", run: () => check(["build.ts"]) },
  {
    name: "integration",
    run: () =>
      tests(
        "integration",
        [
          "./test/integration/",
          `--parallel=${sized({ quick: 4, long: 3 })}`,
          slowFirst,
          "--no-isolate",
          `--path-ignore-patterns=${timed}`,
        ],
        {
          ...sized<Record<string, string>>({ quick: hardlyCompiling, long: lessCompiling }),
          TMPDIR: nodesFolder,
        },
      ),
  },
  { name: "timed", run: () => tests("timed", timedInMemory.map(pathOf), { TMPDIR: nodesFolder }) },
  { name: "on disk", run: () => tests("on-disk", [pathOf(timedOnDisk)]) },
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
  ],
});
removeFolders();
process.exit(isWell ? 0 : 1);

/** Writes the durations by which `bun test` orders files; only their order matters. Returns the path. */
function writeTimings(): string {
  const slow = slowFiles.map((pattern) => new Glob(`test/integration/${pattern}.test.ts`));
  const files: Record<string, number> = {};
  for (const file of new Glob("test/integration/**/*.test.ts").scanSync(root))
    files[file] = slow.some((glob) => glob.match(file)) ? 10_000 : 1000;
  // At its full size, this file takes a third of the stage's time.
  files["test/integration/cross-shard/whole-scripts.test.ts"] = sized({ quick: 10_000, long: 100_000 });
  const path = join(reports, "timings.json");
  writeFileSync(path, JSON.stringify({ version: 1, files }));
  return path;
}

/** As `bun test` takes it for a path, not for a part of a name. */
function pathOf(file: string): string {
  return `./${file}`;
}
