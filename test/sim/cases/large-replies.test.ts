// Replies that the process of their client cannot hold whole. A simulated process is only as large as its keys, so these cases look at its
// buffers, and test/integration/faults/large-replies.test.ts at real memory.

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { long, sized } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";

const megabyte = 2 ** 20;
const jobs = Array.from({ length: 30 }, (_, at) => `-${at}`.padEnd(100_000, "-job"));
const popped = `[${jobs.join(", ")}]`;
const kinds = ["gateway", "follower", "node of another shard"];

/** The entrance has about 1 MB left, and the list {a}jobs has 3 MB. With two shards, {b} is in the second. */
function worldOf(
  kind,
  {
    shards = kind === "node of another shard" ? 2 : 1,
    isWatched,
    seed,
    limitBytes = 16 * megabyte,
    ...options
  } = {},
) {
  const settings = { standalone: "yes", "proxy-response-timeout": "1000" };
  const world = new GatewayWorld({ shards, settings, isWatched, seed }).form();
  if (shards > 1) world.migrate("b", 1);
  const { whole } = world;
  const { leader, machines } = world.shards[0];
  const entrance =
    kind === "gateway"
      ? world.addGateway({ settings: { "proxy-response-timeout": "1000" }, ...options })
      : kind === "follower"
        ? machines.find((machine) => machine !== leader)
        : world.shards[1].machines.find((machine) => machine !== world.shards[1].leader);
  const fill = (key) => whole.expectCall(leader.name, ["RPUSH", key, ...jobs], /^30$/);
  fill("{a}jobs");
  whole.run(100);
  const { server } = entrance.serving ?? entrance.process;
  const leave = (bytes) => {
    entrance.memory.limitBytes = limitBytes;
    entrance.memory.otherBytes = 0;
    server.memoryBudget.measure();
    entrance.memory.otherBytes = server.memoryBudget.spareBytes - bytes;
    server.memoryBudget.measure();
  };
  leave(megabyte);
  const outputBytes = () => Math.max(...[...server.clients].map((client) => client.outputBytes));
  return { world, whole, leader, entrance, server, fill, leave, outputBytes };
}

/** Sends a pipeline on a connection that reads 2 MB a second. `replies` gets the answers, and the pushes in their places. */
function slowClient({ whole, entrance }, ...pipeline) {
  const client = whole.connect(entrance.name);
  whole.network.throttle(entrance.name, client.host, 16);
  const replies = [];
  const send = (...args) =>
    client.send(args, (reply) => {
      const text = reply === null ? "closed" : textOf(reply).replaceAll(popped, "jobs");
      replies.push(...client.pushes.splice(0).map(textOf), text.slice(0, 40));
    });
  for (const line of pipeline) send(...line.split(" "));
  const all = () => (whole.runUntil("all replies", () => client.openCount === 0, 60_000), replies.splice(0));
  return { client, send, all };
}

const isPassing = ({ server }) => [...server.clients].some(({ connection }) => connection.isWithinReply);

describe.each(kinds)("a %s without memory for the reply of a write", (kind) => {
  const define = kind === "gateway" ? test : long(test);

  test("passes it on as the client reads, in its place among the replies and messages", () => {
    // The watch on the wire expects a reply to SUBSCRIBE.
    const site = worldOf(kind, { isWatched: false });
    const { client, send, all } = slowClient(site, "HELLO 3");
    client.send(["SUBSCRIBE", "news"], null);
    send("PING");
    all();
    for (const line of ["INCR {a}n", "MULTI", "LPOP {a}jobs 30", "INCR {a}n", "EXEC", "PING"])
      send(...line.split(" "));
    site.whole.runUntil("the reply has begun", () => isPassing(site));
    site.world.talk(site.leader, "PUBLISH news meanwhile");
    let peakBytes = 0;
    site.whole.runUntil("the reply has ended", () => {
      peakBytes = Math.max(peakBytes, site.outputBytes());
      return !isPassing(site);
    });
    expect(all()).toEqual(["1", "OK", "QUEUED", "QUEUED", "[jobs, 2]", "[message, news, meanwhile]", "PONG"]);
    expect(peakBytes).toBeWithin(256 * 1024, 0.6 * megabyte);
  });

  define("passes it on to a client that was blocked", () => {
    const site = worldOf(kind);
    const { all } = slowClient(site, "BLMPOP 0 1 {a}due LEFT COUNT 30", "EXISTS {a}due");
    site.whole.run(2000);
    site.world.talk(site.leader, "RENAME {a}jobs {a}due");
    expect(all()).toEqual(["[{a}due, jobs]", "0"]);
  });

  define("closes the connection if the leader is lost in the middle, and does not pop again", () => {
    const site = worldOf(kind);
    const { all } = slowClient(site, "INCR {a}n", "LPOP {a}jobs 20", "PING");
    site.whole.runUntil("the reply has begun", () => isPassing(site));
    site.leader.kill();
    expect(all()).toEqual(["1", "closed", "closed"]);
    site.whole.run(5000);
    expect(site.world.talk(site.entrance).ask("LLEN {a}jobs")).toEqual(["10"]);
  });
});

