// @upstash/redis and @upstash/ratelimit with their default settings, on several nodes and shards.

import { Ratelimit } from "@upstash/ratelimit";
import { Redis } from "@upstash/redis";
import { expect } from "bun:test";
import { createServer, connect } from "node:net";
import { httpErrors } from "../../../src/resp/http-errors.ts";
import { Cluster } from "../../support/cluster.ts";
import { askByHttp, HttpPorts } from "../../support/http-nodes.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const password = "secret";
/** Windows begin at multiples of their length since 1970, so this one does not end during a test. */
const window = "36500 d";
const limiters = {
  fixed: (count) => Ratelimit.fixedWindow(count, window),
  sliding: (count) => Ratelimit.slidingWindow(count, window),
  bucket: (count) => Ratelimit.tokenBucket(1, "1 d", count),
};

function limitsOn(redis, count) {
  return Object.entries(limiters).map(
    ([prefix, limiter]) => new Ratelimit({ redis, prefix, limiter: limiter(count), timeout: 0 }),
  );
}

scenario(
  "counters and rate limits stay exact through followers while the leader is killed",
  async (place) => {
    const ports = new HttpPorts();
    const cluster = await Cluster.form(place, 3, { password, envOf: ports.envOf });
    const leader = await cluster.leader();
    await leader.ask("ACL", "SETUSER", "app", "on", ">own", "~*", "&*", "+@all");
    const [one, other] = cluster
      .others(leader)
      .map((node) => new Redis({ url: ports.urlOf(node), token: "app:own" }));
    const heard = [];
    const subscription = one.subscribe("news");
    subscription.on("message", ({ message }) => heard.push(message));
    await new Promise((resolve) => subscription.on("subscribe", resolve));

    const rounds = 15;
    const work = async (redis, killedAt) => {
      const limits = limitsOn(redis, 20);
      const seen = { counts: [], allowed: [0, 0, 0] };
      for (let round = 0; round < rounds; round++) {
        const [count, [again], ...verdicts] = await Promise.all([
          redis.incr("counter"),
          redis.multi().incr("counter").hset("last", { round }).exec(),
          ...limits.map((limit) => limit.limit("user")),
          round === killedAt ? leader.kill() : null,
        ]);
        seen.counts.push(count, again);
        for (const at of limits.keys()) seen.allowed[at] += Number(verdicts[at].success);
      }
      return seen;
    };
    const [first, second] = await Promise.all([work(one, 4), work(other, -1)]);
    const counts = [...first.counts, ...second.counts].toSorted((a, b) => a - b);
    expect(counts).toEqual(Array.from({ length: 4 * rounds }, (_, at) => at + 1));
    expect(first.allowed.map((count, at) => count + second.allowed[at])).toEqual([20, 20, 20]);

    await other.publish("news", { text: "ü" });
    await other.publish("news", "two\nlines");
    await until("the messages", () => heard.length === 2);
    expect(heard).toEqual([{ text: "ü" }, "two\nlines"]);
    await subscription.unsubscribe();
  },
);

scenario("a node in redirect mode serves all shards by HTTP", async (place) => {
  const ports = new HttpPorts();
  const shards = await StandaloneShards.form(place, [2, 1], { envOf: ports.envOf });
  for (const limit of Object.values(
    limitsOn(new Redis({ url: ports.urlOf(shards.nodes[1]), token: "any" }), 2),
  )) {
    for (let left = 3; left > 0; left--) await limit.limit("someone");
    await limit.resetUsedTokens("someone");
    expect((await limit.limit("someone")).remaining).toBe(1);
  }
  for (const node of shards.nodes) await node.ask("CONFIG", "SET", "follower-mode", "redirect");
  const [a, b] = [shards.keyOn(0, "a"), shards.keyOn(1, "b")];
  for (const [at, node] of shards.nodes.entries()) {
    const redis = new Redis({ url: ports.urlOf(node), token: "any", responseEncoding: "base64" });
    await redis.flushall();
    await redis.mset({ [a]: at, [b]: { at } });
    expect(await redis.pipeline().incr(a).get(b).incr(a).dbsize().exec()).toEqual([
      at + 1,
      { at },
      at + 2,
      2,
    ]);
    const afterSlots = await askByHttp(`${ports.urlOf(node)}/pipeline`, [["CLUSTER", "SLOTS"], ["DBSIZE"]]);
    expect(afterSlots.body[1]).toEqual({ result: 2 });
    expect(await redis.multi().rename(b, a).mget(a, b).exec()).toEqual(["OK", [{ at }, null]]);
    for (const limit of limitsOn(redis, 1))
      for (const user of ["x", "y", "z"])
        expect([(await limit.limit(user)).success, (await limit.limit(user)).success]).toEqual([true, false]);
  }
});

scenario("a write whose response was lost is not executed again by the client's retry", async (place) => {
  const ports = new HttpPorts();
  const [node] = (await Cluster.form(place, 1, { envOf: ports.envOf })).nodes;
  let dropsNext = false;
  const proxy = createServer((near) => {
    const far = connect(ports.portOf(node), "127.0.0.1");
    near.pipe(far);
    far.on("data", (bytes) => {
      if (dropsNext) near.destroy();
      else near.write(bytes);
      dropsNext = false;
    });
    for (const socket of [near, far]) socket.on("error", () => socket.destroy());
    near.on("close", () => far.destroy());
  });
  await new Promise((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  place.atEnd(() => void proxy.close());
  const redis = new Redis({
    url: `http://127.0.0.1:${proxy.address().port}`,
    token: "any",
    keepAlive: false,
  });
  dropsNext = true;
  await expect(redis.incr("counter")).rejects.toThrow(httpErrors.retried);
  dropsNext = true;
  expect(await redis.get("counter")).toBe(1);
});

scenario("the first write of a client that does not mark its retries is logged", async (place) => {
  const ports = new HttpPorts();
  const [node] = (await Cluster.form(place, 1, { envOf: ports.envOf })).nodes;
  const [marking, other] = [true, false].map(
    (enableTelemetry) => new Redis({ url: ports.urlOf(node), token: "any", enableTelemetry }),
  );
  const warnings = () => node.log.split("does not mark its retries").length - 1;
  await marking.incr("counter");
  await other.get("counter");
  await askByHttp(`${ports.urlOf(node)}/incr/counter`);
  expect(warnings()).toBe(0);
  await other.incr("counter");
  await other.incr("counter");
  expect(warnings()).toBe(1);
});
