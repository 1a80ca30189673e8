// A gateway of a cluster with passwords and TLS: whom it serves, and what its own credential is good for.

import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { isReady, startGateway } from "../../support/gateway-process.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const password = "secret";
const gatewayLogin = { user: "gw", password: "gateway-secret" };
const appLogin = { user: "app", password: "app-secret" };
const gatewayFlags = ["--gateway-user", gatewayLogin.user, "--gateway-password", gatewayLogin.password];

async function addUsers(node) {
  const add = (login, rules) =>
    node.ask("ACL", "SETUSER", login.user, "on", `>${login.password}`, ...rules.split(" "));
  expect(await add(gatewayLogin, "+raft.gateway")).toBe("OK");
  expect(await add(appLogin, "~app:* %R~shared:* &* +@all -@admin -@dangerous")).toBe("OK");
}

scenario("the cluster's users log in at a gateway over TLS, until they are revoked", async (place) => {
  const authority = new TestAuthority(place);
  const encrypted = ["--tls-cluster", "yes"];
  const cluster = await Cluster.form(place, 1, { password, flags: [...authority.flags(), ...encrypted] });
  const [node] = cluster.nodes;
  await addUsers(node);
  const [tlsPort, httpPort] = freePorts(2);
  const ports = ["--tls-port", String(tlsPort), "--http-port", String(httpPort)];
  await startGateway(place, cluster.nodes, [
    ...authority.flags("gateway"),
    ...encrypted,
    ...gatewayFlags,
    ...ports,
  ]);

  const tls = authority.client();
  const client = await place.connect(tlsPort, { tls });
  expect(await client.ask("GET", "app:key")).toStartWith("-NOAUTH");
  expect(await client.ask("AUTH", "app", "wrong")).toStartWith("-WRONGPASS");
  expect(await client.ask("AUTH", "wrong")).toStartWith("-WRONGPASS");
  await client.ask("HELLO", "3", "AUTH", appLogin.user, appLogin.password);
  expect(
    await client.askAll([
      ["ACL", "WHOAMI"],
      ["SET", "app:key", "value"],
    ]),
  ).toEqual(["app", "OK"]);
  for (const args of [["GET", "other"], ["SET", "shared:key", "1"], ["FLUSHALL"], ["CONFIG", "GET", "*"]])
    expect(await client.ask(...args)).toStartWith("-NOPERM");
  expect(await client.ask("EVAL", "return redis.call('GET', 'other')", "0")).toContain("No permissions");

  const administrator = await place.connect(tlsPort, { tls, password });
  expect(await administrator.ask("GET", "app:key")).toBe("value");
  const byHttp = async (token) => {
    const headers = { authorization: `Bearer ${token}` };
    const response = await fetch(`https://127.0.0.1:${httpPort}/get/app:key`, { headers, tls });
    return { status: response.status, body: await response.json() };
  };
  expect(await byHttp(`app:${appLogin.password}`)).toEqual({ status: 200, body: { result: "value" } });
  expect((await byHttp("app:wrong")).status).toBe(401);

  expect(await node.ask("ACL", "SETUSER", "app", "-get")).toBe("OK");
  expect(await client.ask("GET", "app:key")).toStartWith("-NOPERM");
  expect(await node.ask("ACL", "DELUSER", "app")).toBe(1);
  await client.ended;
});

scenario("a gateway's credential cannot join, read the log or read a key", async (place) => {
  const cluster = await Cluster.form(place, 1, { password });
  const [node] = cluster.nodes;
  await addUsers(node);
  const gateway = await startGateway(place, cluster.nodes, gatewayFlags);
  const [clusterId, id] = [await node.field("dbid"), await node.field("node_id")];
  const forbidden = [
    ["RAFT.PEER", "6", clusterId, "77", id, "control"],
    ["RAFT.NODE", "ADD", "77", `127.0.0.1:${gateway.port}`],
    ["RAFT.SNAPSHOT", "CREATE"],
    ["PSYNC", "?", "-1"],
    ["GET", "app:key"],
  ];
  for (const port of [node.port, gateway.port]) {
    const client = await place.connect(port, gatewayLogin);
    for (const args of forbidden) expect(await client.ask(...args)).toStartWith("-NOPERM");
  }
  expect(await node.field("num_nodes")).toBe("1");
});

