// `npm run sim:coverage`: the share of the lines of some modules that the random histories alone reach. With `--lines`, it also prints those
// that they do not reach. Exit status 1 if a history fails.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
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

const partCount = Math.min(4, availableParallelism());
const parts = await Promise.all(Array.from({ length: partCount }, (_, part) => measure(part)));
const records = parts.flatMap(({ lcov }) => filesIn(lcov));
// Bun lists more lines of a function that has never run, so a line counts as missed only if all processes say so.
const files = [...Map.groupBy(records, ({ path }) => path)].map(([path, all]) => ({
  path,
  lineCount: Math.min(...all.map(({ lineCount }) => lineCount)),
  missed: all[0].missed.filter((line) => all.every(({ missed }) => missed.includes(line))),
}));

for (const module of modules) {
  const own = files.filter(({ path }) => path.startsWith(`src/${module}/`));
  const lineCount = own.reduce((sum, file) => sum + file.lineCount, 0);
  const missedCount = own.reduce((sum, { missed }) => sum + missed.length, 0);
  console.log(`${module}: ${(100 - (100 * missedCount) / lineCount).toFixed(1)} % of ${lineCount} lines`);
  for (const { missed, path } of process.argv.includes("--lines") ? own : [])
    if (missed.length > 0) console.log(`  ${path}: ${missed.join(" ")}`);
}
process.exit(Math.max(...parts.map(({ status }) => status)));

async function measure(part: number): Promise<{ lcov: string; status: number }> {
  const directory = mkdtempSync(join(tmpdir(), "vlot-coverage-"));
  const flags = ["--coverage", "--coverage-reporter=lcov", `--coverage-dir=${directory}`, "--timeout=600000"];
  const status = await Bun.spawn(
    [process.execPath, "test", join(import.meta.dir, "histories.ts"), ...flags],
    {
      env: { ...process.env, PART: `${part}/${partCount}` },
      stdio: ["ignore", "inherit", "inherit"],
    },
  ).exited;
  const lcov = readFileSync(join(directory, "lcov.info"), "utf8");
  rmSync(directory, { recursive: true });
  return { lcov, status };
}

function filesIn(lcov: string): { path: string; lineCount: number; missed: string[] }[] {
  return lcov.split("end_of_record").map((record) => {
    const lines = [...record.matchAll(/^DA:(\d+),(\d+)/gm)];
    const missed = lines.flatMap(([, line, count]) => (count === "0" ? line : []));
    return { path: /^SF:(.*)$/m.exec(record)?.[1] ?? "", lineCount: lines.length, missed };
  });
}
