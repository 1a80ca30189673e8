// Keyspace notifications of the built executable against those of redis-server: after each command, the same events of the
// same keys in the same order.

import { expect } from "bun:test";
import { ReplyParser } from "../../../src/resp/reply-parser.ts";
import { Conversation } from "../../differential/sessions/conversation.ts";
import type { RedisServer } from "../../differential/targets/redis-server.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { plain } from "../../server/test-client.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";

const single = new SharedCluster(1);

/** DUMP of a string. */
const payload = '"\\x00\\x01\\x61\\x0a\\x00\\xbf\\xfe\\xef\\x9b\\x8f\\x36\\x7d\\xb4"';

/** By family. Each begins with an empty database. */
const commands: Readonly<Record<string, readonly string[]>> = {
  strings: [
    "SET a 1",
    "SET a 2",
    "SET a 2 EX 100",
    "SET a 2 KEEPTTL",
    "SET a 2 NX",
    "SET b 2 XX",
    "SET b 2 NX GET",
    "SETNX a 1",
    "SETNX c 1",
    "SETEX a 100 x",
    "PSETEX a 100000 x",
    "GETSET a 1",
    "GETSET new 1",
    "GET a",
    "GET nothing",
    "GETEX a EX 100",
    "GETEX a",
    "GETEX a PERSIST",
    "GETEX a PERSIST",
    "GETEX a EXAT 1",
    "GETDEL b",
    "GETDEL b",
    "MSET a 1 b 2 a 3",
    "MSETNX a 1 x 2",
    "MSETNX x 1 y 2",
    "MGET a nothing",
    "INCR a",
    "INCR n",
    "DECR a",
    "INCRBY a 3",
    "DECRBY a 3",
    "INCRBYFLOAT a 1.5",
    "INCR b foo",
    "APPEND a x",
    "APPEND app x",
    "SETRANGE a 1 xy",
    "SETRANGE a 1 ''",
    "SETRANGE range 1 xy",
    "STRLEN nothing",
    "SETBIT bit 7 1",
    "SETBIT bit 7 1",
    "BITOP AND dest a bit",
    "BITOP AND dest none1 none2",
    "BITOP AND dest none1 none2",
    "BITFIELD bit SET u8 0 1",
    "BITFIELD bit GET u8 0",
    "BITFIELD bit INCRBY u8 0 1 GET u8 0 SET u8 8 1",
    "PFADD hll a b c",
    "PFADD hll a b c",
    "PFADD hll",
    "PFADD hll2",
    "PFMERGE hll3 hll hll2",
    "PFCOUNT hll",
    "PFCOUNT hll hll2",
  ],
  "keys of any type": [
    "MSET a 1 b 2 c 3 d 4",
    "DEL a nothing b",
    "UNLINK c",
    "EXPIRE d 100",
    "EXPIRE d 200 NX",
    "EXPIRE nothing 200",
    "PEXPIRE d 200000",
    "EXPIREAT d 99999999999",
    "PEXPIREAT d 99999999999999",
    "PERSIST d",
    "PERSIST d",
    "EXPIRE d -1",
    "SET a 1 EX 100",
    "SET b 2",
    "RENAME a b",
    "RENAME b b",
    "RENAMENX b c",
    "SET b 1",
    "RENAMENX b c",
    "COPY c d",
    "COPY c d",
    "COPY c d REPLACE",
    "COPY c c DB 1",
    "MOVE c 1",
    "MOVE d 1",
    "MOVE nothing 1",
    "EXISTS b nothing",
    "TTL nothing",
    "TYPE nothing",
    "TOUCH nothing b",
    "OBJECT ENCODING nothing",
    "DUMP nothing",
    "RPUSH list 3 1 2",
    "SORT list STORE sorted",
    "SORT nothing STORE sorted",
    "SORT nothing STORE sorted",
    "SORT list BY w* GET x*",
    `RESTORE r 0 ${payload}`,
    `RESTORE r 0 ${payload}`,
    `RESTORE r 100000 ${payload} REPLACE`,
    "SWAPDB 0 2",
    "SWAPDB 0 2",
    "FLUSHDB",
  ],
  lists: [
    "LPUSH l a b c",
    "RPUSH l a b c",
    "LPUSHX l a",
    "LPUSHX nothing a",
    "RPUSHX l a",
    "LPOP l",
    "RPOP l",
    "LPOP l 2",
    "LPOP l 0",
    "LSET l 0 x",
    "LINSERT l BEFORE x y",
    "LINSERT l BEFORE nothing y",
    "LREM l 0 nothing",
    "LREM l 0 x",
    "LTRIM l 0 1",
    "LTRIM l 0 100",
    "LMOVE l m LEFT RIGHT",
    "LMOVE l m RIGHT LEFT",
    "RPOPLPUSH m l",
    "LMOVE m m LEFT RIGHT",
    "RPOPLPUSH m m",
    "LMOVE m l LEFT RIGHT",
    "LMPOP 2 m l LEFT",
    "LMPOP 2 m l RIGHT COUNT 10",
    "RPUSH l a",
    "LTRIM l 1 0",
    "RPUSH l a",
    "LREM l 0 a",
    "RPUSH l a",
    "RPOP l 3",
    "LPOP l",
    "RPUSH l a b c d e f g",
    "BLPOP m l 1",
    "BRPOP m l 1",
    "BLMOVE l m LEFT RIGHT 1",
    "BRPOPLPUSH l m 1",
    "BLMPOP 1 2 nothing m LEFT",
    "BLMPOP 1 1 l RIGHT COUNT 10",
    "LRANGE l 0 -1",
    "LLEN l",
    "LPOS l a",
    "LINDEX l 0",
  ],
  sets: [
    "SADD s a b c d e",
    "SADD s a",
    "SREM s a nothing",
    "SREM s nothing",
    "SADD t b c d e",
    "SMOVE s t b",
    "SMOVE s t nothing",
    "SMOVE s s c",
    "SADD one x",
    "SMOVE one two x",
    "SINTERSTORE dest s t",
    "SINTERSTORE dest s nothing",
    "SINTERSTORE dest s nothing",
    "SUNIONSTORE dest s t",
    "SDIFFSTORE dest t s",
    "SDIFFSTORE dest s s",
    "SPOP two",
    "SPOP s 1",
    "SPOP s 100",
    "SPOP s",
    "SPOP t 0",
    "SREM t b c d e",
    "SMEMBERS nothing",
    "SISMEMBER nothing a",
    "SCARD nothing",
    "SRANDMEMBER nothing",
    "SINTER nothing other",
    "SUNION nothing other",
  ],
  hashes: [
    "HSET h a 1 b 2",
    "HSET h a 1",
    "HMSET h a 1",
    "HSETNX h a 1",
    "HSETNX h c 1",
    "HINCRBY h a 1",
    "HINCRBYFLOAT h a 1.5",
    "HINCRBY new a 1",
    "HDEL h a nothing",
    "HDEL h nothing",
    "HDEL h b c",
    "HGET h a",
    "HGETALL h",
    "HMGET h a b",
    "HLEN h",
  ],
  "sorted sets and positions": [
    "ZADD z 1 a 2 b 3 c 4 d 5 e 6 f",
    "ZADD z 1 a",
    "ZADD z XX 1 nothing",
    "ZADD z INCR 1 a",
    "ZINCRBY z 1 a",
    "ZINCRBY z 0 a",
    "ZREM z a nothing",
    "ZREM z nothing",
    "ZPOPMIN z",
    "ZPOPMAX z 1",
    "ZPOPMAX z 0",
    "ZADD y 1 a 2 b 3 c 4 d 5 e 6 f",
    "ZREMRANGEBYSCORE y 1 1",
    "ZREMRANGEBYSCORE y 1 1",
    "ZREMRANGEBYRANK y 0 0",
    "ZREMRANGEBYLEX y [c [c",
    "ZMPOP 2 nothing y MIN",
    "ZMPOP 2 nothing y MAX COUNT 100",
    "ZADD y 1 a 2 b",
    "ZUNIONSTORE dest 2 z y",
    "ZINTERSTORE dest 2 z y",
    "ZINTERSTORE dest 2 z y",
    "ZDIFFSTORE dest 2 z y",
    "ZRANGESTORE dest z 0 -1",
    "ZRANGESTORE dest z 5 4",
    "ZRANGESTORE dest z 5 4",
    "ZREMRANGEBYRANK y 0 -1",
    "ZADD y 1 a",
    "ZPOPMIN y",
    "ZADD y 1 a 2 b 3 c 4 d",
    "BZPOPMIN nothing y 1",
    "BZPOPMAX y 1",
    "BZMPOP 1 1 y MIN COUNT 10",
    "ZSCORE nothing a",
    "ZRANGE nothing 0 -1",
    "GEOADD g 13 38 a 15 37 b",
    "GEOADD g 13 38 a",
    "GEOADD g XX 14 38 a",
    "GEOSEARCHSTORE dest g FROMLONLAT 15 37 BYRADIUS 200 km",
    "GEOSEARCHSTORE dest g FROMLONLAT 0 0 BYRADIUS 1 km",
    "GEOSEARCHSTORE dest g FROMLONLAT 0 0 BYRADIUS 1 km",
    "GEORADIUS g 15 37 200 km STORE dest",
    "GEORADIUSBYMEMBER g a 200 km STOREDIST dest",
    "GEORADIUS g 0 0 1 km STORE dest",
    "GEORADIUS g 15 37 200 km",
    "GEOPOS nothing a",
  ],
  streams: [
    "XADD x 1-1 a b",
    "XADD x MAXLEN 1 2-1 a b",
    "XADD x MAXLEN 1 NOMKSTREAM 3-1 a b",
    "XADD nothing NOMKSTREAM 3-1 a b",
    "XADD x 1-1 a b",
    "XADD x 4-1 a b",
    "XTRIM x MAXLEN 1",
    "XTRIM x MAXLEN 1",
    "XDEL x 4-1",
    "XDEL x 4-1",
    "XSETID x 5-1",
    "XGROUP CREATE x g $",
    "XGROUP CREATE x g $",
    "XGROUP CREATE made g $ MKSTREAM",
    "XGROUP SETID x g 0",
    "XGROUP CREATECONSUMER x g c",
    "XGROUP CREATECONSUMER x g c",
    "XADD x 6-1 a b",
    "XREADGROUP GROUP g c COUNT 1 STREAMS x >",
    "XREADGROUP GROUP g d COUNT 1 STREAMS x >",
    "XREADGROUP GROUP g e COUNT 1 STREAMS x 0",
    "XCLAIM x g f 0 6-1",
    "XAUTOCLAIM x g h 0 0",
    "XACK x g 6-1",
    "XGROUP DELCONSUMER x g c",
    "XGROUP DELCONSUMER x g nothing",
    "XGROUP DESTROY x g",
    "XGROUP DESTROY x g",
    "XREAD STREAMS x nothing 0 0",
    "XRANGE nothing - +",
    "XLEN nothing",
    "XINFO STREAM nothing",
  ],
};

