import { expect, test } from "bun:test";
import { systemClock } from "../../src/platform/system-clock.ts";
import { handleSignals, Shutdown } from "../../src/server/shutdown.ts";
import { silentLogger } from "../support/silent-logger.ts";

const signals = ["SIGTERM", "SIGINT"] as const;

/** A process of a node that takes its time to hand over. */
function processUnderTest(): {
  readonly seen: string[];
  readonly exits: number[];
  readonly release: () => void;
} {
  const seen: string[] = [];
  const exits: number[] = [];
  const shutdown = new Shutdown({
    clock: systemClock,
    logger: silentLogger,
    drainTimeoutMs: () => 1000,
    clientCount: () => 0,
    openRequests: () => 0,
    isLeading: () => true,
    prepare: () => void seen.push("hand over"),
    end: () => void seen.push("end"),
  });
  // Test files that ran before in this process may have listeners that end it.
  const others = signals.map((signal) => process.listeners(signal));
  for (const signal of signals) process.removeAllListeners(signal);
  const stopHandling = handleSignals({
    logger: silentLogger,
    shutdown,
    hangUp: () => void seen.push("hang up"),
    exit: (status) => void exits.push(status),
  });
  const release = (): void => {
    stopHandling();
    for (const [at, signal] of signals.entries())
      for (const listener of others[at]!) process.on(signal, listener);
  };
  return { seen, exits, release };
}

test.each([
  ["SIGTERM", 143],
  ["SIGINT", 130],
] as const)("%s shuts down in order, the second time at once with status %d", (signal, status) => {
  const { seen, exits, release } = processUnderTest();
  try {
    process.emit(signal);
    expect([seen, exits]).toEqual([["hand over"], []]);
    process.emit(signal);
    expect([seen, exits]).toEqual([["hand over"], [status]]);
  } finally {
    release();
  }
});

test("SIGHUP looks at files and nothing else", () => {
  const { seen, exits, release } = processUnderTest();
  try {
    process.emit("SIGHUP");
    expect([seen, exits]).toEqual([["hang up"], []]);
  } finally {
    release();
  }
  expect(process.listenerCount("SIGHUP")).toBe(0);
});
