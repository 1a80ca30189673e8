// The limits on waiting (support/watchdog.ts): a hang fails and is named, and neither slow progress nor a busy machine does.

import { expect, test } from "bun:test";
import { NoReply, RespClient } from "../support/resp-client.ts";
import { until } from "../support/until.ts";
import { noteProgress, processorShare, Watchdog, whileProgressing } from "../support/watchdog.ts";

/** Lets `ms` pass for the running watchdogs, without giving the real clock a turn. */
function clock(): (ms: number, share?: number) => void {
  let nowMs = performance.now();
  return (ms, share = 1) => Watchdog.count((nowMs += ms), share);
}

const never = new Promise<never>(() => undefined);

test.each([
  ["0.10 0.20 0.30 1/131 2127\n", 1],
  ["0.10 0.20 0.30 3/131 2127\n", 1],
  ["0.10 0.20 0.30 9/131 2127\n", 0.25],
  ["0.00 0.00 0.00 0/0 0\n", 1],
  ["", 1],
])("with the load %j, a thread gets %d of one of two processors", (load, share) => {
  expect(processorShare(load, 2)).toBe(share);
});

test("on a busy machine a watchdog expires later, and only once", () => {
  let expiries = 0;
  const watchdog = new Watchdog("something", 900, () => expiries++);
  const pass = clock();
  for (let second = 0; second < 3; second++) pass(1000, 0.25);
  expect(watchdog.hasExpired).toBe(false);
  for (let second = 0; second < 3; second++) pass(1000, 0.25);
  watchdog.reset();
  expect([watchdog.hasExpired, expiries]).toEqual([true, 1]);
});

test("time in which this process did not run hardly counts", () => {
  using watchdog = new Watchdog("something", 2000);
  Watchdog.count(performance.now() + 60_000, 1);
  expect(watchdog.hasExpired).toBe(false);
});

test("until() fails without progress, and names the condition and the last error", async () => {
  const cause = new Error("not yet");
  const wait = until("a leader", () => Promise.reject(cause), { stallMs: 20, progress: () => 7 });
  expect(await wait.catch((error: unknown) => error)).toMatchObject({
    message: "a leader did not come about: no progress for 20 ms",
    cause,
  });
});

test("until() outlasts its limit while there is progress", async () => {
  let probes = 0;
  const probe = (): boolean => {
    Watchdog.count(performance.now() + 1000, 1);
    return ++probes === 8;
  };
  expect(await until("eight seconds", probe, { stallMs: 3500, progress: () => probes })).toBe(true);
});

test("a scenario that hangs fails, and says what it waits for", async () => {
  using awaited = new Watchdog("the exit of n1");
  const failure = await whileProgressing(() => never, 20).catch((error: unknown) => error);
  expect(String(failure)).toMatch(/no progress for 20 ms; it waits for: .*the exit of n1/);
  expect(awaited.hasExpired).toBe(false);
});

test("a scenario outlasts its limit while there is progress", async () => {
  let seconds = 0;
  const work = async (): Promise<number> => {
    for (; seconds < 8; seconds++) {
      Watchdog.count(performance.now() + 1000, 1);
      noteProgress();
      await Promise.resolve();
    }
    return seconds;
  };
  expect(await whileProgressing(work, 1500)).toBe(8);
});

test("a call to a silent server fails", async () => {
  using server = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data: () => undefined } });
  const client = await RespClient.connect(server.port, { timeoutMs: 2500 });
  const reply = client.call("PING").catch((error: unknown) => error);
  const pass = clock();
  for (let second = 0; second < 3; second++) pass(1000);
  expect(await reply).toBeInstanceOf(NoReply);
});
