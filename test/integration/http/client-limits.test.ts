// maxmemory-clients and client-output-buffer-limit for requests, responses and streams of events.

import { expect } from "bun:test";
import { once } from "node:events";
import { connect } from "node:net";
import { httpErrors } from "../../../src/resp/http-errors.ts";
import { askByHttp, HttpPorts } from "../../support/http-nodes.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";

const ports = new HttpPorts();
const shared = new SharedCluster(1, { envOf: ports.envOf });
/** More than the kernel takes for a receiver that does not read. */
const large = "x".repeat(12_000_000);

async function open(place, ...options) {
  const [node] = (await shared.lend(place)).nodes;
  const admin = await node.connect();
  await admin.ask("CLIENT", "NO-EVICT", "on");
  await admin.ask("CONFIG", "RESETSTAT");
  await admin.ask("CONFIG", "SET", "maxmemory-clients", "0", "client-output-buffer-limit", "normal 0 0 0");
  if (options.length > 0) expect(await admin.ask("CONFIG", "SET", ...options)).toBe("OK");
  /** A connection that reads nothing. */
  const send = (line, rest = "\r\n") => {
    const socket = connect(ports.portOf(node), "127.0.0.1").pause();
    socket.on("error", () => socket.destroy());
    place.atEnd(() => void socket.destroy());
    socket.write(`${line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer any\r\n${rest}`);
    return socket;
  };
  const info = async (name) => Number(new RegExp(`${name}:(\\d+)`).exec(await admin.ask("INFO"))[1]);
  const reaches = (name, value) => until(`${name} is ${value}`, async () => (await info(name)) === value);
  return { admin, info, reaches, send, url: ports.urlOf(node) };
}

scenario("a response that is not read counts, and is cut off when its client is evicted", async (place) => {
  const { admin, info, reaches, send } = await open(place);
  await admin.ask("SET", "k", large);
  const socket = send("GET /get/k");
  const closed = new Promise((resolve) => socket.on("close", resolve));
  const head = String(await once(socket.resume(), "data"));
  socket.pause();
  expect(await info("mem_clients_normal")).toBeGreaterThan(2_000_000);
  await admin.ask("CONFIG", "SET", "maxmemory-clients", "1mb");
  await reaches("evicted_clients", 1);
  let text = "";
  socket.on("data", (bytes) => (text += bytes.latin1Slice())).resume();
  await closed;
  expect([head.slice(0, 12), text.slice(-20).includes("\r\n0\r\n"), text.length < large.length]).toEqual([
    "HTTP/1.1 200",
    false,
    true,
  ]);
});

scenario(
  "replies over client-output-buffer-limit become errors, and a large one within it arrives",
  async (place) => {
    const { admin, info, url } = await open(place, "client-output-buffer-limit", "normal 3mb 0 0");
    const value = large.slice(0, 2_000_000);
    await admin.ask("SET", "k", value);
    expect(await askByHttp(`${url}/get/k`)).toEqual({ status: 200, body: { result: value } });
    expect(await askByHttp(`${url}/multi-exec`, [["GET", "k"], ["PING"]])).toEqual({
      status: 200,
      body: [{ result: value }, { result: "PONG" }],
    });
    expect(
      (await fetch(`${url}/get/k`, { method: "HEAD", headers: { authorization: "Bearer any" } })).status,
    ).toBe(200);
    // The first value is still unsent when the last one comes.
    const { body } = await askByHttp(`${url}/pipeline`, [
      ["PING"],
      ["GET", "k"],
      ["BLPOP", "none", 0.01],
      ["GET", "k"],
    ]);
    expect(body.map(({ error }) => error)).toEqual([undefined, ...Array(3).fill(httpErrors.outcomeUnknown)]);
    expect([
      await info("client_output_buffer_limit_disconnections"),
      await info("connected_clients"),
    ]).toEqual([1, 1]);
  },
);

scenario("a body counts while it arrives, and commands while they wait", async (place) => {
  const { admin, reaches, send, url } = await open(place, "maxmemory-clients", "1mb");
  const part = large.slice(0, 600_000);
  const waiting = askByHttp(url, ["BLPOP", part, 0]);
  await until("it waits", async () => /cmd=blpop/.test(await admin.ask("CLIENT", "LIST")));
  const socket = send("POST /set/k", `Content-Length: 2000000\r\n\r\n${part.slice(100_000)}`);
  expect(await waiting).toEqual({ status: 400, body: { error: httpErrors.outcomeUnknown } });
  socket.write(part);
  expect(String(await once(socket.resume(), "data"))).toMatch(/^HTTP\/1.1 503 [^]*TRYAGAIN/);
  await reaches("evicted_clients", 2);
  expect(await admin.ask("EXISTS", "k")).toBe(0);
});

scenario("a message that a subscriber does not read counts", async (place) => {
  const { admin, info, reaches, send } = await open(place);
  await once(send("GET /subscribe/news"), "readable");
  expect(await admin.ask("PUBLISH", "news", large)).toBe(1);
  expect(await info("mem_clients_normal")).toBeGreaterThan(2_000_000);
  await admin.ask("CONFIG", "SET", "maxmemory-clients", "1mb");
  await reaches("evicted_clients", 1);
  expect(await admin.ask("PUBLISH", "news", "a")).toBe(0);
});
