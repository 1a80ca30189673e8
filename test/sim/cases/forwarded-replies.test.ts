// Commands whose replies depend on what only a leader knows get the leader's reply on a gateway, a follower and a node of another shard.

import { expect, test } from "bun:test";
import { sized } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { worldStartMs } from "../world/virtual-time.ts";

/** The keys of {a} are in the first shard, and those of {b} in the second. */
function worldOf(options = {}, gatewayOptions = {}) {
  const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes" }, ...options }).form();
  if (world.shards.length > 1) world.migrate("b", 1);
  const gateway = world.addGateway(gatewayOptions);
  const { leader } = world.shards[0];
  const [follower] = followersOf(world.shards[0]);
  return { world, whole: world.whole, gateway, leader, follower, entrances: [leader, follower, gateway] };
}

const followersOf = ({ leader, machines }) => machines.filter((machine) => machine !== leader);

/** By how much TIME is ahead of the world's time. */
function timeErrorMs({ whole }, reply) {
  const [seconds, micros] = reply.match(/\d+/g).map(Number);
  return seconds * 1000 + micros / 1000 - worldStartMs - whole.time.nowMs;
}

test.each(sized({ quick: [-50_000], long: [-50_000, 7_200_000] }))(
  "TIME is the cluster's on machines whose clocks are off by %d ms",
  (wallOffsetMs) => {
    const { world, whole, gateway, follower } = worldOf({}, { wallOffsetMs });
    const expectTime = (entrance, ...lines) =>
      expect(
        Math.abs(
          timeErrorMs(
            world,
            world
              .talk(entrance)
              .ask(...lines)
              .at(-1),
          ),
        ),
        entrance.name,
      ).toBeLessThan(100);
    expectTime(gateway, "TIME");
    follower.wallOffsetMs = wallOffsetMs;
    whole.run(2000);
    for (const entrance of [gateway, follower]) {
      expectTime(entrance, "MULTI", "TIME", "EXEC");
      const talk = world.talk(entrance);
      const seconds = Number(/\d+/.exec(talk.ask("TIME")[0]));
      talk.ask(`SET {a}lock 1 EXAT ${seconds + 30}`, "COPY {a}lock {b}lock REPLACE");
      expect(talk.ask("TTL {b}lock")[0]).toMatch(/^(29|30)$/);
    }
    const talks = [gateway, follower].map((entrance) => world.talk(entrance));
    for (const machine of whole.running) if (machine !== follower) machine.kill();
    whole.run(20_000);
    for (const talk of talks) expect(Math.abs(timeErrorMs(world, talk.ask("TIME")[0]))).toBeLessThan(100);
  },
);

test("CLIENT PAUSE on a leader whose clock is ahead stops expiry only for its duration", () => {
  const { world, whole, leader } = worldOf({ shards: 1 });
  leader.wallOffsetMs = 50_000;
  whole.run(2000);
  world.talk(leader, "CLIENT PAUSE 1000 WRITE");
  whole.run(200);
  const untilMs = [...leader.process.node.keyspace.settings].find(([name]) => name.includes("pause"))[1];
  expect(Number(untilMs) - worldStartMs - whole.time.nowMs).toBeLessThan(1000);
});

for (const hasWitness of [false, true])
  test(`WAIT counts the copies in the shards that were written${hasWitness ? ", beside witnesses" : ""}`, () => {
    const { world, whole, entrances } = worldOf({ hasWitness });
    const all = hasWitness ? 1 : 2;
    const [replica] = followersOf(world.shards[1]);
    for (const entrance of entrances) {
      const talk = world.talk(entrance);
      expect(talk.ask("SET {b}k 1", `WAIT ${all} 0`, `WAITAOF 1 ${all} 0`)).toEqual([
        "OK",
        `${all}`,
        `[1, ${all}]`,
      ]);
      const heal = world.cut(replica, [world.shards[1].leader]);
      expect(world.talk(entrance).ask("SET {a}k 1", `WAIT ${all} 0`), entrance.name).toEqual([
        "OK",
        `${all}`,
      ]);
      talk.ask("MSET {a}k 2 {b}k 2");
      const startMs = whole.time.nowMs;
      expect(talk.ask(`WAIT ${all} 60`)).toEqual([`${all - 1}`]);
      expect(whole.time.nowMs - startMs).toBeWithin(60, 200);
      talk.send(`WAIT ${all} 0`);
      whole.run(30);
      expect(talk.takeReplies()).toEqual([]);
      heal();
      expect(talk.ask()).toEqual([`${all}`]);
      whole.run(500);
    }
  });

