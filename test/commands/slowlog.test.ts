import { beforeEach, expect, test } from "bun:test";
import { serveTests } from "./serving-each.ts";

const { ask, serving } = serveTests({ config: ["slowlog-log-slower-than", "0"] });

type Call = [id: number, atSeconds: number, micros: number, args: string[], address: string, name: string];

async function slowCalls(...count: string[]): Promise<Call[]> {
  return (await ask("SLOWLOG", "GET", ...count)) as Call[];
}

beforeEach(() => serving.server.statistics.slowCommands.log.clear());

test("SLOWLOG GET tells of local commands and those on data who sent them, when, and how long they took", async () => {
  await ask("CLIENT", "SETNAME", "me");
  await ask("SET", "a", "b");
  const address = String(await ask("CLIENT", "INFO")).match(/ addr=(\S+)/)?.[1] ?? "?";
  const [info, set, setName] = await slowCalls();
  expect(info?.[3]).toEqual(["CLIENT", "INFO"]);
  expect(setName?.[3]).toEqual(["CLIENT", "SETNAME", "me"]);
  const [id = 0, atSeconds = 0, micros = -1, ...rest] = set ?? [];
  expect(rest).toEqual([["SET", "a", "b"], address, "me"]);
  expect(id).toBe((setName?.[0] ?? 0) + 1);
  expect(Math.abs(atSeconds - Date.now() / 1000)).toBeLessThan(5);
  expect(micros).toBeWithin(0, 1_000_000);
});

test("SLOWLOG GET cuts long arguments and many of them as Redis does", async () => {
  await ask("RPUSH", "l", ...Array.from({ length: 40 }, (_, at) => String(at + 1)));
  await ask("SET", "k", "x".repeat(200));
  const [set, rpush] = await slowCalls();
  expect(set?.[3]).toEqual(["SET", "k", `${"x".repeat(128)}... (72 more bytes)`]);
  expect(rpush?.[3]).toHaveLength(32);
  expect(rpush?.[3].slice(-2)).toEqual(["29", "... (11 more arguments)"]);
});

test("SLOWLOG GET shows no passwords", async () => {
  await ask("AUTH", "secret");
  await ask("HELLO", "2", "AUTH", "default", "secret", "SETNAME", "x");
  await ask(
    "CONFIG",
    "SET",
    "masterauth",
    "secret",
    "primaryauth",
    "secret",
    "maxclients",
    "100",
    "requirepass",
    "",
  );
  await ask("RAFT.CONFIG", "SET", "cluster-password", "secret");
  expect((await slowCalls()).map((call) => call[3].join(" "))).toEqual([
    "RAFT.CONFIG SET cluster-password (redacted)",
    "CONFIG SET masterauth (redacted) primaryauth (redacted) maxclients 100 requirepass (redacted)",
    "HELLO 2 AUTH (redacted) (redacted) SETNAME x",
    "AUTH (redacted)",
  ]);
});

test("SLOWLOG keeps as many calls as asked for, the newest", async () => {
  for (let count = 0; count < 12; count++) await ask("ECHO", String(count));
  expect(await slowCalls()).toHaveLength(10);
  expect(await slowCalls("2")).toHaveLength(2);
  expect(await slowCalls("0")).toEqual([]);
  expect(await slowCalls("-1")).toHaveLength(15);
  await ask("CONFIG", "SET", "slowlog-max-len", "3");
  expect((await slowCalls("-1")).map((call) => call[3].slice(0, 2))).toEqual([
    ["CONFIG", "SET"],
    ["SLOWLOG", "GET"],
    ["SLOWLOG", "GET"],
  ]);
  await ask("CONFIG", "SET", "slowlog-max-len", "0");
  expect(await ask("SLOWLOG", "LEN")).toBe(0);
  await ask("CONFIG", "SET", "slowlog-max-len", "128");
});

test("SLOWLOG keeps only what took longer than slowlog-log-slower-than", async () => {
  await ask("CONFIG", "SET", "slowlog-log-slower-than", "5000000");
  expect(await ask("SLOWLOG", "RESET")).toBe("OK");
  await ask("SET", "a", "b");
  expect(await ask("SLOWLOG", "LEN")).toBe(0);
  await ask("CONFIG", "SET", "slowlog-log-slower-than", "-1");
  await ask("SET", "a", "b");
  expect(await ask("SLOWLOG", "LEN")).toBe(0);
  await ask("CONFIG", "SET", "slowlog-log-slower-than", "0");
  await ask("SET", "a", "b");
  expect(await ask("SLOWLOG", "LEN")).toBe(2);
});

test.each([
  [["GET", "x"], "-ERR count should be greater than or equal to -1"],
  [["GET", "-2"], "-ERR count should be greater than or equal to -1"],
  [["GET", "1", "2"], "-ERR unknown subcommand or wrong number of arguments for 'GET'. Try SLOWLOG HELP."],
  [["FOO"], "-ERR unknown subcommand 'FOO'. Try SLOWLOG HELP."],
])("SLOWLOG %j", async (args, expected) => {
  expect(await ask("SLOWLOG", ...args)).toBe(expected);
});
