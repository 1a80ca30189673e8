// The arguments that commands on positions share, as COMMAND DOCS describes them.

import type { ArgumentSpec } from "../../engine/command.ts";

export const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };
export const longitude: ArgumentSpec = { name: "longitude", type: "double" };
export const latitude: ArgumentSpec = { name: "latitude", type: "double" };
export const radius: ArgumentSpec = { name: "radius", type: "double" };

export const unit: ArgumentSpec = {
  name: "unit",
  type: "oneof",
  arguments: [
    { name: "m", type: "pure-token", token: "M" },
    { name: "km", type: "pure-token", token: "KM" },
    { name: "ft", type: "pure-token", token: "FT" },
    { name: "mi", type: "pure-token", token: "MI" },
  ],
};

export const details: readonly ArgumentSpec[] = [
  { name: "withcoord", type: "pure-token", token: "WITHCOORD", optional: true },
  { name: "withdist", type: "pure-token", token: "WITHDIST", optional: true },
  { name: "withhash", type: "pure-token", token: "WITHHASH", optional: true },
];

const any: ArgumentSpec = { name: "any", type: "pure-token", token: "ANY", optional: true };

export const count: ArgumentSpec = countWith(any);
/** Of commands that are older than `ANY`. */
export const countBeforeAny: ArgumentSpec = countWith({ ...any, since: "6.2.0" });

export const order: ArgumentSpec = {
  name: "order",
  type: "oneof",
  optional: true,
  arguments: [
    { name: "asc", type: "pure-token", token: "ASC" },
    { name: "desc", type: "pure-token", token: "DESC" },
  ],
};

/** GEOSEARCH's centre and shape. */
export const area: readonly ArgumentSpec[] = [
  {
    name: "from",
    type: "oneof",
    optional: true,
    arguments: [
      { name: "member", type: "string", token: "FROMMEMBER" },
      { name: "fromlonlat", type: "block", token: "FROMLONLAT", arguments: [longitude, latitude] },
    ],
  },
  {
    name: "by",
    type: "oneof",
    arguments: [
      { name: "circle", type: "block", arguments: [{ ...radius, token: "BYRADIUS" }, unit] },
      {
        name: "box",
        type: "block",
        arguments: [
          { name: "width", type: "double", token: "BYBOX" },
          { name: "height", type: "double" },
          unit,
        ],
      },
      {
        name: "polygon",
        type: "block",
        since: "9.0.0",
        arguments: [
          { name: "num-vertices", type: "integer", token: "BYPOLYGON" },
          { name: "vertices", type: "block", multiple: true, arguments: [longitude, latitude] },
        ],
      },
    ],
  },
];

function countWith(anySpec: ArgumentSpec): ArgumentSpec {
  return {
    name: "count-block",
    type: "block",
    optional: true,
    arguments: [{ name: "count", type: "integer", token: "COUNT" }, anySpec],
  };
}
