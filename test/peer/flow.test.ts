// Flow control on forwarding links, between two transports.

import { beforeEach, describe, expect, test } from "bun:test";
import { stringsOf } from "../../src/base/argument-views.ts";
import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { ProxyBatch } from "../../src/peer/proxy-codec.ts";
import { decodeRequests } from "../../src/peer/proxy-decoder.ts";
import { FlowWindow } from "../../src/peer/flow/flow-window.ts";
import { PartReceiver } from "../../src/peer/flow/part-receiver.ts";
import { PartSender } from "../../src/peer/flow/part-sender.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { proxyRequest, TestWorld } from "./test-world.ts";

const megabyte = 1024 * 1024;
let world;
beforeEach(() => void (world = new TestWorld()));

/** The origin's end of a link, and a function that answers a request at the other end. */
function linked() {
  const { a, b } = world.pair();
  const origin = a.transport.proxySenderTo(2);
  origin.request(proxyRequest(1));
  world.clock.advance(10);
  const { sender } = b.listener.requests[0].session;
  const reply = (clientId, requestId, sizeBytes) =>
    sender.response(
      { kind: "reply", requestId, bytes: Buffer.alloc(sizeBytes, requestId) },
      { clientId, followsPushes: false },
    );
  return {
    a,
    b,
    origin,
    sender,
    reply,
    answered: () => a.listener.responses.map(({ requestId }) => requestId),
  };
}

describe("a forwarding link", () => {
  test("keeps the order of each client's replies, and lets those of others pass", () => {
    const { a, answered, reply } = linked();
    for (const [clientId, requestId, sizeBytes] of [
      [1, 1, megabyte],
      [1, 2, 10],
      [2, 3, 10],
      [3, 4, 100_000],
    ])
      reply(clientId, requestId, sizeBytes);
    world.clock.advance(500);
    expect(answered()).toEqual([3, 4, 1, 2]);
    expect(Buffer.from(a.listener.responses[2].bytes).equals(Buffer.alloc(megabyte, 1))).toBeTrue();
  });

  test("encodes a large reply as it is sent", () => {
    const { a, sender } = linked();
    const buffer = new ReplyBuffer();
    buffer.bulk("x".repeat(2 * megabyte));
    const rest = buffer.detach();
    sender.response(
      { kind: "reply", requestId: 1, bytes: new Uint8Array(0), rest },
      { clientId: 1, followsPushes: false },
    );
    world.clock.advance(0);
    expect(rest.sizeBytes).toBeGreaterThan(megabyte);
    world.clock.advance(500);
    expect(
      Buffer.from(a.listener.responses[0].bytes).toString() ===
        `$${2 * megabyte}\r\n${"x".repeat(2 * megabyte)}\r\n`,
    ).toBeTrue();
  });

  test("encodes a large request as it is sent, wherever its parts end", () => {
    const { b, origin } = linked();
    const args = [
      "MSET",
      "",
      "\xff".repeat(megabyte),
      ...Array.from({ length: 60_000 }, (_, at) => "k".repeat(at % 7)),
    ];
    origin.request(proxyRequest(2, args));
    origin.request(proxyRequest(3));
    world.clock.advance(500);
    expect(b.listener.requests.map(({ item }) => item.requestId)).toEqual([1, 2, 3]);
    expect(Bun.deepEquals(b.listener.requests[1].item.args, args)).toBeTrue();
  });

  test("holds back the replies of a paused client only", () => {
    const { answered, origin, reply } = linked();
    origin.pause(1, true);
    world.clock.advance(10);
    reply(1, 1, 10);
    reply(2, 2, 100_000);
    world.clock.advance(500);
    expect(answered()).toEqual([2]);
    origin.pause(1, false);
    world.clock.advance(10);
    expect(answered()).toEqual([2, 1]);
  });

  test("withdraws the incomplete reply of a client that has gone", () => {
    const { a, answered, reply, sender } = linked();
    reply(1, 1, 50 * megabyte);
    while (a.listener.begun.size === 0) world.clock.advance(0.1);
    sender.drop(1);
    world.clock.advance(500);
    expect(answered()).toEqual([]);
    const begunBytes = [];
    a.listener.proxyResponses = (_, responses) =>
      responses.forEach((part) => begunBytes.push(part.begunBytes));
    reply(2, 2, 2 * megabyte);
    world.clock.advance(500);
    expect(begunBytes[0]).toBeWithin(2 * megabyte, 3 * megabyte);
  });

  test("returns a request as not executed if the link ends before its last part has left", () => {
    const { a, b, origin } = linked();
    origin.request(proxyRequest(2, ["SET", "k", "x".repeat(megabyte)]));
    world.clock.advance(0);
    world.connectionOf("proxy").cut();
    world.clock.advance(0);
    expect(a.listener.responses).toEqual([{ kind: "notExecuted", requestId: 2 }]);
    expect(b.listener.requests).toHaveLength(1);
  });
});

