// What the nodes refuse a gateway that sends requests which none of its clients has made.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { ownRequestsOf } from "../gateways/own-requests.ts";
import { virtualHost } from "../world/virtual-process.ts";

function secured() {
  const world = new GatewayWorld({
    settings: { "cluster-user": "node", "cluster-password": "of-nodes" },
  }).form();
  const { whole } = world;
  const admin = world.talk(
    world.shards[0].leader,
    "SET secret 42",
    "SET app:1 7",
    "ACL SETUSER gw on >gw +raft.gateway",
    "ACL SETUSER app on >app ~app:* &app:* +@all -@admin -@dangerous",
    "ACL SETUSER boss on >boss ~* &* +@all",
    "ACL SETUSER default >default",
  );
  const machine = world.addGateway({ settings: { "gateway-user": "gw", "gateway-password": "gw" } });
  return { admin, gateway: machine.serving.gateway, machine, whole, world, ...ownRequestsOf(whole, machine) };
}

test("a gateway acts only as the users that have logged in through it", () => {
  const { ask, gateway, machine, send, world } = secured();
  for (const user of ["boss", "default", "app", "gw", "node"]) {
    expect(send(user, "GET", "secret")).toStartWith("-NOAUTH ");
    expect(send(user, "raft.exec_ro", "0", "0", "2", "GET", "secret")).toStartWith("-NOPERM ");
    expect(ask(user, "call", "ACL", "LIST")).toStartWith("-NOAUTH ");
  }
  for (const args of [
    ["GET", "secret"],
    ["EVAL", "return 1", "0"],
    ["raft.settings", "SET", "maxmemory", "1"],
  ])
    expect(send("", ...args)).toStartWith("-NOPERM ");
  expect(ask("", "call", "ACL", "LIST")).toStartWith("-NOAUTH ");

  machine.run(() =>
    gateway.links.requests.tell(gateway.links.homeLink(), ["ticket", "boss", "0".repeat(64)]),
  );
  expect(send("boss", "GET", "secret")).toStartWith("-NOAUTH ");

  expect(world.talk(machine).ask("AUTH app app", "GET app:1")).toEqual(["OK", "7"]);
  expect(send("app", "GET", "app:1")).toBe("$1\r\n7\r\n");
  expect(send("app", "GET", "secret")).toStartWith("-NOPERM ");
  expect(ask("app", "call", "ACL", "LIST")).toStartWith("-NOPERM ");
  // The ticket of one user is not that of another.
  const ticket = ask("", "login", "app", "app").split("\r\n")[2];
  machine.run(() => gateway.links.requests.tell(gateway.links.homeLink(), ["ticket", "boss", ticket]));
  expect(send("boss", "GET", "secret")).toStartWith("-NOAUTH ");
});

test("not even an unrestricted user makes a gateway a node", () => {
  const { ask, machine, send, world } = secured();
  world.talk(machine, "AUTH boss boss");
  expect(ask("boss", "call", "ACL", "USERS")).toStartWith("*4\r\n");
  for (const args of [
    ["RAFT.NODE", "ADD", "9", "g1:6379"],
    ["RAFT.SNAPSHOT", "BEGIN"],
    ["SYNC"],
    ["MONITOR"],
  ])
    expect(ask("boss", "call", ...args)).toStartWith("-ERR ");
  expect(ask("boss", "call", "CONFIG", "GET", "cluster-password", "cluster-user", "requirepass")).toBe(
    "*2\r\n$12\r\ncluster-user\r\n$4\r\nnode\r\n",
  );
  expect(ask("boss", "call", "CONFIG", "SET", "cluster-password", "known")).toStartWith("-ERR ");
  expect(send("boss", "raft.subscribers", "1")).toStartWith("-NOPERM ");
  expect(world.shards[0].leader.process.node.slots()).toHaveLength(3);
});

test("a gateway gets no password hashes, and no users but those of its clients", () => {
  const { machine, world } = secured();
  world.talk(machine, "AUTH app app");
  const { users } = machine.serving.server.access;
  expect(users.map(({ name, passwords }) => [name, passwords.size])).toEqual([
    ["app", 0],
    ["default", 0],
  ]);
});

test("a gateway gets only the messages and the key names that one of its users may see", () => {
  const { admin, ask, gateway, machine, whole, world } = secured();
  const heard = [];
  const { homeLink, requests } = gateway.links;
  expect(ask("", "track", "1")).toBe("*1\r\n$7\r\nrefused\r\n");
  world.talk(machine, "AUTH app app");
  ask("", "subscribe", "0", "all", "channel", "app:news", "1", "channel", "other", "1", "pattern", "*", "1");
  machine.run(() =>
    requests.listen(homeLink(), ["follow", "-1", "all"], (texts) => heard.push(...texts.slice(2))),
  );
  whole.run(50);
  expect(admin.ask("PUBLISH other a", "PUBLISH app:news b")).toEqual(["0", "1"]);
  whole.run(50);
  expect(heard).toEqual(["0", "app:news", "b"]);
});

test("a login outlasts a change of its password and a failover, and the gateway's links end with its own user", () => {
  const { admin, machine, whole, world } = secured();
  const [shard] = world.shards;
  const client = world.talk(machine, "AUTH app app");
  admin.ask("ACL SETUSER app resetpass >new");
  shard.leader.kill();
  expect(client.ask("GET app:1")).toEqual(["7"]);
  shard.settle();
  expect(world.talk(machine).ask("AUTH app app", "AUTH app new")).toEqual([
    expect.stringMatching(/^-WRONGPASS /),
    "OK",
  ]);
  expect(world.talk(shard.leader).ask("AUTH boss boss", "ACL DELUSER gw")).toEqual(["OK", "1"]);
  whole.run(500);
  expect(client.ask("GET app:1")).toEqual([expect.stringMatching(/^-LOADING /)]);
});

