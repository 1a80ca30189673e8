import { expect, test } from "bun:test";
import { LogTime } from "../../../src/node/replica/log-time.ts";
import { resetSetting } from "../../../src/keyspace/reset-record.ts";

const hourMs = 3_600_000;
const startMs = 1_700_000_000_000;

test("the log's time goes on while the wall clock is behind it, slowly, and is the wall's once that has caught up", () => {
  let elapsedMs = 0;
  let wallOffsetMs = 0;
  let lastStampMs = 0;
  const settings = new Map();
  const time = new LogTime(
    {
      wallMs: () => startMs + elapsedMs + wallOffsetMs,
      monotonicMs: () => elapsedMs,
      after: () => ({ cancel: () => undefined }),
      endOfTurn: () => undefined,
    },
    {
      log: {
        get lastStampMs() {
          return lastStampMs;
        },
        memberships: () => [],
      },
      stateMachine: { appliedIndex: 0, keyspace: { clockMs: 0, settings } },
    },
  );
  const stampAfter = (ms: number): number => {
    elapsedMs += ms;
    lastStampMs = time.nowMs();
    return lastStampMs - startMs;
  };
  expect([stampAfter(0), stampAfter(1000)]).toEqual([0, 1000]);
  wallOffsetMs = -hourMs;
  expect([stampAfter(0), stampAfter(100), stampAfter(100)]).toEqual([1000, 1050, 1100]);
  // Another leader's clock was faster still.
  lastStampMs = startMs + 5000;
  expect([stampAfter(10), stampAfter(100)]).toEqual([5000, 5050]);
  expect(stampAfter(2 * hourMs) - (elapsedMs - hourMs)).toBe(0);
  expect(stampAfter(1000) - (elapsedMs - hourMs)).toBe(0);
  // After a reset, time does not continue from where it was ahead.
  settings.set(resetSetting, "1");
  wallOffsetMs = -elapsedMs;
  lastStampMs = startMs + 10;
  expect(stampAfter(0)).toBe(10);
});