test("PartSender begins a large message although smaller and larger ones of about its size keep coming", () => {
  const ended = [];
  const send = (_type, [clientId, offset, sizeBytes], [part]) =>
    offset + part.length === sizeBytes && ended.push(clientId);
  const sender = new PartSender({ send }, 1000 * megabyte);
  const add = (clientId, megabytes) => {
    const rest = { sizeBytes: Math.floor(megabytes * megabyte) };
    rest.flushTo = (take) => (rest.sizeBytes -= take(zeros.subarray(0, rest.sizeBytes)));
    const queue = sender.queueOf(clientId);
    queue.batch.response({ kind: "reply", requestId: 1, bytes: new Uint8Array(0), rest });
    queue.added({ rest });
  };
  const zeros = new Uint8Array(megabyte);
  for (let count = 0; count < 12; count++)
    for (const [at, megabytes] of [7.3, 2.1, 2.3, 2.5].entries()) add(at + 1, megabytes);
  for (let nowMs = 0, sentBytes = 0; !ended.includes(9); nowMs++) {
    if (nowMs === 1) add(9, 4);
    sender.send(nowMs);
    sender.window.acknowledge((sentBytes += sender.window.transitBytes), nowMs + 1);
  }
  expect(ended.length).toBeLessThan(10);
});

test.each([
  [200_000, false],
  [200_000, true],
  [900_000, true],
])(
  "PartSender begins only as many messages of %d bytes as the receiver can hold; with pauses: %p",
  (size, pauses) => {
    const clientCount = 300;
    let [begunBytes, peakBytes, endedCount] = [0, 0, 0];
    const send = (_type, [clientId, offset, sizeBytes], [part]) => {
      if (offset === 0) peakBytes = Math.max(peakBytes, (begunBytes += sizeBytes));
      if (offset === 0) sender.queueOf(clientId).isPaused = pauses;
      if (offset + part.length < sizeBytes) return;
      begunBytes -= sizeBytes;
      endedCount++;
    };
    const sender = new PartSender({ send }, 1000 * megabyte);
    const bytes = new Uint8Array(size);
    for (let clientId = 1; clientId <= clientCount; clientId++) {
      sender.queueOf(clientId).batch.response({ kind: "reply", requestId: 1, bytes });
      sender.queueOf(clientId).added({});
    }
    for (let nowMs = 0, sentBytes = 0, hasSent = true; hasSent; nowMs++) {
      sender.window.fitInto(16 * megabyte);
      hasSent = sender.send(nowMs);
      sender.window.acknowledge((sentBytes += sender.window.transitBytes), nowMs + 1);
    }
    expect(peakBytes).toBeLessThan(megabyte + size + 100);
    expect(endedCount).toBeGreaterThanOrEqual(clientCount - (pauses ? Math.floor(megabyte / size) : 0));
  },
);

test.each([
  [
    "too many bytes",
    [
      [1, 0, 600, 1],
      [2, 0, 600, 1],
    ],
    "over the limit",
  ],
  [
    "a gap",
    [
      [1, 0, 600, 1],
      [1, 20, 600, 1],
    ],
    "does not continue",
  ],
  ["no beginning", [[1, 10, 600, 1]], "does not continue"],
  ["a missing field", [[1, 0, 600]], "count"],
])("PartReceiver refuses parts with %s", (_, parts, problem) => {
  const receiver = new PartReceiver(1000, "requests", unlimitedMemory);
  expect(parts.map((fields) => receiver.take({ fields, body: new Uint8Array(10) })).at(-1)).toContain(
    problem,
  );
});