scenario("a restricted user's commands on several shards pass the leaders' checks", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 1], { password });
  await addUsers(shards.nodes[0]);
  await until(
    "both shards have the users",
    async () => (await shards.nodes[1].ask("ACL", "USERS")).length === 3,
  );
  const gateway = await startGateway(place, shards.shards[0].nodes, gatewayFlags);
  const [client, other] = [await gateway.connect(appLogin), await gateway.connect(appLogin)];
  const [one, two, shared] = [shards.keyOn(0, "app"), shards.keyOn(1, "app"), shards.keyOn(1, "shared")];
  await shards.nodes[0].ask("SADD", shared, "member");

  expect(
    await client.askAll([
      ["SUNIONSTORE", one, shared],
      ["RENAME", one, two],
      ["DEL", one, two],
    ]),
  ).toEqual([1, "OK", 1]);
  const popped = other.ask("BLMOVE", one, two, "LEFT", "LEFT", "0");
  expect(await Promise.all([popped, client.ask("RPUSH", one, "element")])).toEqual(["element", 1]);
  const reach = (key) =>
    client.ask("EVAL", "redis.call('SET', KEYS[1], 1) return redis.call('LPOP', ARGV[1])", "1", one, key);
  expect(await reach(two)).toBe("element");
  expect(await reach(shards.keyOn(1, "other"))).toContain("No permissions");
  expect((await client.ask("SCAN", "0", "COUNT", "100000"))[1].toSorted()).toEqual([one, shared]);
  expect(await client.ask("FT.CREATE", "index", "PREFIX", "1", "app:", "SCHEMA", "name", "TEXT")).toBe("OK");
  await client.ask("HSET", two, "name", "found");
  expect(await client.ask("FT.SEARCH", "index", "found", "NOCONTENT")).toEqual([1, two]);
});

scenario(
  "a gateway links to a node that is full of clients, and links again when TLS is required",
  async (place) => {
    const authority = new TestAuthority(place);
    const cluster = await Cluster.form(place, 1, {
      flags: [...authority.flags(), "--tls-cluster", "optional"],
    });
    const [node] = cluster.nodes;
    const admin = await place.connect(node.port);
    expect(await admin.ask("CONFIG", "SET", "maxclients", "1")).toBe("OK");
    const gateway = await startGateway(place, cluster.nodes, authority.flags("gateway"));
    const client = await gateway.connect();
    expect(await client.ask("SET", "key", "1")).toBe("OK");
    expect(await admin.ask("CONFIG", "SET", "tls-cluster", "yes")).toBe("OK");
    await until("the plain link is closed", async () => !(await isReady(gateway)));
    expect(await client.ask("CONFIG", "SET", "tls-cluster", "yes")).toBe("OK");
    expect(await client.ask("GET", "key")).toBe("1");
  },
);

scenario("a node and a gateway read their password files again on SIGHUP", async (place) => {
  const [ofClients, ofGateway] = ["clients", "gateway"].map((name) => join(place.folder, name));
  writeFileSync(ofClients, "old");
  writeFileSync(ofGateway, gatewayLogin.password);
  const cluster = await Cluster.form(place, 1);
  const [node] = cluster.nodes;
  await addUsers(node);
  // A password in the file counts even then, as it does at a start.
  expect(await node.ask("ACL", "SETUSER", "default", "nopass")).toBe("OK");
  await node.stop();
  node.launch(["--requirepass-file", ofClients]);
  const gateway = await startGateway(place, cluster.nodes, [
    "--gateway-user",
    "gw",
    "--gateway-password-file",
    ofGateway,
  ]);

  writeFileSync(ofClients, "new");
  writeFileSync(ofGateway, "rotated");
  for (const pid of [node.pid, gateway.child.pid]) process.kill(pid, "SIGHUP");
  await until("both have reloaded", () => [node.log, gateway.log()].every((log) => log.includes("Reloaded")));
  const admin = await place.connect(node.port);
  expect(await admin.askAll([["PING"], ["AUTH", "old"], ["AUTH", "new"]])).toEqual([
    expect.stringMatching(/^-NOAUTH/),
    expect.stringMatching(/^-WRONGPASS/),
    "OK",
  ]);
  for (const rules of [["off", "resetpass", ">rotated"], ["on"]])
    expect(await admin.ask("ACL", "SETUSER", "gw", ...rules)).toBe("OK");
  expect(await (await gateway.connect(appLogin)).ask("SET", "app:key", "1")).toBe("OK");
});