const ofRedis8: typeof commands = {
  strings: [
    "SET a 1",
    "SET a 2 IFEQ 1 EX 100",
    "SET a 2 IFEQ 1",
    "SET n 1 IFNE 1",
    "SET none 1 IFEQ 1",
    "DIGEST none",
    "DELEX a IFNE 2",
    "DELEX a IFEQ 2",
    "DELEX a IFEQ 2",
    "DELEX n",
    "DELEX n",
    "MSETEX 2 a 1 b 2",
    "MSETEX 2 a 1 c 2 EX 100",
    "MSETEX 2 a 1 d 2 KEEPTTL",
    "MSETEX 1 a 1 NX",
    "INCREX i",
    "INCREX f BYFLOAT 1.5 EX 100",
    "INCREX i UBOUND 1 EX 100",
    "INCREX i UBOUND 1 SATURATE EX 100",
    "INCREX i EX 100 ENX",
    "INCREX i PERSIST",
    "INCREX i PERSIST",
    "INCREX i PXAT 1",
    "INCREX i PXAT 1",
    "BITOP DIFF d a none",
    "BITOP ONE d none",
    "ZADD z 1 a",
    "ZUNIONSTORE u 1 z AGGREGATE COUNT",
  ],
  hashes: [
    "HSETEX h EX 100 FIELDS 2 a 1 b 2",
    "HSETEX h FIELDS 2 c 3 d 4",
    "HSETEX h KEEPTTL FIELDS 1 a 2",
    "HSETEX h FNX FIELDS 1 a 2",
    "HSETEX h EX 0 FIELDS 1 a 2",
    "HSETEX gone EX 0 FIELDS 1 a 2",
    "HGETEX h FIELDS 1 b",
    "HGETEX h PERSIST FIELDS 1 b",
    "HGETEX h PERSIST FIELDS 1 b",
    "HGETEX h EX 100 FIELDS 1 b",
    "HGETEX h EX 100 FIELDS 1 none",
    "HGETEX none FIELDS 1 a",
    "HGETEX h PXAT 1 FIELDS 1 b",
    "HGETDEL h FIELDS 1 none",
    "HGETDEL h FIELDS 1 c",
    "HGETDEL h FIELDS 1 d",
    "HGETDEL h FIELDS 1 d",
    "HSET h a 1 b 2",
    "HEXPIRE h 100 FIELDS 1 a",
    "HPEXPIRE h 100000 FIELDS 1 a",
    "HEXPIRE h 100 NX FIELDS 1 a",
    "HPERSIST h FIELDS 1 a",
    "HTTL none FIELDS 1 a",
    "HEXPIREAT h 1 FIELDS 1 a",
    "HPEXPIREAT h 1 FIELDS 1 b",
  ],
};

