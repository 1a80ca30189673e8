// Changes of users and cluster-wide settings count on every node once they are acknowledged, also on a follower that lags.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { featureLevel, guaranteesLevel, redis8Level } from "../../../src/base/version.ts";
import { errors } from "../../../src/resp/errors.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const [leader, follower] = ["n1", "n2"];
const noKey = `-${errors.noPermissionForKey}`;
const wrongPass = `-${errors.wrongPass}`;

function worldOf(level = redis8Level, more = {}, seed = 5): VirtualWorld {
  const settings = { "follower-mode": "proxy", ...more };
  const world = new VirtualWorld({ seed, machines: 3, settings });
  for (const machine of world.machines) machine.featureLevel = level;
  world.formCluster();
  new Talk(world, leader).ask("ACL SETUSER u on >p ~* &* +@all");
  world.settle();
  return world;
}

/** The replies to `lines`, which reach the follower after `change` was acknowledged and before the follower hears of it. */
function afterChange(world: VirtualWorld, change: string, talk: Talk, ...lines: readonly string[]): string[] {
  const heal = world.network.cut(leader, follower);
  expect(new Talk(world, leader).ask(change)[0]).not.toStartWith("-");
  talk.send(...lines);
  world.run(30);
  heal();
  const replies = talk.ask();
  world.settle();
  return replies;
}

test("logins and commands that show users or settings wait for the newest ones", () => {
  const world = worldOf();
  const ask = (change: string, line: string): string =>
    afterChange(world, change, new Talk(world, follower, "PING"), line).join();
  expect(ask("ACL SETUSER u >q", "AUTH u q")).toBe("OK");
  expect(ask("ACL SETUSER u <q", "AUTH u q")).toBe(wrongPass);
  expect(ask("ACL SETUSER u <p", "HELLO 3 AUTH u p")).toBe(wrongPass);
  expect(ask("ACL SETUSER v", "ACL USERS")).toBe("[default, u, v]");
  expect(ask("ACL SETUSER v ~a", "ACL LIST")).toContain("~a");
  expect(ask("ACL SETUSER v ~b", "ACL GETUSER v")).toContain("~b");
  expect(ask("ACL SETUSER v +get", "ACL DRYRUN v GET b")).toBe("OK");
  expect(ask("CONFIG SET maxmemory 5gb", "CONFIG GET maxmem*ry")).toBe("[maxmemory, 5368709120]");
});

test("a client sees its own change at once, in a pipeline and in a transaction", () => {
  const world = worldOf();
  for (const node of [leader, follower]) {
    const talk = new Talk(world, node);
    const own = talk.ask(
      `ACL SETUSER ${node} on >p ~* +@all`,
      `AUTH ${node} p`,
      `ACL SETUSER ${node} resetkeys`,
      "SET k 1",
    );
    expect(own).toEqual(["OK", "OK", "OK", noKey]);
    expect(talk.ask("MULTI", `ACL SETUSER ${node}x`, "ACL USERS", "EXEC").at(-1)).toContain(`${node}x`);
  }
});

test("the next command of a user goes by the new rules, whichever node answers it", () => {
  const world = worldOf();
  const talk = new Talk(world, follower, "AUTH u p");
  for (const line of ["GET k", "SET k 1", "WATCH k"]) {
    expect(afterChange(world, "ACL SETUSER u resetkeys", talk, line)).toEqual([noKey]);
    expect(afterChange(world, "ACL SETUSER u allkeys", talk, line)[0]).not.toStartWith("-");
  }
  expect(afterChange(world, "ACL SETUSER u -config", talk, "CONFIG SET timeout 5")[0]).toStartWith("-NOPERM");
  expect(talk.ask("ACL LOG 2")[0]).toContain("count, 3, reason, key, context, toplevel, object, k");
  expect(afterChange(world, "ACL DELUSER u", talk, "SET k 2")[0]).toMatch(/^(lost|-NOPERM)/);
  expect(new Talk(world, leader).ask("GET k")).toEqual(["1"]);
});

test("connections stay logged in when their user is switched off, also the one that does it", () => {
  const world = worldOf();
  const users = [leader, follower].map((node) => new Talk(world, node, "AUTH u p"));
  const idle = new Talk(world, "n3");
  const blocked = new Talk(world, follower, "AUTH u p");
  blocked.send("BLPOP q 0");
  world.run(100);
  const setup = ["ACL SETUSER default off", "ACL SETUSER u off", "RPUSH q a"];
  expect(new Talk(world, follower).ask(...setup)).toEqual(["OK", "OK", "1"]);
  world.settle();
  expect(blocked.ask()).toEqual(["[q, a]"]);
  for (const talk of [...users, idle]) {
    expect(talk.ask("SET k 1", "GET k", "MULTI", "INCR k", "EXEC").join()).toBe("OK,1,OK,QUEUED,[2]");
    expect(talk.ask("AUTH u p", "RESET", "GET k")).toEqual([wrongPass, "RESET", `-${errors.noAuth}`]);
  }
});

