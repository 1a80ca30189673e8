// Random calls that grow, change and shrink one value of each type that has pages or forks. Their results do not depend on the node.

const lengths = [1, 3, 8, 20, 70, 70, 200, 1100, 3000];

/** By type: the calls, of which the first creates the key. Each gets the key and the source of its arguments. */
const callsByType = {
  list: [
    (key, { texts }) => ["RPUSH", key, ...texts(30)],
    (key, { texts }) => ["LPUSH", key, ...texts(10), "l".repeat(9000)],
    (key, { below }) => ["LPOP", key, below(20)],
    (key, { below }) => ["RPOP", key, below(20)],
    (key, { below, text }) => ["LSET", key, below(60), text()],
    (key, { text }) => ["LINSERT", key, "BEFORE", text(), text()],
    (key, { below, text }) => ["LREM", key, below(5) - 2, text()],
    (key, { below }) => ["LTRIM", key, below(9), -1 - below(9)],
  ],
  hash: [
    (key, { names, text }) => [
      "HSET",
      key,
      "long",
      "v".repeat(70),
      ...names(20).flatMap((name) => [name, text()]),
    ],
    (key, { names }) => ["HDEL", key, ...names(40)],
    (key, { below }) => ["HINCRBY", key, `n${below(20)}`, below(1000)],
    (key, { name }) => ["HGET", key, name()],
  ],
  expiring: [
    (key, { names, text }) => [
      "HSET",
      key,
      "long",
      "v".repeat(70),
      ...names(20).flatMap((name) => [name, text()]),
    ],
    (key, { below, names }) => ["HPEXPIRE", key, 1 + below(2000), "FIELDS", 40, ...names(40)],
    (key, { names }) => ["HPERSIST", key, "FIELDS", 5, ...names(5)],
    (key, { names }) => ["HDEL", key, ...names(10)],
  ],
  set: [
    (key, { names }) => ["SADD", key, "m".repeat(70), ...names(30)],
    (key, { names }) => ["SREM", key, ...names(50)],
    (key, { names }) => ["SMISMEMBER", key, ...names(5)],
  ],
  zset: [
    (key, { below, names }) => [
      "ZADD",
      key,
      0,
      "m".repeat(70),
      ...names(30).flatMap((name) => [below(40), name]),
    ],
    (key, { names }) => ["ZREM", key, ...names(30)],
    (key, { below, name }) => ["ZINCRBY", key, below(9), name()],
    (key, { below }) => ["ZPOPMIN", key, below(9)],
    (key, { below }) => ["ZREMRANGEBYRANK", key, 20, below(90)],
    (key, { below }) => ["ZRANGE", key, below(50), below(90), "REV", "WITHSCORES"],
  ],
  stream: [
    (key) => ["XGROUP", "CREATE", key, "g0", 0, "MKSTREAM"],
    (key, { texts }) => ["XADD", key, "7-*", ...texts(2)],
    (key, { texts }) => ["XADD", key, "7-*", ...texts(4)],
    (key, { below, texts }) => ["XADD", key, "MAXLEN", 20 + below(200), "7-*", ...texts(2)],
    (key, { below }) => ["XGROUP", "CREATE", key, `g${below(7)}`, 0],
    (key, { below }) =>
      ["XGROUP", below(2) === 0 ? "DESTROY" : "DELCONSUMER", key, `g${1 + below(12)}`, "c1"].slice(
        0,
        4 + below(2),
      ),
    (key, { below }) => [
      "XREADGROUP",
      "GROUP",
      `g${below(7)}`,
      `c${below(7)}`,
      "COUNT",
      below(9),
      "STREAMS",
      key,
      below(4) === 0 ? 0 : ">",
    ],
    (key, { below, ids }) => ["XACK", key, `g${below(7)}`, ...ids(9)],
    (key, { below, ids }) => ["XCLAIM", key, `g${below(7)}`, `c${below(7)}`, 0, ...ids(9)],
    (key, { ids }) => ["XDEL", key, ...ids(3)],
  ],
  idempotent: [
    (key, { below, text }) => ["XADD", key, "IDMP", `p${below(9)}`, `m${below(30)}`, "*", "f", text()],
    (key, { below }) => ["XTRIM", key, "DELREF", "MAXLEN", 10 + below(90)],
  ],
  bloom: [
    (key, { names }) => ["BF.INSERT", key, "CAPACITY", 300, "ITEMS", ...names(9)],
    (key, { below }) => ["BF.MADD", key, ...Array.from({ length: 30 }, () => below(1e6))],
  ],
  cuckoo: [
    (key, { names }) => ["CF.INSERTNX", key, "CAPACITY", 200, "ITEMS", ...names(30)],
    (key, { name }) => ["CF.DEL", key, name()],
  ],
  series: [
    (key, { below }) => [
      "TS.ADD",
      key,
      below(900),
      1,
      "CHUNK_SIZE",
      64,
      "DUPLICATE_POLICY",
      "SUM",
      "LABELS",
      "a",
      "b",
    ],
    (key, { below }) => [
      "TS.MADD",
      ...Array.from({ length: 30 }, () => [key, below(2000), below(99) / 7]).flat(),
    ],
    (key, { below }) => ["TS.DEL", key, 100 * below(9), 100 * below(9)],
    (key) => ["TS.RANGE", key, "-", "+", "AGGREGATION", "avg", 50],
  ],
  countMin: [
    (key) => ["CMS.INITBYDIM", key, 300, 3],
    (key, { name }) => ["CMS.INCRBY", key, name(), 3],
    (key) => ["CMS.MERGE", key, 2, key, key],
  ],
  topK: [(key) => ["TOPK.RESERVE", key, 40, 60, 3, 1], (key, { names }) => ["TOPK.ADD", key, ...names(30)]],
  tDigest: [
    (key) => ["TDIGEST.CREATE", key, "COMPRESSION", 30],
    (key, { below }) => ["TDIGEST.ADD", key, ...Array.from({ length: 40 }, () => below(1000))],
    (key) => ["TDIGEST.QUANTILE", key, 0.1, 0.5],
  ],
  string: [
    (key, { below, text }) => ["SETRANGE", key, 4100 + below(3000), text()],
    (key, { below }) => ["SETBIT", key, below(80_000), below(2)],
    (key, { text }) => ["APPEND", key, text()],
    (key, { below }) => ["BITCOUNT", key, below(4000), -1 - below(300)],
    (key, { below }) => ["BITPOS", key, below(2), below(8000)],
    (key, { below }) => ["GETRANGE", key, below(5000), below(9000)],
    (key) => ["BITOP", "NOT", key, key],
  ],
  counter: [
    (key, { below }) => ["PFADD", key, ...Array.from({ length: 200 }, () => below(1e9))],
    (key) => ["PFCOUNT", key],
  ],
  json: [
    (key) => ["JSON.SET", key, "$", JSON.stringify({ items: ["j".repeat(9000)], count: 0 }), "NX"],
    (key, { text }) => ["JSON.ARRAPPEND", key, "$.items", JSON.stringify(text())],
    (key) => ["JSON.NUMINCRBY", key, "$.count", 1],
  ],
  suggestions: [
    (key, { below, name }) => ["FT.SUGADD", key, name(), 1 + below(9)],
    (key, { name }) => ["FT.SUGDEL", key, name()],
  ],
};

export const largeValueTypes = Object.keys(callsByType);

const many = (make) => (count) => Array.from({ length: count }, make);

/** One call for `key`, which is of `type` or does not exist. */
export function largeValueCall(random, type, key) {
  const below = (bound) => random.below(bound);
  const text = () => String(below(6)).repeat(lengths[below(lengths.length)]);
  const name = (number = below(300)) => `n${number}`.padEnd(number % 50 === 0 ? 1100 : number % 30, "x");
  const source = {
    below,
    text,
    name: () => name(),
    texts: many(text),
    names: many(() => name()),
    ids: many(() => `7-${below(120)}`),
  };
  const calls = callsByType[type];
  return calls[below(3) === 0 ? 0 : below(calls.length)](key, source).map(String);
}
