// The older commands that search: GEORADIUS and GEORADIUSBYMEMBER, which may store what they find and so are writes, and the
// forms of both that only read.

import { type Command, dataCommand } from "../../engine/command.ts";
import type { KeyDeclaration } from "../../engine/key-specs.ts";
import { searchesArea } from "../costs/areas.ts";
import { countBeforeAny } from "./argument-specs.ts";
import { search } from "./search.ts";

const complexity =
  "O(log M + N) with M members in the set, N of them in the cells of the grid around the circle";

const georadius = dataCommand({
  name: "georadius",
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
  flags: ["write", "denyoom"],
  effects: "result",
  work: searchesArea({ centre: "position", stores: "optionally" }),
  keys: ["RO access", keyAfter("STORE", 6), keyAfter("STOREDIST", 6)],
  syntax: `key longitude:double latitude:double radius:double unit=<M | KM | FT | MI> [WITHCOORD]
    [WITHDIST] [WITHHASH] ${countBeforeAny} order=[ASC | DESC]
    store=[STORE storekey:key | STOREDIST storedistkey:key]`,
  stores: "copy",
  run(context, args) {
    search(context, args, { centre: "position", stores: "optionally" });
  },
});

const georadiusbymember = dataCommand({
  name: "georadiusbymember",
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
  flags: ["write", "denyoom"],
  effects: "result",
  work: searchesArea({ centre: "member", stores: "optionally" }),
  keys: ["RO access", keyAfter("STORE", 5), keyAfter("STOREDIST", 5)],
  syntax: `key member radius:double unit=<M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH]
    count-block=[COUNT count:int [ANY]] order=[ASC | DESC]
    store=[STORE storekey:key | STOREDIST storedistkey:key]`,
  stores: "copy",
  run(context, args) {
    search(context, args, { centre: "member", stores: "optionally" });
  },
});

const georadiusRo = dataCommand({
  name: "georadius_ro",
  summary: "Returns the members inside a circle around a position.",
  since: "3.2.10",
  history: [["6.2.0", "Takes `ANY` with `COUNT`."]],
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` with `BYRADIUS`" },
  group: "geo",
  complexity,
  flags: ["readonly"],
  work: searchesArea({ centre: "position", stores: "never" }),
  keys: ["RO access"],
  syntax: `key longitude:double latitude:double radius:double unit=<M | KM | FT | MI> [WITHCOORD]
    [WITHDIST] [WITHHASH] ${countBeforeAny} order=[ASC | DESC]`,
  run(context, args) {
    search(context, args, { centre: "position", stores: "never" });
  },
});

const georadiusbymemberRo = dataCommand({
  name: "georadiusbymember_ro",
  summary: "Returns the members inside a circle around one of them.",
  since: "3.2.10",
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` with `BYRADIUS` and `FROMMEMBER`" },
  group: "geo",
  complexity,
  flags: ["readonly"],
  work: searchesArea({ centre: "member", stores: "never" }),
  keys: ["RO access"],
  syntax: `key member radius:double unit=<M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH]
    count-block=[COUNT count:int [ANY]] order=[ASC | DESC]`,
  run(context, args) {
    search(context, args, { centre: "member", stores: "never" });
  },
});

export const geoRadiusCommands: readonly Command[] = [
  georadius,
  georadiusbymember,
  georadiusRo,
  georadiusbymemberRo,
];

/** The key behind `keyword`, which is at argument `startFrom` or later. */
function keyAfter(keyword: "STORE" | "STOREDIST", startFrom: number): KeyDeclaration {
  return {
    flags: "OW update",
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