// The seed decides whether the follower first applies the change, or first has the answer to its question.
test.each([
  ["off", 1],
  ["off", 5],
  [">secret", 2],
])("a follower that lags lets no new connection in after default %s (seed %d)", (rule, seed) => {
  const world = worldOf(redis8Level, {}, seed);
  const admin = new Talk(world, leader, "PING");
  const heal = world.network.cut(leader, follower);
  admin.ask(`ACL SETUSER default ${rule}`);
  const late = new Talk(world, follower);
  const monitor = new Talk(world, follower, "MONITOR");
  late.send("SET k 1", "AUTH u p", "EXISTS k");
  world.run(30);
  heal();
  expect([late.ask(), monitor.ask("PING")]).toEqual([[`-${errors.noAuth}`, "OK", "0"], ["lost"]]);
});

test("a login on a node that is cut off ends if its user was off by then, and is confirmed otherwise", () => {
  const world = worldOf();
  const admin = new Talk(world, leader, "ACL SETUSER v on >p +ping");
  world.settle();
  for (const other of [leader, "n3"]) world.network.cut(other, follower);
  admin.ask("ACL SETUSER u off");
  const [stale, valid] = ["u", "v"].map((user) => new Talk(world, follower, `AUTH ${user} p`));
  expect(stale!.ask("PING")).toEqual(["PONG"]);
  world.network.heal();
  world.settle();
  world.run(1000);
  admin.ask("ACL SETUSER v off");
  world.settle();
  expect([stale!.ask("PING"), valid!.ask("PING")]).toEqual([["lost"], ["PONG"]]);
});

test("the connections of a deleted user are closed although its name is used again at once", () => {
  const world = worldOf(guaranteesLevel);
  const admin = new Talk(world, leader);
  for (let round = 0; round < 2; round++) {
    const talks = [leader, follower].map((node) => new Talk(world, node, "AUTH u p"));
    admin.ask("ACL SETUSER u -get");
    expect(talks.flatMap((talk) => talk.ask("PING"))).toEqual(["PONG", "PONG"]);
    admin.ask("MULTI", "ACL DELUSER u", "ACL SETUSER u on >p +@all", "EXEC");
    expect(talks.flatMap((talk) => talk.ask("PING"))).toEqual(["lost", "lost"]);
  }
});