/** For the classes o, c, S, T, I and V. */
const withDetails: typeof commands = {
  "overwritten keys": [
    ...[
      "SET a 1",
      "SET a 2",
      "SET a 2 KEEPTTL",
      "SET a 2 EX 100",
      "SET a 2 GET",
      "SET a 3 IFEQ 2",
      "GETSET a 1",
    ],
    ...["SETEX a 100 1", "MSET a 1 a 2", "MSETEX 1 a 1 EX 100", "MSETEX 1 a 1 KEEPTTL", "INCR a", "INCREX a"],
    ...[
      "INCRBYFLOAT a 1",
      "APPEND a 1",
      "SETRANGE a 0 1",
      "SETBIT a 1 1",
      "BITOP NOT a a",
      "PFADD p 1",
      "PFMERGE p p",
    ],
    ...[
      "SADD big 1 2 3 4 5 6 7 8 9 10",
      "SPOP big 9",
      "SADD s 1",
      "ZADD z 1 a",
      "GEOADD g 1 1 a",
      "RPUSH n 1",
    ],
    ...[
      ...[
        "SET l 1",
        "SET l 1 KEEPTTL",
        "SET l 1 EX 100",
        "MSET l 1",
        "MSETEX 1 l 1 KEEPTTL",
        "BITOP NOT l a",
      ],
      ...["BITOP NOT l none", "SORT n STORE l", "SUNIONSTORE l s", "SINTERSTORE l s", "SDIFFSTORE l s s"],
      ...["ZUNIONSTORE l 1 z", "ZRANGESTORE l z 0 -1", "GEORADIUS g 1 1 1 km STORE l", "COPY a l REPLACE"],
      ...["GEOSEARCHSTORE l g FROMLONLAT 1 1 BYRADIUS 1 km", `RESTORE l 0 ${payload} REPLACE`],
      `RESTORE l 100000 ${payload} REPLACE`,
      `EVAL "redis.call('SET', KEYS[1], 1)" 1 l`,
    ].flatMap((line) => ["DEL l", "RPUSH l 1", line, line]),
    ...["SET x 1", "SET y 1 EX 100", "RENAME y x", "RENAME x z", "RENAME z z", "RENAME z new", "MOVE new 1"],
    ...["SET a 1", "COPY a new DB 1 REPLACE", "COPY s new DB 1 REPLACE"],
  ],
  "fields of hashes": [
    ...[
      "HSET h a 1 b 2 a 3",
      'HSET "h\\nx" a 1',
      'HSET h "x\\ny" 1 "" 2 "\\xff,|" 3',
      "HSET h|x a 1",
      "HDEL h n n x a",
    ],
    ...["HSET h a 1 b 2 c 3 d 4 e 5", "HEXPIRE h 100 FIELDS 4 b x b c", "HEXPIRE h 100 NX FIELDS 2 b d"],
    ...["HPERSIST h FIELDS 4 b b e c", "HEXPIRE h 0 FIELDS 3 b b x", "HGETEX h EX 100 FIELDS 3 c c x"],
    ...["HGETEX h PERSIST FIELDS 4 c c e x", "HGETEX h PXAT 1 FIELDS 3 c c x", "HGETDEL h FIELDS 3 d d x"],
    ...["HSETEX h EX 100 FIELDS 3 a 1 a 2 b 1", "HSETEX h PXAT 1 FIELDS 3 a 1 a 2 q 1", "HINCRBY h e x"],
    ...["SADD s a b", "SREM s a", "COPY h other", "RENAME h renamed", "DEL renamed"],
    `EVAL "redis.call('HSET', KEYS[1], 'a', 1) redis.call('HDEL', KEYS[1], 'a', 'b')" 1 scripted`,
  ],
  "hashes of Redis 7.2": commands["hashes"]!,
  "hashes of Redis 8.8": ofRedis8["hashes"]!,
};

