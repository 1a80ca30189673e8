import { expect, test } from "bun:test";
import { Config } from "../../src/config/config.ts";
import { type NodeProgress, supervisedStatusOf } from "../../src/server/supervised-status.ts";
import { statusLine, Supervision } from "../../src/server/supervision.ts";
import { plainStation } from "../sim/world/virtual-network.ts";
import { VirtualClock, VirtualTime } from "../sim/world/virtual-time.ts";
import { silentLogger } from "../support/silent-logger.ts";

const peer = (id: number, state: string): object => ({ id, host: `m${id}`, port: 6379, voting: true, state });

/** A voter that has restarted while the other two are down. */
const alone = {
  ...{ state: "up", role: "follower", leaderId: 0, halt: null, joinStatus: "", awaitedIds: [] },
  ...{ votingNodeCount: 3, peers: [peer(2, "connecting"), peer(3, "connect_error")] },
  ...{ isReadingFiles: false, loading: { totalBytes: 200, loadedBytes: 50 } },
  ...{ log: { lastAppliedIndex: 0 }, snapshot: { isReceiving: false } },
};

/** What systemd hears within ten minutes from a node that differs from `alone` as `changes` says for each second. */
function heard(
  changes: (second: number) => object,
  config = new Config(),
): { readySecond: number | null; states: string[] } {
  const time = new VirtualTime();
  const second = (): number => Math.floor(time.nowMs / 1000);
  const result = { readySecond: null as number | null, states: [] as string[] };
  new Supervision({
    supervisor: "systemd",
    clock: new VirtualClock(time, plainStation("m1")),
    logger: silentLogger,
    status: () => supervisedStatusOf({ ...alone, ...changes(second()) } as NodeProgress, config),
    notify: (text) => {
      if (text.includes("READY=1")) result.readySecond = second();
      const state = /^STATUS=(.*)$/m.exec(text)![1]!;
      if (state !== result.states.at(-1)) result.states.push(state);
      return true;
    },
    pause: () => undefined,
  }).begin();
  time.runUntil(600_000);
  return result;
}

const withoutMajority =
  "Waiting for a majority: 1 of 3 voters are reachable; no connection to m2:6379, m3:6379";

test("a node without a majority counts as started after a while, and keeps its status current", () => {
  const linked = { peers: [peer(2, "connected"), peer(3, "connecting")] };
  const serving = { leaderId: 2, loading: null };
  expect(heard((second) => (second < 100 ? {} : second < 101 ? linked : serving))).toEqual({
    readySecond: 8,
    states: [withoutMajority, "Waiting for a leader", "Ready to accept connections; follower of node 2"],
  });
});

test("that while follows the configured timeouts", () => {
  const config = new Config();
  config.load("election-timeout", "10000", { kind: "flag", detail: "test" });
  expect(heard(() => ({}), config).readySecond).toBe(53);
});

test.each([
  ["reads its files", () => ({ isReadingFiles: true }), "Loading data: 25 %"],
  ["opens its log", () => ({ isReadingFiles: true, state: "loading" }), "Opening the data directory"],
  [
    "receives a snapshot",
    () => ({ leaderId: 2, snapshot: { isReceiving: true } }),
    "Catching up with the leader",
  ],
  [
    "catches up",
    (second: number) => ({ leaderId: 2, log: { lastAppliedIndex: second } }),
    "Catching up with the leader",
  ],
])("a node is not ready while it %s", (_, changes, state) => {
  expect(heard(changes)).toEqual({ readySecond: null, states: [state] });
});

test.each([
  [{ leaderId: 2 }, 60, "Catching up with the leader"],
  [{ leaderId: 2, awaitedIds: [3] }, 8, "Waiting for a data node with the current data: m3:6379"],
  [{ state: "replacing" }, 8, "Files are corrupt: waiting to be replaced"],
])("no other wait for a node holds up the boot: %j", (changes, readySecond, state) => {
  expect(heard(() => changes)).toEqual({ readySecond, states: [state] });
});

test("a node without a cluster is ready at once, and says what it waits for", () => {
  const result = heard((second: number): object => ({
    state: "uninitialized",
    joinStatus: second < 5 ? "1 of 3" : "2 of 3",
  }));
  expect(result).toEqual({
    readySecond: 0,
    states: ["Waiting to form or join a cluster: 1 of 3", "Waiting to form or join a cluster: 2 of 3"],
  });
});

test("statusLine() gives one line that systemd accepts", () => {
  expect(statusLine("first\nREADY=1")).toBe("STATUS=first; READY=1\n");
  expect(Buffer.byteLength(statusLine("€".repeat(5000)))).toBeLessThan(4096);
});
