// What is kept of scripts and functions, and who may run them when memory is short. Their replies are compared with redis-server's in
// test/differential.

import { describe, expect, test } from "bun:test";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import type { Caller } from "../../src/keyspace/waiters.ts";
import { Crc64 } from "../../src/values/rdb/crc64.ts";
import { noReply } from "../../src/resp/no-reply.ts";
import { sha1Hex } from "../../src/script/script-engine.ts";
import { long } from "../support/long-tests.ts";
import { chargesOf, Replica } from "./costs/loops.ts";
import { CommandHarness, startMs } from "./harness.ts";
import { ReplyRecorder, replyText } from "./reply-recorder.ts";

const noScript = "(error) NOSCRIPT No matching script. Please use EVAL.";

describe("EVALSHA", () => {
  test("knows what SCRIPT LOAD and EVAL have brought, in either case", () => {
    const harness = new CommandHarness();
    const [loaded, evaluated] = ["return 'loaded'", "return 'evaluated'"];
    harness.runArgs(["SCRIPT", "LOAD", loaded]);
    harness.runArgs(["EVAL", evaluated, "0"]);
    expect(harness.runArgs(["EVALSHA", sha1Hex(loaded), "0"])).toBe('"loaded"');
    expect(harness.runArgs(["EVALSHA", sha1Hex(evaluated).toUpperCase(), "0"])).toBe('"evaluated"');
  });

  test("does not know what only EVAL_RO has brought, as a read changes nothing", () => {
    const harness = new CommandHarness();
    expect(harness.runArgs(["EVAL_RO", "return 'read'", "0"])).toBe('"read"');
    expect(harness.keyspace.definitions.isEmpty).toBe(true);
    expect(harness.runArgs(["EVALSHA", sha1Hex("return 'read'"), "0"])).toBe(noScript);
  });

  test("forgets the oldest scripts that came by EVAL when there are many, and none of SCRIPT LOAD", () => {
    const harness = new CommandHarness();
    const text = (number: number): string => `return ${number}`;
    harness.runArgs(["EVAL", text(0), "0"]);
    harness.runArgs(["SCRIPT", "LOAD", text(0)]);
    for (let number = 1; number <= 1001; number++) harness.runArgs(["EVAL", text(number), "0"]);
    expect(harness.keyspace.definitions.count("script")).toBe(1000);
    const answers = [0, 1, 2, 3, 1001].map((number) =>
      harness.runArgs(["EVALSHA", sha1Hex(text(number)), "0"]),
    );
    expect(answers).toEqual(["(integer) 0", noScript, noScript, "(integer) 3", "(integer) 1001"]);
  });
});

test("an error leaves what the script has done before", () => {
  const harness = new CommandHarness();
  expect(harness.runArgs(["EVAL", "redis.call('SET', 'a', 1) redis.call('LPUSH', 'a', 1)", "0"])).toStartWith(
    "(error) WRONGTYPE",
  );
  expect(harness.run("GET a")).toBe('"1"');
});

test("scripts run in the selected database, at the time of their entry", () => {
  const harness = new CommandHarness();
  harness.dbIndex = 3;
  harness.runArgs([
    "EVAL",
    "redis.call('SET', 'a', 1, 'PX', 5) redis.call('SELECT', 4) redis.call('SET', 'b', 1)",
    "0",
  ]);
  expect(harness.run("PEXPIRETIME a")).toBe(`(integer) ${startMs + 5}`);
  expect(harness.runArgs(["EVAL", "return redis.call('TIME')", "0"])).toBe(`1) "${startMs / 1000}"\n2) "0"`);
  harness.dbIndex = 4;
  expect(harness.run("GET b")).toBe('"1"');
});

describe("FUNCTION RESTORE", () => {
  const source = (library: string, name: string): string =>
    `#!lua name=${library}\nredis.register_function('${name}', function() return '${library}' end)`;
  const payload = (...sources: string[]): string => {
    const harness = new CommandHarness();
    for (const each of sources) harness.runArgs(["FUNCTION", "LOAD", each]);
    const reply = harness.replyTo(["FUNCTION", "DUMP"]);
    return reply.kind === "bulk" ? reply.text : "";
  };

  test("appends unless a library or a function is there", () => {
    const harness = new CommandHarness();
    harness.runArgs(["FUNCTION", "LOAD", source("one", "f")]);
    const answers = [
      payload(source("one", "g")),
      payload(source("two", "f")),
      payload(source("two", "g")),
    ].map((each) => harness.runArgs(["FUNCTION", "RESTORE", each]));
    expect(answers).toEqual([
      "(error) ERR Library one already exists",
      "(error) ERR Function f already exists",
      "OK",
    ]);
    expect(harness.run("FCALL g 0")).toBe('"two"');
  });

  test("replaces, or begins anew", () => {
    const harness = new CommandHarness();
    harness.runArgs(["FUNCTION", "LOAD", source("one", "f")]);
    harness.runArgs(["FUNCTION", "LOAD", source("two", "g")]);
    expect(harness.runArgs(["FUNCTION", "RESTORE", payload(source("one", "h")), "REPLACE"])).toBe("OK");
    expect(harness.run("FCALL f 0")).toBe("(error) ERR Function not found");
    expect(harness.run("FCALL g 0")).toBe('"two"');
    expect(harness.runArgs(["FUNCTION", "RESTORE", payload(source("three", "f")), "FLUSH"])).toBe("OK");
    expect(harness.run("FCALL f 0")).toBe('"three"');
    expect(harness.run("FCALL g 0")).toBe("(error) ERR Function not found");
  });

  test("refuses a payload that unpacks into more than any node has use for", () => {
    const copies = 150_000;
    // A byte, and copies of 264 bytes each of what is before them: see values/rdb/strings.ts.
    const packed = Buffer.alloc(2 + copies * 3).fill(Buffer.from([0xe0, 0xff, 0]), 2);
    packed.set([0, 0x78]);
    const head = Buffer.from([245, 0xc3, 0x80, 0, 0, 0, 0, 0x80, 0, 0, 0, 0]);
    head.writeUInt32BE(packed.length, 3);
    head.writeUInt32BE(1 + copies * 264, 8);
    const version = Buffer.from([10, 0]);
    const content = Buffer.concat([head, packed, head, packed, version]);
    const checksum = new Crc64();
    checksum.update(content, 0, content.length);
    const tail = Buffer.alloc(8);
    tail.writeInt32LE(checksum.low);
    tail.writeInt32LE(checksum.high, 4);
    expect(
      new CommandHarness().runArgs([
        "FUNCTION",
        "RESTORE",
        Buffer.concat([content, tail]).toString("latin1"),
      ]),
    ).toBe("(error) ERR given type is not a function");
  });
});

