// The HTTP API of one node: forms of requests, replies, limits and logins.

import { expect } from "bun:test";
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectByTls } from "node:tls";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { httpErrors } from "../../../src/resp/http-errors.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { askByHttp, HttpPorts } from "../../support/http-nodes.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";

const ports = new HttpPorts();
const shared = new SharedCluster(1, { envOf: ports.envOf });

async function open(place, options) {
  const own = options === undefined ? ports : new HttpPorts();
  const cluster = await (options === undefined
    ? shared.lend(place)
    : Cluster.form(place, 1, { ...options, envOf: own.envOf }));
  const [node] = cluster.nodes;
  const url = own.urlOf(node);
  return { node, url, ask: (path, body, headers) => askByHttp(url + path, body, headers) };
}

const result = (value) => ({ status: 200, body: { result: value } });
const refused = (status, error) => ({ status, body: { error } });
const bearer = (token) => ({ authorization: `Bearer ${token}` });
const clientCount = async (node) =>
  String(await node.ask("CLIENT", "LIST"))
    .trim()
    .split("\n").length;

/** Returns a function that reads the stream's next event. */
async function events(url, signal) {
  const response = await fetch(url, { headers: bearer("any"), signal });
  expect(response.headers.get("content-type")).toBe("text/event-stream");
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  return async () => {
    while (!text.includes("\n\n")) {
      const { done, value } = await reader.read();
      if (done) return null;
      text += value;
    }
    const event = text.slice(0, text.indexOf("\n\n"));
    text = text.slice(event.length + 2);
    return event;
  };
}

scenario("a command is a JSON array, or a path with a body and a query", async (place) => {
  const { ask, node } = await open(place);
  expect(await ask("/", ["SET", "ключ", 'ü "\n😀'])).toEqual(result("OK"));
  expect(await ask(`/get/${encodeURIComponent("ключ")}`)).toEqual(result('ü "\n😀'));
  expect(await ask("/set/a%2Fb+c?EX=100&NX", "value")).toEqual(result("OK"));
  expect(await ask("/mget/a%2Fb+c/none")).toEqual(result(["value", null]));
  expect(await node.ask("TTL", "a/b+c")).toBeGreaterThan(90);
  expect(await ask("/", '["RPUSH", "list", 1.10, 9007199254740993, -0, 1e3, 7, true]')).toEqual(result(6));
  expect(await ask("/lrange/list/0/-1")).toEqual(
    result(["1.10", "9007199254740993", "-0", "1e3", "7", "true"]),
  );
  expect(await ask("/incr/list")).toEqual(refused(400, expect.stringMatching(/^WRONGTYPE /)));
  expect(await ask("/", ["EVAL", "return {1, {err='NO x'}, {'a'}}", 0])).toEqual(
    result([1, { error: "NO x" }, ["a"]]),
  );
});