const ofValkey: typeof commands = {
  "strings and positions": [
    "SET a 1",
    "DELIFEQ a 2",
    "DELIFEQ a 1",
    "DELIFEQ a 1",
    "HSETEX h XX FIELDS 1 a b",
    "HSETEX h NX FIELDS 1 a b",
    "GEOADD g 1 1 a",
    "GEOSEARCHSTORE d g BYPOLYGON 3 0 0 4 0 2 4",
  ],
};

withRedis(
  "keyspace notifications",
  (redis) => {
    compareEvents(redis, commands);

    scenario("of keys that expire: those of redis-server", async (place) => {
      const [ours, theirs] = await listeningTo(place, redis().socketPath);
      const [own, wanted] = await Promise.all(
        [ours, theirs].map((talk) => untilExpired(talk, ["SET k v PX 10", "SADD s a", "PEXPIRE s 150"], 2)),
      );
      expect(own).toEqual(["K expired 0:k", "E expired 0:k", "K expired 0:s", "E expired 0:s"]);
      expect(own).toEqual(wanted);
    });
  },
  { release: "redis-7.2" },
);

withRedis("keyspace notifications", (redis) => compareEvents(redis, ofRedis8), { release: "redis-8.8" });
withRedis(
  "notifications of overwrites and subkeys",
  (redis) => {
    compareEvents(redis, withDetails, "KEAnocSTIV");
    for (const classes of ["Sh", "Th", "Ih", "Vh", "STIVg", "Eo", "Kc", "oc"])
      compareEvents(
        redis,
        { [`a hash with only ${classes}`]: ["HSET h a 1 b 2", "SET h 1", "SET h 2"] },
        classes,
      );

    scenario("of a field that expires: those of redis-server", async (place) => {
      const talks = await listeningTo(place, redis().socketPath, "ESTIVhg");
      const [own, wanted] = await Promise.all(
        talks.map(async (talk) => {
          const heard = eventsIn(
            (await talk.step("client", "HSETEX h PX 10 FIELDS 1 a 1"))["listener"] ?? "",
          );
          await until("the expiry", async () => {
            heard.push(...eventsIn((await talk.step("client", "PING"))["listener"] ?? ""));
            return heard.includes("E del 0:h");
          });
          return heard;
        }),
      );
      expect(own).toContain("__subkeyspace@0__:h hexpired|1:a");
      expect(own).toEqual(wanted);
    });
  },
  { release: "redis-8.8" },
);
withRedis("keyspace notifications", (redis) => compareEvents(redis, ofValkey), { release: "valkey-9.1" });

