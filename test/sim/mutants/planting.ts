// The bugs that can be planted, and how a process is started with one. The simulator has to find those of catalogue.ts, and a named test
// each of those in test/jepsen.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { protections } from "../../jepsen/protections.ts";
import { mutants } from "./catalogue.ts";
import { type Mutant, planted } from "./mutant.ts";

export const allMutants: readonly Mutant[] = [...mutants, ...protections];

const sources = join(import.meta.dir, "../../../src");

/** What `bun` or `bun test` needs to load the sources with that bug. */
export function planting({ name }: Mutant): { runtimeArguments: string[]; environment: { MUTANT: string } } {
  return {
    runtimeArguments: ["--preload", join(import.meta.dir, "plant.ts")],
    environment: { MUTANT: name },
  };
}

/** The text of each file that the bug changes, by its path. Throws when an edit does not fit. */
export function plantedSources({ edits }: Mutant): Map<string, string> {
  const editsByPath = Map.groupBy(edits, ({ file }) => join(sources, file));
  return new Map(
    editsByPath.entries().map(([path, own]) => [path, planted(readFileSync(path, "utf8"), own)]),
  );
}
