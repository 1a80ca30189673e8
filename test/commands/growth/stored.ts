// The stored data that a command is measured on, and the dimensions along which they grow. Each dimension gives the commands that make
// data of size `n`. The first dimension of a kind is its most usual one.

import type { ValueType } from "../../../src/values/value.ts";

export const range = (length, make) => Array.from({ length }, (_, at) => make(at));
/** A text of size `n`. It is longer than any element of a packed collection, whose searches are linear up to a constant size. */
export const long = (n, char = "x") => char.repeat(Math.max(8 * n, 80));
/** The depth of nesting for size `n`, so that the gate's larger size is within the limits on depth. */
export const depthFor = (n) => Math.ceil(n / 5);
export const nested = (n, open, core, close) => open.repeat(depthFor(n)) + core + close.repeat(depthFor(n));
export const library = (name, body = "") =>
  `#!lua name=${name}\n${body}\nredis.register_function{function_name='${name}', callback=function() return 1 end, flags={'no-writes'}}`;
export const vector = (at) => Buffer.from(Float32Array.of(at, at % 7).buffer).toString("latin1");

const members = (n) => range(n, (at) => `m${at}`);
const item = (at) => ({ id: at, s: "text", b: true, a: [1, 2], o: { k: 1 } });
const document = (key, list) => [["JSON.SET", key, "$", JSON.stringify({ list })]];
const entries = (key, n, ...fields) => [
  ...range(n, (at) => ["XADD", key, `${at + 1}-1`, "f", "v", ...fields]),
  ["XGROUP", "CREATE", key, "group", "0"],
  ["XREADGROUP", "GROUP", "group", "consumer", "STREAMS", key, ">"],
];

const observations = (key, n, make) => [
  ["TDIGEST.CREATE", key, "COMPRESSION", `${Math.ceil(n / 5)}`],
  ["TDIGEST.ADD", key, ...range(n, (at) => `${make(at)}`)],
];

/** Their values name other keys, and so cannot be copied. */
export const linkedDimensions = new Set(["rules"]);

/** The value of one key. */
export const values = {
  string: { length: (key, n) => [["SET", key, long(n)]] },
  list: {
    elements: (key, n) => [["RPUSH", key, ...members(n)]],
    "element length": (key, n) => [["RPUSH", key, "m0", long(n), long(n, "y")]],
  },
  set: {
    elements: (key, n) => [["SADD", key, long(1), ...members(n)]],
    "element length": (key, n) => [["SADD", key, "m0", long(n), long(n, "y")]],
  },
  hash: {
    elements: (key, n) => [["HSET", key, long(1), "1", ...members(n).flatMap((field) => [field, "1"])]],
    "element length": (key, n) => [["HSET", key, "m0", long(n), long(n), "1"]],
    TTLs: (key, n) => [
      ...values.hash.elements(key, n),
      ["HEXPIRE", key, "9000000", "FIELDS", `${n}`, ...members(n)],
    ],
  },
  zset: {
    elements: (key, n) => [["ZADD", key, "0", long(1), ...members(n).flatMap((name, at) => [`${at}`, name])]],
    "element length": (key, n) => [["ZADD", key, "0", "m0", "0", long(n), "0", `${long(n)}y`]],
  },
  stream: {
    elements: (key, n) => entries(key, n),
    "element length": (key, n) => entries(key, 2, "g", long(n)),
    fields: (key, n) => entries(key, 2, ...members(2 * n)),
    groups: (key, n) => [...entries(key, 2), ...range(n, (at) => ["XGROUP", "CREATE", key, `g${at}`, "0"])],
    consumers: (key, n) => [
      ...entries(key, 2),
      ...range(n, (at) => ["XGROUP", "CREATECONSUMER", key, "group", `c${at}`]),
    ],
  },
  "rejson-rl": {
    elements: (key, n) => document(key, range(n, item)),
    "element length": (key, n) => document(key, [{ ...item(0), s: long(n), a: range(n, (at) => at) }]),
    members: (key, n) =>
      document(key, [{ ...item(0), o: Object.fromEntries(members(n).map((name) => [name, 1])) }]),
    depth: (key, n) =>
      document(key, [{ ...item(0), o: JSON.parse(nested(Math.min(n, 600), '{"o":', "1", "}")) }]),
  },
  "mbbloom--": {
    capacity: (key, n) => [["BF.INSERT", key, "CAPACITY", `${20 * n}`, "ITEMS", ...members(n)]],
    elements: (key, n) => [["BF.INSERT", key, "CAPACITY", "4", "ITEMS", ...members(n)]],
    "unused capacity": (key, n) => [["BF.RESERVE", key, "0.01", `${20 * n}`]],
  },
  "tsdb-type": {
    elements: (key, n) => [
      ["TS.CREATE", key, "CHUNK_SIZE", "48", "DUPLICATE_POLICY", "LAST", "LABELS", "a", "b"],
      ["TS.MADD", ...range(n, (at) => [key, `${3 * at}`, `${at / 7}`]).flat()],
    ],
    labels: (key, n) => [
      ["TS.ADD", key, "0", "1", "DUPLICATE_POLICY", "LAST", "LABELS", "a", "b", ...members(2 * n)],
    ],
    rules: (key, n) => [
      ["TS.ADD", key, "0", "1", "DUPLICATE_POLICY", "LAST"],
      ...range(Math.min(n / 2, 900), (at) => [
        ["TS.CREATE", `${key}:${at}`],
        ["TS.CREATERULE", key, `${key}:${at}`, "AGGREGATION", "avg", "2"],
      ]).flat(),
    ],
  },
  trietype0: {
    elements: (key, n) => members(n).map((name, at) => ["FT.SUGADD", key, name, `${1 + (at % 7)}`]),
    "element length": (key, n) => [["FT.SUGADD", key, "m0", "1", "PAYLOAD", long(n)]],
  },
  mbbloomcf: {
    capacity: (key, n) => [["CF.INSERT", key, "CAPACITY", `${20 * n}`, "ITEMS", ...members(n)]],
    elements: (key, n) => [
      ["CF.RESERVE", key, "4", "EXPANSION", "2"],
      ["CF.INSERT", key, "ITEMS", ...members(n)],
    ],
    "bucket size": (key, n) => [
      ["CF.RESERVE", key, "1000", "BUCKETSIZE", `${Math.ceil(n / 20)}`],
      ["CF.INSERT", key, "ITEMS", ...members(n)],
    ],
  },
  "cmsk-type": {
    width: (key, n) => [["CMS.INITBYDIM", key, `${n}`, "4"]],
    depth: (key, n) => [["CMS.INITBYDIM", key, "4", `${n}`]],
  },
  "topk-type": {
    elements: (key, n) => [
      ["TOPK.RESERVE", key, `${n}`, `${n}`, "3", "0.9"],
      ["TOPK.ADD", key, ...members(n)],
    ],
    "element length": (key, n) => [
      ["TOPK.RESERVE", key, "3"],
      ["TOPK.ADD", key, "m0", long(n), long(n, "y")],
    ],
    depth: (key, n) => [
      ["TOPK.RESERVE", key, "3", "2", `${n}`, "0.9"],
      ["TOPK.ADD", key, ...members(4)],
    ],
  },
  "tdis-type": {
    compression: (key, n) => observations(key, n, (at) => (at * 7919) % n),
    "equal values": (key, n) => observations(key, n, (at) => at % 2),
  },
  number: { length: (key) => [["SET", key, "1"]] },
  hyperloglog: {
    elements: (key, n) => [
      ["PFADD", key, ...members(n)],
      ["PFDEBUG", "TODENSE", key],
    ],
  },
  geo: {
    elements: (key, n) => [
      [
        "GEOADD",
        key,
        "10",
        "50",
        long(1),
        ...members(n).flatMap((name, at) => [`${10 + at / n}`, "50", name]),
      ],
    ],
    "element length": (key, n) => [["GEOADD", key, "10", "50", "m0", "10", "50", long(n)]],
  },
} satisfies Record<ValueType | "number" | "hyperloglog" | "geo", object>;