function compareEvents(redis: () => RedisServer, families: typeof commands, classes?: string): void {
  for (const [family, lines] of Object.entries(families)) {
    scenario(`of commands on ${family}: those of redis-server`, async (place) => {
      const [ours, theirs] = await listeningTo(place, redis().socketPath, classes);
      const differences: string[] = [];
      for (const line of lines) {
        const [own, wanted] = await Promise.all([ours.step("client", line), theirs.step("client", line)]);
        const [ownEvents, wantedEvents] = [own, wanted].map((heard) => eventsIn(heard["listener"] ?? ""));
        if (!Bun.deepEquals(ownEvents, wantedEvents)) {
          differences.push(`${line}: ${ownEvents?.join(", ")} instead of ${wantedEvents?.join(", ")}`);
        }
      }
      expect(differences).toEqual([]);
    });
  }
}

/** Conversations with vlot and with redis-server, in each of which `listener` hears of everything. */
async function listeningTo(
  place: Place,
  socketPath: string,
  classes = "KEAmn",
): Promise<[Conversation, Conversation]> {
  const cluster = await single.lend(place);
  const ours = new Conversation({ port: cluster.ports[0] ?? 0 });
  const theirs = new Conversation({ path: socketPath });
  for (const talk of [ours, theirs]) {
    place.atEnd(() => talk.close());
    await talk.step("client", "FLUSHALL", `CONFIG SET notify-keyspace-events ${classes}`);
    await talk.step("listener", "PSUBSCRIBE __*key*__:*");
  }
  return [ours, theirs];
}

