// The documentation as a whole: links lead somewhere, generated parts are as they would be generated today, every command is run by a
// test or marked, and no measured figure stands in two places.

import { expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { differencesTable } from "../differential/comparison/expected-differences.ts";
import { changesTable } from "../releases/changed-results.ts";
import { sourceFiles } from "../tidy/source-text.ts";
import { commandTables, internalCommandList } from "./command-reference.ts";
import { deviationTable } from "./deviation-table.ts";
import { errorTables } from "./error-table.ts";
import { findingTables } from "./finding-table.ts";
import { pipelineTable } from "./pipeline-table.ts";
import { infoTables } from "./info-table.ts";
import { alertTable, metricTables } from "./metric-table.ts";
import { readPages, root } from "./pages.ts";
import { inapplicableTable, optionTable } from "./option-table.ts";

const pages = readPages();
const isUpdating = process.env["UPDATE_DOCS"] === "1";

test("links lead to files and headings that are there", () => {
  const broken = pages.flatMap(({ path, prose }) =>
    [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
      .map(([, link = ""]) => link)
      .filter((link) => !link.startsWith("https://") && !leadsSomewhere(path, link))
      .map((link) => `${path}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test("the pages that the source, the tests and the deployment files name are there", () => {
  const others = ["docs/deploy/**/*", "src/**/*.{html,css,sh}", "package.json"].flatMap((pattern) =>
    Array.from(new Bun.Glob(pattern).scanSync(root)),
  );
  const files = [
    ...sourceFiles("src", "test", "build.ts"),
    ...others.map((path) => ({ path, text: readFileSync(join(root, path), "utf8") })),
  ];
  const links = files.flatMap(({ path, text }) =>
    [...text.matchAll(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g)].map(([link]) => ({ path, link })),
  );
  expect(links.map(({ path }) => path)).toContain("docs/deploy/vlot.service");
  expect(links.filter(({ link }) => !leadsSomewhere("README.md", link))).toEqual([]);
});

function leadsSomewhere(from: string, link: string): boolean {
  const [file = "", anchor] = link.split("#");
  const target = file === "" ? from : join(dirname(from), file);
  if (!existsSync(join(root, target))) return false;
  return anchor === undefined || pages.some(({ path, anchors }) => path === target && anchors.has(anchor));
}

test("an index names every page, and README.md names the first index", () => {
  const indexes = pages.filter(({ path }) => path.endsWith("/README.md"));
  const isNamed = (path: string): boolean =>
    indexes.some((index) => index.text.includes(`(${relative(dirname(index.path), path)})`));
  const unnamed = pages.map(({ path }) => path).filter((path) => !isNamed(path));
  expect(unnamed).toEqual(["README.md", "docs/README.md"]);
  expect(pages[0]?.text).toContain("(docs/README.md)");
});

test("a command line with follower-mode standalone also has cluster-enabled no", () => {
  const lines = pages.flatMap(({ text }) => text.split("\n"));
  const recommended = lines.filter((line) => line.includes("--follower-mode standalone"));
  expect(recommended.length).toBeGreaterThan(0);
  expect(recommended.filter((line) => !line.includes("--cluster-enabled no"))).toEqual([]);
});

test("no line of prose has more than 200 characters, so that a diff can be read", () => {
  const generated = /^<!-- ([\w-]+): generated[\s\S]*?^<!-- \1 end -->/gm;
  const tooLong = pages.flatMap(({ path, prose }) =>
    prose
      .replace(generated, "")
      .replace(/^ +```[\s\S]*?```$/gm, "")
      .split("\n")
      .filter((line) => line.length > 200 && !line.trimStart().startsWith("|"))
      .map((line) => `${path}: ${line.slice(0, 60)}`),
  );
  expect(tooLong).toEqual([]);
});

test("README.md can be read to its end", () => {
  const readme = pages.find(({ path }) => path === "README.md");
  expect(readme?.text.split("\n").length).toBeLessThan(120);
});

test.each([
  ["docs/reference/options.md", "options", optionTable],
  ["docs/reference/options.md", "inapplicable", inapplicableTable],
  ["docs/reference/differences.md", "differences", differencesTable],
  // It reads the pages again, because it repeats the table above.
  ["docs/reference/commands.md", "commands", () => commandTables(readPages())],
  ["docs/reference/upgrades.md", "changes-16", () => changesTable(16)],
  ["docs/reference/upgrades.md", "changes-15", () => changesTable(15)],
  ["docs/reference/upgrades.md", "changes-14", () => changesTable(14)],
  ["docs/reference/raft-commands.md", "internal", internalCommandList],
  ["docs/reference/pipelines.md", "waiting", pipelineTable],
  ["docs/reference/guarantees.md", "deviations", deviationTable],
  ["docs/reference/info.md", "fields", infoTables],
  ["docs/reference/metrics.md", "metrics", metricTables],
  ["docs/reference/metrics.md", "alerts", alertTable],
  ["docs/reference/errors.md", "errors", errorTables],
  ["docs/reference/doctor.md", "findings", findingTables],
])("%s holds the table of %s", (path, name, table) => {
  const text = readFileSync(join(root, path), "utf8");
  const from = text.indexOf("\n", text.indexOf(`<!-- ${name}: generated`)) + 1;
  const to = text.indexOf(`<!-- ${name} end -->`);
  expect(from).toBeGreaterThan(1);
  // UPDATE_DOCS=1 npx bun test test/docs puts it there.
  if (isUpdating) writeFileSync(join(root, path), text.slice(0, from) + table() + text.slice(to));
  else expect(text.slice(from, to)).toBe(table());
});

test("every command is run by a test, or says that it is for machines of one's own", () => {
  // ../integration/docs.test.ts runs what is marked as `console`. Diagrams and sample output are marked as `text`.
  const others = pages.flatMap(({ path, blocks }) =>
    blocks
      .filter(({ language }) => language !== "console" && language !== "text")
      .filter(({ lines }) => !/^(# On your own machines:|# In a checkout:)/.test(lines[0] ?? ""))
      .map(({ lines }) => `${path}: ${lines[0]}`),
  );
  expect(others).toEqual([]);
});

test("a measured figure stands once; README.md may repeat it", () => {
  // Shorter ones may be equal by chance.
  const measured = /\b(?=(?:[.,]?\d){3})\d[\d,.]*(?: (?:ms|us|s|MB|kB|B)\b|\/s| writes\b| %)/g;
  const places = new Map<string, Set<string>>();
  // The defaults and bounds of options are no measurements.
  for (const { path, prose } of pages.filter(
    (page) => page.path !== "README.md" && page.path !== "docs/reference/options.md",
  )) {
    for (const [figure] of prose.matchAll(measured)) {
      const found = places.get(figure) ?? new Set();
      places.set(figure, found.add(path));
    }
  }
  const repeated = [...places].filter(
    ([, found]) => found.size > 1 && found.has("docs/reference/performance.md"),
  );
  expect(repeated.map(([figure, found]) => `${figure}: ${[...found].join(", ")}`)).toEqual([]);
});
