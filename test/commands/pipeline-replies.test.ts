// The replies of a pipeline's part are bounded, also for values that it writes itself.

import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { nobody } from "../../src/engine/call.ts";
import { mayReplyTooMuch, runSeparately } from "../../src/shard-entries/cross-shard/pipelines.ts";
import { Execution } from "../../src/engine/execution.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { noReply } from "../../src/resp/no-reply.ts";

const commands = new CommandTable(allCommands);
const callsOf = (write, readCount) =>
  [write, ...Array.from({ length: readCount }, () => "GET k")].map((line) => ({
    dbIndex: 0,
    args: line.split(" "),
  }));

test("the arguments of a write count for the reads behind it", () => {
  const write = `SET k ${"x".repeat(30_000)}`;
  const isRefused = (readCount) =>
    mayReplyTooMuch(new Keyspace(databaseCount), commands, callsOf(write, readCount));
  expect([isRefused(500), isRefused(600)]).toEqual([false, true]);
});

test("a value that is far larger than the arguments ends the part", () => {
  const execution = new Execution(new Keyspace(databaseCount), commands);
  let replies = [];
  const run = (context) => void (replies = runSeparately(context, callsOf("SETRANGE k 34000000 x", 4), 2));
  execution.beginEntry(1, 1, 1);
  const command = { ...commands.lookup(["DEL", "k"]).command, run };
  execution.run({ command, args: ["DEL", "k"], dbIndex: 0, caller: nobody }, noReply);
  expect(replies.map((reply) => reply.slice(0, 4))).toEqual([":340", "$340", "$340", "-ERR", "-ERR"]);
});
