// A cluster whose links are secured by `cluster-token`: what can be read on them, who gets in, and how the token is introduced and replaced.

import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gatewayTokenIn } from "../../../src/config/tokens.ts";
import { isForGuests } from "../../../src/server/client/admission.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { ExactCounters } from "../../support/exact-counters.ts";
import { freePortRow, freePorts } from "../../support/free-ports.ts";
import { isReady, launchGateway, startGateway } from "../../support/gateway-process.ts";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { gatewayFlags, newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { canSetWallClocks, WallClocks } from "../../support/wall-clock.ts";
import { Wiretap } from "../../support/wiretap.ts";
import { WitnessSite } from "../../support/witness-site.ts";

const standalone = ["--standalone", "yes"];
const password = "client-password";
const withToken = (token) => ({ VLOT_CLUSTER_TOKEN: token });
const setOn = async (server, ...pairs) => expect(await server.ask("CONFIG", "SET", ...pairs)).toBe("OK");

function lonelyNode(place, name, flags, env = {}) {
  return new VlotProcess(place, { name, port: freePorts(1)[0], flags, env });
}

scenario("no secret, key or value passes between nodes, a gateway and subcommands", async (place) => {
  const [token, tap] = [newToken(), new Wiretap(place)];
  const flags = [
    ...standalone,
    "--cluster-token",
    token,
    "--requirepass",
    password,
    "--cluster-password",
    "",
  ];
  const cluster = await Cluster.form(place, 3, { flags, password, network: tap });
  const entrance = { address: tap.open("", cluster.nodes[1].port) };
  const ofGateway = await gatewayFlags(place, entrance, token, "--name", "readable-name");
  const client = await (await startGateway(place, [entrance], ofGateway)).connect({ password });
  expect(await client.ask("SET", "readable-key", "readable-value")).toBe("OK");
  expect(await (await cluster.grow()).ask("RAFT.CLUSTER", "JOIN", entrance.address)).toBe("OK");
  const backup = await runVlot(place, ["backup", entrance.address, "data.backup"], {
    ...withToken(token),
    VLOT_REQUIREPASS: password,
  });
  const asUser = await runVlot(place, ["status", entrance.address, "--password", password], withToken(token));
  expect([backup.status, asUser.status]).toEqual([0, 0]);
  expect(tap.captured.length).toBeGreaterThan(10_000);
  expect(tap.captured).not.toMatch(/readable-|client-password|vlot_cluster|RAFT\.|AUTH\r/);
  expect(await cluster.nodes[0].ask("CONFIG", "GET", "cluster-token")).toEqual([
    "cluster-token",
    expect.stringMatching(/^\w{12}$/),
  ]);
});

scenario("a process with another token or none gets no link, and both sides say why", async (place) => {
  const [token, other] = [newToken(), newToken()];
  const member = lonelyNode(place, "member", ["--init", "yes"], withToken(token));
  const foreign = lonelyNode(place, "foreign", ["--init", "yes"], withToken(other));
  const open = lonelyNode(place, "open", ["--init", "yes"]);
  await Promise.all([member, foreign, open].map((node) => node.start()));
  const joiners = [
    [member, withToken(other), "has another cluster-token", "has another cluster-token"],
    [member, {}, "this cluster has a cluster-token", "it has no token"],
    [open, withToken(token), "it may have no cluster-token", "has a cluster-token, and this node has none"],
  ];
  for (const [at, [target, env, own, remote]] of joiners.entries()) {
    const node = lonelyNode(place, `joiner${at}`, ["--join", target.address], env);
    await node.start();
    await until(own, () => node.log.includes(own) && target.log.includes(remote));
    expect(await target.field("num_nodes")).toBe("1");
  }
  const gateways = [
    [await gatewayFlags(place, foreign, other), "has another cluster-token"],
    [[], "a gateway-token to every gateway"],
  ];
  for (const [flags, reason] of gateways) {
    const gateway = launchGateway(place, [member], flags);
    await until(reason, () => gateway.log().includes(reason));
    expect(await isReady(gateway)).toBeFalse();
  }
  const status = await runVlot(place, ["doctor", member.address], withToken(other));
  expect(status.output.replaceAll(/\s+/g, " ")).toContain("has another cluster-token");
});

scenario("a mistyped token, and a token of the other kind, are refused at the start", async (place) => {
  const token = newToken();
  const member = lonelyNode(place, "member", ["--init", "yes"], withToken(token));
  await member.start();
  const [, ofGateway] = await gatewayFlags(place, member, token);
  const gateway = ["--role", "gateway", "--join", member.address];
  for (const [flags, reason] of [
    [["--cluster-token", token.slice(0, -1)], "its checksum is wrong"],
    [["--cluster-token-file", token], "not the secret itself"],
    [["--requirepass-file", token.slice(13)], "not the secret itself"],
    [["--port", token], "'vlot_cluster_...' is not valid"],
    [["--cluster-token", ofGateway], "this is a gateway-token"],
    [["--gateway-token", ofGateway], "a node needs the cluster-token"],
    [[...gateway, "--gateway-token", token], "this is a cluster-token"],
    [[...gateway, "--cluster-token", token], "it gets a gateway-token"],
    [
      ["--cluster-token", token, "--tls-port", "1", "--tls-auth-clients", "yes"],
      "issues no certificates for clients",
    ],
  ]) {
    const { errors, output, status } = await runVlot(place, ["--bind", "127.0.0.1", ...flags]);
    expect([status === 0, output + errors]).toEqual([false, expect.stringContaining(reason)]);
    expect(output + errors).not.toContain(token.slice(13, 40));
  }
});

scenario("a gateway's token reads no key, and ends with its user", async (place) => {
  const token = newToken();
  const flags = ["--init", "yes", "--requirepass", password, "--cluster-token", token];
  const node = new VlotProcess(place, { name: "node", port: freePorts(1)[0], flags, password });
  await node.start();
  const ofGateway = await gatewayFlags(place, node, token, "--name", "gw");
  const gateway = await startGateway(place, [node], ofGateway);
  expect(await (await gateway.connect()).ask("GET", "key")).toStartWith("-NOAUTH");
  const { password: own } = gatewayTokenIn(ofGateway[1]);
  const client = await place.connect(node.port);
  const tried = [
    ["AUTH", "gw", own],
    ["GET", "key"],
    ["RAFT.NODE", "ADD", "7", "127.0.0.1:1"],
    ["RAFT.BOOTSTRAP", "STATE"],
  ];
  expect((await client.askAll(tried)).map((reply) => reply.split(" ")[0])).toEqual([
    "OK",
    "-NOPERM",
    "-NOPERM",
    "-NOPERM",
  ]);
  await gatewayFlags(place, node, token, "--name", "gw");
  expect(await client.ask("AUTH", "gw", own)).toBe("OK");
  expect(await node.ask("ACL", "SETUSER", "gw", "off")).toBe("OK");
  const successor = await startGateway(place, [node], await gatewayFlags(place, node, token, "--name", "gw"));
  expect(await client.ask("AUTH", "gw", own)).toStartWith("-WRONGPASS");
  await until("the revoked gateway to lose its link", async () => !(await isReady(gateway)));
  expect(await node.ask("ACL", "DELUSER", "gw")).toBe(1);
  await until("the gateway to lose its link", async () => !(await isReady(successor)));

  await setOn(node, "cluster-token", newToken());
  const [, id] = await node.ask("CONFIG", "GET", "cluster-token");
  expect(node.log).toMatch(
    new RegExp(`user 'default' at 127.0.0.1:\\d+ has set cluster-token to the id ${id}`),
  );
});

scenario(
  "the token is an administrator whatever the users are, but MIGRATE does not pass it on",
  async (place) => {
    const token = newToken();
    const cluster = await Cluster.form(place, 2, { flags: ["--cluster-token", token] });
    const [leader, follower] = cluster.nodes;
    const client = await leader.connect();
    const setUp = [
      ["CHANGEFEED", "CREATE", "changes", "MATCH", "k*"],
      ["SET", "key", "1"],
      ["ACL", "SETUSER", "mover", "on", ">pw", "~*", "+@all"],
      ["AUTH", "mover", "pw"],
      ["ACL", "SETUSER", "default", "reset"],
    ];
    expect(await client.askAll(setUp)).toEqual(setUp.map(() => "OK"));
    expect(
      await client.ask("MIGRATE", "127.0.0.1", String(follower.port), "key", "0", "1000", "COPY"),
    ).toContain("NOAUTH");
    expect(await client.ask("AUTH", "cluster token", "")).toStartWith("-WRONGPASS");
    const feed = await runVlot(place, ["feed", follower.address, "changes", "--once"], withToken(token));
    expect(feed.output).toContain('"key":"key"');
    await gatewayFlags(place, follower, token);
  },
);

scenario(
  "clients trust the certificate of `vlot token --ca`, and an operator's own rules still hold",
  async (place) => {
    const token = newToken();
    const [tlsPort, ownPort] = freePorts(2);
    const node = lonelyNode(
      place,
      "node",
      ["--init", "yes", "--tls-port", String(tlsPort)],
      withToken(token),
    );
    await node.start();
    const { output: ca } = await runVlot(place, ["token", "--ca"], withToken(token));
    writeFileSync(join(place.folder, "token-ca.crt"), ca);
    for (const address of [`127.0.0.1:${tlsPort}`, `localhost:${node.port}`])
      expect(
        await runVlot(place, ["wait", address, "--leader", "--tls", "--cacert", "token-ca.crt"]),
      ).toMatchObject({ status: 0 });

    const certified = [
      ...new TestAuthority(place).flags("own"),
      "--init",
      "yes",
      "--port",
      "0",
      "--tls-port",
      String(ownPort),
    ];
    place.adopt(
      Bun.spawn(
        [
          node.executable,
          "--bind",
          "127.0.0.1",
          "--dir",
          join(place.folder, "own"),
          "--cluster-token",
          token,
          ...certified,
        ],
        { stdout: "ignore" },
      ),
    );
    const address = `127.0.0.1:${ownPort}`;
    expect(
      await runVlot(place, ["wait", address, "--leader", "--timeout", "60"], withToken(token)),
    ).toMatchObject({ status: 0 });
    const asUser = await runVlot(place, ["status", address, "--password", "any"], withToken(token));
    expect(asUser.output + asUser.errors).toContain("only clients with a certificate");
  },
);

scenario("on tls-port, only a token replaces a client's certificate", async (place) => {
  const token = newToken();
  const [tlsPort] = freePorts(1);
  const flags = [
    ...new TestAuthority(place).flags(),
    "--tls-port",
    String(tlsPort),
    "--init",
    "--requirepass",
    password,
  ];
  const node = new VlotProcess(place, {
    name: "node",
    port: freePorts(1)[0],
    flags,
    password,
    env: withToken(token),
  });
  await node.start();
  const address = `127.0.0.1:${tlsPort}`;
  // With a password, the command names the token and does not prove it.
  const asUser = await runVlot(place, ["cli", address, "--password", password, "PING"], withToken(token));
  expect(asUser.output + asUser.errors).toContain("only clients with a certificate");
  await startGateway(place, [{ address }], await gatewayFlags(place, { address }, token));
  const guest = { tokenId: "id", lacksCertificate: true };
  for (const login of [[password], ["default", password], ["shop", password]])
    expect(isForGuests(["AUTH", ...login], "", guest)).toBeFalse();
});

/** The nodes change one after the other, and leadership moves after each, while a gateway's clients count. */
async function roll({ cluster, counters }, ...pairs) {
  for (const node of cluster.nodes) {
    await setOn(node, ...pairs);
    await counters.more();
    expect(await (await cluster.settled()).ask("RAFT.TRANSFER_LEADER")).toBe("OK");
    await counters.more();
  }
}

long(scenario)(
  "a cluster with passwords gets a token and then another, without an error for a gateway's clients",
  async (place) => {
    const [first, second, tap] = [newToken(), newToken(), new Wiretap(place)];
    const cluster = await Cluster.form(place, 3, { flags: standalone, password, network: tap });
    const [node] = cluster.nodes;
    await node.ask("ACL", "SETUSER", "gw", "on", ">pw", "+raft.gateway");
    const gateway = await startGateway(place, cluster.nodes, [
      "--gateway-user",
      "gw",
      "--gateway-password",
      "pw",
    ]);
    const site = {
      cluster,
      counters: new ExactCounters(place, { connect: () => gateway.connect({ password }) }),
    };
    const doctorSays = async (token, text) =>
      expect(
        (await runVlot(place, ["doctor", node.address], withToken(token))).output.replaceAll(/\s+/g, " "),
      ).toContain(text);
    for (const [token, both, last] of [
      [first, first, ["cluster-password", ""]],
      [second, `${second},${first}`, ["cluster-token", second]],
    ]) {
      await roll(site, "cluster-token", both);
      await doctorSays(token, "these gateways do not use it yet");
      await setOn(
        await gateway.connect({ password }),
        "gateway-token",
        (await gatewayFlags(place, node, token))[1],
      );
      await site.counters.more();
      await doctorSays(token, "are still accepted by");
      await roll(site, ...last);
      expect(tap.count("plain")).toBe(0);
    }
    await site.counters.verify();
    expect(await runVlot(place, ["status", node.address], withToken(first))).toMatchObject({ status: 1 });
    expect((await runVlot(place, ["doctor", node.address], withToken(second))).output).not.toContain("token");
  },
);

long(scenario)("two shards of `processes`, each with a witness, need only the token", async (place) => {
  const token = newToken();
  const ports = [0, 1, 2].map(() => freePortRow(2));
  const site = await WitnessSite.form(place, {
    ports,
    flags: [...standalone, "--processes", "2"],
    env: withToken(token),
  });
  const [m1, m2] = site.dataNodes;
  expect(
    await runVlot(place, ["wait", m1.address, "--shards", "2", "--timeout", "120"], withToken(token)),
  ).toMatchObject({ status: 0 });
  const client = await (await startGateway(place, [m2], await gatewayFlags(place, m1, token))).connect();
  expect(await client.ask("MSET", "a", "1", "b", "2")).toBe("OK");
  await until("the second witness to vote", async () =>
    (await (await place.connect(site.witness.port + 1)).ask("RAFT.INFO")).includes("is_voting:yes"),
  );
  await m1.stop();
  expect(await client.ask("MGET", "a", "b")).toEqual(["1", "2"]);
});

if (canSetWallClocks)
  long(scenario)("a node links after a boot in 1970, at another address", async (place) => {
    const flags = [...standalone, "--cluster-token", newToken()];
    const cluster = await Cluster.form(place, 3, { flags });
    const [leader, , moving] = cluster.nodes;
    await moving.stop();
    expect(await leader.ask("SET", "key", "1")).toBe("OK");
    const clocks = new WallClocks(place);
    const moved = new VlotProcess(place, {
      name: moving.name,
      port: freePorts(1)[0],
      flags,
      env: clocks.envOf("moved"),
    });
    clocks.set("moved", 5 - Math.floor(Date.now() / 1000));
    await moved.start();
    await until("the key on the moved node", async () => (await moved.ask("GET", "key")) === "1");
    expect(moved.log).toContain(" 1970 ");
  });

long(lanScenario)(
  "machines with nothing but the token form a cluster, and protected mode still holds",
  async (place) => {
    const env = withToken(newToken());
    const { machines } = await Lan.make(place, 4);
    const [m1, , , m4] = machines;
    const join3 = [
      "--join",
      machines
        .slice(0, 3)
        .map(({ address }) => address)
        .join(),
    ];
    for (const machine of machines.slice(0, 3))
      await machine.serve(["--bind", "0.0.0.0", "--dir", machine.name, "--bootstrap-expect", "3", ...join3], {
        env,
      });
    expect(await m4.vlot(["wait", m1.address, "--leader", "--timeout", "60"], env)).toMatchObject({
      status: 0,
    });
    const { output } = await m4.vlot(["token", "--gateway", m1.address], env);
    const gateway = await m4.serve([
      "--role",
      "gateway",
      "--bind",
      "127.0.0.1",
      "--gateway-token",
      output.trim(),
      ...join3,
    ]);
    await until("a write", async () => (await (await gateway.connect()).ask("SET", "key", "1")) === "OK");
    for (const [flags, own] of [
      [[], {}],
      [["--password", "any"], env],
    ]) {
      const stranger = await m4.vlot(["status", m1.address, ...flags], own);
      expect(stranger.output + stranger.errors).toContain("DENIED");
    }
  },
);

long(lanScenario)("a node links from another IP address, which no option names", async (place) => {
  const env = withToken(newToken());
  const [m1, m2, m3] = (await Lan.make(place, 3)).machines;
  const common = [...standalone, "--requirepass", password];
  const flags = [...common, "--dir", "moving", "--join", m1.address];
  const first = await m1.serve([...common, "--dir", "m1", "--init", "yes"], { env });
  const moving = await m2.serve(flags, { env });
  const client = await first.connect({ password });
  await until("two voters", async () => (await client.ask("RAFT.INFO")).includes("num_voting_nodes:2"));
  moving.child.kill("SIGKILL");
  await moving.child.exited;
  await m3.serve(flags, { env });
  // The majority needs the node that has moved.
  await until("a write", async () => (await client.ask("SET", "key", "1")) === "OK");
  await until("the new address", async () => (await client.ask("RAFT.INFO")).includes(m3.host));
});
