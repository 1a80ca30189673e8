// One large value and some small ones of each type, and reads that use their indexes.

const names = Array.from({ length: 600 }, (_, at) => `name:${at}`.padEnd(70, "."));
const pairs = names.flatMap((name, at) => [String(at), name]);
const farMs = "7000000000000";

export const pagedWrites = [
  ["RPUSH", "list", ...names],
  ["SADD", "set", ...names],
  ["ZADD", "zset", ...pairs],
  ["HSET", "hash", ...pairs],
  ["HSET", "expiring", ...pairs],
  ["HPEXPIREAT", "expiring", farMs, "FIELDS", "300", ...names.slice(300).map((_, at) => String(at))],
  ...names.map((name, at) => ["XADD", "stream", `${at + 1}-1`, "field", name]),
  ["XGROUP", "CREATE", "stream", "group", "0"],
  ["XREADGROUP", "GROUP", "group", "consumer", "COUNT", "200", "STREAMS", "stream", ">"],
  ["BF.INSERT", "bloom", "CAPACITY", "40000", "ITEMS", ...names],
  ["TS.CREATE", "series", "LABELS", "a", "b"],
  ["TS.MADD", ...Array.from({ length: 5000 }, (_, at) => ["series", `${2 * at}`, `${at / 7}`]).flat()],
  ["SETRANGE", "bitmap", "50000", "bits"],
  ["JSON.SET", "json", "$", JSON.stringify(names)],
  ["FT.SUGADD", "suggestions", names[0], "1"],
  ...names.slice(0, 20).flatMap((name, at) => [
    ["SET", `string:${at}`, name.repeat(9), "PXAT", farMs],
    ["HSET", `small:${at}`, "a", name.slice(20), "b", name.slice(10)],
    ["INCRBY", `integer:${at}`, String(at)],
  ]),
];

/** None depends on the time, and each changes or reads an element by its name. */
export const pagedCalls = [
  ["LINDEX", "list", "333"],
  ["SMISMEMBER", "set", ...names, "other"],
  ["SADD", "set", names[7], "other"],
  ["ZMSCORE", "zset", ...names],
  ["ZINCRBY", "zset", "1000", names[5]],
  ["ZRANK", "zset", names[444]],
  ["HMGET", "hash", "0", "599", "600"],
  ["HDEL", "hash", "17"],
  ["HPEXPIRETIME", "expiring", "FIELDS", "3", "0", "299", "300"],
  ["XRANGE", "stream", "500", "501"],
  ["XPENDING", "stream", "group"],
  ["XACK", "stream", "group", "100-1", "300-1"],
  ["BF.MEXISTS", "bloom", names[9], "other"],
  ["TS.ADD", "series", "2001", "1", "ON_DUPLICATE", "SUM"],
  ["GETRANGE", "bitmap", "49999", "50010"],
  ["JSON.GET", "json", "$[599]"],
  ["FT.SUGGET", "suggestions", "name"],
  ["MGET", "string:3", "integer:3"],
  ["PEXPIRETIME", "string:19"],
  ["HGETALL", "small:4"],
  ...["list", "set", "zset", "hash", "expiring"].map((key) => ["DEBUG", "DIGEST-VALUE", key]),
];

/** The same for the probabilistic types of feature level 16. */
export const sketchWrites = [
  ["CF.INSERT", "cuckoo", "CAPACITY", "40000", "ITEMS", ...names],
  ["CMS.INITBYDIM", "cms", "3000", "3"],
  ["CMS.INCRBY", "cms", ...names.flatMap((name) => [name, "2"])],
  ["TOPK.RESERVE", "topk", "400", "1000", "3", "1"],
  ["TOPK.ADD", "topk", ...names],
  ["TDIGEST.CREATE", "tdigest", "COMPRESSION", "300"],
  ["TDIGEST.ADD", "tdigest", ...names.map((_, at) => String(at))],
];

export const sketchCalls = [
  ["CF.DEL", "cuckoo", names[9]],
  ["CMS.INCRBY", "cms", names[9], "1"],
  ["TOPK.INCRBY", "topk", names[9], "5", "other", "7"],
  ["TDIGEST.QUANTILE", "tdigest", "0.3"],
  ...["cuckoo", "cms", "topk", "tdigest"].map((key) => ["DUMP", key]),
];

/** Many chunks in both encodings, all settings, and rules with open buckets. */
export const seriesWrites = [
  "TS.CREATE source CHUNK_SIZE 512 RETENTION 900000 DUPLICATE_POLICY LAST IGNORE 2 0.5 LABELS kind raw",
  "TS.CREATE plain ENCODING UNCOMPRESSED LABELS kind raw",
  ...["avg", "twa", "std.s", "last"].flatMap((name) => [
    `TS.CREATE ${name} LABELS kind bucket`,
    `TS.CREATERULE source ${name} AGGREGATION ${name} 70 3`,
  ]),
  ...["source", "plain"].map(
    (key) => `TS.MADD ${Array.from({ length: 4000 }, (_, at) => `${key} ${5 * at} ${at / 7}`).join(" ")}`,
  ),
].map((line) => line.split(" "));

export const seriesCalls = [
  "TS.ADD source 19996 571.3",
  "TS.ADD source 1001 5",
  "TS.ADD source 30000 1",
  "TS.DEL plain 100 9000",
  "TS.MRANGE - + LATEST WITHLABELS FILTER kind=(raw,bucket)",
  ...["source", "plain", "twa"].map((key) => `DUMP ${key}`),
].map((line) => line.split(" "));
