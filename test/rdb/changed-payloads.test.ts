// RESTORE of payloads with a right checksum and one wrong byte: whatever is accepted must survive commands, a snapshot and a load.
// SEED=n and COUNT=n repeat and lengthen a run.

import { expect, test } from "bun:test";
import { bytesOf } from "../../src/base/byte-strings.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { Crc64 } from "../../src/values/rdb/crc64.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { reloaded } from "../keyspace/reloaded.ts";
import { long, sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 40, long: 2000 }));
const words = (length, make) => Array.from({ length }, (_, at) => make(at)).join(" ");
const far = 4_000_000_000_000;
const hashUses = "HGETALL k; HSET k f1 # # x; HDEL k f# #; HINCRBY k # 1; HRANDFIELD k -3; HSCAN k 0; HLEN k";
const setUses = "SMEMBERS k; SADD k # m#; SREM k # m#; SPOP k 2; SINTERSTORE o k k; SORT k ALPHA; SSCAN k 0";
const rankUses = "ZRANGE k 0 -1 WITHSCORES; ZADD k # m#; ZINCRBY k 1.5 m#; ZREM k m#; ZPOPMIN k; ZRANK k m#";
const streamUses =
  "XRANGE k - +; XREVRANGE k + -; XADD k * f #; XADD k MAXLEN ~ # * g #; XDEL k #-1 #-2; XTRIM k MAXLEN #; XTRIM k MINID #; " +
  "XINFO STREAM k FULL; XREADGROUP GROUP g c COUNT 2 STREAMS k >; XREADGROUP GROUP g c STREAMS k 0; XACK k g #-1; " +
  "XAUTOCLAIM k g d 0 0 COUNT 2; XPENDING k g - + 9; XGROUP DELCONSUMER k g c; XSETID k 99-#; XDELEX k ACKED IDS 1 #-1";