test("a gateway refuses a read that it cannot hold", () => {
  const { all } = slowClient(worldOf("gateway"), "LRANGE {a}jobs 0 -1", "LLEN {a}jobs");
  expect(all()).toEqual([expect.stringMatching(/^-OOM command needs 2.86M/), "30"]);
});

test("a gateway takes no more large replies for a client that does not read", () => {
  const site = worldOf("gateway");
  site.leave(14 * megabyte);
  const { client } = slowClient(site, ...Array.from({ length: 8 }, () => "LRANGE {a}jobs 0 -1"));
  site.whole.runUntil("the first reply", () => site.outputBytes() > 0);
  site.whole.network.cut(site.entrance.name, client.host);
  site.whole.network.throttle(site.leader.name, site.entrance.name, 400);
  site.whole.run(3000);
  expect(site.outputBytes()).toBeWithin(7 * megabyte, 12 * megabyte);
});

test("a gateway passes on what it has collected when its memory runs out", () => {
  const site = worldOf("gateway");
  site.leave(15 * megabyte);
  site.whole.network.throttle(site.leader.name, site.entrance.name, 16);
  const { all } = slowClient(site, "LPOP {a}jobs 30");
  site.whole.run(700);
  expect(isPassing(site)).toBeFalse();
  site.leave(megabyte);
  site.whole.runUntil("the reply has begun", () => isPassing(site));
  expect(all()).toEqual(["jobs"]);
});

test("a gateway waits for memory if that has gone since it has sent the limit of a reply", () => {
  const site = worldOf("gateway");
  site.leave(14 * megabyte);
  site.whole.network.throttle(site.leader.name, site.entrance.name, 16);
  const { all } = slowClient(site, "MULTI", "LPOP {a}jobs 30", "PING", "EXEC");
  site.whole.run(300);
  site.leave(0);
  site.whole.run(500);
  site.leave(10 * megabyte);
  expect(all().at(-1)).toBe("[jobs, PONG]");
});

const refused = "-OOM The reply needs more memory than th";
const aborted = "-EXECABORT Transaction discarded because";
const script = "redis.call('incr',KEYS[2])return(redis.call('lpop',KEYS[1],30))";
/** The commands, the reply if there is no memory, and the reply if there is. */
const heldWrites = [
  ["MULTI; LPOP $jobs 30; INCR $n; EXEC", aborted, "[jobs, 1]"],
  ["MULTI; LPOP $jobs 30; PING; INCR $n; EXEC", aborted, "[jobs, PONG, 1]"],
  [`EVAL ${script} 2 $jobs $n`, refused, "jobs"],
  ["LMPOP 2 $n $jobs LEFT COUNT 30", refused, "[$jobs, jobs]"],
  ["BLMPOP 0 2 $jobs $n LEFT COUNT 30", refused, "[$jobs, jobs]"],
  ["MULTI; LMPOP 2 $jobs $n LEFT COUNT 30; EXEC", aborted, "[[$jobs, jobs]]"],
];

/** `leave` works up to 50 MB. */
function shardedWorldOf(kind) {
  return worldOf(kind, { shards: 2, limitBytes: 64 * megabyte });
}

