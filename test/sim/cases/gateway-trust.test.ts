// What the nodes refuse a gateway that sends requests which none of its clients has made.

import { expect, test } from "bun:test";
import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { OwnCall } from "../../../src/engine/requests/own-call.ts";
import { Request } from "../../../src/engine/requests/request.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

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
  const { commands, gateway } = machine.serving;
  const awaited = (send) => {
    const replies = [];
    machine.run(() => send((reply) => replies.push(reply)));
    whole.runUntil("the reply", () => replies.length > 0);
    return replies[0];
  };
  /** A data command in the name of `user`. */
  const send = (user, ...args) =>
    awaited(function attempt(done) {
      const call = new OwnCall((encoded) => done(byteStringOf(encoded)));
      const { command, isWrite } = commands.lookup(args);
      call.user = user;
      if (!gateway.submitProxied(new Request(call, command, args, 0, isWrite)))
        whole.time.after(20, () => machine.run(() => attempt(done)));
    });
  /** One of the gateway's own requests. */
  const ask = (user, ...args) =>
    awaited((done) =>
      gateway.links.requests.askLeader(
        { link: gateway.links.homeLink, args, waitMs: 500, client: { user, dbIndex: 0, protocol: 2 } },
        ({ reply }) => done(reply),
      ),
    );
  return { admin, ask, gateway, machine, send, whole, world };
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
  for (const node of shard.machines) {
    node.kill();
    expect(client.ask("GET app:1")).toEqual(["7"]);
    shard.settle();
  }
  expect(world.talk(machine).ask("AUTH app app", "AUTH app new")).toEqual([
    expect.stringMatching(/^-WRONGPASS /),
    "OK",
  ]);
  expect(world.talk(shard.leader).ask("AUTH boss boss", "ACL DELUSER gw")).toEqual(["OK", "1"]);
  whole.run(500);
  expect(client.ask("GET app:1")).toEqual([expect.stringMatching(/^-LOADING /)]);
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