scenario("a path is taken as it was sent, and an empty body as a missing value", async (place) => {
  const { ask, node, url } = await open(place);
  await node.ask("MSET", "a", "1", "b", "2", "a\\b", "3");
  for (const path of [
    "/del/a\\b",
    "/del/x/../a",
    "/del/x/%2e%2E/a",
    "/del/a/.",
    "/del/a//b",
    "/del/x/../a\\b",
  ]) {
    const socket = connect(Number(new URL(url).port), "127.0.0.1");
    socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer any\r\n\r\n`);
    expect(String(await once(socket, "data"))).toEndWith(JSON.stringify({ error: httpErrors.pathForm(100) }));
    socket.destroy();
  }
  expect(await ask(`/exists/a%5Cb${"/a".repeat(98)}`)).toEqual(result(99));
  expect(await ask(`/exists${"/a".repeat(100)}`)).toEqual(refused(400, httpErrors.pathForm(100)));
  expect([await ask("/set/empty?NX", ""), await ask("/get/empty", "")]).toEqual([result("OK"), result("")]);
});

scenario("integers keep all their digits, and binary values need base64", async (place) => {
  const { ask, url } = await open(place);
  const response = await fetch(`${url}/incrby/n/9223372036854775807`, { headers: bearer("any") });
  expect(await response.text()).toBe('{"result":9223372036854775807}');
  const base64 = { "upstash-encoding": "base64" };
  expect(await ask("/set/%ff", new Uint8Array([0, 255, 10]), base64)).toEqual(result("OK"));
  expect(await ask("/get/%ff", undefined, base64)).toEqual(result("AP8K"));
  expect(await ask("/get/%ff")).toEqual({ status: 400, body: { error: httpErrors.notUtf8, base64: "AP8K" } });
  const replies = await ask(
    "/pipeline",
    [["PING"], ["ECHO", "OK"], ["EVAL", "return {{ok='OK'}}", 0]],
    base64,
  );
  expect(replies.body).toEqual([{ result: btoa("PONG") }, { result: btoa("OK") }, { result: [btoa("OK")] }]);
});

scenario("a pipeline answers each command, and a transaction runs whole or not at all", async (place) => {
  const { ask } = await open(place);
  const commands = [
    ["SET", "a", "x"],
    ["INCR", "a"],
    ["GET", "a"],
  ];
  const replies = [
    { result: "OK" },
    { error: "ERR value is not an integer or out of range" },
    { result: "x" },
  ];
  for (const path of ["/pipeline", "/multi-exec"])
    expect(await ask(path, commands)).toEqual({ status: 200, body: replies });
  expect(
    (await ask("/pipeline", [["SELECT", 1], ["SET", "b", null], ["GET", "a"], ["MONITOR"]])).body,
  ).toEqual([
    { error: httpErrors.needsConnection("select") },
    { error: httpErrors.argumentType },
    { result: "x" },
    { error: httpErrors.needsOwnRequest("monitor") },
  ]);
  for (const [wrong, error] of [
    [["NONSENSE"], expect.stringMatching(/^ERR unknown command/)],
    [["EXEC"], httpErrors.needsConnection("exec")],
  ])
    expect(await ask("/multi-exec", [["SET", "c", 1], wrong, ["SET", "d", 1]])).toEqual(refused(400, error));
  expect(await ask("/exists/c/d")).toEqual(result(0));
});

scenario("no command about the connection takes another command's reply", async (place) => {
  const { ask } = await open(place);
  const calls = allCommands
    .flatMap((command) => command.subcommands?.map((each) => [each, command.name]) ?? [[command]])
    .filter(([{ scope, group }]) => scope === "local" && /connection|pubsub|transactions/.test(group))
    .filter(([{ flags }]) => !flags.includes("admin"))
    .flatMap(([{ name }, container]) =>
      [[], ["off"], ["on"], ["3"]].map((args) => (container ? [container, name] : [name]).concat(args)),
    )
    .concat([["SYNC"], ["PSYNC", "?", "-1"], ["REPLCONF", "ACK", "0"], ["MONITOR"]]);
  const { body } = await ask(
    "/pipeline",
    calls.flatMap((call) => [call, ["HGETALL", "none"]]),
  );
  expect(calls.length).toBeGreaterThan(100);
  expect(calls.filter((_, at) => !Bun.deepEquals(body[2 * at + 1], { result: [] }))).toEqual([]);
});

scenario("a wrong or oversized request is refused, and changes nothing", async (place) => {
  const { ask, url } = await open(place);
  const set = ["SET", "k", "v"];
  for (const [path, body, answer, headers] of [
    ["/", "[", refused(400, httpErrors.notJson)],
    ["/", new Uint8Array([0x5b, 0x22, 0xff, 0x22, 0x5d]), refused(400, httpErrors.notJson)],
    ["/", `${"[".repeat(200_000)}1.0${"]".repeat(200_000)}`, refused(400, httpErrors.notJson)],
    ["/", {}, refused(400, httpErrors.notACommand)],
    ["/", '["SET", "k", "\\ud800"]', refused(400, httpErrors.loneSurrogate)],
    ["/pipeline", [], refused(400, httpErrors.notCommands)],
    ["/pipeline", [set, []], refused(400, httpErrors.notACommand)],
    [
      "/pipeline",
      Array.from({ length: 50_001 }, () => set),
      refused(400, httpErrors.tooManyCommands(50_000)),
    ],
    ["/", `["SADD","k"${",1".repeat(250_000)}]`, refused(400, httpErrors.tooManyArguments(250_000))],
    ["/post/1", undefined, refused(400, expect.stringMatching(/^ERR unknown command 'post'/))],
    ["/set/k/%zz", undefined, refused(400, httpErrors.percentEncoding)],
    ["/set/k", new Uint8Array(2 ** 24 + 1), refused(413, httpErrors.bodyTooLarge(16))],
    ["/", set, refused(400, httpErrors.encoding), { "upstash-encoding": "hex" }],
    ["/", set, refused(400, httpErrors.responseFormat), { "upstash-response-format": "resp2" }],
  ])
    expect(await ask(path, body, headers)).toEqual(answer);
  expect((await fetch(`${url}/set/k/v`, { method: "DELETE", headers: bearer("any") })).status).toBe(405);
  expect(await ask("/dbsize")).toEqual(result(0));
});

long(scenario)("the replies to one request may be larger than the output buffer", async (place) => {
  const { ask } = await open(place);
  await ask("/setrange/big/20000000/x");
  const commands = Array.from({ length: 5 }, () => [["GET", "big"], ["TIME"]]).flat();
  const { body } = await ask("/pipeline", commands, { "upstash-encoding": "base64" });
  expect(body.map((each, at) => (at % 2 === 0 ? atob(each.result) : each.result).length)).toEqual(
    Array.from({ length: 5 }, () => [20_000_001, 2]).flat(),
  );
  expect((await ask("/get/big")).body.result).toHaveLength(20_000_001);
});

scenario("without a password, what a web page can send runs no command", async (place) => {
  const { ask, url } = await open(place);
  expect((await fetch(`${url}/set/k/v`)).status).toBe(401);
  expect((await fetch(url, { method: "POST", body: '["SET","k","v"]' })).status).toBe(401);
  expect((await fetch(`${url}/set/k/v?_token=any`)).status).toBe(403);
  expect(await ask("/set/k/v", undefined, { host: "rebound.example" })).toEqual(
    refused(403, httpErrors.noPassword),
  );
  const preflight = await fetch(`${url}/set/k/v`, {
    method: "OPTIONS",
    headers: { origin: "http://a.example" },
  });
  expect([preflight.status, preflight.headers.get("access-control-allow-origin")]).toEqual([405, null]);
  expect((await ask("/set/k/v", undefined, bearer("nobody:secret"))).status).toBe(401);
  expect(await ask("/dbsize")).toEqual(result(0));
});

scenario("a token is a user's login, and shows in no log", async (place) => {
  const { ask, node, url } = await open(place, { password: "app:hunter2", flags: ["--loglevel", "debug"] });
  await node.ask("ACL", "SETUSER", "app", "on", ">pa:ss", "~app:*", "+get", "+set", "+acl|whoami");
  await node.ask("CONFIG", "SET", "slowlog-log-slower-than", "0");
  expect(await ask("/acl/whoami", undefined, bearer("app:hunter2"))).toEqual(result("default"));
  expect(await ask("/acl/whoami", undefined, bearer("default:app:hunter2"))).toEqual(result("default"));
  expect(await (await fetch(`${url}/acl/whoami?_token=app:pa%3Ass`)).json()).toEqual({ result: "app" });
  for (const token of ["", "hunter2", "hunter2:hunter2", "app:hunter22"])
    expect(await ask("/ping", undefined, bearer(token))).toEqual(
      refused(401, expect.stringMatching(/^WRONGPASS /)),
    );
  const app = bearer("app:pa:ss");
  expect(await ask("/get/other", undefined, app)).toEqual(refused(400, expect.stringMatching(/^NOPERM /)));
  expect(await ask("/multi-exec", [["SET", "app:1", "v"]], app)).toEqual(
    refused(400, expect.stringMatching(/^NOPERM .*'multi'/)),
  );
  expect(await ask("/get/app:1", undefined, app)).toEqual(result(null));
  await node.ask("ACL", "SETUSER", "app", "db=1");
  expect(await ask("/get/app:1", undefined, app)).toEqual(
    refused(400, "NOPERM No permissions to access database"),
  );
  const logs = JSON.stringify([await node.ask("ACL", "LOG", "100"), await node.ask("SLOWLOG", "GET", "-1")]);
  expect(logs).toContain("other");
  expect(logs + node.log).not.toMatch(/hunter2|pa:ss/);
});

scenario("a connection's next request gets its client, but no state and no outdated login", async (place) => {
  const { ask, node } = await open(place, { password: "first" });
  const admin = await node.connect();
  const logins = async () =>
    Number(/cmdstat_auth:calls=(\d+)/.exec(await admin.ask("INFO", "commandstats"))[1]);
  const get = (token, key = "k") => ask(`/get/${key}`, undefined, bearer(token));
  const before = await logins();
  for (let count = 0; count < 50; count++) expect(await get("first")).toEqual(result(null));
  expect((await logins()) - before).toBeLessThan(40);

  await ask("/", ["EVAL", "redis.call('SELECT', 1) redis.call('SET', 'k', 'v')", 0], bearer("first"));
  expect(await get("first")).toEqual(result(null));
  expect((await ask("/multi-exec", [["SET", "k", "v"], ["GET"]], bearer("first"))).status).toBe(400);
  expect(await get("first")).toEqual(result(null));
  await ask("/client/setname/mine", undefined, bearer("first"));
  expect(await get("first")).toEqual(result(null));
  expect(await admin.ask("CLIENT", "LIST")).not.toContain("name=mine");
  expect((await get("firs")).status).toBe(401);

  for (const [change, status] of [
    [["SETUSER", "app", "resetpass", ">other"], 401],
    [["SETUSER", "app", "off"], 401],
    [["DELUSER", "app"], 401],
    [["SETUSER", "app", "-get"], 400],
  ]) {
    await admin.ask("ACL", "SETUSER", "app", "reset", "on", ">word", "~app:*", "+get");
    expect(await get("first")).toEqual(result(null));
    expect((await get("app:word")).body.error).toStartWith("NOPERM");
    expect(await get("app:word", "app:1")).toEqual(result(null));
    await admin.ask("ACL", ...change);
    expect((await get("app:word", "app:1")).status).toBe(status);
  }
  expect(await get("first")).toEqual(result(null));
  await admin.ask("CONFIG", "SET", "requirepass", "second");
  // It is still the cluster password, which permits no command on data.
  expect((await get("first")).body.error).toStartWith("NOPERM");
  await admin.ask("CONFIG", "SET", "cluster-password", "third");
  expect([(await get("first")).status, await get("second")]).toEqual([401, result(null)]);

  const clients = async () => (await admin.ask("CLIENT", "LIST")).trim().split("\n").length;
  await until("the idle client has gone", async () => (await clients()) === 1);
  await admin.ask("CONFIG", "SET", "maxclients", "2");
  expect([await get("second"), await clients()]).toEqual([result(null), 1]);
});

long(scenario)(
  "a follower refuses an old password at once, also on a connection that has used it",
  async (place) => {
    const own = new HttpPorts();
    const cluster = await Cluster.form(place, 3, { password: "first", envOf: own.envOf });
    const leader = await cluster.leader();
    const url = own.urlOf(cluster.nodes.find((node) => node !== leader));
    const admin = await leader.connect();
    for (let round = 0; round < 20; round++) {
      const old = bearer(`app:word${round - 1}`);
      await admin.ask("ACL", "SETUSER", "app", "reset", "on", `>word${round}`, "~*", "+get");
      expect((await askByHttp(`${url}/get/k`, undefined, old)).status).toBe(401);
      for (let count = 0; count < 2; count++)
        expect(await askByHttp(`${url}/get/k`, undefined, bearer(`app:word${round}`))).toEqual(result(null));
    }
  },
);

scenario("a request counts for maxclients, and gets a response when the node exits", async (place) => {
  const { ask, node } = await open(place, {});
  const admin = await node.connect();
  const blocked = ask("/pipeline", [
    ["INCR", "n"],
    ["BLPOP", "list", 0],
  ]);
  await until("it waits", async () => /cmd=blpop/.test(await admin.ask("CLIENT", "LIST")));
  await admin.ask("CONFIG", "SET", "maxclients", "2");
  expect(await ask("/ping")).toEqual(refused(503, "ERR max number of clients reached"));
  expect(await node.stop()).toBe(0);
  expect(await blocked).toEqual({ status: 200, body: [{ result: 1 }, { error: httpErrors.outcomeUnknown }] });
});

scenario("a node that shuts down is not ready, and serves until requests stop arriving", async (place) => {
  const [metricsPort] = freePorts(1);
  const flags = ["--metrics-port", String(metricsPort), "--shutdown-drain-timeout", "60000"];
  const { ask, node, url } = await open(place, { flags });
  const blocked = ask("/blpop/list/0");
  await until("it waits", async () => /cmd=blpop/.test(await node.ask("CLIENT", "LIST")));
  const stopped = node.stop();
  await until(
    "not ready",
    async () => (await fetch(`http://127.0.0.1:${metricsPort}/readyz`)).status === 503,
  );
  const pushed = await fetch(`${url}/rpush/list/a`, { headers: bearer("any") });
  expect([pushed.headers.get("connection"), await pushed.json()]).toEqual(["close", { result: 1 }]);
  expect([await blocked, await stopped]).toEqual([result(["list", "a"]), 0]);
});

