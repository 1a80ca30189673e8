import { expect, test } from "bun:test";
import { Posts } from "../../src/web/posts.ts";
import { systemClock } from "../../src/platform/system-clock.ts";
import { WebPort } from "../../src/web/web-port.ts";
import { silentLogger } from "../support/silent-logger.ts";
import { long } from "../support/long-tests.ts";

let isLoopbackOnly = false;
const port = new WebPort({
  bind: ["127.0.0.1"],
  port: 0,
  idleSecondsMax: 1,
  logger: silentLogger,
  isLoopbackOnly: () => isLoopbackOnly,
  https: () => null,
  pages: {
    "/page": () => ({ type: "text/plain", text: "content" }),
    "/broken": () => {
      throw new Error("a reason");
    },
  },
  posts: new Posts({
    // What takes seconds is not waited for.
    clock: { ...systemClock, after: (ms, task) => systemClock.after(ms / 50, task) },
    handlers: { "/changes": async () => ({ type: "text/plain", text: "changed" }) },
    isOpenToAll: () => false,
    hostNames: () => [],
  }),
  fileAt: () => null,
});

/** The answer to these bytes, when the connection has ended. */
async function answerTo(request: string): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  let answer = "";
  await Bun.connect({
    hostname: "127.0.0.1",
    port: port.port,
    socket: {
      open: (socket) => void socket.write(request),
      data: (_, chunk) => void (answer += chunk.toString("latin1")),
      close: () => resolve(answer),
      error: () => resolve(answer),
    },
  });
  return promise;
}

const end = "Connection: close\r\n\r\n";

/** As a browser asks that takes this port for `host`. */
function askedAs(host: string): Promise<string> {
  return answerTo(`GET /page HTTP/1.1\r\nHost: ${host}\r\n${end}`);
}

test("WebPort answers GET and HEAD, with and without a host, and no other method", async () => {
  expect(await answerTo(`GET /page?x=1 HTTP/1.1\r\nHost: a\r\n${end}`)).toEndWith("\r\n\r\ncontent");
  expect(await answerTo(`GET /page HTTP/1.0\r\n${end}`)).toEndWith("\r\n\r\ncontent");
  expect(await answerTo(`HEAD /page HTTP/1.1\r\nHost: a\r\n${end}`)).toEndWith("\r\n\r\n");
  expect(await answerTo(`GET /other HTTP/1.1\r\nHost: a\r\n${end}`)).toStartWith("HTTP/1.1 404");
  for (const method of ["POST", "PUT", "DELETE", "OPTIONS"])
    expect(await answerTo(`${method} /page HTTP/1.1\r\nHost: a\r\n${end}`)).toStartWith("HTTP/1.1 405");
});

test("WebPort refuses endless headers and bodies, and tells nobody why a page is broken", async () => {
  const header = `X-Long: ${"x".repeat(100_000)}\r\n`;
  expect(await answerTo(`GET /page HTTP/1.1\r\nHost: a\r\n${header}${end}`)).toStartWith("HTTP/1.1 431");
  const body = "Content-Length: 1000000\r\n";
  expect(await answerTo(`POST /page HTTP/1.1\r\nHost: a\r\n${body}${end}x`)).toStartWith("HTTP/1.1 413");
  const chunked = "Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n";
  const endless = `POST /changes HTTP/1.1\r\nHost: a\r\n${chunked}${end}${`1000\r\n${"x".repeat(4096)}\r\n`.repeat(3)}`;
  expect(await answerTo(endless)).toMatch(/^HTTP\/1.1 4(?:00|13)/);
  const broken = await answerTo(`GET /broken HTTP/1.1\r\nHost: a\r\n${end}`);
  expect(broken).toStartWith("HTTP/1.1 500");
  expect(broken).not.toContain("reason");
});

test("while only this machine may look, a page in a browser cannot lead here under a name of its own", async () => {
  isLoopbackOnly = true;
  for (const host of ["localhost", "localhost:9100", "127.0.0.1:9100", "[::1]:9100"])
    expect(await askedAs(host)).toStartWith("HTTP/1.1 200");
  for (const host of ["evil.example", "evil.example:9100", "localhost.evil.example"])
    expect(await askedAs(host)).toStartWith("HTTP/1.1 403");
  isLoopbackOnly = false;
  expect(await askedAs("node1.example")).toStartWith("HTTP/1.1 200");
});

long(test)("who asks for nothing more is not kept, nor who does not come to an end", async () => {
  const head =
    "POST /changes HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n";
  const whole = await answerTo(`${head}{}`);
  // The runtime closes idle connections every few seconds. It has just done so, and will not cut this one short.
  const half = await answerTo(`${head.replace(/\r\n$/, end)}{`);
  expect(whole).toEndWith("\r\n\r\nchanged");
  expect(half).toStartWith("HTTP/1.1 400");
});
