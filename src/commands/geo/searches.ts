// The commands that find the members of an area. GEOSEARCH and GEOSEARCHSTORE take a circle, a box or a polygon. The older GEORADIUS and
// GEORADIUSBYMEMBER may store what they find and so are writes; each has a form that only reads.

import { type Command, type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { KeyDeclaration } from "../../engine/key-specs.ts";
import { searchesArea } from "../costs/areas.ts";
import type { SearchForm } from "./search-arguments.ts";
import { search } from "./search.ts";

const unit = "unit=<M | KM | FT | MI>";
const details = "[WITHCOORD] [WITHDIST] [WITHHASH]";
const order = "order=[ASC | DESC]";
const count = "count-block=[COUNT count:int [ANY]]";
const area = `from=[FROMMEMBER member | FROMLONLAT <longitude:double latitude:double>]
  by=<circle=<BYRADIUS radius:double ${unit}> | box=<BYBOX width:double height:double ${unit}> |
    polygon=<BYPOLYGON num-vertices:int vertices=<longitude:double latitude:double>...>@9.0.0>`;
const aroundPosition = `key longitude:double latitude:double radius:double ${unit} ${details}
  count-block=[COUNT count:int [ANY]@6.2.0] ${order}`;
const aroundMember = `key member radius:double ${unit} ${details} ${count} ${order}`;
const store = "store=[STORE storekey:key | STOREDIST storedistkey:key]";

const takesAny = ["6.2.0", "Takes `ANY` with `COUNT`."] as const;
const takesUpperCase = ["7.0.0", "Takes units in upper case."] as const;
const takesPolygon = ["9.0.0", "Takes `BYPOLYGON`, as in Valkey."] as const;

const geosearch = dataCommand({
  ...searchFacts({ centre: "options", stores: "never" }),
  name: "geosearch",
  summary: "Returns the members inside a circle, a box or a polygon.",
  since: "6.2.0",
  history: [takesUpperCase, takesPolygon],
  complexity: "O(log M + N) with M members in the set, N of them in the cells of the grid around the area",
  arity: -7,
  syntax: `key ${area} ${order} ${count} ${details}`,
});

const geosearchstore = dataCommand({
  ...searchFacts({ centre: "options", stores: "always" }),
  name: "geosearchstore",
  summary:
    "Stores the members inside a circle, a box or a polygon in another key and returns how many they are.",
  since: "6.2.0",
  history: [takesUpperCase, takesPolygon],
  complexity: "As GEOSEARCH, and O(log K) for each of K members to store",
  keys: ["OW update", "RO access"],
  arity: -8,
  syntax: `destination:key source:key ${area} ${order} ${count} [STOREDIST]`,
});

const georadius = dataCommand({
  ...searchFacts({ centre: "position", stores: "optionally" }),
  name: "georadius",
  event: "georadiusstore",
  summary: "Returns the members inside a circle around a position, or stores them in another key.",
  since: "3.2.0",
  history: [takesAny, takesUpperCase],
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with `BYRADIUS`" },
  keys: ["RO access", keyAfter("STORE", 6), keyAfter("STOREDIST", 6)],
  syntax: `${aroundPosition} ${store}`,
});

const georadiusbymember = dataCommand({
  ...searchFacts({ centre: "member", stores: "optionally" }),
  name: "georadiusbymember",
  event: "georadiusstore",
  summary: "Returns the members inside a circle around one of them, or stores them in another key.",
  since: "3.2.0",
  history: [takesUpperCase],
  deprecated: {
    since: "6.2.0",
    replacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with `BYRADIUS` and `FROMMEMBER`",
  },
  keys: ["RO access", keyAfter("STORE", 5), keyAfter("STOREDIST", 5)],
  syntax: `${aroundMember} ${store}`,
});

const georadiusRo = dataCommand({
  ...searchFacts({ centre: "position", stores: "never" }),
  name: "georadius_ro",
  summary: "Returns the members inside a circle around a position.",
  since: "3.2.10",
  history: [takesAny],
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` with `BYRADIUS`" },
  syntax: aroundPosition,
});

const georadiusbymemberRo = dataCommand({
  ...searchFacts({ centre: "member", stores: "never" }),
  name: "georadiusbymember_ro",
  summary: "Returns the members inside a circle around one of them.",
  since: "3.2.10",
  deprecated: { since: "6.2.0", replacedBy: "`GEOSEARCH` with `BYRADIUS` and `FROMMEMBER`" },
  syntax: aroundMember,
});

export const geoSearchCommands: readonly Command[] = [
  geosearch,
  geosearchstore,
  georadius,
  georadiusbymember,
  georadiusRo,
  georadiusbymemberRo,
];

/** The facts that follow from the form of a search, and its handler. */
function searchFacts(form: SearchForm): Omit<Declaration<DataCommand>, "name" | "since" | "summary"> {
  return {
    group: "geo",
    complexity:
      "O(log M + N) with M members in the set, N of them in the cells of the grid around the circle",
    ...(form.stores === "never"
      ? { flags: ["readonly"], keys: ["RO access"] }
      : { flags: ["write", "denyoom"], effects: "result", stores: "copy" }),
    work: searchesArea(form),
    run: (context, args) => search(context, args, form),
  };
}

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
