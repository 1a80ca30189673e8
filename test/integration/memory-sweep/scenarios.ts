// No data command gets a process of a small cluster killed. docs/internals/testing.md lists the variables that choose a part of the sweep.

import { expect } from "bun:test";
import { sized } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { dataCommands, kindsOf } from "./calls.ts";
import { data } from "./data.ts";
import { RestorableCluster } from "./restorable-cluster.ts";
import { Sweep } from "./sweep.ts";

const sample = {
  COMMANDS: "zunionstore,zunion,zrangestore,dump",
  DATA: "large zset",
  FILL: "0.8",
};
const defaults = {
  FILL: "0.5,1",
  MODES: "direct,script",
  NODES: "2",
  MB: "512",
  // The margin is that of the smallest machine in the manual, and the data are small enough for thousands of calls.
  OCCUPIED_MB: "290",
  ...sized({ quick: sample, long: {} }),
};

const setting = (name) => process.env[`SWEEP_${name}`] ?? defaults[name];
const isChosen = (name, ...words) =>
  setting(name)
    ?.toLowerCase()
    .split(",")
    .some((word) => words.includes(word)) ?? true;

const chosen = [...dataCommands]
  .filter(([name, { group }]) => isChosen("COMMANDS", name, name.split("|")[0], `@${group}`))
  .filter(([, { effects }]) => isChosen("ONLY", effects === undefined ? "reads" : "writes"))
  .map(([name]) => name);

/** Defines a scenario for each chosen kind of data. `shape` is "large" for one value, or "small" for many keys. */
export function defineSweeps(define, shape) {
  for (const [kind, { grow }] of canLimitMemory() ? Object.entries(data) : []) {
    if (shape === "large" && grow === undefined) continue;
    const names = chosen.filter((name) => kindsOf(name).includes(kind));
    if (names.length === 0 || !isChosen("DATA", kind, shape, `${shape} ${kind}`)) continue;
    define(`no command on ${shape} values of kind ${kind} runs a process out of memory`, async (place) => {
      const options = optionsOf(kind, shape);
      const sweep = new Sweep(await RestorableCluster.start(place, options), options);
      await sweep.run(names, setting("FILL").split(",").map(Number));
      expect(sweep.offenders).toEqual([]);
    });
  }
}

function optionsOf(kind, shape) {
  return {
    kind,
    isLarge: shape === "large",
    modes: setting("MODES").split(","),
    hasAllOptions: setting("OPTIONS") === "all",
    isTraced: setting("TRACE") !== undefined,
    megabytes: Number(setting("MB")),
    occupiedMegabytes: Number(setting("OCCUPIED_MB")),
    machineCount: Number(setting("NODES")),
    flags: [
      "--log-segment-size",
      "8mb",
      "--election-timeout",
      "2000",
      ...(setting("FLAGS")?.split(" ") ?? []),
    ],
  };
}
