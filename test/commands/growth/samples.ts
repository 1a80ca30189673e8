// What the metadata of a command do not say: a valid text for an argument, and the ways in which a text with a syntax of its own can grow.
// An argument without an entry here is a name if it is a string, and 1 if it is a number.

import { sha1Hex } from "../../../src/script/script-engine.ts";
import { depthFor, library, long, nested, range, vector } from "./stored.ts";

/**
 * `at(index, n)` is the text, or several arguments, at a place among the repetitions, for stored data of size `n`. Each of `shapes` gives one
 * of size `n`; without them, the argument grows in length.
 */
const sample = (at, shapes?) => ({ at: typeof at === "function" ? at : () => at, shapes });
const joined = (n, make, separator) => range(n, make).join(separator);
const counted = (word, args) => [word, `${args.length}`, ...args];
const all = sample((_, n) => `${n}`);
const lastTenth = sample((_, n) => `${Math.floor(0.9 * n)}`);
const id = sample((at) => `${at + 1}-1`);

export const picked = "<from the prelude>";
export const name = sample((at) => `m${at}`);
export const number = sample("1", { length: (n) => `1.${long(n, "0")}` });
export const pattern = sample((at) => (at === 0 ? "*" : `*m${at}`), {
  length: (n) => `*${long(n / 2)}z`,
  stars: (n) => `${"*x".repeat(n)}z`,
  class: (n) => `*[${long(n, "z")}]`,
});

/** To the member `member` of all items of the stored document. */
const path = (member) =>
  sample((at) => (at === 0 ? `$.list[*].${member}` : `$.list[?(@.id==${at})].${member}`), {
    length: (n) => `$..${long(n)}`,
    depth: (n) => `$.list[*]${".o".repeat(depthFor(n))}`,
    "depth of descents": () => `$..o..o`,
    "depth of filters": (n) => `$.list${nested(n / 8, "[?(@", "", ")]")}`,
    union: (n) => `$.list[${joined(n, (at) => at, ",")}].${member}`,
    repetition: (n) => `$.list[${joined(n, () => 0, ",")}].${member}`,
    conditions: (n) => `$.list[?(${joined(n / 5, (at) => `@.id==-${at}`, "||")})].${member}`,
    "regular expression": (n) => `$.list[?(@.s=~"${"x?".repeat(n / 5)}y")].${member}`,
  });
const json = sample("1", {
  length: (n) => `"${long(n)}"`,
  elements: (n) => `[${joined(n / 5, (at) => at, ",")}]`,
  members: (n) => `{${joined(n / 5, (at) => `"m${at}":1`, ",")}}`,
  depth: (n) => nested(n, '{"o":', "1", "}"),
});
const query = sample("word", {
  length: (n) => long(n),
  words: (n) => joined(n, (at) => `w${at}`, "|"),
  repetition: (n) => joined(n / 5, () => "word", " "),
  phrase: (n) => `"${joined(n / 5, (at) => `word w${at}`, " ")}"`,
  prefixes: (n) => joined(n / 5, () => "w1*", "|"),
  negations: (n) => joined(n / 5, (at) => `-w${at}`, " "),
  ranges: (n) => joined(n / 5, (at) => `@n:[${at} +inf]`, "|"),
  tags: (n) => `@g:{${joined(n, (at) => `g${at}`, "|")}}`,
  fuzzy: (n) => `%%${long(n)}%%`,
  depth: (n) => nested(n, "(word ", "word", ")"),
  neighbors: (n) => [`*=>[KNN ${n} @v $v]`, "PARAMS", "2", "v", vector(1), "DIALECT", "2"],
});
const queryOptions = {
  parameters: (n) => counted("PARAMS", range(n, (at) => [`p${at}`, "v"]).flat()),
  limit: (n) => ["LIMIT", "0", `${n}`],
};
const lua = {
  length: (n) => `local s = '${long(n)}'`,
  statements: (n) => `local t = {} ${joined(n, (at) => `t.m${at} = ${at}`, " ")}`,
  depth: (n) => `local t = ${nested(n, "{", "1", "}")}`,
};
const field = sample((at) => [`f${at}`, "TAG"], { length: (n) => [long(n), "TEXT"] });
const rule = sample((at) => [`~p${at}`, `&c${at}`, `>p${at}`, "+get", `+select|${at}`, `(~s${at})`][at % 6], {
  length: (n) => `~${long(n)}`,
  selector: (n) => `(${joined(n, (at) => `~p${at}`, " ")})`,
});

