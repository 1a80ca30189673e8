// The thread that speaks for a busy node, on real sockets.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { systemClock } from "../../../src/platform/system-clock.ts";
import { SocketConnection } from "../../../src/peer/sockets/bun-network.ts";
import { FrameParser, frameType } from "../../../src/peer/frame.ts";
import { HeartbeatThread } from "../../../src/peer/heartbeats/heartbeat-thread.ts";
import { Link } from "../../../src/peer/link.ts";
import { until } from "../../support/until.ts";

const frameBytesMax = 8 * 1024 * 1024;

/** What arrives at the other end of a link, as it was sent. */
class Ear {
  readonly #parser = new FrameParser(frameBytesMax);
  /** The first field of each frame with fields. */
  readonly heard: unknown[] = [];
  aliveCount = 0;

  get error(): string | null {
    return this.#parser.error;
  }

  readonly listen = (chunk: Uint8Array): void => {
    this.#parser.push(chunk);
    for (let frame = this.#parser.next(); frame !== null; frame = this.#parser.next()) {
      if (frame.type === frameType.alive) this.aliveCount++;
      else this.heard.push(frame.fields[0]);
    }
  };
}

const heartbeats = new HeartbeatThread({
  start: (memory) => {
    const worker = new Worker(new URL("../../../src/heartbeat-worker.ts", import.meta.url));
    worker.postMessage(memory);
    worker.unref();
    return worker;
  },
});

/** A link over loopback, and who listens to it. */
async function connect(): Promise<{ link: Link; ear: Ear }> {
  const ear = new Ear();
  const server = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: { data: (_, chunk) => ear.listen(chunk) },
  });
  const opened = Promise.withResolvers<Link>();
  const owner = { frame: () => null, closed: () => undefined };
  await Bun.connect({
    hostname: "127.0.0.1",
    port: server.port,
    socket: {
      open: (socket) => {
        const means = { clock: systemClock, frameBytesMax, heartbeats };
        opened.resolve(new Link(new SocketConnection(socket), means, owner));
      },
      data: () => undefined,
      drain: async () => (await opened.promise).drain(),
    },
  });
  server.unref();
  return { link: await opened.promise, ear };
}

function compute(forMs: number): void {
  const untilMs = systemClock.monotonicMs() + forMs;
  while (systemClock.monotonicMs() < untilMs);
}

/** Until the thread has started, it says nothing. */
async function untilItSpeaks(ear: Ear): Promise<void> {
  heartbeats.turned(1);
  while (ear.aliveCount === 0) {
    compute(5);
    await Bun.sleep(1);
  }
}

test("says what was prepared while the main thread computes, and only then", async () => {
  const { link, ear } = await connect();
  await untilItSpeaks(ear);
  heartbeats.turned(20);
  link.sayWhenBusy(frameType.appendEntries, [7]);
  link.send(frameType.timeoutNow, [8]);
  compute(300);
  heartbeats.turned(200);
  await Bun.sleep(50);
  const repeated = ear.heard.filter((field) => field !== 8);
  expect(ear.heard.length).toBe(repeated.length + 1);
  expect(repeated.length).toBeGreaterThan(3);
  expect(new Set(repeated)).toEqual(new Set([7]));

  link.sayWhenBusy(frameType.alive, []);
  // What had been said by then has arrived.
  await Bun.sleep(50);
  const heardCount = ear.heard.length;
  const { aliveCount } = ear;
  heartbeats.turned(20);
  compute(300);
  heartbeats.turned(200);
  await Bun.sleep(50);
  expect(ear.heard.length).toBe(heardCount);
  expect(ear.aliveCount).toBeGreaterThan(aliveCount);
  link.discard();
});

test("falls silent when the main thread hangs", async () => {
  const { link, ear } = await connect();
  await untilItSpeaks(ear);
  heartbeats.turned(20);
  link.sayWhenBusy(frameType.appendEntries, [7]);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
  heartbeats.turned(200);
  await Bun.sleep(50);
  // Ten intervals, and some grace for a machine that has other things to do. Otherwise it were fifty.
  expect(ear.heard.length).toBeGreaterThan(3);
  expect(ear.heard.length).toBeLessThan(25);
  link.discard();
});

test("never speaks within a frame, whatever is sent and however much is taken", async () => {
  const { link, ear } = await connect();
  await untilItSpeaks(ear);
  const random = new SeededRandom(1);
  const sent: number[] = [];
  const { aliveCount } = ear;
  for (let number = 0; number < 2000; number++) {
    // Long ones leave in several writes, and what the socket does not take waits.
    const body = random.below(4) === 0 ? [new Uint8Array(random.below(600_000))] : [];
    link.send(frameType.snapshotChunk, [number], body);
    sent.push(number);
    if (random.below(8) === 0) compute(random.below(4));
    if (random.below(8) === 0) await Bun.sleep(0);
  }
  await until("all frames have arrived", () => ear.heard.length >= sent.length || ear.error !== null);
  expect(ear.error).toBeNull();
  expect(ear.heard).toEqual(sent);
  expect(ear.aliveCount - aliveCount).toBeGreaterThan(20);
  link.discard();
});

test("a link that has ended ends for the other side too", async () => {
  const ended = Promise.withResolvers<void>();
  const server = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: { data: () => undefined, close: () => ended.resolve() },
  });
  const socket = await Bun.connect({
    hostname: "127.0.0.1",
    port: server.port,
    socket: { data: () => undefined },
  });
  const owner = { frame: () => null, closed: () => undefined };
  new Link(new SocketConnection(socket), { clock: systemClock, frameBytesMax, heartbeats }, owner).discard();
  await ended.promise;
  server.stop();
});
