import { describe, expect, test } from "bun:test";
import { ConnectionPool } from "../../src/calls/connection-pool.ts";
import { sendElsewhere } from "../../src/calls/remote-call.ts";
import { type RemoteAnswer, RespClient, type RespClientOptions } from "../../src/calls/resp-client.ts";
import { plainStation, usualNetwork } from "../sim/world/virtual-network.ts";
import { VirtualClock } from "../sim/world/virtual-time.ts";
import { bulk, ok, ScriptedNetwork } from "../node/scripted-node.ts";

const timeoutMs = 1000;
const login = { user: "default", password: "secret" };

function optionsIn(world: ScriptedNetwork): RespClientOptions {
  const station = plainStation("caller");
  const clock = new VirtualClock(world.time, station);
  return { network: world.network.of(station), clock, host: "n1", port: 6379, credentials: null };
}

function textOf(answer: RemoteAnswer): string {
  if (answer.kind !== "reply") return `${answer.kind} ${answer.cause}`;
  return "text" in answer.value ? answer.value.text : answer.value.kind;
}

/** The answers, as they come. */
function sendAll(client: RespClient, ...words: readonly string[]): string[] {
  const answers: string[] = [];
  for (const word of words) client.send([word], timeoutMs, (answer) => answers.push(textOf(answer)));
  return answers;
}

describe("RespClient", () => {
  test("answers a pipeline in order, also one of several batches", () => {
    const world = new ScriptedNetwork();
    world.network.character = { ...usualNetwork, pipeBytes: 20_000 };
    world.listen("n1", (line) => bulk(line[0]!));
    const answers = sendAll(
      new RespClient(optionsIn(world)),
      "a",
      "b".repeat(70_000),
      "c".repeat(70_000),
      "d",
    );
    world.run(10 * timeoutMs);
    expect(answers).toEqual(["a", "b", "c", "d"]);
  });

  test("logs in and names itself once, and stays open while it is idle", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", (line) => bulk(line));
    const client = new RespClient({ ...optionsIn(world), credentials: login, clientName: "tool" });
    const first = sendAll(client, "a");
    world.run(5 * timeoutMs);
    const second = sendAll(client, "b");
    world.run(timeoutMs);
    expect([first, second]).toEqual([["a"], ["b"]]);
    expect(world.heard).toEqual(["n1: AUTH default secret", "n1: HELLO 2 SETNAME tool", "n1: a", "n1: b"]);
  });

  test("answers all commands with the error of a refused login", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", (line) => (line.startsWith("AUTH") ? "-WRONGPASS\r\n" : "-NOAUTH\r\n"));
    const client = new RespClient({ ...optionsIn(world), credentials: login });
    const answers = sendAll(client, "a", "b");
    world.run(timeoutMs);
    expect([answers, client.isClosed]).toEqual([["WRONGPASS", "WRONGPASS"], true]);
  });

  test("sends nothing when it is closed while it connects, and fails later commands at once", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => ok);
    const client = new RespClient(optionsIn(world));
    const answers = sendAll(client, "a");
    client.close();
    expect([answers, sendAll(client, "b")]).toEqual([["unreachable close"], ["unreachable close"]]);
    world.run(timeoutMs);
    expect(world.heard).toEqual([]);
  });

  test("times out in a slow transfer when transfers do not restart the timeout", () => {
    const world = new ScriptedNetwork();
    world.network.character = { ...usualNetwork, pipeBytes: 100, delayMsMax: 50 };
    world.listen("n1", () => ok);
    const answers = sendAll(
      new RespClient({ ...optionsIn(world), timeoutRestartsOn: [] }),
      "x".repeat(20_000),
    );
    world.run(timeoutMs + 1);
    expect(answers).toEqual(["lost timeout"]);
  });
});

test("ConnectionPool uses a connection again until it fails", () => {
  const world = new ScriptedNetwork();
  world.listen("n1", (line) => (line === "b" ? "close" : ok));
  const pool = new ConnectionPool();
  const answers: string[] = [];
  for (const word of ["a", "b", "c"]) {
    const call = { ...optionsIn(world), credentials: login, args: [word], timeoutMs };
    pool.call(call, (answer) => answers.push(textOf(answer)));
    world.run(timeoutMs);
  }
  const auth = "n1: AUTH default secret";
  expect(answers).toEqual(["OK", "lost disconnect", "OK"]);
  expect(world.heard).toEqual([auth, "n1: a", "n1: b", auth, "n1: c"]);
});

test.each([
  { server: "answers all", second: ok, port: 6379, count: 2, problem: null },
  { server: "stops answering", second: null, port: 6379, count: 1, problem: "reading" },
  { server: "answers no RESP", second: "?\r\n", port: 6379, count: 1, problem: "reading" },
  { server: "has no valid port", second: ok, port: 0, count: 0, problem: "writing" },
])("sendElsewhere() reports once when the server $server", ({ second, port, count, problem }) => {
  const world = new ScriptedNetwork();
  world.listen("n1", (line) => (line === "a" ? ok : second));
  const results: unknown[] = [];
  const pipeline = { address: { host: "n1", port }, commands: [["a"], ["b"]], timeoutMs };
  sendElsewhere(optionsIn(world), pipeline, (sent) => results.push([sent.answers.length, sent.problem]));
  world.run(5 * timeoutMs);
  expect(results).toEqual([[count, problem]]);
});