test("WAIT goes on at the next leader, and leaves nothing there when it is unblocked", () => {
  const { world, whole, entrances } = worldOf();
  const talks = entrances.map((entrance) => world.talk(entrance, "SET {b}k 1"));
  const ids = talks.map((talk) => talk.ask("CLIENT ID")[0]);
  const shard = world.shards[1];
  const waitCount = () => shard.leader?.process.node.member.copyWaits.count;
  for (const talk of talks) talk.send("WAIT 3 0");
  whole.runUntil("three waits", () => waitCount() === 3);
  const old = shard.leader;
  old.kill();
  whole.runUntil("three waits at the next leader", () => shard.leader !== old && waitCount() === 3);
  for (const [at, entrance] of entrances.entries())
    expect([world.talk(entrance).ask(`CLIENT UNBLOCK ${ids[at]}`), talks[at].ask()]).toEqual([["1"], ["1"]]);
  whole.runUntil("no wait", () => waitCount() === 0, 100);
});

test("a command that needs memory is refused when it is queued, by the state of its own shard", () => {
  const { world, entrances, gateway } = worldOf();
  const queue = (entrance, key) =>
    world
      .talk(entrance)
      .ask("MULTI", `SET ${key} 1`, `GET ${key}`, "EXEC")
      .map((reply) => reply.split(" ")[0]);
  const [refused, executed] = [
    ["OK", "-OOM", "QUEUED", "-EXECABORT"],
    ["OK", "QUEUED", "QUEUED", "[OK,"],
  ];
  const admin = world.talk(gateway, "CONFIG SET maxmemory 4mb");
  for (const [full, free] of [
    ["{a}", "{b}"],
    ["{b}", "{a}"],
  ]) {
    admin.ask(`SETRANGE ${full}large 5000000 x`);
    world.whole.run(50);
    for (const entrance of entrances)
      expect([queue(entrance, full), queue(entrance, free)], entrance.name).toEqual([refused, executed]);
    for (const entrance of entrances) {
      const replies = world.talk(entrance).ask(`GET ${full}`, "MULTI", `SET ${full} 1`, "DISCARD");
      expect(replies[2], `after a read on ${entrance.name}`).toStartWith("-OOM");
    }
    admin.ask(`DEL ${full}large`);
    for (const entrance of entrances) expect(queue(entrance, full)).toEqual(executed);
  }
});

test("on a gateway, CLIENT KILL USER knows the users who have not logged in there", () => {
  const { world, gateway, leader } = worldOf({ shards: 1 });
  const elsewhere = world.talk(leader, "ACL SETUSER app on nopass +@all", "AUTH app x");
  expect(
    world
      .talk(gateway)
      .ask(
        "CLIENT KILL USER app",
        "CLIENT LIST USER app",
        "CLIENT KILL USER nobody",
        "CLIENT KILL NAME user TYPE normal",
      ),
  ).toEqual(["0", "", "-ERR No such user 'nobody'", "0"]);
  expect(elsewhere.ask("PING")).toEqual(["PONG"]);
});

test("on a gateway, CONFIG RESETSTAT resets the counters of all shards", () => {
  const { world, gateway } = worldOf();
  const talk = world.talk(gateway, "GET {a}k", "GET {b}k");
  const misses = () => /keyspace_misses:(\d+)/.exec(talk.ask("INFO stats")[0])[1];
  expect([misses(), talk.ask("CONFIG RESETSTAT"), misses()]).toEqual(["2", ["OK"], "0"]);
  // INFO waits for the leaders, and does not show itself.
  const [, info] = talk.ask("CONFIG RESETSTAT", "INFO all");
  expect(info.match(/cmdstat_[^:]+|blocked_clients:\d+/g)).toEqual([
    "blocked_clients:0",
    "cmdstat_config|resetstat",
  ]);
});

