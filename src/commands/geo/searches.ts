// GEOSEARCH and GEOSEARCHSTORE: the members of a circle, a box or a polygon.

import { type Command, dataCommand } from "../../engine/command.ts";
import { searchesArea } from "../costs/areas.ts";
import { area } from "./argument-specs.ts";
import { search } from "./search.ts";

const geosearch = dataCommand({
  name: "geosearch",
  summary: "Returns the members inside a circle, a box or a polygon.",
  since: "6.2.0",
  history: [
    ["7.0.0", "Takes units in upper case."],
    ["9.0.0", "Takes `BYPOLYGON`, as in Valkey."],
  ],
  group: "geo",
  complexity: "O(log M + N) with M members in the set, N of them in the cells of the grid around the area",
  flags: ["readonly"],
  work: searchesArea({ centre: "options", stores: "never" }),
  keys: ["RO access"],
  arity: -7,
  syntax: `key ${area} order=[ASC | DESC] count-block=[COUNT count:int [ANY]] [WITHCOORD] [WITHDIST]
    [WITHHASH]`,
  run(context, args) {
    search(context, args, { centre: "options", stores: "never" });
  },
});

const geosearchstore = dataCommand({
  name: "geosearchstore",
  summary:
    "Stores the members inside a circle, a box or a polygon in another key and returns how many they are.",
  since: "6.2.0",
  history: [
    ["7.0.0", "Takes units in upper case."],
    ["9.0.0", "Takes `BYPOLYGON`, as in Valkey."],
  ],
  group: "geo",
  complexity: "As GEOSEARCH, and O(log K) for each of K members to store",
  flags: ["write", "denyoom"],
  effects: "result",
  work: searchesArea({ centre: "options", stores: "always" }),
  keys: ["OW update", "RO access"],
  arity: -8,
  syntax: `destination:key source:key ${area} order=[ASC | DESC] count-block=[COUNT count:int [ANY]]
    [STOREDIST]`,
  stores: "copy",
  run(context, args) {
    search(context, args, { centre: "options", stores: "always" });
  },
});

export const geoSearchCommands: readonly Command[] = [geosearch, geosearchstore];
