import { afterEach, beforeEach, expect, test } from "bun:test";
import { CommandHarness } from "./harness.ts";
import { serveTests } from "./serving-each.ts";
import { expectTimeBelow } from "../support/time-limits.ts";

const fixture = serveTests();
const { ask, serving } = fixture;

beforeEach(() => {
  const h = new CommandHarness();
  h.run("SET text abc");
  h.run("RPUSH list 1 2 3");
  serving.cluster.keyspace = h.keyspace;
});

afterEach(() => {
  serving.cluster.outcome = { error: null };
  serving.cluster.waiting = [];
});

test("DEBUG SLEEP lets its client wait, and nobody else", async () => {
  const other = await serving.connect();
  const startMs = performance.now();
  const slept = ask("DEBUG", "SLEEP", "0.2");
  expect(await other.exchange("PING\r\n", "+PONG\r\n")).toBe("+PONG\r\n");
  expect(Bun.peek.status(slept)).toBe("pending");
  expectTimeBelow(performance.now() - startMs, 200);
  expect(await slept).toBe("OK");
  expect(performance.now() - startMs).toBeGreaterThanOrEqual(199);
  expect(await ask("DEBUG", "SLEEP", "x")).toBe("OK");
});

test("DEBUG OBJECT describes a value in the words that clients take apart", async () => {
  const described = String(await ask("DEBUG", "OBJECT", "list"));
  expect(described).toMatch(
    /^Value at:0x2 refcount:1 encoding:listpack serializedlength:\d+ lru:\d+ lru_seconds_idle:\d+$/,
  );
  expect(await ask("DEBUG", "OBJECT", "none")).toBe("-ERR no such key");
  await ask("SELECT", "1");
  expect(await ask("DEBUG", "OBJECT", "list")).toBe("-ERR no such key");
});

test("DEBUG DIGEST and DIGEST-VALUE tell data apart, not how they were made", async () => {
  const before = await ask("DEBUG", "DIGEST");
  const zeros = "0".repeat(40);
  const [text, none] = (await ask("DEBUG", "DIGEST-VALUE", "text", "none")) as string[];
  expect([text === zeros, none]).toEqual([false, zeros]);
  const h = new CommandHarness();
  h.run("RPUSH list 3");
  h.run("LPUSH list 2 1");
  h.run("SET text x");
  h.run("SET text abc");
  serving.cluster.keyspace = h.keyspace;
  expect(await ask("DEBUG", "DIGEST")).toBe(before);
  h.run("FLUSHALL");
  expect(await ask("DEBUG", "DIGEST")).toBe(zeros);
});

test("DEBUG DIGEST of many data lets others go on, and says when they have changed the data", async () => {
  const h = new CommandHarness();
  for (let at = 0; at < 20_000; at++) h.runArgs(["SET", `key:${at}`, "v"]);
  serving.cluster.keyspace = h.keyspace;
  const [first, other] = [ask("DEBUG", "DIGEST"), await serving.connect()];
  expect(await other.exchange("PING\r\n", "+PONG\r\n")).toBe("+PONG\r\n");
  expect(await first).toMatch(/^[0-9a-f]{40}$/);
  const second = ask("DEBUG", "DIGEST");
  await other.exchange("PING\r\n", "+PONG\r\n");
  h.run("DEL key:19999");
  expect(await second).toStartWith("-TRYAGAIN the data changed while the digest was computed");
});

test("DEBUG RELOAD answers when the snapshot is in force", async () => {
  serving.cluster.outcome = null;
  const answered = ask("DEBUG", "RELOAD");
  while (serving.cluster.waiting.length === 0) await Bun.sleep(1);
  serving.cluster.waiting[0]?.("ERR the snapshot failed, please check log");
  expect(await answered).toBe("-ERR the snapshot failed, please check log");
  expect(await ask("DEBUG", "RELOAD", "NOSAVE")).toStartWith("-ERR DEBUG RELOAD takes no options in vlot");
});

test("DEBUG PROTOCOL sends the bytes of redis-server", async () => {
  const samples2 = { integer: ":12345\r\n", double: "$5\r\n3.141\r\n", null: "$-1\r\n", true: ":1\r\n" };
  for (const [type, bytes] of Object.entries(samples2))
    expect(await fixture.bytes(`DEBUG PROTOCOL ${type}`, bytes)).toBe(bytes);
  expect(await ask("DEBUG", "PROTOCOL", "push")).toBe("-ERR RESP2 is not supported by this command");
  await ask("HELLO", "3");
  const samples3 = {
    double: ",3.141\r\n",
    bignum: "(1234567999999999999999999999999999999\r\n",
    null: "_\r\n",
    set: "~3\r\n:0\r\n:1\r\n:2\r\n",
    map: "%3\r\n:0\r\n#f\r\n:1\r\n#t\r\n:2\r\n#f\r\n",
    push: ">2\r\n$16\r\nserver-cpu-usage\r\n:42\r\n$40\r\nSome real reply following the push reply\r\n",
    verbatim: "=29\r\ntxt:This is a verbatim\nstring\r\n",
    false: "#f\r\n",
  };
  for (const [type, bytes] of Object.entries(samples3))
    expect(await fixture.bytes(`DEBUG PROTOCOL ${type}`, bytes)).toBe(bytes);
});

test.each([
  [["SET-ACTIVE-EXPIRE", "1"], "OK"],
  [["ERROR", "MYERR foo"], "-MYERR foo"],
  [["SEGFAULT"], "-ERR unknown subcommand or wrong number of arguments for 'SEGFAULT'. Try DEBUG HELP."],
  [["SLEEP"], "-ERR unknown subcommand or wrong number of arguments for 'SLEEP'. Try DEBUG HELP."],
  [["PROTOCOL", "constructor"], expect.stringContaining("-ERR Wrong protocol type name.")],
  [["SET-ACTIVE-EXPIRE", "0"], expect.stringContaining("-ERR active expiry cannot be disabled")],
])("DEBUG %j", async (args, expected) => {
  expect(await ask("DEBUG", ...args)).toEqual(expected);
});

test("DEBUG DIGEST-VALUE counts deadlines of fields as Redis 7.4 does", async () => {
  const h = new CommandHarness();
  h.run("HSET hash f v g w");
  h.run("HPEXPIREAT hash 4000000000000 FIELDS 1 f");
  serving.cluster.keyspace = h.keyspace;
  expect(await ask("DEBUG", "DIGEST-VALUE", "hash")).toEqual(["355879033a5e790f0e021f3025ccea7312d9d282"]);
});