/** The request that a receiver passes on, if its process has `spareBytesAt(share)` left when that share of the parts has come. */
function receivedRequest(request, spareBytesAt) {
  const batch = new ProxyBatch();
  batch.request({ ...proxyRequest(7), ...request });
  const whole = batch.take();
  const memory = { spareBytes: 0, take: (bytes) => bytes <= memory.spareBytes };
  const receiver = new PartReceiver(8 * megabyte, "requests", memory);
  let message = null;
  for (let at = 0; at < whole.length; at += 100_000) {
    memory.spareBytes = spareBytesAt(at / whole.length);
    message = receiver.take({ fields: [1, at, whole.length, 1], body: whole.subarray(at, at + 100_000) });
  }
  const items = [];
  decodeRequests(message.fields, message.body).forEach((item) =>
    items.push({ ...item, args: stringsOf(item.args) }),
  );
  expect(items).toHaveLength(1);
  return items[0];
}

const largeSet = ["SET", "k", "v".repeat(2 * megabyte)];

test.each([0, 5])("PartReceiver keeps only the head of a request of term %d that does not fit", (term) => {
  const request = receivedRequest({ term, user: "alice", args: largeSet }, () => 100);
  expect(request).toMatchObject({ requestId: 7, term, user: "alice" });
  expect(request.args).toEqual(["raft.dropped", expect.any(String), "100"]);
  expect(Number(request.args[1])).toBeWithin(4 * megabyte, 4 * megabyte + 1000);
});

test.each([
  [3, "SET"],
  [1, "raft.dropped"],
])("PartReceiver passes on a request of 2 MB with %d MB left for its copy as %s", (leftMegabytes, name) => {
  const request = receivedRequest(
    { args: largeSet },
    (share) => (share === 0 ? 5 : leftMegabytes) * megabyte,
  );
  expect(request.args[0]).toBe(name);
});

test.each([
  [40, "DEL"],
  [10, "raft.dropped"],
])("PartReceiver passes on 200,000 short arguments with %d MB left as %s", (leftMegabytes, name) => {
  const args = ["DEL", ...Array.from({ length: 200_000 }, () => "key")];
  expect(receivedRequest({ args }, () => leftMegabytes * megabyte).args[0]).toBe(name);
});

test("FlowWindow shrinks when the memory runs short", () => {
  const window = new FlowWindow();
  for (let [nowMs, sentBytes] = [0, 0]; nowMs < 200; nowMs += 20) {
    window.fitInto(32 * megabyte);
    expect(window.sizeBytes).toBe(Math.min(2 * megabyte, 65_536 << (nowMs / 20)));
    window.sent(window.sizeBytes);
    window.measure(nowMs);
    window.acknowledge((sentBytes += window.sizeBytes), nowMs + 20);
  }
  window.fitInto(-1);
  expect(window.sizeBytes).toBe(65_536);
});

test.each([
  [4, 1],
  [100, 100],
  [1000, 1],
])("FlowWindow fills a line of %d Mbit/s and %d ms, and keeps its queue short", (megabits, roundTripMs) => {
  const window = new FlowWindow();
  const bytesPerMs = 125 * megabits;
  const acknowledgements = [];
  let [nowMs, freeMs, sentBytes, sentAtHalf] = [0, 0, 0, 0];
  while (nowMs < 6000) {
    for (const partBytes = window.sizeBytes >> 3; window.transitBytes < window.sizeBytes;) {
      window.sent(partBytes);
      window.measure(nowMs);
      freeMs = Math.max(freeMs, nowMs) + partBytes / bytesPerMs;
      acknowledgements.push([(sentBytes += partBytes), freeMs + roundTripMs]);
    }
    if (nowMs < 3000) sentAtHalf = sentBytes;
    else expect(freeMs - nowMs).toBeLessThan(150);
    const [totalBytes, atMs] = acknowledgements.shift();
    window.acknowledge(totalBytes, (nowMs = atMs));
  }
  expect((sentBytes - sentAtHalf) / 3000).toBeGreaterThan(0.9 * bytesPerMs);
});