scenario("a blocked request whose sender has gone takes no element", async (place) => {
  const { node, url } = await open(place);
  const sender = new AbortController();
  const gone = fetch(`${url}/blpop/list/0`, { headers: bearer("any"), signal: sender.signal }).catch(
    () => null,
  );
  await until("it waits", async () => /cmd=blpop/.test(await node.ask("CLIENT", "LIST")));
  sender.abort();
  await gone;
  await until("its client has gone", async () => (await clientCount(node)) === 1);
  await node.ask("RPUSH", "list", "element");
  expect(await node.ask("LLEN", "list")).toBe(1);
});

scenario("a subscription is a stream of events, each on one line", async (place) => {
  const { ask, node, url } = await open(place);
  const next = await events(`${url}/psubscribe/news*`);
  expect(await next()).toBe("data: psubscribe,news*,1");
  for (const [channel, message, event] of [
    ["news", "a,b", "pmessage,news*,news,a,b"],
    ["news", "a\ndata: pmessage,x", 'pmessage,news*,news,"a\\ndata: pmessage,x"'],
    ["news", "\xff", `error,news,${httpErrors.messageText}`],
    ["news,1", "a", `error,,${httpErrors.channelName}`],
  ]) {
    expect(await node.ask("PUBLISH", channel, message)).toBe(1);
    expect(await next()).toBe(`data: ${event}`);
  }
  await node.ask("CLIENT", "KILL", "TYPE", "pubsub");
  expect([await next(), await next()]).toEqual([`data: error,,${httpErrors.streamEnded}`, null]);
  expect(await ask("/subscribe/a,b")).toEqual(refused(400, httpErrors.channelName));

  const receiver = new AbortController();
  const monitored = await events(`${url}/monitor`, receiver.signal);
  expect(await monitored()).toBe("data: OK");
  await node.ask("ECHO", "a\nb");
  expect(await monitored()).toEndWith('"ECHO" "a\\nb"');
  receiver.abort();
  await until("its client has gone", async () => (await clientCount(node)) === 1);
});