/** For each kind of value: the commands that make it, and those that use it. `#` stands for a random small number. */
const kinds = {
  string: [`SET k ${"ab".repeat(40)}`, "GET k; APPEND k x; SETRANGE k # y; INCR k; BITCOUNT k"],
  hyperloglog: [`PFADD k ${words(20, String)}`, "PFCOUNT k; PFADD k # x#; PFMERGE o k; PFCOUNT k o"],
  list: [
    `RPUSH k ${words(9, (at) => (at % 2 ? `e${at}` : at ** 7))}`,
    "LRANGE k 0 -1; RPUSH k #; LPOP k 2; RPOP k; LSET k # 70000; LREM k 0 e#; LINSERT k BEFORE e# x; LTRIM k 1 -2; LPOS k #",
  ],
  hash: [`HSET k ${words(6, (at) => `f${at} ${at ** 5}`)}`, hashUses],
  "hash with TTLs": [
    `HSET k ${words(5, (at) => `f${at} ${at}`)}; HPEXPIREAT k ${far} FIELDS 2 f1 f3`,
    `${hashUses}; HPERSIST k FIELDS 1 f#; HPEXPIREAT k 1 FIELDS 1 f#; HPEXPIRETIME k FIELDS 2 f1 f#`,
  ],
  "large hash": [`HSET k ${words(3, (at) => `f${at} ${at}`)} long ${"v".repeat(70)}`, hashUses],
  integers: [`SADD k ${words(8, (at) => at * 9)}`, setUses],
  set: [`SADD k ${words(8, (at) => (at % 2 ? `m${at}` : at))}`, setUses],
  "sorted set": [`ZADD k ${words(6, (at) => `${at / 2} m${at}`)}`, `${rankUses}; ZREMRANGEBYSCORE k 0 (#`],
  "large sorted set": [`ZADD k 1 m1 2.5 m2 3 ${"m".repeat(70)}`, rankUses],
  stream: [
    `${words(6, (at) => `XADD k ${1 + (at >> 1)}-${1 + (at % 2)} ${at === 4 ? "g" : "f"} ${at};`)} XDEL k 1-2; ` +
      "XGROUP CREATE k g 0; XREADGROUP GROUP g c COUNT 3 STREAMS k >",
    streamUses,
  ],
  "stream of several nodes": [
    `${words(5, (at) => `XADD k ${at + 1}-1 f ${"vw".repeat(900)};`)} XDEL k 3-1; XGROUP CREATE k g 0`,
    streamUses,
  ],
  "stream with idempotency records": [
    "XADD k IDMP p one * f 1; XADD k IDMP q two * f 2",
    `${streamUses}; XADD k IDMP p # * f 3`,
  ],
  document: [
    'JSON.SET k $ {"a":[1,2.5,"x",null],"b":{"c":true}}',
    'JSON.GET k $..*; JSON.ARRAPPEND k $.a #; JSON.DEL k $.b; JSON.NUMINCRBY k $..* 1; JSON.STRAPPEND k $..* "y"',
  ],
  "Bloom filter": [
    "BF.INSERT k CAPACITY 2 ITEMS a b c",
    "BF.MADD k # x# y#; BF.MEXISTS k a #; BF.INFO k; BF.DEBUG k; BF.SCANDUMP k 0; BF.SCANDUMP k #",
  ],
  "cuckoo filter": [
    "CF.INSERT k CAPACITY 4 ITEMS a b c d e",
    "CF.INSERT k ITEMS # x#; CF.DEL k #; CF.COUNT k a; CF.COMPACT k; CF.INFO k; CF.SCANDUMP k #",
  ],
  "count-min sketch": [
    "CMS.INITBYDIM k 3 2; CMS.INCRBY k a 5",
    "CMS.INCRBY k # #; CMS.QUERY k a; CMS.MERGE k 2 k k; CMS.INFO k",
  ],
  "Top-K sketch": [
    "TOPK.RESERVE k 3 2 2 0.9; TOPK.ADD k a b",
    "TOPK.ADD k # a; TOPK.INCRBY k x# 9#; TOPK.LIST k WITHCOUNT; TOPK.COUNT k a",
  ],
  "time series": [
    "TS.CREATE k CHUNK_SIZE 48 RETENTION 900 LABELS a b; TS.MADD k 1 1 k 5 0.1 k 7 3 k 90 0.7 k 91 0.3 k 99 0.9 k 120 0.11 k 300 1",
    "TS.ADD k # 1 ON_DUPLICATE SUM; TS.INCRBY k #; TS.DEL k 5 #; TS.RANGE k - + AGGREGATION twa 9; TS.INFO k DEBUG; TS.MGET FILTER a=b",
  ],
  "t-digest": [
    "TDIGEST.CREATE k COMPRESSION 1; TDIGEST.ADD k 1 2 3 4 5",
    "TDIGEST.ADD k # 1# 2# 3#; TDIGEST.QUANTILE k 0.#; TDIGEST.RANK k #; TDIGEST.BYRANK k #; TDIGEST.MERGE k 1 k; TDIGEST.INFO k",
  ],
  "suggestion dictionary": [
    "FT.SUGADD k a1 1 PAYLOAD p; FT.SUGADD k A2 2.5; FT.SUGADD k b 3",
    "FT.SUGGET k a FUZZY WITHSCORES WITHPAYLOADS; FT.SUGADD k a# 1 INCR; FT.SUGDEL k a#; FT.SUGLEN k",
  ],
};

const argsOf = (line) => line.trim().split(/ +/);
const bodyOf = (reply) => reply.slice(reply.indexOf("\n") + 1, -2);

/** With one byte changed, mostly by little, and a right checksum. */
function changed(payload, random) {
  const bytes = bytesOf(payload);
  const at = random.below(bytes.length - 10);
  const values = [bytes[at] + 1, bytes[at] - 1, bytes[at] ^ (1 << random.below(8)), random.below(256)];
  return withByte(bytes, at, values[random.below(values.length)]);
}

function withByte(original, at, value) {
  const bytes = Buffer.from(original);
  const end = bytes.length - 8;
  bytes[at] = value;
  const checksum = new Crc64();
  checksum.update(bytes, 0, end);
  bytes.writeInt32LE(checksum.low, end);
  bytes.writeInt32LE(checksum.high, end + 4);
  return bytes.toString("latin1");
}