describe.each(kinds)("a %s that has to hold the reply of a write", (kind) => {
  const each = (rows) => (kind === "gateway" ? test.each(rows) : long(test.each(rows)));

  // Either shard may be the home.
  const placements = [
    ["{a}jobs", "{b}n"],
    ["{b}jobs", "{a}n"],
  ];
  each(sized({ quick: placements.slice(0, 1), long: placements }))(
    "refuses a write on %s and %s whole without memory, and delivers it with memory",
    (key, counter) => {
      const site = shardedWorldOf(kind);
      const talk = site.world.talk(site.leader);
      const named = (text) => text.replaceAll("$jobs", key).replaceAll("$n", counter);
      for (const [lines, refusal, reply] of heldWrites) {
        const send = () =>
          slowClient(site, ...named(lines).split("; "))
            .all()
            .at(-1);
        site.leave(50 * megabyte);
        talk.ask(`DEL ${key}`, `DEL ${counter}`);
        site.fill(key);
        site.leave(4 * megabyte);
        expect([lines, send(), ...talk.ask(`LLEN ${key}`, `EXISTS ${counter}`)]).toEqual([
          lines,
          refusal,
          "30",
          "0",
        ]);
        site.leave(20 * megabyte);
        expect([lines, send(), ...talk.ask(`LLEN ${key}`)]).toEqual([lines, named(reply), "0"]);
      }
      site.whole.runUntil("no locks are left", () => site.world.leftovers().length === 0, 60_000);
    },
  );

  each(["MULTI; PING", "WATCH {a}n; MULTI"])("does so for a transaction that begins with %s", (start) => {
    const site = worldOf(kind);
    const talk = site.world.talk(site.leader);
    const send = () =>
      slowClient(site, ...start.split("; "), "INCR {a}n", "LPOP {a}jobs 30", "EXEC", "ECHO next")
        .all()
        .slice(-2);
    expect([...send(), ...talk.ask("LLEN {a}jobs", "EXISTS {a}n")]).toEqual([aborted, "next", "30", "0"]);
    site.leave(4 * megabyte);
    expect(send()).toEqual([start.endsWith("PING") ? "[PONG, 1, jobs]" : "[1, jobs]", "next"]);
  });
});

