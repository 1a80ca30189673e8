import { afterEach, expect, test } from "bun:test";
import { latencyFindings } from "../../src/commands/diagnosis/latency-findings.ts";
import { latencyGraph } from "../../src/commands/diagnosis/latency-graph.ts";
import { serveTests } from "./serving-each.ts";

const { ask, serving } = serveTests({ config: ["latency-monitor-threshold", "100"] });
const { latency } = serving.server;

afterEach(() => latency.reset([]));

const nowSeconds = 1_797_522_244;
/** What a redis-server 7.0 has drawn of these seconds and milliseconds. */
const drawnByRedis = [
  ["command - high 500 ms, low 6 ms (all time high 500 ms)", "-".repeat(80)],
  ["    #       o", "   o|   o   |", "   || # |o_ |", "_#_||_|_|||_|", "             "],
  ["1111198764321", "43210ssssssss", "sssss        ", ""],
].flat();
const samples = [
  [230, 6],
  [231, 100],
  [232, 10],
  [233, 334],
  [234, 500],
  [235, 20],
  [236, 250],
  [237, 40],
  [238, 300],
  [240, 200],
  [241, 150],
  [242, 7],
  [243, 450],
].map(([second = 0, ms = 0]) => ({ atSeconds: 1_797_522_000 + second, ms }));

test("LATENCY GRAPH draws what redis-server draws", () => {
  expect(latencyGraph({ name: "command", samples, maxMs: 500 }, nowSeconds).split("\n")).toEqual(
    drawnByRedis,
  );
});

test("LATENCY GRAPH goes on below when a line is full", () => {
  const many = Array.from({ length: 100 }, (_, at) => ({ atSeconds: nowSeconds - 7200 - at, ms: at }));
  const lines = latencyGraph({ name: "command", samples: many, maxMs: 99 }, nowSeconds).split("\n");
  expect(lines.map(({ length }) => length)).toEqual([
    52, 80, 80, 80, 80, 80, 80, 80, 80, 20, 20, 20, 20, 20, 20, 20, 0,
  ]);
  expect(lines.at(-3)).toBe("2".repeat(20));
});

test("a slow sync of the log and a slow command are events", async () => {
  serving.cluster.longestSyncMs = 250.7;
  while (latency.find("aof-fsync-always") === undefined) await Bun.sleep(20);
  const command = serving.router.commands.find("keys");
  if (command?.scope !== "data") throw new Error("KEYS is a command on data");
  const caller = { address: "127.0.0.1:1", name: "" };
  for (const tookMs of [99.9, 101, 300.5, 120])
    serving.server.statistics.slowCommands.record(caller, command, ["KEYS", "*"], tookMs);
  const latest = (await ask("LATENCY", "LATEST")) as [string, number, number, number][];
  // A machine that is busy otherwise may add one more.
  const known = latest.filter(([name]) => name !== "event-loop");
  expect(known.map(([name, , last, most]) => [name, last, most])).toEqual([
    ["aof-fsync-always", 250, 250],
    ["command", expect.any(Number), 300],
  ]);
  const history = (await ask("LATENCY", "HISTORY", "command")) as [number, number][];
  expect(history.some(([atSeconds, ms]) => ms === 300 && Math.abs(atSeconds - Date.now() / 1000) < 5)).toBe(
    true,
  );
  expect(await ask("LATENCY", "GRAPH", "command")).toStartWith("command - high 300 ms, ");
  expect(await ask("LATENCY", "DOCTOR")).toContain("command: ");
  expect(await ask("LATENCY", "RESET", "command", "nope")).toBe(1);
  expect(await ask("LATENCY", "RESET")).toBeGreaterThanOrEqual(1);
  expect(await ask("LATENCY", "LATEST")).toEqual([]);
});

test("LATENCY HISTOGRAM counts the calls of the commands asked for", async () => {
  await ask("CONFIG", "RESETSTAT");
  for (let count = 0; count < 3; count++) await ask("SET", "a", "b");
  await ask("CONFIG", "GET", "port");
  const histogram = async (...names: string[]): Promise<unknown[]> =>
    (await ask("LATENCY", "HISTOGRAM", ...names)) as unknown[];
  const [name, facts, ...rest] = await histogram("SET", "nope");
  expect([name, rest]).toEqual(["set", []]);
  const [, calls, , steps] = facts as [string, number, string, number[]];
  expect(calls).toBe(3);
  expect(steps.at(-1)).toBe(3);
  expect((await histogram("config")).filter((part) => typeof part === "string")).toEqual([
    "config|get",
    "config|resetstat",
  ]);
  expect(await histogram("config|get")).toHaveLength(2);
  expect((await histogram()).length).toBeGreaterThanOrEqual(8);
  await ask("HELLO", "3");
  expect(await ask("LATENCY", "HISTOGRAM", "set")).toEqual({
    set: { calls: 3, histogram_usec: expect.any(Object) },
  });
});

test("LATENCY DOCTOR says what is not being watched", () => {
  expect(latencyFindings([], { thresholdMs: 0, loggedMicros: 10_000 })[0]).toContain(
    "CONFIG SET latency-monitor-threshold",
  );
  expect(latencyFindings([], { thresholdMs: 100, loggedMicros: 10_000 })).toEqual([
    "No latency spike of 100 ms or more was recorded.",
  ]);
  const events = [{ name: "command", samples, maxMs: 500 }];
  const wanted = "CONFIG SET slowlog-log-slower-than 5000";
  expect(latencyFindings(events, { thresholdMs: 5, loggedMicros: 10_000 }).join("\n")).toContain(wanted);
  expect(latencyFindings(events, { thresholdMs: 5, loggedMicros: 5000 }).join("\n")).not.toContain(wanted);
});

test("LATENCY answers what is wrong as Redis does", async () => {
  expect(await ask("LATENCY", "GRAPH", "nope")).toBe("-ERR No samples available for event 'nope'");
  expect(await ask("LATENCY", "HISTORY", "nope")).toEqual([]);
  expect(await ask("LATENCY")).toBe("-ERR wrong number of arguments for 'latency' command");
  expect(await ask("LATENCY", "FOO")).toBe("-ERR unknown subcommand 'FOO'. Try LATENCY HELP.");
});