test("a gateway counts and shows the commands within its clients' scripts and transactions, and no others", () => {
  const { world, gateway, leader } = worldOf({ shards: 1 });
  const script = `EVAL "redis.call('set', KEYS[1], 1) redis.pcall('lpush', KEYS[1], 1)" 1 k`;
  const talk = world.talk(gateway, script, "CONFIG RESETSTAT");
  const lines = [];
  const { messaging } = gateway.serving.server;
  // A client of the simulator takes no lines of MONITOR.
  messaging.monitors.add({
    protocol: 2,
    send: (line) => lines.push(Buffer.from(line.encodedFor(2)).toString()),
  });
  messaging.source.trackingChanged();
  world.talk(leader, script);
  talk.ask(script, "MULTI", "SET k 2", script, "EXEC");
  const shown = lines.map((line) => /(lua)?] "(\w+)"/.exec(line).slice(1).join(" ").trim());
  const inner = ["lua set", "lua lpush"];
  expect(shown).toEqual(["EVAL", ...inner, "MULTI", "SET", "EVAL", ...inner, "EXEC"]);
  const [info] = talk.ask("INFO commandstats");
  const counts = [...info.matchAll(/cmdstat_(eval|set|lpush):calls=(\d+).*failed_calls=(\d+)/g)];
  expect(counts.map((match) => match.slice(1).join(" ")).sort()).toEqual([
    "eval 2 0",
    "lpush 2 2",
    "set 3 0",
  ]);
});

test("a gateway counts each error within a script once, as the leader does", () => {
  const { world, gateway, leader } = worldOf({ shards: 1 });
  const [direct, forwarded] = [leader, gateway].map((entrance) => {
    const talk = world.talk(entrance, "CONFIG RESETSTAT");
    for (const body of [
      "redis.pcall('select', 99)",
      "redis.call('select', 99)",
      "redis.pcall('set', 'k', 1)",
    ])
      talk.ask(`EVAL_RO "${body}" 0`);
    const [info] = talk.ask("INFO commandstats errorstats");
    return info.replaceAll(/usec\w*=[\d.]+,/g, "").match(/stat_(ERR|select|set|eval_ro):\S+/g);
  });
  expect(direct).toContain("stat_ERR:count=3");
  expect(forwarded).toEqual(direct);
});

const register = (name, flags) =>
  `redis.register_function{function_name='${name}', callback=function() return 1 end, flags={${flags}}}`;

test("CLIENT PAUSE WRITE on a gateway lets scripts and functions with the flag no-writes run", () => {
  const { world, gateway } = worldOf({ shards: 1 });
  const admin = world.talk(
    gateway,
    `FUNCTION LOAD "#!lua name=l\\n${register("reads", "'no-writes'")} ${register("writes", "")}"`,
  );
  const [sha] = admin.ask(`SCRIPT LOAD "#!lua flags=no-writes\\nreturn 2"`, "CLIENT PAUSE 100000 WRITE");
  const talk = world.talk(gateway);
  talk.send("FCALL reads 0", "MULTI", `EVALSHA ${sha} 0`, "FCALL reads 0", "EXEC", "FCALL writes 0");
  world.whole.run(200);
  expect(talk.takeReplies()).toEqual(["1", "OK", "QUEUED", "QUEUED", "[2, 1]"]);
  admin.ask("CLIENT UNPAUSE");
  expect(talk.ask()).toEqual(["1"]);
});

test("on a gateway, a PUBLISH does not pass an earlier UNSUBSCRIBE", () => {
  const { world, whole, gateway } = worldOf({ shards: 1 });
  const subscriber = whole.connect(gateway.name);
  subscriber.send(["HELLO", "3"], () => undefined);
  subscriber.send(["SUBSCRIBE", "c"], null);
  const publisher = world.talk(gateway);
  whole.run(100);
  subscriber.send(["UNSUBSCRIBE"], null);
  while (![...gateway.serving.server.clients].some(({ lastCommand }) => lastCommand === "unsubscribe"))
    whole.run(0.01);
  expect(publisher.ask("PUBLISH c m")).toEqual(["0"]);
});

test("the first forwarded transaction of a client is answered in its protocol", () => {
  const { world, gateway, follower } = worldOf();
  for (const tag of ["a", "b"])
    for (const entrance of [gateway, follower]) {
      const replies = world
        .talk(entrance, "HELLO 3")
        .ask("MULTI", `ZADD {${tag}}z 1 m`, `ZRANGE {${tag}}z 0 0 WITHSCORES`, "EXEC");
      expect(replies.at(-1)).toEndWith(", [[m, 1]]]");
    }
});
