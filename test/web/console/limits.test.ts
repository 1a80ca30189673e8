// What is kept of people who come by the console, and for how long.

import { expect, test } from "bun:test";
import { ageMsMax, idleMsMax, LoginPace, Sessions, waitMs } from "../../../src/web/console/sessions.ts";
import { Posts } from "../../../src/web/posts.ts";
import { VirtualClock } from "../../peer/virtual-clock.ts";

test("a session ends when it is not used for a while, and after a day's work in any case", () => {
  const clock = new VirtualClock();
  let made = 0;
  const sessions = new Sessions<string>(clock, () => `token ${made++}`);
  const token = sessions.open("ann");
  expect(sessions.use("")).toBeNull();
  for (let ms = 0; ms < ageMsMax; ms += idleMsMax - 1) {
    expect(sessions.use(token)).toBe("ann");
    clock.advance(idleMsMax - 1);
  }
  expect(sessions.use(token)).toBeNull();

  const idle = sessions.open("bob");
  clock.advance(2 * idleMsMax);
  // Gone without anybody asking for it, and nothing goes on.
  expect(sessions.count).toBe(0);
  expect(clock.pendingTimers).toBe(0);
  expect(sessions.use(idle)).toBeNull();
});

test("there are only so many sessions: the one goes that was not used for longest", () => {
  let made = 0;
  const sessions = new Sessions<number>(new VirtualClock(), () => `token ${made++}`);
  const first = sessions.open(1);
  const second = sessions.open(2);
  for (let at = 0; at < 62; at++) sessions.open(3);
  sessions.use(first);
  sessions.open(4);
  expect([sessions.use(first), sessions.use(second), sessions.count]).toEqual([1, null, 64]);
});

test("who was wrong waits, and nobody else does, unless there are very many", () => {
  const clock = new VirtualClock();
  const pace = new LoginPace(clock);
  expect([pace.begin("a"), pace.begin("a"), pace.begin("b")]).toEqual([true, false, true]);
  pace.succeeded("b");
  expect(pace.begin("b")).toBe(true);
  clock.advance(waitMs);
  expect(pace.begin("a")).toBe(true);
  for (let at = 0; at < 2000; at++) pace.begin(`address ${at}`);
  expect(pace.begin("c")).toBe(false);
  clock.advance(waitMs);
  expect(pace.begin("c")).toBe(true);
});

test("a body that does not come is not waited for, and only so many are at a time", async () => {
  const clock = new VirtualClock();
  const posts = new Posts({
    clock,
    handlers: { "/x": async () => ({ type: "text/plain", text: "done" }) },
    isOpenToAll: () => true,
    hostNames: () => [],
  });
  const slow = (): Promise<{ readonly status?: number }> => {
    const body = new ReadableStream({ start: (controller) => controller.enqueue(Buffer.from("{")) });
    const headers = { "content-type": "application/json" };
    const request = new Request("http://localhost/x", { method: "POST", headers, body });
    return posts.answer(request, "/x", { from: { host: "127.0.0.1", port: 1 }, begun: () => undefined });
  };
  const waiting = Array.from({ length: 64 }, slow);
  expect((await slow()).status).toBe(503);
  clock.advance(5000);
  for (const { status } of await Promise.all(waiting)) expect(status).toBe(400);
  expect(clock.pendingTimers).toBe(0);
});