/** Throws if a command or the snapshot fails. */
function use(target, uses, random, done) {
  for (let step = 0; step < 12; step++) {
    done.push(uses[random.below(uses.length)].replaceAll("#", () => random.below(6)));
    target.run(argsOf(done.at(-1)));
    if (step % 4 !== 3) continue;
    expect(stateDigest(reloaded(target.keyspace))).toBe(stateDigest(target.keyspace));
    const dump = target.run(["DUMP", "k"]);
    if (dump !== "$-1\r\n")
      expect(target.run(["RESTORE", "o", "0", bodyOf(dump), "REPLACE"])).toBe("+OK\r\n");
  }
}

long(test.each(Object.keys(kinds)))(`%s (SEED=${seed})`, (kind) => {
  const [making, uses] = kinds[kind].map((text) => text.split(";"));
  const random = new SeededRandom(seed);
  const target = new InProcessTarget();
  for (const line of making) expect(target.run(argsOf(line))).not.toStartWith("-");
  const payload = bodyOf(target.run(["DUMP", "k"]));
  let acceptedCount = 0;
  for (let left = count; left > 0; left--) {
    const wrong = changed(payload, random);
    if (target.run(["RESTORE", "k", "0", wrong, "REPLACE"]) !== "+OK\r\n") continue;
    acceptedCount++;
    const done = [];
    try {
      use(target, uses, random, done);
    } catch (error) {
      throw new Error(`${Buffer.from(wrong, "latin1").toString("hex")}:${done.join(";")}`, { cause: error });
    }
  }
  expect(acceptedCount).toBeGreaterThan(0);
});

// Read backwards, a length byte with its high bit set continues into the byte before it, which is harmless while that is zero.
test("a stream node whose length bytes depend on a flag survives the change of that flag", () => {
  const target = new InProcessTarget();
  for (const line of ["XADD k 1-1 f a", "XADD k 1-2 g b", "XADD k 1-3 f c"]) target.run(argsOf(line));
  const bytes = bytesOf(bodyOf(target.run(["DUMP", "k"])));
  let acceptedCount = 0;
  for (let at = 0; at < bytes.length - 10; at++) {
    const wrong = withByte(bytes, at, 0x80);
    if (target.run(["RESTORE", "k", "0", wrong, "REPLACE"]) !== "+OK\r\n") continue;
    acceptedCount++;
    for (const line of ["XADD k * f d", "XDEL k 1-2", "XTRIM k MAXLEN 2"]) target.run(argsOf(line));
    expect(stateDigest(reloaded(target.keyspace))).toBe(stateDigest(target.keyspace));
  }
  expect(acceptedCount).toBeGreaterThan(2);
});

/** Loads the snapshot of a stream in which `before` has become `after`. */
function loadChanged(before, after) {
  const target = new InProcessTarget();
  for (const line of ["XADD jobs 1-1 f a", "XADD jobs 1-2 g b", "XDEL jobs 1-2"]) target.run(argsOf(line));
  const chunks = Array.from(keyspaceChunks(target.keyspace), (chunk) => Buffer.from(chunk));
  const chunk = chunks.find((each) => each.includes(before, 0, "hex"));
  chunk.write(after, chunk.indexOf(before, 0, "hex"), "hex");
  const loaded = new Keyspace(databaseCount);
  const loader = snapshotLoader(loaded);
  for (const each of chunks) loader.load(each);
  loader.finish();
  return [loaded, target.keyspace].map(stateDigest);
}

test("a snapshot that an earlier version wrote of such a node is repaired", () => {
  const [loaded, original] = loadChanged("816102040101010001", "816102040101800001");
  expect(loaded).toBe(original);
});

test("a snapshot with a value that cannot be decoded names the key", () => {
  expect(() => loadChanged("816102040101010001", "816102050101010001")).toThrow('key "jobs" of database 0');
});