/** By `command.option argument`, `command argument`, `group argument` or `argument`, in that order. A container's name stands for its subcommands. */
export const samples = {
  count: all,
  "num-matches": all,
  len: all,
  limit: all,
  cursor: "0",
  start: "0",
  stop: "-1",
  end: "-1",
  offset: "0",
  index: "0",
  timeout: "1",
  seconds: "1000",
  milliseconds: "1000",
  "unix-time-seconds": "4000000000",
  "unix-time-milliseconds": "4000000000000",
  "ifdeq-digest": "0123456789abcdef",
  "ifdne-digest": "0123456789abcdef",
  lowerbound: "0",
  upperbound: "100",
  encoding: "u8",
  "bitmap offset": sample((at) => `${8 * at}`),
  "pfdebug subcommand": "GETREG",
  min: "-inf",
  max: "+inf",
  score: sample((at) => `${at}`, number.shapes),
  ...Object.fromEntries(
    ["zlexcount", "zrangebylex", "zrevrangebylex", "zremrangebylex"].flatMap((command) => [
      [`${command} min`, sample("-", { length: (n) => `[${long(n)}` })],
      [`${command} max`, sample("+", { length: (n) => `[${long(n)}` })],
    ]),
  ),
  "zrange.bylex start": "-",
  "zrange.bylex stop": "+",
  "zrangestore.bylex min": "-",
  "zrangestore.bylex max": "+",
  "zrangestore min": "0",
  "zrangestore max": "-1",
  longitude: sample((at) => `${10 + Math.cos(at)}`, number.shapes),
  latitude: sample((at) => `${50 + Math.sin(at)}`, number.shapes),
  radius: "200000",
  width: "200000",
  height: "200000",
  member1: "m0",
  member2: "m0",
  "by-pattern": sample("w*", { length: (n) => `${long(n)}*` }),
  "get-pattern": sample((at) => `w${at}*`, { length: (n) => `${long(n)}*` }),
  type: "string",
  "serialized-value": picked,
  "cursor-id": picked,
  ttl: "0",
  "stream id": id,
  "xadd id": "999999-1",
  "xread id": lastTenth,
  "xreadgroup id": lastTenth,
  "stream-id": id,
  "last-id": "999999-1",
  lastid: id,
  "max-deleted-id": id,
  "entries-added": "999999",
  "stream start": "-",
  "stream end": "+",
  threshold: "1",
  "min-idle-time": "0",
  group: "group",
  "xgroup|create group": "new",
  consumer: "consumer",
  "json path": path("id"),
  "json value": json,
  "json.merge path": path("o"),
  "json.clear path": path("o"),
  "json.objlen path": path("o"),
  "json.objkeys path": path("o"),
  "json.toggle path": path("b"),
  "json.strlen path": path("s"),
  "json.strappend path": path("s"),
  "json.strappend value": sample('"x"', { length: json.shapes.length }),
  "json.numincrby value": number,
  "json.nummultby value": number,
  "json.numpowby value": number,
  "json.get format": "STRING",
  "json.arrpop format": "STRINGS",
  ...Object.fromEntries(
    ["append", "insert", "pop", "trim", "len", "index"].map((end) => [`json.arr${end} path`, path("a")]),
  ),
  "bf error_rate": "0.01",
  "bf error": "0.01",
  "bf.loadchunk iterator": "3",
  "bf data": sample("xy", {}),
  "cf capacity": "100",
  "cf.loadchunk iterator": "3",
  "cf data": sample("xy", {}),
  "cms width": "100",
  "cms error": "0.01",
  "cms probability": "0.01",
  "cms destination": "key",
  "topk width": "100",
  "tdigest low_cut_quantile": "0",
  "timeseries from": "0",
  "timeseries to": "9000000",
  "timeseries timestamp": sample((at) => `${at + 1}`),
  "timeseries size": "128",
  "timeseries min": "0",
  "timeseries max": "9000000",
  "timeseries align": "0",
  "timeseries position": "mid",
  "timeseries aggregator": "avg",
  "timeseries aggregators": sample("avg", { length: (n) => joined(n, () => "twa", ",") }),
  "timeseries reducer": "max",
  "timeseries condition": sample((at) => (at === 0 ? "a=b" : `c${at}!=d`), {
    length: (n) => `a=${long(n)}`,
    values: (n) => `a=(b,${joined(n, (at) => `v${at}`, ",")})`,
  }),
  "suggestion score": "1",
  "suggestion prefix": sample("m", {}),
  "suggestion max": all,
  "search index": "index",
  "ft.create index": "new",
  "ft.create option": sample(["SCORE", "1"], {
    prefixes: (n) =>
      counted(
        "PREFIX",
        range(n / 2, (at) => `d${at}`),
      ),
    stopwords: (n) =>
      counted(
        "STOPWORDS",
        range(n, (at) => `w${at}`),
      ),
  }),
  "search field": field,
  "ft.tagvals field": "g",
  "ft.aliasdel alias": "alias",
  "ft.hybrid query": sample("word", {}),
  "ft.hybrid field": sample("@v", {}),
  "ft.hybrid vector": sample(["$v", "PARAMS", "2", "v", vector(1)], {
    neighbors: (n) => [
      ...`$v KNN 2 K ${n} COMBINE RRF 2 WINDOW ${n} NOSORT PARAMS 2 v`.split(" "),
      vector(1),
    ],
  }),
  "ft.hybrid option": sample(["TIMEOUT", "900"], {}),
  "ft.profile type": "SEARCH",
  "ft.profile option": sample(["TIMEOUT", "900"], queryOptions),
  "ft.explain option": sample(["SLOP", "1"], queryOptions),
  "ft.explaincli option": sample(["SLOP", "1"], queryOptions),
  "ft.spellcheck option": sample(["DISTANCE", "2"], {}),
  query,
  "ft.search option": sample(["SORTBY", "n"], {
    ...queryOptions,
    fields: (n) =>
      counted(
        "RETURN",
        range(n, (at) => `f${at}`),
      ),
    "repeated fields": (n) =>
      counted(
        "RETURN",
        range(n, () => "t"),
      ),
    keys: (n) =>
      counted(
        "INKEYS",
        range(n, (at) => `d${at}`),
      ),
  }),
  "ft.aggregate option": sample(
    (at) => (at % 5 === 0 ? ["APPLY", "@n+1", "AS", `a${at}`] : ["TIMEOUT", "900"]),
    {
      ...queryOptions,
      fields: (n) =>
        counted(
          "LOAD",
          range(n / 5, (at) => `@f${at}`),
        ),
      expression: (n) => ["FILTER", joined(n / 5, () => "@n", "+")],
      depth: (n) => ["FILTER", nested(n, "abs(", "@n", ")")],
      reducers: (n) => [
        "GROUPBY",
        "1",
        "@n",
        ...range(n / 5, (at) => ["REDUCE", "SUM", "1", "@n", "AS", `s${at}`]).flat(),
      ],
    },
  ),
  "ft.config|get option": pattern,
  "ft.config|set option": "DEFAULT_DIALECT",
  "ft.config|set value": "1",
  script: sample("return 1", lua),
  sha1: sha1Hex("return 1"),
  function: "f",
  "library-name": "f",
  "library-name-pattern": pattern,
  "function-code": sample(
    library("new"),
    Object.fromEntries(Object.entries(lua).map(([shape, make]) => [shape, (n) => library("new", make(n))])),
  ),
  username: "user",
  "not-username": "default",
  "acl|deluser username": name,
  password: "password",
  rule,
  category: "read",
  command: "mget",
  "acl|dryrun arg": "key",
  "command-name": "get",
  protover: "3",
  flags: "N",
  "not-flags": "N",
  capa: "r",
  "not-capa": "r",
  "client username": "default",
  "config|get parameter": pattern,
  "config|set parameter": "slowlog-max-len",
  "config|set value": "128",
  "raft.config name": "slowlog-max-len",
  "raft.config value": "128",
  section: "keyspace",
  "debug subcommand": "DIGEST-VALUE",
  "raft.debug argument": sample((at) => (at === 0 ? "DBSIZE" : "key")),
  "clusterscan cursor": "0",
  "changefeed stream": "feed",
  "master-name": "mymaster",
  metric: "key-count",
  "hotkeys|start count": "1",
};