test("below feature level 15 a user is stored as older builds store it", () => {
  const { definitions } = worldOf(guaranteesLevel - 1).leader!.process!.node.keyspace!;
  expect(definitions.get("user", "u")).toMatch(/^on sanitize-payload #\w{64}\n/);
});

test("a node that is cut off lets nodes in at once, and operators after half an election timeout at most", () => {
  const world = worldOf(redis8Level, {
    "election-timeout": "1000",
    "cluster-user": "node",
    "cluster-password": "secret",
  });
  const tookMs = (line: string): number => {
    const startMs = world.time.nowMs;
    expect(new Talk(world, follower).ask(line)).toEqual(["OK"]);
    return world.time.nowMs - startMs;
  };
  for (const other of [leader, "n3"]) world.network.cut(other, follower);
  expect(tookMs("AUTH node secret")).toBeLessThan(50);
  expect(tookMs("AUTH u p")).toBeWithin(500, 600);
  world.run(4000);
  expect(tookMs("AUTH u p")).toBeLessThan(50);
});

test("a blocked client that has lost its permission gets NOPERM, and the element stays for the next", () => {
  const world = worldOf();
  const admin = new Talk(world, leader);
  const blocked = [leader, follower].flatMap((node) =>
    ["BLPOP q 0", "XREAD BLOCK 0 STREAMS s $"].map((line) => {
      const talk = new Talk(world, node, "AUTH u p");
      talk.send(line);
      return talk;
    }),
  );
  world.run(100);
  const next = new Talk(world, follower);
  next.send("BLPOP q 0");
  world.run(100);
  admin.ask("ACL SETUSER u resetkeys", "RPUSH q a b", "XADD s * f v");
  expect(blocked.flatMap((talk) => talk.ask())).toEqual([noKey, noKey, noKey, noKey]);
  expect(next.ask()).toEqual(["[q, a]"]);
  for (const node of [leader, follower])
    expect(new Talk(world, node).ask("ACL LOG")[0]).toMatch(/object, s, username, u.*object, q, username, u/);
  // The log does not name the default user.
  next.send("BLPOP other 0");
  world.run(100);
  admin.ask("ACL SETUSER default -blpop", "RPUSH other a");
  expect(next.ask()[0]).toStartWith("-NOPERM User default");
  world.settle();
  expect(new Set(world.machines.map(({ process }) => process?.node.diagnostics.digest().digest)).size).toBe(
    1,
  );
});

test("below feature level 10 a blocked client is served as older builds serve it", () => {
  const world = worldOf(redis8Level - 1);
  const blocked = new Talk(world, follower, "AUTH u p");
  blocked.send("BLPOP q 0");
  world.run(100);
  new Talk(world, leader).ask("ACL SETUSER u resetkeys", "RPUSH q a");
  expect(blocked.ask()).toEqual(["[q, a]"]);
});

test("denials in scripts are in the ACL LOG of the client's node, and of no other", () => {
  const world = worldOf();
  new Talk(world, leader).ask("ACL SETUSER u resetkeys");
  const script = `"for i=1,3 do redis.pcall('get', ARGV[1]) end"`;
  for (const node of [leader, follower])
    new Talk(world, node).ask("AUTH u p", `EVAL ${script} 0 w-${node}`, `EVAL_RO ${script} 0 r-${node}`);
  for (const { name } of world.machines) {
    const [log = ""] = new Talk(world, name).ask("ACL LOG");
    const logged = [...log.matchAll(/count, 3, reason, key, context, lua, object, (\S+),/g)].map(
      ([, key]) => key,
    );
    expect(logged).toEqual(name === "n3" ? [] : [`r-${name}`, `w-${name}`]);
  }
});

test("other shards have a change of users when it is acknowledged, and what a node announces soon after", () => {
  const whole = new VirtualWorld({ seed: 1, machines: 0 });
  const [one, two] = ["a", "b"].map(
    (prefix, seed) => new VirtualWorld({ seed, machines: 3, within: { world: whole, prefix } }),
  ) as [VirtualWorld, VirtualWorld];
  for (const world of [one, two]) world.formCluster();
  new MoveMaker([one, two], new SeededRandom(1), [0]).unite();
  whole.run(1000);
  const talks = [one, two].map((world) => world.machines.map(({ name }) => new Talk(world, name, "PING")));
  const [[first, second], [, far]] = talks as [[Talk, Talk], [Talk, Talk]];
  for (const admin of [first, second]) {
    expect(admin.ask("ACL SETUSER u on >p")).toEqual(["OK"]);
    expect(two.leader?.process?.server.access.user("u")).toBeDefined();
    expect(far.ask("AUTH u p", "RESET")).toEqual(["OK", "RESET"]);
    expect(admin.ask("ACL DELUSER u")).toEqual(["1"]);
    expect(far.ask("AUTH u p")).toEqual([wrongPass]);
  }
  talks[1]?.[0]?.ask("CONFIG SET cluster-announce-client-ipv4 203.0.113.1");
  whole.run(500);
  expect(second.ask("GET k")).toEqual([`-MOVED ${keySlot("k")} 203.0.113.1:6379`]);
  for (const machine of two.machines) machine.cutPower();
  expect(second.ask("ACL SETUSER v")[0]).toStartWith("-TIMEOUT The users were changed");
});

test("a follower that gets a forwarded change of a user in a snapshot passes the reply on", () => {
  const world = worldOf(featureLevel, { "proxy-response-timeout": "60000", "log-max-file-size": "64kb" });
  const [admin, talk] = [new Talk(world, leader), new Talk(world, follower, "PING")];
  const { disk } = world.machine(follower);
  const fill = (): void => {
    for (let at = 0; at < 20; at++) admin.ask(`SET k${at} ${"v".repeat(20_000)}`);
  };
  disk.capacityBytes = disk.usedBytes;
  fill();
  talk.send("ACL DELUSER u");
  world.run(100);
  fill();
  expect(admin.ask("SAVE")).toEqual(["OK"]);
  disk.capacityBytes = Infinity;
  const startMs = world.time.nowMs;
  expect(talk.ask()).toEqual(["1"]);
  expect(world.time.nowMs - startMs).toBeLessThan(5000);
});

test.each(["ACL DELUSER u", "ACL SETUSER u resetchannels"])(
  "a follower that catches up sends a subscriber nothing that was published after %s",
  (change) => {
    const world = worldOf(featureLevel);
    const subscribers = [1, 2].map(() => new Talk(world, follower, "HELLO 3 AUTH u p", "CLIENT TRACKING ON"));
    for (const subscriber of subscribers) subscriber.subscribe("news");
    world.settle();
    // It applies both entries at once. Closing the first client sends the messages so far to the second.
    world.machine(follower).process.standStill(200);
    const admin = new Talk(world, leader);
    for (const line of [change, "PUBLISH news after"]) admin.ask(line);
    world.run(200);
    world.settle();
    for (const subscriber of subscribers) {
      expect(subscriber.takePushes()).toEqual([]);
      expect(subscriber.ask("PING")).toEqual(["lost"]);
    }
  },
);

test("a RESET that arrives during a catch-up does not pass a new password", () => {
  const world = worldOf(featureLevel, { "cluster-password": "peers" });
  const talk = new Talk(world, follower, "SET secret value");
  world.network.latencyMs = 10;
  talk.send("ACL USERS");
  world.run(5);
  world.machine(follower).process.standStill(80);
  world.run(25);
  world.network.latencyMs = 0;
  const heal = world.network.cut(leader, follower);
  expect(new Talk(world, leader).ask("ACL SETUSER default resetpass >new")).toEqual(["OK"]);
  talk.send("RESET");
  world.run(80);
  heal();
  world.run(1000);
  expect(talk.ask("GET secret").at(-1)).toStartWith("-NOAUTH");
});
