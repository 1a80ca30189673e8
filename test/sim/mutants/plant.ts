// Preloaded into a process of the simulator or into a run of tests (planting.ts): plants the bug that the environment's MUTANT names, in
// the sources as they are loaded.

import { plugin } from "bun";
import { allMutants, plantedSources } from "./planting.ts";

const name = process.env["MUTANT"];
const mutant = allMutants.find((candidate) => candidate.name === name);
if (mutant === undefined) throw new Error(`no mutant is called ${name}`);

const changed = plantedSources(mutant);

plugin({
  name: "mutant",
  setup(build) {
    build.onLoad({ filter: /\/src\/.*\.ts$/ }, async ({ path }) => ({
      contents: changed.get(path) ?? (await Bun.file(path).text()),
      loader: "ts",
    }));
  },
});
