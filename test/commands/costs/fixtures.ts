// The data on which commands are measured. A case gets the keys that its arguments name; `<name>` in a case stands for generated arguments.

import { Crc64 } from "../../../src/values/rdb/crc64.ts";
import { startMs } from "../harness.ts";

/** Multiplies the sizes of all large values. */
export const scale = Number(process.env["SCALE"] ?? 1);
const count = 1000 * scale;
const bytes = 200_000 * scale;

const range = (length, make) => Array.from({ length }, (_, at) => make(at)).flat();
/** Texts of one length that differ in their last chars only. */
const padded = (at, length) => String(at).padStart(length, "x");
const members = (length, from = 0) => range(length, (at) => `member:${from + at}`);
const entries = (key, length) =>
  range(length, (at) => [["XADD", key, `${at + 1}-1`, "a", `${at}`, "b", "value"]]);
const readByGroup = (key) => [
  ["XGROUP", "CREATE", key, "group", "0"],
  ["XREADGROUP", "GROUP", "group", "reader", "STREAMS", key, ">"],
];
const positions = (length) =>
  range(length, (at) => [`${10 + ((at * 0.6180339) % 1)}`, `${50 + at / length}`, `member:${at}`]);

const jsonText = (length) =>
  JSON.stringify({
    n: 1,
    t: true,
    s: "text",
    list: range(length, (at) => ({ id: at, name: `member:${at}`, v: [at / 7] })),
  });

/** By key: the commands that make it. */
export const fixtures = {
  short: () => [["SET", "short", "value"]],
  text: () => [["SET", "text", "x".repeat(bytes)]],
  medium: () => [["SET", "medium", "x".repeat(4000)]],
  zeros: () => [["SETBIT", "zeros", `${bytes * 8}`, "1"]],
  prose: () => [["SET", "prose", "abcdefg".repeat(Math.ceil(40 * Math.sqrt(scale)))]],
  dense: () => [["PFADD", "dense", ...members(4000)]],
  sparse: () => [["PFADD", "sparse", ...members(1000)]],
  hash: () => [["HSET", "hash", ...range(count, (at) => [`member:${at}`, `${at}`])]],
  "hash:packed": () => [["HSET", "hash:packed", ...range(500, (at) => [`member:${at}`, `${at}`])]],
  "hash:similar": () => [["HSET", "hash:similar", ...range(500, (at) => [padded(at, 60), "v"])]],
  "hash:expiring": () => [
    ["HSET", "hash:expiring", ...range(count, (at) => [`member:${at}`, "v"])],
    ["HEXPIRE", "hash:expiring", "1000", "FIELDS", `${count}`, ...members(count)],
  ],
  set: () => [["SADD", "set", ...members(count)]],
  "set:half": () => [["SADD", "set:half", ...members(count, count / 2)]],
  "set:other": () => [["SADD", "set:other", ...members(count, count)]],
  "set:packed": () => [["SADD", "set:packed", ...members(120)]],
  "set:integers": () => [["SADD", "set:integers", ...range(500, (at) => `${at * 7}`)]],
  "set:long": () => [["SADD", "set:long", ...range(count / 20, (at) => padded(at, 4000))]],
  zset: () => [["ZADD", "zset", ...range(count, (at) => [`${((at * 7919) % count) / 3}`, `member:${at}`])]],
  "zset:level": () => [["ZADD", "zset:level", ...range(count, (at) => ["0", `member:${at}`])]],
  "zset:packed": () => [["ZADD", "zset:packed", ...range(120, (at) => [`${at / 3}`, `member:${at}`])]],
  "zset:ranks": () => [["ZADD", "zset:ranks", ...range(120, (at) => [`${at}`, `member:${at}`])]],
  "zset:long": () => [["ZADD", "zset:long", ...range(count / 10, (at) => ["0", padded(at, 1000)])]],
  json: () => [["JSON.SET", "json", "$", jsonText(count)]],
  "json:small": () => [["JSON.SET", "json:small", "$", jsonText(20)]],
  filter: () => [["BF.INSERT", "filter", "CAPACITY", `${100 * count}`, "ITEMS", ...members(count)]],
  "filter:chain": () => [
    ["BF.INSERT", "filter:chain", "CAPACITY", "1", "EXPANSION", "1", "ITEMS", ...members(200)],
  ],
  series: () => [
    ["TS.CREATE", "series", "DUPLICATE_POLICY", "LAST", "LABELS", "a", "b"],
    ["TS.MADD", ...range(count, (at) => ["series", `${10 * at}`, `${at / 7}`])],
  ],
  "series:other": () => [["TS.CREATE", "series:other"]],
  cuckoo: () => [["CF.INSERT", "cuckoo", "CAPACITY", `${100 * count}`, "ITEMS", ...members(count)]],
  "cuckoo:chain": () => [["CF.INSERT", "cuckoo:chain", "CAPACITY", "64", "ITEMS", ...members(1500)]],
  cms: () => [
    ["CMS.INITBYDIM", "cms", `${count}`, "5"],
    ["CMS.INCRBY", "cms", ...range(count, (at) => [`member:${at}`, "1"])],
  ],
  topk: () => [
    ["TOPK.RESERVE", "topk", `${count / 10}`, `${count / 10}`, "5", "0.9"],
    ["TOPK.ADD", "topk", ...members(count)],
  ],
  digest: () => [
    ["TDIGEST.CREATE", "digest"],
    ["TDIGEST.ADD", "digest", ...range(count, (at) => `${(at * 7919) % count}`)],
  ],
  suggestions: () => members(count).map((name, at) => ["FT.SUGADD", "suggestions", name, `${1 + (at % 97)}`]),
  list: () => [["RPUSH", "list", ...range(count, (at) => `${(at * 7919) % count}`)]],
  "list:long": () => [["RPUSH", "list:long", ...members(10 * count)]],
  "list:equal": () => [["RPUSH", "list:equal", ...range(count, () => "same")]],
  "list:similar": () => [["RPUSH", "list:similar", ...range(count / 10, (at) => padded(at, 1000))]],
  "list:huge": () => [["RPUSH", "list:huge", ...range(count / 2, (at) => padded(at, 9000))]],
  places: () => [["GEOADD", "places", ...positions(count)]],
  "places:packed": () => [["GEOADD", "places:packed", ...positions(120)]],
  stream: () => [...entries("stream", count), ...readByGroup("stream")],
  "stream:plain": () => entries("stream:plain", count),
  "stream:deleted": () => [
    ...entries("stream:deleted", count),
    ["XDEL", "stream:deleted", ...range(count, (at) => (at % 100 === 99 ? [] : `${at + 1}-1`))],
  ],
  "stream:tail": () => entries("stream:tail", 90),
  "stream:wide": () => [["XADD", "stream:wide", "1-1", ...members(2 * count)]],
  "stream:readers": () => [
    ...entries("stream:readers", 1),
    ...readByGroup("stream:readers"),
    ...range(count / 5, (at) => [["XGROUP", "CREATE", "stream:readers", `group:${at}`, "0"]]),
    ...range(count, (at) => [["XGROUP", "CREATECONSUMER", "stream:readers", "group", `reader:${at}`]]),
  ],
};

