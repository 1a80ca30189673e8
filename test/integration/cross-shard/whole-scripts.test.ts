// Random scripts and transactions on three shards whose slots migrate, and on one redis-server. Redis has no feeds, so those are compared
// with the feed of a single node.

import { expect } from "bun:test";
import { Redis } from "ioredis";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, sized } from "../../support/long-tests.ts";
import { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import { contentsCall, DependentScripts, replayOf } from "./dependent-scripts.ts";
import { RandomScripts } from "./random-scripts.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 30, long: 750, soak: 3000 }));
const [redisPort] = freePorts(1);
const contents = {
  string: ["GET"],
  list: ["LRANGE", "0", "-1"],
  hash: ["HGETALL"],
  zset: ["ZRANGE", "0", "-1", "WITHSCORES"],
};

const isMessage = (text) => text.startsWith("news");

/** A client, and a subscriber of all messages and notifications. */
async function sideAt(place, port) {
  const client = await RespClient.connect(port);
  const subscriber = new Redis({ host: "127.0.0.1", port, retryStrategy: null });
  place.atEnd(() => (client.close(), subscriber.disconnect()));
  const heard = [];
  await subscriber.psubscribe("news", "__keyspace*:?:?");
  subscriber.on("pmessage", (_, channel, text) => heard.push(`${channel} ${text}`));
  return { client, heard };
}

async function dataOf(client) {
  const data = [];
  for (const db of ["1", "0"]) {
    await client.ask("SELECT", db);
    for (const key of (await client.ask("KEYS", "?:?")).sort()) {
      const [name, ...rest] = contents[await client.ask("TYPE", key)];
      data.push([db, key, await client.ask(name, key, ...rest), (await client.ask("TTL", key)) > 0]);
    }
  }
  return data;
}

/** The events of each key, in their order. */
async function feedOf(client) {
  const [feed] = await client.ask("CHANGEFEED", "LIST");
  const entries = [];
  for (const [, stream] of feed[feed.indexOf("streams") + 1])
    for (const [id, fields] of await client.ask("XRANGE", stream, "-", "+")) {
      const field = (name) => fields[fields.findIndex((each, at) => at % 2 === 0 && each === name) + 1];
      if (fields.includes("key"))
        entries.push({ id, key: `${field("db")} ${field("key")}`, event: field("event") });
    }
  entries.sort((one, other) => one.id.localeCompare(other.id, "en", { numeric: true }));
  return Map.groupBy(entries, ({ key }) => key)
    .entries()
    .map(([key, own]) => `${key}: ${own.map(({ event }) => event).join(" ")}`)
    .toArray()
    .sort();
}

function comparing(hasFeed) {
  return async (place) => {
    const flags = ["--notify-keyspace-events", "KA"];
    const shards = await StandaloneShards.form(place, [1, 2, 1], { flags });
    const otherPort = hasFeed ? (await (await Cluster.form(place, 1, { flags })).leader()).port : redisPort;
    const [ours, theirs] = await Promise.all(
      [shards.nodes[2].port, otherPort].map((port) => sideAt(place, port)),
    );
    const both = (ask) => Promise.all([ours, theirs].map(({ client }) => ask(client)));
    if (hasFeed) await both((client) => client.ask("CHANGEFEED", "CREATE", "feed", "MATCH", "?:?"));
    const stopMigrating = shards.keepMigrating();
    place.atEnd(() => stopMigrating().then(String, String));
    const scripts = new RandomScripts(seed + (hasFeed ? 1000 : 0));
    for (let left = count; left > 0; left--) {
      const commands = scripts.next();
      // The streams of a feed are keys too, one on each shard.
      if (hasFeed && /DBSIZE|FLUSHDB/.test(commands.join())) continue;
      const [replies, expected] = await both((client) => client.askAll(commands));
      expect({ commands, replies }).toEqual({ commands, replies: expected });
    }
    expect(await stopMigrating()).toBeGreaterThan(0);
    const [data, expected] = await both(hasFeed ? feedOf : dataOf);
    expect(data).toEqual(expected);
    expect(data.length).toBeGreaterThan(5);
    await until("the last notifications", () => ours.heard.length >= theirs.heard.length).catch(String);
    expect(ours.heard.filter(isMessage)).toEqual(theirs.heard.filter(isMessage));
    // Those of different shards arrive in any order.
    expect(ours.heard.toSorted()).toEqual(theirs.heard.toSorted());
  };
}

/** No slot migrates, because that adds attempts. */
async function comparingDependent(place) {
  const shards = await StandaloneShards.form(place, [1, 2, 1]);
  const [ours, theirs] = await Promise.all(
    [shards.nodes[2].port, redisPort].map((port) => RespClient.connect(port)),
  );
  place.atEnd(() => (ours.close(), theirs.close()));
  const both = (commands) => Promise.all([ours, theirs].map((client) => client.askAll(commands)));
  const rollbackCount = async () =>
    Number(/cross_shard_retries:(\d+)/.exec(await ours.ask("INFO", "crossshard"))[1]);
  /** Returns the scripts that were rolled back too often. */
  const compare = async (filling, group) => {
    const excessive = [];
    await both([["FLUSHALL"], ...filling]);
    for (const script of group) {
      const { args, rollbacksMax, shown } = script;
      const before = await rollbackCount();
      const reply = await ours.ask(...args);
      if ((await rollbackCount()) - before > rollbacksMax) excessive.push(shown);
      expect({ shown, reply }).toEqual({ shown, reply: await theirs.ask(...replayOf(script, reply)) });
    }
    const [data, expected] = await both([contentsCall()]);
    expect(data).toEqual(expected);
    return excessive;
  };
  const scripts = new DependentScripts(seed);
  for (let left = Math.ceil(count / 3); left > 0; left -= 6) {
    const filling = scripts.filling();
    const group = Array.from({ length: Math.min(left, 6) }, () => scripts.next());
    // A round that waits for a stalled process is given up, which counts too. sim/cases/dependent-scripts.test.ts has no such stalls.
    if ((await compare(filling, group)).length > 0) expect(await compare(filling, group)).toEqual([]);
  }
}

withRedis(
  "scripts on three shards",
  () => {
    long(scenario)(
      `have the replies, data and notifications of one redis-server (SEED=${seed})`,
      comparing(false),
    );
    long(scenario)(
      `whose keys depend on their reads have a result that redis-server can give, in few rounds (SEED=${seed})`,
      comparingDependent,
    );
  },
  {
    release: "redis-7.2",
    args: ["--port", String(redisPort), "--bind", "127.0.0.1", "--notify-keyspace-events", "KA"],
  },
);
long(scenario)(`scripts on three shards have the feed entries of one node (SEED=${seed})`, comparing(true));
