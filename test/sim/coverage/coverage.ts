// `npm run sim:coverage`: the share of the lines of some modules that the random histories alone reach. With `--lines`, it also prints those
// that they do not reach. Exit status 1 if a history fails.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const modules = [
  "raft",
  "forwarding",
  "gateway",
  "coordination",
  "server/client",
  "node/replica",
  "node/requests",
];

const directory = mkdtempSync(join(tmpdir(), "vlot-coverage-"));
const flags = ["--coverage", "--coverage-reporter=lcov", `--coverage-dir=${directory}`, "--timeout=600000"];
const { exitCode } = Bun.spawnSync(
  [process.execPath, "test", join(import.meta.dir, "histories.ts"), ...flags],
  {
    stdio: ["ignore", "inherit", "inherit"],
  },
);
const files = filesIn(readFileSync(join(directory, "lcov.info"), "utf8"));
rmSync(directory, { recursive: true });

for (const module of modules) {
  const own = files.filter(({ path }) => path.startsWith(`src/${module}/`));
  const lineCount = own.reduce((sum, file) => sum + file.lineCount, 0);
  const missedCount = own.reduce((sum, { missed }) => sum + missed.length, 0);
  console.log(`${module}: ${(100 - (100 * missedCount) / lineCount).toFixed(1)} % of ${lineCount} lines`);
  for (const { missed, path } of process.argv.includes("--lines") ? own : [])
    if (missed.length > 0) console.log(`  ${path}: ${missed.join(" ")}`);
}
process.exit(exitCode);

function filesIn(lcov: string): { path: string; lineCount: number; missed: string[] }[] {
  return lcov.split("end_of_record").map((record) => {
    const lines = [...record.matchAll(/^DA:(\d+),(\d+)/gm)];
    const missed = lines.flatMap(([, line, count]) => (count === "0" ? line : []));
    return { path: /^SF:(.*)$/m.exec(record)?.[1] ?? "", lineCount: lines.length, missed };
  });
}
