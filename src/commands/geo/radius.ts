// The older commands that search: GEORADIUS and GEORADIUSBYMEMBER, which may store what they find and so are writes, and the
// forms of both that only read.

import type { ArgumentSpec, Command, DataCommand, KeySpec } from "../../engine/command.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { searchesArea } from "../costs/areas.ts";
import {
  count,
  countBeforeAny,
  details,
  key,
  latitude,
  longitude,
  order,
  radius,
  unit,
} from "./argument-specs.ts";
import { search } from "./search.ts";

const complexity =
  "O(log M + N) with M members in the set, N of them in the cells of the grid around the circle";

const member: ArgumentSpec = { name: "member", type: "string" };

const store: ArgumentSpec = {
  name: "store",
  type: "oneof",
  optional: true,
  arguments: [
    { name: "storekey", type: "key", token: "STORE", keySpecIndex: 1 },
    { name: "storedistkey", type: "key", token: "STOREDIST", keySpecIndex: 2 },
  ],
};

const georadius = {
  name: "georadius",
  scope: "data",
  event: "georadiusstore",
  summary: "Returns the members inside a circle around a position, or stores them in another key.",
  since: "3.2.0",
  history: [
    ["6.2.0", "Takes `ANY` with `COUNT`."],
    ["7.0.0", "Takes units in upper case."],
  ],
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with `BYRADIUS`" },
  group: "geo",
  complexity,
  arity: -6,
  flags: ["write", "denyoom", "movablekeys"],
  effects: "result",
  work: searchesArea({ centre: "position", stores: "optionally" }),
  keySpecs: [oneKey(1, "RO", "access"), keyAfter("STORE", 6), keyAfter("STOREDIST", 6)],
  arguments: [key, longitude, latitude, radius, unit, ...details, countBeforeAny, order, store],
  stores: "copy",
  run(context, args) {
    search(context, args, { centre: "position", stores: "optionally" });
  },
} as const satisfies DataCommand;

const georadiusbymember = {
  name: "georadiusbymember",
  scope: "data",
  event: "georadiusstore",
  summary: "Returns the members inside a circle around one of them, or stores them in another key.",
  since: "3.2.0",
  history: [["7.0.0", "Takes units in upper case."]],
  deprecated: {
    since: "6.2.0",
    replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with `BYRADIUS` and `FROMMEMBER`",
  },
  group: "geo",
  complexity,
  arity: -5,
  flags: ["write", "denyoom", "movablekeys"],
  effects: "result",
  work: searchesArea({ centre: "member", stores: "optionally" }),
  keySpecs: [oneKey(1, "RO", "access"), keyAfter("STORE", 5), keyAfter("STOREDIST", 5)],
  arguments: [key, member, radius, unit, ...details, count, order, store],
  stores: "copy",
  run(context, args) {
    search(context, args, { centre: "member", stores: "optionally" });
  },
} as const satisfies DataCommand;

const georadiusRo = {
  name: "georadius_ro",
  scope: "data",
  summary: "Returns the members inside a circle around a position.",
  since: "3.2.10",
  history: [["6.2.0", "Takes `ANY` with `COUNT`."]],
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` with `BYRADIUS`" },
  group: "geo",
  complexity,
  arity: -6,
  flags: ["readonly"],
  work: searchesArea({ centre: "position", stores: "never" }),
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, longitude, latitude, radius, unit, ...details, countBeforeAny, order],
  run(context, args) {
    search(context, args, { centre: "position", stores: "never" });
  },
} as const satisfies DataCommand;

const georadiusbymemberRo = {
  name: "georadiusbymember_ro",
  scope: "data",
  summary: "Returns the members inside a circle around one of them.",
  since: "3.2.10",
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` with `BYRADIUS` and `FROMMEMBER`" },
  group: "geo",
  complexity,
  arity: -5,
  flags: ["readonly"],
  work: searchesArea({ centre: "member", stores: "never" }),
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, member, radius, unit, ...details, count, order],
  run(context, args) {
    search(context, args, { centre: "member", stores: "never" });
  },
} as const satisfies DataCommand;

export const geoRadiusCommands: readonly Command[] = [
  georadius,
  georadiusbymember,
  georadiusRo,
  georadiusbymemberRo,
];

/** The key behind `keyword`, which is at argument `startFrom` or later. */
function keyAfter(keyword: "STORE" | "STOREDIST", startFrom: number): KeySpec {
  return {
    flags: ["OW", "update"],
    beginSearch: {
      kind: "keyword",
      keyword,
      startFrom,
      find: (args) => placeOfLast(keyword.toLowerCase(), args, startFrom),
    },
    findKeys: { kind: "range", lastKey: 0, step: 1, limit: 0 },
  };
}

/** The last of several counts, and a key may be named as the option is. -1 when there is none. */
function placeOfLast(option: string, args: readonly string[], startFrom: number): number {
  let place = -1;
  for (let at = startFrom; at < args.length; at++) {
    const word = args[at]?.toLowerCase();
    if (word === option) place = at;
    if (word === "store" || word === "storedist") at++;
  }
  return place;
}
