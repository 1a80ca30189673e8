// What a gateway may do with a user whose password or access has been taken away, and what its users cost.

import { expect, test } from "bun:test";
import { long } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { ownRequestsOf } from "../gateways/own-requests.ts";

const nodeLogin = { "cluster-user": "node", "cluster-password": "of-nodes" };
const asGateway = { settings: { "gateway-user": "gw", "gateway-password": "gw" } };
const everything = "~* &* +@all";
const value = "$2\r\n42\r\n";

function cluster({ settings = nodeLogin, shards = 1 } = {}) {
  const world = new GatewayWorld({ settings, shards }).form();
  const { whole } = world;
  if (shards > 1) world.migrate("far", 1);
  const admin = (...lines) => world.talk(world.shards[0].leader, "AUTH boss boss").ask(...lines);
  world.talk(
    world.shards[0].leader,
    "SET secret 42",
    "ACL SETUSER gw on >gw +raft.gateway",
    `ACL SETUSER boss on >boss ${everything}`,
    `ACL SETUSER app on >old ${everything}`,
    `ACL SETUSER open on nopass ${everything}`,
  );
  const machine = world.addGateway(asGateway);
  const requests = ownRequestsOf(whole, machine);
  const ticketOf = (user, password) => requests.ask("", "login", user, password).split("\r\n")[2];
  /** What another gateway gets with a ticket that it has not been given. */
  const readWith = (user, ticket) => {
    const other = world.addGateway(asGateway);
    const { send, tell } = ownRequestsOf(whole, other);
    tell("ticket", user, ticket);
    const reply = send(user, "GET", "secret");
    other.kill();
    return reply;
  };
  return { admin, machine, readWith, ticketOf, whole, world, ...requests };
}

function restartAll(shard, afterEach = () => undefined) {
  for (const node of shard.machines) {
    node.kill();
    afterEach();
    shard.settle();
    shard.run(300);
  }
}

const revocations = [
  ["app", "ACL SETUSER app >new <old"],
  ["app", "ACL SETUSER app off"],
  ["app", `ACL SETUSER app reset on >new ${everything}`],
  ["open", "ACL SETUSER open >new"],
];
const ofDefault = [
  ["default", "CONFIG SET requirepass new"],
  ["default", "ACL SETUSER default off"],
  ["default", `ACL SETUSER default reset ${everything}`],
];

test.each([
  ...[...revocations, ...ofDefault].map((each) => each.concat("with", nodeLogin)),
  ...revocations.map((each) => each.concat("without", {})),
])("the ticket of %s proves nothing after %s, %s a cluster-password", (user, change, _with, settings) => {
  const { admin, machine, readWith, ticketOf, world } = cluster({ settings });
  const client = world.talk(machine, ...(user === "default" ? [] : [`AUTH ${user} old`]));
  const ticket = ticketOf(user, "old");
  expect(readWith(user, ticket)).toBe(value);
  expect(admin(change)).toEqual(["OK"]);
  expect(readWith(user, ticket)).toStartWith("-NOAUTH ");
  world.shards[0].leader.kill();
  expect(client.ask("GET secret")).toEqual(["42"]);
});

test("a gateway drops a stale ticket when the last client of its user has left", () => {
  const { admin, machine, send, whole, world } = cluster();
  world.talk(machine, "AUTH app old", "QUIT");
  const client = world.talk(machine);
  admin("ACL SETUSER app off", "CONFIG SET requirepass new");
  whole.run(2500);
  expect([send("app", "GET", "secret")[0], send("default", "GET", "secret")]).toEqual(["-", value]);
  expect(world.talk(machine).ask("GET secret")[0]).toStartWith("-NOAUTH ");
  client.ask("QUIT");
  whole.run(2500);
  expect(send("default", "GET", "secret")).toStartWith("-NOAUTH ");
  expect(world.talk(machine).ask("AUTH new", "GET secret")).toEqual(["OK", "42"]);
});

long(test)("a stale login ends after an hour, unless a client has given a current password", () => {
  // An hour of heartbeats at the simulator's usual rate takes half a minute.
  const intervals = { "election-timeout": "3000", "request-timeout": "600", "periodic-interval": "500" };
  const settings = { ...nodeLogin, ...intervals, "response-timeout": "4000" };
  const { admin, machine, send, whole, world } = cluster({ settings });
  const [stale, renewed] = [world.talk(machine, "AUTH open any"), world.talk(machine, "AUTH app old")];
  admin("ACL SETUSER open >new", "ACL SETUSER app resetpass >new");
  world.talk(machine, "AUTH app new", "QUIT");
  whole.run(59 * 60_000);
  expect(stale.ask("GET secret")).toEqual(["42"]);
  whole.run(61_000);
  expect([stale.ask("PING"), renewed.ask("GET secret")]).toEqual([["lost"], ["42"]]);
  expect(send("open", "GET", "secret")).toStartWith("-NOAUTH ");
});

test.each(["old", "new"])(
  "clients survive the removal of the %s password of two, and all restarts",
  (removed) => {
    const { admin, machine, world } = cluster();
    admin("ACL SETUSER app >new");
    const clients = ["new", "old"].map((password) => world.talk(machine, `AUTH app ${password}`));
    admin(`ACL SETUSER app <${removed}`);
    restartAll(world.shards[0]);
    expect(clients.flatMap((client) => client.ask("GET secret"))).toEqual(["42", "42"]);
  },
);