test("the failed logins of a gateway and of its clients are in the node's ACL LOG", () => {
  const { admin, machine, tell, whole, world } = secured();
  world.talk(machine, "AUTH app wrong", "AUTH app worse");
  tell("ticket", "boss", "0".repeat(32));
  whole.run(50);
  const { entries } = world.shards[0].leader.process.server.access.denials;
  expect(entries.map(({ count, kind, user }) => [kind, user, count])).toEqual([
    ["auth", "boss", 1],
    ["auth", "app", 2],
  ]);
  expect(entries[0].client).toMatch(/^addr=g1:\d+ gateway=\w{8} gateway-user=gw$/);
  expect(admin.ask("INFO stats")[0]).toContain("acl_access_denied_auth:3");
});

test("what a gateway is refused adds nothing to the log", () => {
  const { ask, machine, send, world } = secured();
  const { raft } = world.shards[0].leader.process.node.member;
  const { lastIndex } = raft;
  expect(send("", "SCRIPT", "LOAD", "return 1")).toStartWith("-NOAUTH ");
  expect(send("", "raft.forget", "0", "0")).toStartWith("-NOAUTH ");
  ask("", "raft.outcomes", "1", String(raft.currentTerm), "1", "0");
  ask("", "subscribe", "0", "all", "channel", "app:news", "1");
  world.talk(machine, "AUTH app wrong", "AUTH app app");
  for (const all of ["0", "1"])
    ask("", "subscribe", all, "all", "channel", "other", "1", "pattern", "*", "0");
  expect(send("app", "SET", "secret", "1")).toStartWith("-NOPERM ");
  expect(raft.lastIndex).toBe(lastIndex);
});

test("the changed keys end with the last user who may know them", () => {
  const { admin, gateway, machine, whole, world } = secured();
  const heard = [];
  world.talk(machine, "AUTH boss boss");
  const { homeLink, requests } = gateway.links;
  machine.run(() => requests.listen(homeLink(), ["track", "1"], (texts) => heard.push(texts.join(" "))));
  for (const line of ["PING", "SET one 1", "ACL DELUSER boss", "SET two 2"]) {
    admin.ask(line);
    whole.run(100);
  }
  expect(heard).toEqual(["keys 0", "keys 1 one", "refused"]);
});

test("a gateway's links end when its user is deleted and created in one transaction", () => {
  const { admin, machine, whole } = secured();
  admin.ask("MULTI", "ACL DELUSER gw", "ACL SETUSER gw on >other +raft.gateway", "EXEC");
  whole.run(500);
  expect(machine.isReady).toBe(false);
});

test.each([
  ["tickets", (tell) => Array.from({ length: 10_001 }, (_, at) => tell("ticket", `u${at}`, "0"))],
  ["subscriptions", (tell) => tell("subscribe", "0", "all", "channel", "c".repeat(17 * 2 ** 20), "1")],
])("a link with too many %s that are not valid is closed", (_what, flood) => {
  const { gateway, tell, whole } = secured();
  const linkNow = () => gateway.proxy.links.linkOf(gateway.links.homeLink());
  const link = linkNow();
  flood(tell);
  whole.runUntil("another link", () => ![link, null].includes(linkNow()));
  expect(link.usable).toBe(false);
});

test("a read between pipelined writes keeps its reply when the leader dies", () => {
  const world = new GatewayWorld().form();
  const [shard] = world.shards;
  const machine = world.addGateway();
  const client = world.talk(machine, "INCR n", "GET n", "INCR n");
  const { leader } = shard;
  world.whole.network.cut(leader.name, machine.name);
  client.send("INCR n", "GET n", "INCR n", "STRLEN n", "INCRBY n 10");
  world.whole.run(50);
  // All five have been executed, although none has been answered.
  expect([world.talk(leader).ask("GET n"), client.takeReplies()]).toEqual([["14"], []]);
  leader.kill();
  expect(client.ask("GET n")).toEqual(["3", "3", "4", "1", "14", "14"]);
});

/** Each node has file descriptors for two links, of which a gateway has one. */
function withOneFreePlace(options) {
  const { clientsPossible } = virtualHost;
  const world = new GatewayWorld(options);
  Object.assign(virtualHost, { clientsPossible: 4 });
  try {
    world.form();
  } finally {
    Object.assign(virtualHost, { clientsPossible });
  }
  const admin = world.talk(world.shards[0].leader, "PING");
  world.addGateway();
  world.whole.run(500);
  return { admin, world };
}

test("a node refuses the links of gateways for which it has no file descriptors", () => {
  const { admin, world } = withOneFreePlace();
  world.addGateway();
  expect(admin.ask(`RAFT.GATEWAY 18 "" 0 0 1 ${"0".repeat(32)} ""`, "SET key 1")).toEqual([
    expect.stringContaining("max number of gateway links"),
    "OK",
  ]);
});

test.each([
  ["its only node", 1, ["an1"]],
  ["all nodes", 3, ["an1", "an2", "an3"]],
  ["the leader, and too many dead addresses to confirm the cluster", 3, ["an1", "dead1", "dead2"]],
])(
  "a gateway needs one free place on each node, also after it has lost its links, if join has %s",
  (_, machines, names) => {
    const { world } = withOneFreePlace({ machines });
    const gateway = world.addGateway({ seeds: names.map((name) => ({ name })) });
    const client = world.talk(gateway);
    for (const count of ["1", "2", "3"]) {
      world.whole.run(1500);
      expect(client.ask("INCR key")).toEqual([count]);
      const heal = world.cut(gateway, world.whole.machines);
      world.whole.run(1500);
      heal();
    }
  },
);