const schema = "t TEXT g TAG n NUMERIC SORTABLE v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
const indexed = (count, text) => [
  ["FT.CREATE", "index", "SCHEMA", ...schema.split(" ")],
  ["FT.ALIASADD", "alias", "index"],
  ...range(count, (at) => ["HSET", `d${at}`, "t", text(at), "g", `g${at}`, "n", `${at}`, "v", vector(at)]),
  // It waits until the index is complete.
  ["FT.SEARCH", "index", "none"],
];
const user = (...rules) => ["ACL", "SETUSER", "user", "on", ">password", "+@all", ...rules];
const subscriptions = (names) =>
  ["SUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE"].map((name) => [name].concat(names));

/** What commands without keys read. These commands run on the connection that is measured, which speaks RESP3. */
export const states = {
  keyspace: {
    keys: (n) => [["MSET", ...members(n).flatMap((key) => [key, "v"])]],
    "key length": (n) => [["MSET", long(n), "v", long(n, "y"), "v"]],
  },
  search: {
    documents: (n) => indexed(n / 4, (at) => `word w${at}`),
    "document length": (n) => indexed(2, () => range(n, (at) => `word w${at}`).join(" ")),
  },
  series: {
    series: (n) =>
      range(n / 2, (at) => ["TS.ADD", `s${at}`, "1", "1", "LABELS", "a", "b", "m0", `${at % 3}`]),
    samples: (n) => values["tsdb-type"].elements("s", n),
    labels: (n) => values["tsdb-type"].labels("s", n),
  },
  pubsub: {
    subscriptions: (n) => subscriptions(range(n, (at) => `*m${at}`)),
    "name length": (n) => subscriptions([long(n), `*${long(n / 2)}y`]),
  },
  script: { script: () => [["SCRIPT", "LOAD", "return 1"]] },
  scripts: {
    scripts: (n) => [
      ["SCRIPT", "LOAD", "return 1"],
      ...range(n / 10, (at) => ["SCRIPT", "LOAD", `return -${at}`]),
    ],
  },
  functions: {
    functions: (n) => [
      [
        "FUNCTION",
        "LOAD",
        library("f", range(n, (at) => `redis.register_function("f${at}", function() end)`).join("\n")),
      ],
    ],
  },
  acl: {
    rules: (n) => [user(...range(n, (at) => `~*p${at}`), "~key")],
    users: (n) => [user("~key"), ...range(n / 10, (at) => ["ACL", "SETUSER", `m${at}`])],
  },
};