long(test.each([0, 1]))("the clients of a stale login are closed when shard %d has only new links", (at) => {
  const { admin, machine, whole, world } = cluster({ shards: 2 });
  const client = world.talk(machine, "AUTH app old");
  admin("ACL SETUSER app resetpass >new");
  expect(client.ask("INCR {far}n")).toEqual(["1"]);
  restartAll(world.shards[at]);
  whole.run(100);
  expect(client.ask("PING")).toEqual(["lost"]);
});

test("a follower that lags does not keep a ticket which was stale when it came", () => {
  const { admin, ticketOf, whole, world } = cluster();
  const [shard] = world.shards;
  const ticket = ticketOf("app", "old");
  const other = world.addGateway(asGateway);
  const { send, tell } = ownRequestsOf(whole, other);
  const follower = shard.machines.find((each) => each !== shard.leader);
  const heal = world.cut(follower, shard.machines);
  admin("ACL SETUSER app resetpass >new");
  tell("ticket", "app", ticket);
  whole.run(50);
  heal();
  shard.settle();
  admin(`RAFT.TRANSFER_LEADER ${follower.process.node.member.id}`);
  whole.run(500);
  expect([shard.leader.name, send("app", "GET", "secret")]).toEqual([
    follower.name,
    expect.stringMatching(/^-NOAUTH /),
  ]);
});

test("clients survive a change of cluster-password and the restarts after it", () => {
  const { admin, machine, whole, world } = cluster();
  const [shard] = world.shards;
  const client = world.talk(machine, "AUTH app old");
  admin("ACL SETUSER node on >of-nodes >next +raft.peer");
  for (const node of shard.machines) {
    world.talk(node, "CONFIG SET cluster-password next");
    node.reconfigure({ "cluster-password": "next" });
  }
  whole.run(500);
  restartAll(shard, () => expect(client.ask("GET secret")).toEqual(["42"]));
});

long(test)("the tickets of level 17 are exchanged when the level rises, and then prove nothing", () => {
  const { admin, machine, readWith, ticketOf, whole, world } = cluster({
    settings: { ...nodeLogin, "max-feature-level": "17" },
  });
  const [shard] = world.shards;
  const client = world.talk(machine, "AUTH app old");
  const ticket = ticketOf("app", "old");
  admin("ACL SETUSER app resetpass >new");
  restartAll(shard, () => expect(client.ask("GET secret")).toEqual(["42"]));
  for (const node of shard.machines) {
    world.talk(node, "CONFIG SET max-feature-level 0");
    node.reconfigure({ "max-feature-level": "0" });
  }
  whole.run(63_000);
  expect(readWith("app", ticket)).toStartWith("-NOAUTH ");
  restartAll(shard, () => expect(client.ask("GET secret")).toEqual(["42"]));
});

test("a login and a deletion send only that user, and nothing is kept of it", () => {
  const { admin, machine, whole, world } = cluster();
  const { logins } = machine.serving.gateway;
  const follow = logins.follow.bind(logins);
  const sent = [];
  logins.follow = (view) => follow((sent.push(...view.users.map(({ name }) => name)), view));
  const namesAfter = (work) => {
    sent.length = 0;
    work();
    whole.run(20);
    return [...new Set(sent)].toSorted();
  };
  for (const name of ["u1", "u2", "u3"]) {
    admin(`ACL SETUSER ${name} on >p ${everything}`);
    expect(namesAfter(() => world.talk(machine, `AUTH ${name} p`))).toEqual([name]);
    expect(namesAfter(() => world.talk(machine, `AUTH ${name} p`))).toEqual([]);
  }
  expect(namesAfter(() => admin("ACL SETUSER u1 -get"))).toEqual(["u1"]);
  expect(namesAfter(() => admin("ACL DELUSER u1 u2"))).toEqual(["u1", "u2"]);
  world.shards[0].leader.kill();
  expect(namesAfter(() => whole.run(3000))).toEqual(["default", "u3"]);
});

test("a deletion on a relayed link counts although a later view has passed it on the direct link", () => {
  const { admin, machine, whole, world } = cluster({
    settings: { ...nodeLogin, "response-timeout": "3000" },
  });
  const { leader, machines } = world.shards[0];
  const { home } = machine.serving.gateway.links;
  const subscriber = world.talk(machine, "HELLO 3 AUTH app old");
  subscriber.subscribe("news");
  // This user may have the channel too, so the leader sends its messages in any case.
  world.talk(machine, "AUTH boss boss");
  const healDirect = world.cut(machine, [leader]);
  whole.runUntil("a follower relays", () => home.leader?.isRelayed === true, 30_000);
  whole.run(100);
  const followers = machines.filter((each) => each !== leader);
  const healRelays = followers.map(({ name }) => whole.network.cut(name, machine.name));
  const { index } = home.state;
  admin("ACL DELUSER app");
  admin("PUBLISH news secret");
  admin("CONFIG SET maxmemory-policy allkeys-lru");
  healDirect();
  while (home.state.index === index) whole.run(1 / 16);
  // The leader does not get the tickets on the direct link, so it says nothing of their users there.
  whole.network.cut(machine.name, leader.name);
  for (const heal of healRelays) heal();
  whole.run(500);
  expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([[], ["lost"]]);
});
