// What a node derives from a write, by the role in which it hears of changes. Writes are probed once more with all of it turned on,
// with compaction rules, and with a tier from which each value has to be read.

import type { SubscriberRole } from "../../../src/keyspace/change-events.ts";

export const feedKey = "feed";

/** The tier holds a few pages, and a value of 200 elements has dozens. */
export const derivedSettings = { "tier-memory": "4kb", "ts-compaction-policy": "avg:2m:0;twa:1s:0" };
export const derivedPageSizes = { pageShift: 9, rowShift: 4, pagedBytesMin: 1024 };

/** For a stored series. */
export const ruleFor = (key) => [
  ["TS.CREATE", `${key}:sum`],
  ["TS.CREATERULE", key, `${key}:sum`, "AGGREGATION", "sum", "2"],
];

const words = (line) => line.split(" ");

/**
 * `connections` are opened once for a node, each with its commands. `definitions` run after the data of a probe are stored, and cover the
 * fields and paths of stored.ts.
 */
export const derivations = {
  indexes: {
    definitions: [
      "FT.CREATE hashes FILTER strlen(@__key)>0 SCHEMA m0 TEXT SORTABLE m0 AS tag TAG m1 NUMERIC",
      "FT.CREATE documents ON JSON SCHEMA $..s AS text TEXT $.list[*].s AS tag TAG $.list[*].a[*] AS n NUMERIC",
    ].map(words),
  },
  feeds: { definitions: [words(`CHANGEFEED CREATE ${feedKey} VALUES`)] },
  waiters: { connections: [[words("BLPOP other 0")]] },
  clients: {
    connections: [
      ["CONFIG SET notify-keyspace-events KEAnmd", "PSUBSCRIBE __key*"].map(words),
      ["HELLO 3", "CLIENT TRACKING ON BCAST"].map(words),
      [["MONITOR"]],
    ],
  },
  effects: { connections: [["CONFIG SET repl-timeout 1000000", "PSYNC ? -1"].map(words)] },
  // It needs a second shard. A migration records the effects of a write, or the name of its key.
  migrations: {},
} satisfies Record<SubscriberRole, object>;