/** By command, or by `command option`: the optional arguments without which it is refused. */
export const needed = {
  geosearch: ["from"],
  geosearchstore: ["from"],
  sort: ["sorting"],
  sort_ro: ["sorting"],
  restore: ["replace"],
  "restore-asking": ["replace"],
  "increx enx": ["expiration"],
  "zrange limit": ["sortby"],
  "zrangestore limit": ["sortby"],
  xcfgset: ["idmp-duration"],
  "json.strappend": ["path"],
  "json.strlen": ["path"],
  "json.arrlen": ["path"],
  "json.arrpop": ["path"],
  "function|restore": ["policy"],
  auth: ["username"],
  "acl|dryrun": ["arg"],
  "command|getkeys": ["arg"],
  "command|getkeysandflags": ["arg"],
  "client|tracking prefix": ["bcast"],
  "hotkeys|start": ["cpu"],
};

const dump = { calls: () => [["DUMP", "key"]], pick: (reply) => reply };
const cursor = {
  calls: () => [["FT.AGGREGATE", "index", "*", "LOAD", "*", "WITHCURSOR", "COUNT", "1"]],
  pick: (reply) => `${reply[1]}`,
};
const transaction = {
  calls: (n) => [
    ["WATCH", ...range(n, (at) => `m${at}`)],
    ["MULTI"],
    ...range(n, (at) => ["SET", `m${at}`, "v"]),
  ],
};