/** What a case can ask for beside keys. Users come after all other data, and the script runs as that user. */
export const settings = {
  keys: () => [["MSET", ...range(count, (at) => [`weight:${at}`, `${at % 97}`])]],
  "long names": () => [["MSET", ...range(count / 10, (at) => [padded(at, 500), "v"])]],
  "long values": () => [["MSET", ...range(count, (at) => [`weight:${at}`, "1".repeat(300)])]],
  hashes: () => range(count, (at) => [["HSET", `object:${at}`, "name", "n", "weight", `${at % 97}`]]),
  // Each entry frees only a thousand of them.
  "expired keys": () =>
    range(2 * count + 2000, (at) => [["SET", `old:${at}`, "v", "PXAT", `${startMs + 1}`]]),
  "many patterns": () => [
    ["ACL", "SETUSER", "tester", "on", "+@all", ...range(300, (at) => `~app${at}:*`), "~short"],
  ],
  "one pattern": () => [["ACL", "SETUSER", "tester", "on", "+@all", "~sh*"]],
};

/** By name: the arguments that `<name>` stands for. `dump` gives the payload of a fixture. */
export const generated = {
  bytes: () => ["x".repeat(bytes)],
  document: () => [jsonText(count)],
  floats: () => [JSON.stringify(range(count, (at) => at / 7))],
  digits: () => [`0.${"1".repeat(bytes / 10)}`],
  members: () => members(200),
  pairs: () => range(200, (at) => [`member:${at}`, `${at}`]),
  scores: () => range(200, (at) => [`${at}.5`, `member:${at}`]),
  positions: () => positions(100),
  ids: () => range(50, (at) => `${at * 19 + 1}-1`),
  fields: () => range(100, (at) => ["INCRBY", "i13", `${at * 13}`, "1"]),
  reads: () => range(100, (at) => ["GET", "i13", `${at * 13}`]),
  gets: () => range(10, () => ["GET", "weight:*"]),
  hostile: () => [`*${"x".repeat(30)}y`],
  similar: () => [padded(499, 60)],
  "similar:long": () => [padded(55, 1000)],
  "similar:huge": () => [padded("none", 9000)],
  middle: () => [`${5 * count}`],
  half: () => [`${count / 2}`],
  all: () => [`${count}`],
  offset: () => [`${bytes * 8}`],
  compressed: () => [compressedPayload(0)],
  corrupt: () => [compressedPayload(1)],
};

/** A payload of RESTORE for a string of one repeated byte, compressed as far as LZF can; with `excess` it claims too many bytes. */
function compressedPayload(excess) {
  const repeats = Math.floor(bytes / 264);
  const packed = Buffer.from(`\x00x${"\xe0\xff\x00".repeat(repeats)}`, "latin1");
  const head = Buffer.from([0, 0xc3, 0x80, 0, 0, 0, 0, 0x80, 0, 0, 0, 0]);
  head.writeUInt32BE(packed.length, 3);
  head.writeUInt32BE(1 + repeats * 264 + excess, 8);
  const payload = Buffer.concat([head, packed, Buffer.from([11, 0]), Buffer.alloc(8)]);
  const checksum = new Crc64();
  checksum.update(payload, 0, payload.length - 8);
  payload.writeInt32LE(checksum.low, payload.length - 8);
  payload.writeInt32LE(checksum.high, payload.length - 4);
  return payload.latin1Slice();
}