/** Runs `lines`, and gives the events of the `count` keys that expire after them, or already between them. */
async function untilExpired(talk: Conversation, lines: readonly string[], count: number): Promise<string[]> {
  const heard: string[] = [];
  const listen = async (...commandLines: string[]): Promise<void> => {
    const events = eventsIn((await talk.step("client", ...commandLines))["listener"] ?? "");
    heard.push(...events.filter((event) => event.slice(2).startsWith("expired ")));
  };
  await listen(...lines);
  await until("expired keys", async () => {
    await listen("PING");
    return heard.length === 2 * count;
  });
  return heard;
}

/** The messages that the listener got, as `K event db:key` and `E event db:key`. */
function eventsIn(received: string): string[] {
  const parser = new ReplyParser();
  parser.push(Buffer.from(received, "latin1"));
  const events: string[] = [];
  for (let reply = parser.next(); reply !== null; reply = parser.next()) {
    const [, , channel = "", text = ""] = plain(reply) as readonly string[];
    const [, kind, db, name] = /^__key(space|event)@(\d+)__:(.*)$/s.exec(channel) ?? [];
    if (kind === undefined) events.push(`${channel} ${text}`);
    else events.push(kind === "event" ? `E ${name} ${db}:${text}` : `K ${text} ${db}:${name}`);
  }
  return events;
}