/** Calls that come before the measured one. `pick` takes the argument {@link picked} from the reply to the first of them. */
export const preludes = {
  ...Object.fromEntries(
    [
      "bf.reserve",
      "cf.reserve",
      "cms.initbydim",
      "cms.initbyprob",
      "topk.reserve",
      "tdigest.create",
      "ts.create",
    ].map((command) => [command, { calls: () => [["FLUSHDB"]] }]),
  ),
  "ts.createrule": { calls: () => [["TS.CREATE", "new"]] },
  "ts.deleterule": {
    calls: () => [
      ["TS.CREATE", "new"],
      ["TS.CREATERULE", "key", "new", "AGGREGATION", "avg", "5"],
    ],
  },
  restore: dump,
  "restore-asking": dump,
  "function|restore": {
    ...dump,
    calls: () => [
      ["FUNCTION", "DUMP"],
      ["FUNCTION", "FLUSH"],
    ],
  },
  "ft.cursor|read": cursor,
  "ft.cursor|del": cursor,
  exec: transaction,
  discard: transaction,
  "client|caching": { calls: () => [["CLIENT", "TRACKING", "ON", "OPTIN"]] },
  unwatch: { calls: (n) => transaction.calls(n).slice(0, 1) },
};

/** The kinds of stored data (stored.ts). A command without any here gets each type if it has keys, and otherwise the keyspace. */
export const kindsByGroup = {
  string: ["string"],
  bitmap: ["string"],
  hyperloglog: ["hyperloglog"],
  list: ["list"],
  set: ["set"],
  hash: ["hash"],
  "sorted-set": ["zset"],
  geo: ["geo"],
  stream: ["stream"],
  json: ["rejson-rl"],
  bf: ["mbbloom--"],
  timeseries: ["tsdb-type"],
  cf: ["mbbloomcf"],
  cms: ["cmsk-type"],
  topk: ["topk-type"],
  tdigest: ["tdis-type"],
  suggestion: ["trietype0"],
  search: ["search"],
  pubsub: ["pubsub"],
  scripting: ["script"],
};

export const kindsByCommand = {
  ...Object.fromEntries(
    ["ts.queryindex", "ts.mget", "ts.mrange", "ts.mrevrange"].map((command) => [command, ["series"]]),
  ),
  acl: ["acl"],
  auth: ["acl"],
  hello: ["acl"],
  script: ["scripts"],
  function: ["functions"],
  fcall: ["functions"],
  fcall_ro: ["functions"],
  sort: ["list", "set", "zset"],
  sort_ro: ["list", "set", "zset"],
  ...Object.fromEntries(
    ["incr", "decr", "incrby", "decrby", "incrbyfloat", "increx", "cl.throttle"].map((command) => [
      command,
      ["number"],
    ]),
  ),
};