test.each([
  "WATCH {a}n; MULTI; LPOP {a}jobs 30; EXEC",
  "MULTI; LPOP {a}jobs 30; INCR {b}n; EXEC",
  `EVAL ${script} 2 {a}jobs {b}n`,
])("no error follows %s if the gateway's memory is taken for good after the write has run", (lines) => {
  for (const waitMs of sized({ quick: [0], long: [0, 20, 700, 1400] }))
    for (const leftBytes of [0, megabyte]) {
      const site = shardedWorldOf("gateway");
      site.leave(40 * megabyte);
      site.whole.network.throttle(site.leader.name, site.entrance.name, 16);
      const { all } = slowClient(site, ...lines.split("; "));
      const { keyspace } = site.leader.process.node;
      site.whole.runUntil("the pop", () => keyspace.db(0).peek("{a}jobs") === undefined);
      site.whole.run(waitMs);
      site.leave(leftBytes);
      expect(all().at(-1)).toMatch(/^(closed|\[?jobs)/);
    }
});

long(test)("the replies of all shards count together", () => {
  const site = shardedWorldOf("gateway");
  site.fill("{b}jobs");
  const send = () => slowClient(site, "MULTI", "LPOP {a}jobs 30", "LPOP {b}jobs 30", "EXEC").all().at(-1);
  site.leave(20 * megabyte);
  expect(send()).toBe(aborted);
  site.leave(40 * megabyte);
  expect(send()).toBe("[jobs, jobs]");
});

test("transactions whose replies fit only one at a time run one after the other", () => {
  const site = shardedWorldOf("gateway");
  const numbers = [0, 1, 2, 3];
  for (const at of numbers) site.fill(`{a}${at}`);
  site.leave(20 * megabyte);
  const clients = numbers.map((at) => slowClient(site, "MULTI", `LPOP {a}${at} 30`, `INCR {b}${at}`, "EXEC"));
  site.whole.network.throttle(site.leader.name, site.entrance.name, 16);
  site.whole.run(700);
  const lengths = site.world.talk(site.leader).ask(...numbers.map((at) => `LLEN {a}${at}`));
  expect(lengths.toSorted()).toEqual(["0", "30", "30", "30"]);
  expect(clients.map(({ all }) => all().at(-1))).toEqual(numbers.map(() => "[jobs, 1]"));
});

long(test)("a client that disconnects while it waits for its second attempt holds up no other", () => {
  const site = worldOf("gateway");
  for (const at of [0, 1, 2]) site.fill(`{a}${at}`);
  site.leave(4 * megabyte);
  site.whole.network.throttle(site.leader.name, site.entrance.name, 16);
  const clients = [0, 1, 2].map((at) => {
    const slow = slowClient(site, "MULTI", `LPOP {a}${at} 30`, "PING", "EXEC");
    site.whole.run(100);
    return slow;
  });
  clients[1].client.close();
  expect([clients[0].all().at(-1), clients[2].all().at(-1)]).toEqual(["[jobs, PONG]", "[jobs, PONG]"]);
});

test.each(["LPOP {a}jobs 30", "EVAL return(redis.call('lpop',KEYS[1],30)) 1 {a}jobs"])(
  "%s in a pipeline over two shards passes through if the gateway cannot hold it",
  (pop) => {
    const site = shardedWorldOf("gateway");
    const others = Array.from({ length: 20 }, (_, at) => `INCR {${"ab"[at % 2]}}${at}`);
    const ones = others.map(() => "1");
    const { counts } = site.entrance.serving.gateway.coordinator;
    expect(slowClient(site, ...others.slice(0, 10), pop, ...others.slice(10)).all()).toEqual(
      ones.toSpliced(10, 0, "jobs"),
    );
    expect(slowClient(site, ...others).all()).toEqual(others.map(() => "2"));
    expect(counts.commits).toBeGreaterThan(0);
  },
);

test("a read in a pipeline over two shards is refused if its reply would displace those of the writes", () => {
  const site = shardedWorldOf("gateway");
  site.whole.expectCall(site.leader.name, ["HSET", "{a}hash", "field", jobs.join("")], /^1$/);
  const others = Array.from({ length: 10 }, (_, at) => `INCR {${"ab"[at % 2]}}${at}`);
  const replies = slowClient(site, ...others, "HGET {a}hash field", ...others).all();
  expect(replies).toEqual([...others.map(() => "1"), refused, ...others.map(() => "2")]);
});

test("the values that a script sends back to another shard count as its reply", () => {
  const site = shardedWorldOf("gateway");
  const fill = "for _,key in ipairs(KEYS) do redis.call('SETRANGE', key, 3000000, 'x') end return 1";
  const send = () => {
    const client = slowClient(site);
    client.send("EVAL", fill, "2", "{a}text", "{b}text");
    client.send("EXISTS", "{a}text", "{b}text");
    return client.all();
  };
  expect(send()).toEqual([refused, "0"]);
  site.leave(30 * megabyte);
  expect(send()).toEqual(["1", "2"]);
});

long(test)("a gateway of the previous feature level sends no limit", () => {
  const site = worldOf("gateway", { shards: 2, featureLevel: featureLevel - 1 });
  expect(slowClient(site, "MULTI", "LPOP {a}jobs 8", "INCR {b}n", "EXEC").all().at(-1)).toStartWith(
    "[[-0-job",
  );
});

test("a move of one large element between shards is refused whole", () => {
  const site = shardedWorldOf("gateway");
  site.whole.expectCall(site.leader.name, ["RPUSH", "{a}one", jobs.join("")], /^1$/);
  const send = () => slowClient(site, "LMOVE {a}one {b}one LEFT LEFT", "LLEN {a}one", "LLEN {b}one").all();
  expect(send()).toEqual([refused, "1", "0"]);
  site.leave(20 * megabyte);
  expect(send()).toEqual([jobs[0].slice(0, 40), "0", "1"]);
});

test("a leader that is short of memory still pauses a reply that passes through", () => {
  const site = worldOf("gateway");
  const { all } = slowClient(site, "LPOP {a}jobs 30");
  site.whole.runUntil("the reply has begun", () => isPassing(site));
  const { memoryBudget } = site.leader.process.server;
  Object.assign(site.leader.memory, { limitBytes: 70 * megabyte, otherBytes: 65 * megabyte });
  memoryBudget.measure();
  site.whole.run(500);
  expect([memoryBudget.isShort, site.outputBytes() < 0.6 * megabyte]).toEqual([true, true]);
  expect(all()).toEqual(["jobs"]);
});

test("a client that stops reading in the middle is closed after 30 seconds, which frees the leader", () => {
  const site = worldOf("gateway");
  site.leave(10 * megabyte);
  const { client } = slowClient(site, "LPOP {a}jobs 30");
  site.whole.runUntil("the reply has begun", () => isPassing(site));
  site.whole.network.cut(site.entrance.name, client.host);
  const unsentBytes = () => site.leader.process.node.member.proxyTarget.unsentBytes;
  // The simulator runs no housekeeping.
  const checkAfter = (ms) => {
    site.whole.run(ms);
    for (const { connection } of site.server.clients) connection.checkOutputLimit();
    site.whole.run(100);
  };
  checkAfter(25_000);
  expect(unsentBytes()).toBeGreaterThan(megabyte);
  checkAfter(7000);
  expect([site.server.clientCount, unsentBytes()]).toEqual([0, 0]);
});

test("a node keeps a client with the unread reply of a write for longer than one with that of a read", () => {
  const world = new GatewayWorld({ settings: { standalone: "yes" } }).form();
  const { whole } = world;
  const { leader } = world.shards[0];
  whole.expectCall(leader.name, ["RPUSH", "jobs", ...jobs], /^30$/);
  const site = { whole, entrance: leader };
  const [reader, writer] = ["LRANGE jobs 0 -1", "LPOP jobs 30"].map((line) => {
    const slow = slowClient(site, line);
    whole.run(100);
    return { all: slow.all, heal: whole.network.cut(leader.name, slow.client.host) };
  });
  whole.run(2000);
  Object.assign(leader.memory, { limitBytes: 70 * megabyte, otherBytes: 66 * megabyte });
  leader.process.server.memoryBudget.check();
  for (const { heal } of [reader, writer]) heal();
  expect([reader.all(), writer.all()]).toEqual([["closed"], ["jobs"]]);
});

long(test)("a reply passes through on a link of the previous feature level", () => {
  const { all } = slowClient(worldOf("gateway", { featureLevel: featureLevel - 1 }), "LPOP {a}jobs 30");
  expect(all()).toEqual(["jobs"]);
});

long(test.each(kinds))(
  "large pops through a %s whose links break are whole, or close their connections",
  (kind) => {
    for (let seed = 0; seed < sized({ quick: 2, long: 12 }); seed++) {
      const random = new SeededRandom(seed);
      const site = worldOf(kind, { shards: kind === "node of another shard" ? 2 : 1 + (seed % 2), seed });
      const { whole, entrance, leader } = site;
      const keys = ["{a}0", "{b}1", "{a}2", "{b}3", "{a}4", "{b}5"];
      site.leave(15 * megabyte);
      for (const key of keys)
        site.world.talk(leader).ask(`COPY {a}jobs ${key}`, `RPUSH ${key} ${"last ".repeat(30)}`);
      const clients = [0, 2, 4].map((from) =>
        slowClient(site, ...keys.slice(from, from + 2).flatMap((key) => [`LPOP ${key} 30`, `ECHO ${key}`])),
      );
      const hosts = new Set([entrance.name, ...site.world.shards.map((shard) => shard.leader.name)]);
      for (let step = 0; step < 20; step++) {
        site.leave((1 + random.below(14)) * megabyte);
        whole.run(random.below(200));
        if (random.below(8) === 0) whole.network.tearOne(hosts);
      }
      site.leave(15 * megabyte);
      const replies = clients.flatMap(({ all }) => all());
      whole.run(2000);
      const lengths = site.world.talk(leader).ask(...keys.map((key) => `LLEN ${key}`));
      for (const [at, key] of keys.entries()) {
        const outcome = `${replies[2 * at]} ${replies[2 * at + 1]} ${lengths[at]}`;
        expect(
          [`jobs ${key} 30`, "jobs closed 30", "closed closed 30", "closed closed 60"],
          `seed ${seed}`,
        ).toContain(outcome);
      }
    }
  },
);

test.each(["gateway", "follower"])(
  "a client of a %s that has ended its input gets a large read whose leader is lost on the way",
  (kind) => {
    const site = worldOf(kind, { limitBytes: 1024 * megabyte });
    site.leave(512 * megabyte);
    site.whole.network.throttle(site.leader.name, site.entrance.name, 16);
    const { client, all } = slowClient(site, "LRANGE {a}jobs 0 -1");
    site.whole.run(300);
    expect([client.endInput(), client.openCount]).toEqual([true, 1]);
    site.whole.run(20);
    site.leader.kill();
    expect(all()).toEqual(["jobs"]);
  },
);
