// Nothing that has a generated page is missing from it, and nothing is on it that the source has lost.

import { expect, test } from "bun:test";
import { sourceFiles } from "../tidy/source-text.ts";
import { findingPlaces } from "./finding-table.ts";
import { describedFields } from "./info-table.ts";
import { manualComment } from "./markdown.ts";
import { allMetrics } from "./metric-table.ts";
import { readPages } from "./pages.ts";

function codeIn(...folders: string[]): string {
  const files = sourceFiles(...folders).filter(({ path }) => !path.includes("/described-"));
  const lines = files.flatMap(({ text }) => text.split("\n"));
  return lines.filter((line) => !manualComment.test(line)).join("\n");
}

/** How the name of a field begins in the source. */
function literalOf(name: string): string {
  return name.includes("<") ? `\`${name.split("<")[0]}\${` : `"${name}"`;
}

// The type checker finds a field without a description.
test("every described field of INFO is in the source, and is described once", () => {
  const code = codeIn("src/server/metrics", "src/gateway");
  expect(describedFields.filter((name) => !code.includes(literalOf(name)))).toEqual([]);
  expect(describedFields.filter((name, at) => describedFields.indexOf(name) !== at)).toEqual([]);
});

test("the made-up node of metric-table.ts has every metric", () => {
  const code = codeIn("src/web/metrics", "src/web/gateway-pages.ts");
  const helps = [...code.matchAll(/"([A-Z\d][^"\n]* [^"\n]*\.)"/g)].map(([, help = ""]) => help);
  expect(helps.length).toBeGreaterThan(150);
  const text = allMetrics();
  expect(helps.filter((help) => !text.includes(` ${help}\n`))).toEqual([]);
});

test("every finding of vlot doctor has a comment for the manual, which quotes its text", () => {
  const places = findingPlaces();
  expect(places.length).toBeGreaterThan(90);
  const faulty = places.filter(({ path, notes }) => {
    const code = codeIn(path);
    const isQuoted = (quote: string): boolean =>
      quote !== "" && quote.split("…").every((part) => code.includes(part));
    return notes.length === 0 || !notes.every(({ quote }) => isQuoted(quote));
  });
  expect(faulty.map(({ path, line }) => `${path}:${line}`)).toEqual([]);
});

test("cli.md has a row for every subcommand", () => {
  const names = [...codeIn("src/main.ts").matchAll(/usage: "([a-z]+)/g)].map(([, name]) => name);
  expect(names).toContain("doctor");
  const page = readPages().find(({ path }) => path === "docs/reference/cli.md");
  expect(names.filter((name) => page?.text.includes(`\n| \`vlot ${name}`) !== true)).toEqual([]);
});
