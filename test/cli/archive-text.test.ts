// Times as operators type them, and logged commands as they are shown.

import { expect, test } from "bun:test";
import { commandsIn, escapedBytes, isMatch } from "../../src/cli/archive/logged-commands.ts";
import { parseMoment } from "../../src/cli/archive/moment.ts";
import { targetOf } from "../../src/cli/archive/point-in-time.ts";
import type { Target } from "../../src/cli/archive/restore-plan.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { openingWriter } from "../../src/shard-entries/cross-shard/messages.ts";
import { nobody } from "../../src/engine/call.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { BatchBuilder } from "../../src/state-machine/batch.ts";

const nowMs = Date.parse("2026-03-01T12:00:00Z");

test.each([
  ["2026-03-01T14:02:59Z", "2026-03-01T14:02:59.000Z", false],
  ["2026-03-01 15:02:59.123456+01:00", "2026-03-01T14:02:59.123Z", false],
  ["2026-03-01T08:32-0530", "2026-03-01T14:02:00.000Z", false],
  ["10 minutes ago", "2026-03-01T11:50:00.000Z", true],
  ["1.5h ago", "2026-03-01T10:30:00.000Z", true],
])("parseMoment() reads %s", (text, time, isEchoed) => {
  const { atMs, echo } = parseMoment("at", text, nowMs);
  expect([new Date(atMs).toISOString(), echo !== null]).toEqual([time, isEchoed]);
});

test("parseMoment() says which zone it has assumed", () => {
  const { atMs, echo } = parseMoment("at", "2026-03-01 14:02", nowMs);
  expect(atMs).toBe(new Date(2026, 2, 1, 14, 2).getTime());
  expect(echo).toContain(`assuming ${new Intl.DateTimeFormat().resolvedOptions().timeZone}`);
});

test.each([
  "",
  "14:03",
  "yesterday",
  "2026-02-30T00:00Z",
  "2026-03-01T25:00Z",
  "2026-03-01T10:00+25",
  "5 ms ago",
  "999999 weeks ago",
])("parseMoment() refuses '%s'", (text) =>
  expect(() => parseMoment("at", text, nowMs)).toThrow("--at takes a time"),
);

test("escapedBytes() keeps printable UTF-8 and escapes everything else", () => {
  const bytes = `${Buffer.from("é€ \u202e\u0085").toString("latin1")}\\\n\x00\x7f\xc3(\xed\xa0\x80`;
  expect(escapedBytes(bytes)).toBe("é€ \\xe2\\x80\\xae\\xc2\\x85\\\\\\x0a\\x00\\x7f\\xc3(\\xed\\xa0\\x80");
});

function listed(...calls) {
  const batch = new BatchBuilder(0);
  for (const args of calls) batch.add({ args, dbIndex: 0, caller: nobody });
  return commandsIn(batch.record(), new CommandTable(allCommands));
}

const prepare = (calls, checked) => {
  const opening = { keys: [], isWhole: false, watched: [], protocol: 2, calls, checked };
  return openingWriter("raft.prepare", 0, opening).texts;
};
const call = (...args) => ({ args, dbIndex: 2 });

test("commandsIn() shows the commands in the PREPARE of a cross-shard transaction", () => {
  const commands = listed(
    prepare([call("del", "a")], [call("DEL", "a", "b")]),
    prepare([], [call("SMOVE", "a", "b", "m")]),
    prepare([], []),
  );
  expect(commands.map(({ fullName, keys, dbIndex }) => [fullName, keys, dbIndex])).toEqual([
    ["del", ["a"], 2],
    ["smove", ["a", "b"], 2],
    ["raft.prepare", [], 0],
  ]);
});

test("commandsIn() shows no password, wherever the log has one", () => {
  const commands = listed(
    ["ACL", "SETUSER", "ann", "#secret"],
    ["RAFT.EXEC", "0", "3", "4", "acl", "setuser", "ann", ">secret", "3", "2", "DEL", "k"],
    ["RAFT.SETTINGS", "SET", "requirepass", "secret"],
    ["RAFT.DEFINE", "user", "ann", "#secret"],
  );
  expect(JSON.stringify(commands)).not.toContain("secret");
  expect(commands.map(({ user }) => user)).toEqual(["default", "default", "default", null, null]);
  expect(commands.map(({ position, dbIndex }) => [position, dbIndex])).toEqual([
    [1, 0],
    [2, 3],
    [2, 3],
    [3, 0],
    [4, 0],
  ]);
});

test("isMatch() finds a key in any position, and commands that empty a database", () => {
  const commands = listed(
    ["MSET", "a", "k", "k", "1"],
    ["SET", "a", "k"],
    ["FLUSHDB"],
    ["EVAL", "return 1", "1", "k"],
  );
  expect(commands.map((command) => isMatch(command, "k", null))).toEqual([true, false, true, true]);
  expect(commands.map((command) => isMatch(command, null, ["set", "eval"]))).toEqual([
    false,
    true,
    false,
    true,
  ]);
});

test("isMatch() finds the command that deletes the documents of an index", () => {
  const commands = listed(["FT.DROPINDEX", "i", "dd"], ["FT.DROPINDEX", "i"]);
  expect(commands.map((command) => isMatch(command, "k", null))).toEqual([true, false]);
});

const before = (text: string): Target => targetOf(new Map([["before", text]]));

test("--before chooses the state before an index or a time", () => {
  expect(before("14")).toEqual({ atMs: Infinity, toIndex: 13 });
  expect(before("1970-01-01T00:00:01Z")).toEqual({ atMs: 999, toIndex: Infinity });
  expect(() => before("1")).toThrow("--before");
  expect(() => targetOf(new Map(Object.entries({ before: "14", at: "1 hour ago" })))).toThrow("only one of");
});