test("functions keep nothing between calls", () => {
  const harness = new CommandHarness();
  const code = "local n = 0\nredis.register_function('count', function() n = n + 1 return n end)";
  harness.runArgs(["FUNCTION", "LOAD", `#!lua name=lib\n${code}`]);
  expect([harness.run("FCALL count 0"), harness.run("FCALL count 0")]).toEqual([
    "(integer) 1",
    "(integer) 1",
  ]);
});

long(test)(
  "below level 9, a script is stopped for what its commands look through, where it always was",
  () => {
    const harness = new CommandHarness();
    harness.keyspace.level = 8;
    for (let key = 0; key < 5000; key++) harness.keyspace.db(0).set(`key:${key}`, "v");
    harness.runArgs(["SADD", "large", ...Array.from({ length: 5000 }, (_, at) => `${at}`)]);
    harness.runArgs(["SADD", "small", "none"]);
    harness.runArgs(["RPUSH", "list", ...Array.from({ length: 5000 }, (_, at) => `${at}`)]);
    harness.runArgs(["SET", "text", "x".repeat(100_000)]);
    // Under the tighter limits, which are sooner reached.
    harness.caller = nobody;
    const callsOf = (command: string): number => {
      const script = `while redis.call('INCR', 'calls') < 4000 do redis.call(${command}) end`;
      harness.runArgs(["EVAL", script, "0"]);
      return Number(harness.run("GETDEL calls").slice(1, -1));
    };
    expect(chargesOf(new Replica(harness.keyspace), [{ caller: "call", args: ["KEYS", "none*"] }])).toEqual([
      20_016,
    ]);
    expect(callsOf("'KEYS', 'none*'")).toBe(2473);
    expect(callsOf("'SDIFFSTORE', 'new', 'large', 'large'")).toBe(1242);
    expect(callsOf("'LREM', 'list', 0, 'none'")).toBe(2468);
    expect(callsOf("'BITCOUNT', 'text'")).toBe(1985);
    expect(callsOf("'SINTER', 'large', 'small'")).toBe(4000);
    expect(callsOf("'SCARD', 'large'")).toBe(4000);
  },
);

const table = new CommandTable(allCommands);

/** The reply to a script of this caller, on a keyspace whose user `bob` may read and may use keys that begin with `a`. */
function runAs(caller: Partial<Caller>, script: string): string {
  const execution = new Execution(new Keyspace(databaseCount), table);
  const reply = new ReplyRecorder(2);
  const run = (as: Caller, ...args: string[]): void => {
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data")
      throw new Error(`no data command: ${args[0]}`);
    const target = args[0] === "EVAL" ? reply : noReply;
    execution.run({ command: found.command, args, dbIndex: 0, caller: as }, target);
  };
  execution.beginEntry(1, startMs, 1);
  run(nobody, "ACL", "SETUSER", "bob", "on", "nopass", "~a*", "+@all", "-set");
  run({ ...nobody, ...caller }, "EVAL", script, "0");
  return replyText(reply.only, 2);
}

test("scripts may do what their caller may", () => {
  const run = (script: string): string => runAs({ user: "bob" }, script);
  expect(run("return redis.call('GET', 'a')")).toBe("(nil)");
  expect(run("return redis.call('SET', 'a', 1)")).toStartWith(
    "(error) ERR ACL failure in script: User bob has no permissions to run the 'set' command",
  );
  expect(run("return redis.pcall('GET', 'b')")).toBe(
    "(error) ERR ACL failure in script: No permissions to access a key",
  );
  expect(
    run(
      "return {redis.acl_check_cmd('GET', 'a'), redis.acl_check_cmd('GET', 'b'), redis.acl_check_cmd('SET', 'a', 1)}",
    ),
  ).toBe("1) (integer) 1\n2) (nil)\n3) (nil)");
});

describe("when memory is short", () => {
  const run = (script: string): string => runAs({ noMemory: true }, script);

  test("a script may not write more, unless it has begun to or says that it may", () => {
    const set = "return redis.call('SET', 'a', 1)";
    expect(run(set)).toStartWith("(error) OOM command not allowed when used memory > 'maxmemory'.");
    expect(run(`redis.call('DEL', 'a') ${set}`)).toBe("OK");
    expect(run(`#!lua\n${set}`)).toBe("(error) OOM command not allowed when used memory > 'maxmemory'.");
    expect(run(`#!lua flags=allow-oom\n${set}`)).toBe("OK");
    expect(run("#!lua flags=no-writes\nreturn redis.call('GET', 'a')")).toBe("(nil)");
  });
});
