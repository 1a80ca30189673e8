// Entries of the log from below feature level 5 do what they did when they were written, whatever scripts and functions do otherwise since.

import { expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { startMs } from "./harness.ts";
import { ReplyRecorder, replyText } from "./reply-recorder.ts";

const table = new CommandTable(allCommands);

/** Answers each call as the entry of a cluster of level 5 does it, or of an older one. */
function clusterOf(isOlder: boolean): (...args: readonly string[]) => string {
  const execution = new Execution(new Keyspace(databaseCount), table);
  let index = 0;
  return (...args) => {
    const found = table.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    const reply = new ReplyRecorder(2);
    execution.beginEntry(++index, startMs, 1);
    const caller = { ...nobody, mayRunLong: !isOlder };
    execution.run({ command: found.command, args, dbIndex: 0, caller }, reply);
    return replyText(reply.only, 2);
  };
}

const library = (name: string, text: string): string => `#!lua name=${name}\n${text}`;
const registering = (name: string): string => `redis.register_function('${name}', function() return 1 end)`;

test("functions were told apart by the case of letters", () => {
  const older = clusterOf(true);
  expect(older("FUNCTION", "LOAD", library("one", registering("f")))).toBe('"one"');
  expect(older("FCALL", "F", "0")).toBe("(error) ERR Function not found");
  expect(older("FUNCTION", "LOAD", library("two", registering("F")))).toBe('"two"');
  expect(older("FCALL", "F", "0")).toBe("(integer) 1");
  const present = clusterOf(false);
  expect(present("FUNCTION", "LOAD", library("one", registering("f")))).toBe('"one"');
  expect(present("FCALL", "F", "0")).toBe("(integer) 1");
  expect(present("FUNCTION", "LOAD", library("two", registering("F")))).toBe(
    "(error) ERR Function F already exists",
  );
});

test("libraries found all of Lua while they were loaded", () => {
  const source = library("one", `local pi = math.pi ${registering("f")}`);
  expect(clusterOf(true)("FUNCTION", "LOAD", source)).toBe('"one"');
  expect(clusterOf(false)("FUNCTION", "LOAD", source)).toContain("global variable 'math'");
});

test("quotes were no part of a first line, though another entry has brought the same script since", () => {
  const script = "#!lua 'flags=no-writes'\nreturn 1";
  expect(clusterOf(false)("EVAL", script, "0")).toBe("(integer) 1");
  expect(clusterOf(true)("EVAL", script, "0")).toContain("Unknown lua shebang option");
  expect(clusterOf(true)("SCRIPT", "LOAD", script)).toContain("Unknown lua shebang option");
});

test("commands did the same for scripts as for clients", () => {
  const script = "return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 'none', '$')";
  expect(clusterOf(false)("EVAL", script, "0")).toContain("not allowed with BLOCK");
  expect(clusterOf(true)("EVAL", script, "0")).toBe("(nil)");
});