scenario("a subscriber that does not read is closed at client-output-buffer-limit", async (place) => {
  const { node, url } = await open(place, { flags: ["--client-output-buffer-limit", "pubsub 1mb 0 0"] });
  const socket = connect(Number(new URL(url).port), "127.0.0.1").pause();
  place.atEnd(() => void socket.destroy());
  socket.write("GET /subscribe/news HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer any\r\n\r\n");
  await until("it has subscribed", async () => (await node.ask("PUBSUB", "NUMSUB", "news"))[1] === 1);
  const publisher = await node.connect();
  let count = 0;
  while (count < 400 && (await publisher.ask("PUBLISH", "news", "x".repeat(100_000))) === 1) count++;
  expect(count).toBeLessThan(400);
  expect(node.log).toContain("output buffer limits");
});

scenario(
  "with a tls-port the API uses HTTPS, the node's TLS settings and its new certificate",
  async (place) => {
    const authority = new TestAuthority(place);
    const [first, second] = ["first", "second"].map((name) => authority.issue(name));
    const flags = [
      "--tls-port",
      String(freePorts(1)[0]),
      "--tls-cert-file",
      first.cert,
      "--tls-key-file",
      first.key,
    ];
    const { node, url } = await open(place, {
      password: "secret",
      flags: [...flags, "--tls-auth-clients", "no"],
    });
    const { ca } = authority.client();
    const secure = await fetch(`${url.replace("http", "https")}/ping`, {
      headers: bearer("secret"),
      tls: { ca },
    });
    expect(await secure.json()).toEqual({ result: "PONG" });
    await expect(fetch(`${url}/ping`)).rejects.toThrow();
    const shown = (maxVersion) =>
      new Promise((resolve) => {
        const socket = connectByTls(
          { port: Number(new URL(url).port), host: "127.0.0.1", ca, maxVersion },
          () => {
            resolve(socket.getPeerCertificate().subject.CN);
            socket.destroy();
          },
        );
        socket.on("error", () => resolve("refused"));
      });
    expect(await shown("TLSv1.2")).toBe("first");
    await node.ask("CONFIG", "SET", "tls-cert-file", second.cert, "tls-key-file", second.key);
    expect(await shown("TLSv1.2")).toBe("second");
    await node.ask("CONFIG", "SET", "tls-protocols", "TLSv1.3");
    expect([await shown("TLSv1.2"), await shown("TLSv1.3")]).toEqual(["refused", "second"]);
  },
);
