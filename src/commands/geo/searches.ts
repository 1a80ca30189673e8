// GEOSEARCH and GEOSEARCHSTORE: the members of a circle, a box or a polygon.

import type { Command, DataCommand } from "../../engine/command.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { searchesArea } from "../costs/areas.ts";
import { area, count, details, key, order } from "./argument-specs.ts";
import { search } from "./search.ts";

const geosearch = {
  name: "geosearch",
  scope: "data",
  summary: "Returns the members inside a circle, a box or a polygon.",
  since: "6.2.0",
  history: [
    ["7.0.0", "Takes units in upper case."],
    ["9.0.0", "Takes `BYPOLYGON`, as in Valkey."],
  ],
  group: "geo",
  complexity: "O(log M + N) with M members in the set, N of them in the cells of the grid around the area",
  arity: -7,
  flags: ["readonly"],
  work: searchesArea({ centre: "options", stores: "never" }),
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, ...area, order, count, ...details],
  run(context, args) {
    search(context, args, { centre: "options", stores: "never" });
  },
} as const satisfies DataCommand;

const geosearchstore = {
  name: "geosearchstore",
  scope: "data",
  summary:
    "Stores the members inside a circle, a box or a polygon in another key and returns how many they are.",
  since: "6.2.0",
  history: [
    ["7.0.0", "Takes units in upper case."],
    ["9.0.0", "Takes `BYPOLYGON`, as in Valkey."],
  ],
  group: "geo",
  complexity: "As GEOSEARCH, and O(log K) for each of K members to store",
  arity: -8,
  flags: ["write", "denyoom"],
  effects: "result",
  work: searchesArea({ centre: "options", stores: "always" }),
  keySpecs: [oneKey(1, "OW", "update"), oneKey(2, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "source", type: "key", keySpecIndex: 1 },
    ...area,
    order,
    count,
    { name: "storedist", type: "pure-token", token: "STOREDIST", optional: true },
  ],
  stores: "copy",
  run(context, args) {
    search(context, args, { centre: "options", stores: "always" });
  },
} as const satisfies DataCommand;

export const geoSearchCommands: readonly Command[] = [geosearch, geosearchstore];
